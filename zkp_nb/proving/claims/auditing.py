"""Claims for audits: group statistics, dependencies, single rows, splits and folds."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace

from zkp_nb.circuits.expressions.formula import Predicate, predicate_text
from zkp_nb.circuits.facts import presence
from zkp_nb.circuits.statement import Statement
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.claim import Claim, Keys, call, column_names, first_that_holds, resolved
from zkp_nb.proving.statements.expressions.parser import read_predicate
from zkp_nb.proving.statements.facts.aggregate_bounds import state_within
from zkp_nb.proving.statements.facts.dependency import state_dependency
from zkp_nb.proving.statements.facts.opening import state_opening
from zkp_nb.proving.statements.facts.presence import state_rows
from zkp_nb.proving.statements.groups.extremes import state_group_extremes
from zkp_nb.proving.statements.groups.rates import state_group_rates
from zkp_nb.proving.statements.rows.folds import state_folds
from zkp_nb.proving.statements.rows.stratified import state_stratified
from zkp_nb.proving.statements.rows.subsets import is_split


def group_extremes(by: Keys, values: Keys, *, known: Mapping[str, Iterable[object]] | None = None) -> Claim:
    """Claims the minimum and maximum of columns in each group.

    Args:
        by: key columns.
        values: columns of numbers, dates or times.
        known: the possible values of string columns. Needed if the frame is not in memory, since a committed table
            holds only hashes of strings.

    Examples:
        >>> df = pd.DataFrame({"shop": [1, 1, 2], "price": [10, 20, 60]})
        >>> print(df.zkp.prove(zkp.group_extremes("shop", "price")))
        The least and greatest price of each group of `df` by shop, groups without values aside, are 1 (price 10 and
        20 of 2 values); 2 (price 60 and 60 of 1 value). [proven]
    """
    keys, columns, named = column_names(by), column_names(values), known_values(known)
    return Claim(
        call("group_extremes", by, values),
        lambda subject: state_group_extremes(subject, keys, columns, named),
    )


def group_rates(
    by: Keys, outcome: str | Predicate, *, known: Mapping[str, Iterable[object]] | None = None
) -> Claim:
    """Claims how many rows of each group have an outcome: the rates that group fairness metrics compare.

    Args:
        by: key columns, such as a protected attribute.
        outcome: a predicate, written as in `filter`.
        known: the possible values of string columns. Needed if the frame is not in memory, since a committed table
            holds only hashes of strings.

    Examples:
        >>> df = pd.DataFrame({"group": ["a", "a", "b", "b"], "score": [70, 40, 80, 90]})
        >>> print(df.zkp.prove(zkp.group_rates("group", "score >= 50")))
        Of the rows of `df` by group, those with score >= 50 (comparisons of nulls count as no) are 1 of 2 (50 %)
        for a; 2 of 2 (100 %) for b; lowest and highest rate are 50 percentage points apart, and the lowest is 50 %
        of the highest. [proven]
    """
    read = read_predicate(outcome) if isinstance(outcome, str) else outcome
    text = outcome if isinstance(outcome, str) else predicate_text(outcome)
    keys, named = column_names(by), known_values(known)
    return Claim(call("group_rates", by, text), lambda subject: state_group_rates(subject, keys, read, named))


def sum_between(column: str, low: object, high: object) -> Claim:
    """Claims that the sum of a column lies between two bounds, inclusive, without disclosing the sum.

    Args:
        low, high: exact numbers.

    Examples:
        >>> df = pd.DataFrame({"price": [10, 20, 60]})
        >>> print(df.zkp.prove(zkp.sum_between("price", 50, 100)))
        The sum of price in `df` is between 50 and 100. [proven]
    """
    return Claim(
        call("sum_between", column, low, high),
        lambda subject: state_within(subject, "sum", column, low, high),
    )


def mean_between(column: str, low: object, high: object) -> Claim:
    """Claims that the mean of a column lies between two bounds, inclusive, without disclosing the mean.

    The column must have no nulls.

    Examples:
        >>> df = pd.DataFrame({"price": [10, 20, 60]})
        >>> print(df.zkp.prove(zkp.mean_between("price", 25, 50)))
        The mean of price in `df` is between 25 and 50. [proven]
    """
    return Claim(
        call("mean_between", column, low, high),
        lambda subject: state_within(subject, "mean", column, low, high),
    )


def determines(columns: Keys, dependents: Keys) -> Claim:
    """Claims a functional dependency: rows that agree in `columns` also agree in `dependents`.

    Args:
        columns: the key. Rows with a null in it are skipped.
        dependents: the columns that the key determines.

    Examples:
        >>> df = pd.DataFrame({"zip": [10001, 10001, 94103], "city": ["NYC", "NYC", "SF"]})
        >>> print(df.zkp.prove(zkp.determines("zip", "city")))
        Rows of `df` with the same zip have the same city, rows with a null zip aside. [proven]
    """
    key, others = column_names(columns), column_names(dependents)
    return Claim(
        call("determines", columns, dependents),
        lambda subject: state_dependency(subject, key, others),
    )


def contains(*rows: Mapping[str, object], **values: object) -> Claim:
    """Claims that the frame has a row with these values. The values are disclosed; the row's position is not.

    Args:
        rows: several rows, each a mapping from the same columns to values.
        values: a single row.

    Examples:
        >>> df = pd.DataFrame({"id": [7, 3, 5]})
        >>> print(df.zkp.prove(zkp.contains(id=3)))
        `df` has a row with id = 3. [proven]
    """
    given = (*rows, values) if values else rows
    return Claim(
        call("contains", *rows, **values),
        lambda subject: state_rows(presence.Contains, subject, given),
    )


def lacks(*rows: Mapping[str, object], **values: object) -> Claim:
    """Claims that the frame has no row with these values. The arguments are those of `contains`.

    Examples:
        >>> df = pd.DataFrame({"id": [7, 3, 5]})
        >>> print(df.zkp.prove(zkp.lacks(id=4)))
        No row of `df` has id = 4. [proven]
    """
    given = (*rows, values) if values else rows
    return Claim(call("lacks", *rows, **values), lambda subject: state_rows(presence.Lacks, subject, given))


def opening(rows: int | Sequence[int], *columns: str) -> Claim:
    """Claims the values at given positions of the committed frame, and discloses them.

    Args:
        rows: row positions, from 0.
        columns: by default all columns.

    Examples:
        >>> df = pd.DataFrame({"price": [10, 20, 60]})
        >>> print(df.zkp.prove(zkp.opening(1, "price")))
        In `df`, rows counted from 0, row 1 has price = 20. [proven]
    """
    numbers = (rows,) if isinstance(rows, int) else tuple(rows)
    return Claim(call("opening", rows, *columns), lambda subject: state_opening(subject, numbers, columns))


def stratified_split(label: str, *others: object, tolerance: object) -> Claim:
    """Claims that frames partition a parent, and that each part has about the parent's class proportions.

    Args:
        label: the class column.
        others: the other 1 to 19 parts, as frames or datasets; or all parts if this frame is the whole.
        tolerance: the largest difference between a class's share in a part and in the parent, such as 0.01.

    Examples:
        >>> df = pd.DataFrame({"id": [1, 2, 3, 4, 5, 6], "label": [0, 1, 0, 1, 0, 1]})
        >>> train, test = df.iloc[:4], df.iloc[4:]
        >>> df.zkp.prove(zkp.stratified_split("label", train, test, tolerance=0.01)).status
        'proven'
    """
    return Claim(
        f"stratified_split({label!r}, <{len(others)} other frames>, tolerance={tolerance!r})",
        of_parts(others, lambda parent, parts: state_stratified(parent, parts, label, tolerance)),
    )


def folds(*others: object, rests: Sequence[object] = (), key: Keys | None = None) -> Claim:
    """Claims that cross-validation folds partition a parent: each of its rows is in exactly one fold.

    Args:
        others: the other 1 to 19 folds, as frames or datasets; or all folds if this frame is the whole.
        rests: the training set of each fold, that is, the rows outside it. If this frame is a fold, its training set
            comes first.
        key: columns whose values must not span folds, such as a patient id, as in scikit-learn's `GroupKFold`.

    Examples:
        >>> df = pd.DataFrame({"id": [1, 2, 3, 4, 5, 6]})
        >>> df.zkp.prove(zkp.folds(df.iloc[:2], df.iloc[2:4], df.iloc[4:])).status
        'proven'
    """
    names, outside = None if key is None else column_names(key), tuple(rests)

    def state(parent: BoundTable, parts: Sequence[BoundTable]) -> Statement:
        trained = [resolved(parts[0], rest) for rest in outside]
        return state_folds(parent, parts, trained, names)

    text = f"folds(<{len(others)} other frames>, rests=<{len(outside)} frames>, key={key!r})"
    return Claim(text, of_parts((*others,), state, outside))


def of_parts(
    others: Sequence[object],
    state: Callable[[BoundTable, Sequence[BoundTable]], Statement],
    besides: Sequence[object] = (),
) -> Callable[[BoundTable], Statement]:
    """States a claim about a split. The subject is the whole if the others add up to it, or else the first part."""

    def stated(subject: BoundTable) -> Statement:
        parts = [resolved(subject, other) for other in others]
        if is_split(subject, parts):
            first = replace(parts[0], resolve=subject.resolve, commit=subject.commit)
            return state(subject, [first, *parts[1:]])
        parts = [subject, *parts]
        names = {part.dataset_id for part in parts} | {resolved(subject, each).dataset_id for each in besides}
        parents = [parent for parent in subject.parent() if parent.dataset_id not in names]
        return first_that_holds(parents, subject, lambda parent, _: state(parent, parts))

    return stated


def known_values(given: Mapping[str, Iterable[object]] | None) -> dict[str, list[object]]:
    """The values of columns of text as claims take them."""
    return {name: list(values) for name, values in ({} if given is None else given).items()}

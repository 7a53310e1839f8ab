"""Claims of those who look into a table or over the parts of one: groups, rates, keys, single rows."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace

from zkp_nb.statements.bound_table import BoundTable
from zkp_nb.statements.claim import Claim, Keys, call, column_names, first_that_holds, resolved
from zkp_nb.statements.expressions import formula as trees
from zkp_nb.statements.expressions import parser as reading
from zkp_nb.statements.expressions.formula import Predicate
from zkp_nb.statements.facts import aggregate_bounds as within
from zkp_nb.statements.facts import dependency, presence
from zkp_nb.statements.facts import opening as openings
from zkp_nb.statements.groups import extremes as groupextremes
from zkp_nb.statements.groups import rates
from zkp_nb.statements.rows import anti_join_rows as without
from zkp_nb.statements.rows import folds as crossed
from zkp_nb.statements.rows import stratified
from zkp_nb.statements.rows.subsets import is_split
from zkp_nb.statements.statement import Statement

__all__ = [
    "contains",
    "determines",
    "folds",
    "group_extremes",
    "group_rates",
    "lacks",
    "mean_between",
    "opening",
    "rows_without",
    "stratified_split",
    "sum_between",
]


def group_extremes(by: Keys, values: Keys, *, known: Mapping[str, Iterable[object]] | None = None) -> Claim:
    """The least and greatest values of columns in every group of the frame's rows with the same key.

    Args:
        by: key columns.
        values: columns with an order: numbers, dates, times.
        known: the values of key columns of text, where the frame is not at hand.
    """
    keys, columns, named = column_names(by), column_names(values), known_values(known)
    return Claim(
        call("group_extremes", by, values),
        lambda subject: groupextremes.state_group_extremes(subject, keys, columns, named),
    )


def group_rates(
    by: Keys, outcome: str | Predicate, *, known: Mapping[str, Iterable[object]] | None = None
) -> Claim:
    """How many rows of every group have an outcome: the rates that measures of group fairness compare.

    Args:
        by: key columns, such as the protected attribute.
        outcome: a predicate, written as for `filter`.
        known: the values of key columns of text, where the frame is not at hand.
    """
    read = reading.read_predicate(outcome) if isinstance(outcome, str) else outcome
    text = outcome if isinstance(outcome, str) else trees.predicate_text(outcome)
    keys, named = column_names(by), known_values(known)
    return Claim(
        call("group_rates", by, text), lambda subject: rates.state_group_rates(subject, keys, read, named)
    )


def sum_between(column: str, low: object, high: object) -> Claim:
    """The sum of a column lies between two bounds, both included; the sum itself is not shown.

    Args:
        low, high: exact numbers.
    """
    return Claim(
        call("sum_between", column, low, high),
        lambda subject: within.state_within(subject, "sum", column, low, high),
    )


def mean_between(column: str, low: object, high: object) -> Claim:
    """The mean of a column without nulls lies between two bounds, both included; the mean itself is not shown."""
    return Claim(
        call("mean_between", column, low, high),
        lambda subject: within.state_within(subject, "mean", column, low, high),
    )


def determines(columns: Keys, dependents: Keys) -> Claim:
    """Rows with the same values in some columns have the same in others, as a zip code has one city.

    Args:
        columns: the key; rows with a null in it are left out.
        dependents: the columns that it determines.
    """
    key, others = column_names(columns), column_names(dependents)
    return Claim(
        call("determines", columns, dependents),
        lambda subject: dependency.state_dependency(subject, key, others),
    )


def contains(*rows: Mapping[str, object], **values: object) -> Claim:
    """The frame has a row with these values; everybody sees them, and nobody where it is.

    Args:
        rows: the values of a row by column, several rows of the same columns.
        values: one row.
    """
    given = (*rows, values) if values else rows
    return Claim(
        call("contains", *rows, **values),
        lambda subject: presence.state_rows(presence.Contains, subject, given),
    )


def lacks(*rows: Mapping[str, object], **values: object) -> Claim:
    """The frame has no row with these values; see `contains`."""
    given = (*rows, values) if values else rows
    return Claim(
        call("lacks", *rows, **values), lambda subject: presence.state_rows(presence.Lacks, subject, given)
    )


def opening(rows: int | Sequence[int], *columns: str) -> Claim:
    """Values of the frame, shown to everybody, are those committed in these places.

    Args:
        rows: numbers of rows, from 0.
        columns: by default all.
    """
    numbers = (rows,) if isinstance(rows, int) else tuple(rows)
    return Claim(
        call("opening", rows, *columns), lambda subject: openings.state_opening(subject, numbers, columns)
    )


def rows_without(other: object) -> Claim:
    """The frame is the rows of its parent that are not rows of another frame, each as often as in the parent.

    Rows are compared whole, and a null equals a null. What is kept of equal rows is all of them, as an anti join on
    all columns does; SQL's EXCEPT keeps one: `drop_duplicates` is a step of its own. Where the other frame holds
    rows of the parent only, and a column or two tell all rows of the parent apart, the sentence says so, and no table
    is made for the proof.
    """

    def state(subject: BoundTable) -> Statement:
        right = resolved(subject, other)
        parents = [each for each in subject.parent() if each.dataset_id != right.dataset_id]
        return first_that_holds(
            parents, subject, lambda left, child: without.state_without(left, right, child)
        )

    return Claim("rows_without(<frame>)", state)


def stratified_split(label: str, *others: object, tolerance: object) -> Claim:
    """Each row of the parent is in exactly one of the parts, and each class has about the share that it has there.

    Args:
        label: the column of classes.
        others: the other parts, 1 to 19 frames or datasets; all parts, where this frame is the whole.
        tolerance: the most by which the share of a class in a part differs from that in the parent, such as 0.01.
    """
    return Claim(
        f"stratified_split({label!r}, <{len(others)} other frames>, tolerance={tolerance!r})",
        of_parts(others, lambda parent, parts: stratified.state_stratified(parent, parts, label, tolerance)),
    )


def folds(*others: object, rests: Sequence[object] = (), key: Keys | None = None) -> Claim:
    """Each row of the parent is in exactly one fold: this frame or one of the others.

    Args:
        others: the other folds, 1 to 19 frames or datasets; all folds, where this frame is the whole.
        rests: for each fold, this one first where it is one, the rows outside of it, on which a model is trained.
        key: columns whose values are in one fold only, such as the patient, as in scikit-learn's `GroupKFold`.
    """
    names, outside = None if key is None else column_names(key), tuple(rests)

    def state(parent: BoundTable, parts: Sequence[BoundTable]) -> Statement:
        trained = [resolved(parts[0], rest) for rest in outside]
        return crossed.state_folds(parent, parts, trained, names)

    text = f"folds(<{len(others)} other frames>, rests=<{len(outside)} frames>, key={key!r})"
    return Claim(text, of_parts((*others,), state, outside))


def of_parts(
    others: Sequence[object],
    state: Callable[[BoundTable, Sequence[BoundTable]], Statement],
    besides: Sequence[object] = (),
) -> Callable[[BoundTable], Statement]:
    """States something about a whole and its parts: the subject is the whole where the others are all of it, else the
    first part of a parent.
    """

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

"""Claims about table transformations: concatenation, sampling, grouping, reshaping and joins."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from fractions import Fraction
from functools import partial
from math import isfinite
from typing import Any, Literal, get_args

from zkp_nb.circuits.groups import aggregates as grouptotals
from zkp_nb.circuits.groups import pivoting
from zkp_nb.circuits.joins import left as joins
from zkp_nb.circuits.joins import outer as outerjoins
from zkp_nb.circuits.statement import Statement
from zkp_nb.errors import StatementError
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.claim import Claim, Keys, call, column_names, first_that_holds, of_a_parent, resolved
from zkp_nb.proving.claims.auditing import known_values
from zkp_nb.proving.inference.makingtotals import total_beside
from zkp_nb.proving.statements.groups.aggregates import Taken
from zkp_nb.proving.statements.groups.pivoting import state_pivot
from zkp_nb.proving.statements.groups.published import state_grouped
from zkp_nb.proving.statements.groups.tables import state_group_table
from zkp_nb.proving.statements.groups.unstacking import state_unstack
from zkp_nb.proving.statements.groups.window_aggregate import state_with_totals
from zkp_nb.proving.statements.joins.asof import state_asof_join
from zkp_nb.proving.statements.joins.flags import state_key_flagged
from zkp_nb.proving.statements.joins.outer import state_any_join
from zkp_nb.proving.statements.joins.semi import state_disjoint_keys, state_semi_join
from zkp_nb.proving.statements.rows.balance import state_balance
from zkp_nb.proving.statements.rows.concat import state_append, state_concat
from zkp_nb.proving.statements.rows.duplicates import state_drop_duplicates
from zkp_nb.proving.statements.rows.hconcat import state_side_by_side
from zkp_nb.proving.statements.rows.labelled_concat import state_labelled
from zkp_nb.proving.statements.rows.melting import state_melt
from zkp_nb.proving.statements.rows.nulls import state_drop_nulls
from zkp_nb.proving.statements.rows.sampling import state_sample
from zkp_nb.proving.statements.rows.slicing import state_slice

__all__ = [
    "anti_join",
    "append",
    "asof_join",
    "class_balance",
    "concat",
    "disjoint_keys",
    "drop_duplicates",
    "drop_nulls",
    "flag_known",
    "group_by",
    "grouped",
    "inner_join",
    "labelled_concat",
    "left_join",
    "melt",
    "outer_join",
    "pivot",
    "right_join",
    "sample",
    "semi_join",
    "side_by_side",
    "slice",
    "unstack",
]

Total = str | tuple[str, str | float]
"""The number of rows, or what is taken of a column."""


def concat(*frames: object) -> Claim:
    """Claims that the frame is the concatenation of other frames. If it keeps their row order, that is proven too.

    Args:
        frames: 2 to 8 frames or datasets.

    Examples:
        >>> jan = pd.DataFrame({"price": [10, 20]})
        >>> feb = pd.DataFrame({"price": [60]})
        >>> pd.concat([jan, feb]).zkp.prove(zkp.concat(jan, feb)).status
        'proven'
    """

    def state(subject: BoundTable) -> Statement:
        return state_concat([resolved(subject, frame) for frame in frames], subject)

    return Claim(f"concat(<{len(frames)} frames>)", state)


def labelled_concat(*frames: object, into: str) -> Claim:
    """Claims that the frame concatenates other frames in order, with a column that labels each row's source.

    Args:
        frames: 2 to 8 frames or datasets.
        into: the label column, which is constant for each source frame. The labels are disclosed.

    Examples:
        >>> jan = pd.DataFrame({"price": [10, 20]})
        >>> feb = pd.DataFrame({"price": [60]})
        >>> out = pd.concat([jan.assign(month=1), feb.assign(month=2)])
        >>> out.zkp.prove(zkp.labelled_concat(jan, feb, into="month")).status
        'proven'
    """

    def state(subject: BoundTable) -> Statement:
        return state_labelled([resolved(subject, frame) for frame in frames], subject, into)

    return Claim(f"labelled_concat(<{len(frames)} frames>, into={into!r})", state)


def side_by_side(*frames: object) -> Claim:
    """Claims that the frame combines the columns of other frames, row by row.

    Args:
        frames: 2 to 8 frames or datasets of equal length.

    Examples:
        >>> ages = pd.DataFrame({"age": [40, 65]})
        >>> incomes = pd.DataFrame({"income": [50, 30]})
        >>> pd.concat([ages, incomes], axis=1).zkp.prove(zkp.side_by_side(ages, incomes)).status
        'proven'
    """

    def state(subject: BoundTable) -> Statement:
        return state_side_by_side([resolved(subject, frame) for frame in frames], subject)

    return Claim(f"side_by_side(<{len(frames)} frames>)", state)


def append() -> Claim:
    """Claims that the frame starts with the rows of its parent, in order: rows were only appended.

    Examples:
        >>> df = pd.DataFrame({"price": [10, 20]})
        >>> out = pd.concat([df, pd.DataFrame({"price": [60]})])
        >>> out.zkp.prove(zkp.append(), parents=df).status
        'proven'
    """
    return Claim("append()", of_a_parent(state_append))


def slice(start: int | None = None, end: int | None = None) -> Claim:
    """Claims that the frame is a contiguous range of its parent's rows, in order.

    `df.head(10)` is `slice(0, 10)`, and `df.tail(10)` is `slice(-10)`.

    Args:
        start: the position of the first row, from 0. A negative position counts from the end.
        end: the position after the last row; by default the end of the parent.

    Examples:
        >>> df = pd.DataFrame({"price": [10, 20, 60]})
        >>> out = df.head(2)
        >>> out.zkp.prove(zkp.slice(0, 2), parents=df).status
        'proven'
    """
    state = of_a_parent(lambda parent, child: state_slice(parent, child, start, end))
    return Claim(call("slice", start, end), state)


def sample(seed: str) -> Claim:
    """Claims that the frame is the random sample of its parent that a public seed selects, up to 1,000 rows.

    Args:
        seed: a string that the prover could not choose freely; see `sample_rows`.

    Examples:
        >>> df = pd.DataFrame({"id": range(10)})
        >>> out = df.iloc[zkp.sample_rows(len(df), 3, "beacon round 4711")]
        >>> out.zkp.prove(zkp.sample("beacon round 4711"), parents=df).status
        'proven'
    """
    state = of_a_parent(lambda parent, child: state_sample(parent, child, seed))
    return Claim(call("sample", seed), state)


def drop_nulls(*columns: str) -> Claim:
    """Claims that the frame is its parent without the rows that have a null in these columns, by default in any.

    Examples:
        >>> df = pd.DataFrame({"price": [10, None, 60]})
        >>> out = df.dropna()
        >>> out.zkp.prove(zkp.drop_nulls("price"), parents=df).status
        'proven'
    """
    state = of_a_parent(lambda parent, child: state_drop_nulls(parent, child, columns))
    return Claim(call("drop_nulls", *columns), state)


def drop_duplicates(*subset: str) -> Claim:
    """Claims that the frame is its parent without duplicate rows.

    Args:
        subset: the columns to compare; by default all. One row of each set of duplicates is kept.

    Examples:
        >>> df = pd.DataFrame({"id": [1, 2, 1]})
        >>> out = df.drop_duplicates()
        >>> out.zkp.prove(zkp.drop_duplicates(), parents=df).status
        'proven'
    """
    state = of_a_parent(lambda parent, child: state_drop_duplicates(parent, child, subset))
    return Claim(call("drop_duplicates", *subset), state)


def class_balance(label: str, *others: object, values: Iterable[object] | None = None) -> Claim:
    """Claims the number of rows in each class, for this frame and optionally others, such as the parts of a split.

    Args:
        label: the class column.
        others: frames or datasets.
        values: the class labels. Needed if they are strings and a part is a dataset whose frame is not in memory.

    Examples:
        >>> df = pd.DataFrame({"label": [0, 1, 1]})
        >>> print(df.zkp.prove(zkp.class_balance("label")))
        By label, `df` has 2 rows with 1 (about 66.67 %) and 1 row with 0 (about 33.33 %). [proven]
    """
    known = None if values is None else list(values)

    def state(subject: BoundTable) -> Statement:
        parts = [subject, *(resolved(subject, other) for other in others)]
        return state_balance(parts, label, known)

    return Claim(f"class_balance({label!r}, <{len(others)} other frames>)", state)


def grouped(by: Keys, **totals: Total) -> Claim:
    """Claims that the frame is a group-by of its parent: one row per key, with aggregates.

    Args:
        by: key columns, with the same names in both frames.
        totals: for each output column, `(column, function)` as in pandas' named aggregation, with `"sum"`, `"count"`,
            `"mean"`, `"median"`, `"min"`, `"max"` or `"var"`; `(column, 0.9)` for a quantile; or `"size"`.

    Examples:
        >>> df = pd.DataFrame({"shop": [1, 1, 2], "price": [10, 20, 60]})
        >>> out = df.groupby("shop", as_index=False).agg(total=("price", "sum"))
        >>> out.zkp.prove(zkp.grouped("shop", total=("price", "sum")), parents=df).status
        'proven'
    """
    keys, aggregates = _key(by), _aggregates(totals)
    state = of_a_parent(lambda parent, child: state_group_table(parent, child, keys, aggregates))
    return Claim(call("grouped", by, **totals), state)


def with_totals(by: Keys, **totals: Total) -> Claim:
    """Claims that the frame is its parent, row by row, with aggregates over each row's group.

    This is `groupby(...).transform(...)` in pandas and `.over(...)` in polars.

    Args:
        by: key columns. A null key gives null aggregates.
        totals: as in `grouped`.

    Examples:
        >>> df = pd.DataFrame({"shop": [1, 1, 2], "price": [10, 20, 60]})
        >>> out = df.assign(total=df.groupby("shop").price.transform("sum"))
        >>> out.zkp.prove(zkp.with_totals("shop", total=("price", "sum")), parents=df).status
        'proven'
    """
    keys, aggregates = _key(by), _aggregates(totals)
    state = of_a_parent(lambda parent, child: state_with_totals(parent, child, keys, aggregates))
    rounds = None
    match aggregates:
        case [(into, function, column)]:
            rounds = partial(total_beside, by=keys, function=function, name=column, into=into)
    return Claim(call("with_totals", by, **totals), state, changes=tuple(totals), rounds=rounds)


def _aggregates(
    totals: Mapping[str, Total],
) -> list[tuple[str, Taken, str | None]]:
    return [(name, *_aggregate(name, each)) for name, each in totals.items()]


def _aggregate(name: str, given: Total) -> tuple[Taken, str | None]:
    if given == "size":
        return "size", None
    if not isinstance(given, str) and len(given) == 2 and isinstance(given[1], float) and isfinite(given[1]):
        return Fraction(str(given[1])), given[0]
    for function in get_args(grouptotals.Function):
        if (
            not isinstance(given, str)
            and len(given) == 2
            and given[1] == function not in ("size", "quantile")
        ):
            return function, given[0]
    raise StatementError(
        f"{name!r} is not an aggregate that can be proven.",
        todo=f'Write {name}=("column", "sum"), with "sum", "count", "mean", "median", "min", "max" or "var"; '
        f'{name}=("column", 0.9) for a quantile; or {name}="size".',
    )


def pivot(
    by: Keys,
    across: str,
    values: str | None = None,
    *,
    function: pivoting.Function | None = None,
    columns: Mapping[Any, str] | None = None,
) -> Claim:
    """Claims that the frame is a pivot table of its parent, with 0 in empty cells.

    Args:
        by: key columns, with the same names in both frames.
        across: the column whose values become columns, at most 12.
        values: the column to sum or count; omit it to count rows.
        function: "sum", "count" or "size". The default is "sum" with `values` and "size" without.
        columns: the output column for each value of `across`; by default the value is the name.

    Examples:
        >>> df = pd.DataFrame({"shop": [1, 1, 2], "item": ["tea", "jam", "tea"], "price": [10, 20, 60]})
        >>> out = df.pivot_table("price", index="shop", columns="item", aggfunc="sum", fill_value=0).reset_index()
        >>> out.zkp.prove(zkp.pivot("shop", "item", "price"), parents=df).status
        'proven'
    """
    keys, named = _key(by), None if columns is None else dict(columns)
    chosen: pivoting.Function = function or ("size" if values is None else "sum")
    if (chosen == "size") != (values is None):
        raise StatementError("A sum or count needs a `values` column, and the number of rows takes none.")
    state = of_a_parent(lambda parent, child: state_pivot(parent, child, keys, across, chosen, values, named))
    return Claim(call("pivot", by, across, values, function=chosen, columns=named), state)


def unstack(by: Keys, across: str, value: str, *, columns: Mapping[Any, str] | None = None) -> Claim:
    """Claims that the frame is its parent reshaped from long to wide, with null in empty cells.

    Args:
        by: key columns, with the same names in both frames.
        across: the column whose values become columns, at most 100.
        value: the column that fills the cells.
        columns: the output column for each value of `across`; by default the value is the name.

    Examples:
        >>> df = pd.DataFrame({"shop": [1, 1, 2, 2], "item": ["tea", "jam"] * 2, "price": [10, 20, 60, 30]})
        >>> out = df.pivot(index="shop", columns="item", values="price").reset_index()
        >>> out.zkp.prove(zkp.unstack("shop", "item", "price"), parents=df).status
        'proven'
    """
    keys, named = _key(by), None if columns is None else dict(columns)
    state = of_a_parent(lambda parent, child: state_unstack(parent, child, keys, across, value, named))
    return Claim(call("unstack", by, across, value, columns=named), state)


def melt(
    variable: str = "variable", value: str = "value", *, labels: Mapping[str, object] | None = None
) -> Claim:
    """Claims that the frame is its parent reshaped from wide to long: `melt` in pandas, `unpivot` in polars.

    Args:
        variable: the output column that holds the parent's column names.
        value: the output column that holds their values. All other columns come from the parent.
        labels: for each melted column, its label in `variable`; by default its name.

    Examples:
        >>> df = pd.DataFrame({"shop": [1, 2], "tea": [10, 60], "jam": [20, 30]})
        >>> out = df.melt("shop")
        >>> out.zkp.prove(zkp.melt(), parents=df).status
        'proven'
    """
    named = None if labels is None else dict(labels)
    state = of_a_parent(lambda parent, child: state_melt(parent, child, variable, value, named))
    return Claim(call("melt", variable, value, labels=named), state)


def group_by(by: Keys, values: Keys = (), *, known: Mapping[str, Iterable[object]] | None = None) -> Claim:
    """Claims the size of each group, and the sums and means of columns in it.

    The results are disclosed. To prove a grouped frame without disclosing it, use `grouped`.

    Args:
        by: key columns.
        values: numeric columns.
        known: the possible values of string columns. Needed if the frame is not in memory, since a committed table
            holds only hashes of strings.

    Examples:
        >>> df = pd.DataFrame({"shop": [1, 1, 2], "price": [10, 20, 60]})
        >>> print(df.zkp.prove(zkp.group_by("shop", "price")))
        The groups of `df` by shop are 1 (2 rows, price sum 30, mean 15); 2 (1 row, price sum 60, mean 60). [proven]
    """
    keys, added, named = column_names(by), column_names(values), known_values(known)
    return Claim(call("group_by", by, values), lambda subject: state_grouped(subject, keys, added, named))


def left_join(right: object, on: Keys, right_on: Keys | None = None) -> Claim:
    """Claims that the frame is the left join of its parent with `right`.

    Args:
        right: the other frame or dataset. Its keys must be unique.
        on: key columns of the parent.
        right_on: key columns of `right`; by default those with the same names.

    Examples:
        >>> df = pd.DataFrame({"shop": [1, 1, 3], "price": [10, 20, 60]})
        >>> shops = pd.DataFrame({"shop": [1, 2], "city": ["Oslo", "Rome"]})
        >>> out = df.merge(shops, on="shop", how="left")
        >>> out.zkp.prove(zkp.left_join(shops, "shop"), parents=df).status
        'proven'
    """
    return _join("left_join", joins.LeftJoin, right, on, right_on)


def inner_join(right: object, on: Keys, right_on: Keys | None = None) -> Claim:
    """Claims that the frame is the inner join of its parent with `right`. The arguments are those of `left_join`.

    Examples:
        >>> df = pd.DataFrame({"shop": [1, 1, 3], "price": [10, 20, 60]})
        >>> shops = pd.DataFrame({"shop": [1, 2], "city": ["Oslo", "Rome"]})
        >>> out = df.merge(shops, on="shop")
        >>> out.zkp.prove(zkp.inner_join(shops, "shop"), parents=df).status
        'proven'
    """
    return _join("inner_join", joins.InnerJoin, right, on, right_on)


def right_join(right: object, on: Keys, right_on: Keys | None = None) -> Claim:
    """Claims that the frame is the right join of its parent with `right`. The arguments are those of `left_join`.

    Use it also for a one-to-many left join: `customers.merge(orders, on="id", how="left")` is `right_join(customers,
    "id")` with the parent `orders`.

    Examples:
        >>> df = pd.DataFrame({"shop": [1, 1, 3], "item": ["tea", "jam", "tea"]})
        >>> shops = pd.DataFrame({"shop": [1, 2], "city": ["Oslo", "Rome"]})
        >>> out = df.merge(shops, on="shop", how="right")
        >>> out.zkp.prove(zkp.right_join(shops, "shop"), parents=df).status
        'proven'
    """
    return _join("right_join", outerjoins.RightJoin, right, on, right_on)


def outer_join(right: object, on: Keys, right_on: Keys | None = None) -> Claim:
    """Claims that the frame is the full outer join of its parent with `right`. See `left_join` for the arguments.

    Examples:
        >>> df = pd.DataFrame({"shop": [1, 1, 3], "item": ["tea", "jam", "tea"]})
        >>> shops = pd.DataFrame({"shop": [1, 2], "city": ["Oslo", "Rome"]})
        >>> out = df.merge(shops, on="shop", how="outer")
        >>> out.zkp.prove(zkp.outer_join(shops, "shop"), parents=df).status
        'proven'
    """
    return _join("outer_join", outerjoins.OuterJoin, right, on, right_on)


def asof_join(
    right: object,
    on: str,
    by: Keys = (),
    *,
    right_on: str | None = None,
    right_by: Keys | None = None,
    direction: Literal["backward", "forward"] = "backward",
    tolerance: object = None,
    allow_exact_matches: bool = True,
) -> Claim:
    """Claims an as-of join: each row of the parent gets the latest row of `right` that is not later, or nulls.

    Args:
        right: the other frame or dataset.
        on: the time or numeric column to match on.
        by: key columns that must be equal in both rows.
        right_on, right_by: the corresponding columns of `right`; by default those with the same names.
        direction: "forward" matches the first row that is not earlier.
        tolerance: the largest distance between matched rows.
        allow_exact_matches: whether a row with the same time matches.

    Examples:
        >>> df = pd.DataFrame({"time": [2, 5, 9]})
        >>> quotes = pd.DataFrame({"time": [1, 4], "price": [10, 20]})
        >>> out = pd.merge_asof(df, quotes, on="time")
        >>> out.zkp.prove(zkp.asof_join(quotes, "time"), parents=df).status
        'proven'
    """
    ours = (*column_names(by), on)
    theirs = (*column_names(by if right_by is None else right_by), right_on or on)
    if len(ours) != len(theirs):
        raise StatementError("The two tables of the as-of join have different numbers of key columns.")
    state = partial(
        state_asof_join,
        on=ours,
        right_on=theirs,
        forward=direction == "forward",
        exact=allow_exact_matches,
        tolerance=tolerance,
    )
    return _with_parent(call("asof_join", on=on, by=by, direction=direction), right, state)


def semi_join(right: object, on: Keys, right_on: Keys | None = None) -> Claim:
    """Claims that the frame has the rows of its parent whose key occurs in `right`.

    Examples:
        >>> df = pd.DataFrame({"id": [1, 2, 3]})
        >>> members = pd.DataFrame({"id": [2, 3, 4, 5]})
        >>> out = df[df.id.isin(members.id)]
        >>> out.zkp.prove(zkp.semi_join(members, "id"), parents=df).status
        'proven'
    """
    return _semi_join("semi_join", right, on, right_on, anti=False)


def anti_join(right: object, on: Keys, right_on: Keys | None = None) -> Claim:
    """Claims that the frame has the rows of its parent whose key does not occur in `right`.

    Examples:
        >>> df = pd.DataFrame({"id": [1, 2, 3]})
        >>> blocked = pd.DataFrame({"id": [2, 4]})
        >>> out = df[~df.id.isin(blocked.id)]
        >>> out.zkp.prove(zkp.anti_join(blocked, "id"), parents=df).status
        'proven'
    """
    return _semi_join("anti_join", right, on, right_on, anti=True)


def flag_known(
    into: str, other: object, on: Keys, other_on: Keys | None = None, *, anti: bool = False
) -> Claim:
    """Claims that a column tells whether each row's key occurs in another frame, as `isin` does.

    Args:
        into: the output column, Boolean or 0/1. Other columns must be unchanged.
        other: the other frame or dataset.
        on: key columns of the parent.
        other_on: key columns of `other`; by default those with the same names.
        anti: the column is true where the key does not occur.

    Examples:
        >>> df = pd.DataFrame({"id": [1, 2, 3]})
        >>> members = pd.DataFrame({"id": [2, 4]})
        >>> out = df.assign(member=df.id.isin(members.id))
        >>> out.zkp.prove(zkp.flag_known("member", members, "id"), parents=df).status
        'proven'
    """
    ours, theirs = _keys(on, other_on)

    def state(parent: BoundTable, child: BoundTable) -> Statement:
        second = resolved(child, other)
        return state_key_flagged(parent, second, child, into, ours, theirs, anti=anti)

    text = f"flag_known({into!r}, <frame>, {on!r}{', anti=True' if anti else ''})"
    return Claim(text, of_a_parent(state), changes=(into,), others=(other,))


def disjoint_keys(other: object, on: Keys, other_on: Keys | None = None) -> Claim:
    """Claims that no key of the frame occurs in another frame, for example to rule out train-test leakage.

    Args:
        other: the other frame or dataset.
        on: key columns of this frame.
        other_on: key columns of `other`; by default those with the same names.

    Examples:
        >>> df = pd.DataFrame({"patient": [1, 2, 3]})
        >>> test = pd.DataFrame({"patient": [4, 5]})
        >>> print(df.zkp.prove(zkp.disjoint_keys(test, "patient")))
        No patient of `df` occurs in `test`, nulls aside. [proven]
    """
    ours, theirs = _keys(on, other_on)

    def state(subject: BoundTable) -> Statement:
        return state_disjoint_keys(subject, resolved(subject, other), ours, theirs)

    return Claim(f"disjoint_keys(<frame>, {on!r})", state)


def _join(
    name: str,
    cls: type[joins.Join],
    right: object,
    on: Keys,
    right_on: Keys | None,
) -> Claim:
    ours, theirs = _keys(on, right_on)
    return _with_parent(
        f"{name}(<frame>, {on!r})",
        right,
        lambda left, other, child: state_any_join(cls, left, other, child, ours, theirs),
    )


def _semi_join(name: str, right: object, on: Keys, right_on: Keys | None, *, anti: bool) -> Claim:
    ours, theirs = _keys(on, right_on)
    return _with_parent(
        f"{name}(<frame>, {on!r})",
        right,
        lambda left, other, child: state_semi_join(left, other, child, ours, theirs, anti),
    )


def _with_parent(
    text: str, right: object, state: Callable[[BoundTable, BoundTable, BoundTable], Statement]
) -> Claim:
    """A claim about the subject, its first fitting parent and another frame."""

    def stated(subject: BoundTable) -> Statement:
        other = resolved(subject, right)
        parents = [each for each in subject.parent() if each.dataset_id != other.dataset_id]
        return first_that_holds(parents, subject, lambda left, child: state(left, other, child))

    return Claim(text, stated, others=(right,))


def _key(given: Keys) -> tuple[str, ...]:
    """The columns whose values make groups."""
    names = column_names(given)
    if not names:
        raise StatementError(
            "No column to group by is given.",
            todo='Prove totals of all rows as facts of the parent, as in df.zkp.prove(zkp.sum("price")).',
        )
    return names


def _keys(ours: Keys, theirs: Keys | None) -> tuple[tuple[str, ...], tuple[str, ...]]:
    names = column_names(ours)
    others = names if theirs is None else column_names(theirs)
    if not names or len(names) != len(others):
        raise StatementError("The key is empty, or has different numbers of columns in the two tables.")
    return names, others

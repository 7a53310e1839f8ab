"""Claims about how a frame came to be, where that takes more than one parent or a rule for its values."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from fractions import Fraction
from functools import partial
from math import isfinite
from typing import Any, Literal, get_args

from zkp_nb.errors import StatementError
from zkp_nb.statements.bound_table import BoundTable
from zkp_nb.statements.claim import Claim, Keys, call, column_names, first_that_holds, of_a_parent, resolved
from zkp_nb.statements.claims.auditing import known_values
from zkp_nb.statements.groups import aggregates as grouptotals
from zkp_nb.statements.groups import pivoting, unstacking
from zkp_nb.statements.groups import published as groups
from zkp_nb.statements.groups import tables as grouptables
from zkp_nb.statements.groups import window_aggregate as withtotals
from zkp_nb.statements.inference.makingtotals import total_beside
from zkp_nb.statements.joins import asof
from zkp_nb.statements.joins import flags as keyflags
from zkp_nb.statements.joins import left as joins
from zkp_nb.statements.joins import outer as outerjoins
from zkp_nb.statements.joins import semi as semijoins
from zkp_nb.statements.rows import balance, duplicates, melting, sampling, slicing
from zkp_nb.statements.rows import concat as together
from zkp_nb.statements.rows import hconcat as sidebyside
from zkp_nb.statements.rows import labelled_concat as labelled
from zkp_nb.statements.rows import nulls as missing
from zkp_nb.statements.statement import Statement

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
    """The frame has the rows of all the frames, in their order where it has.

    Args:
        frames: 2 to 8 frames or datasets.
    """

    def state(subject: BoundTable) -> Statement:
        return together.state_concat([resolved(subject, frame) for frame in frames], subject)

    return Claim(f"concat(<{len(frames)} frames>)", state)


def labelled_concat(*frames: object, into: str) -> Claim:
    """The frame has the rows of all the frames in their order, and says where each is from.

    Args:
        frames: 2 to 8 frames or datasets.
        into: a column that has one value beside the rows of each frame, which the proof then tells.
    """

    def state(subject: BoundTable) -> Statement:
        return labelled.state_labelled([resolved(subject, frame) for frame in frames], subject, into)

    return Claim(f"labelled_concat(<{len(frames)} frames>, into={into!r})", state)


def side_by_side(*frames: object) -> Claim:
    """The frame has columns of all the frames, row by row: `pd.concat([a, b], axis=1)`.

    Args:
        frames: 2 to 8 frames or datasets with as many rows.
    """

    def state(subject: BoundTable) -> Statement:
        return sidebyside.state_side_by_side([resolved(subject, frame) for frame in frames], subject)

    return Claim(f"side_by_side(<{len(frames)} frames>)", state)


def append() -> Claim:
    """The frame begins with the rows of its parent, in their order; rows were only appended."""
    return Claim("append()", of_a_parent(together.state_append))


def slice(start: int | None = None, end: int | None = None) -> Claim:
    """The frame is a piece of its parent, in the same order: `df.head(10)` is `zkp.slice(0, 10)`, `df.tail(10)` is
    `zkp.slice(-10)`.

    Args:
        start: the number of the first row, from 0; a negative one counts from the end.
        end: that of the first row behind the piece, likewise; by default it goes to the end.
    """
    state = of_a_parent(lambda parent, child: slicing.state_slice(parent, child, start, end))
    return Claim(call("slice", start, end), state)


def sample(seed: str) -> Claim:
    """The frame is the rows of its parent, 1,000 at most, that a public seed draws.

    To draw them: `df.iloc[zkp.sample_rows(len(df), 100, seed)]`.

    Args:
        seed: a text that nobody could choose to their liking; see `sample_rows`.
    """
    state = of_a_parent(lambda parent, child: sampling.state_sample(parent, child, seed))
    return Claim(call("sample", seed), state)


def drop_nulls(*columns: str) -> Claim:
    """The frame is the rows of its parent without nulls in the columns; in any where none is named."""
    state = of_a_parent(lambda parent, child: missing.state_drop_nulls(parent, child, columns))
    return Claim(call("drop_nulls", *columns), state)


def drop_duplicates(*subset: str) -> Claim:
    """The frame is its parent without duplicates.

    Args:
        subset: rows that agree in these columns are duplicates, and one of them is kept; by default whole rows.
    """
    state = of_a_parent(lambda parent, child: duplicates.state_drop_duplicates(parent, child, subset))
    return Claim(call("drop_duplicates", *subset), state)


def class_balance(label: str, *others: object, values: Iterable[object] | None = None) -> Claim:
    """How many rows have each value of the label, in this frame and in others, such as the parts of a split.

    Args:
        others: frames or datasets.
        values: the labels, where they are text and a part is a dataset, whose frame is not at hand.
    """
    known = None if values is None else list(values)

    def state(subject: BoundTable) -> Statement:
        parts = [subject, *(resolved(subject, other) for other in others)]
        return balance.state_balance(parts, label, known)

    return Claim(f"class_balance({label!r}, <{len(others)} other frames>)", state)


def grouped(by: Keys, **totals: Total) -> Claim:
    """The frame is its parent, grouped: one row for each key, with totals.

    Args:
        by: key columns, of the same names in both frames.
        totals: by column of the frame, `(column, function)` as in pandas, the function `"sum"`, `"count"`,
            `"mean"`, `"median"`, `"min"`, `"max"` or `"var"`; or `(column, 0.9)` for a quantile; or `"size"`.
    """
    keys, aggregates = _key(by), _aggregates(totals)
    state = of_a_parent(lambda parent, child: grouptables.state_group_table(parent, child, keys, aggregates))
    return Claim(call("grouped", by, **totals), state)


def with_totals(by: Keys, **totals: Total) -> Claim:
    """The frame is its parent, row by row, with totals over all rows that have the same key.

    `df.groupby("state").income.transform("sum")` of pandas and `pl.sum("income").over("state")` of polars are
    `with_totals("state", total=("income", "sum"))`.

    Args:
        by: key columns; where one is null, the totals are null.
        totals: as in `grouped`.
    """
    keys, aggregates = _key(by), _aggregates(totals)
    state = of_a_parent(lambda parent, child: withtotals.state_with_totals(parent, child, keys, aggregates))
    rounds = None
    match aggregates:
        case [(into, function, column)]:
            rounds = partial(total_beside, by=keys, function=function, name=column, into=into)
    return Claim(call("with_totals", by, **totals), state, changes=tuple(totals), rounds=rounds)


def _aggregates(
    totals: Mapping[str, Total],
) -> list[tuple[str, grouptotals.Taken, str | None]]:
    return [(name, *_aggregate(name, each)) for name, each in totals.items()]


def _aggregate(name: str, given: Total) -> tuple[grouptotals.Taken, str | None]:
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
    """The frame is its parent as a pivot table: `pivot_table(index=by, columns=across, values=values, fill_value=0)`.

    Args:
        by: key columns, of the same names in both frames.
        across: the column whose values became columns, 12 at most.
        values: what is added up or counted; the rows where it is not given.
        function: "sum", "count" or "size"; by default the sum of the values, or the number of rows.
        columns: the frame's column for each value; by default they are named as the values are.
    """
    keys, named = _key(by), None if columns is None else dict(columns)
    chosen: pivoting.Function = function or ("size" if values is None else "sum")
    if (chosen == "size") != (values is None):
        raise StatementError("A sum or count needs a `values` column, and the number of rows takes none.")
    state = of_a_parent(
        lambda parent, child: pivoting.state_pivot(parent, child, keys, across, chosen, values, named)
    )
    return Claim(call("pivot", by, across, values, function=chosen, columns=named), state)


def unstack(by: Keys, across: str, value: str, *, columns: Mapping[Any, str] | None = None) -> Claim:
    """The frame is its parent made wide: `pivot(index=by, columns=across, values=value)`; null where there is no value.

    Args:
        by: key columns, of the same names in both frames.
        across: the column whose values became columns, 100 at most.
        value: the column whose values stand in them.
        columns: the frame's column for each value of `across`; by default they are named as the values are.
    """
    keys, named = _key(by), None if columns is None else dict(columns)
    state = of_a_parent(
        lambda parent, child: unstacking.state_unstack(parent, child, keys, across, value, named)
    )
    return Claim(call("unstack", by, across, value, columns=named), state)


def melt(
    variable: str = "variable", value: str = "value", *, labels: Mapping[str, object] | None = None
) -> Claim:
    """The frame is its parent made long: `melt` of pandas, `unpivot` of polars.

    Args:
        variable: the frame's column of the names of the parent's columns.
        value: that of their values. All other columns are the parent's.
        labels: by column of the parent what it is called there, where that is not its name.
    """
    named = None if labels is None else dict(labels)
    state = of_a_parent(lambda parent, child: melting.state_melt(parent, child, variable, value, named))
    return Claim(call("melt", variable, value, labels=named), state)


def group_by(by: Keys, values: Keys = (), *, known: Mapping[str, Iterable[object]] | None = None) -> Claim:
    """The groups of the frame's rows with the same key: their sizes, and the sums and means of columns.

    Args:
        by: key columns.
        values: columns of numbers.
        known: the values of key columns of text, of which a committed table holds hashes.
    """
    keys, added, named = column_names(by), column_names(values), known_values(known)
    return Claim(
        call("group_by", by, values), lambda subject: groups.state_grouped(subject, keys, added, named)
    )


def left_join(right: object, on: Keys, right_on: Keys | None = None) -> Claim:
    """The frame is its parent with the columns of the row of `right` that has its key, or nulls.

    Args:
        right: the other frame or dataset, in which no key occurs twice.
        on: key columns of the parent.
        right_on: those of `right`; by default those of the same names.
    """
    return _join("left_join", joins.LeftJoin, right, on, right_on)


def inner_join(right: object, on: Keys, right_on: Keys | None = None) -> Claim:
    """The frame is the rows of its parent whose key is in `right`, with the columns of that row; see `left_join`."""
    return _join("inner_join", joins.InnerJoin, right, on, right_on)


def right_join(right: object, on: Keys, right_on: Keys | None = None) -> Claim:
    """The frame is the rows of `right`, each with every row of its parent that has its key, or nulls; see `left_join`.

    `customers.merge(orders, on="id", how="left")` is `right_join(customers, "id")` of `orders`, as customers differ.
    """
    return _join("right_join", outerjoins.RightJoin, right, on, right_on)


def outer_join(right: object, on: Keys, right_on: Keys | None = None) -> Claim:
    """The frame is a `left_join`, and the rows of `right` whose key no row of its parent has, with nulls."""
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
    """The frame is its parent with the columns of the nearest row of `right` that is no later, or nulls.

    Args:
        right: the other frame or dataset.
        on: the column of times, or of numbers.
        by: key columns that both rows have the same values in.
        right_on, right_by: those of `right`; by default those of the same names.
        direction: "forward" for the nearest row that is no earlier.
        tolerance: how far away it may be at most.
        allow_exact_matches: whether a row at the very time counts.
    """
    ours = (*column_names(by), on)
    theirs = (*column_names(by if right_by is None else right_by), right_on or on)
    if len(ours) != len(theirs):
        raise StatementError("The two tables of the as-of join have different numbers of key columns.")
    state = partial(
        asof.state_asof_join,
        on=ours,
        right_on=theirs,
        forward=direction == "forward",
        exact=allow_exact_matches,
        tolerance=tolerance,
    )
    return _with_parent(call("asof_join", on=on, by=by, direction=direction), right, state)


def semi_join(right: object, on: Keys, right_on: Keys | None = None) -> Claim:
    """The frame is the rows of its parent whose key occurs in `right`."""
    return _semi_join("semi_join", right, on, right_on, anti=False)


def anti_join(right: object, on: Keys, right_on: Keys | None = None) -> Claim:
    """The frame is the rows of its parent whose key does not occur in `right`."""
    return _semi_join("anti_join", right, on, right_on, anti=True)


def flag_known(
    into: str, other: object, on: Keys, other_on: Keys | None = None, *, anti: bool = False
) -> Claim:
    """A column of the frame says whether another frame has the key of each row: `df["known"] = df.id.isin(other.id)`.

    Args:
        into: the frame's column, of true and false or of 1 and 0. All other columns are its parent's.
        other: frame or dataset.
        on: key columns of the parent.
        other_on: those of the other frame; by default those of the same names.
        anti: it says whether the other frame lacks the key, as `~df.id.isin(other.id)` does.
    """
    ours, theirs = _keys(on, other_on)

    def state(parent: BoundTable, child: BoundTable) -> Statement:
        second = resolved(child, other)
        return keyflags.state_key_flagged(parent, second, child, into, ours, theirs, anti=anti)

    text = f"flag_known({into!r}, <frame>, {on!r}{', anti=True' if anti else ''})"
    return Claim(text, of_a_parent(state), changes=(into,), others=(other,))


def disjoint_keys(other: object, on: Keys, other_on: Keys | None = None) -> Claim:
    """No key of the frame occurs in another frame: no person in both the training and the test data.

    Args:
        other: frame or dataset.
        on: key columns of this frame.
        other_on: those of the other; by default those of the same names.
    """
    ours, theirs = _keys(on, other_on)

    def state(subject: BoundTable) -> Statement:
        return semijoins.state_disjoint_keys(subject, resolved(subject, other), ours, theirs)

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
        lambda left, other, child: outerjoins.state_any_join(cls, left, other, child, ours, theirs),
    )


def _semi_join(name: str, right: object, on: Keys, right_on: Keys | None, *, anti: bool) -> Claim:
    ours, theirs = _keys(on, right_on)
    return _with_parent(
        f"{name}(<frame>, {on!r})",
        right,
        lambda left, other, child: semijoins.state_semi_join(left, other, child, ours, theirs, anti),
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

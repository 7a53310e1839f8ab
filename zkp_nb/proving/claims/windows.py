"""Claims about ranks, shifts and running aggregates."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING, cast

from zkp_nb.circuits.statement import Statement
from zkp_nb.circuits.windows.rank_order import Method
from zkp_nb.errors import StatementError
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.claim import Claim, call, column_names, of_a_parent

if TYPE_CHECKING:
    from zkp_nb.circuits.operations.windows import Function, Windowed
    from zkp_nb.proving.planner.composition import Composition


def lag(column: str, periods: int = 1, *, within: str | Sequence[str] = (), into: str | None = None) -> Claim:
    """Claims that a column is another one shifted by some rows, with nulls at the edge: `shift`.

    Args:
        periods: the number of rows to look back; negative to look ahead.
        within: key columns to group by. `periods` must then be 1 or -1; see `place_lag` for more.
        into: the output column; by default `column` is replaced. Other columns must be unchanged.

    Examples:
        >>> df = pd.DataFrame({"price": [10, 20, 60]})
        >>> out = df.assign(before=df.price.shift())
        >>> out.zkp.prove(zkp.lag("price", into="before"), parents=df).status
        'proven'
    """
    if within:
        return _in_groups("lag", within, column, into, "lag" if periods > 0 else "lead", periods)
    return _shift("lag", column, periods, into, difference=False)


def difference(
    column: str, periods: int = 1, *, within: str | Sequence[str] = (), into: str | None = None
) -> Claim:
    """Claims that a column is each value minus the value some rows earlier: `diff`.

    The arguments are those of `lag`. With `within`, `periods` must be 1.

    Examples:
        >>> df = pd.DataFrame({"price": [10, 20, 60]})
        >>> out = df.assign(change=df.price.diff())
        >>> out.zkp.prove(zkp.difference("price", into="change"), parents=df).status
        'proven'
    """
    if within:
        if periods < 0:
            raise StatementError(
                "Within groups, only the difference to the previous row can be proven, not to the next."
            )
        return _in_groups("difference", within, column, into, "difference", periods)
    return _shift("difference", column, periods, into, difference=True)


def place_lag(
    column: str, periods: int, *, within: str | Sequence[str], place: str, into: str | None = None
) -> Claim:
    """Claims that a column is another one shifted by several rows within each group.

    Args:
        periods: the number of rows to look back.
        within: up to three key columns.
        place: a column that numbers the rows of each group; see `running_count`.
        into: the output column; by default `column` is replaced. Other columns must be unchanged.

    Examples:
        >>> df = pd.DataFrame({"shop": [1, 1, 2, 1], "n": [0, 1, 0, 2], "price": [10, 20, 30, 60]})
        >>> out = df.assign(before=df.groupby("shop").price.shift(2))
        >>> out.zkp.prove(zkp.place_lag("price", 2, within="shop", place="n", into="before"), parents=df).status
        'proven'
    """
    keys, target = column_names(within), into or column
    text = call("place_lag", column, periods, within=list(keys), place=place, into=target)
    return _windowed(text, "place-lag", target, by=keys, column=column, place=place, periods=periods)


def running_count(within: str | Sequence[str], *, into: str) -> Claim:
    """Claims that a column numbers the rows of each group from 0: `cumcount`.

    Args:
        within: key columns.
        into: the output column. Other columns must be unchanged.

    Examples:
        >>> df = pd.DataFrame({"shop": [1, 2, 1]})
        >>> out = df.assign(n=df.groupby("shop").cumcount())
        >>> out.zkp.prove(zkp.running_count("shop", into="n"), parents=df).status
        'proven'
    """
    return _in_groups("running_count", within, None, into, "running-count")


def running_max(column: str, *, within: str | Sequence[str] = (), into: str | None = None) -> Claim:
    """Claims that a column is the cumulative maximum of another: `cummax`. Nulls stay null.

    Args:
        within: key columns to group by.
        into: the output column; by default `column` is replaced. Other columns must be unchanged.

    Examples:
        >>> df = pd.DataFrame({"price": [20, 10, 60]})
        >>> out = df.assign(high=df.price.cummax())
        >>> out.zkp.prove(zkp.running_max("price", into="high"), parents=df).status
        'proven'
    """
    return _running_extreme("running_max", column, within, into, greatest=True)


def running_min(column: str, *, within: str | Sequence[str] = (), into: str | None = None) -> Claim:
    """Claims that a column is the cumulative minimum of another: `cummin`. See `running_max` for the arguments.

    Examples:
        >>> df = pd.DataFrame({"price": [20, 10, 60]})
        >>> out = df.assign(low=df.price.cummin())
        >>> out.zkp.prove(zkp.running_min("price", into="low"), parents=df).status
        'proven'
    """
    return _running_extreme("running_min", column, within, into, greatest=False)


def _running_extreme(
    name: str, column: str, within: str | Sequence[str], into: str | None, *, greatest: bool
) -> Claim:
    target, keys = into or column, column_names(within)
    if keys:
        text = call(name, column, within=list(keys), into=target)
        return _windowed(text, "extreme-in-groups", target, by=keys, column=column, greatest=greatest)
    return _windowed(
        call(name, column, into=target), "running-extreme", target, column=column, greatest=greatest
    )


def rank(
    column: str,
    *,
    into: str | None = None,
    method: Method = "average",
    descending: bool = False,
    within: str | Sequence[str] = (),
) -> Claim:
    """Claims that a column holds the ranks of another, starting at 1. Nulls have no rank.

    Args:
        into: the output column; by default `column` is replaced. Other columns must be unchanged.
        method: how ties are ranked, as in pandas: "average", "min", "max", "dense" or "first".
        descending: give rank 1 to the largest value.
        within: key columns; values are ranked within each group.

    Examples:
        >>> df = pd.DataFrame({"score": [70, 90, 70]})
        >>> out = df.assign(place=df.score.rank(method="min"))
        >>> out.zkp.prove(zkp.rank("score", into="place", method="min"), parents=df).status
        'proven'
    """
    keys, target = column_names(within), into or column
    text = call("rank", column, into=target, method=method, descending=descending, within=list(keys))
    return _windowed(text, "rank", target, by=keys, column=column, method=method, descending=descending)


def _in_groups(
    name: str,
    within: str | Sequence[str],
    column: str | None,
    into: str | None,
    function: Function,
    *periods: int,
) -> Claim:
    keys, target = column_names(within), into or column or ""
    text = call(name, *([] if column is None else [column]), *periods, within=list(keys), into=target)
    if {1, -1}.issuperset(periods):
        return _windowed(text, "in-groups", target, by=keys, column=column, function=function)

    # Raised when the claim is stated and not when it is made, so that tracking can report the reason.
    def refuse(_: BoundTable) -> Statement:
        raise StatementError(
            f"Within groups, only a shift by one row can be proven, and {target!r} is shifted by {abs(periods[0])}.",
            todo="Count the rows of each key, and name that column: place_lag(..., place=...).",
        )

    return Claim(text, refuse, changes=(target,))


def _shift(name: str, column: str, periods: int, into: str | None, *, difference: bool) -> Claim:
    target = into or column
    text = call(name, column, periods, into=target)
    return _windowed(text, "shift", target, column=column, periods=periods, difference=difference)


def ffill(column: str, *, within: str | Sequence[str] = (), into: str | None = None) -> Claim:
    """Claims that a column's nulls are filled with the previous non-null value.

    Args:
        within: key columns to group by.
        into: the output column; by default `column` is replaced. Other columns must be unchanged.

    Examples:
        >>> df = pd.DataFrame({"price": [10, None, 60]})
        >>> out = df.ffill()
        >>> out.zkp.prove(zkp.ffill("price"), parents=df).status
        'proven'
    """
    return _filled_along("ffill", column, within, into, forward=True)


def bfill(column: str, *, within: str | Sequence[str] = (), into: str | None = None) -> Claim:
    """Claims that a column's nulls are filled with the next non-null value.

    Args:
        within: key columns to group by.
        into: the output column; by default `column` is replaced. Other columns must be unchanged.

    Examples:
        >>> df = pd.DataFrame({"price": [10, None, 60]})
        >>> out = df.bfill()
        >>> out.zkp.prove(zkp.bfill("price"), parents=df).status
        'proven'
    """
    return _filled_along("bfill", column, within, into, forward=False)


def _filled_along(
    name: str, column: str, within: str | Sequence[str], into: str | None, *, forward: bool
) -> Claim:
    if within:
        return _in_groups(name, within, column, into, "fill" if forward else "fill-back")
    target = into or column
    return _windowed(call(name, column, into=target), "fill-along", target, column=column, forward=forward)


def running_sum(column: str, *, within: str | Sequence[str] = (), into: str | None = None) -> Claim:
    """Claims that a column is the cumulative sum of another: `cumsum`.

    Args:
        within: key columns to group by.
        into: the output column; by default `column` is replaced. Other columns must be unchanged.

    Examples:
        >>> df = pd.DataFrame({"price": [10, 20, 60]})
        >>> out = df.assign(total=df.price.cumsum())
        >>> out.zkp.prove(zkp.running_sum("price", into="total"), parents=df).status
        'proven'
    """
    if within:
        return _in_groups("running_sum", within, column, into, "running-sum")
    target = into or column
    text = call("running_sum", column, into=target)
    return _windowed(text, "running-sum", target, column=column, window=None, whole=False)


def rolling_sum(column: str, window: int, *, partial: bool = False, into: str | None = None) -> Claim:
    """Claims that a column is the sum of another over a moving window: `rolling(window).sum()`.

    Args:
        window: the number of rows, including the current one.
        partial: sum incomplete windows at the start, as with `min_periods=1`. By default they are null.
        into: the output column; by default `column` is replaced. Other columns must be unchanged.

    Examples:
        >>> df = pd.DataFrame({"price": [10, 20, 60]})
        >>> out = df.assign(recent=df.price.rolling(2).sum())
        >>> out.zkp.prove(zkp.rolling_sum("price", 2, into="recent"), parents=df).status
        'proven'
    """
    target = into or column
    text = call("rolling_sum", column, window, partial=partial, into=target)
    whole = not partial and window not in (None, 1)
    return _windowed(text, "running-sum", target, column=column, window=window, whole=whole)


def _windowed(text: str, kind: str, into: str, **parameters: object) -> Claim:
    """The claim of an operation that sets one column."""

    def operation() -> Windowed:
        # Imported on first use: the classes of plans are slow to build.
        from zkp_nb.circuits.operations.operation import operation_class

        return cast("Windowed", operation_class(kind)(**parameters | {"into": into}))

    def extends(rows: Composition) -> Composition:
        window = operation()
        return rows.windowed(window.keys(), {into: window.value})

    def state(parent: BoundTable, child: BoundTable) -> Statement:
        from zkp_nb.proving.statements.operations import state_operation

        return state_operation(operation(), [parent], child)

    return Claim(text, of_a_parent(state), changes=(into,), extends=extends)

"""Recognises steps that have a plainer description than their formula. Each pattern holds on all data."""

from __future__ import annotations

from collections.abc import Callable
from typing import Final, NamedTuple

from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.layout import identifying_values
from zkp_nb.formats.methods.explanation.rewrites import operands_of, substitute

_NEVER_NULL_STATISTICS: Final = ("count", "total", "any", "none", "row_number", "rank", "dense_rank")
_NULL_ONLY_FROM_NULL: Final = ("=", "!=", "<", "<=", ">", ">=", "not", "and", "or", "in", "neg", "abs")
_TIME_PARTS: Final = ("year", "quarter", "month", "day", "hour")


class Shortening(NamedTuple):
    """A table with more than `max_rows` rows keeps `edge_rows` at each end of a numbering, as pandas displays it."""

    max_rows: str
    edge_rows: str
    numbering: t.Statistic


def shortening_of(rows: t.Rows) -> Shortening | None:
    """The limits of a filter that only shortens a long table."""
    match rows:
        case t.Filtered(
            parent,
            t.Apply(
                "or",
                (
                    t.Apply("<=", (length, t.Constant("number", max_rows))),
                    t.Apply("<", (t.Apply("-", (t.Statistic() as numbering, t.ONE)) as place, edge)),
                    is_near_end,
                ),
            ),
        ) if isinstance(edge, t.Constant) and edge.type == "number":
            if (
                length is t.Statistic("count", parent, None, t.TRUE)
                and numbering is t.Statistic("row_number", parent, None, t.TRUE, order=numbering.order)
                and is_near_end is t.Apply(">=", (t.Apply("+", (place, edge)), length))
                and (max_rows + edge.text).isdigit()
            ):
                return Shortening(max_rows, edge.text, numbering)
    return None


def first_row_numbering(rows: t.Filtered) -> t.Statistic | None:
    """The numbering within groups, if a filter keeps the first row of each, as `drop_duplicates` does."""
    match rows.test:
        case t.Apply("=", (t.Statistic("row_number", partition=(_, *_)) as numbering, t.ONE)):
            if numbering.rows is rows.parent:
                return numbering
    return None


def required_values(test: t.Value) -> list[t.Value] | None:
    """The values that must be present, if the test says nothing else."""
    values = []
    for part in operands_of("and", test):
        match part:
            case t.Apply("not", (t.Apply("is_null", (value,)),)):
                values.append(value)
            case _:
                return None
    return values


def join_keys(pairs: t.Pairs, test: t.Value) -> list[tuple[t.Value, t.Value]] | None:
    """The left and the right value of each equality, if a join tests nothing else."""
    keys = []
    for part in operands_of("and", test):
        match part:
            case t.Apply("=" | "not_distinct", (t.Side() as first, t.Side() as second)) if (
                first.owner is second.owner is pairs and first.side != second.side
            ):
                left, right = (second, first) if first.side else (first, second)
                keys.append((left.value, right.value))
            case _:
                return None
    return keys


def has_unique_partners(join: t.Joined, side: int) -> bool:
    """Whether the form of a join shows that a row of one side has at most one partner."""
    keys = join_keys(join.parent, join.test)
    identifying = identifying_values(join.parent.sides[1 - side]) if keys else None
    if keys is None or identifying is None:
        return False
    return set(identifying) <= {key[1 - side] for key in keys}


def only_adds_columns(join: t.Joined) -> bool:
    """Whether a left join finds at most one partner, so that it keeps each left row once."""
    return join.how == "left" and has_unique_partners(join, 0)


def rows_with_partners(join: t.Joined, side: int) -> t.Matched | None:
    """The rows of one side that have a partner in a join, each once."""
    pairs = join.parent
    if not side:
        return t.Matched(pairs.sides[0], pairs, True, join.test)
    swapped = t.Pairs((pairs.sides[1], pairs.sides[0]))

    def swap(value: t.Value) -> t.Value | None:
        return t.Side(swapped, 1 - value.side, value.value) if isinstance(value, t.Side) else None

    test = substitute(join.test, swap)
    return t.Matched(pairs.sides[1], swapped, True, test) if test else None


class Presence(dict[t.Value, bool]):
    """Whether the form of a value shows that it is never missing.

    Args:
        is_complete: says whether a column of a source, given by both names, is committed without nulls.
    """

    def __init__(self, is_complete: Callable[[str, str], bool]) -> None:
        super().__init__()
        self.is_complete = is_complete

    def holds_for(self, rows: t.Filtered) -> bool:
        """Whether a filter only requires values that no row of its input can lack."""
        values = required_values(rows.test)
        return values is not None and all(self.is_present_in(rows.parent, value) for value in values)

    def is_present_in(self, rows: t.Rows, value: t.Value) -> bool:
        """Whether none of these rows can lack a value. That depends on the rows, since an outer join adds nulls."""
        while isinstance(rows, t.Subset) and not isinstance(rows, t.Joined):
            rows = rows.parent
        if isinstance(rows, t.Joined) and isinstance(value, t.Side) and value.owner is rows.parent:
            is_kept = rows.how in ("inner", ("left", "right")[value.side])
            return is_kept and self.is_present_in(rows.parent.sides[value.side], value.value)
        return self[value]

    def __missing__(self, value: t.Value) -> bool:
        t.charge(1 + len(value.children))
        self[value] = self._derive(value)
        return self[value]

    def _derive(self, value: t.Value) -> bool:
        match value:
            case t.Constant():
                return value is not t.NULL
            case t.Position() | t.Apply("is_null" | "not_distinct"):
                return True
            case t.Field(t.Source(name=source), column):
                return self.is_complete(source, column)
            case t.Statistic():
                return value.function in _NEVER_NULL_STATISTICS
            case t.Apply("coalesce", args):
                return any(self[arg] for arg in args)
            case t.Apply("case", args) if len(args) % 2:
                return all(self[branch] for branch in (*args[1::2], args[-1]))
            case t.Apply(function, args) if function in (*_NULL_ONLY_FROM_NULL, *_TIME_PARTS):
                return all(self[arg] for arg in args)
        return False

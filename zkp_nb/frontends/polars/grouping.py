"""`group_by` and `group_by_dynamic`."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.polars.expressions import evaluated, selection
from zkp_nb.frontends.polars.functions import FUNCTIONS
from zkp_nb.frontends.polars.namespaces import offset_by, span, truncate
from zkp_nb.frontends.polars.values import Scope, Series, Value, require_sorted
from zkp_nb.frontends.relations.rows import Rows, ascending
from zkp_nb.frontends.symbolic import Symbolic

if TYPE_CHECKING:
    from zkp_nb.frontends.polars.frame import DataFrame

_OF_EACH_COLUMN = ("sum", "mean", "median", "min", "max", "first", "last", "n_unique", "quantile")


class GroupBy(Symbolic):
    """The groups of a frame.

    Args:
        ordered: this many keys order the groups by their first rows, and the others by value. None is no order.
    """

    def __init__(
        self, frame: DataFrame, keys: Sequence[Value], ordered: int | None, tests: Sequence[Any] = ()
    ) -> None:
        self._frame, self._keys, self._ordered, self._tests = frame, keys, ordered, tests
        partition = tuple(each.in_rows().expr for each in keys)
        self._scope = Scope(frame.rows, frame.cols, partition, frozenset(each.name for each in keys))

    def __getattr__(self, name: str) -> Any:
        if name not in _OF_EACH_COLUMN:
            return super().__getattr__(name)
        names = [each for each in self._frame.cols if each not in self._scope.hidden]
        return lambda *args, **options: self.agg(
            [getattr(selection(it), name)(*args, **options) for it in names]
        )

    def agg(self, *inputs: Any, **named: Any) -> DataFrame:
        source, partition = self._frame.rows, self._scope.partition
        groups = source.group(partition)
        lists = c.opaque("Lists of the values of a group are not supported.")
        keys = {
            each.name: replace(each.col, expr=key) for each, key in zip(self._keys, groups.key, strict=True)
        }
        measures = {each.name: each.single or lists for each in evaluated(self._scope, inputs, named)}
        order = []
        if self._ordered is not None:
            first = (
                source.window("min", source.sequence(), partition[: self._ordered])
                if self._ordered < len(partition)
                else source.sequence()
            )
            order = [*[groups.measure("min", first)] * bool(self._ordered), *groups.key[self._ordered :]]
        rows = Rows(groups.members, ascending(order))
        for test in evaluated(self._scope, self._tests):
            rows = rows.filter((test.single or lists).expr)
        return self._frame.made(rows, keys | measures)

    def group_of(self, key: Sequence[c.Col]) -> DataFrame:
        """The rows whose keys equal these scalars."""
        pairs = zip(self._keys, key, strict=True)
        tests = (c.computed("not_distinct", "bool", own.in_rows(), wanted) for own, wanted in pairs)
        return self._frame.with_rows(self._frame.rows.filter(c.logic("and", tests).expr))

    def having(self, *predicates: Any) -> GroupBy:
        return GroupBy(self._frame, self._keys, self._ordered, [*self._tests, *predicates])

    def len(self, name: str | None = None) -> DataFrame:
        return self.agg(FUNCTIONS["len"]().alias(name or "len"))

    def count(self) -> DataFrame:
        return self.len("count")

    def head(self, n: int = 5, *, reverse: bool = False) -> DataFrame:
        frame = self._frame
        place = Series(self._scope, self._keys[0]).position(reverse=reverse)
        rows = frame.rows.filter(c.computed("<", "bool", place, n).expr)
        first = frame.rows.window("min", frame.rows.sequence(), self._scope.partition)
        keys = {each.name: each.col for each in self._keys}
        found = frame.made(
            frame.rows, keys | {name: col for name, col in frame.cols.items() if name not in keys}
        )
        return found.with_rows(rows.sort(ascending([first])) if self._ordered else Rows(rows.members))

    def tail(self, n: int = 5) -> DataFrame:
        return self.head(n, reverse=True)


def group_by(self: DataFrame, /, *by: Any, maintain_order: bool = False, **named: Any) -> GroupBy:
    """The groups of equal keys. Null is a key."""
    keys = self.values(*by, **named)
    return GroupBy(self, keys, len(keys) if maintain_order else None)


def group_by_dynamic(
    self: DataFrame,
    index_column: Any,
    *,
    every: Any,
    period: Any = None,
    offset: Any = None,
    closed: str = "left",
    label: str = "left",
    group_by: Any = None,
    start_by: str = "window",
) -> GroupBy:
    """The groups of consecutive intervals of time."""
    if (
        period not in (None, every)
        or closed != "left"
        or label == "datapoint"
        or start_by not in ("window", "monday")
    ):
        raise Unsupported(
            "`group_by_dynamic` is supported only for adjacent intervals that are closed on the left."
        )
    (index,) = self.values(index_column)
    keys = [] if group_by is None else self.values(group_by)
    col = require_sorted(self.rows, index, keys).in_rows()
    if isinstance(every, str) and every.endswith("i") and offset is None and label == "left":
        start = c.computed("-", "int", col, c.computed("floor_mod", "int", col, int(every[:-1])))
    else:
        shifted = offset is not None and any(span(offset))
        start = (
            offset_by(truncate(offset_by(col, offset, -1), every), offset)
            if shifted
            else truncate(col, every)
        )
        start = offset_by(start, every) if label == "right" else start
    return GroupBy(self, [*keys, Value(index.name, start)], len(keys))

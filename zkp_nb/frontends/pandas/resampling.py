"""`resample`, `asfreq` and `date_range`, which give a row for every time of a frequency."""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Any, Final

import pandas as pd
from pandas.api.typing import Resampler as RealResampler

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas import frequencies
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.frequencies import Grouper, Intervals
from zkp_nb.frontends.pandas.groupby import GroupBy, Grouping, every_interval, grouper_key, intervals_of
from zkp_nb.frontends.pandas.index import Index
from zkp_nb.frontends.pandas.indexing import reindexed
from zkp_nb.frontends.pandas.merging import concat, counter, require_end
from zkp_nb.frontends.pandas.nearest import join_nearest
from zkp_nb.frontends.pandas.reductions import reduced
from zkp_nb.frontends.pandas.table import Level, Table, listed
from zkp_nb.frontends.pandas.values import method
from zkp_nb.frontends.relations import combining
from zkp_nb.frontends.symbolic import CONTEXT, Symbolic

_ENDS: Final = ("min", "max")


@dataclass(frozen=True, eq=False)
class Resampler(Symbolic):
    """Aggregates as a group-by does, or takes the rows at the edges of the intervals.

    Attributes:
        groups: those that are resampled one by one. For a whole table they have no keys.
    """

    groups: GroupBy
    grouper: Grouper
    selection: Any = None

    def __getitem__(self, key: Any) -> Resampler:
        return replace(self, selection=key)

    def __getattr__(self, name: str) -> Any:
        return super().__getattr__(name) if name.startswith("_") else getattr(self._by_interval(), name)

    def attribute(self, name: str) -> Any:
        is_column = name in self.groups.whole.columns and not hasattr(RealResampler, name)
        return self[name] if is_column else getattr(self, name)

    def _selected(self) -> GroupBy:
        groups, on = self.groups, listed(self.grouper.key)
        if self.selection is not None:
            return groups[self.selection]
        return replace(groups, table=groups.table.drop(columns=on, errors="ignore")) if on else groups

    def _by_interval(self) -> GroupBy:
        groups = self._selected()
        whole = groups.inside(groups.whole) if groups.by else groups.whole
        key = Level(grouper_key(whole, self.grouper).name, intervals_of(whole, self.grouper).labels())
        return replace(groups, by=[*groups.by, key]).padded(self._every_interval)

    def _every_interval(self, *, closed_end: bool = False) -> Table:
        """The keys of each group, with each of its intervals."""
        groups, grouper = replace(self.groups, as_index=True), self.grouper
        name, time = grouper_key(groups.whole, grouper)
        if not groups.by:
            return every_interval(groups.whole, grouper, closed_end=closed_end).called(name)
        # The intervals of all groups are numbered in one sequence, which avoids a cross join.
        ends = groups.grouped(_ENDS, [reduced(end, groups.inside().over(), time) for end in _ENDS])
        counts = ends.series(None, Intervals(grouper, time, lambda end: ends[end].col).count())
        starts = DataFrame(
            ends.rows,
            None,
            ["start", *_ENDS, *(f"key {number}" for number, _ in enumerate(groups.by))],
            [c.present((counts.cumsum() - counts).col), *ends.cols, *(level.col for level in ends.levels)],
        )
        numbers = counter(groups.whole.rows).to_frame("number")
        rows = join_nearest(numbers, starts, [numbers.named("number")], [starts.named("start")])
        number, start, _, _, *keys = rows.cols
        intervals = Intervals(grouper, time, lambda end: rows[end].col)
        edge, is_inside = intervals.following(a.subtract(number, start), closed_end=closed_end)
        names = [*(key.name for key in groups.by), name]
        return DataFrame(rows.rows, None, names, [*map(c.present, keys), edge]).kept(
            require_end(number, is_inside)
        )

    def _indexed(self) -> Any:
        """The selected columns, indexed by the keys and the time."""
        groups = self._selected()
        return groups.table.but(levels=[*groups.by, grouper_key(groups.whole, self.grouper)])

    def _upsampled(self, **options: Any) -> Any:
        return reindexed(self._indexed(), self._every_interval(closed_end=True), **options)

    def asfreq(self, fill_value: Any = None) -> Any:
        return self._upsampled(fill_value=fill_value)

    def ffill(self, limit: int | None = None) -> Any:
        return self._upsampled(method="ffill", limit=limit)

    def bfill(self, limit: int | None = None) -> Any:
        return self._upsampled(method="bfill", limit=limit)

    def nearest(self) -> Any:
        return self._upsampled(method="nearest")

    def interpolate(self, method: str = "linear", limit_direction: str = "forward") -> Any:
        if self.groups.by:
            raise Unsupported("`interpolate` of resampled groups is not supported.")
        table, edges = self._indexed(), self._every_interval(closed_end=True)
        found = reindexed(table, edges)
        if CONTEXT.get().assumes("every time is an edge"):
            return found.interpolate(method, limit_direction)
        # pandas also interpolates from the rows between the edges.
        between = table.kept(c.negated(table.index.isin(edges).col))
        return reindexed(concat([found, between]).sort_index().interpolate(method, limit_direction), edges)


def _as_one_group(table: Table) -> GroupBy:
    return GroupBy(table.but(), table.but(), [], origin=table, grouping=Grouping(table.but(), None))


@method(Table, GroupBy)
def resample(self: Table | GroupBy, rule: Any, on: Any = None, **options: Any) -> Resampler:
    groups = self if isinstance(self, GroupBy) else _as_one_group(self)
    return Resampler(groups, Grouper(on, rule, **options))


@method(Table)
def asfreq(self: Table, freq: Any, method: str | None = None, fill_value: Any = None) -> Any:
    index = self.index
    labels = date_range(index.min(), index.max(), freq=freq, name=index.name)
    return self.reindex(labels, method=method, fill_value=fill_value)


def date_range(
    start: Any = None,
    end: Any = None,
    periods: Any = None,
    freq: Any = None,
    name: Any = None,
    **options: Any,
) -> Any:
    """`pd.date_range`, whose bounds may be values of the data."""
    scalars = [value.col.expr for value in (start, end, periods) if isinstance(value, Symbolic)]
    if not scalars:
        return pd.date_range(start, end, periods, freq, name=name, **options)
    if options or start is None or (end is None) == (periods is None):
        raise Unsupported("This form of `date_range` is not supported.")
    numbers = counter(combining.one_row(scalars), periods if isinstance(periods, int) else None)
    time = frequencies.stepped(frequencies.time_of(start), numbers.col, freq or "D")
    found = numbers.as_type(Index, levels=[Level(name, time)], cols=[time]).called(name)
    if periods is None:
        return found.kept(require_end(numbers.col, a.compare("<=", time, frequencies.time_of(end))))
    return (
        found if isinstance(periods, int) else found.kept(require_end(numbers.col, (numbers < periods).col))
    )

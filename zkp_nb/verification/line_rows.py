"""How many rows a complete line is about. Its form says which rows, and the proven counts say how many they are."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from functools import cached_property

from zkp_nb.circuits.wording import count_of, listed
from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.formulas import given_name
from zkp_nb.formats.methods.explanation.lines.form import RowSet, row_set_of
from zkp_nb.formats.methods.explanation.lines.scopes import main_table, sources_of
from zkp_nb.formats.methods.row_counts import Bounds
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.verification.row_sizes import StepSizes


class LineRows:
    """Words for the rows of one method's lines. Its methods must run under a limit on work."""

    def __init__(self, records: Mapping[str, DatasetRecord], sizes: StepSizes) -> None:
        self._records = records
        self._sizes = sizes

    def text(self, row_sets: Sequence[RowSet]) -> str:
        """Returns the size of some sets of one table's rows, such as "180 of 240 rows of `visits`"."""
        table = row_sets[0].table
        sources = [source.name for source in sources_of(main_table(table))]
        names = listed(map(given_name, sources))
        if any(name not in self._records or self._records[name].is_padded for name in sources):
            return f"the rows of {names}, whose number is not public"
        total = self._sizes.size_of(sources)
        known = [bounds for rows in row_sets if (bounds := self._bounds_of(rows, total))]
        is_joined = isinstance(table, t.Joined)
        repeating = f"rows that may repeat some and omit others of the {total:,} of {names}"
        if len(known) < len(row_sets):
            part = f"an uncounted part of the {count_of(total, 'row')} of {names}"
            return f"uncounted {repeating}" if is_joined else part
        bounds = Bounds(min(own.low for own in known), max(own.high for own in known))
        ending = ""
        if len(known) > 1:
            ending = ", depending on the statistic" if len(set(known)) > 1 else " for each statistic"
        if is_joined and not all(self._has_rows_once(rows, sources) for rows in row_sets):
            return f"{bounds.text} {repeating}{ending}"
        if not is_joined:
            bounds = Bounds(bounds.low, min(bounds.high, total))
        # Where the size of a join is only known as an interval, it may repeat as many rows as a later test drops.
        is_whole = not is_joined or self._bounds_of(RowSet(table, frozenset()), total) == bounds
        if bounds == (total, total) and is_whole:
            return f"all {count_of(total, 'row')} of {names}"
        return f"{bounds.text} of {count_of(total, 'row')} of {names}{ending}"

    def _bounds_of(self, rows: RowSet, total: int) -> Bounds | None:
        if not (rows.tests or isinstance(rows.table, t.Joined)):
            return Bounds(total, total)
        return self._sizes.bounds(self._steps[rows]) if rows in self._steps else None

    def _has_rows_once(self, rows: RowSet, sources: Sequence[str]) -> bool:
        """Whether the counts show that a join repeats no row of these sources."""
        step = self._steps[rows]
        return self._sizes.sources_of(step) == set(sources) and not self._sizes.may_repeat(step)

    @cached_property
    def _steps(self) -> dict[RowSet, t.Rows]:
        """For each set of rows that is counted, the step with its narrowest bounds."""
        counted = self._sizes.proven
        steps: dict[RowSet, t.Rows] = {}
        for step in sorted(counted, key=lambda step: counted[step].high - counted[step].low):
            with suppress(t.NoWording):
                steps.setdefault(row_set_of(step, self._sizes.presence), step)
        return steps

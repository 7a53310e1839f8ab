"""Where a plan leaves a choice among ties, the prover looks at the output. No constraint depends on this."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import cached_property

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.integers import Integers, Places
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import ONE, Term
from zkp_nb.circuits.plans.values import Value, of_column, unify
from zkp_nb.circuits.programs.sources import SourceColumn
from zkp_nb.formats.cells.vectors import Mask
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.util.arrays import np


class Guide:
    """Pairs live rows with output rows that have the same values.

    Args:
        columns: values of the rows, by name.
        shown: the output column that each name ends up as.
        is_sorted: the plan sorts its output, whose order then tells nothing about ties.
    """

    def __init__(
        self,
        rows: Rows,
        columns: Mapping[str, Value],
        shown: Mapping[str, SourceColumn],
        *,
        is_sorted: bool = True,
    ) -> None:
        self._rows, self._columns, self._shown, self._is_sorted = rows, columns, shown, is_sorted
        self._among: Places | None = None

    def with_columns(self, columns: Mapping[str, Value], among: Places) -> Guide:
        """A guide that compares these values too, and pairs only these rows."""
        guide = Guide(self._rows, {**self._columns, **columns}, self._shown)
        guide._among = among
        return guide

    def tie_break(self, row_numbers: Sequence[str]) -> list[Integers]:
        """Sort keys for tied rows: those in the output come first, by the row numbers that it has for them."""
        numbers = [cells for name in row_numbers if (cells := self._partner_cells(name)) is not None]
        return [self.partners < 0, *numbers, *([] if self._is_sorted else [self.partners])]

    def shows(self, name: str) -> bool:
        """Whether a column of that name reaches the output unchanged."""
        return name in self._shown

    def is_shown(self) -> Mask:
        """The rows that have a partner."""
        return self.partners >= 0

    def _partner_cells(self, name: str) -> Integers | None:
        """The cells that the partners have in the column of that name, if it is shown; 0 without a partner."""
        column = self._shown.get(name)
        if column is None or column.type.kind not in ("int", "decimal") or not column.source.extent.rows:
            return None
        space = self._rows.circuit.space(column.source.extent.rows)
        return integers.take(space.values(of_column(column, space).number), self.partners)

    @cached_property
    def partners(self) -> Places:
        """The partner of each row, or -1. No output row is the partner of two."""
        rows = self._rows
        count = next((each.source.extent.rows for each in self._shown.values()), 0)
        partners = np.full(rows.count, -1)
        if not count:
            return partners
        mask = rows.mask if self._among is None else np.isin(np.arange(rows.count), self._among)
        space, parts = rows.circuit.space(count), [np.append(mask, np.ones(count, np.bool_))]
        for name, column in self._shown.items():
            for ours, theirs in self._term_pairs(name, column, count):
                present = 1 - rows.values(self._columns[name].null)
                own = rows.values(ours) if ours is self._columns[name].null else rows.values(ours) * present
                parts.append(np.concatenate([own, space.values(theirs)]))
        own, wanted = np.split(integers.ranks(parts, rows.count + count), [rows.count])
        ours_sorted, theirs_sorted = np.argsort(own, kind="stable"), np.argsort(wanted, kind="stable")
        own, wanted = own[ours_sorted], np.append(wanted[theirs_sorted], len(own) + count)
        at = np.searchsorted(wanted, own) + np.arange(rows.count) - np.searchsorted(own, own)
        at = np.minimum(at, count)
        has_partner = wanted[at] == own
        candidates = np.append(theirs_sorted, -1)[at]
        partners[ours_sorted] = np.where(has_partner, candidates, -1)
        return partners

    def _term_pairs(self, name: str, column: SourceColumn, count: int) -> list[tuple[Term, Term]]:
        value, shown = self._columns.get(name), of_column(column, self._rows.circuit.space(count))
        if not value or value.kind != shown.kind or value.divisor != ONE:
            return []
        if column.type.rounded and (value.unit / shown.unit).denominator != 1:
            return []  # Rounding changes it.
        try:
            scaled, shown = unify(value, shown)
        except Unsupported:
            return []
        return [(value.null, shown.null), (scaled.number, shown.number)]

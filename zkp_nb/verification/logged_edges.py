"""Orders the entries of the user's own ledger as a reader orders receipts. Their proofs are not verified again."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import cached_property

from zkp_nb.circuits.wording import names_of
from zkp_nb.formats.records import AssertedEntry, DatasetRecord, ProofEntry
from zkp_nb.verification.edges import Order, Ordering, ProvenanceEdge, Records, entry_edges, order_edges


@dataclass(frozen=True, eq=False)
class LoggedEdges:
    """The edges of one entry.

    Attributes:
        label: stands in the `receipts` of each edge, by which a caller finds the entry again.
        records: of the tables that it names.
    """

    label: str
    entry: ProofEntry | AssertedEntry
    records: Records

    @cached_property
    def brief(self) -> list[ProvenanceEdge]:
        """Its edges without sentences and proven types."""
        return self._edges(is_brief=True)

    @cached_property
    def whole(self) -> list[ProvenanceEdge]:
        """Its edges as a reader gets them."""
        return self._edges(is_brief=False)

    def _edges(self, *, is_brief: bool) -> list[ProvenanceEdge]:
        edges = entry_edges(self.entry, self.records, names_of(self.records), is_brief=is_brief)
        return [replace(edge, receipts=(self.label,)) for _, edge in edges]


class EntryOrder:
    """Orders the entries of a growing ledger. It goes on from its last call, unless a new entry bears on earlier ones.

    Attributes:
        records, names: of all tables so far, by id.
    """

    def __init__(self) -> None:
        self.records: dict[str, DatasetRecord] = {}
        self.names: dict[str, str] = {}
        self._entries: list[LoggedEdges] = []
        self._ordering: Ordering | None = None

    def of(self, entries: Sequence[LoggedEdges], records: Records) -> Order:
        """Returns what `order_edges` would for the receipts of some entries. A later call may change it."""
        done = len(self._entries)
        ordering = self._ordering if [*entries[:done]] == self._entries else None
        self._entries, self._ordering = [*entries], None
        self.records.update(records)
        self.names.update((table, record.name) for table, record in records.items())
        if ordering is None or not ordering.extend(
            [edge for entry in entries[done:] for edge in entry.brief]
        ):
            ordering = Ordering(
                [edge for entry in entries for edge in entry.brief], self.records, self.names, None
            )
        self._ordering = ordering
        # Finding the proven types compiles each circuit, and they only serve to rule out an overflow.
        if any(step.doubt for step in ordering.order.changes):
            return order_edges([edge for entry in entries for edge in entry.whole], self.records, self.names)
        return ordering.order

"""Finds out from the log which row orders a step reads that are not proven, to prove them or to say so."""

from __future__ import annotations

import json
from collections.abc import Collection
from contextlib import suppress
from typing import TYPE_CHECKING, Final, NamedTuple

from zkp_nb.circuits.exactness import unordered_tables, unproven_columns
from zkp_nb.circuits.statement import Records, Statement, UnknownStatement, parse
from zkp_nb.formats.records import ProofEntry
from zkp_nb.ledger import Ledger

if TYPE_CHECKING:
    from zkp_nb.ledger.remote import RemoteLedger
    from zkp_nb.proving.vault.vault import Vault

_NOTE: Final = "order origin "


def unordered_inputs(
    ledger: Ledger | RemoteLedger, statement: Statement, records: Records
) -> tuple[str, ...]:
    """The inputs whose row order the statement reads, and the logged steps leave open."""
    read = order_sensitive_inputs(statement, records)
    unproven = tables_with_unproven_order(ledger, read, records)
    return tuple(table for table in read if table in unproven)


def order_sensitive_inputs(statement: Statement, records: Records) -> list[str]:
    """The inputs on whose row order the results of a statement depend."""
    reading = [part for part in statement.parts if part.outputs]
    return [*dict.fromkeys(table for part in reading for table in part.order_sensitive_inputs(records))]


class OrderOrigin(NamedTuple):
    """The result of the first step that left the order of a table's rows open."""

    id: str
    name: str
    has_unproven_columns: bool


def note_order_origin(ledger: Ledger | RemoteLedger, vault: Vault, table: str) -> None:
    """Keeps where a table's unproven order began, so that a view can say so without asking a server."""
    origin_id = _order_origin(ledger, table)
    makers = (logged.entry for logged in ledger.find(origin_id, ("outputs",)))
    origin = OrderOrigin(origin_id, ledger.dataset(origin_id).name, bool(unproven_columns(makers)))
    vault.put_note(_NOTE + table, table, json.dumps(origin))


def noted_order_origin(vault: Vault, table: str) -> OrderOrigin | None:
    """Returns what `note_order_origin` has kept, if anything."""
    note = vault.note(_NOTE + table)
    return OrderOrigin(*json.loads(note)) if note else None


def _order_origin(ledger: Ledger | RemoteLedger, table: str) -> str:
    """The first table on the way to one in unproven order whose own step leaves its order open."""
    unordered = tables_with_unproven_order(ledger, [table], {})
    while True:
        unordered.discard(table)
        parents: list[str] = []
        for logged in ledger.find(table, ("outputs",)):
            if isinstance(entry := logged.entry, ProofEntry):
                records = {name: ledger.dataset(name) for names in entry.named().values() for name in names}
                with suppress(UnknownStatement):
                    parts = (part for part in parse(entry.statement).parts if table in part.outputs)
                    parents += (source for part in parts for source in part.order_sources(records) or ())
        earlier = next((parent for parent in parents if parent in unordered), None)
        if earlier is None:
            return table
        table = earlier


def tables_with_unproven_order(
    ledger: Ledger | RemoteLedger, tables: Collection[str], records: Records
) -> set[str]:
    """Of some tables and those that they take their row order from, the ones whose order the log leaves open."""
    known, entries = dict(records), dict[int, ProofEntry]()
    waiting, seen = [*tables], {*tables}
    while waiting:
        table = waiting.pop()
        for logged in ledger.find(table):
            if not isinstance(entry := logged.entry, ProofEntry) or logged.index in entries:
                continue
            named = entry.named()
            if named["outputs"] and table not in named["outputs"]:
                continue
            try:
                parts = parse(entry.statement).parts
            except UnknownStatement:
                continue  # a newer release wrote to this log
            entries[logged.index] = entry
            known |= {
                name: ledger.dataset(name)
                for name in (*named["inputs"], *named["outputs"])
                if name not in known
            }
            parents = {it for part in parts if part.outputs for it in part.order_sources(known) or ()}
            waiting += parents - seen
            seen |= parents
    return unordered_tables((entries[index] for index in sorted(entries)), known) & seen

"""Finds out from the log whether a step reads a row order that is not proven, so that its receipt can say so."""

from __future__ import annotations

from typing import TYPE_CHECKING

from zkp_nb.circuits.exactness import unordered
from zkp_nb.circuits.statement import Records, Statement, UnknownStatement, parse
from zkp_nb.formats.records import ProofEntry
from zkp_nb.ledger import Ledger

if TYPE_CHECKING:
    from zkp_nb.ledger.remote import RemoteLedger


def unordered_inputs(
    ledger: Ledger | RemoteLedger, statement: Statement, records: Records
) -> tuple[str, ...]:
    """The inputs whose row order the statement reads, and the logged steps leave open."""
    reading = [part for part in statement.parts if part.outputs]
    read = dict.fromkeys(table for part in reading for table in part.order_read(records))
    known, entries = dict(records), dict[int, ProofEntry]()
    waiting, seen = [*read], {*read}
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
                it: ledger.dataset(it) for it in (*named["inputs"], *named["outputs"]) if it not in known
            }
            parents = {it for part in parts if part.outputs for it in part.order_sources(known) or ()}
            waiting += parents - seen
            seen |= parents
    found = unordered((entries[index] for index in sorted(entries)), known)
    return tuple(table for table in read if table in found)

"""What test_forgeries.py shares with other tests."""

from __future__ import annotations

from zkp_nb.circuits.statement import parse
from zkp_nb.formats.records import ProofEntry
from zkp_nb.proving import LocalProver
from zkp_nb.verification.entries import entry_version, verify_entry

UNSATISFIED = "does not hold for these cells"
"""What the engine says of a witness that breaks a constraint."""


def check(receipt, verifier="native", **changes):
    fields = {**dict(receipt.file.entry), **changes}
    version = changes.get("version") or entry_version(parse(fields["statement"]), (), (), fields["parts"])
    entry = ProofEntry(**{**fields, "version": version})
    return verify_entry(
        entry, receipt.file.records(), LocalProver().verification_key(), receipt.ledger_id, verifier
    )


def unchecked(method):
    def call(rows, *arguments):
        before, rows.circuit.proving = rows.circuit.proving, False
        try:
            return method(rows, *arguments)
        finally:
            rows.circuit.proving = before

    return call


def plus(totals, number):
    return totals._replace(measures=[totals.measures[0], totals.measures[1] + number, *totals.measures[2:]])

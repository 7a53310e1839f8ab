"""Exports a whole log. Only all of its entries can show that it has no others."""

from __future__ import annotations

from collections.abc import Sequence

from zkp_nb.errors import LedgerError
from zkp_nb.formats.log_export import LogExport
from zkp_nb.formats.note import Checkpoint, VerifierKey
from zkp_nb.ledger.log import Ledger
from zkp_nb.ledger.remote import RemoteLedger
from zkp_nb.ledger.stamping import cosigned


def export_log(log: Ledger | RemoteLedger, witnesses: Sequence[str]) -> LogExport:
    """Has the witnesses at these URLs cosign the newest checkpoint, and returns it with its entries.

    Raises:
        LedgerError: a witness refuses, or the log grew in between.
    """
    notes = [cosigned(log, url) for url in witnesses]
    size, *others = {Checkpoint.open(note, VerifierKey.parse(log.key)).size for note in notes}
    if others:
        raise LedgerError("The ledger grew while the witnesses were asked.", todo="Try again.")
    return LogExport([note.decode() for note in notes], [logged.entry for logged in log.entries(0, size)])

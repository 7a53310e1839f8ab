"""The ledger: an append-only log of what was committed and proven.

`Ledger` is the log, `KnownLogs` is what a reader remembers about logs, and `ReceiptFile` is one entry with
everything that an offline verifier needs. The ledger knows nothing about proofs; it is given a function that
verifies one. Nothing here needs the compiled core.
"""

from __future__ import annotations

from zkp_nb.formats.merkle import MerkleProofError
from zkp_nb.formats.note import Checkpoint, NoteError, VerifierKey
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.formats.records import (
    AssertedEntry,
    ColumnRecord,
    DatasetEntry,
    DatasetRecord,
    Entry,
    ProofEntry,
    UnreadableEntry,
    canonical_json,
    named_datasets,
)
from zkp_nb.ledger.fsck import CheckReport
from zkp_nb.ledger.log import Ledger, LoggedEntry, Verifier
from zkp_nb.ledger.store import LogReader, LogStore, LogWriter
from zkp_nb.verification.known import KnownLogs, LogView

__all__ = [
    "AssertedEntry",
    "CheckReport",
    "Checkpoint",
    "ColumnRecord",
    "DatasetEntry",
    "DatasetRecord",
    "Entry",
    "KnownLogs",
    "Ledger",
    "LogReader",
    "LogStore",
    "LogView",
    "LogWriter",
    "LoggedEntry",
    "MerkleProofError",
    "NoteError",
    "ProofEntry",
    "ReceiptFile",
    "UnreadableEntry",
    "Verifier",
    "VerifierKey",
    "canonical_json",
    "named_datasets",
]

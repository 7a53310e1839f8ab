"""A project's signatures and stamps: making them, keeping them, and attaching them to receipts."""

from __future__ import annotations

import base64
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Final

from zkp_nb.errors import LedgerError
from zkp_nb.formats.documents import sha256_hex
from zkp_nb.formats.endorsements import MAX_SIGNATURES, MAX_STAMPS, Signature, Stamp, TableSignature
from zkp_nb.formats.handovers import HandoverStatement
from zkp_nb.formats.note import Checkpoint, Signer, VerifierKey
from zkp_nb.formats.receipt import MAX_RECEIPT_BYTES, ReceiptFile
from zkp_nb.ledger.keys import own_signer
from zkp_nb.ledger.log import AnyEntry
from zkp_nb.storage.sql import Schema
from zkp_nb.storage.sqlite import BUSY_TIMEOUT, Database
from zkp_nb.verification.known import LogView

_UNSIGNED: Final = "unsigned-"

_TABLE_SIGNATURES: Final = """
    CREATE TABLE table_signatures (dataset TEXT NOT NULL, log TEXT NOT NULL, key TEXT NOT NULL,
                                   signature TEXT NOT NULL, PRIMARY KEY (dataset, key));
"""
"""The table that version 2 adds."""

_HANDOVERS: Final = """
    CREATE TABLE handovers (dataset TEXT NOT NULL, terms TEXT NOT NULL, statement TEXT NOT NULL,
                            PRIMARY KEY (dataset, terms));
"""
"""The table that version 3 adds."""

_SCHEMA: Final = Schema(
    label="store of signatures and stamps",
    application_id=0x7A6B7065,  # "zkpe"
    version=3,
    script="""
        CREATE TABLE signatures (log TEXT NOT NULL, leaf INTEGER NOT NULL, key TEXT NOT NULL,
                                 signature TEXT NOT NULL, PRIMARY KEY (log, leaf, key));
        CREATE TABLE stamps (log TEXT NOT NULL, service TEXT NOT NULL, size INTEGER NOT NULL, note BLOB NOT NULL,
                             response BLOB, PRIMARY KEY (log, service, size));
    """
    + _TABLE_SIGNATURES
    + _HANDOVERS,
    error=LedgerError,
    changes=(_TABLE_SIGNATURES, _HANDOVERS),
)


class Endorser:
    """The signatures and stamps of one log, in a file that is created on first use.

    Args:
        folder: the project's.
    """

    def __init__(self, folder: Path, log: LogView) -> None:
        self._path, self._log = folder / "endorsements.sqlite", log
        self._key = VerifierKey.parse(log.key)
        self._database = Database(self._path, _SCHEMA, BUSY_TIMEOUT)

    def close(self) -> None:
        """Releases the file."""
        self._database.close()

    def signing(self, entries: Sequence[AnyEntry], append: Callable[[], Sequence[int]]) -> Sequence[int]:
        """Calls `append`, which logs the entries and returns their indices, and signs them if the user has a key."""
        signer = own_signer()  # first, so that a damaged key leaves no unsigned entry in the log
        if signer is None:
            return append()
        # If the process is killed after logging, these files say which entries `attach` must still sign.
        reminders = [self._reminder(signer, entry.leaf()) for entry in entries]
        for reminder in reminders:
            with suppress(OSError):  # A full disk is reported by the ledger.
                reminder.touch(0o600)
        indices = append()
        self._sign(signer, {index: entry.leaf() for entry, index in zip(entries, indices, strict=True)})
        return indices

    def _reminder(self, signer: Signer, leaf: bytes) -> Path:
        return self._path.with_name(f"{_UNSIGNED}{sha256_hex(str(signer.key).encode() + leaf)}")

    def _sign(self, signer: Signer, leaves: Mapping[int, bytes]) -> None:
        made = (Signature.of(signer, self._key.name, index, leaf) for index, leaf in leaves.items())
        rows = [(str(self._key), each.index, each.key, each.signature) for each in made]
        with self._database.writing() as connection:
            connection.executemany("INSERT INTO signatures VALUES (?, ?, ?, ?) ON CONFLICT DO NOTHING", rows)
        for leaf in leaves.values():
            self._reminder(signer, leaf).unlink(missing_ok=True)

    def _sign_after_interruption(self, file: ReceiptFile) -> None:
        """Signs the entries of a receipt that the user's key was about to sign when they were logged."""
        if not any(self._path.parent.glob(f"{_UNSIGNED}*")) or (signer := own_signer()) is None:
            return
        leaves = {index: entry.leaf() for index, entry in file.leaves().items()}
        if unsigned := {
            index: leaf for index, leaf in leaves.items() if self._reminder(signer, leaf).exists()
        }:
            self._sign(signer, unsigned)

    def keep(self, signatures: Sequence[TableSignature]) -> None:
        """Keeps the verified signatures of an adopted table, for every receipt that names it."""
        if rows := [(signed.dataset, signed.log, signed.key, signed.signature) for signed in signatures]:
            with self._database.writing() as connection:
                connection.executemany(
                    "INSERT INTO table_signatures VALUES (?, ?, ?, ?) ON CONFLICT DO NOTHING", rows
                )

    def keep_handovers(self, statements: Sequence[HandoverStatement]) -> None:
        """Keeps verified statements in the same way. Each replaces one that differs only in its date."""
        for statement in reversed(statements):
            terms = statement.model_dump_json(exclude={"date", "signature"})
            with self._database.writing() as connection:
                row = statement.dataset, terms, statement.model_dump_json()
                connection.execute("INSERT OR REPLACE INTO handovers VALUES (?, ?, ?)", row)

    def handovers_of(self, dataset: str) -> list[HandoverStatement]:
        """The statements on a table, the last one kept first."""
        if not self._path.exists():
            return []
        with self._database.reading() as connection:
            query = "SELECT statement FROM handovers WHERE dataset = ? ORDER BY rowid DESC"
            rows = connection.execute(query, (dataset,)).fetchall()
        return [HandoverStatement.model_validate_json(text) for (text,) in rows]

    def handovers_by(self, key: str) -> list[HandoverStatement]:
        """The statements of a key, the last one kept first."""
        if not self._path.exists():
            return []
        with self._database.reading() as connection:
            rows = connection.execute("SELECT statement FROM handovers ORDER BY rowid DESC").fetchall()
        statements = (HandoverStatement.model_validate_json(text) for (text,) in rows)
        return [statement for statement in statements if statement.key == key]

    def stamp(self, timestamp: str | None, witness: str | None) -> int:
        """Has the newest checkpoint timestamped or cosigned by the services at these URLs, and returns its size.

        Raises:
            LedgerError: no service is named, the log is empty, or a service is unreachable or refuses.
        """
        from zkp_nb.ledger.stamping import cosigned, request_timestamp

        if not timestamp and not witness:
            raise LedgerError(
                "No service is named.", todo="Give the URL of a timestamp authority or a witness."
            )
        note = self._log.checkpoint()
        head = Checkpoint.open(note, self._key)
        if not head.size:
            raise LedgerError("The ledger is empty.", todo="Commit a table first.")
        if timestamp:
            self._keep_stamp(
                f"authority {timestamp}", note, request_timestamp(head.text().encode(), timestamp)
            )
        if witness:
            self._keep_stamp(f"witness {witness}", cosigned(self._log, witness), None)
        return head.size

    def _keep_stamp(self, service: str, note: bytes, response: bytes | None) -> None:
        # The URL may hold a password, and is needed only to tell services apart.
        size = Checkpoint.open(note, self._key).size
        row = (str(self._key), sha256_hex(service.encode()), size, note, response)
        with self._database.writing() as connection:
            # Of two stamps of one checkpoint, the earlier says more.
            connection.execute("INSERT INTO stamps VALUES (?, ?, ?, ?, ?) ON CONFLICT DO NOTHING", row)

    def attach(self, file: ReceiptFile) -> ReceiptFile:
        """The receipt with the signatures that it can carry, and each service's earliest stamp of each entry."""
        self._sign_after_interruption(file)
        if not self._path.exists():
            return file
        log, size = str(self._key), Checkpoint.open(file.checkpoint.encode(), self._key).size
        signatures, stamps = list[Signature](), dict[tuple[str, int], tuple[bytes, bytes | None]]()
        with self._database.reading() as connection:
            query = "SELECT log, key, signature FROM table_signatures WHERE dataset = ? ORDER BY rowid"
            adopted = [
                TableSignature(dataset=dataset, log=origin, key=key, signature=signature)
                for dataset in sorted(file.spoken_of)
                for origin, key, signature in connection.execute(query, (dataset,)).fetchall()
            ]
            for index in file.leaves():
                query = "SELECT key, signature FROM signatures WHERE log = ? AND leaf = ? ORDER BY key"
                for key, signature in connection.execute(query, (log, index)).fetchall():
                    signatures.append(Signature(index=index, key=key, signature=signature))
                # SQLite takes the other columns from the row that has the minimum.
                query = """SELECT service, min(size), note, response FROM stamps
                           WHERE log = ? AND size > ? AND size <= ? GROUP BY service"""
                for service, at, note, response in connection.execute(query, (log, index, size)).fetchall():
                    stamps[service, at] = note, response
        proven = [
            _stamp(note, [response] if response else [], self._proof(at, size))
            for (_, at), (note, response) in [*stamps.items()][:MAX_STAMPS]
        ]
        endorsed = file.endorsed(signatures[:MAX_SIGNATURES], proven).with_table_signatures(adopted)
        for dataset in sorted(file.spoken_of):
            endorsed = endorsed.with_handovers(self.handovers_of(dataset))
        if endorsed is not file and len(endorsed.to_bytes()) > MAX_RECEIPT_BYTES:
            return file  # no verifier would read it
        return endorsed

    def refresh(self, saved: ReceiptFile, fresh: ReceiptFile) -> ReceiptFile:
        """A fresh receipt of the same entry, with what a verified, saved one had in addition.

        A colleague may have signed or stamped the saved one. Their stamps get a proof up to the fresh checkpoint.
        """
        size, leaves = Checkpoint.open(fresh.checkpoint.encode(), self._key).size, fresh.leaves()
        stamps = [
            _stamp(each.checkpoint.encode(), each.decode_timestamps(), self._proof(each.head.size, size))
            for each in saved.stamps
        ]
        fresh = fresh.endorsed([each for each in saved.signatures if each.index in leaves], stamps)
        fresh = fresh.with_table_signatures(saved.table_signatures).with_handovers(saved.handovers)
        if saved.verification_key is not None:
            fresh = fresh.with_key(base64.b64decode(saved.verification_key))
        fresh.verify_inclusion()
        return fresh.with_values(saved.published).with_output_values(saved.published_outputs)

    def _proof(self, old: int, new: int) -> Sequence[bytes]:
        return self._log.consistency(old, new) if 0 < old < new else ()


def _stamp(note: bytes, responses: Sequence[bytes], consistency: Sequence[bytes]) -> Stamp:
    return Stamp(
        checkpoint=note.decode(),
        timestamps=tuple(base64.b64encode(each).decode() for each in responses),
        consistency=tuple(base64.b64encode(each).decode() for each in consistency),
    )

"""All logs of a database or of a node's folder, read without their signing keys."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from contextlib import ExitStack, closing, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path

from zkp_nb.errors import LedgerInconsistent
from zkp_nb.formats.note import Checkpoint, NoteError, VerifierKey
from zkp_nb.ledger import tree
from zkp_nb.ledger.fsck import check_log
from zkp_nb.ledger.sqlite import SqliteStore
from zkp_nb.ledger.store import LogReader
from zkp_nb.server.backup import log_folders


@dataclass(frozen=True)
class StoredLog:
    """A snapshot of one log. In a database, `namespace` is its name, and empty for the home namespace."""

    key: VerifierKey
    reader: LogReader
    namespace: str = ""


@contextmanager
def folder_logs(folder: Path) -> Iterator[list[StoredLog]]:
    """The logs of a single node, or of a copy of it; that of the home namespace first."""
    with ExitStack() as stack:
        found = []
        for each in log_folders(folder):
            store = stack.enter_context(closing(SqliteStore(each / "ledger.sqlite")))
            store.check_storage()
            found.append(StoredLog(store.key, stack.enter_context(store.reading())))
        yield found


def check_all(logs: Iterable[StoredLog]) -> dict[str, int]:
    """Recompute every hash and verify every checkpoint. Returns the size of each log by its name.

    Raises:
        LedgerInconsistent: something stored is not what was signed.
    """
    return {log.key.name: check_log(log.reader, log.key).size for log in logs}


def heads(logs: Iterable[StoredLog]) -> list[bytes]:
    """The newest signed checkpoint of each log."""
    return [note for log in logs if (note := log.reader.checkpoint()) is not None]


def origin(note: bytes) -> str:
    """The name of the log that a checkpoint claims to be of."""
    return note.partition(b"\n")[0].decode(errors="replace")


def missing(logs: Sequence[StoredLog], notes: Iterable[bytes]) -> dict[bytes, str]:
    """Those checkpoints that the logs do not contain, each with a sentence that says what is missing.

    Raises:
        NoteError: one is not signed by its log.
    """
    named, found = {log.key.name: log for log in logs}, {}
    for note in notes:
        log = named.get(origin(note))
        if log is None:
            found[note] = f"The log {origin(note)} is not there."
            continue
        signed, size = Checkpoint.open(note, log.key), log.reader.size()
        if signed.size > size:
            found[note] = f"The log {signed.origin} has {size} entries, but {signed.size} were signed."
        elif tree.root(signed.size, log.reader.hashes) != signed.root:
            found[note] = (
                f"The first {signed.size} entries of {signed.origin} are not those that were signed."
            )
    return found


def signed_but_missing(logs: Sequence[StoredLog], notes: Iterable[bytes]) -> list[bytes]:
    """Returns those checkpoints that one of the logs has signed, and does not contain. Any other note is ignored."""
    names = {log.key.name for log in logs}
    lacking: list[bytes] = []
    for note in notes:
        if origin(note) in names:
            with suppress(NoteError):
                lacking += missing(logs, [note])
    return lacking


def require(logs: Sequence[StoredLog], notes: Iterable[bytes], what: str, todo: str = "") -> None:
    """Raise `LedgerInconsistent` unless the logs contain all these checkpoints."""
    if lacking := missing(logs, notes):
        raise LedgerInconsistent(what, why=" ".join(lacking.values()), todo=todo, evidence=tuple(lacking))

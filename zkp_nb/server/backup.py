"""A copy of a single node's files that can be made while the node runs."""

from __future__ import annotations

import os
import shutil
import sqlite3
import tempfile
from contextlib import closing
from pathlib import Path
from typing import Final

from zkp_nb.errors import LedgerError
from zkp_nb.ledger import Ledger
from zkp_nb.server.backups.encryption import encrypt
from zkp_nb.storage.sqlite import make_private_file, make_private_folder

_DATABASES: Final = ("node.sqlite", "ledger.sqlite")
"""What is kept, and in which order: an entry without its audit event is what a crash leaves, too.

Uploads and jobs are not: they hold the rows of users. Nor is the list of what was signed: the one that stays on the
machine shows whether a backup is too old to go on with.
"""


def log_folders(data: Path) -> list[Path]:
    """The folders of a node that hold a log: its own, then one for each further namespace."""
    return [data, *sorted(each.parent for each in data.glob("namespaces/*/ledger.sqlite"))]


def backup(data: Path, target: Path, passphrase: str | None = None, scratch: Path | None = None) -> int:
    """Copy logs, signing keys and node state, each as of one moment, and see that the copy can be read.

    Args:
        data: folder of the node.
        target: folder that is made for the copy, readable by its owner alone.
        passphrase: with which its files are encrypted.
        scratch: folder for the copy that is not encrypted yet. Default: `data`.

    Returns:
        The number of entries in it.

    Raises:
        LedgerError: there is no node's log, `target` is there already, or the system refuses.
    """
    if not any(data.glob("ledger.*.key")) or not all((data / name).is_file() for name in _DATABASES):
        raise LedgerError(
            f"There is no log of a node in {data}.", todo="Name the node's settings file with --config."
        )
    if target.exists():
        raise LedgerError(f"{target} is there already.", todo="Name a new folder for each backup.")
    try:
        if not target.parent.exists():
            make_private_folder(target.parent)
        partial = Path(tempfile.mkdtemp(prefix=f".{target.name}.", dir=target.parent))
        try:
            if passphrase is None:
                size = _copy_all(data, partial)
            else:  # the plain copy stays on the node's own disk
                with tempfile.TemporaryDirectory(prefix=".encrypting-", dir=scratch or data) as plain:
                    size = _copy_all(data, Path(plain))
                    encrypt(Path(plain), partial, passphrase)
            for path in (*partial.rglob("*"), partial):
                _flush(path)
            partial.rename(target)
        finally:
            shutil.rmtree(partial, ignore_errors=True)
        _flush(target.parent)
    except (OSError, sqlite3.Error) as error:
        why = f"The system says: {getattr(error, 'strerror', None) or error}."
        raise LedgerError(f"The backup cannot be written to {target}.", why=why) from None
    return size


def _copy_all(data: Path, target: Path) -> int:
    return sum(_copy(folder, target / folder.relative_to(data)) for folder in log_folders(data))


def _copy(data: Path, folder: Path) -> int:
    for each in (folder.parent, folder):
        each.mkdir(mode=0o700, exist_ok=True)
    for name in _DATABASES:
        if not (data / name).exists():  # a namespace that is just being created
            continue
        make_private_file(folder / name)
        with closing(sqlite3.connect(data / name)) as source, closing(sqlite3.connect(folder / name)) as copy:
            source.backup(copy)
    for key in data.glob("ledger.*.key"):
        make_private_file(folder / key.name)
        shutil.copyfile(key, folder / key.name)
    with Ledger.open(folder / "ledger.sqlite") as ledger:
        ledger.checkpoint()  # raises where it is not what was signed
        size = ledger.size
    # On a network file system that took the copy's WAL away, and a node restored from it would stay without one.
    with closing(sqlite3.connect(folder / "ledger.sqlite")) as copy:
        copy.execute("PRAGMA locking_mode = EXCLUSIVE")  # needs no shared memory
        copy.execute("PRAGMA journal_mode = WAL")
    return size


def _flush(path: Path) -> None:
    """Make sure that a file, or the names in a folder, outlive a power cut."""
    folder = path.is_dir()
    if os.name != "posix" and folder:  # has no such thing
        return
    # Windows flushes only what is open for writing.
    descriptor = os.open(path, os.O_RDONLY if folder else os.O_RDWR)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)

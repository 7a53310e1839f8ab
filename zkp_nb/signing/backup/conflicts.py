"""Compares an unpacked backup with what this machine has. Nothing is written."""

from __future__ import annotations

import errno
import filecmp
import os
import sqlite3
from collections.abc import Iterator, Mapping
from contextlib import closing
from pathlib import Path
from typing import Any, Final

from zkp_nb.formats.note import VerifierKey, open_checkpoint
from zkp_nb.ledger.keys import key_path, read_signer
from zkp_nb.proving.project.folders import LEDGER_FILE, is_project
from zkp_nb.signing.backup.archive import BackupError
from zkp_nb.signing.backup.members import (
    DEVELOPMENT_SECRET,
    KNOWN_LOGS,
    SIGNING_KEY,
    VAULT,
    is_database,
    lasting_files,
    place_of,
)
from zkp_nb.storage.sqlite import BUSY_TIMEOUT

_LEDGER: Final = f"project/{LEDGER_FILE}"
_LASTING_ROWS: Final = (
    (VAULT, "SELECT dataset FROM openings"),
    (_LEDGER, "SELECT vkey FROM identity"),
    (_LEDGER, "SELECT idx, leaf_hash FROM leaves"),
)
"""A project that has all these rows of a backup is the same project, at the same or a later time."""


def check_signing_key(files: Mapping[str, Path]) -> None:
    """Raises `BackupError` if the account has another signing key than the backup."""
    if SIGNING_KEY not in files:
        return
    saved = read_signer(files[SIGNING_KEY]).key
    if os.path.lexists(key_path()) and read_signer(key_path()).key != saved:
        raise BackupError(
            f"Nothing was restored, since {key_path()} is another signing key than the backup's, {saved}.",
            todo="To keep both, set ZKP_NB_SIGNING_KEY to a new file, now and whenever you use the restored key. "
            "Or move that file away, and restore again.",
        )


def check_project(files: Mapping[str, Path], project: Path) -> None:
    """Raises `BackupError` unless the folder is new, partly restored, or has all the datasets of the backup."""
    if VAULT not in files:
        return
    todo = "Move that folder away, or name a new one with --project."
    if not is_project(project):
        if not all(_is_restored(path, files, project) for path in lasting_files(project)):
            raise BackupError(f"Nothing was restored, since {project} holds other files.", todo=todo)
        return
    for member, query in _LASTING_ROWS:
        place = place_of(member, project)
        if member in files and place.exists() and not _rows(files[member], query) <= _rows(place, query):
            raise BackupError(
                f"Nothing was restored, since the project {project} is another one, or is older than the backup.",
                why="Two projects cannot be merged, and none is ever replaced.",
                todo=todo,
            )


def is_present(member: str, project: Path) -> bool:
    """Whether this machine has a member. SQLite would apply the leftover log of a lost database to a restored one."""
    place = place_of(member, project)
    suffixes = ("", "-wal", "-journal") if is_database(member) else ("",)
    return any(os.path.lexists(f"{place}{suffix}") for suffix in suffixes)


def differs(file: Path, place: Path) -> bool:
    """Whether a place holds something other than a file of the backup."""
    return not (place.is_file() and filecmp.cmp(file, place, shallow=False))


def warnings_after(files: Mapping[str, Path], project: Path) -> Iterator[str]:
    """Yields what will not work, although the backup is restored."""
    for member in files:
        place = place_of(member, project)
        if is_database(member) and not place.exists():
            yield (
                f"Warning: {place} was not restored, since the journal of a lost database is beside it. "
                f"Delete the files {place.name}-*, and restore again."
            )
    secret = files.get(DEVELOPMENT_SECRET)
    if secret and differs(secret, place_of(DEVELOPMENT_SECRET, project)):
        yield (
            "Warning: this account has another development setup than the backup. For datasets that were committed "
            "under the earlier one, set ZKP_NB_CACHE to a new folder, restore again, and keep it set."
        )
    if _LEDGER in files and _has_seen_longer_ledger(project):
        yield (
            "Warning: this account has seen entries in the project's ledger that the backup lacks, and so refuses that "
            f"ledger. Restore a newer backup, or move {project / LEDGER_FILE} away to begin a new ledger."
        )


def _is_restored(path: Path, files: Mapping[str, Path], project: Path) -> bool:
    member = f"project/{path.relative_to(project).as_posix()}"
    return member == "project/.gitignore" or (member in files and not differs(files[member], path))


def _has_seen_longer_ledger(project: Path) -> bool:
    ledger = place_of(_LEDGER, project)
    known_logs = place_of(KNOWN_LOGS, project)
    if not (ledger.exists() and known_logs.exists()):
        return False
    seen = dict(_rows(known_logs, "SELECT vkey, note FROM logs WHERE note IS NOT NULL"))
    for vkey, size in _rows(ledger, "SELECT vkey, (SELECT count(*) FROM leaves) FROM identity"):
        if vkey in seen and open_checkpoint(seen[vkey], VerifierKey.parse(vkey)).size > size:
            return True
    return False


def _rows(database: Path, query: str) -> set[tuple[Any, Any]]:
    try:
        with closing(sqlite3.connect(database, timeout=BUSY_TIMEOUT)) as connection:
            connection.execute("PRAGMA trusted_schema = OFF")
            return set(connection.execute(query))
    except sqlite3.Error as error:
        raise OSError(errno.EIO, f"SQLite says: {error}", str(database)) from None

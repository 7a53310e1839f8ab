"""Which files a backup holds, and where each belongs on this machine."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator
from fnmatch import fnmatchcase
from pathlib import Path, PurePosixPath, PureWindowsPath
from typing import Final

from zkp_nb import srs
from zkp_nb.ledger.keys import key_path
from zkp_nb.proving.vault.vault import FILE_NAME
from zkp_nb.signing.encryption import identity_path
from zkp_nb.util.files import data_folder

SIGNING_KEY: Final = "keys/signing.key"
ENCRYPTION_KEY: Final = "keys/encryption.key"
DEVELOPMENT_SECRET: Final = "keys/development-setup"
KNOWN_LOGS: Final = "data/logs.sqlite"
VAULT: Final = f"project/{FILE_NAME}"

_PARTS: Final = ("keys", "data", "project")
_DATA_ENTRIES: Final = (
    "checked-histories",
    "contributions",
    "handovers",
    "histories",
    "logs.sqlite",
    "servers.json",
    "signing",
)
"""The data folder may also hold a server's files, or the user's own."""

_TRANSIENT: Final = (
    ".*.lock",
    ".*.tmp",
    "*.sqlite-wal",
    "*.sqlite-shm",
    "*.sqlite-journal",
    "exchange-*",
    "._*",
)
"""On a drive of another format, macOS keeps the attributes of a file in a second one, whose name starts with `._`."""


def own_files(project: Path | None) -> dict[str, Path]:
    """Returns the files to back up, by member, in the order of `in_safe_order`. Raises `OSError`."""
    files = {member: path for member, path in _key_files().items() if os.path.lexists(path)}
    for entry in _DATA_ENTRIES:
        for path in lasting_files(data_folder() / entry):
            files[f"data/{path.relative_to(data_folder()).as_posix()}"] = path
    if project:
        for path in lasting_files(project):
            files[f"project/{path.relative_to(project).as_posix()}"] = path
    return {member: files[member] for member in in_safe_order(files)}


def lasting_files(root: Path) -> Iterator[Path]:
    """Yields a file, or the files below a folder except for locks, journals and scratch files."""
    if root.is_dir():
        for path in root.iterdir():
            if not any(fnmatchcase(path.name, pattern) for pattern in _TRANSIENT):
                yield from lasting_files(path)
    elif root.is_file():
        yield root


def in_safe_order(members: Iterable[str]) -> list[str]:
    """Sorts members so that the project's databases come last, and its vault last of all.

    A seed is stored before the ledger or a publication names its dataset. So a backup that is read in this order, even
    while a notebook works, has the seed of each. And a folder that is restored in this order is no project until it is
    complete.
    """

    def rank(member: str) -> tuple[int, bool, bool, str]:
        return _PARTS.index(member.partition("/")[0]), is_database(member), member == VAULT, member

    return sorted(members, key=rank)


def is_database(member: str) -> bool:
    """Whether a member is a file of SQLite. The name decides: closing such a file would drop this process's locks."""
    return member.endswith(".sqlite")


def is_known(member: str) -> bool:
    """Whether a backup may have this member. Anyone can encrypt a file to a public key, so no name is trusted."""
    if member in _key_files():
        return True
    parts = member.split("/")
    flavour = PureWindowsPath if os.name == "nt" else PurePosixPath
    if len(parts) < 2 or any(part == ".." or flavour(part).name != part or not part for part in parts):
        return False
    return parts[0] == "project" or (parts[0] == "data" and parts[1] in _DATA_ENTRIES)


def place_of(member: str, project: Path) -> Path:
    """Returns where a known member belongs."""
    part, _, name = member.partition("/")
    if part == "keys":
        return _key_files()[member]
    return (project if part == "project" else data_folder()) / name


def _key_files() -> dict[str, Path]:
    return {
        SIGNING_KEY: key_path(),
        f"{SIGNING_KEY}.author": Path(f"{key_path()}.author"),
        ENCRYPTION_KEY: identity_path(),
        DEVELOPMENT_SECRET: srs.development_secret_path(),
    }

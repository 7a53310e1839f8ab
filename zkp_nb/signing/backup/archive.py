"""The file of a backup: a ZIP archive, encrypted with age to a passphrase or to public keys."""

from __future__ import annotations

import errno
import io
import os
import shutil
import sqlite3
import zlib
from collections.abc import Mapping
from contextlib import closing, suppress
from pathlib import Path
from typing import Final, Literal
from zipfile import ZIP_STORED, BadZipFile, ZipFile, ZipInfo

from pyrage import x25519

from zkp_nb.errors import ZkpError
from zkp_nb.formats.bundles import is_encrypted
from zkp_nb.formats.documents import Frozen
from zkp_nb.signing.backup import passphrases
from zkp_nb.signing.backup.members import in_safe_order, is_database, is_known
from zkp_nb.signing.encryption import decrypt_file, write_encrypted
from zkp_nb.storage.sqlite import BUSY_TIMEOUT
from zkp_nb.util.files import beginning, write_atomically

PASSPHRASE_VARIABLE: Final = "ZKP_NB_PASSPHRASE"

_MANIFEST: Final = "backup.json"
_START_BYTES: Final = 2048
_COPIES: Final = 3
"""The most copies of a backup's content that the temporary folder holds, in writing or in restoring it."""


class BackupError(ZkpError):
    """A backup cannot be written or restored."""


class _Manifest(Frozen):
    kind: Literal["backup"]
    version: Literal[1]


def given_passphrase(passphrase: str | None) -> str:
    """Returns the argument, or else that of the environment, or else ""."""
    return os.environ.get(PASSPHRASE_VARIABLE, "") if passphrase is None else passphrase


def needs_passphrase(path: Path) -> bool:
    """Whether a backup is encrypted to a passphrase, and not to keys."""
    start = beginning(path, _START_BYTES, "The backup")
    if _is_armored(start):
        with suppress(passphrases.DamagedFile):
            start = b"".join(passphrases.without_armor(io.BytesIO(start)))
    return start.startswith(passphrases.HEADER_START)


def _is_armored(start: bytes) -> bool:
    return start.lstrip().startswith(b"-----BEGIN AGE")


def write_archive(
    target: Path, files: Mapping[str, Path], secret: str | list[x25519.Recipient], scratch: Path
) -> None:
    """Packs the files in their order, and writes the target atomically. Raises `OSError`.

    Args:
        secret: a passphrase, or the recipients.
    """
    size = sum(path.stat().st_size for path in files.values())
    _check_room(target.parent, size, "written")
    _check_room(scratch, _COPIES * size, "written")
    if isinstance(secret, str):
        passphrases.check_memory()
    plain = scratch / "backup.zip"
    with ZipFile(plain, "x") as archive:
        archive.writestr(ZipInfo(_MANIFEST), _Manifest(kind="backup", version=1).model_dump_json())
        for number, (member, path) in enumerate(files.items()):
            source = _snapshot(path, scratch / f"{number}.sqlite") if is_database(member) else path
            with source.open("rb") as file, archive.open(ZipInfo(member), "w", force_zip64=True) as output:
                shutil.copyfileobj(file, output)
    if isinstance(secret, str):
        with plain.open("rb") as packed:
            write_atomically(target, passphrases.encrypt(packed, secret), private=True)
    else:
        write_encrypted(plain, target, secret)


def _check_room(folder: Path, size: int, action: str) -> None:
    free = shutil.disk_usage(folder).free
    if free < size:
        raise BackupError(
            f"The backup cannot be {action}, since {folder} lacks room.",
            why=f"It needs {size / 1e6:,.0f} MB, and has {free / 1e6:,.0f} MB.",
            todo="Make room there. TMPDIR names another temporary folder.",
        )


def read_archive(path: Path, passphrase: str, identity: Path, scratch: Path) -> dict[str, Path]:
    """Unpacks all of a backup into the scratch folder, and returns its files by member. Raises `OSError`.

    Args:
        identity: the file with the private key, for a backup that has no passphrase.
    """
    plain = scratch / "backup.zip"
    has_passphrase = needs_passphrase(path)
    _check_room(scratch, _COPIES * path.stat().st_size, "restored")
    if has_passphrase:
        _decrypt(path, plain, passphrase)
    elif is_encrypted(path):
        advice = "Name the private key of the person for whom it was made, with --identity FILE."
        decrypt_file(path, plain, identity, advice)
    else:
        raise BackupError(f"{path} is no backup.", todo="Name the file that `zkp key backup` wrote.")
    try:
        return _unpack(plain, scratch / "members")
    except BadZipFile, KeyError, ValueError, EOFError, NotImplementedError, RuntimeError, zlib.error:
        raise BackupError(
            f"{path} is no backup, or is one of a later release. Nothing was restored.",
            todo="Name the file that `zkp key backup` wrote, or upgrade zkp-nb.",
        ) from None


def _snapshot(database: Path, copy: Path) -> Path:
    """Copies one moment of a database that others may be writing, with what its write-ahead log holds."""
    try:
        with (
            closing(sqlite3.connect(database, timeout=BUSY_TIMEOUT)) as source,
            closing(sqlite3.connect(copy)) as target,
        ):
            source.backup(target)
            target.execute("PRAGMA journal_mode = DELETE")  # It may be restored to a network file system.
            (verdict,) = target.execute("PRAGMA quick_check(1)").fetchone()
    except sqlite3.Error as error:
        raise OSError(errno.EIO, f"SQLite says: {error}", str(database)) from None
    if verdict != "ok":
        raise OSError(errno.EIO, "The database is damaged", str(database))
    return copy


def _decrypt(path: Path, plain: Path, passphrase: str) -> None:
    if not passphrase:
        raise BackupError(
            f"{path} needs its passphrase.",
            todo=f"Set {PASSPHRASE_VARIABLE} (passphrase= in Python), or run the command in a terminal.",
        )
    binary = path
    try:
        if _is_armored(beginning(path, _START_BYTES, "The backup")):
            binary = plain.with_suffix(".age")
            with path.open("rb") as text, binary.open("xb") as output:
                output.writelines(passphrases.without_armor(text))
        with binary.open("rb") as source, plain.open("xb") as output:
            output.writelines(passphrases.decrypt(source, passphrase))
    except passphrases.WrongPassphrase:
        raise BackupError(
            f"The passphrase does not open {path}, or the file is damaged. Nothing was restored.",
            todo=f"Check the passphrase and {PASSPHRASE_VARIABLE}, or take another copy of the file.",
        ) from None
    except passphrases.DamagedFile as error:
        raise BackupError(
            f"{path} cannot be opened, since the file is damaged. Nothing was restored.",
            why=error.what,
            todo="Take another copy of the file.",
        ) from None


def _unpack(plain: Path, folder: Path) -> dict[str, Path]:
    with ZipFile(plain) as archive:
        entries = archive.infolist()
        # Without compression or overlaps, an archive cannot fill the disk.
        is_stored = all(entry.compress_type == ZIP_STORED for entry in entries)
        if not is_stored or sum(entry.file_size for entry in entries) > plain.stat().st_size:
            raise BadZipFile
        _Manifest.model_validate_json(archive.read(_MANIFEST))
        members = set(archive.namelist()) - {_MANIFEST}
        if not all(map(is_known, members)):
            raise BadZipFile
        for member in members:
            (folder / member).parent.mkdir(parents=True, exist_ok=True)
            with archive.open(member) as source, (folder / member).open("xb") as output:
                shutil.copyfileobj(source, output)
    return {member: folder / member for member in in_safe_order(members)}

"""The passphrase of backups, and the encryption of a single node's snapshots.

An encrypted file is a header line, a nonce, the AES-256-GCM ciphertext and its tag. The header holds the snapshot's
salt for scrypt, a value that shows whether a passphrase is right, and a checksum, which tells damage from a wrong
passphrase. The file's path and the list of the snapshot's databases are authenticated too.
"""

from __future__ import annotations

import hashlib
import hmac
import os
import re
from pathlib import Path
from typing import Final

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.kdf.scrypt import Scrypt

from zkp_nb.server.backups.config import BackupError, Damaged, Location
from zkp_nb.server.settings import SettingsError

HEADER_BYTES: Final = 102
_MAGIC: Final = b"zkp-nb encrypted 1 "
_HEADER: Final = re.compile(b"(" + _MAGIC + rb"([0-9a-f]{32}) [0-9a-f]{32}) ([0-9a-f]{16})\n")
_NONCE_BYTES: Final = 12
_TAG_BYTES: Final = 16
_CHUNK_BYTES: Final = 1 << 20
_SHORTEST: Final = 16  # pgBackRest derives its key with a single hash, so guessing is cheap


class PassphraseError(BackupError):
    """The passphrase does not fit the backups in a location."""


class NotEncrypted(PassphraseError):
    """There is a passphrase, but the location began without one."""

    def __init__(self, location: Location) -> None:
        super().__init__(
            f"BACKUP_PASSPHRASE is set, but the backups in {location} began unencrypted.",
            todo="Move them aside or name an empty folder or bucket; they can still be restored. Or unset it.",
        )


def passphrase() -> str | None:
    """The value of BACKUP_PASSPHRASE; None where backups are not encrypted."""
    value = os.environ.get("BACKUP_PASSPHRASE")
    if value and (len(value) < _SHORTEST or not value.isprintable() or value != value.strip()):
        raise SettingsError(
            "BACKUP_PASSPHRASE cannot be used.",
            why=f"It needs at least {_SHORTEST} printable characters, and no space or line break at either end.",
            todo="Make one with `openssl rand -hex 32`.",
        )
    return value or None


def wrong_passphrase(location: Location, given: bool) -> PassphraseError:
    """The error for encrypted backups whose passphrase is missing or another."""
    fault = "does not decrypt them" if given else "is not set"
    return PassphraseError(
        f"The backups in {location} are encrypted, and BACKUP_PASSPHRASE {fault}.",
        todo="Set it to the passphrase with which they were made.",
    )


def is_encrypted(file: Path) -> bool:
    """Whether a file of a snapshot is encrypted."""
    with file.open("rb") as content:
        return content.read(len(_MAGIC)) == _MAGIC


def check_continues(start: bytes, location: Location) -> None:
    """Raise a `PassphraseError` unless the passphrase is that of an earlier file, which begins with `start`."""
    if start.startswith(b"SQLite format") and passphrase():
        raise NotEncrypted(location)
    if _salt(start) is not None:
        _key(start, location)


def encrypt(plain: Path, target: Path, secret: str) -> None:
    """Encrypt the files below `plain` into the folder `target`, under the same names."""
    key, header = _derive(secret, os.urandom(16))
    files, listing = _files(plain), _listing(plain)
    for file in files:
        name, nonce = file.relative_to(plain), os.urandom(_NONCE_BYTES)
        encryptor = Cipher(algorithms.AES(key), modes.GCM(nonce)).encryptor()
        encryptor.authenticate_additional_data(header + listing + name.as_posix().encode())
        with file.open("rb") as source, _create(target / name).open("wb") as output:
            output.write(header + nonce)
            while chunk := source.read(_CHUNK_BYTES):
                output.write(encryptor.update(chunk))
            output.write(encryptor.finalize() + encryptor.tag)


def decrypt(snapshot: Path, target: Path, location: Location) -> bool:
    """Decrypt a snapshot into the folder `target`. Returns False, and does nothing, if it is not encrypted.

    Raises:
        PassphraseError: the passphrase is missing or wrong.
        Damaged: a file is not as it was written. What `target` holds must not be used.
    """
    files = _files(snapshot)
    if not any(map(is_encrypted, files)):
        return False
    with files[0].open("rb") as source:
        header = source.read(HEADER_BYTES)
    key, listing = _key(header, location), _listing(snapshot)
    for file in files:
        name = file.relative_to(snapshot)
        left = file.stat().st_size - HEADER_BYTES - _NONCE_BYTES - _TAG_BYTES
        with file.open("rb") as source, _create(target / name).open("wb") as output:
            if left < 0 or source.read(HEADER_BYTES) != header:
                raise Damaged(f"Its file {name} is cut short, or is not of this snapshot.")
            decryptor = Cipher(algorithms.AES(key), modes.GCM(source.read(_NONCE_BYTES))).decryptor()
            decryptor.authenticate_additional_data(header + listing + name.as_posix().encode())
            while chunk := source.read(min(left, _CHUNK_BYTES)):
                output.write(decryptor.update(chunk))
                left -= len(chunk)
            try:
                output.write(decryptor.finalize_with_tag(source.read()))
            except InvalidTag:
                raise Damaged(f"Its file {name} was changed, or another is missing.") from None
    return True


def _derive(secret: str, salt: bytes) -> tuple[bytes, bytes]:
    """The key and the header."""
    derived = Scrypt(salt, length=48, n=2**15, r=8, p=1).derive(secret.encode())
    line = _MAGIC + f"{salt.hex()} {derived[32:].hex()}".encode()
    return derived[:32], line + b" " + _checksum(line) + b"\n"


def _key(header: bytes, location: Location) -> bytes:
    if (salt := _salt(header)) is None:
        raise Damaged("The header of an encrypted file was changed.")
    if (secret := passphrase()) is None:
        raise wrong_passphrase(location, given=False)
    key, expected = _derive(secret, salt)
    if not hmac.compare_digest(expected, header):
        raise wrong_passphrase(location, given=True)
    return key


def _salt(header: bytes) -> bytes | None:
    match = _HEADER.fullmatch(header)
    return bytes.fromhex(match[2].decode()) if match and _checksum(match[1]) == match[3] else None


def _checksum(line: bytes) -> bytes:
    return hashlib.sha256(line).hexdigest()[:16].encode()


def _files(folder: Path) -> list[Path]:
    return sorted(path for path in folder.rglob("*") if path.is_file())


def _listing(snapshot: Path) -> bytes:
    """A digest of the databases' paths, so that none can be removed unnoticed. A copy in S3 has no key files."""
    names = sorted(file.relative_to(snapshot).as_posix() for file in snapshot.rglob("*.sqlite"))
    return hashlib.sha256("\0".join(names).encode()).digest()


def _create(file: Path) -> Path:
    for folder in reversed(file.parents[:3]):  # at most namespaces/NAME below the snapshot
        if not folder.exists():
            folder.mkdir(mode=0o700)
    file.touch(0o600)
    return file

"""The user's signing key, with which their entries are signed.

The file holds one line in the private key format of Go's `sumdb/note`: `PRIVATE+KEY+name+id+base64`.
"""

from __future__ import annotations

import base64
import os
from pathlib import Path
from typing import Final

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from zkp_nb.errors import LedgerError
from zkp_nb.formats.note import ED25519, NoteError, Signer, VerifierKey, decode_base64
from zkp_nb.util.encoding import decode_text
from zkp_nb.util.files import data_folder, write_private
from zkp_nb.util.git import keep_from_git
from zkp_nb.util.locks import file_lock

_VARIABLE: Final = "ZKP_NB_SIGNING_KEY"
_PREFIX: Final = "PRIVATE+KEY+"
_MAX_NAME: Final = 200


def key_path() -> Path:
    """Where the user's key is: `$ZKP_NB_SIGNING_KEY`, else `signing.key` in the data folder."""
    return Path(os.environ.get(_VARIABLE) or data_folder() / "signing.key")


def create_key(name: str) -> str:
    """Generates the user's key, readable only by them, and returns its public half as a vkey.

    Args:
        name: public, in every receipt that the key signs; usually an email address.

    Raises:
        LedgerError: the name is invalid, there is a key already, or the file cannot be written.

    Examples:
        >>> zkp.create_key("payroll@example.org")
        'payroll@example.org+...'
    """
    signer, path = Signer(name, Ed25519PrivateKey.generate()), key_path()
    try:
        key = signer.key if len(name) <= _MAX_NAME else None
    except NoteError:
        key = None
    if key is None:
        raise LedgerError(
            f"The name of a key has 1 to {_MAX_NAME} ASCII characters, without spaces or plus signs.",
            todo="Use a name such as ada@example.org.",
        )
    secret = base64.b64encode(ED25519 + signer.private.private_bytes_raw()).decode()
    keep_from_git(path)
    try:
        with file_lock(path):
            if os.path.lexists(path):
                raise LedgerError(
                    f"There is a signing key in {path} already.",
                    todo="`zkp key show` prints its public key. To replace it, move the file away first.",
                )
            write_private(path, f"{_PREFIX}{name}+{key.key_id.hex()}+{secret}\n")
    except OSError as error:
        raise LedgerError(f"The signing key {path} cannot be written.", why=f"{error.strerror}.") from None
    return str(key)


def own_signer() -> Signer | None:
    """The user's key; None if they have none and the environment names none.

    Raises:
        LedgerError: it is unreadable or damaged.
    """
    path = key_path()
    if not os.environ.get(_VARIABLE) and not os.path.lexists(path):
        return None
    return read_signer(path)


def read_signer(path: Path) -> Signer:
    """Returns the key in a file. Raises `LedgerError` if it is unreadable or damaged."""
    todo = f"Restore the file, name another in {_VARIABLE}, or remove both to stop signing."
    try:
        line = decode_text(path.read_bytes()).strip()
        name, key_id, secret = line.removeprefix(_PREFIX).split("+", 2)
        private = Ed25519PrivateKey.from_private_bytes(decode_base64(secret, "the key")[1:])
        if VerifierKey(name, private.public_key().public_bytes_raw()).key_id.hex() == key_id:
            return Signer(name, private)
    except OSError as error:
        raise LedgerError(
            f"The signing key {path} cannot be read.", why=f"{error.strerror}.", todo=todo
        ) from None
    except ValueError, NoteError:
        pass
    raise LedgerError(f"The file {path} is damaged, or is no signing key.", todo=todo)


def required_signer() -> Signer:
    """As `own_signer`, but it is an error to have no key."""
    signer = own_signer()
    if signer is None:
        raise LedgerError("You have no signing key.", todo="Make one with `zkp key create NAME`.")
    return signer

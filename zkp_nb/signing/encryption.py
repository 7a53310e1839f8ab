"""Encrypts a confidential file to its recipient in the age format, and opens it again."""

from __future__ import annotations

import os
import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import Final

import pyrage
from pyrage import x25519

from zkp_nb.formats.bundles import Bundle, BundleError, Kind, is_encrypted, open_bundle
from zkp_nb.util.encoding import decode_text
from zkp_nb.util.files import data_folder, write_atomically, write_private
from zkp_nb.util.git import keep_from_git
from zkp_nb.util.locks import file_lock

_VARIABLE: Final = "ZKP_NB_ENCRYPTION_KEY"
_CHUNK_BYTES: Final = 1024 * 1024
_OTHER_IDENTITIES: Final = ("AGE-SECRET-KEY-PQ-", "AGE-PLUGIN-")
_OTHER_RECIPIENT: Final = re.compile(r"ssh-(?:ed25519|rsa) |age1(?:pq|tag|tagpq|yubikey|tpm|se)1")
_OTHER_WAY: Final[Mapping[Kind, str]] = {
    "handover": "Or send the custodian what `zkp key encryption` prints, "
    "and ask for a handover that is made with `--to` that key.",
    "request": "Or send the author what `zkp key encryption` prints, "
    "and ask for a request that is made with `--to` that key.",
    "signed": "A reply opens only for the author who wrote its request. If that key is lost, write a new request.",
}


def identity_path() -> Path:
    """Returns where the user's private encryption key is."""
    return Path(os.environ.get(_VARIABLE) or data_folder() / "encryption.key")


def encryption_key() -> str:
    """Returns the public key to which custodians encrypt their handovers for you. The first call creates it.

    Raises:
        ZkpError: the file of the private key is damaged, or cannot be written.

    Examples:
        >>> zkp.encryption_key()
        'age1...'
    """
    path = identity_path()
    try:
        if not os.path.lexists(path):
            keep_from_git(path)
            with file_lock(path):
                if not os.path.lexists(path):  # Another process may have been first.
                    write_private(path, f"{x25519.Identity.generate()}\n")
    except OSError as error:
        raise BundleError(f"The encryption key {path} cannot be written.", why=f"{error.strerror}.") from None
    return str(read_identities(path)[0].to_public())


def parse_recipients(keys: str | Sequence[str], role: str = "analyst") -> list[x25519.Recipient]:
    """Reads public keys. An empty one, as from an unset shell variable, is an error and never means no encryption."""
    texts = [key.strip() for key in ([keys] if isinstance(keys, str) else keys)]
    if any(_OTHER_RECIPIENT.match(text) for text in texts):
        raise BundleError(
            f"The {role}'s key is an SSH, post-quantum or plugin key, and zkp_nb takes only age's X25519 keys.",
            todo=f"Ask the {role} for the key that `zkp key encryption` prints.",
        )
    try:
        return [x25519.Recipient.from_str(text) for text in texts]
    except pyrage.RecipientError:
        # The text is not quoted, since it may be a private key.
        raise BundleError(
            f"The {role}'s key is mistyped, or is not a public encryption key.",
            todo=f"Ask the {role} for the key that `zkp key encryption` prints. It begins with age1.",
        ) from None


def check_stays_encrypted(
    target: Path, recipients: Sequence[x25519.Recipient], kind: Kind = "handover", role: str = "analyst"
) -> None:
    """Refuses to put readable data in the place of an encrypted file, which its owner takes to be safe to send."""
    if not recipients and is_encrypted(target):
        raise BundleError(
            f"{target} is encrypted, but the {kind} that would replace it is not. Nothing was signed.",
            todo=f"Add --to KEY with the {role}'s key (to= in Python). "
            f"For a {kind} without encryption, delete {target} first.",
        )


def write_encrypted(plain: Path, target: Path, recipients: list[x25519.Recipient]) -> None:
    """Encrypts a file of a scratch folder, and writes the target atomically."""
    encrypted = plain.with_suffix(".age")
    try:
        # Python's files are used because pyrage's own do not report a failure of the last write.
        with plain.open("rb") as source, encrypted.open("xb", buffering=_CHUNK_BYTES) as output:
            pyrage.encrypt_io(source, output, recipients)
        with encrypted.open("rb") as source:
            write_atomically(target, iter(partial(source.read, _CHUNK_BYTES), b""), private=True)
    except (OSError, pyrage.EncryptError) as error:
        raise BundleError(f"{target} cannot be written.", why=f"{error}.") from None


@contextmanager
def open_encrypted(path: str | os.PathLike[str], kind: Kind, scratch: Path) -> Iterator[Bundle]:
    """Opens an archive. If it is encrypted, it is first decrypted into the scratch folder."""
    plain = _decrypt(Path(path), kind, scratch) if is_encrypted(path) else path
    with open_bundle(plain, kind, name=os.fspath(path)) as bundle:
        yield bundle


def _decrypt(path: Path, kind: Kind, scratch: Path) -> Path:
    plain = scratch / f"{os.urandom(8).hex()}.{kind}"
    decrypt_file(path, plain, identity_path(), f"Name the right key file in {_VARIABLE}. {_OTHER_WAY[kind]}")
    return plain


def decrypt_file(path: Path, plain: Path, key_file: Path, ask_again: str) -> None:
    """Decrypts a file into a new one of a scratch folder.

    Args:
        ask_again: what the user can do if the key is missing or wrong.
    """
    if not os.path.lexists(key_file):
        raise BundleError(f"{path} is encrypted, and there is no key in {key_file}.", todo=ask_again)
    identities = read_identities(key_file)
    try:
        with path.open("rb") as source, plain.open("xb", buffering=_CHUNK_BYTES) as output:
            start = source.read(_CHUNK_BYTES)
            source.seek(
                len(start) - len(start.lstrip())
            )  # The format allows white space there, but pyrage does not.
            pyrage.decrypt_io(source, output, identities)
    except (OSError, pyrage.DecryptError) as error:
        # pyrage's messages follow the user's language, so only the stage of the failure tells the causes apart.
        if isinstance(error, pyrage.DecryptError):
            raise BundleError(
                f"{path} is not encrypted to the key in {key_file}, or its beginning is damaged.",
                todo=ask_again,
            ) from None
        raise BundleError(
            f"{path} cannot be decrypted.",
            why=f"{error.strerror or 'It is incomplete, or was changed after it was encrypted'}.",
            todo="Check that the temporary folder has room, or ask its sender for the file again.",
        ) from None


def read_identities(path: Path) -> list[x25519.Identity]:
    """Reads a file as `age-keygen` writes it: one key on each line, and comments."""
    todo = f"Restore the file, or name another in {_VARIABLE}."
    try:
        lines = map(str.strip, decode_text(path.read_bytes()).splitlines())
        keys = [line for line in lines if line and not line.startswith("#")]
        identities = [x25519.Identity.from_str(key) for key in keys if not key.startswith(_OTHER_IDENTITIES)]
    except OSError as error:
        raise BundleError(
            f"The encryption key {path} cannot be read.", why=f"{error.strerror}.", todo=todo
        ) from None
    except ValueError, pyrage.IdentityError:
        keys = []
        identities = []
    if keys and not identities:
        raise BundleError(
            f"The file {path} has only post-quantum or plugin keys, and a handover needs an X25519 key.",
            todo=f"Add a key from `age-keygen` to it, or name another file in {_VARIABLE}.",
        )
    if not identities:
        raise BundleError(f"The file {path} is damaged, or is not a private age key.", todo=todo)
    return identities

"""Encrypts a file to a passphrase in the age format (https://age-encryption.org/v1), and opens it again.

pyrage is not used for this. It times the machine to choose and to limit scrypt's work, so a slow machine refuses the
right passphrase. It also holds the whole file in memory, and aborts the process if memory runs out.
"""

from __future__ import annotations

import base64
import binascii
import hmac
import os
import re
from collections.abc import Callable, Iterator
from contextlib import suppress
from functools import partial
from typing import BinaryIO, Final

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers.aead import ChaCha20Poly1305
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.kdf.hkdf import HKDF
from cryptography.hazmat.primitives.kdf.scrypt import Scrypt

from zkp_nb.errors import ZkpError
from zkp_nb.util.memory import available_memory

HEADER_START: Final = b"age-encryption.org/v1\n-> scrypt "

_WORK: Final = 18
"""The logarithm of scrypt's cost, as the program `age` has it. It takes 256 MiB."""

_MAX_WORK: Final = 24
_CHUNK_BYTES: Final = 2**16
_TAG_BYTES: Final = 16
_HEADER: Final = re.compile(
    rb"(?P<signed>" + re.escape(HEADER_START) + rb"(?P<salt>[A-Za-z0-9+/]{22}) (?P<work>[1-9][0-9]?)\n"
    rb"(?P<key>[A-Za-z0-9+/]{43})\n(?:-> [^\n]*\n(?:[A-Za-z0-9+/]*\n)+)*---) (?P<mac>[A-Za-z0-9+/]{43})\n"
)
_MAX_HEADER_BYTES: Final = 4096


class WrongPassphrase(ZkpError):
    """The passphrase does not open the file's key."""


class DamagedFile(ZkpError):
    """The file is incomplete, or was changed."""


def check_memory(work: int = _WORK) -> None:
    """Raises `ZkpError` if scrypt would run out of memory."""
    if available_memory() < 1024 << work:
        raise _lack_of_memory(work)


def encrypt(plain: BinaryIO, passphrase: str) -> Iterator[bytes]:
    """Yields the encrypted file in pieces."""
    salt, file_key, nonce = os.urandom(16), os.urandom(16), os.urandom(16)
    wrapped = _key_cipher(passphrase, salt, _WORK).encrypt(bytes(12), file_key, None)
    header = b"%s%s %d\n%s\n---" % (HEADER_START, _encode(salt), _WORK, _encode(wrapped))
    yield b"%s %s\n%s" % (header, _encode(_header_mac(file_key, header)), nonce)
    cipher = ChaCha20Poly1305(_derive(file_key, nonce, b"payload"))
    yield from _convert_chunks(plain, _CHUNK_BYTES, cipher.encrypt)


def decrypt(encrypted: BinaryIO, passphrase: str) -> Iterator[bytes]:
    """Yields the content of a file in pieces. It is complete only if no error follows.

    Raises:
        WrongPassphrase, DamagedFile: it does not open.
        ZkpError: this machine lacks the memory.
    """
    header = _HEADER.match(encrypted.read(_MAX_HEADER_BYTES))
    if header is None or int(header["work"]) > _MAX_WORK:
        raise DamagedFile("Its header is damaged.")
    key_cipher = _key_cipher(passphrase, _decode(header["salt"]), int(header["work"]))
    try:
        file_key = key_cipher.decrypt(bytes(12), _decode(header["key"]), None)
    except InvalidTag:
        raise WrongPassphrase("The passphrase is wrong.") from None
    if not hmac.compare_digest(_decode(header["mac"]), _header_mac(file_key, header["signed"])):
        raise DamagedFile("Its header is damaged.")
    encrypted.seek(header.end())
    cipher = ChaCha20Poly1305(_derive(file_key, encrypted.read(16), b"payload"))
    try:
        yield from _convert_chunks(encrypted, _CHUNK_BYTES + _TAG_BYTES, cipher.decrypt)
    except InvalidTag:
        raise DamagedFile("It is incomplete, or was changed after it was encrypted.") from None


def without_armor(text: BinaryIO) -> Iterator[bytes]:
    """Yields the bytes of a file in age's text form. Raises `DamagedFile` if it holds something else."""
    pending = b""
    for line in text:
        if not line.lstrip().startswith(b"-----"):
            pending += b"".join(line.split())
        whole = len(pending) - len(pending) % 4
        try:
            yield base64.b64decode(pending[:whole], validate=True)
        except binascii.Error:
            raise DamagedFile("Its text holds characters that do not belong there.") from None
        pending = pending[whole:]


def _convert_chunks(
    source: BinaryIO, size: int, convert: Callable[[bytes, bytes, None], bytes]
) -> Iterator[bytes]:
    """Encrypts or decrypts each chunk. Its nonce has its number, and says whether it is the last."""
    chunk = source.read(size)
    number = 0
    for following in iter(partial(source.read, size), b""):
        yield convert(number.to_bytes(11) + b"\0", chunk, None)
        chunk = following
        number += 1
    yield convert(number.to_bytes(11) + b"\1", chunk, None)


def _key_cipher(passphrase: str, salt: bytes, work: int) -> ChaCha20Poly1305:
    check_memory(work)
    scrypt = Scrypt(b"age-encryption.org/v1/scrypt" + salt, length=32, n=1 << work, r=8, p=1)
    with suppress(MemoryError):
        return ChaCha20Poly1305(scrypt.derive(passphrase.encode(errors="surrogateescape")))
    raise _lack_of_memory(work)


def _lack_of_memory(work: int) -> ZkpError:
    return ZkpError(
        f"The passphrase of this backup needs {(1024 << work) // 2**20:,} MiB of free memory. Nothing was changed.",
        todo="Close other programs, raise the limit of this container, or use another machine.",
    )


def _header_mac(file_key: bytes, header: bytes) -> bytes:
    return hmac.digest(_derive(file_key, b"", b"header"), header, "sha256")


def _derive(file_key: bytes, salt: bytes, purpose: bytes) -> bytes:
    return HKDF(SHA256(), 32, salt, purpose).derive(file_key)


def _encode(data: bytes) -> bytes:
    return base64.b64encode(data).rstrip(b"=")


def _decode(text: bytes) -> bytes:
    return base64.b64decode(text + b"==")

"""The author's signature on a whole result (docs/specification/signed-datasets.md).

A signer who made the trusted setup could forge proofs, and open any commitment to other figures. So a result with
signed datasets is valid only with a *seal*, which covers every byte of its method, receipts and tables.
"""

from __future__ import annotations

import base64
import hashlib
from collections.abc import Mapping
from pathlib import Path
from typing import Final

from zkp_nb.formats.bundles import HISTORY, MANIFEST, SEAL, Bundle
from zkp_nb.formats.canonical import canonical_json
from zkp_nb.formats.documents import sha256_hex
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.note import NoteError, Signer, VerifierKey, decode_base64

_MAX_BYTES: Final = 200
_UNSEALED: Final = (MANIFEST, HISTORY, SEAL)
"""A register adds its history later."""


def needs_seal(method: Method, article: Method | None) -> bool:
    """Whether a result may be under a signer's setup. An answer has the setup of its article, if one is given."""
    return method._has_signatures or (article is not None and article._has_signatures)


def seal_of(members: Mapping[str, Path | bytes], author: Signer) -> bytes:
    """Returns the member `SEAL` for the other members of a result."""
    digests = {name: _digest_of(content) for name, content in members.items()}
    return base64.b64encode(author.private.sign(_message(digests))) + b"\n"


def is_sealed_by(bundle: Bundle, key: str) -> bool:
    """Whether a key has signed exactly these members. Raises `BundleError` if one cannot be read."""
    if not key or SEAL not in bundle.names:
        return False
    try:
        signature = decode_base64(bundle.read(SEAL, _MAX_BYTES).decode("latin-1").strip(), "a signature")
    except NoteError:
        return False
    digests = {name: bundle.digest_of(name) for name in bundle.names}
    return VerifierKey.parse(key, "signer").verify(_message(digests), signature)


def _digest_of(content: Path | bytes) -> str:
    if isinstance(content, bytes):
        return sha256_hex(content)
    with content.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()


def _message(digests: Mapping[str, str]) -> bytes:
    sealed = {name: digest for name, digest in digests.items() if name not in _UNSEALED}
    return f"zkp-nb/result/v1\n{sha256_hex(canonical_json(sealed))}\n".encode()

"""What test_receipt.py shares with other tests."""

from __future__ import annotations

from typing import Any

from zkp_nb.formats.records import sha256_hex
from zkp_nb.ledger import (
    canonical_json,
)

Json = dict[str, Any]


def resealed(content: Json) -> bytes:
    """The file a forger would write: any content, with the digest of it."""
    body = {key: value for key, value in content.items() if key != "digest"}
    return canonical_json(body | {"digest": sha256_hex(canonical_json(body))})

"""What test_access.py shares with other tests."""

from __future__ import annotations

import base64
import json
import time
from typing import Any

from tests.server.conftest import JWT_SECRET
from zkp_nb.server.auth import key_name


def unsigned() -> str:
    """A token of the algorithm "none", which joserfc itself refuses to make."""

    def part(document: dict[str, Any]) -> str:
        return base64.urlsafe_b64encode(json.dumps(document).encode()).decode().rstrip("=")

    claims = {"iss": "zkp-ledger", "aud": "zkp-ledger", "sub": "eve", "exp": int(time.time()) + 300,
              "roles": {"default": ["admin"]}}  # fmt: skip
    return f"{part({'alg': 'none', 'kid': key_name(JWT_SECRET)})}.{part(claims)}."

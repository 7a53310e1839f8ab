"""Agreement ids as people type them, and the reference that is derived from one."""

from __future__ import annotations

from difflib import SequenceMatcher
from typing import Final

from zkp_nb.formats.documents import sha256_hex

AGREED: Final = "agreed-"

_ALPHABET: Final = "abcdefghijklmnopqrstuvwxyz234567"
_MODULUS: Final = 1021
"""The largest prime that two characters hold. It detects any one wrong character, and any swap of two."""


def with_check_digits(short_id: str) -> str:
    """The id followed by a group of two characters that depend on all others."""
    remainder = 0
    for character in short_id.replace("-", ""):
        remainder = (remainder * 32 + _ALPHABET.index(character)) % _MODULUS
    high, low = divmod(-remainder * 32**2 % _MODULUS, 32)
    return f"{short_id}-{_ALPHABET[high]}{_ALPHABET[low]}"


def is_mistyped(given: str, *ids: str) -> bool:
    """Whether `given` differs from one of the ids in only a few characters. Unrelated ids differ in nearly all."""
    return given not in ids and any(SequenceMatcher(a=given, b=actual).ratio() > 0.87 for actual in ids)


def reference_of(agreement_id: str) -> str:
    """The name under which a ledger files an agreement. It finds the agreement, and does not reveal the id."""
    return sha256_hex(f"zkp-nb/reference/v1\n{agreement_id}\n".encode())[:40]

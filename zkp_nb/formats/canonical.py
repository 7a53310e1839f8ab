"""Canonical JSON (RFC 8785): the one serialization of a document, whose hash identifies it."""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping
from typing import Any, Final

import rfc8785

from zkp_nb.errors import LedgerError

SAFE_INTEGER: Final = 2**53 - 1
"""Largest integer that every JSON reader parses exactly; larger ones are written as strings."""


def canonical_json(document: Any) -> bytes:
    """RFC 8785 bytes of a JSON document.

    Raises:
        LedgerError: it holds something that JSON cannot carry unchanged (NaN, an integer beyond 2^53 - 1,
            half a surrogate pair).
    """
    try:
        if type(document) is str or _suits_stdlib_encoder(document):
            return _PLAIN_JSON.encode(document).encode()
        data = rfc8785.dumps(document)
        if not _has_unsafe_float(document):
            return data
    except rfc8785.CanonicalizationError, ValueError, RecursionError:
        # ValueError: half a surrogate pair, or an integer of more digits than Python writes.
        pass
    raise LedgerError(
        "The document cannot be written as canonical JSON.",
        why="It holds a number or a text that JSON does not carry unchanged.",
        todo="Write integers beyond 2^53 - 1 as text, and leave out NaN and infinities.",
    )


def is_canonical_json_of(data: bytes, document: object) -> bool:
    """Whether these bytes, known to be canonical JSON, are the document's RFC 8785 bytes."""
    # What the plain encoder writes is JSON of the document; if it is canonical, it is the document's canonical form.
    return _PLAIN_JSON.encode(document).encode() == data or canonical_json(document) == data


def canonical_object(members: Mapping[str, bytes]) -> bytes:
    """RFC 8785 bytes of an object, from those of its members; the names are of ASCII."""
    written = (canonical_json(name) + b":" + members[name] for name in sorted(members))
    return b"{" + b",".join(written) + b"}"


_PLAIN_JSON: Final = json.JSONEncoder(
    ensure_ascii=False, check_circular=False, sort_keys=True, separators=(",", ":")
)


def _suits_stdlib_encoder(document: object) -> bool:
    """Whether the standard library's encoder, which is ten times as fast, gives the same bytes. That needs
    no floats, and keys that sort the same by code points and by UTF-16 units.
    """
    waiting: list[Iterable[Any]] = [(document,)]
    keys: set[str] = set()
    while waiting:
        for value in waiting.pop():
            kind = type(value)
            if kind is str or kind is bool or value is None:
                continue
            if kind is int:
                if not -SAFE_INTEGER <= value <= SAFE_INTEGER:
                    return False
            elif kind is list or kind is tuple:
                waiting.append(value)
            elif kind is dict:
                if not keys.issuperset(value):
                    if not all(type(key) is str and key.isascii() for key in value):
                        return False
                    keys.update(value)
                waiting.append(value.values())
            else:
                return False
    return True


def _has_unsafe_float(document: object) -> bool:
    # From 2^53 to 10^21 a float is written as plain digits, which are read back as an integer out of range.
    if isinstance(document, float):
        return 2.0**53 <= abs(document) < 1e21
    if isinstance(document, dict):
        return any(map(_has_unsafe_float, document.values()))
    return isinstance(document, list | tuple) and any(map(_has_unsafe_float, document))

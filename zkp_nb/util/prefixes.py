"""Compares the beginnings of two byte strings."""

from __future__ import annotations


def shared_length(first: bytes, second: bytes) -> int:
    """Returns the length of the longest prefix that both have."""
    pairs = enumerate(zip(first, second, strict=False))
    differences = (at for at, (one, other) in pairs if one != other)
    return next(differences, min(len(first), len(second)))

"""Reads the reason for a correction or a withdrawal."""

from __future__ import annotations

from zkp_nb.errors import MethodError
from zkp_nb.formats.handovers import check_reason


def parse_reason(text: str) -> str:
    """The reason that a user gave for a correction or a withdrawal. Raises `ZkpError` if it cannot be used."""
    if not text.strip():
        raise MethodError("The reason is empty.", todo="Say what was wrong. Every reader will see it.")
    return check_reason(" ".join(text.split()))

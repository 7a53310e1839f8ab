"""Combines the disclosure reports of the receipts of one run."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import fields
from typing import Any

from zkp_nb.verification.disclosure.report import Disclosure


def merged_disclosure(several: Sequence[Disclosure]) -> Disclosure:
    """All that they disclose, each item once."""

    def items(name: str) -> tuple[Any, ...]:
        return tuple({repr(item): item for each in several for item in getattr(each, name)}.values())

    return Disclosure(**{each.name: items(each.name) for each in fields(Disclosure)})

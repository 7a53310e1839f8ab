"""The editions that an author's publication replaces (docs/specification/register.md)."""

from __future__ import annotations

from typing import Annotated, Final

from pydantic import Field

from zkp_nb.formats.documents import Frozen
from zkp_nb.formats.handovers import Reason
from zkp_nb.formats.register import Reference

MAX_EDITIONS: Final = 200


class EarlierEdition(Frozen):
    """An edition that was replaced.

    Attributes:
        reference: the reference of its method.
        reason: why the next edition replaced it, in the author's words.
        unrepeated: its results whose figures a list of changes does not repeat. From version 9 on.
    """

    reference: Reference
    reason: Annotated[Reason, Field(min_length=1)]
    unrepeated: tuple[Annotated[str, Field(min_length=1, max_length=200)], ...] = Field(
        default=(), max_length=10_000, exclude_if=lambda names: not names
    )

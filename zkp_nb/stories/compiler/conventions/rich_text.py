"""The text that rich prints for a string."""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import Final, TypeVar

_Piece = TypeVar("_Piece")

_TAG: Final = re.compile(r"(\\?)(\[[a-z#/@][^[]*?])")
"""As in `rich.markup`, whose own parser needs the whole text. Here a value may stand between two tags."""


def without_markup(pieces: Iterable[str | _Piece]) -> list[str | _Piece]:
    """The pieces of a text without tags such as `[bold]`, and with the emoji for codes such as `:smile:`."""
    return [_plain_text(piece) if isinstance(piece, str) else piece for piece in pieces]


def _plain_text(text: str) -> str:
    from rich.emoji import Emoji  # Slow to import.

    return Emoji.replace(_TAG.sub(lambda tag: tag[2] if tag[1] else "", text))

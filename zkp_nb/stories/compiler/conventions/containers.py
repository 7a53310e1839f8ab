"""The punctuation around the items of a shown list, tuple or dictionary."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import TypeVar

Piece = TypeVar("Piece")


def container_pieces(
    container: Sequence[object] | dict[object, object], pieces_of: Callable[[object], Iterable[Piece]]
) -> Iterator[Piece | str]:
    """Yields its text, with the pieces that a function gives for each item."""
    opening, closing = "{}" if isinstance(container, dict) else "()" if isinstance(container, tuple) else "[]"
    # The result of a statistical test is a tuple whose items have names.
    names = [*getattr(container, "_fields", getattr(container, "__dict__", ()))] if opening == "(" else []
    yield opening
    for number, item in enumerate(container):
        if number:
            yield ", "
        if number < len(names):
            yield f"{names[number]}="
        yield from pieces_of(item)
        if isinstance(container, dict):
            yield ": "
            yield from pieces_of(container[item])
    yield "," + closing if opening == "(" and len(container) == 1 else closing


def joined(texts: Iterable[Iterable[Piece]], separator: Sequence[Piece]) -> list[Piece]:
    """`str.join` for texts that consist of pieces."""
    pieces: list[Piece] = []
    for number, text in enumerate(texts):
        pieces += [*separator, *text] if number else text
    return pieces

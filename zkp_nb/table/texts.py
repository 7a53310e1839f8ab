"""What a column remembers of its strings, which its hashes do not tell."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any, Self, TypeAlias

from zkp_nb.formats.cells.encoding import Cells

Finder: TypeAlias = "Callable[[Cells], dict[int, bytes]]"
"""Takes heads of hashes, and gives the UTF-8 of those strings that it has."""


class Texts(tuple[str, ...]):
    """Some strings of a column, and a way to all others. Columns that are derived from it pass this on as it is.

    Attributes:
        rows: the Arrow array that was read, if any. A derived column has other rows.
    """

    find: Finder | None
    rows: Any

    def __new__(cls, some: Iterable[str] = (), find: Finder | None = None, rows: Any = None) -> Self:
        texts = super().__new__(cls, some)
        texts.find, texts.rows = find, rows
        return texts


def with_more(texts: tuple[str, ...], more: Iterable[str]) -> Texts:
    """The same, with some more strings."""
    return Texts((*texts, *more), getattr(texts, "find", None))

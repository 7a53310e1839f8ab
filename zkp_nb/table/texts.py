"""The strings that a column keeps, since its hashes cannot be inverted."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import Any, Self, TypeAlias

from zkp_nb.formats.cells.encoding import Cells

Finder: TypeAlias = "Callable[[Cells], dict[int, bytes]]"
"""Takes heads of hashes, and gives the UTF-8 of those strings that it has."""


class Texts(tuple[str, ...]):
    """A sample of a column's strings, and a function that finds the others. Derived columns inherit it unchanged.

    Attributes:
        rows: the Arrow array that was read, if any. A derived column has other rows.
        codes: of a mixed column, what is hashed for each value that is no string, by its head.
    """

    find: Finder | None
    rows: Any
    codes: Mapping[int, bytes] | None

    def __new__(
        cls,
        some: Iterable[str] = (),
        find: Finder | None = None,
        rows: Any = None,
        codes: Mapping[int, bytes] | None = None,
    ) -> Self:
        texts = super().__new__(cls, some)
        texts.find, texts.rows, texts.codes = find, rows, codes
        return texts

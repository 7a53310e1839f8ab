"""The distinct values of a column, from which the privacy checks tell what it holds."""

from __future__ import annotations

import re
from collections.abc import Sequence
from functools import cached_property
from typing import Final, cast

import numpy as np

from zkp_nb.circuits.plans.integers import Places, ranks
from zkp_nb.formats.cells.columns import Column
from zkp_nb.formats.cells.vectors import Mask
from zkp_nb.table.cell_texts import cell_texts
from zkp_nb.util.headings import classify_heading

MIN_PEOPLE: Final = 4
"""A column with fewer values, such as `student` with yes and no, is a category."""

EMAIL: Final = re.compile(r"[^@\s]+@[^@\s]+\.\w+")
PLACEHOLDER: Final = re.compile(
    r"(?i)\W*(name )?(redacted|withheld|suppressed|anonymous|confidential|unknown|not (given|provided))\W*"
)
_DATE: Final = re.compile(r"\d{4}[-/]\d\d([-/]\d\d([T ].*)?)?|\d\d?[-/.]\d\d?[-/.]\d{2,4}( .*)?")
_SAMPLE: Final = 50
_PLACEHOLDER_EXCESS: Final = 10
"""A placeholder has this many times the rows of any other value."""


class Profile:
    """The distinct values of a column."""

    def __init__(self, column: Column) -> None:
        self.column = column
        self.heading = classify_heading(column.name)
        self.is_text = column.type.kind == "text"
        self.is_code = self.is_text or column.type.kind in ("int", "decimal")

    @cached_property
    def codes(self) -> Places:
        """The number of each row's value, or -1 for null."""
        cells = self.column.parts[0].cells
        is_present = np.ones(len(cells), np.bool_) if self.column.null is None else ~self.column.null
        words = cells.view(np.uint64).T if cells.ndim > 1 else [cells]
        codes = np.full(len(cells), -1)
        present_words = [word[is_present] for word in words]
        codes[is_present] = ranks(present_words, int(is_present.sum()))
        return codes

    @cached_property
    def count(self) -> int:
        return int(self.codes.max(initial=-1)) + 1

    @cached_property
    def texts(self) -> list[str]:
        """The text of each value, by its number."""
        return self._first_texts(self.count)

    @cached_property
    def sample(self) -> list[str]:
        return self._first_texts(min(self.count, _SAMPLE))

    @cached_property
    def is_placeholder(self) -> Mask:
        """The rows with a word such as REDACTED, if they are far too many for one person."""
        sizes = np.bincount(self.codes + 1)[1:]
        if self.is_text and len(sizes) > 1 and sizes.max() > _PLACEHOLDER_EXCESS * np.sort(sizes)[-2]:
            is_commonest: Mask = self.codes == sizes.argmax()
            (text,) = cell_texts(self.column.take(np.flatnonzero(is_commonest)[:1]))
            if PLACEHOLDER.fullmatch(text or ""):
                return is_commonest
        return np.zeros(len(self.codes), np.bool_)

    @cached_property
    def is_missing(self) -> Mask:
        return np.asarray((self.codes < 0) | self.is_placeholder)

    def has_dates(self) -> bool:
        if not self.is_text:
            return self.column.type.kind in ("date", "timestamp")
        first_rows = self.column.take(np.arange(min(self.column.rows, _SAMPLE)))
        return is_majority([bool(_DATE.fullmatch(text)) for text in cell_texts(first_rows) if text])

    def looks_like(self, pattern: re.Pattern[str]) -> bool:
        return self.is_text and is_majority([bool(pattern.fullmatch(text)) for text in self.sample])

    def refers_to(self, other: Profile) -> bool:
        """Whether it holds values of the other column. Small numbers are everywhere, so those need a heading too."""
        if not (self.is_code and other.is_code) or self.is_text != other.is_text:
            return False
        if not self.is_text and self.column.name.casefold() != other.column.name.casefold():
            return False
        return is_majority([*map(other._has, self.sample)])

    def _has(self, text: str) -> bool:
        if not self.is_text:
            return text in self.texts
        # Encoding a few strings takes far less time than decoding a million.
        type_ = self.column.type
        if type_.length and len(text.encode()) > type_.length:
            return False
        head, *_ = cast("tuple[int, ...]", type_.encode_scalar(text))
        return bool((self.column.parts[0].cells == np.uint64(head)).any())

    def _first_texts(self, count: int) -> list[str]:
        rows = np.zeros(self.count + 1, np.int64)
        rows[self.codes] = np.arange(len(self.codes))
        return [text or "" for text in cell_texts(self.column.take(rows[:count]))]


def is_majority(flags: Sequence[bool]) -> bool:
    return 2 * sum(flags) > len(flags)

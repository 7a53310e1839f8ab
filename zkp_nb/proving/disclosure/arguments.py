"""Relates the quantiles, shifts, windows, limits and offsets of a statement to the numbers that the user passed."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from fractions import Fraction
from typing import Final

from zkp_nb.proving.disclosure.written import Written
from zkp_nb.verification.disclosure.constants import NOUNS, Use

_POSITIONS: Final = ("limit", "offset")
_QUARTILES: Final = (Fraction(1, 4), Fraction(1, 2), Fraction(3, 4))
_DEFAULT_LIMITS: Final = (5, 10)
"""Of `head` and `tail`; a polars Series has the second."""

_TAKING_ROWS: Final = frozenset({"head", "tail", "limit", "top_k", "bottom_k", "nlargest", "nsmallest"})
_COUNTING_ROWS: Final = frozenset(
    {"len", "shape", "height", "num_rows", "array_split", "train_test_split", "KFold", "TimeSeriesSplit"}
)
_IN_EQUAL_PARTS: Final = frozenset({"qcut", "linspace", "KBinsDiscretizer"})


def passed_as(use: Use, rows: Collection[int]) -> Iterator[Fraction]:
    """The numbers from which a translation may have derived an argument.

    Args:
        rows: the row counts of the inputs, from whose end a slice may count.
    """
    value, holder = Fraction(use.value), use.holder
    yield value
    if NOUNS[use.key] == "quantile":
        yield round(value * 100, 10)
    elif use.key == "Measure.frame" and None not in holder.frame:
        yield Fraction(sum(holder.frame) + 1)
    elif use.key == "RunningSum.window":
        yield value - 1  # SQL counts the preceding rows.
    elif use.key == "Sort.limit":
        yield value + holder.offset
    elif use.key == "Slice.end":
        yield value - holder.start
    if NOUNS[use.key] in _POSITIONS:
        yield from (count - value for count in rows)


def is_written(use: Use, written: Written, rows: Collection[int]) -> bool:
    """Whether an argument follows from a number in the code, or is the library's default."""
    numbers, noun = [*passed_as(use, rows)], NOUNS[use.key]
    if abs(numbers[0]) in (0, 1) or numbers[0] in rows or any(number in written for number in numbers):
        return True
    if noun == "quantile":
        parts = numbers[0].limit_denominator(1000)
        is_edge = abs(parts - numbers[0]) < 1e-9 and not written.words.isdisjoint(_IN_EQUAL_PARTS)
        counts = (count for count in written.values if isinstance(count, Fraction) and count > 1)
        # Edges are given by the number of parts, or by their own number.
        return numbers[0] in _QUARTILES or (
            is_edge and any(count % parts.denominator in (0, 1) for count in counts)
        )
    takes_rows = noun in _POSITIONS and not written.words.isdisjoint(_TAKING_ROWS)
    return takes_rows and any(number in _DEFAULT_LIMITS for number in numbers)


def is_from_row_count(use: Use, written: Written) -> bool:
    """Whether a limit or an offset is calculated from a row count, which is public, as in `int(len(df) * 0.8)`."""
    counts_rows = not written.words.isdisjoint(_COUNTING_ROWS)
    return NOUNS[use.key] in _POSITIONS and counts_rows and not (written.picks or written.extremes)

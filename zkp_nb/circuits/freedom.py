"""The choices that a proven step leaves to its prover. docs/specification/exactness.md defines the terms."""

from __future__ import annotations

from dataclasses import dataclass
from enum import StrEnum
from math import inf
from typing import Final, NamedTuple

MAX_RELATIVE: Final = 1e-5
"""The loosest relative tolerance of an exact step, which is what a few float32 operations need."""

MAX_ABSOLUTE: Final = 1e-9
"""The loosest absolute tolerance of an exact step. Results near 0 need one, because addends cancel."""


class Cause(StrEnum):
    """Why the inputs of a step do not determine its result."""

    ROWS = "rows"
    """The statement does not determine which rows the result has."""
    SPLIT = "split"
    """The prover could pick the part of a split that each row is in."""
    TIES = "ties"
    """It depends on the order of tied rows."""
    ORDER = "order"
    """It depends on a row order that an earlier step leaves open."""
    MARGIN = "margin"
    """A comparison or a rounding of floats may go either way."""
    TOLERANCE = "tolerance"
    """A tolerance is not small relative to each value."""
    MEANING = "meaning"
    """An earlier version of the lowering let the prover's choices decide what a constant means."""
    FILL = "fill"
    """The shortcut for a fill does not show that its tolerance is small, or that its cells are floats."""
    SLACK = "slack"
    """The bound on a trained model's gradient is too wide to tell its fit from a fit to further rows."""
    ASSERTED = "asserted"
    """Some columns are not proven."""


class Freedom(NamedTuple):
    """One choice that a prover had, with a sentence about it."""

    cause: Cause
    sentence: str


@dataclass(frozen=True)
class Bound:
    """How far each value of a column can be from the true result. Infinity means that there is no limit.

    Attributes:
        absolute, relative: a value `v` is within `absolute + relative * abs(v)`.
        worst: every value is within this.
    """

    absolute: float
    relative: float = 0.0
    worst: float = inf

    def __post_init__(self) -> None:
        if not self.relative:
            object.__setattr__(self, "worst", min(self.worst, self.absolute))

    @property
    def is_tight(self) -> bool:
        """Whether it is small enough for an exact step."""
        return self.relative <= MAX_RELATIVE and self.absolute <= MAX_ABSOLUTE

    def __str__(self) -> str:
        """The text that follows "to within"."""
        if not self.relative:
            return number_text(self.absolute)
        absolute = f" plus {number_text(self.absolute)} absolute" if self.absolute else ""
        return f"{number_text(self.relative)} relative{absolute}"


UNLIMITED: Final = Bound(inf)


def half_unit(digits: int) -> Bound:
    """The bound of a rounding to the nearest in which a tie may go either way."""
    return Bound(float(f"5e{-digits - 1}"))


def power_of_ten(exponent: int) -> float:
    """10^exponent, clamped so that it does not underflow to 0."""
    return float(f"1e{max(exponent, -323)}")


def number_text(number: float) -> str:
    """A bound with two significant digits, rounded up."""
    if number in (0, inf):
        return f"{number:g}"
    digits, exponent = f"{number:.9e}".split("e")
    tenths = -(-int(digits.replace(".", "")) // 10**8)
    rounded = float(f"{tenths}e{int(exponent) - 1}")
    if 1e-3 <= rounded <= 1e3 or rounded == inf:
        return f"{rounded:,g}"
    digits, exponent = f"{rounded:.1e}".split("e")
    return f"{digits.removesuffix('.0')}e{int(exponent)}"

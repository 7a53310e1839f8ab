"""The properties that a kind of statement declares on its class. No circuit depends on them."""

from __future__ import annotations

from enum import Enum, auto


class RowOrder(Enum):
    """What a step does with the order of rows."""

    OPEN = auto()
    """The output may be in any order."""
    SAMPLED = auto()
    """The same, but the order of the input decides which rows it has."""
    KEPT = auto()
    """The order of the output follows from that of the first input."""
    READ = auto()
    """The same, and the values or rows of the output depend on it."""
    STACKED = auto()
    """The output has the rows of one input after those of another."""
    ALIGNED = auto()
    """Rows of all inputs are matched by position, so any order will do that they share."""


class Nulls(Enum):
    """A treatment of nulls that a sentence must point out."""

    SKIPPED = auto()
    """A statistic of several columns skips a row with a null in one of them."""
    UNMATCHED = auto()
    """A null in the key `on` matches nothing, as in SQL. In pandas it matches another null."""
    FALSE = auto()
    """A comparison with a null is false, so its negation is true."""

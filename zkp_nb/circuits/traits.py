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


class Dependence(Enum):
    """Which input columns an output column may depend on."""

    ALL = auto()
    NAMED = auto()
    """The column of its name and those that the parameters name, which choose the rows."""
    ROW_WISE = auto()
    """The same, but no rows are chosen: a column that no parameter names depends only on itself."""


class Copying(Enum):
    """Which output columns are copies of input columns."""

    SELECTED = auto()
    """All of them, in some of the rows. The parameter `columns` only says which are kept."""
    JOINED = auto()
    """Those that `left` and `right` list."""
    ALIGNED = auto()
    """Those that `columns` lists, each with the number of its input."""
    DERIVED = auto()
    """Those of `columns` whose formula is a column."""
    REWRITTEN = auto()
    """Those that no parameter names."""
    EXTENDED = auto()
    """Those of the first input, except the ones that an `into` names."""


class Nulls(Enum):
    """A treatment of nulls that a sentence must point out."""

    SKIPPED = auto()
    """A statistic of several columns skips a row with a null in one of them."""
    UNMATCHED = auto()
    """A null in the key `on` matches nothing, as in SQL. In pandas it matches another null."""
    FALSE = auto()
    """A comparison with a null is false, so its negation is true."""

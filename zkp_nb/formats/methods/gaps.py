"""The reasons for which an author's result is withheld. A reader's program shows these as its own words."""

from __future__ import annotations

from typing import Final

LISTS_ROWS: Final = "It lists rows of the data."
NO_FIGURE: Final = "It is no figure from the data."
ABOUT_PEOPLE: Final = "Its figures could tell about a few people."
NAMES_VALUES: Final = "Its column names may be values of the data."
UNSUPPORTED_CHART: Final = "Its chart cannot be drawn from proven figures."
UNSUPPORTED_STEP: Final = "A step that makes it cannot be proven."

IS_INPUT_TABLE: Final = (
    "The notebook shows what it makes of this table. That is left out, because no proof covers it."
)
"""The only reason of a confirmed result."""

LEFT_OUT: Final = "It was left out when the method was made."
"""The reason of an unconfirmed result that its author chose not to publish."""

UNMARKED: Final = (LISTS_ROWS, NO_FIGURE)
"""These hide no aggregate, so they leave no box in a story. The count of its results includes them."""

REASONS: Final = (*UNMARKED, ABOUT_PEOPLE, NAMES_VALUES, UNSUPPORTED_CHART, UNSUPPORTED_STEP)

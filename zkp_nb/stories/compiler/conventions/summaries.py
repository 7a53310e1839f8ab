"""The tables that objects show of themselves. The same code runs on stand-ins and on real values."""

from __future__ import annotations

from typing import Any, Final

DROPPED_PARTS: Final = {
    "info": "the dtypes, the index and the memory usage of `info()`",
    "print_summary": "the header and `-log2(p)` of `print_summary()`",
    "summary": "the header and the diagnostics of the model's summary",
}
"""What each method shows beside the table that readers get."""


def summary_table(owner: Any, method: str) -> object:
    """What `info` of a frame, or `print_summary` of a log-rank test, shows."""
    if method == "info":
        return owner.count().to_frame("non-null count")
    return [round(owner.test_statistic, 2), round(owner.p_value, 2)]

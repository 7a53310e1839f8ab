"""The tables that objects show of themselves. The same code runs on stand-ins and on real values."""

from __future__ import annotations

from typing import Any


def summary_table(owner: Any, method: str) -> object:
    """What `info` of a frame, `print_summary` of a log-rank test, or `plot` shows."""
    if method == "info":
        return owner.count().to_frame("non-null count")
    if method == "print_summary":
        return [round(owner.test_statistic, 2), round(owner.p_value, 2)]
    return owner.survival_function_ if type(owner).__name__ == "KaplanMeierFitter" else owner

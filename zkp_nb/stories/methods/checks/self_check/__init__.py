"""Checks a method against its script, on the dummy data and on generated tables."""

from typing import TYPE_CHECKING

from zkp_nb.stories.methods.checks.report import CheckReport, Difference

if TYPE_CHECKING:
    from zkp_nb.stories.methods.checks.self_check.search import check_method

__all__ = ["CheckReport", "Difference", "check_method"]


def __getattr__(name: str) -> object:
    # A handover and a proof need only `evaluation`. The search imports polars and all that runs scripts.
    if name != "check_method":
        raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
    from zkp_nb.stories.methods.checks.self_check.search import check_method

    return check_method

"""Checks a method against its script, on the dummy data and on generated tables."""

from zkp_nb.methods.checking.report import CheckReport, Difference
from zkp_nb.methods.checking.search import check_method

__all__ = ["CheckReport", "Difference", "check_method"]

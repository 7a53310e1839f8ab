"""The error for an output that can be proven, but may differ from the script's on these data."""

from __future__ import annotations

from zkp_nb.circuits.naming import fence
from zkp_nb.proving.evaluation.plans import ConditionFailed


class DoubtfulOutput(ConditionFailed):
    """Its result is left out or warned of, and stops no job."""

    def warning(self, output: str) -> str:
        """For a result that cannot be left out."""
        return f"{fence(output)} may differ from the script's result. {self.what}"

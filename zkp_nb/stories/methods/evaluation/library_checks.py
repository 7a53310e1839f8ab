"""Compares outputs with the script's libraries on the real data, where a plan cannot follow them exactly."""

from __future__ import annotations

from collections.abc import Mapping

from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.plan import operators as op
from zkp_nb.proving.evaluation.plans import ConditionFailed, Tables
from zkp_nb.stories.methods.evaluation.bin_edges import bin_errors
from zkp_nb.stories.methods.evaluation.missed_times import time_errors


def library_errors(
    method: Method, plans: Mapping[str, op.Project], tables: Tables
) -> dict[str, ConditionFailed]:
    """An error for each output that may differ from the library's. After a `DoubtfulOutput` it can be published."""
    # The times come last, since only they can show that an output is wrong.
    return {**bin_errors(method, plans, tables), **time_errors(plans, tables)}

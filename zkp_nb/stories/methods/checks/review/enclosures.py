"""Finds the results whose receipts would enclose one person's value between two public choices of the prover.

A proof says how many limbs each range check has. For `pay >= c`, that tells whether the largest distance from `c`
reaches a power of two, and whoever wrote the method chose `c`. One such limit is a rough fact. A limit just below the
highest pay, with another just above it, gives that pay.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator, Mapping

from zkp_nb.circuits.naming import fence
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.left_out import outputs_by_result
from zkp_nb.formats.plan import operators as op
from zkp_nb.stories.methods.checks.review.findings import ReviewFinding
from zkp_nb.stories.methods.checks.review.witness import CloseLimit, TracedLowering
from zkp_nb.stories.methods.evaluation.outputs import Evaluated


def enclosure_findings(method: Method, evaluated: Mapping[str, Evaluated]) -> Iterator[ReviewFinding]:
    """Yields a finding for each result that has one of the limits around some row. The outputs must be traced."""
    limits = {output: _close_limits(outcome) for output, outcome in evaluated.items()}
    sides: dict[tuple[int, int], set[bool]] = defaultdict(set)
    for limit in set[CloseLimit]().union(*limits.values()):
        sides[limit.row_count, limit.row].add(limit.is_reached)
    for result, outputs in outputs_by_result(method).items():
        result_limits = (limit for output in outputs for limit in limits.get(output, ()))
        if any(len(sides[limit.row_count, limit.row]) > 1 for limit in result_limits):
            sentence = (
                f"The proof of {fence(result)} would help to narrow down someone's extreme value, "
                "because the method's constants put limits of its rough facts just below and just above that value."
            )
            yield ReviewFinding("extreme", result, sentence)


def _close_limits(evaluated: Evaluated) -> set[CloseLimit]:
    """Those in the steps and the conditions of one output."""
    lowered = evaluated.lowered
    assert lowered
    assert isinstance(lowered.lowering, TracedLowering)
    by_step = lowered.lowering.close_limits
    if not by_step:
        return set()
    member = next(member for member in lowered.lowering.members if member.plan is lowered.plan)
    plans = [member.plan, *(test for _, test in member.conditions)]
    return {limit for plan in plans for step in op.operators_of(plan) for limit in by_step.get(step, ())}

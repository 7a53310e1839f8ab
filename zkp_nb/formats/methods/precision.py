"""Tells the reader of a method which of its numbers are exact."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from zkp_nb.formats.plan.expression_text import identifier
from zkp_nb.formats.plan.operators import Plan, Schemas
from zkp_nb.formats.plan.precision import TOLERANCE, Precision, Precisions
from zkp_nb.util.reasons import Reason


def precision_sentences(outputs: Mapping[str, Plan], schemas: Schemas) -> Iterator[str]:
    """Yields the general rule, and then the outputs that are bounded even if no source has floats."""
    yield "Arithmetic on integers and decimals is exact. An unrounded quotient is written as its nearest float."
    yield (
        f"Arithmetic on other floats is bounded: to within 1e{TOLERANCE} relative plus 1e{TOLERANCE} absolute, "
        f"and a number within 1e{Precision.APPROXIMATE.tie_margin} of a tie may count as tied."
    )
    for name, plan in outputs.items():
        precisions = Precisions(schemas, {})
        columns = [identifier(column) for column, own in precisions.columns(plan).items() if own.is_bounded]
        highest = max(
            precisions.of_operators, *precisions.of_calls.values(), *precisions.columns(plan).values()
        )
        if highest.is_bounded:
            bounded = ", ".join(columns) or "intermediate values"
            yield Reason(
                f"Not exact in {identifier(name)}: {bounded}. Such numbers are proven within a small tolerance, "
                f"and one within 1e{highest.tie_margin} of a tie may count as tied.",
                code="inexact",
            )

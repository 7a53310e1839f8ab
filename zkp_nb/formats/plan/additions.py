"""What plans can hold only since version 12 of receipts."""

from __future__ import annotations

from typing import Final

from zkp_nb.formats.plan.expressions import Call, Literal, Node, cached_on_node, distinct_nodes
from zkp_nb.formats.plan.time_windows import QUALIFIERS

STEP_FUNCTIONS: Final = ("sin", "cos", *QUALIFIERS)
"""Only the plan of a step may call them, and not that of a method."""


def needs_format_12(*plans: Node) -> bool:
    """Whether some plans call one of the `STEP_FUNCTIONS`, or shuffle with polars' generator."""
    return any(map(_has_addition, plans))


@cached_on_node
def _has_addition(plan: Node) -> bool:
    calls = (node for node in distinct_nodes([plan]) if isinstance(node, Call))
    return any(node.function in STEP_FUNCTIONS or _uses_small_rng(node) for node in calls)


def _uses_small_rng(node: Call) -> bool:
    recipes = node.args[4:5] if node.function == "shuffled" else ()
    return any(isinstance(recipe, Literal) and recipe.value.startswith("SmallRng") for recipe in recipes)

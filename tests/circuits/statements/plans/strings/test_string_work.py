"""A plan from a stranger cannot make the verifier compile patterns without end."""

from __future__ import annotations

import pytest

from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.relation import Relation
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.formats.plan.expressions import Literal, Unsupported, call

pytestmark = pytest.mark.slow("circuits")


def compile_all(patterns):
    relation, text = Relation(Rows(Circuit(64, ()).space(1)), {}), Literal(type="string", value="a")
    for each in patterns:
        relation.value(call("regexp_full_match", text, Literal(type="string", value=each)))


def test_patterns_with_few_transitions_count_too():
    # Nothing follows the end of a string, so no transition is left of these.
    patterns = [f"a{{{count}}}$b" for count in range(1, 81)]
    compile_all(patterns[:60] * 2)
    with pytest.raises(Unsupported, match="too many string patterns"):
        compile_all(patterns)

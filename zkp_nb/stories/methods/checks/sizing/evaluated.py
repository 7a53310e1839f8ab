"""The sizes of the tables in an output's proof, on the real data."""

from __future__ import annotations

from contextlib import suppress

from zkp_nb.errors import StatementError
from zkp_nb.formats.methods.document import Method
from zkp_nb.proving.evaluation.plans import Tables, evaluate_plan
from zkp_nb.stories.methods.evaluation.outputs import Evaluated, hides_groups
from zkp_nb.stories.methods.proving.circuits import can_share_proofs


def proof_sizes(method: Method, evaluated: Evaluated, tables: Tables) -> frozenset[int]:
    """The row counts in the circuit that `zkp prove` tries first.

    A plan that is proven alone may need more than all together, since it repeats steps that merging would join.
    """
    assert evaluated.lowered
    lowering = evaluated.lowered.lowering
    if can_share_proofs(method) or len(lowering.members) == 1:
        with suppress(StatementError):  # Its tables may be too large only together with those of others.
            return evaluated.result.sizes | lowering.table_sizes()
    plan = evaluated.result.plan
    assert plan
    return evaluate_plan(plan, tables, hides_groups=hides_groups(method, tables), runs_deferred=True).sizes

"""The data flow of every kind of step."""

from __future__ import annotations

from pathlib import Path

import pytest

from zkp_nb.circuits.kinds import OPERATION_MODULE_OF
from zkp_nb.circuits.statement import kinds, parse
from zkp_nb.formats.records import ProofEntry
from zkp_nb.legacy.flows import RETIRED_RULES
from zkp_nb.verification.flow.catalogue import RULES, catalogue_flow
from zkp_nb.verification.flow.model import union
from zkp_nb.verification.flow.plans import plan_flow
from zkp_nb.verification.verdict import read_receipt

pytestmark = pytest.mark.slow("workflows")

RELEASED = Path(__file__).parents[2] / "compatibility"


def test_every_kind_of_step_has_a_rule():
    assert {*RULES, *RETIRED_RULES, "plan", "trained"} == {
        kind for kind, cls in kinds().items() if cls.row_order
    }
    assert RETIRED_RULES.keys() <= OPERATION_MODULE_OF.keys()


def test_the_flows_of_released_steps_fit_their_tables():
    kinds = set()
    for path in RELEASED.glob("v*/receipts/*.zkp"):
        file = read_receipt(path)
        records = file.records()
        names = {table: {it.name for it in record.columns} for table, record in records.items()}
        proofs = (entry for entry in file.entries if isinstance(entry, ProofEntry))
        for step in (part for entry in proofs for part in parse(entry.statement).parts):
            for output in step.derived_ids:
                kinds.add(step.kind)
                flow = (
                    plan_flow(step, records) if step.kind == "plan" else catalogue_flow(step, output, records)
                )
                assert flow.columns.keys() == names[output], path
                nodes = flow.rows | flow.order | union(column.inputs for column in flow.columns.values())
                assert all(node.column in {"", *names[node.table]} for node in nodes), path
                if step.kind not in ("plan", "choice", "derive"):  # these can make constants
                    assert all(column.inputs for column in flow.columns.values()), path
    assert kinds >= {*RULES, *RETIRED_RULES}

"""A plan is proven here and on a server, whose upload must carry witness columns of any field elements."""

from __future__ import annotations

import base64
import json

import numpy as np
import pandas as pd
import pytest

import zkp_nb as zkp
from zkp_nb.errors import ProofRejected
from zkp_nb.srs import MAX_SMALL_ROWS
from zkp_nb.verification.verdict import verify_entry
from zkp_nb.views.cards import receipt_facts

pytestmark = pytest.mark.slow("workflows")


def test_a_join_on_strings(project):
    people = pd.DataFrame({"name": ["a", "b", "c"], "age": [17, 40, 65]})
    visits = pd.DataFrame({"who": ["b", "b", "d"]})
    parents = [project.commit(people, "people"), project.commit(visits, "visits")]
    claim = zkp.query("SELECT name FROM people WHERE name NOT IN (SELECT who FROM visits)")
    receipt = project.prove(pd.DataFrame({"name": ["c", "a"]}), [claim], parents=parents)
    assert receipt.exact
    assert zkp.verify(receipt.to_bytes()).ok


def test_a_plan_may_not_assume_types(tmp_path):
    project = zkp.Project(tmp_path / "project")
    # No window proves the type of a large column of floats.
    ages = np.random.default_rng(0).random(MAX_SMALL_ROWS + 1) * 90
    people = project.commit(pd.DataFrame({"age": ages}), "people")
    claim = zkp.query("SELECT COUNT(*) AS n FROM people WHERE age > 18")
    file = project.prove(pd.DataFrame({"n": [int((ages > 18).sum())]}), [claim], parents=people).file
    project.close()
    assert file.entry.type_proofs
    stripped = file.entry.model_copy(update={"type_proofs": ()})
    key = base64.b64decode(file.verification_key)
    with pytest.raises(ProofRejected, match="lacks a type proof"):
        verify_entry(stripped, file.records(), key, people.receipt.ledger_id)


def test_witness_tables_are_compact_and_not_shown(project):
    people = project.commit(pd.DataFrame({"age": [17, 40, 66]}), "people")
    claim = zkp.query("SELECT COUNT(*) AS n FROM people WHERE age > 18")
    receipt = project.prove(pd.DataFrame({"n": [2]}), [claim], name="adults", parents=people)
    witnesses = json.loads(receipt.to_bytes())["datasets"][2:]
    assert {type(it["record"]["columns"]) for it in witnesses} == {str}
    verdict = zkp.verify(receipt.to_bytes(), verifier="both")
    assert verdict.ok
    assert [line.status for line in project.log()] == ["proven", "committed", "committed"]
    since_people = project.log(project.ledger.size - people.index - 1)
    assert [line.status for line in since_people] == ["proven", "committed"]
    shown = [verdict, receipt.disclosed, project.log(), receipt_facts(receipt)]
    assert "witness" not in str(shown)


@pytest.mark.parametrize("offset", range(6))
def test_the_circuit_does_not_depend_on_the_order_of_dataset_ids(project, offset):
    rows = pd.DataFrame({"n": pd.array([None] + [10**8 + offset] * 7, dtype="Int64"), "y": range(8)})
    query = "SELECT n, y / (y + 2) AS h FROM t WHERE n IS NOT NULL AND y IN (2, 3, 6)"
    project.commit(rows, "t")
    result = pd.DataFrame({"n": rows.n[[2, 3, 6]].reset_index(drop=True), "h": [0.5, 0.6, 0.75]})
    assert project.prove(result, [zkp.query(query)]).verify().ok

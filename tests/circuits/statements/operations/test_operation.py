"""What holds of every operation: its document names the claim, and the verifier accepts no other plan."""

import copy
from contextlib import closing
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.circuits.statements import model
from tests.circuits.statements.frames import Case, committed
from tests.compatibility import fixtures
from tests.compatibility.examples import EXAMPLES, OPERATIONS
from tests.soundness.search.target import Target
from zkp_nb.circuits.kinds import OPERATION_MODULE_OF
from zkp_nb.circuits.partitions.statement import Outline
from zkp_nb.circuits.statement import parse
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.verification.verdict import read_receipt

TABLE = pd.DataFrame({"id": range(10), "name": ["a", None, "c", "d", "e"] * 2})


def sliced(start, end):
    table = committed(TABLE, "table")
    return Case(zkp.slice(start, end), committed(TABLE[start:end], "part", [table]))


@pytest.fixture(scope="module")
def stored_receipts():
    return fixtures.receipts(Path(fixtures.__file__).with_name("v1"))


@pytest.mark.slow("circuits", one_in=12)
@pytest.mark.parametrize("variant", ["nullable", "narrow"])
@pytest.mark.parametrize("name", OPERATIONS)
def test_an_operation_states_what_its_retired_circuit_did(name, variant, stored_receipts):
    new = Target(EXAMPLES[name].frames(variant))
    statement = new.statement
    stored = read_receipt(stored_receipts[f"{variant}/{name}.zkp"])
    old = parse(stored.entry.statement)
    assert parse(statement.document()) == statement
    assert statement.kind == old.kind
    assert statement.is_plan == (statement.kind in OPERATION_MODULE_OF)
    assert statement.rounds == old.rounds
    assert statement.bounds(new.records) == old.bounds(stored.records())
    # Policies name these.
    stated = {key: value for key, value in old.parameters().items() if key not in old.circuit_fields}
    if statement.kind == "drop-duplicates" and stated["subset"] is None:
        del stated["key"]  # By it the retired circuit proved whole rows distinct.
    if statement.kind == "quotient":
        del stated["narrow"]  # It chose the width of the retired circuit's range checks.
    assert stated.items() <= statement.parameters().items()
    tables = {dataset: subject.table for dataset, subject in new.subjects.items()}
    for program, aux in zip(
        statement.programs(new.records), statement.witness(new.records, tables), strict=True
    ):
        assert model.check(program, tables, list(aux)) == []


@pytest.mark.slow("circuits")
def test_every_operation_has_an_example():
    kinds = {Target(EXAMPLES[name].frames("narrow")).statement.kind for name in OPERATIONS}
    assert kinds >= OPERATION_MODULE_OF.keys() - {"changes"}  # It never had a circuit.


def test_the_document_has_the_kind_and_parameters_of_the_claim():
    case = sliced(2, 6)
    document = case.statement.document()
    assert document["kind"] == "slice"
    assert document["parameters"].keys() == {"columns", "start", "end", "plan"}
    assert case.sentence == "`part` is rows 3 to 6 of `table`, in the same order."


def test_the_plan_of_other_parameters_is_refused():
    case = sliced(2, 6)
    document = case.statement.document()
    document["parameters"] |= {"start": 0, "end": 4}
    with pytest.raises(StatementError, match="not that of its operation"):
        parse(document).programs(case.records)


@pytest.mark.parametrize(
    "change", [{"ordered_by": 0}, {"renamed": ["name", "id"]}, {"version": 1}, {"other": 1}]
)
def test_a_weaker_plan_statement_is_refused(change):
    document = copy.deepcopy(sliced(2, 6).statement.document())
    document["parameters"]["plan"] |= change
    with pytest.raises(StatementError):
        parse(document)


@pytest.mark.parametrize("plan", [None, 1, [], {}])
def test_a_malformed_plan_is_refused(plan):
    document = sliced(2, 6).statement.document()
    document["parameters"]["plan"] = plan
    with pytest.raises(StatementError, match="cannot be read"):
        parse(document)


def test_an_operation_is_no_claim_about_partitions():
    case = sliced(2, 6)
    with pytest.raises(StatementError, match="partition by partition"):
        Outline(case.statement, case.records)


def test_a_false_operation_is_not_stated():
    table = committed(TABLE, "table")
    with pytest.raises(StatementFalse):
        Case(zkp.slice(0, 4), committed(TABLE.head(4)[::-1], "turned", [table]))


def test_a_receipt_verifies(tmp_path):
    with closing(zkp.Project.open(tmp_path / "project")) as project:
        table = project.commit(TABLE, "table")
        receipt = project.prove(TABLE[2:6], [zkp.slice(2, 6)], name="part", parents=table)
        assert zkp.verify(receipt, verifier="both").ok
        assert receipt.status == "proven"
        assert zkp.verify(receipt).sentence.startswith("`part` is rows 3 to 6 of `table`, in the same order.")

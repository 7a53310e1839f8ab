"""Under a cap on the size of proofs, a wide balance becomes several."""

import pytest

from tests.circuits.statements.plans.building import K, grouped, measure
from tests.circuits.statements.plans.forger import Forger, table
from tests.circuits.statements.plans.size_classes_helpers import T, proven, records_of, stated
from zkp_nb.circuits.plans.constraints import Balance
from zkp_nb.circuits.plans.split_balances import split_balance
from zkp_nb.circuits.statement import parse
from zkp_nb.errors import StatementError
from zkp_nb.formats.plan.expressions import Column, call
from zkp_nb.proving.statements.plans.settings import strict_plans
from zkp_nb.verification.verifiers import verify_all

NAMES = "abcdefg"
PLAN = grouped(T, (K,), *(measure("sum", call("*", Column(name=x), Column(name=x * 2)), x) for x in NAMES))
INPUTS = {"t": table(k=[1, 1, 2], **{name: [1, 2, 3] for x in NAMES for name in (x, x * 2)})}
SUMS = {name: [5, 9] for name in NAMES}
CASE = (PLAN, INPUTS, table(k=[1, 2], **SUMS))


def test_many_sums_fit_proofs_of_one_kilobyte(monkeypatch):
    monkeypatch.setenv("ZKP_NB_MAX_PROOF_BYTES", "1024")
    with strict_plans():
        statement, subjects = stated(*CASE)
        *common, claims = proven(*CASE)
    assert statement.format_version == 8
    assert max(len(claim.proof) for claim in claims) <= 1024
    verify_all(*common, claims, verifier="both")
    with pytest.raises(StatementError, match="no room"):
        statement.model_copy(update={"splits_balances": False}).programs(records_of(subjects))


def test_only_a_capped_statement_splits():
    with strict_plans():
        statement, _ = stated(*CASE)
    assert statement.format_version == 7
    with pytest.raises(StatementError, match="max_proof"):
        parse(statement.model_copy(update={"splits_balances": True}).document())


@pytest.mark.parametrize("name", NAMES)
def test_each_forged_total_still_breaks_a_balance(name):
    honest = Forger(*CASE, version=4)
    (wide,) = (constraint for constraint in honest.constraints if len(split_balance(constraint, 1024)) > 1)
    (total,) = wide.right[0].amounts[NAMES.index(name) - len(NAMES)].wires()
    lies = {column: {0: 6} for column, wire in honest.columns_by_name.items() if wire == total}
    forged = Forger(PLAN, INPUTS, table(k=[1, 2], **SUMS | {name: [6, 9]}), lies, version=4)
    for circuit, violated in ((honest, []), (forged, [Balance])):
        circuit.constraints = [part for whole in circuit.constraints for part in split_balance(whole, 1024)]
        assert circuit.violated(with_output=not lies) == violated

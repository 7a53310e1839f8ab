"""An audit with a method passes that method on the bound sources, and nothing else."""

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.methods.audit_helpers import failures
from tests.stories.methods.conftest import staff_table
from tests.stories.methods.running import LENIENT
from zkp_nb.cli import run
from zkp_nb.errors import MethodError
from zkp_nb.ledger.keys import create_key
from zkp_nb.notebook import session
from zkp_nb.proving.statements.plans.settings import strict_plans

AGREED = "paid = staff[staff.pay > 100]\nout = paid.groupby('sex').pay.agg(['min', 'max'])"
ANY_SETUP = {"allow": {"untrusted_setup": True}}


@pytest.mark.quick
@pytest.mark.parametrize("tracking", ["off", "on"])
def test_the_same_code_passes_without_the_file(analyst, tracking):
    method = analyst.method(AGREED)
    assert "`pay` is more than 100" in str(method)  # although it drops none of the dummy rows
    analyst.notebook.run(f"%zkp_track {tracking}")
    analyst.publish(AGREED)
    assert not failures("sent", method)


@pytest.mark.slow("methods")
def test_a_file_that_one_cell_reads_and_filters_is_the_source(analyst):
    method = analyst.method(AGREED)
    staff_table(70).to_csv("staff.csv", index=False)
    analyst.notebook.run("import pandas as pd, zkp_nb as zkp\n%zkp_track on")
    analyst.notebook.run("staff = pd.read_csv('staff.csv')\nstaff = staff[staff.pay > 100]")
    analyst.notebook.run("out = staff.groupby('sex').pay.agg(['min', 'max'])")
    assert "pay > 100" in analyst.notebook.run("out.zkp.publish('sent/out.csv')").sentence
    assert not failures("sent", method)


@pytest.mark.quick
@pytest.mark.parametrize(
    ("old", "new", "actual"),
    [
        ("> 100", "> 3000", "actual: Keep the rows where pay > 3000."),
        ("paid.groupby", "paid[paid.pay < 8000].groupby", "actual: Keep the rows where pay < 8000."),
        (").pay.", ").grade.", "min(grade)"),
        ("'max'])", "'max']) + 1", "+ 1"),
    ],
)
def test_other_code_fails_with_the_first_step_that_differs(analyst, old, new, actual):
    method, code = analyst.method(AGREED), AGREED.replace(old, new)
    assert actual in failures(analyst.publish(code), method)
    size = session.log_size()
    with pytest.raises(MethodError, match="first step that differs"):
        analyst.publish(code, method)
    assert session.log_size() == size


def test_a_value_from_outside_the_code_is_no_constant(analyst):
    analyst.notebook.set(limit=4321)
    with pytest.raises(MethodError, match="not written in the code") as error:
        analyst.publish(AGREED.replace("100", "limit"))
    assert "4321" not in str(error.value)


def test_swapped_column_names_fail(analyst, prove_plan):
    method, staff = analyst.method(AGREED), staff_table()
    plan, out = method.outputs["out"].plan, staff.groupby("sex").pay.agg(["min", "max"])
    with strict_plans():
        assert "follow the method" not in failures(prove_plan(plan, out, staff=staff), method)
        assert "differs" in failures(
            prove_plan(plan, out.set_axis(["max", "min"], axis=1), staff=staff), method
        )
        assert "are called" in failures(
            prove_plan(plan, out.set_axis(["mean", "max"], axis=1), staff=staff), method
        )


def test_a_pivot_without_the_proof_of_its_categories_fails(analyst, prove_plan):
    method, staff = analyst.method("out = pd.crosstab(staff.team, staff.sex)"), staff_table(90, "FMX")
    plan = method.outputs["out"].expand({"sex": ["F", "M"]}, [])
    receipt = prove_plan(plan, pd.crosstab(staff.team, staff.sex)[["F", "M"]], staff=staff)
    assert "categories are not proven" in failures(receipt, method)


def test_unnamed_numbers_in_a_file_fail(analyst):
    code = AGREED + ".reset_index()"
    method = analyst.method(code)
    analyst.publish(code, method)
    pd.read_csv("sent/out.csv").set_axis([3600, 3611]).to_csv("sent/out.csv")
    assert "No proof covers the row numbers" in failures("sent", method)
    assert "NOT checked" in zkp.audit("sent", LENIENT).summary


@pytest.mark.quick
def test_a_source_must_be_bound(analyst):
    method = analyst.method(AGREED)
    honest, other = analyst.publish(AGREED), analyst.publish(AGREED, staff=staff_table(89))
    assert "could have made it up" in failures(honest, method, ANY_SETUP)
    (source,) = honest.file.entry.named()["inputs"]
    pinned = ANY_SETUP | {"tables": {"staff": {"id": source}}}
    assert not failures(honest, method, pinned)
    beside = session.project().dataset(staff_table(90)).receipt
    assert "not a source of the method" in failures([other, beside], method, pinned)


@pytest.mark.quick
def test_the_method_names_the_custodian(analyst, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setenv("ZKP_NB_SIGNING_KEY", "custodian.key")
        key = create_key("custodian")
        signed = analyst.publish(AGREED)
    session.close()
    method = analyst.method(AGREED, [("staff", key)])
    assert "was not handed over" in failures(signed, method, ANY_SETUP)
    assert "is not signed by" in failures(analyst.publish(AGREED, staff=staff_table(89)), method)


def test_a_further_claim_fails_unless_the_policy_requires_it(analyst):
    method = analyst.method(AGREED)
    receipts = [analyst.publish(AGREED), analyst.notebook.run("staff.zkp.prove(zkp.sum('pay'))")]
    assert "1 statement beyond the method" in failures(receipts, method)
    assert not failures(receipts, method, LENIENT | {"claims": [{"kind": "sum", "tables": ["staff"]}]})


@pytest.mark.slow("methods")
def test_a_drafted_policy_demands_the_method(analyst):
    analyst.method(AGREED).save("agreed.method")
    analyst.publish(AGREED.replace("100", "3000"))
    assert run(["policy", "init", "sent", "--method", "agreed.method"]) == 0
    assert "agreed: Keep the rows where pay > 100." in failures("sent", None, "policy.toml")

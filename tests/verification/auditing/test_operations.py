"""What a policy concludes from operations, whose plans allow more than their parameters show."""

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.verification.auditing.steps_helpers import PATIENTS, Sender
from zkp_nb.errors import StatementError

LOANS = pd.DataFrame({"id": [10**12, 2 * 10**12], "amount": [100000.25, 200000.75]})


def test_a_named_operation_has_no_tolerance_unless_the_policy_accepts_it(project):
    sender = Sender(project, LOANS)
    coarse = LOANS.assign(amount=LOANS.amount + 1e-3 / 3)
    project.commit(coarse, "out", scales={"amount": 0})
    receipt = project.prove(coarse, [zkp.cast("amount")], name="out", parents=sender.datasets["patients"])
    assert receipt.exact
    sender.receipts.append(receipt)

    def audit(**rule):
        return sender.audit(tables={"out": {}}, claims=[{"tables": ["out"], **rule}])

    (failure,) = audit(kind="cast").failures
    assert "such a step to within 5.1e-1" in failure.detail
    assert audit(kind="cast", rounding=0.5).status == "failed"
    assert audit(kind="cast", rounding=0.51)
    assert audit(kind="plan")


@pytest.mark.parametrize("shift", [0, 1 / 3])
def test_a_copy_within_a_tolerance_is_a_change(project, shift):
    sender = Sender(project, LOANS)
    sender.sql("same", "SELECT id FROM patients")
    claim = zkp.query("SELECT id FROM same", same=sender.datasets["same"])
    sender.step("out", LOANS[["id"]] + shift, claim, "same")
    assert sender.receipts[-1].exact
    audit = sender.audit(tables={"out": {"from": ["patients"], "unchanged_columns": ["id"]}})
    assert audit.status == "failed" if shift else audit.ok


def test_the_check_of_one_hot_chooses_no_rows(project):
    sender = Sender(project)
    flagged = PATIENTS.assign(ill_0=1 - PATIENTS.ill, ill_1=PATIENTS.ill)
    sender.step("out", flagged, zkp.one_hot("ill"))
    sender.fact("out", zkp.confusion("ill", "guess"))
    sender.needs(tables={"out": {"from": ["patients"], "all_rows": True}})


def test_a_frame_is_not_rounded_to_make_a_copy_hold(project):
    parent = pd.DataFrame({"x": [1 / 3, 2 / 7], "price": [1.25, 2.75], "n": [1, 4]})
    table = project.commit(parent, "table", scales={"x": 4})
    claim = zkp.root("n", digits=0)
    assert project.prove(parent.assign(n=[1, 2]), [claim], name="right", parents=table).exact
    wrong = parent.assign(n=[1, 2], price=parent.price + 0.01 / 3)
    with pytest.raises(StatementError):
        project.prove(wrong, [claim], name="wrong", parents=table)

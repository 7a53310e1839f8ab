"""Jobs that began with receipts of version 9 keep their figures and their gaps, and every party can continue them."""

import json
from io import BytesIO
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.compatibility import fixtures
from tests.compatibility.stored_jobs import files as files
from tests.compatibility.stored_jobs import later_clock as later_clock
from tests.compatibility.stored_jobs import server as server
from tests.stories.register.conftest import member_of
from tests.stories.results.conftest import members_of, repack
from zkp_nb.formats.bundles import is_encrypted
from zkp_nb.verification.verdict import read_receipt

FOLDER = Path(__file__).with_name("v9")
FILES = fixtures.archived(FOLDER / "receipts.tar.xz")
PINNED = json.loads((FOLDER / "manifest.json").read_text())
EXPECTED = json.loads(FILES["expected.json"])
STAFF = pd.read_csv(BytesIO(FILES["staff.csv"]))
SALES = pd.read_csv(BytesIO(FILES["sales.csv"]))
LEFT_OUT = {"cell_4": "single-people", "cell_5": "choice", "cell_6": "condition", "cell_12": "choice"}
FIGURES = {
    "partial": ("files/shown/cell_2.csv", STAFF.groupby("sex").pay.sum()),
    "own": ("files/shown/cell_2.csv", STAFF.groupby("sex").pay.sum()),
    "blank": ("files/desks.csv", STAFF.groupby("desk").size().where(lambda counts: counts > 9)),
    "large": ("files/revenue.csv", [SALES.units @ SALES.price]),
}


def last_column(result, member):
    return [*pd.read_csv(BytesIO(members_of(result)[member])).iloc[:, -1]]


@pytest.mark.parametrize("name", PINNED)
def test_a_released_receipt_verifies(name):
    fixtures.assert_verifies_as_pinned(FILES[name], PINNED[name])


def test_the_receipts_have_all_that_the_version_adds():
    shared = read_receipt(FILES["partial-cell_2.csv.zkp"])
    unread = read_receipt(FILES["partial-source-1.zkp"])
    large = read_receipt(FILES["large-revenue.csv.zkp"])
    assert shared.version == unread.version == large.version == 9
    assert shared.entry.statement["parameters"]["shares_circuit"]
    assert shared.handovers[0].unaccepted == ("cell_3",)
    assert [item.result for item in unread.handovers[0].left_out] == ["cell_5"]
    assert large.entry.statement["parameters"]["tight_windows"]


@pytest.mark.parametrize("job", FIGURES)
def test_an_agreement_id_confirms_the_figures_of_the_data_and_no_others(files, job):
    result = f"{job}.result"
    member, figures = FIGURES[job]
    audit = zkp.check_result(result, EXPECTED[job], online=False, allow=["draft"] if job == "own" else [])
    assert audit.status == "confirmed"
    assert audit.method.author_vouches == audit.summary.startswith("Draft") == (job == "own")
    assert last_column(result, member) == pytest.approx([*figures], abs=0, nan_ok=True)
    repack(result, {member: members_of(result)[member].rstrip() + b"7\n"})
    failures = zkp.check_result(result, EXPECTED[job], online=False).failures
    assert "file" in {finding.rule for finding in failures}


def test_a_report_with_a_chart_is_confirmed_with_its_gaps(files):
    audit = zkp.check_result("partial.html", EXPECTED["partial"], online=False)
    assert (audit.status, audit.left_out) == ("confirmed", LEFT_OUT)
    assert "unchecked" not in {finding.rule for finding in audit.findings}


def test_a_slip_shows_its_row_and_the_remaining_results(files):
    slip = zkp.check_slip(
        f"slips/{STAFF.name[0]}.slip", custodian=EXPECTED["custodian"], receipts="partial.result"
    )
    assert slip.values["pay"] == STAFF.pay[0]
    assert len(slip.results) == 8
    assert slip.handover.unaccepted == ("cell_3",)


@pytest.mark.parametrize("decoy", ["sales.signed.zkp", "large-revenue.csv.zkp"])
def test_a_gap_excuses_no_other_table_beside_a_slip(files, decoy):
    with pytest.raises(zkp.ZkpError, match=r"not shown to be behind `(sales|revenue)`"):
        zkp.check_slip(f"slips/{STAFF.name[0]}.slip", receipts=["partial-cell_2.csv.zkp", decoy])


def test_a_slip_of_an_unread_source_is_behind_no_result(server):
    with member_of(server, "custodian"):
        zkp.make_handover(
            "fines.csv", "partial.agreement", leave_out="cell_5", on_findings="publish"
        )  # It installs the setup.
        zkp.make_slips("fines.csv", by="amount", only=["100"], out="fines")
    with pytest.raises(zkp.ZkpError, match="not shown to be behind `cell_"):
        zkp.check_slip("fines/100.slip", receipts="partial.result")


def test_a_register_still_hides_what_is_unpublished_or_unaccepted(server):
    page = f"/register/{zkp.Method.read('partial.agreement').reference}"
    for position in 3, 5:
        address = f"{page}/{position}.result"
        assert (server.anyone.get(address).status_code, server.client.get(address).status_code) == (401, 200)
    assert zkp.check_result("first.result", EXPECTED["partial"], online=True).standing.state == "corrected"
    public = server.anyone.get(page).text
    assert f">{STAFF.pay[STAFF.sex == 'F'].sum()}<" in public
    assert f">{STAFF.pay.max()}<" not in public
    assert f">{STAFF.pay.max()}<" in server.client.get(page).text


def test_a_reviewed_handover_is_proven_again_with_the_same_gaps(server):
    with member_of(server, "analyst"):
        result = zkp.prove_result("partial.handover", out="again")
    audit = zkp.check_result(result, EXPECTED["partial"], online=True)
    assert (audit.status, audit.left_out) == ("confirmed", LEFT_OUT)
    assert last_column(result, "files/shown/cell_11.csv") == [STAFF.pay.sum() + 5]


def test_a_custodian_remembers_to_encrypt_a_correction(server):
    STAFF.assign(pay=STAFF.pay + 100).to_csv("staff.csv", index=False)
    with member_of(server, "custodian"):
        handover = zkp.make_handover(
            "staff.csv", "partial.agreement", correction="Back pay", on_findings="publish"
        )
    assert is_encrypted(handover.path)
    assert zkp.check_result("partial.result", EXPECTED["partial"], online=True).standing.state == "corrected"

"""The public sees only what the custodian has accepted, and only for as long as they wish."""

from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.stories.methods.shown.notebooks import staff, write_notebook
from tests.stories.register.conftest import member_of
from tests.stories.register.public_pages_helpers import WRITTEN, file_result_of
from zkp_nb.cli import run
from zkp_nb.formats.register import UnpublishRequest
from zkp_nb.ledger.keys import required_signer
from zkp_nb.server.register.service import unaccepted_results

SHOWN = ["df.groupby('sex').pay.sum()", "df.pay.max()", "df.groupby('name').pay.sum()"]


@pytest.mark.slow("methods")
def test_a_few_results_on_many_rows_are_proven_for_the_servers_log(job, server):
    agreement = file_result_of(job, server, ["df.pay.sum()", "df.age.sum()"], staff(1001))
    assert server.anyone.get(f"{agreement.method.page}/2.result").is_success


@pytest.mark.slow("methods")
def test_a_custodian_unpublishes_the_current_result(job, server):
    agreement = file_result_of(job, server, ["df.age.sum()"], staff(42, seed=5))
    page = agreement.method.page
    assert "<h2>Result</h2>" in server.anyone.get(page).text
    with member_of(server, "custodian"):
        assert run(["handover", "--method", str(agreement.path), "--unpublish-all"]) == 0
    public = server.anyone.get(page).text
    assert "<h2>Result</h2>" not in public
    assert "took this result off the public pages" in public
    assert server.anyone.get(f"{page}/latest.result").status_code == 401
    assert "<h2>Result</h2>" in server.client.get(page).text
    download = server.client.get(f"{page}/2.result").content
    assert zkp.check_result(download, agreement.id, online=True).status == "confirmed"


@pytest.mark.slow("methods")
def test_a_result_without_any_figure_is_filed(job, server):
    agreement = file_result_of(job, server, SHOWN[2:], staff(42, seed=3))
    assert "It covers 0 of the 1 agreed results" in server.anyone.get(agreement.method.page).text
    download = server.anyone.get(f"{agreement.method.page}/2.result").content
    for online in True, False:
        assert zkp.check_result(download, agreement.id, online=online).summary.startswith("No figures")


@pytest.mark.slow("methods", one_in=2)
@pytest.mark.parametrize("cells", [SHOWN, WRITTEN], ids=["shown", "written"])
def test_a_finding_that_nobody_accepted_stays_off_the_public_page(job, server, cells, monkeypatch):
    real = staff(42, seed=3).assign(pay=lambda table: table.pay * 1001)
    page = file_result_of(job, server, cells, real).method.page
    private = server.client.get(page).text.replace(",", "")
    public = server.anyone.get(page).text.replace(",", "")
    assert str(real.pay.max()) in private
    assert str(real.pay.max()) not in public
    assert str(real.pay[real.sex == "F"].sum()) in public
    assert "has not cleared this result" in public
    assert not any(name in private + public for name in real.name)
    assert ">The result</a>" in private
    assert ">The result</a>" not in public
    for_page = {"Zkp-For-Page": "1"}
    assert server.anyone.get(f"{page}/2.result", headers=for_page).status_code == 401
    assert server.client.get(f"{page}/2.result", headers=for_page).status_code == 200
    assert server.anyone.get("/api/v1/tile/entries/000.p/1").status_code == 401
    assert server.anyone.get(f"{page}/2.result").status_code == 401
    assert server.anyone.get(f"{page}/latest.result").status_code == 401
    assert server.client.get(f"{page}/2.result").status_code == 200
    assert server.anyone.get(f"{job.method.page}/4.result").status_code == 200
    with server.node.namespaces.home.store.reading() as reader:
        assert page.rpartition("/")[2] in {row.reference for row in unaccepted_results(reader)}

    lax = server.node.settings.security.model_copy(update={"strict_register": False})
    monkeypatch.setattr(server.node, "settings", server.node.settings.model_copy(update={"security": lax}))
    assert server.anyone.get(f"{page}/2.result").status_code == 200


def test_one_answer_for_all_findings(job, server):
    write_notebook(Path(), SHOWN[:2])
    terms = {"organisation": "Other Ltd", "period": "2026", "setup": "total.agreement"}
    agreement = zkp.agree("job.ipynb", by="Union", custodians=job.key, check=False, **terms)
    real = staff(42, seed=3)
    with member_of(server, "custodian"):
        with pytest.raises(zkp.ZkpError, match="nobody has accepted, so nothing is signed"):
            zkp.make_handover(real, agreement, on_findings="stop")
        with pytest.raises(zkp.ZkpError, match="cannot be 'skip'"):
            zkp.make_handover(real, agreement, on_findings="skip")
        published = zkp.make_handover(real, agreement, on_findings="publish", dry_run=True)
        assert (published.left_out, published._decision.open_findings) == ({}, [])
        (statement,) = zkp.make_handover(real, agreement, on_findings="leave-out", ask=True).statements
    assert [(gap.result, gap.reason) for gap in statement.left_out] == [("cell_3", "choice")]


def test_a_correction_takes_the_earlier_result_off_the_public_pages(job, server):
    earlier = f"{job.method.page}/2.result"
    assert server.anyone.get(earlier).status_code == 401
    assert server.client.get(earlier).status_code == 200
    assert "Download it" not in server.anyone.get(job.method.page).text


def test_only_a_custodian_unpublishes_and_only_results(job, server):
    def served():
        return [server.anyone.get(f"{job.method.page}/{position}.result").is_success for position in (2, 4)]

    for name, position, changes in ("union", 4, {}), ("union", 4, {"key": job.key}), ("custodian", 3, {}):
        with member_of(server, name):
            request = UnpublishRequest.sign(required_signer(), job.method.reference, (position,))
        answer = server.client.post("/api/v1/register/unpublished", json=request.model_dump() | changes)
        assert "register-refused" in answer.text
    assert served() == [False, True]

    with member_of(server, "custodian"):
        assert run(["handover", "--method", "total.agreement", "--unpublish"]) == 0
        assert served() == [False, True]
        assert run(["handover", "--method", "total.agreement", "--withdraw", "Wrong year"]) == 0
    assert served() == [False, False]
    assert "took this result off the public pages" in server.anyone.get(job.method.page).text
    assert server.register.state(job.method.reference).earlier_results == (2, 4)
    assert zkp.check_result("second.result", job.id).standing.state == "withdrawn"

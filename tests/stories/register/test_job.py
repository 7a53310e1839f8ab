"""The four steps under an agreement that names a ledger."""

import json
import shutil
from contextlib import closing
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.stories.register.conftest import REASON, TOKEN, member_of, running_node
from tests.stories.results.conftest import PAYROLL, members_of, party, repack
from zkp_nb.cli import run
from zkp_nb.formats.bundles import with_history
from zkp_nb.formats.history import History
from zkp_nb.server.register import service
from zkp_nb.verification.register import fetching
from zkp_nb.views.graph import graph_of


def answering(server, change):
    """A ledger that changes its answers before it signs them."""

    def fetch(address, reference, challenge):
        history = server.register.history(reference, challenge)
        return 200, history.model_copy(update=change(history)).signed_by(
            server.node.store.signer()
        ).canonical()

    return fetch


def test_of_two_contradicting_results_one_is_confirmed(job):
    first = zkp.check_result("first.result", job.id)
    assert (first.ok, first.standing.state) == (False, "corrected")
    assert first.summary.startswith("Not confirmed: the custodian corrected the data on 20")
    assert REASON in first.summary
    assert job.method.page in str(first)
    second = zkp.check_result("second.result", job.id, online=True)
    assert second.summary.startswith(f"Confirmed. The data are a correction: `{REASON}`.")
    assert job.method.id not in str(second)


def test_offline_the_carried_history_decides(job, server):
    def verdict(result):
        shutil.rmtree("reader/checked-histories", ignore_errors=True)
        return zkp.check_result(result, job.id, online=False).summary

    assert verdict("first.result").startswith("Confirmed as of 20")
    assert "corrected the data" in verdict(server.client.get(f"{job.method.page}/2.result").content)
    assert "carries no history" in verdict(with_history("second.result", None))
    earlier = members_of("first.result")["history.json"]
    assert "does not list" in verdict(with_history("second.result", earlier))
    redated = History.parse(earlier).model_copy(update={"time": "2999-01-01T00:00:00Z"})
    for damaged in redated.canonical(), b"", b"[]":
        assert "FAILED" in verdict(with_history("first.result", damaged))


@pytest.mark.slow("methods", one_in=2)
@pytest.mark.parametrize(("seen", "online"), [("first.result", True), ("second.result", False)])
def test_a_reader_remembers_a_correction(job, server, monkeypatch, seen, online):
    zkp.check_result(seen, job.id, online=online)
    hiding = answering(server, lambda true: {"included": true.included[:3]})
    monkeypatch.setattr(fetching, "fetch_history", hiding)
    assert "signed a false history" in str(zkp.check_result("first.result", job.id))
    monkeypatch.setattr(fetching, "fetch_history", lambda *_: (503, b""))
    assert zkp.check_result("first.result", job.id).standing.state == "corrected"
    assert run(["check", "first.result", "--method", job.id, "--offline"]) == 1
    assert zkp.check_result("second.result", job.id, online=False).summary.startswith("Confirmed as of")


def test_an_unusable_store_of_histories_is_ignored(job):
    assert zkp.check_result("second.result", job.id)
    (stored,) = Path("reader/checked-histories").iterdir()
    unsigned = History.parse(stored.read_bytes()).model_copy(update={"signature": ""})
    for damaged in b"\xff{", unsigned.canonical():
        stored.write_bytes(damaged)
        assert zkp.check_result("first.result", job.id, online=False)
    shutil.rmtree(stored.parent)
    stored.parent.write_text("This file is in the way of the folder.")
    assert zkp.check_result("second.result", job.id, online=True)


def test_no_other_form_of_a_corrected_result_is_confirmed(job):
    assert run(["check", "first.result", "--method", job.id, "--offline", "--report", "first.html"]) == 0
    assert f'href="{job.method.page}"' in Path("first.html").read_text("utf-8")
    assert zkp.check_result("first.html", job.id, online=False).status == "confirmed"
    assert zkp.check_result("first.html", job.id).standing.state == "corrected"
    shutil.unpack_archive("first.result", "unpacked", "zip")
    with party("union"):
        assert zkp.audit("unpacked/files", method="total.agreement").status == "unconfirmed"
        assert zkp.check_result("unpacked/files", "total.agreement").standing.state == "corrected"


def test_an_unconfirmed_address_is_not_contacted(job, monkeypatch):
    monkeypatch.setattr(fetching, "fetch_history", lambda *_: pytest.fail("The ledger was asked."))
    for method in None, job.method.id, "total.agreement", job.method.with_new_nonce().agreement_id:
        assert zkp.check_result("second.result", method, online=True).failures
    with party("custodian"), pytest.raises(zkp.ZkpError, match="ZKP_NB_SERVER does not name"):
        zkp.make_handover(PAYROLL, "total.agreement")
    with pytest.raises(zkp.ZkpError, match="ZKP_NB_SERVER does not name"):
        zkp.prove_result("second.handover")


def test_a_private_ledger_gets_the_token_only_if_it_is_the_readers_server(job, server, monkeypatch, request):
    server.client.put("/api/v1/register", json={"public": False})
    request.addfinalizer(lambda: server.client.put("/api/v1/register", json={"public": True}))
    monkeypatch.setenv("ZKP_NB_TOKEN", TOKEN)
    assert "Not confirmed: the ledger is private" in zkp.check_result("first.result", job.id).summary
    assert run(["check", "second.result", "--method", job.id, "--offline"]) == 0
    monkeypatch.setenv("ZKP_NB_SERVER", server.url)
    assert run(["check", "second.result", "--method", job.id, "--online"]) == 0


def test_during_an_outage_only_an_offline_check_confirms(job, monkeypatch):
    monkeypatch.setattr(fetching, "fetch_history", lambda *_: (503, b""))
    assert zkp.check_result("second.result", job.id, online=False).summary.startswith("Confirmed as of")
    unanswered = zkp.check_result("second.result", job.id)
    assert (unanswered.ok, unanswered.status, "--offline" in str(unanswered)) == (False, "unconfirmed", True)
    assert zkp.check_result("second.result").standing.state == "unknown"


@pytest.mark.parametrize("now", ["2000-01-01T00:00:00Z", "2999-01-01T00:00:00Z"])
def test_an_answer_must_be_dated_now(job, server, monkeypatch, now):
    monkeypatch.setattr("zkp_nb.formats.history.utc_now", lambda: now)
    assert "Not confirmed: the ledger dates its answer" in zkp.check_result("second.result", job.id).summary
    with member_of(server, "custodian"), pytest.raises(zkp.ZkpError, match="not now"):
        zkp.withdraw_handover("total.agreement", "Wrong")


def test_a_misdated_history_confirms_nothing(job, server):
    history = History.parse(members_of("first.result")["history.json"])
    for time, reason in ("2000-01-01T00:00:00Z", "dated before"), ("2999-01-01T00:00:00Z", "in the future"):
        forged = history.model_copy(update={"time": time}).signed_by(server.node.store.signer())
        audit = zkp.check_result(with_history("first.result", forged.canonical()), job.id, online=False)
        assert reason in audit.failures[0].detail


def test_the_custodian_notices_a_dropped_correction(job, server, monkeypatch):
    entries = service._entries
    monkeypatch.setattr(service, "_entries", lambda *where: dict([*entries(*where).items()][:3]))
    with member_of(server, "custodian"), pytest.raises(zkp.ZkpError, match="dropped an entry"):
        zkp.withdraw_handover("total.agreement", "Wrong")


@pytest.mark.slow("methods")
def test_an_approver_learns_that_another_key_filed_first(job, server):
    Path("union/signing.key").unlink()
    with member_of(server, "union"):
        zkp.create_key("successor@example.org")
        again = zkp.agree("total.agreement", by="Union", custodians=job.key, ledger=server.url)
    assert again.id == job.id
    assert "Another key filed this agreement first" in again.notes[-1]


def test_a_replayed_answer_is_no_answer(job, monkeypatch):
    monkeypatch.setattr(
        fetching, "fetch_history", lambda *_: (200, members_of("first.result")["history.json"])
    )
    checked = zkp.check_result("first.result", job.id, online=True)
    assert {finding.rule for finding in checked.failures} == {"ledger"}


def test_an_operator_who_hides_a_correction_is_caught(job, server, monkeypatch, capsys):
    monkeypatch.setattr(
        fetching, "fetch_history", answering(server, lambda true: {"included": true.included[:3]})
    )
    assert "signed a false history" in str(zkp.check_result("second.result", job.id))
    shutil.rmtree("reader/checked-histories")
    deceived = zkp.check_result("first.result", job.id)
    Path("answer.json").write_text(json.dumps(deceived.to_json()))
    with member_of(server, "auditor"):
        assert run(["log", "--audit", "first.result", "--audit", "second.result"]) == 0
        assert run(["log", "--audit", "answer.json"]) == 1
    assert "omits entry" in capsys.readouterr().err


def test_the_ledger_refuses_an_outdated_or_doctored_result(job, server):
    repack("second.result", {"files/total.csv": b"sex,pay\nF,1\nM,1\n"})
    with member_of(server, "analyst"):
        for file, reason in [
            ("first.handover", "not the current"),
            ("first.result", "not the current"),
            ("second.result", "does not pass"),
        ]:
            with pytest.raises(zkp.ZkpError, match=reason):
                (zkp.file_result if file.endswith("result") else zkp.prove_result)(file)


def test_the_ledger_remembers_what_the_custodian_forgot(job, server):
    shutil.rmtree("custodian/handovers")
    with member_of(server, "custodian"):
        again = zkp.make_handover(PAYROLL.assign(pay=3333), "total.agreement", on_findings="publish")
        assert [*again.statements] == [*server.register.state(job.method.reference).handovers.values()]
        shutil.rmtree("custodian/handovers")
        with pytest.raises(zkp.ZkpError, match="already handed over"):
            zkp.make_handover(PAYROLL.assign(pay=1), "total.agreement", project="new")


@pytest.mark.slow("methods")
def test_a_result_is_filed_late_and_then_withdrawn(job, server, monkeypatch):
    with member_of(server, "union"):
        options = {"by": "Union", "custodians": job.key, "period": "2027", "out": "next"}
        with pytest.raises(zkp.ZkpError, match="ledger="):
            zkp.agree("total.agreement", **options)
        agreement = zkp.agree("total.agreement", ledger=server.url, **options)
    with member_of(server, "custodian"):
        handover = zkp.make_handover(PAYROLL, agreement, on_findings="publish")

    def fail(*_):
        raise zkp.errors.LedgerError("The server cannot be reached.")

    with member_of(server, "analyst"):
        with monkeypatch.context() as patch:
            patch.setattr("zkp_nb.ledger.register.RegisterClient.file_result", fail)
            with pytest.raises(zkp.ZkpError, match=r"zkp prove total\.result"):
                zkp.prove_result(handover)
        assert zkp.check_result("total.result", agreement.id).standing.state == "unlisted"
        assert run(["prove", "total.result"]) == 0
    assert zkp.check_result("total.result", agreement.id, online=False)
    assert "1 of 1 reported" in server.anyone.get("/register/?period=2027").text
    with member_of(server, "custodian"):
        assert run(["handover", "--method", "next.agreement", "--withdraw", "Wrong year"]) == 0
        with pytest.raises(zkp.ZkpError, match="was withdrawn"):
            zkp.make_handover(PAYROLL, agreement)
    assert "withdrew the data" in zkp.check_result("total.result", agreement.id).summary
    assert "0 of 1 reported" in server.anyone.get("/register/?period=2027").text


def test_the_page_shows_only_the_current_figures_and_the_server_has_no_cell(job, server):
    page = server.anyone.get(job.method.page).text
    assert ">6666<" in page
    assert ">4100<" not in page
    assert job.id not in page
    assert server.client.get("/api/v1/jobs").json()["jobs"] == []
    assert not any(b"Lovelace" in file.read_bytes() for file in server.folder.glob("*.sqlite*"))


@pytest.mark.slow("methods")
def test_the_log_is_listed_without_a_project(job, server, capsys):
    with member_of(server, "auditor"):
        assert run(["log"]) == 0
        assert "filed the agreement" in capsys.readouterr().out
        assert not Path("auditor project").exists()
        with closing(zkp.Project.open()) as project:
            assert graph_of(project).nodes


def test_a_restore_keeps_the_results_and_resumes_with_one(job, server, monkeypatch):
    monkeypatch.setenv("ZKP_LEDGER_SERVER__DATA_FOLDER", str(server.folder))
    assert run(["backups", "snapshot", "backup"]) == 0
    monkeypatch.setenv("ZKP_LEDGER_SERVER__DATA_FOLDER", "restored")
    assert run(["backups", "restore", "--restore-from=backup", "--into", "restored"]) == 0
    Path("bare.result").write_bytes(with_history("first.result", None))
    assert run(["backups", "resume", "bare.result", "second.result"]) == 0
    with running_node(Path("restored")) as restored:
        stored = restored.anyone.get(f"/register/{job.method.reference}/4.result").content
    assert with_history(stored, None) == with_history("second.result", None)

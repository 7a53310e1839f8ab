import shutil
from contextlib import contextmanager
from pathlib import Path
from types import SimpleNamespace

import httpx
import pytest

import zkp_nb as zkp
from tests.server.conftest import JWT_SECRET, bearer, serving, token
from tests.stories.results.conftest import DUMMY, PAYROLL, SCRIPT, party
from zkp_nb.server import Settings, create_app
from zkp_nb.server.register.service import Register
from zkp_nb.stories.custody.decision import Decision

TOKEN = token(exp=4_000_000_000)
REASON = "Bonuses were <b>missing</b>"


def settings_in(folder):
    return Settings(
        server={"data_folder": folder},
        monitoring={"prometheus_port": 0},
        secrets={"jwt_secret": JWT_SECRET},
        security={"rate_limit_requests_per_minute": 100_000},
    )


@contextmanager
def running_node(folder):
    app = create_app(settings_in(folder))
    node = app.state.node
    with (
        serving(app) as url,
        httpx.Client(base_url=url, headers=bearer(TOKEN), trust_env=False, timeout=60) as client,
        httpx.Client(base_url=url, trust_env=False, follow_redirects=True, timeout=60) as anyone,
    ):
        register = Register(node, node.namespaces.home)
        yield SimpleNamespace(
            url=url, client=client, anyone=anyone, node=node, register=register, folder=folder
        )


@contextmanager
def signing_unaccepted():
    """A handover signs despite its findings, and lists their results, as stored statements of 0.5.0 do."""
    lists_for = Decision.lists_for

    def with_unaccepted(decision, source):
        results = sorted({finding.result for finding in decision.open_findings} - {""})
        return lists_for(decision, source)._replace(unaccepted=tuple(results))

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("zkp_nb.stories.custody.driver.answer_findings", lambda decision, _: decision)
        patch.setattr(Decision, "lists_for", with_unaccepted)
        yield


@contextmanager
def member_of(server, name):
    """A party with a token for the server."""
    with party(name), pytest.MonkeyPatch.context() as patch:
        patch.setenv("ZKP_NB_SERVER", server.url)
        patch.setenv("ZKP_NB_TOKEN", TOKEN)
        yield


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    with running_node(tmp_path_factory.mktemp("node")) as running:
        running.client.put("/api/v1/register", json={"public": True}).raise_for_status()
        yield running


@pytest.fixture(scope="module")
def corrected_job(server, tmp_path_factory):
    folder = tmp_path_factory.mktemp("parties")
    cache = tmp_path_factory.mktemp("setups")
    with pytest.MonkeyPatch.context() as patch:
        patch.chdir(folder)
        patch.setenv("ZKP_NB_CACHE", str(cache))
        Path("total.py").write_text(SCRIPT)
        Path("payroll.csv").write_text(DUMMY)
        with party("custodian"):
            key = zkp.create_key("payroll@example.org")
        with member_of(server, "union"):
            zkp.create_key("union@example.org")
            terms = {"organisation": "Acme Ltd", "period": "2026", "ledger": server.url}
            agreement = zkp.agree("total.py", by="Union", custodians=key, rows=100, check=False, **terms)
        for name, table, reason in ("first", PAYROLL, None), ("second", PAYROLL.assign(pay=3333), REASON):
            with member_of(server, "custodian"), pytest.MonkeyPatch.context() as profile:
                profile.setenv("ZKP_NB_PROVER", "remote")  # It must not upload the table.
                handover = zkp.make_handover(
                    table, agreement, correction=reason, accept="small-group", out=name, on_findings="publish"
                )
            with member_of(server, "analyst"):
                zkp.prove_result(handover, out=name)
    return SimpleNamespace(folder=folder, cache=cache, key=key, id=agreement.id, method=agreement.method)


@pytest.fixture
def job(corrected_job, tmp_path, monkeypatch):
    """A copy of a job's files, for a reader without a token. `second.result` corrects `first.result`."""
    monkeypatch.chdir(shutil.copytree(corrected_job.folder, tmp_path / "job"))
    monkeypatch.setenv("ZKP_NB_CACHE", str(corrected_job.cache))
    with party("reader"):
        yield corrected_job

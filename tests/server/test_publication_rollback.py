"""Publications across an upgrade and a rollback, with real processes of both releases on the same stored data.

The previous release is 0.5.0, which has editions and answers, but cannot read the entry of a summed shuffle.
"""

import os
import sqlite3
import subprocess
import sys
import time
from contextlib import closing, contextmanager
from pathlib import Path

import httpx
import pandas as pd
import psycopg
import pytest

from tests.circuits.statements.plans.shuffles_helpers import FIRST_TWO
from tests.server import services
from tests.server.cluster_jobs_helpers import toml
from tests.server.conftest import JWT_SECRET, bearer
from tests.stories.methods.marks.authoring import run_notebook
from tests.stories.questions.answers_helpers import run
from tests.stories.questions.conftest import CELLS, DAYS, asked, reviewed
from tests.stories.questions.tables import staff_table
from tests.stories.register.conftest import TOKEN
from tests.stories.results.conftest import party
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.project import Project
from zkp_nb.proving.statements.plans.statement import state_plan
from zkp_nb.stories.questions.answering import publish_answer
from zkp_nb.stories.questions.articles import Article

pytestmark = pytest.mark.slow("server")

PREVIOUS = os.environ.get("ZKP_NB_PREVIOUS")
needs_previous = pytest.mark.skipif(
    not PREVIOUS, reason="set ZKP_NB_PREVIOUS to the Python of the previous release"
)

CHECK_DATA = Path(__file__).parents[2] / "scripts/deploy/check_data.py"
RUN_CHECK = (
    "import psycopg, runpy, sys; sys.exit(runpy.run_path(sys.argv[1])['check'](psycopg.connect(sys.argv[2])))"
)
PUBLISH = ("publish", "pay.ipynb", "--setup", "draft", "--yes", "--by", "Desk")
TABLES = (
    "leaves",
    "mentions",
    "checkpoints",
    "register_files",
    "register_flags",
    "register_list",
    "register_periods",
)


class Deployment:
    """One address and one database, which either release can serve. `conninfo` is empty for SQLite."""

    def __init__(self, settings="", conninfo=""):
        self.conninfo = conninfo
        self.port = services.free_port()
        self.url = f"http://127.0.0.1:{self.port}"
        Path("node.toml").write_text(f"{settings}[security]\nrate_limit_requests_per_minute = 100000\n")

    @contextmanager
    def served_by(self, python):
        """Yields the node's answer on its readiness, once it has read its log."""
        environment = os.environ | {
            "JWT_SECRET": JWT_SECRET,
            "DB_PASSWORD": services.PASSWORD,
            "ZKP_LEDGER_PROMETHEUS_PORT": "0",
            "ZKP_LEDGER_BIND_ADDRESS": f"127.0.0.1:{self.port}",
            "ZKP_LEDGER_SERVER__DATA_FOLDER": str(Path("node").absolute()),
        }
        command = [python, "-m", "zkp_nb.cli", "serve", "--config", "node.toml"]
        log = Path("node.log")
        with log.open("ab") as errors, subprocess.Popen(command, env=environment, stderr=errors) as node:
            try:
                services.wait_for(lambda: services.listens(self.port), node, log)
                while "still reading" in (ready := self.get("/health/ready")).text:
                    time.sleep(0.1)
                yield ready
            finally:
                node.terminate()

    def get(self, path):
        return httpx.get(self.url + path, trust_env=False, follow_redirects=True, timeout=60)

    def open_register(self):
        address = f"{self.url}/api/v1/register"
        httpx.put(address, json={"public": True}, headers=bearer(TOKEN), trust_env=False).raise_for_status()

    def stored_rows(self):
        database = psycopg.connect(self.conninfo) if self.conninfo else sqlite3.connect("node/ledger.sqlite")
        with closing(database):
            return {table: set(database.execute(f"SELECT * FROM {table}")) for table in TABLES}

    def check_data(self):
        """What `deploy.sh rollback` runs in the earlier image. It stops at the exit code 3."""
        command = [PREVIOUS, "-c", RUN_CHECK, CHECK_DATA, self.conninfo]
        return subprocess.run(command, capture_output=True, text=True, check=False)

    def assert_rollback_is_allowed(self):
        if self.conninfo:
            checked = self.check_data()
            assert checked.returncode == 0, checked.stderr

    def assert_rollback_is_refused(self):
        before = self.stored_rows()
        if self.conninfo:
            checked = self.check_data()
            assert (checked.returncode, "cannot read entry" in checked.stderr) == (3, True), checked.stderr
        with self.served_by(PREVIOUS) as ready:
            assert (ready.status_code, "newer format" in ready.text) == (503, True), ready.text
        assert self.stored_rows() == before


@pytest.fixture(params=["sqlite", "postgresql"])
def deployment(request, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    if request.param == "sqlite":
        deployed = Deployment()
    else:
        sections = request.getfixturevalue("member")("node")
        database = sections["database"]
        address = f"postgresql://zkp_ledger@{database['hosts'][0]}/{database['name']}"
        deployed = Deployment(
            toml(sections), psycopg.conninfo.make_conninfo(address, password=services.PASSWORD)
        )
    monkeypatch.setenv("ZKP_NB_SERVER", deployed.url)
    monkeypatch.setenv("ZKP_NB_TOKEN", TOKEN)
    staff_table().to_csv("staff.csv", index=False)
    run_notebook(tmp_path, CELLS)
    with party("author"):
        yield deployed


def run_previous(*arguments):
    return subprocess.run(
        [PREVIOUS, "-m", "zkp_nb.cli", *arguments], capture_output=True, text=True, check=False
    )


def link_in(text):
    return next(word for word in text.split() if "/register/check" in word)


def assert_says(capsys, arguments, exit_code, words):
    code, said = run(capsys, *arguments)
    assert (code, words in said) == (exit_code, True), said
    return said


def publish_with_answer(capsys):
    """Returns the links of an article and of an answer about it."""
    link = link_in(assert_says(capsys, PUBLISH, 0, "Give readers this link"))
    question = asked(Article.read("pay.result"), "days.py", DAYS, name="Day shifts only")
    return link, publish_answer(reviewed(question.path)).link


@needs_previous
def test_an_earlier_publication_keeps_its_link_through_an_upgrade_and_a_rollback(deployment, capsys):
    with deployment.served_by(PREVIOUS):
        deployment.open_register()
        published = run_previous(*PUBLISH)
        assert published.returncode == 0, published.stderr
    link = link_in(published.stdout)
    result, _, agreement_id = link.partition("#result=")[2].partition("&id=")

    with deployment.served_by(sys.executable):
        assert deployment.get(f"/register/{result}").status_code == 200
        assert_says(capsys, ["check", "--allow", "draft", link], 0, "Draft")
        assert_says(capsys, ["publish", link, "--withdraw", "Wrong year"], 0, "is withdrawn")
        assert_says(capsys, ["check", "--allow", "draft", link], 1, "Wrong year")

    deployment.assert_rollback_is_allowed()
    with deployment.served_by(PREVIOUS) as ready, party("reader"):
        assert ready.status_code == 200
        assert deployment.get(f"/register/{result}").status_code == 401
        checked = run_previous("check", "pay.result", "--method", agreement_id)
        assert (checked.returncode, "Wrong year" in checked.stdout + checked.stderr) == (1, True)

    with deployment.served_by(sys.executable):
        assert_says(capsys, [*PUBLISH, "--edition", "The right year"], 0, "It is edition 2")
    deployment.assert_rollback_is_allowed()
    with deployment.served_by(PREVIOUS) as ready:
        assert ready.status_code == 200
        assert_says(capsys, ["check", "--allow", "draft", link], 0, "This is edition 2")


@needs_previous
def test_a_summed_shuffle_stops_a_rollback(deployment, capsys):
    table = pd.DataFrame({"x": [10, 11, 12, 13, 14]})
    drawn = Claim("drawn", lambda subject: state_plan(FIRST_TWO, {"t": subject.parents[0]}, subject))
    with deployment.served_by(sys.executable):
        deployment.open_register()
        _, answer = publish_with_answer(capsys)
        with closing(Project.connect(deployment.url, TOKEN, prover="remote", folder="steps")) as project:
            project.commit(table, "t")
            receipt = project.prove(table.sample(2, random_state=0), [drawn], name="two", parents=table)
    assert receipt.file.version == 11
    deployment.assert_rollback_is_refused()
    with deployment.served_by(sys.executable) as ready:
        assert ready.status_code == 200
        assert_says(capsys, ["check", "--allow", "draft", answer], 0, "It answers the question")


@pytest.mark.parametrize("deployment", ["postgresql"], indirect=True)
def test_a_cluster_files_answers_editions_and_withdrawals(deployment, capsys):
    with deployment.served_by(sys.executable):
        deployment.open_register()
        link, answer = publish_with_answer(capsys)
        assert_says(capsys, [*PUBLISH, "--edition", "Checked again"], 0, link)
        assert_says(capsys, ["check", "--allow", "draft", link], 0, "edition 2: same steps, same data.")
        assert_says(capsys, ["check", "--allow", "draft", answer], 0, "It answers the question")
        assert "1 of 1 reported" in deployment.get("/register/").text
        assert_says(capsys, ["publish", link, "--withdraw", "Wrong"], 0, "1 earlier edition and 1 answer")
        assert "0 of 1 reported" in deployment.get("/register/").text

"""People on one server commit under its setup, so their trails join."""

import os
import shutil
from contextlib import chdir, closing, contextmanager
from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.server.conftest import bearer, token
from tests.stories.register.conftest import TOKEN, member_of, running_node
from tests.stories.results.conftest import party
from tests.verification.trails.conftest import READ, have_signed, kernel, staff
from zkp_nb import cli, srs
from zkp_nb.errors import ReceiptError, SetupError
from zkp_nb.ledger.remote import RemoteLedger
from zkp_nb.notebook import session
from zkp_nb.proving import ceremony
from zkp_nb.proving.served_setups import ServedSetup, fetched_setup
from zkp_nb.verification.own_setups import is_own_setup

pytestmark = pytest.mark.slow("server")

LOANS = pd.DataFrame({"age": [17, 40, 65]})
CLEAN = f"import pandas as pd\n{READ}\npaid = staff.dropna()\npaid.to_parquet('paid.parquet')\n"
WAIT = "%zkp_track wait"


@pytest.fixture(scope="module")
def fetched(tmp_path_factory):
    """A cache with nothing but the first points of the run's setup, which is that of the servers here."""
    folder = tmp_path_factory.mktemp("fetched")
    with chdir(folder), party("operator"), running_node(folder / "node") as node:
        node.client.get("/api/v1/setup").raise_for_status()
        with pytest.MonkeyPatch.context() as patch, member_of(node, "first"):
            patch.setenv("ZKP_NB_CACHE", str(folder / "cache"))
            with closing(zkp.Project.open()) as project:
                project.commit(LOANS, "loans")
    return folder / "cache"


@pytest.fixture
def server(fetched, tmp_path, monkeypatch):
    """A server under the run's setup. The test has another cache, with a copy of that setup's first points."""
    monkeypatch.chdir(tmp_path)
    staff().to_csv("staff.csv", index=False)
    with running_node(tmp_path / "node") as node:
        node.srs_id = node.client.get("/api/v1/setup").json()["srs_id"]
        monkeypatch.setenv("ZKP_NB_CACHE", str(shutil.copytree(fetched, tmp_path / "cache")))
        yield node


@contextmanager
def project_of(server, name):
    with member_of(server, name), closing(zkp.Project.open()) as project:
        yield project


def run_script(server, name, code, prover="local"):
    Path("job.py").write_text(code)
    with member_of(server, name), pytest.MonkeyPatch.context() as patch:
        patch.setenv("ZKP_NB_PROVER", prover)
        assert cli.run(["run", "-q", "job.py"]) == 0
        session.close()


def ancestors(server, table):
    with project_of(server, "reader") as project:
        return {relative.name: relative.grade for relative in project.ancestors(table)}


@pytest.mark.parametrize(("first", "second"), [("local", "local"), ("remote", "local"), ("local", "remote")])
def test_a_table_beside_its_opening_continues_a_teammates_trail(server, first, second):
    run_script(server, "dee", CLEAN, first)
    report = "import pandas as pd\nrows = pd.read_parquet('paid.parquet')\nolder = rows[rows.age >= 40]\n"
    run_script(server, "eve", report + "older.to_parquet('older.parquet')\n", second)
    assert ancestors(server, "older") == {"paid": "proven", "staff": "committed"}
    assert srs.is_unmade()


def test_a_changed_table_is_a_new_source_and_says_why(server):
    run_script(server, "dee", CLEAN)
    changed = pd.read_parquet("paid.parquet")
    changed.assign(age=changed.age + 1).to_parquet("paid.parquet")
    cells = ["rows = pd.read_parquet('paid.parquet')", "older = rows[rows.age >= 40]", WAIT]
    with member_of(server, "eve"), kernel("%zkp_track on", *cells) as notebook:
        shown = repr(notebook.run("older.zkp.save_trail('older.html')"))
    assert "does not continue the trail of `paid`. It is not the table that its opening belongs to" in shown
    assert ancestors(server, "older") == {"rows": "committed"}


def test_an_unsigned_delivery_continues_in_the_same_ledger_and_is_not_replaced(server):
    with member_of(server, "dee"), kernel("%zkp_track on", READ, "paid = staff.dropna()") as notebook:
        notebook.run("zkp.deliver('out', paid=paid)")
    cells = ["paid = pd.read_parquet('out/paid.parquet')", "older = paid[paid.age >= 40]"]
    with member_of(server, "eve"), kernel("%zkp_track on", *cells) as notebook:
        for _ in range(2):
            notebook.run("zkp.deliver('next', paid=paid, older=older)")
        with pytest.raises(ReceiptError, match="a delivery that this project did not write"):
            zkp.deliver("out", paid=notebook.run("paid"))
    assert ancestors(server, "older") == {"paid": "proven", "staff": "committed"}
    with member_of(server, "eve"):
        assert cli.run(["check", "next"]) == 1
        assert cli.run(["check", "next", "--allow", "draft"]) == 0


def test_a_teammates_table_can_be_adopted(server):
    with project_of(server, "dee") as project:
        dataset = project.commit(LOANS, "loans")
        opening = project.opening(LOANS)
    with project_of(server, "eve") as project:
        assert project.adopt(LOANS, dataset.receipt, opening).id == dataset.id


def test_the_setup_is_nobodys_own_and_only_own_entries_are_an_own_draft(server, capsys):
    with project_of(server, "dee") as project:
        path = project.prove(LOANS, [zkp.sum("age")], name="loans").save("sum.zkp")
        assert not is_own_setup(server.srs_id)
        assert zkp.verify(path).is_own_draft
        assert cli.run(["setup", "show"]) == 0
        assert server.srs_id in capsys.readouterr().out
    with project_of(server, "eve") as project:
        project.commit(LOANS, "mine")
        assert [reservation.name for reservation in zkp.verify(path).reservations] == ["draft"]
    secret = server.node.workers.own_setup(server.srs_id).grid_files(64, 1)[0][0].with_name("trapdoor")
    files = [file for file in srs.cache_folder().rglob("*") if file.is_file()]
    assert not any(secret.read_bytes()[16:48] in file.read_bytes() for file in files)


def test_later_lanes_are_fetched_when_a_table_needs_them(server):
    assert fetched_setup(server.srs_id).held_lanes == 64
    with project_of(server, "dee") as project:
        receipt = project.prove(pd.DataFrame({"x": range(70_000)}), [zkp.sum("x")], name="large")
        assert receipt.verify().valid
    assert fetched_setup(server.srs_id).held_lanes == 128


def test_a_project_that_has_the_setup_asks_nothing_more_about_it(server, monkeypatch):
    with project_of(server, "dee") as project:
        project.commit(LOANS, "loans")
    monkeypatch.delattr(RemoteLedger, "offered_setup")
    with project_of(server, "dee") as project:
        assert project.commit(LOANS[:2], "two").record.srs_id == server.srs_id


def swap_two_points(points):
    return points[:-64] + points[-32:] + points[-64:-32]


@pytest.mark.parametrize("change", [swap_two_points, lambda points: points[:-32]], ids=["swapped", "short"])
@pytest.mark.parametrize("answer", ["first_points", "lane_points"])
def test_wrong_points_are_never_used(server, monkeypatch, answer, change):
    honest = getattr(RemoteLedger, answer)
    if answer == "first_points":
        shutil.rmtree(srs.cache_folder())
    with project_of(server, "dee") as project:
        with monkeypatch.context() as patch:
            patch.setattr(RemoteLedger, answer, lambda *question: change(honest(*question)))
            with pytest.raises(SetupError, match="sent wrong points"):
                project.commit(pd.DataFrame({"x": range(70_000)}), "large")
        assert project.ledger.size == 0
        setup = fetched_setup(server.srs_id)
        assert setup is None if answer == "first_points" else setup.held_lanes == 64


def test_a_project_keeps_the_setup_of_its_tables_until_it_is_told_otherwise(server, monkeypatch):
    def commit(frame):
        with project_of(server, "dee") as project:
            return project.commit(frame, "loans").record

    with monkeypatch.context() as patch:
        patch.setattr(server.node.watch, "newest_format", 11)
        earlier = commit(LOANS)
    assert earlier.srs_id == srs.development_id() != server.srs_id
    assert commit(LOANS) == earlier
    with project_of(server, "dee in a new folder") as project:
        assert project.commit(LOANS).record.srs_id == server.srs_id
    with monkeypatch.context() as patch:
        patch.setenv("ZKP_NB_SETUP", "server")
        moved = commit(LOANS)
    assert moved.srs_id == server.srs_id
    assert commit(LOANS) == moved
    monkeypatch.setattr(server.node.watch, "newest_format", 11)
    monkeypatch.setattr(server.node.workers, "_setup_id", None)
    assert commit(LOANS) == moved


def test_a_chosen_setup_and_a_signers_stay(server, monkeypatch):
    with party("editor"):
        zkp.create_key("editor@example.org")
    with member_of(server, "dee"):
        zkp.create_key("dee@example.org")
        statement = have_signed(staff(), "staff")
        with kernel("%zkp_track on", READ, "paid = staff.dropna()", WAIT) as notebook:
            paid = session.project().dataset(notebook.run("paid")).record
            assert paid.srs_id == session.project().ledger.dataset(statement.dataset).srs_id != server.srs_id
            assert session.project().commit(LOANS).record.srs_id == server.srs_id
    ceremony.write_new_bases(Path("chosen.bases"), "Ada", 100)
    chosen = ceremony.use("chosen.bases")
    with project_of(server, "eve") as project:
        assert project.commit(LOANS).record.srs_id == chosen


def test_a_ceremonys_points_are_served_too(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("ZKP_NB_CACHE", str(tmp_path / "operator's"))
    ceremony.write_new_bases(Path("team.bases"), "Ada", 70_000, is_narrow=True)
    srs_id = ceremony.use("team.bases")
    with (
        party("operator"),
        running_node(tmp_path / "node") as node,
        closing(RemoteLedger(node.url, TOKEN)) as ledger,
    ):
        served = ServedSetup(ledger, ledger.offered_setup().key)
        assert served.with_grid(1024, 128, None).srs_id.hex() == srs_id
        with pytest.raises(SetupError, match="server's trusted setup holds tables of"):
            served.with_grid(1024, 1024, None)


def test_points_need_the_role_and_a_bounded_range(server):
    lanes = f"/api/v1/setup/{server.srs_id}/lanes?depth=1024"
    reader = bearer(token(roles={"default": ["reader"]}))
    assert server.client.get("/api/v1/setup", headers=reader).is_success
    assert server.client.get(f"{lanes}&start=64&end=65", headers=reader).status_code == 403
    assert len(server.client.get(f"{lanes}&start=64&end=65").content) == 1024 * 32
    for refused in "&start=512&end=1024", "&start=60&end=70", "&start=100&end=130", "&start=5&end=5":
        assert server.client.get(lanes + refused).status_code == 422
    assert server.client.get(f"/api/v1/setup/{server.srs_id}/lanes?depth=7&start=0&end=1").status_code == 422
    assert server.client.get(f"/api/v1/setup/{os.urandom(32).hex()}/points").status_code == 404

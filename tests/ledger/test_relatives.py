"""A ledger says what came from what, alike in a terminal, in Python and over HTTP."""

import json
import os
from contextlib import chdir, closing
from types import SimpleNamespace

import httpx
import pandas as pd
import pytest

import zkp_nb as zkp
from tests.server.conftest import JWT_SECRET, bearer, serving, token
from tests.stories.results.conftest import party
from tests.verification.trails.conftest import READ, kernel, staff
from zkp_nb import cli
from zkp_nb.errors import LedgerError, LedgerInconsistent
from zkp_nb.formats.deliveries import DeliveryEntry
from zkp_nb.ledger import names
from zkp_nb.ledger.questions import Asker
from zkp_nb.ledger.remote import RemoteLedger
from zkp_nb.server import Settings, create_app

CELLS = [
    READ,
    "paid = staff.dropna(subset='pay')",
    "ages = staff[['team', 'age']]",
    "doubled = ages.assign(twice=ages.age * 2)",
    "other = pd.read_csv('other.csv')",
    "first = other.head(2)",
    "zkp.deliver('out', paid=paid, doubled=doubled)",
]
LONG_LIFE = 4_000_000_000


def token_of(name, **claims):
    return token(sub=name, exp=LONG_LIFE, **claims)


@pytest.fixture(scope="module")
def team(tmp_path_factory):
    """A server on which `dee` has run a notebook."""
    folder = tmp_path_factory.mktemp("team")
    settings = Settings(
        server={"data_folder": folder / "node"},
        monitoring={"prometheus_port": 0},
        secrets={"jwt_secret": JWT_SECRET},
        security={"public_reads": True},
    )
    app = create_app(settings)
    with serving(app) as url, chdir(folder):
        staff().to_csv("staff.csv", index=False)
        pd.DataFrame({"x": [1, 2, 3]}).to_csv("other.csv", index=False)
        with party("dee"), pytest.MonkeyPatch.context() as patch:
            patch.setenv("ZKP_NB_SERVER", url)
            patch.setenv("ZKP_NB_TOKEN", token_of("dee"))
            with kernel("%zkp_track on", *CELLS, "%zkp_track wait"):
                pass
        yield SimpleNamespace(url=url, node=app.state.node)


@pytest.fixture
def asker(team, tmp_path, monkeypatch):
    monkeypatch.setenv("ZKP_NB_DATA", str(tmp_path))
    monkeypatch.setenv("ZKP_NB_CACHE", str(tmp_path / "cache"))
    with closing(RemoteLedger(team.url, token_of("eve"))) as ledger:
        yield Asker(ledger)


def names_in(relatives):
    return {table.name for table in relatives}


def get(team, path, subject=None, **claims):
    headers = bearer(token_of(subject, **claims)) if subject else {}
    return httpx.get(f"{team.url}{path}", headers=headers, trust_env=False)


@pytest.mark.slow("workflows")
def test_a_teammate_learns_what_came_from_a_source_and_from_a_column(asker):
    descendants = {table.name: table for table in asker.relatives("staff", "descendants")}
    assert descendants.keys() == {"paid", "ages", "doubled"}
    assert {(table.grade, table.made.submitter) for table in descendants.values()} == {("proven", "dee")}
    assert [name for name, table in descendants.items() if not table.deliveries] == ["ages"]

    def columns(name):
        return {table.name: table.columns for table in asker.relatives("staff", "descendants", name)}

    assert columns("pay") == {"paid": ("team", "age", "pay")}  # It chooses the rows.
    assert columns("age") == {"paid": ("age",), "ages": ("age",), "doubled": ("age", "twice")}
    assert [table.name for table in asker.relatives("doubled", "ancestors")] == ["ages", "staff"]
    with pytest.raises(LedgerError, match="has no column `wage`"):
        asker.relatives("staff", "descendants", "wage")


@pytest.mark.slow("workflows")
def test_the_terminal_and_the_api_give_the_same(team, asker, monkeypatch, capsys):
    monkeypatch.setenv("ZKP_NB_SERVER", team.url)
    monkeypatch.setenv("ZKP_NB_TOKEN", token_of("eve"))
    expected = asker.relatives("staff", "descendants")
    as_json = [table.model_dump(mode="json") for table in expected]
    assert cli.run(["trace", "--from", expected.table.id[:16], "--json", "--allow", "draft"]) == 0
    assert json.loads(capsys.readouterr().out)["tables"] == as_json
    assert get(team, f"/api/v1/datasets/{expected.table.id}/relatives", "eve").json()["tables"] == as_json

    assert cli.run(["trace", "--from", "staff"]) == 1  # A teammate's setup makes a draft.
    said = capsys.readouterr()
    assert ("3 tables came from `staff`" in said.out, "--allow draft" in said.err) == (True, True)
    assert "by `dee`" in said.out
    assert cli.run(["trace", "--from", "staff", "--to", "doubled", "--allow", "draft"]) == 0
    assert cli.run(["trace", "--from", "ages", "--to", "staff", "--allow", "draft"]) == 1
    capsys.readouterr()
    assert cli.run(["log"]) == 0
    assert "dee  ■ delivered  A delivery holds" in capsys.readouterr().out


def test_pages_together_are_the_answer(team, asker):
    path = f"/api/v1/datasets/{asker.table('staff').id}/relatives?limit=1"
    page, listed = {"next": 0}, []
    while page["next"] is not None:
        page = get(team, f"{path}&start={page['next']}", "eve").json()
        assert len(page["tables"]) <= 1
        listed += [table["name"] for table in page["tables"]]
    assert listed == [table.name for table in asker.relatives("staff", "descendants")]
    assert get(team, f"{path}&size=1", "eve").json()["tables"] == []
    assert get(team, f"{path}&start=10000", "eve").status_code == 422


def test_no_name_reaches_a_reader_without_a_token(team, asker):
    source = asker.table("staff").id
    paths = [f"datasets/{source}/{end}" for end in ("relatives", "entries")]
    for path in [*paths, "entries", "entries/0", f"lineage?dataset={source}"]:
        assert '"dee"' in get(team, f"/api/v1/{path}", "eve").text  # That fills the node's cache.
        anonymous = get(team, f"/api/v1/{path}")
        assert (anonymous.status_code, '"dee"' in anonymous.text) == (200, False)


def test_another_namespace_is_told_nothing(team, asker):
    team.node.storage.directory.open("sales").close()
    stranger = {"roles": {"sales": ["reader"]}}
    assert get(team, "/api/v1/names?name=staff", "sam", **stranger).json() == {"records": []}
    path = f"/api/v1/datasets/{asker.table('staff').id}/relatives"
    assert get(team, path, "sam", **stranger).status_code == 404
    assert get(team, f"/namespaces/default{path}", "sam", **stranger).status_code == 403


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize("lie", ["unrelated table", "missing step", "delivery", "grade"])
def test_a_server_cannot_add_to_an_answer(asker, monkeypatch, lie):
    (unrelated,) = asker.relatives("other", "descendants")
    honest = RemoteLedger.relatives

    def lying(ledger, *question):
        page = honest(ledger, *question)
        ages = next(table for table in page.tables if table.name == "ages")
        delivered = next(table.deliveries for table in page.tables if table.deliveries)
        changes = {
            "unrelated table": {"tables": [unrelated], "entries": [unrelated.made.index]},
            "missing step": {"entries": [index for index in page.entries if index != ages.made.index]},
            "delivery": {"tables": [ages.model_copy(update={"deliveries": delivered})]},
            "grade": {"tables": [ages.model_copy(update={"grade": "weak", "name": "x", "rows": 1})]},
        }
        return page.model_copy(update=changes[lie])

    monkeypatch.setattr(RemoteLedger, "relatives", lying)
    if lie == "grade":
        (table,) = asker.relatives("staff", "descendants")
        assert (table.name, table.rows, table.grade) == ("ages", 48, "proven")
    else:
        with pytest.raises(LedgerInconsistent, match="do not bear its answer out"):
            asker.relatives("staff", "descendants")


def test_no_delivery_is_logged_while_a_node_could_not_read_it(team, asker, tmp_path, monkeypatch):
    monkeypatch.setattr(team.node.watch, "newest_format", 11)
    ages, size = asker.table("ages").id, asker.ledger.size
    with closing(zkp.Project.connect(team.url, token_of("eve"), folder=tmp_path / "project")) as project:
        project.workspace.recorder.log_delivery([ages])
        with pytest.raises(LedgerError, match="once every node of the cluster is upgraded"):
            project.ledger.append(DeliveryEntry.of([ages]), verifier=None)
    assert asker.ledger.size == size


def test_names_are_found_in_the_index_and_after_its_end(tmp_path, monkeypatch):
    monkeypatch.setattr(names, "_BATCH", 2)
    with closing(zkp.Project(tmp_path / "project")) as project:
        ids = [project.commit(pd.DataFrame({"x": [number]}), f"t{number % 4}").id for number in range(5)]
        asker = Asker(project.ledger)
        assert [asker.table(f"t{number}").id for number in (1, 2, 3)] == ids[1:4]
        assert asker.table("t0, version 2").id == asker.table(ids[4][:16]).id == ids[4]
        with pytest.raises(LedgerError, match=f"`t0` is ambiguous.*{ids[4][:16]}.*{ids[0][:16]}"):
            asker.table("t0")
        project.commit(pd.DataFrame({"x": [99]}), "0" * 16)
        with pytest.raises(LedgerError, match="has no table"):
            asker.table("0" * 16)


@pytest.mark.slow("workflows", cases=["filtered", "fork", "changed"])
@pytest.mark.parametrize(
    ("last_cell", "is_a_version"),
    [
        pytest.param("history = pd.concat([history, days[2]], ignore_index=True)", True, id="append"),
        pytest.param("history = pd.concat([history[history.age > 25], days[2]])", False, id="filtered"),
        pytest.param("history = pd.concat([first, days[1], days[2]], ignore_index=True)", False, id="fork"),
        pytest.param(
            "history = pd.concat([history.assign(age=history.age + 1), days[2]])", False, id="changed"
        ),
    ],
)
def test_a_name_means_the_newest_version_of_one_chain(last_cell, is_a_version, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for day in range(3):
        staff().dropna()[15 * day : 15 * day + 15].to_csv(f"{day}.csv", index=False)
    cells = [
        "history = pd.read_csv('0.csv')",
        "first = history\nsecond = pd.read_csv('1.csv')\nthird = pd.read_csv('2.csv')",
        "history = pd.concat([history, second], ignore_index=True)",
        last_cell.replace("days[1]", "second").replace("days[2]", "third"),
        "%zkp_track wait",
    ]
    with party("author"), kernel("%zkp_track on", *cells) as notebook:
        project = notebook.run("from zkp_nb.notebook import session\nsession.project()")
        if is_a_version:
            answer = project.ancestors("history")
            assert (answer.table.n_rows, len(answer)) == (45, 4)
        else:
            with pytest.raises(LedgerError, match="not versions of one table"):
                project.ancestors("history")


@pytest.mark.slow("workflows")
def test_a_daily_append_is_one_step(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    rows = staff().dropna().reset_index(drop=True)
    rows[:15].to_parquet("history.parquet")
    job = [
        "history = pd.read_parquet('history.parquet')",
        "today = pd.read_csv('today.csv')",
        "history = pd.concat([history, today], ignore_index=True)",
        "history.to_parquet('history.parquet')\n%zkp_track wait",
    ]
    for day in 1, 2:
        rows[15 * day : 15 * day + 15].to_csv("today.csv", index=False)
        with party("author"), kernel("%zkp_track on", *job):
            pass
    with party("author"), closing(zkp.Project(os.environ["ZKP_NB_PROJECT"])) as project:
        answer = project.ancestors("history")
    assert (answer.table.n_rows, sorted(table.rows for table in answer)) == (45, [15, 15, 15, 30])

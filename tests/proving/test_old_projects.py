"""A night's work does not grow with the age of its project, and old results are still found."""

import sqlite3
from contextlib import closing
from itertools import pairwise

import httpx
import pandas as pd
import pytest

import zkp_nb as zkp
from tests.server.conftest import make_proof, token
from tests.server.remote_helpers import accept, dataset
from tests.stories.register.conftest import running_node
from zkp_nb.formats.records import AssertedEntry, ProofEntry
from zkp_nb.ledger import Ledger
from zkp_nb.proving.project import Project
from zkp_nb.proving.project.outlines import Outline
from zkp_nb.proving.project.read_back import is_result_of_a_step, why_new_source
from zkp_nb.proving.project.released_tables import ReleasedTable, releases_from
from zkp_nb.proving.vault import Vault
from zkp_nb.proving.vault.step_notes import StepNote, StepNotes
from zkp_nb.table import from_frame
from zkp_nb.views.graph import graph_of
from zkp_nb.views.graph_log import logged_graph
from zkp_nb.views.notebook_now import NotebookNow

LARGE = [zkp.filter("amount >= 100")]


def sales_of(night):
    return pd.DataFrame({"shop": range(6), "amount": [50, 150 + night, 250, 70, 300 + night, 400]})


def run_night(project, sales):
    project.commit(sales, "sales")
    large = sales[sales.amount >= 100].reset_index(drop=True)
    project.prove(large, LARGE, name="large", parents=sales)
    return large


def asserted(child, *parents):
    statement = {"version": 1, "kind": "asserted", "inputs": [*parents], "outputs": [child]}
    return AssertedEntry(statement=statement, reason="by hand", code="")


@pytest.fixture
def served(tmp_path):
    with running_node(tmp_path / "node") as node:
        yield node.url


@pytest.fixture
def requests(monkeypatch):
    paths, send = [], httpx.Client.send

    def counted(client, request, **options):
        paths.append(request.url.path)
        return send(client, request, **options)

    monkeypatch.setattr(httpx.Client, "send", counted)
    return paths


@pytest.mark.slow("server")
def test_a_night_asks_the_server_little_and_no_more_as_the_project_ages(served, tmp_path, requests):
    counts = []
    for night in range(12):
        with closing(Project.connect(served, token(), folder=tmp_path / "project")) as project:
            requests.clear()
            run_night(project, sales_of(night))
            counts.append(len(requests))
    assert max(counts[1:]) == counts[1] <= 5


@pytest.mark.slow("server")
def test_a_notebooks_graph_fetches_only_its_ancestors_however_long_their_trail(served, tmp_path, monkeypatch):
    with closing(Project.connect(served, token(), folder=tmp_path / "project")) as project:
        ids = [project.commit(sales_of(night), f"night {night}").id for night in range(7)]
        for parent, child in [*pairwise(ids[:5]), (ids[0], ids[5]), (ids[4], ids[6])]:
            project.ledger.append(asserted(child, parent), verifier=None)
        monkeypatch.setattr("zkp_nb.ledger.lineage.MAX_LINEAGE", 3)
        assert {node.id for node in logged_graph(project, frames=[ids[4]]).nodes} == {*ids[:5]}
        assert graph_of(project, notebook=NotebookNow(frames={ids[4], "on-the-way-1"})).has_more


@pytest.mark.slow("server")
def test_a_changed_copy_is_explained_on_a_server_although_many_results_resemble_it(served, tmp_path):
    for night in range(3):
        with closing(Project.connect(served, token(), folder=tmp_path / "project")) as project:
            changed = run_night(project, sales_of(night)).assign(amount=[1, 2, 3, 4])
    with closing(Project.connect(served, token(), folder=tmp_path / "project")) as project:
        reason = why_new_source(project.workspace, project.commit(changed, "changed").id)
    assert "does not continue the trail of `large" in reason


def test_the_ancestry_of_a_lookup_table_leaves_out_the_joins_of_other_nights(tmp_path):
    lookup, sales, joined, copy = map(dataset, ("lookup", "sales", "joined", "copy"))
    steps = [
        asserted(joined.record.id, lookup.record.id, sales.record.id),
        asserted(copy.record.id, lookup.record.id),
    ]
    proof = make_proof(lookup.record, copy.record)
    statements = ({**proof.statement, "inputs": [table.record.id], "outputs": []} for table in (joined, copy))
    facts = [ProofEntry(statement=statement, proofs=proof.proofs, prover="test") for statement in statements]
    with Ledger.open(tmp_path / "ledger.sqlite") as ledger:
        ledger.extend([lookup, sales, joined, copy, *steps, *facts], verifier=accept)
        entries = [logged.entry for logged in ledger._ancestry([lookup.record.id]).entries]
    assert entries == [lookup, copy, steps[1], facts[1]]


def test_releases_are_found_by_their_inputs_also_those_from_before_the_index(tmp_path):
    (tmp_path / "released").mkdir()
    for night in range(3):
        released = ReleasedTable(
            name=f"totals {night}", day="", plan=None, inputs=[(f"sales{night % 2}", [])]
        )
        (tmp_path / "released" / f"{night}.json").write_text(released.model_dump_json())
    with closing(Vault.open(tmp_path / "vault.sqlite")) as vault:
        for _ in range(2):
            assert [table.name for table in releases_from(tmp_path, vault, ["sales0"])] == [
                "totals 0",
                "totals 2",
            ]


def test_a_history_has_what_a_teammate_has_just_logged(served, tmp_path):
    with (
        closing(Project.connect(served, token(), folder=tmp_path / "mine")) as mine,
        closing(Project.connect(served, token(), folder=tmp_path / "theirs")) as theirs,
    ):
        source = mine.commit(sales_of(0), "sales")
        assert source.receipt.verify().valid
        result = theirs.commit(pd.DataFrame({"total": [1]}), "total")
        statement = {"version": 1, "kind": "asserted", "inputs": [source.id], "outputs": [result.id]}
        theirs.ledger.append(AssertedEntry(statement=statement, reason="by hand", code="x"), verifier=None)
        assert [receipt.status for receipt in mine.history(source)] == ["committed", "asserted"]


@pytest.mark.slow("workflows")
def test_an_old_result_that_only_its_dates_tell_apart_continues_its_trail(tmp_path):
    def night_of(day):
        return sales_of(0).assign(day=pd.Timestamp(2027, 1, day))

    with closing(Project.open(tmp_path / "project")) as project:
        run_night(project, night_of(1)).to_csv(tmp_path / "first.csv", index=False)
        for day in range(2, 8):
            run_night(project, night_of(day))
    with closing(Project.open(tmp_path / "project")) as project:
        copy = project.commit(pd.read_csv(tmp_path / "first.csv"), "copy")
        assert is_result_of_a_step(project.workspace, copy.id)

        changed = run_night(project, night_of(8)).assign(amount=[1, 2, 3, 4])
    with closing(Project.open(tmp_path / "project")) as project:
        reason = why_new_source(project.workspace, project.commit(changed, "changed").id)
        assert "does not continue the trail of `large" in reason


def test_the_outlines_and_notes_of_a_vault_of_version_2_are_found(tmp_path):
    outlines = [Outline.of(from_frame(sales_of(night))) for night in range(12)]
    path = tmp_path / "vault.sqlite"
    with closing(Vault.open(path)) as vault:
        for number, outline in enumerate(outlines):
            outline.save(vault, f"{number:064}")
            cell_id = "first" if number % 2 else ""
            note = StepNote("sales", cell=number % 3 or None, cell_id=cell_id, time=f"{number:02}")
            StepNotes(vault).put(f"{number:064}", note)
    with closing(sqlite3.connect(path)) as database:
        terms = sorted(database.execute("SELECT * FROM search_terms"))
        database.executescript(
            "DROP TABLE search_terms; DROP INDEX openings_by_name; PRAGMA user_version = 2"
        )

    with closing(Vault.open(path)) as vault:
        found = [int(outline.dataset_id) for outline in outlines[0].lookalikes(vault)]
    assert found == [0, 11, 10, 9, 8]
    with closing(sqlite3.connect(path)) as database:
        assert sorted(database.execute("SELECT * FROM search_terms")) == terms

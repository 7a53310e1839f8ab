"""What a new user does first, with tracking on."""

import pytest

import zkp_nb as zkp
from tests.stories.register.conftest import TOKEN, running_node
from zkp_nb.errors import ProvingInterrupted
from zkp_nb.notebook import session
from zkp_nb.proving.local import LocalProver
from zkp_nb.views.cards import NOTES_TYPE, receipt_bundle
from zkp_nb.views.receiptview import receipt_view


@pytest.fixture
def tracked(notebook):
    notebook.run("import pandas as pd")
    notebook.run(
        "trips = pd.DataFrame({'minutes': range(0, 1500, 5), 'zone': list('abcdefghij') * 30, "
        "'fare': [(i * i * 37 % 1399 + 100) / 100 for i in range(300)]})"
    )
    notebook.run("%zkp_track on")
    yield notebook
    notebook.run("%zkp_track off")


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(
    "cells",
    [
        ["second = trips[trips.minutes > 101]", "second.zkp.prove()"],
        ["second = trips[trips.minutes > 101]\nsecond.zkp.prove()"],
        ["limit = 101", "first = trips[trips.minutes > limit]", "first.zkp.prove()"],
    ],
)
def test_a_frame_with_equal_rows_gets_the_receipt_of_its_own_code(tracked, cells):
    tracked.run("limit = 100")
    tracked.run("first = trips[trips.minutes > limit]")
    *_, receipt = map(tracked.run, cells)
    assert "> 101" in receipt.sentence
    assert cells[-1].split("\n")[-1].partition(".")[0] in receipt.sentence


def test_a_wait_includes_the_lines_above_it(tracked):
    status = tracked.run(
        "trips = trips[trips.minutes > 100]\nstatus = %zkp_track wait\ntrips = trips[trips.minutes > 200]\nstatus"
    )
    assert dict(status.counts) == {"committed": 1, "proven": 1}
    assert dict(tracked.run("%zkp_track wait").counts) == {"committed": 1, "proven": 2}
    assert tracked.run("trips.zkp.prove()").exact


def test_a_stopped_wait_is_one_line(tracked, monkeypatch):
    def press_stop(_):
        raise KeyboardInterrupt

    monkeypatch.setattr(session.tracking, "wait", press_stop)
    with pytest.raises(ProvingInterrupted, match="proofs go on"):
        tracked.run("%zkp_track wait")


@pytest.mark.slow("workflows")
def test_publishing_keeps_the_name_of_a_proven_frame(tracked):
    tracked.run("fares = trips[trips.minutes > 100].groupby('zone').agg(mean_fare=('fare', 'mean'))")
    tracked.run("fares.zkp.prove()")
    assert tracked.run("fares.zkp.publish('fares.csv')").published.name == "fares"
    assert [table.name for table in tracked.run("%zkp_report").audit.trace.published.values()] == ["fares"]


@pytest.fixture
def first_proof(notebook):
    notebook.run("import pandas as pd\ntrips = pd.DataFrame({'minutes': range(40)})\ntrips.zkp.commit()")
    notebook.run("long = trips[trips.minutes > 10]")
    return notebook.run("long.zkp.prove()")


def test_a_first_proof_is_a_draft_only_for_the_maker_of_its_setup(first_proof, tmp_path, monkeypatch):
    html = receipt_bundle(first_proof)["text/html"]
    for words in "proven, draft", "convinces nobody else", "until", "request_signature":
        assert words in html
    assert receipt_view(first_proof.to_bytes(), "here")["tone"] == "draft"
    monkeypatch.setenv("ZKP_NB_CACHE", str(tmp_path / "reader"))
    monkeypatch.setenv("ZKP_NB_DATA", str(tmp_path / "reader data"))
    assert receipt_view(first_proof.to_bytes(), "here")["tone"] == "untrusted"


@pytest.mark.slow("workflows")
def test_a_card_names_the_server_that_logged_it(first_proof, notebook, tmp_path):
    with running_node(tmp_path / "server") as server:
        zkp.connect(server.url, TOKEN)
        bundle = receipt_bundle(notebook.run("trips.zkp.commit()").receipt)
        assert f"Logged on {server.url}" in bundle["text/html"]
        assert bundle[NOTES_TYPE]["server"] == server.url
        assert "Logged on" not in receipt_bundle(first_proof)["text/html"]


@pytest.mark.slow("workflows")
def test_another_prover_does_not_duplicate_frames(first_proof, notebook, tmp_path, monkeypatch):
    def parents_by_name():
        nodes = session.graph().read().nodes
        names = {node.id: node.name for node in nodes}
        return sorted((node.name, *map(names.get, node.parents)) for node in nodes)

    monkeypatch.setenv("ZKP_NB_CACHE", str(tmp_path / "other setup"))
    zkp.set_prover(LocalProver())
    notebook.run("trips.zkp.commit()")
    assert parents_by_name() == [("long", "trips"), ("trips",)]
    assert notebook.run("long.zkp.prove()").file.setups != first_proof.file.setups
    assert parents_by_name() == [("long", "trips"), ("trips",)]


def test_completion_offers_no_internals():
    assert {"agree", "mean", "ZkpError"} <= {*dir(zkp)}
    assert {"Any", "import_module", "circuits"}.isdisjoint(dir(zkp))

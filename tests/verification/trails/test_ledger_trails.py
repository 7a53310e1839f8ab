"""A card reads only the entries that lead to its frame."""

from tests.notebook.conftest import notebook as notebook
from tests.verification.trails.cards_helpers import card_of
from tests.verification.trails.cards_helpers import tracked as tracked
from zkp_nb.ledger import lineage, log, remote
from zkp_nb.views.cards import dataset_bundle


def test_the_card_of_a_source_reads_none_of_the_steps_from_it(tracked, monkeypatch):
    tracked.run("%zkp_track wait")
    source = tracked.run("staff.zkp.commit()")
    parse, read = log._logged, []
    monkeypatch.setattr(log, "_logged", lambda stored: read.append(stored.index) or parse(stored))
    assert "staff.csv" in dataset_bundle(source)["text/html"]
    assert set(read) == {source.receipt.index}


def test_a_trail_that_is_listed_in_parts_as_by_a_server_gives_the_same_card(tracked, monkeypatch):
    whole = card_of(tracked, "older")[0]
    monkeypatch.setattr(lineage, "MAX_LINEAGE", 2)
    monkeypatch.setattr(log.Ledger, "_ancestry", remote.RemoteLedger._ancestry)
    assert "in 2 exact steps" in whole
    assert card_of(tracked, "older")[0] == whole

"""A listing continues past entries of a newer version."""

from __future__ import annotations

import pytest
from click.testing import CliRunner

from tests.ledger.conftest import accept, make_record
from tests.ledger.listing_helpers import NewerEntry
from zkp_nb.cli.commands import log
from zkp_nb.errors import LedgerError, StatementError
from zkp_nb.ledger import DatasetEntry, Ledger, LoggedEntry, UnreadableEntry
from zkp_nb.ledger.listing import Unreadable, listing
from zkp_nb.proving.project import Project


def test_unreadable_entries_keep_their_places(filled: Ledger) -> None:
    filled.extend(
        [NewerEntry(record=make_record("new")), DatasetEntry(record=make_record("last"))], verifier=accept
    )
    with pytest.raises(UnreadableEntry, match="upgrade zkp-nb"):
        filled.entries()

    def kind(logged: LoggedEntry) -> str:
        if logged.entry.kind == "proof":
            raise StatementError("No such statement is known.")
        return logged.entry.kind

    found = listing(filled, 1, 100, kind)
    shown = [each.index if isinstance(each, Unreadable) else each for each in found]
    assert shown == ["dataset", 2, *["dataset"] * 4, 7, "dataset"]
    assert "No such statement" in found[1].reason
    assert "novelty" in found[6].reason
    assert listing(filled, 6, 2, kind) == found[5:7]


def test_other_errors_end_a_listing(filled: Ledger) -> None:
    with pytest.raises(LedgerError, match="not in this log"):
        listing(filled, 0, 100, lambda _: filled.dataset("00" * 32))


def test_zkp_log_shows_an_unreadable_entry(project: Project) -> None:
    entries = [DatasetEntry(record=make_record("old")), NewerEntry(record=make_record("new"))]
    project.ledger.extend(entries, verifier=accept)
    shown = CliRunner().invoke(log, ["--project", str(project.folder)], catch_exceptions=False)
    newest, oldest = shown.output.splitlines()[2:]
    assert "? unreadable" in newest
    assert "`old` is committed" in oldest

"""Folders and projects as released versions left them."""

import shutil
import sqlite3
from contextlib import closing
from pathlib import Path

import zkp_nb as zkp
from zkp_nb.cli import run
from zkp_nb.ledger.endorser import _SCHEMA, BUSY_TIMEOUT, Database

HERE = Path(__file__).parent


def test_a_source_that_needs_reading_options_does_not_fail_an_audit(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("ZKP_NB_PROJECT", str(tmp_path / "project"))
    Path("sent").mkdir()
    Path("sent/t.csv").write_text("a,b\n1,2\n3,4\n4,6\n")
    file = ["sent/t.csv", "--skip-footer", "1"]
    assert run(["prove", *file, "--claim", 'sum("a")', "--out", "sent/t.zkp"]) == 0
    assert run(["open", *file, "--out", "sent/t.opening"]) == 0
    audit = zkp.audit("sent", {"allow": {"untrusted_setup": True}})
    assert (audit.status, audit.failures) == ("unconfirmed", ())
    assert "DIFFERS from the source" in str(audit)


def test_the_store_of_signatures_is_migrated(tmp_path):
    path = Path(shutil.copy(HERE / "endorsed" / "endorsements.db", tmp_path))

    def rows(table):
        with closing(sqlite3.connect(path)) as connection:
            return connection.execute(f"SELECT * FROM {table}").fetchall()

    signatures = rows("signatures")
    with closing(Database(path, _SCHEMA, BUSY_TIMEOUT)) as database, database.reading():
        pass
    assert len(signatures) == 2
    assert (rows("signatures"), rows("table_signatures")) == (signatures, [])

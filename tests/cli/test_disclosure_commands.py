"""What the commands disclose: `zkp prove` without code, `zkp run`, and `zkp reveal`."""

from __future__ import annotations

import sqlite3
import subprocess
import sys
from contextlib import closing

import pandas as pd
import pytest

from zkp_nb.cli import run
from zkp_nb.errors import ZkpError
from zkp_nb.proving import claims
from zkp_nb.proving.disclosure.source import masked_reason, shape
from zkp_nb.proving.project import Project
from zkp_nb.proving.vault import Vault

SCRIPT = """
import hashlib
import pandas as pd

def only(frame, who):
    return frame[frame.name == who]

src = pd.read_csv("src.csv")
for name in src.name[7:8]:
    one = src[src.name == name]
two = only(src, src.name[9])
written = only(src, "Person-02")
keyed = src[["name"]].map(lambda s: hashlib.sha1(("PEPPER" + s).encode()).hexdigest())
keyed.to_csv("keyed.csv", index=False)
one.to_csv("one.csv")
two.to_csv("two.csv")
written.to_csv("written.csv")
"""


@pytest.fixture
def src(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("ZKP_NB_PROJECT", str(tmp_path / "project"))
    frame = pd.DataFrame(
        {"name": [f"Person-{i:02}" for i in range(21)], "dx": ["flu", "cold"] * 10 + ["rare"]}
    )
    frame.to_csv("src.csv", index=False)
    return frame


def test_a_dry_run_without_code(src, capsys):
    pd.get_dummies(src, columns=["dx"]).to_csv("out.csv", index=False)
    assert run(["prove", "out.csv", "--from", "src.csv", "--dry-run", "--quiet"]) == 0
    shown = capsys.readouterr().out
    assert "dx_flu (bool), `hidden 1` (bool)" in shown
    assert "steps plan" in " ".join(shown.split())
    assert "out: constants" not in shown
    assert "rare" not in shown
    with closing(Project.open()) as project:
        assert project.ledger.size == 0
        assert not [*project.folder.glob("dry-run*")]


def test_a_script_and_its_revealed_source(src, capsys, tmp_path, monkeypatch):
    monkeypatch.setenv("ZKP_NB_PUBLISH", "people")
    (tmp_path / "script.py").write_text(SCRIPT)
    subprocess.run([sys.executable, "-m", "zkp_nb.cli", "run", "script.py"], capture_output=True, check=False)
    with closing(Project.open()) as project:
        receipts = [project.receipt(line.index) for line in project.log(100)]
    log = b"".join(each.to_bytes() for each in receipts).decode()
    assert "Person-02" in log
    assert log.count("rows-of") >= 2
    assert not [each for each in ("Person-07", "Person-09", "PEPPER") if each in log]
    (asserted,) = [each for each in receipts if each.status == "asserted"]
    asserted.save("step.zkp")
    assert run(["reveal", "step.zkp", "--out", "step.source"]) == 0
    assert run(["reveal", "step.zkp", "--check", "step.source", "--project", "nowhere"]) == 0
    assert capsys.readouterr().out.count("'PEPPER' + s") == 2
    forged = tmp_path / "step.source"
    forged.write_text(forged.read_text().replace("PEPPER", "SALT"))
    assert run(["reveal", "step.zkp", "--check", "step.source"]) == 1


def test_nothing_passes_the_gate_undecided(src):
    with closing(Project.open()) as project:
        parent, child = project.commit(src), project.commit(src[:1])
        statement = claims.filter("name == 'Person-00'").state(
            project.workspace.bind_with_parents(child.id, [parent.id], None)
        )
        with pytest.raises(ZkpError, match="without a check of what it discloses"):
            project._recorder.prove(statement, None)
        assert project.ledger.size == 2


@pytest.mark.parametrize(
    ("code", "expected"),
    [
        ("a = b[b['x'] > 5.5]  # Ann", "a = b[b['x'] > ...]"),
        ("a = f'Ann {b:>7}' + b.Ann + f(Ann=b'k')", "a = f'...{b}' + b._ + f(_=...)"),
        ("q('SELECT x FROM Ann WHERE x = \\'Ann\\' -- 7')", "q('SELECT x FROM ... WHERE x = ... -- ...')"),
        ("if x is 'Ann' 7 !", "if x is ... ... !"),
    ],
)
def test_shapes(code, expected):
    assert shape(code, {"x"}.__contains__, {"Ann"}.__contains__) == expected


def test_reasons():
    reason = "Column 'x' doesn't hold 'Ann' or 987,654, of 12."
    assert (
        masked_reason(reason, {"Ann", "987654"}.__contains__) == "Column 'x' doesn't hold ... or ..., of 12."
    )


def test_a_vault_of_version_1_is_migrated(tmp_path):
    with closing(sqlite3.connect(tmp_path / "vault.sqlite")) as old, old:
        old.executescript("""
            PRAGMA application_id = 0x7A6B7076; PRAGMA user_version = 1;
            CREATE TABLE openings (dataset TEXT PRIMARY KEY, seed BLOB NOT NULL, digest BLOB NOT NULL,
                                   name TEXT NOT NULL, path TEXT, added TEXT NOT NULL);
            CREATE INDEX openings_by_digest ON openings (digest);
            CREATE TABLE parents (dataset TEXT NOT NULL, place INTEGER NOT NULL, parent TEXT NOT NULL,
                                  PRIMARY KEY (dataset, place));
            INSERT INTO openings VALUES ('a', zeroblob(32), x'01', 'loans', NULL, '2026-01-01');
        """)
    with closing(Vault.open(tmp_path / "vault.sqlite")) as vault:
        assert (vault.opening("a"), vault.datasets_of(b"\x01")) == (bytes(32), ["a"])
        vault.put_source("hash", "a", b"salt", "code")
        assert vault.source("hash") == (b"salt", "code")
        vault.forget("a")
        assert vault.source("hash") is None

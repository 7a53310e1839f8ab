"""The tutorial in examples/monthly-delivery, on the real flights."""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.stories.results.conftest import party
from zkp_nb.cli import run

pytestmark = pytest.mark.slow("workflows")

EXAMPLE = Path(__file__).parents[2] / "examples" / "monthly-delivery"


@pytest.fixture(autouse=True)
def copy(tmp_path, monkeypatch):
    monkeypatch.chdir(shutil.copytree(EXAMPLE, tmp_path / "work"))


def python(*words):
    done = subprocess.run([sys.executable, *words], capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def test_a_reader_confirms_february_by_the_steps_of_january():
    with party("editor"):
        editor = zkp.create_key("editor@example.org")
    for month in ("1", "2"):
        with party("author"):
            python("monthly.py", "request", month)
        with party("editor"):
            compare = ["--compare", f"data/2013-0{month}/departures.csv"]
            assert run(["sign", "departures.request", *compare, "--statement", "Compared", "--yes"]) == 0
        with party("author"):
            assert run(["adopt", "departures.signed"]) == 0
            python("monthly.py", "deliver", month)
    with party("reader"):
        steps = zkp.check_result("out/2013-01", signers=editor).to_json()["trail"]["steps_id"]
        assert run(["check", "out/2013-02", "--signer", editor, "--steps", steps]) == 0


def test_its_test_passes_with_coverage():
    pytest.importorskip("coverage")
    python("-m", "coverage", "run", "--include=preparing.py", "-m", "pytest", "test_preparing.py")
    assert "100%" in python("-m", "coverage", "report")

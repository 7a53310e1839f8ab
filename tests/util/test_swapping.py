"""Deliveries and sites change their folders in one step, whoever else writes, and whatever the folder allows."""

import json
import subprocess
import sys
from pathlib import Path

import pytest

from zkp_nb.util import swapping
from zkp_nb.util.swapping import change_files

pytestmark = pytest.mark.skipif(sys.platform != "linux", reason="it needs Linux")

# Without these capabilities, root obeys permissions after the next exec.
AS_ORDINARY_USER = """
import ctypes, os, sys
for capability in (1, 2, 3):
    ctypes.CDLL(None).prctl(24, capability, 0, 0, 0)
os.execv(sys.executable, [sys.executable, "-c", sys.argv[1]])
"""
LOCKED_FOLDERS = """
from pathlib import Path
from zkp_nb.util.swapping import change_files

def attempt(folder, changes):
    try:
        change_files(Path(folder), changes, Path("project"))
        print("written")
    except OSError as error:
        print(error.strerror)

attempt("january", {"data": b"new"})
attempt("february", {"data": b"new"})
attempt("share/ann", {"data": b"first", "gone": b"first"})
attempt("share/ann", {"data": b"second", "gone": None})
attempt("site", {"page": b"new"})
"""


def texts(folder):
    return {
        path.relative_to(folder).as_posix(): path.read_text() for path in folder.rglob("*") if path.is_file()
    }


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize("how", ["exchange", "two renames", "in place"])
@pytest.mark.parametrize("n_rounds", [10, pytest.param(200, marks=pytest.mark.slow("workflows"))])
def test_four_writers_lose_nothing_although_some_are_killed(tmp_path, how, n_rounds):
    script = Path(__file__).with_name("crowded_writers.py")
    done = subprocess.run(
        [sys.executable, script, how, str(n_rounds)], cwd=tmp_path, capture_output=True, check=False
    )
    assert done.stderr == b""
    outcome = json.loads(done.stdout)
    assert outcome.pop("kills") > n_rounds / 2
    assert outcome == {"faults": [], "leftovers": [], "neighbour": "Not ours."}


def test_permissions_are_obeyed_and_block_no_later_update(tmp_path):
    for folder in ("january", "share/ann", "site/archive"):
        (tmp_path / folder).mkdir(parents=True)
    for file in ("january/data", "site/archive/page"):
        (tmp_path / file).write_text("old")
    for folder in ("january", "share", "site/archive"):
        (tmp_path / folder).chmod(0o555)
    command = [sys.executable, "-c", AS_ORDINARY_USER, LOCKED_FOLDERS]
    printed = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=True).stdout
    assert printed.splitlines() == ["The folder is read-only", *["written"] * 4]
    assert texts(tmp_path) == {
        "january/data": "old",
        "february/data": "new",
        "share/ann/data": "second",
        "site/archive/page": "old",
        "site/page": "new",
    }


def test_a_file_that_is_saved_during_an_update_stays(tmp_path, monkeypatch):
    folder = tmp_path / "out"
    change_files(folder, {"data": b"old", "README.md": b"draft"}, tmp_path / "project")
    put_in_place = swapping._put_in_place

    def save_first(*arguments):
        (folder / "saved").write_text("final")
        (folder / "saved").replace(folder / "README.md")
        (folder / "notes.md").write_text("new")
        put_in_place(*arguments)

    monkeypatch.setattr(swapping, "_put_in_place", save_first)
    change_files(folder, {"data": b"new"}, tmp_path / "project")
    assert texts(folder) == {"data": "new", "README.md": "final", "notes.md": "new"}


def test_a_received_list_of_changes_deletes_nothing_outside_its_folder(tmp_path):
    (tmp_path / "out/.zkp-update/complete").mkdir(parents=True)
    (tmp_path / "out/.zkp-update/changed.json").write_text('["../thesis.md"]')
    (tmp_path / "thesis.md").write_text("mine")
    with pytest.raises(OSError, match="outside the folder"):
        change_files(tmp_path / "out", {"data": b"new"}, tmp_path / "project")
    assert (tmp_path / "thesis.md").read_text() == "mine"

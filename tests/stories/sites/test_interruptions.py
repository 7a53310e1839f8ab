"""An update that is killed or fails leaves the site as it was, or whole."""

import json
import os
import random
import resource
import signal
import subprocess
import sys
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.stories.results.conftest import party
from tests.stories.sites.conftest import files_of, go_back
from zkp_nb.errors import LedgerError, ReceiptError
from zkp_nb.stories.result_files import page_beside, replacing_result
from zkp_nb.util import swapping

SITE = Path("host/news")

KILLED_UPDATES = """
import errno, json, os, random, shutil, signal, sys
from pathlib import Path
from zkp_nb.util import swapping

can_exchange = sys.argv[1] == "exchange"
if not can_exchange:
    swapping._exchange = lambda *_: False
if sys.argv[1] == "no renames":
    def refuse(*_):
        raise OSError(errno.EXDEV, "as for a lower layer of overlayfs")
    swapping._put_in_place = refuse
old = {f"story{number}/{name}": f"old {name}".encode() for number in range(3) for name in ("page", "result")}
changes = {"story0/page": b"new", "story0/result": None, "story3/page": b"added"}
folder, private = Path("site/register"), Path("private")

def content():
    current = swapping.current_folder(folder)
    files = {path.relative_to(current).as_posix(): path for path in current.rglob("*") if path.is_file()}
    return {name: path.read_text() for name, path in files.items() if not name.startswith(".zkp-update/")}

def update(last_event):
    events = 0
    def count(event, _):
        nonlocal events
        events += event.startswith(("open", "os.", "shutil.", "ctypes."))
        if events == last_event:
            events += 1
            os.kill(os.getpid(), signal.SIGKILL)
    sys.addaudithook(count)
    swapping.change_files(folder, changes, private)
    os._exit(0)

outcomes = []
for last_event in range(1, 1000):
    shutil.rmtree("site", ignore_errors=True)
    swapping.change_files(folder, old, private)
    if not (child := os.fork()):
        update(last_event)
    is_killed = os.waitpid(child, 0)[1] != 0
    outcome = {"left": content(), "served": os.listdir("site")}
    swapping.change_files(folder, changes, private)
    outcomes.append(outcome | {"repeated": content(), "tidy": os.listdir("site") + [*map(str, folder.glob(".*"))]})
    if not is_killed:
        break
print(json.dumps(outcomes))
"""


@pytest.mark.slow("methods")
@pytest.mark.parametrize("how", ["exchange", "two renames", "no renames"])
def test_a_kill_at_any_step_leaves_all_old_files_or_all_new_ones(tmp_path, how):
    printed = subprocess.run(
        [sys.executable, "-c", KILLED_UPDATES, how], cwd=tmp_path, capture_output=True, check=True
    )
    outcomes = json.loads(printed.stdout)
    old = {f"story{number}/{name}": f"old {name}" for number in range(3) for name in ("page", "result")}
    new = old | {"story0/page": "new", "story3/page": "added"}
    del new["story0/result"]
    left = [outcome["left"] for outcome in outcomes]
    assert left.count(old) > 30
    assert left.count(new) > 5
    assert left.count(old) + left.count(new) == len(left)
    assert all((outcome["repeated"], outcome["tidy"]) == (new, ["register"]) for outcome in outcomes)
    if how == "exchange":
        assert all(outcome["served"] == ["register"] for outcome in outcomes)


KILLED_WITHDRAWAL = """
import os, signal, sys
from pathlib import Path
from zkp_nb.stories.publication.withdrawing import withdraw_publication

events = 0
def count(event, arguments):
    global events
    events += event in ("os.link", "os.rename", "os.remove", "os.mkdir", "os.rmdir")
    if events == int(sys.argv[1]):
        events += 1
        os.kill(os.getpid(), signal.SIGKILL)
sys.addaudithook(count)
withdraw_publication("pay.ipynb", "Wrong", Path("author project").absolute())
"""


@pytest.mark.slow("methods")
def test_a_withdrawal_that_is_killed_loses_nothing(story):
    before = files_of(SITE)
    states = set()
    for last_event in [*random.Random(130).sample(range(1, 130), 14), 10_000]:
        go_back(story, "corrected")
        with party("author"):
            done = subprocess.run([sys.executable, "-c", KILLED_WITHDRAWAL, str(last_event)], check=False)
            assert done.returncode in (0, -signal.SIGKILL)
            after = files_of(SITE)
            is_unchanged = after == before
            assert is_unchanged or after.keys() == {name for name in before if not name.endswith(".result")}
            assert ("was already" in zkp.withdraw_story("pay.ipynb", "Wrong")) != is_unchanged
        states.add((done.returncode, is_unchanged))
    assert states == {(-signal.SIGKILL, True), (-signal.SIGKILL, False), (0, False)}


@pytest.fixture
def small_disk():
    """A limit on the size of files stands for a disk that is nearly full."""
    limits = resource.getrlimit(resource.RLIMIT_FSIZE)

    class Limit:
        def __enter__(self):
            resource.setrlimit(resource.RLIMIT_FSIZE, (2_000, limits[1]))

        def __exit__(self, *_):
            resource.setrlimit(resource.RLIMIT_FSIZE, limits)

    return Limit()


@pytest.mark.slow("methods")
def test_a_full_disk_leaves_the_site_as_it_was(story, small_disk):
    before = files_of(SITE)
    with party("author"), pytest.raises(LedgerError, match="is as it was"), small_disk:
        zkp.withdraw_story("pay.ipynb", "Wrong")
    assert files_of(SITE) == before


def test_a_result_is_never_replaced_without_its_page(tmp_path, small_disk):
    target = tmp_path / "pay.result"
    target.write_text("old result")
    page_beside(target).write_text("old page")
    with (
        pytest.raises(ReceiptError, match="an earlier result stays"),
        small_disk,
        replacing_result(target, b"new") as new,
    ):
        page_beside(new).write_bytes(bytes(5_000))
    assert files_of(tmp_path) == {"pay.result": b"old result", "pay.result.html": b"old page"}
    with replacing_result(target, b"new"):
        pass
    assert files_of(tmp_path) == {"pay.result": b"new"}


def test_an_update_writes_through_no_link(tmp_path):
    (tmp_path / "site/register").mkdir(parents=True)
    (tmp_path / "private").mkdir()
    os.symlink(tmp_path / "private", tmp_path / "site/register/story")
    with pytest.raises(OSError, match="symbolic link"):
        swapping.change_files(tmp_path / "site/register", {"story/page": b"new"}, tmp_path / "work")
    assert files_of(tmp_path / "private") == {}

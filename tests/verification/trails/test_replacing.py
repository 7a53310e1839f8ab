"""`zkp.deliver` deletes nothing that cannot be made again."""

import shutil
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest

import zkp_nb as zkp
from tests.stories.results.conftest import party
from tests.verification.trails.conftest import READ, check, kernel
from tests.verification.trails.deliveries_helpers import TRACK
from zkp_nb.notebook import session
from zkp_nb.notebook.card_actions import offer_delivery
from zkp_nb.signing.encryption import identity_path


def contents(folder):
    return {path.name: path.read_bytes() for path in Path(folder).iterdir()}


def test_a_received_delivery_is_never_replaced(delivered):
    before = contents("clean")
    shutil.copytree("clean", "copy")
    cells = [TRACK, 'paid = pd.read_parquet("copy/paid.parquet")']
    with party("colleague"), kernel(*cells) as notebook:
        zkp.create_key("colleague@example.org")
        with pytest.raises(zkp.ZkpError, match="this project did not write"):
            notebook.run('zkp.deliver("clean", paid=paid)')
        notebook.run('zkp.deliver("onward", paid=paid)')
        assert "That replaced `paid.parquet`" in repr(notebook.run('zkp.deliver("onward", paid=paid)'))
    assert contents("clean") == before
    # It holds the author's own frame, but the colleague's stretch.
    with kernel(TRACK, READ) as notebook, pytest.raises(zkp.ZkpError, match="this project did not write"):
        notebook.run('zkp.deliver("onward", staff=staff)')


def test_another_project_of_the_author_does_not_replace_a_delivery(delivered, monkeypatch):
    monkeypatch.setenv("ZKP_NB_PROJECT", str(Path("second").absolute()))
    with kernel(READ) as notebook, pytest.raises(zkp.ZkpError, match="this project did not write"):
        notebook.run('zkp.deliver("clean", staff=staff)')


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(
    "cells",
    [
        [TRACK, 'back = pd.read_parquet(sorted(Path("clean").glob("*.parquet"))[0])'],
        ['folder = Path("clean")', 'back = pd.read_parquet(folder / "paid.parquet")'],
        ["import polars as pl", 'query = pl.scan_parquet("clean/*.parquet")'],
    ],
    ids=["tracked", "untracked", "pattern"],
)
def test_a_file_that_the_notebook_reads_stays(delivered, cells):
    before = contents("clean")
    with kernel("from pathlib import Path", *cells, READ, "paid = staff.dropna()") as notebook:
        for frames in ("paid=staff", "staff=staff"):
            with pytest.raises(zkp.ZkpError, match=r"Your code reads `paid\.parquet` in clean"):
                notebook.run(f'zkp.deliver("clean", {frames})')
        assert contents("clean") == before
        notebook.run('zkp.deliver("clean", paid=paid)')  # The same file again loses nothing.


@pytest.mark.slow("workflows")
def test_the_author_is_told_what_was_replaced(delivered):
    with kernel(TRACK, READ, "paid = staff.dropna()") as notebook:
        shown = repr(notebook.run('zkp.deliver("out", X_train=paid)'))
    assert (
        "That replaced `X_train.parquet`, and deleted `y_train.parquet`, `X_test.parquet` and `y_test"
        in shown
    )
    assert check("out", delivered.editor).status == "confirmed"


def test_a_card_offers_a_folder_that_loses_no_frame(delivered):
    shutil.copytree("clean", "delivery")
    with kernel(TRACK, READ, "paid = staff.dropna()", "%zkp_track wait") as notebook:
        frames = {name: notebook.shell.user_ns[name] for name in ("staff", "paid")}
        offered = {
            name: offer_delivery(session.project().dataset(frame).id).folder for name, frame in frames.items()
        }
    assert offered == {"staff": "delivery-2", "paid": "delivery"}


def test_backups_that_are_written_at_once_are_whole(signed):
    with party("editor"):
        key = zkp.encryption_key()
    targets = ["desk.age", "desk.age", "home.age", "office.age"]
    with ThreadPoolExecutor(4) as pool:
        backups = list(pool.map(lambda target: zkp.write_backup(target, to=key, replace=True), targets))
    with party("editor"):
        identity = identity_path()
    for number, backup in enumerate(backups):
        assert zkp.restore_backup(backup, identity=identity, project=f"restored{number}").key == signed.author
    assert not list(Path().glob(".*.tmp"))

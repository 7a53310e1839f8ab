"""The drill must fail when it should. `.ci/jobs/regions` runs one that passes."""

from __future__ import annotations

import sqlite3
from collections.abc import Callable
from contextlib import closing
from pathlib import Path

import pytest

from tests.server.conftest import serving, token
from zkp_nb.errors import ZkpError
from zkp_nb.server import Settings, create_app
from zkp_nb.server.deploy.drill import clients as drill_clients
from zkp_nb.server.deploy.drill import region


@pytest.fixture(autouse=True)
def _short_pauses(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(drill_clients, "_PAUSE_SECONDS", 0.05)


def test_a_lost_entry_is_counted(settings: Callable[..., Settings], tmp_path: Path) -> None:
    with serving(create_app(settings())) as url, closing(drill_clients.Clients([url], token())) as clients:
        clients.await_writes()
        assert clients.count_lost() == 0
        with closing(sqlite3.connect(tmp_path / "node/ledger.sqlite")) as database, database:
            for table in ("leaves", "records"):
                column = "leaf" if table == "leaves" else "record"
                database.execute(
                    f"UPDATE {table} SET {column} = (SELECT {column} FROM {table} WHERE idx = 0) WHERE idx = 1"
                )
        assert clients.count_lost() == 2  # one is gone, and one is there twice


def test_nothing_is_stopped_while_a_node_is_missing(served: str, tmp_path: Path) -> None:
    command = f"touch {tmp_path / 'ran'}"
    with pytest.raises(ZkpError, match="needs 3 running nodes, and found 1"):
        region.drill_region([served], token(), take_out=command, bring_back=command, seconds=0, say=print)
    assert not (tmp_path / "ran").exists()


@pytest.mark.parametrize(("take_out", "error"), [("exit 3", "exit code 3"), ("true", "no region is out")])
def test_the_region_is_brought_back_after_a_failure(
    served: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, take_out: str, error: str
) -> None:
    monkeypatch.setattr(region, "_LEAST_NODES", 1)
    monkeypatch.setattr(region, "_CHANGE_SECONDS", 0)
    bring_back = f"touch {tmp_path / 'back'}"
    with pytest.raises(ZkpError, match=error):
        region.drill_region([served], token(), take_out=take_out, bring_back=bring_back, seconds=0, say=print)
    assert (tmp_path / "back").exists()

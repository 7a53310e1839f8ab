"""A client writes no statement that its server could not read."""

from contextlib import closing

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.server.conftest import serving, token
from zkp_nb.circuits.plans import shortcuts
from zkp_nb.ledger.http import Http
from zkp_nb.proving.project import Project
from zkp_nb.server import create_app


@pytest.mark.slow("server", cases=["remote-True", "remote-False"])
@pytest.mark.parametrize("is_older", [False, True])
@pytest.mark.parametrize("prover", ["local", "remote"])
def test_a_shortcut_is_taken_only_if_the_server_reads_it(settings, tmp_path, monkeypatch, prover, is_older):
    def as_released(self, *arguments, _json=Http.json, **options):
        return {
            key: value for key, value in _json(self, *arguments, **options).items() if key != "newest_format"
        }

    monkeypatch.setattr(shortcuts, "MIN_ROWS", 2)
    if is_older:
        monkeypatch.setattr(Http, "json", as_released)
    table = pd.DataFrame({"x": [1, 2, 4]})
    with (
        serving(create_app(settings())) as url,
        closing(Project.connect(url, token(), prover=prover, folder=tmp_path / "project")) as project,
    ):
        project.commit(table, "t")
        receipt = project.prove(table / 3, [zkp.query("SELECT x / 3 AS x FROM t", t=table)], name="thirds")
    assert receipt.verify().ok
    assert receipt.file.version == (6 if is_older else 10)

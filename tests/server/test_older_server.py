"""A client writes no statement that its server could not read."""

from contextlib import closing

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.server.conftest import serving, token
from tests.statements.plans.test_shuffles import FIRST_TWO
from zkp_nb.circuits.plans import shortcuts
from zkp_nb.ledger.http import Http
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.project import Project
from zkp_nb.proving.statements.plans.statement import state_plan
from zkp_nb.server import create_app


def as_released(self, *arguments, _json=Http.json, **options):
    return {key: value for key, value in _json(self, *arguments, **options).items() if key != "newest_format"}


@pytest.mark.slow("server", cases=["remote-True", "remote-False"])
@pytest.mark.parametrize("is_older", [False, True])
@pytest.mark.parametrize("prover", ["local", "remote"])
def test_a_shortcut_is_taken_only_if_the_server_reads_it(settings, tmp_path, monkeypatch, prover, is_older):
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


@pytest.mark.slow("server", cases=["True"])
@pytest.mark.parametrize("is_older", [False, True])
def test_a_shuffle_is_summed_only_if_the_server_reads_that(settings, tmp_path, monkeypatch, is_older):
    if is_older:
        monkeypatch.setattr(Http, "json", as_released)
    table = pd.DataFrame({"x": [10, 11, 12, 13, 14]})
    with (
        serving(create_app(settings())) as url,
        closing(Project.connect(url, token(), prover="remote", folder=tmp_path / "project")) as project,
    ):
        project.commit(table, "t")
        drawn = Claim("drawn", lambda subject: state_plan(FIRST_TWO, {"t": subject.parents[0]}, subject))
        receipt = project.prove(table.sample(2, random_state=0), [drawn], name="two", parents=table)
    assert receipt.verify().exact
    assert receipt.file.version == (6 if is_older else 11)

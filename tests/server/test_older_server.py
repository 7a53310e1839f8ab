"""A client writes no statement that its server could not read."""

from contextlib import closing

import pandas as pd
import pytest

from tests.circuits.statements.plans.building import S, T, select
from tests.circuits.statements.plans.lean.helpers import deduplicated
from tests.circuits.statements.plans.shuffles_helpers import FIRST_TWO
from tests.server.conftest import serving, token
from zkp_nb.errors import LedgerError, StatementError
from zkp_nb.formats.plan.expressions import call
from zkp_nb.ledger.http import Http
from zkp_nb.proving.claim import Claim
from zkp_nb.proving.project import Project
from zkp_nb.proving.statements.plans.statement import state_plan
from zkp_nb.server import create_app


def state_newest_format(monkeypatch, version):
    """Changes what the server says that it reads."""
    read_json = Http.json

    def changed_json(self, *arguments, **options):
        document = read_json(self, *arguments, **options)
        return document | {"newest_format": version} if "newest_format" in document else document

    monkeypatch.setattr(Http, "json", changed_json)


def prove_through(url, folder, plan, table, output):
    claim = Claim("drawn", lambda subject: state_plan(plan, {"t": subject.parents[0]}, subject))
    with closing(Project.connect(url, token(), prover="remote", folder=folder)) as project:
        project.commit(table, "t")
        return project.prove(output, [claim], name="output", parents=table)


@pytest.mark.slow("server", cases=["10-6"])
@pytest.mark.parametrize(("newest", "written"), [(10, 6), (11, 11)])
def test_a_shuffle_is_summed_only_if_the_server_reads_that(settings, tmp_path, monkeypatch, newest, written):
    state_newest_format(monkeypatch, newest)
    table = pd.DataFrame({"x": [10, 11, 12, 13, 14]})
    with serving(create_app(settings())) as url:
        receipt = prove_through(url, tmp_path / "project", FIRST_TWO, table, table.sample(2, random_state=0))
    assert receipt.verify().exact
    assert receipt.file.version == written


@pytest.mark.slow("server")
@pytest.mark.parametrize(("newest", "written"), [(11, 6), (12, 12)])
def test_a_large_step_is_lean_only_if_the_server_reads_that(settings, tmp_path, monkeypatch, newest, written):
    state_newest_format(monkeypatch, newest)
    table = pd.DataFrame({"x": range(5000), "k": [row * row % 701 for row in range(5000)]})
    with serving(create_app(settings())) as url:
        output = table.drop_duplicates("k")[["x"]]
        receipt = prove_through(url, tmp_path / "project", deduplicated(), table, output)
    assert receipt.verify().exact
    assert receipt.file.version == written


@pytest.mark.slow("server")
def test_a_step_without_an_earlier_form_names_the_server_as_the_cause(settings, tmp_path, monkeypatch):
    state_newest_format(monkeypatch, 10)
    table = pd.DataFrame({"s": pd.Series([4, "n/a"], dtype=object)})
    plan, output = select(T, n=call("number_of", S)), pd.DataFrame({"n": pd.array([4, None], "Int64")})
    with serving(create_app(settings())) as url, pytest.raises(StatementError, match="Upgrade the server"):
        prove_through(url, tmp_path / "project", plan, table, output)


@pytest.mark.slow("server")
def test_a_server_that_states_no_format_is_refused(settings, tmp_path, monkeypatch):
    state_newest_format(monkeypatch, None)
    with serving(create_app(settings())) as url, pytest.raises(LedgerError, match="older than"):
        Project.connect(url, token(), folder=tmp_path / "project")


def test_ancestors_are_read_from_a_server_that_cannot_leave_out_descendants(settings, tmp_path, monkeypatch):
    state_newest_format(monkeypatch, 11)
    app = create_app(settings())
    queries = []

    @app.middleware("http")
    async def note_query(request, respond):
        if request.url.path == "/api/v1/lineage":
            queries.append(set(request.query_params))
        return await respond(request)

    with serving(app) as url, closing(Project.connect(url, token(), folder=tmp_path / "project")) as project:
        source = project.commit(pd.DataFrame({"x": [1, 2]}), "t")
        assert project.ledger.lineage([source.id], with_descendants=False).entries
    assert queries == [{"dataset"}]

"""A server with its default limits takes the largest plans."""

from contextlib import closing

import pytest

from tests.circuits.statements.plans import large
from tests.server.conftest import serving, token
from zkp_nb.formats.plan.sharing import MAX_DEPTH
from zkp_nb.proving.project import Project
from zkp_nb.server import create_app

pytestmark = pytest.mark.slow("server")


@pytest.mark.parametrize("prover", ["local", "remote"])
def test_a_plan_beyond_a_leaf_is_logged_and_read_back(settings, tmp_path, prover):
    with (
        serving(create_app(settings())) as url,
        closing(Project.connect(url, token(), prover=prover, folder=tmp_path / "project")) as project,
    ):
        receipts = [large.prove(project, plan) for plan in (large.wide(1040), large.deep(MAX_DEPTH))]
        assert [line.status for line in project.log()].count("proven") == 2
    assert len(receipts[0].to_bytes()) > 1_000_000
    assert all(receipt.verify().ok for receipt in receipts)

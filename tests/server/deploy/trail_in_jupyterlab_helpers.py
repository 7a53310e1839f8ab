"""What test_trail_in_jupyterlab.py shares with other tests."""

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.journeys.extension.conftest import PYTHON, started_jupyter
from tests.journeys.extension.conftest import dark as dark
from tests.journeys.extension.conftest import page as page
from tests.journeys.extension.conftest import shot as shot
from tests.server.deploy.cluster import lasting_token
from tests.stories.results.conftest import party
from tests.views.page.conftest import page_file as page_file

CUSTOMERS = pd.DataFrame(
    {
        "number": range(7001, 7301),
        "plan": [("basic", "plus", "team")[row * row % 7 % 3] for row in range(300)],
        "age": [16 + row * 7 % 60 for row in range(300)],
        "spend": [None if row % 23 == 3 else 120 + row * 37 % 900 for row in range(300)],
        "calls": [row * 5 % 13 for row in range(300)],
    }
)


@pytest.fixture
def jupyter(cluster, tmp_path, monkeypatch):
    """The author's JupyterLab, whose kernels prove on the cluster."""
    monkeypatch.chdir(tmp_path)
    with party("author"), pytest.MonkeyPatch.context() as patch:
        zkp.create_key("author@example.org")
        patch.setenv("ZKP_NB_SERVER", cluster.url)
        patch.setenv("ZKP_NB_TOKEN", lasting_token(cluster))
        patch.setenv("ZKP_NB_PROVER", "remote")
        patch.setenv("SSL_CERT_FILE", str(cluster.authority))
        with started_jupyter(PYTHON, tmp_path) as started:
            patch.undo()
            yield started

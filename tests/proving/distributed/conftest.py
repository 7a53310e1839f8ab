"""A Dask cluster of worker processes on the loopback interface."""

import numpy as np
import pandas as pd
import pytest
from distributed import Client, LocalCluster

import zkp_nb as zkp
from tests.server.sockets import abandoned_sockets  # noqa: F401
from zkp_nb.proving.distributed.tables import RemotePart

ROWS = 45_000


@pytest.fixture(scope="module")  # A cluster that outlives its tests can lose its event loop to another test.
def client(own_folders, tmp_path_factory):
    """The workers have a cache of their own, as on other machines, so they must be sent the setup."""
    cache = tmp_path_factory.mktemp("workers")
    options = {"host": "127.0.0.1", "dashboard_address": "127.0.0.1:0", "env": {"ZKP_NB_CACHE": str(cache)}}
    with (
        LocalCluster(n_workers=2, threads_per_worker=1, memory_limit=None, **options) as cluster,
        Client(cluster, set_as_default=False) as connected,
    ):
        connected.worker_cache = cache
        yield connected


@pytest.fixture
def project(client, tmp_path):
    client.wait_for_workers(2)
    opened = zkp.Project(tmp_path / "project", prover=zkp.Distributed(client))
    yield opened
    opened.close()


@pytest.fixture
def loans():
    random = np.random.default_rng(5)
    return pd.DataFrame(
        {
            "id": random.permutation(ROWS),
            "age": random.integers(0, 100, ROWS),
            "state": random.choice(["CA", "NY", "TX"], ROWS),
        }
    )


@pytest.fixture
def nothing_fetched(monkeypatch):
    monkeypatch.setattr(RemotePart, "cells", property(lambda part: pytest.fail("a column was fetched")))

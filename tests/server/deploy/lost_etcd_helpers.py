"""What test_lost_etcd.py shares with other tests."""

from __future__ import annotations

from collections.abc import Iterator

import httpx
import pytest

from tests.server.conftest import bearer, body_of, make_record
from tests.server.deploy.cluster import PATIENCE, lasting_token
from tests.server.deploy.conftest import new_cluster
from tests.server.deploy.network import Network
from zkp_nb.ledger import DatasetEntry
from zkp_nb.server.deploy.local.cluster import LocalCluster


def ask(cluster: LocalCluster, path: str, body: object = None) -> httpx.Response:
    with httpx.Client(base_url=cluster.url, verify=cluster.tls(), timeout=PATIENCE) as client:
        method = "GET" if body is None else "POST"
        return client.request(method, path, json=body, headers=bearer(lasting_token(cluster)))


def append(cluster: LocalCluster, name: str) -> httpx.Response:
    return ask(cluster, "/api/v1/entries", body_of(DatasetEntry(record=make_record(name))))


def logged_names(cluster: LocalCluster) -> list[str]:
    return [item["entry"]["record"]["name"] for item in ask(cluster, "/api/v1/entries").json()["entries"]]


@pytest.fixture
def own_cluster(
    own_folders: None, network: Network | None, request: pytest.FixtureRequest
) -> Iterator[LocalCluster]:
    with new_cluster(network, getattr(request, "param", None)) as cluster:
        yield cluster

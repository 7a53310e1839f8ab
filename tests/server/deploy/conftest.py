"""One cluster for all tests here."""

from __future__ import annotations

import shutil
import socket
import tempfile
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

import pytest

from tests.server.deploy import network as namespaces
from tests.server.deploy.cluster import PUBLIC_NAME
from tests.server.deploy.load import Proofs
from zkp_nb.errors import ZkpError
from zkp_nb.server.deploy.local import programs
from zkp_nb.server.deploy.local.cluster import LocalCluster
from zkp_nb.server.deploy.local.layout import LOOPBACK

pytestmark = pytest.mark.slow("cluster")


@pytest.fixture(scope="session")
def network() -> Iterator[namespaces.Network | None]:
    """None outside `.ci/jobs/cluster`; the machines are then loopback addresses."""
    if not namespaces.is_private():
        yield None
        return
    with namespaces.network() as made:
        yield made


@contextmanager
def new_cluster(
    network: namespaces.Network | None, regions: dict[str, str] | None = None
) -> Iterator[LocalCluster]:
    try:
        programs.check_machine()
    except ZkpError as error:
        pytest.skip(str(error))
    folder = Path(tempfile.mkdtemp(prefix="zkp-cluster-"))  # short, for PostgreSQL's socket
    addresses = namespaces.ADDRESSES if network else LOOPBACK
    variables = {
        "requests_per_minute": 600_000,
        "scrape_interval": "2s",
        "database_clients": list(addresses.values()),
    }
    cluster = LocalCluster.create(
        folder, variables, addresses=addresses, launchers=network and network.launchers, regions=regions
    )
    resolve = socket.getaddrinfo

    def with_public_name(host, *more, **options):
        hosts = cluster.machines.values() if host == PUBLIC_NAME else [host]
        return [found for each in hosts for found in resolve(each, *more, **options)]

    try:
        if lacking := cluster.missing_programs(monitoring=False):
            pytest.skip(str(programs.missing(lacking)))
        with pytest.MonkeyPatch.context() as patch:
            patch.setattr(socket, "getaddrinfo", with_public_name)
            cluster.start()
            yield cluster
    finally:
        cluster.stop()
        shutil.rmtree(folder, ignore_errors=True)


@pytest.fixture(scope="session")
def one_cluster(own_folders: None, network: namespaces.Network | None) -> Iterator[LocalCluster]:
    with new_cluster(network) as cluster:
        yield cluster


@pytest.fixture
def cluster(one_cluster: LocalCluster) -> LocalCluster:
    """With every part ready again, whatever the last test killed."""
    one_cluster.start()
    return one_cluster


@pytest.fixture(scope="session")
def proofs(one_cluster: LocalCluster, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Proofs]:
    with closing(Proofs(one_cluster, tmp_path_factory.mktemp("proofs"))) as made:
        yield made

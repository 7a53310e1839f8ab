"""The primary dies while its standbys lack much WAL that no client was told about."""

from __future__ import annotations

import json
import signal

import pytest

from tests.server.deploy.cluster import REGIONS, database, patroni_keys, until, wal_receivers
from tests.server.deploy.lost_etcd_helpers import append, logged_names, own_cluster  # noqa: F401
from zkp_nb.server.cluster.coordination import Coordination
from zkp_nb.server.deploy.local.cluster import LocalCluster
from zkp_nb.server.deploy.local.parts import kill_part
from zkp_nb.server.deploy.local.service import signal_all


def upgrade(cluster: LocalCluster, etcd: Coordination, standby: str) -> None:
    """Gives the cluster the settings of an older release, and restarts one server as an update does."""
    settings = json.loads(etcd.get("config").value)
    settings.pop("maximum_lag_on_failover", None)
    etcd.put("config", json.dumps(settings).encode(), lease=0)
    cluster.services[standby]["patroni"].stop()
    cluster.start()


@pytest.mark.parametrize("own_cluster", [None, REGIONS], ids=["one_region", "three_regions"], indirect=True)
def test_a_standby_takes_over_during_a_large_write(own_cluster: LocalCluster) -> None:  # noqa: F811
    cluster, primary = own_cluster, own_cluster.primary()
    standbys = [machine for machine in cluster.machines if machine != primary]
    etcd = patroni_keys(cluster, standbys[0])
    upgrade(cluster, etcd, standbys[0])
    append(cluster, "first").raise_for_status()
    receivers = wal_receivers(cluster, standbys)
    assert len(receivers) == 2
    signal_all(receivers, signal.SIGSTOP)
    try:
        with database(cluster, primary) as connection:
            [(start,)] = connection.execute("SELECT pg_current_wal_lsn() - '0/0'").fetchall()
            with connection.transaction(force_rollback=True):
                connection.execute(
                    "CREATE TABLE large AS SELECT repeat('x', 1000) FROM generate_series(1, 30000)"
                )
        until(
            lambda: json.loads(etcd.get("status").value)["optime"] > start + 30_000_000,
            "etcd has an old position",
        )
        kill_part(cluster, primary)
    finally:
        signal_all(receivers, signal.SIGCONT)
    until(lambda: cluster.primary() in standbys, "no standby takes over", seconds=120)
    cluster.start()
    assert append(cluster, "second").json()["index"] == 1
    assert logged_names(cluster) == ["first", "second"]

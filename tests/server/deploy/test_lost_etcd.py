"""etcd is started empty, so nothing records which database server has every acknowledged entry."""

from __future__ import annotations

import json
import shutil
import signal
import time
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path

import psycopg
import pytest
import yaml

from tests.server.deploy.cluster import PATIENCE, REGIONS, database, patroni_keys, until
from tests.server.deploy.lost_etcd_helpers import (
    append,
    ask,
    logged_names,
    own_cluster,  # noqa: F401
)
from zkp_nb.errors import ZkpError
from zkp_nb.server.deploy.local import layout, programs
from zkp_nb.server.deploy.local.cluster import LocalCluster
from zkp_nb.server.deploy.local.parts import kill_part

# ruff: noqa: F811


def is_standby(cluster: LocalCluster, machine: str) -> bool | None:
    with suppress(psycopg.OperationalError), database(cluster, machine) as connection:
        return connection.execute("SELECT pg_is_in_recovery()").fetchone()[0]
    return None


def start_empty_etcd(cluster: LocalCluster) -> None:
    for member in cluster.every("etcd"):
        member.stop(signal.SIGKILL)
        shutil.rmtree(member.folder / "state/etcd/data")
    for member in cluster.every("etcd"):
        member.start()
    until(lambda: all(cluster.ready(machine, "etcd") for machine in cluster.machines), "etcd does not start")


@dataclass(frozen=True)
class Outage:
    """The server on the machine `lagging` runs alone beside an empty etcd, and lacks the entry "second"."""

    cluster: LocalCluster
    lagging: str
    checkpoint: Path


@pytest.fixture
def outage(own_cluster: LocalCluster, tmp_path: Path) -> Outage:
    cluster = own_cluster
    lagging, *_ = [name for name, role in cluster.database().items() if role in ("replica", "quorum_standby")]
    append(cluster, "first").raise_for_status()
    with database(cluster, lagging) as connection:
        until(lambda: connection.execute("SELECT size FROM published").fetchone() == (1,), "no replication")
    patroni = cluster.services[lagging]["patroni"]
    patroni.stop()
    append(cluster, "second").raise_for_status()
    checkpoint = tmp_path / "checkpoint"
    checkpoint.write_bytes(ask(cluster, "/api/v1/checkpoint").content)
    for machine in cluster.machines:
        kill_part(cluster, machine)
    start_empty_etcd(cluster)
    patroni.log.write_text("")
    patroni.start()
    until(
        lambda: is_standby(cluster, lagging) is False or "is not promoted yet" in patroni.log.read_text(),
        "the lagging server neither takes over nor says why not",
    )
    return Outage(cluster, lagging, checkpoint)


@pytest.mark.parametrize("own_cluster", [None, REGIONS], ids=["one_region", "three_regions"], indirect=True)
def test_a_lagging_server_that_starts_first_does_not_take_over(outage: Outage) -> None:
    cluster = outage.cluster
    cluster.start()
    assert append(cluster, "third").json()["index"] == 2
    assert logged_names(cluster) == ["first", "second", "third"]
    assert ask(cluster, "/api/cluster/status").json()["fenced"] is False
    for machine in cluster.machines:
        with database(cluster, machine) as connection:
            count = "SELECT count(*) FROM leaves"
            until(lambda: connection.execute(count).fetchone() == (3,), f"{machine} does not replicate")  # noqa: B023


def test_a_lagging_server_that_is_promoted_by_hand_signs_nothing(outage: Outage) -> None:
    cluster, folder = outage.cluster, outage.cluster.folder / outage.lagging
    pg_ctl = Path(yaml.safe_load((folder / "patroni.yml").read_text())["postgresql"]["bin_dir"], "pg_ctl")
    programs.run([str(pg_ctl), "promote", "-D", str(folder / layout.DATA)], {}).check_returncode()
    cluster.start()
    assert cluster.primary() == outage.lagging
    assert append(cluster, "third").json()["type"] == "/problems/log-fenced"
    assert logged_names(cluster) == ["first"]
    refused = cluster.run_on_node("backups", "resume", str(outage.checkpoint))
    assert "has 1 entries, but 2 were signed" in refused.stderr
    # By now all three servers agree on the short log, which shows nothing.
    cluster.stop()
    cluster.start()
    assert append(cluster, "third").json()["type"] == "/problems/log-fenced"


def test_a_copy_of_the_lagging_server_does_not_vouch_for_it(outage: Outage) -> None:
    cluster = outage.cluster
    replaced, intact = [machine for machine in cluster.machines if machine != outage.lagging]
    shutil.rmtree(cluster.folder / replaced / layout.DATA)
    cluster.services[replaced]["patroni"].start()
    log = cluster.services[outage.lagging]["patroni"].log
    until(lambda: f"{replaced} was copied from a standby" in log.read_text(), "the copy is not recognised")
    assert is_standby(cluster, outage.lagging)
    cluster.start()
    assert cluster.primary() == intact
    assert append(cluster, "third").json()["index"] == 2
    assert logged_names(cluster) == ["first", "second", "third"]


def test_a_copy_of_the_lagging_server_is_not_promoted(outage: Outage) -> None:
    cluster = outage.cluster
    replaced, _ = [machine for machine in cluster.machines if machine != outage.lagging]
    copy, lagging = (cluster.services[machine]["patroni"] for machine in (replaced, outage.lagging))
    shutil.rmtree(cluster.folder / replaced / layout.DATA)
    copy.log.write_text("")
    copy.start()
    until(lambda: f"{replaced} was copied from a standby" in lagging.log.read_text(), "there is no copy")
    lagging.stop()
    until(lambda: f"{replaced} is not promoted yet" in copy.log.read_text(), "the copy does not get the lock")
    lagging.start()
    until(lambda: is_standby(cluster, outage.lagging), "the lagging server does not start")
    time.sleep(10)  # The hook compares them every second.
    assert is_standby(cluster, replaced)
    cluster.start()
    assert append(cluster, "third").json()["index"] == 2
    assert logged_names(cluster) == ["first", "second", "third"]

    # The copy has caught up, so it counts when the next disk is lost.
    until(lambda: "has caught up with a primary" in copy.log.read_text(), "the copy is never confirmed")
    lose_etcd_and_disks(cluster, outage.lagging)
    cluster.start()
    assert append(cluster, "fourth").json()["index"] == 3


def lose_etcd_and_disks(cluster: LocalCluster, *machines: str) -> None:
    for machine in cluster.machines:
        kill_part(cluster, machine)
    for machine in machines:
        shutil.rmtree(cluster.folder / machine / layout.DATA)
    start_empty_etcd(cluster)


def start_empty_server(cluster: LocalCluster, machine: str) -> None:
    """Starts a server without data, and checks that it waits."""
    patroni, data = cluster.services[machine]["patroni"], cluster.folder / machine / layout.DATA
    patroni.log.write_text("")
    patroni.start()
    until(lambda: data.exists() or "has no database, and waits" in patroni.log.read_text(), "it is silent")
    assert not data.exists()


def test_empty_servers_never_begin_a_second_log(own_cluster: LocalCluster) -> None:
    cluster = own_cluster
    creator, second, third = cluster.machines
    append(cluster, "first").raise_for_status()

    lose_etcd_and_disks(cluster, creator)
    start_empty_server(cluster, creator)
    cluster.start()
    assert append(cluster, "second").json()["index"] == 1

    lose_etcd_and_disks(cluster, creator, second)
    start_empty_server(cluster, creator)
    start_empty_server(cluster, second)
    last = cluster.services[third]["patroni"]
    last.log.write_text("")
    last.start()
    until(lambda: "pg_ctl promote" in last.log.read_text(), "the last server does not say what to do")
    assert "compare the backups with this server, which has published 2 entries of" in last.log.read_text()
    assert is_standby(cluster, third)

    cluster.stop()
    for machine in cluster.machines:
        shutil.rmtree(cluster.folder / machine / layout.DATA, ignore_errors=True)
    start_empty_etcd(cluster)
    for machine in cluster.machines:
        start_empty_server(cluster, machine)
    with pytest.raises(ZkpError, match="an empty one would fork its log"):
        cluster.start()


def test_a_first_start_that_is_killed_during_initdb_begins_again(own_cluster: LocalCluster) -> None:
    cluster = own_cluster
    machine = next(iter(cluster.machines))
    lose_etcd_and_disks(cluster, *cluster.machines)
    data, permit = (cluster.folder / machine / name for name in (layout.DATA, layout.PERMIT))
    permit.touch()
    patroni = cluster.services[machine]["patroni"]
    patroni.start()
    deadline = time.monotonic() + PATIENCE
    while not (data / "global/pg_control").exists():  # initdb has begun its bootstrap.
        assert time.monotonic() < deadline
        time.sleep(0.005)
    kill_part(cluster, machine)
    assert (data / "PG_VERSION").exists()
    assert permit.exists()

    cluster.start()
    assert append(cluster, "first").json()["index"] == 0
    assert not permit.exists()
    assert len(list(data.parent.glob("data.unfinished-*"))) == 1


def test_patroni_discards_a_database_that_it_made_without_the_permit(own_cluster: LocalCluster) -> None:
    """As when a disk is emptied under a running Patroni."""
    cluster = own_cluster
    machine = next(iter(cluster.machines))
    lose_etcd_and_disks(cluster, machine)
    folder = cluster.folder / machine
    patroni = cluster.services[machine]["patroni"]
    unwrapped = replace(patroni, definition={**patroni.definition, "run": f"patroni {folder}/patroni.yml"})
    unwrapped.start()
    until(lambda: not unwrapped.runs, "Patroni goes on with its new database")
    assert "Failed to bootstrap cluster" in patroni.log.read_text()
    assert not (folder / layout.DATA).exists()
    cluster.start()
    append(cluster, "first").raise_for_status()


@pytest.mark.parametrize(
    ("own_cluster", "names_a_standby"),
    [(None, False), (REGIONS, False), (None, True)],
    ids=["one_region", "three_regions", "last_standby_named"],
    indirect=["own_cluster"],
)
def test_a_primary_that_was_alone_loses_its_disk(own_cluster: LocalCluster, names_a_standby: bool) -> None:
    """etcd survives. Patroni 5 goes on naming the last standby as complete, and Debian's names only the primary."""
    cluster, primary = own_cluster, own_cluster.primary()
    standbys = [name for name in cluster.machines if name != primary]
    for name, standby in zip(("first", "second"), standbys, strict=True):
        append(cluster, name).raise_for_status()
        cluster.services[standby]["patroni"].stop()
    kill_part(cluster, primary)
    if not names_a_standby:
        alone = {"leader": primary, "sync_standby": None, "quorum": 0}
        patroni_keys(cluster, standbys[0]).put("sync", json.dumps(alone).encode(), lease=0)
    shutil.rmtree(cluster.folder / primary / layout.DATA)
    cluster.start()
    assert append(cluster, "third").json()["index"] == 2


def test_the_loss_of_etcd_alone_needs_no_operator(own_cluster: LocalCluster) -> None:
    cluster = own_cluster
    append(cluster, "first").raise_for_status()
    start_empty_etcd(cluster)
    until(lambda: append(cluster, "second").is_success, "nothing is signed after etcd was replaced")
    until(cluster.replicated, "the standbys do not follow")
    cluster.stop()
    start_empty_etcd(cluster)
    cluster.start()
    append(cluster, "third").raise_for_status()
    assert logged_names(cluster) == ["first", "second", "third"]

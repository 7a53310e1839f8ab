"""Three regions in network namespaces, 40 ms apart. `.ci/jobs/regions` runs this, and prints the figures."""

from __future__ import annotations

import json
import os
import shlex
import socket
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator
from contextlib import closing

import httpx
import pytest

from tests.server.deploy.cluster import REGIONS, lasting_token, report, until
from tests.server.deploy.conftest import new_cluster
from tests.server.deploy.network import Network
from zkp_nb.ledger.remote import RemoteLedger
from zkp_nb.server.deploy.drill.clients import Clients
from zkp_nb.server.deploy.drill.team import new_entry
from zkp_nb.server.deploy.grafana import DASHBOARDS
from zkp_nb.server.deploy.local.cluster import LocalCluster
from zkp_nb.server.deploy.local.layout import MONITOR
from zkp_nb.server.deploy.local.parts import kill_part

pytestmark = pytest.mark.slow("regions")

ROUND_TRIP_MS = 40
LONGEST_PAUSE = 45
"""In seconds. A client retries for 60."""


@pytest.fixture(scope="module")
def three_regions(own_folders: None, network: Network | None) -> Iterator[LocalCluster]:
    if network is None:
        pytest.skip("regions need the network namespaces of .ci/jobs/regions")
    with network.distance(ROUND_TRIP_MS), new_cluster(network, REGIONS) as cluster:
        yield cluster


@pytest.fixture
def cluster(three_regions: LocalCluster) -> LocalCluster:
    three_regions.start()
    return three_regions


def addresses(cluster: LocalCluster) -> list[str]:
    return [cluster.url_of(machine, "public") for machine in cluster.machines]


def clients_of(cluster: LocalCluster) -> closing[Clients]:
    return closing(Clients(addresses(cluster), lasting_token(cluster), cluster.tls()))


def lose_region(cluster: LocalCluster, network: Network, clients: Clients, machine: str) -> float:
    """Cuts a region off while clients still reach it, kills it, and brings it back. Returns the longest pause."""
    role, since = cluster.database()[machine], time.monotonic()
    with network.partition(machine):
        clients.await_writes()
        kill_part(cluster, machine)
        clients.await_writes()
    cluster.start()
    clients.await_writes()
    pause = clients.longest_pause(since)
    figures = f"writes pause for {pause:.1f} s; the slowest takes {clients.slowest_write(since):.1f} s"
    report(f"{REGIONS[machine]} ({role}) is lost", figures)
    return pause


def check_history(clients: Clients) -> None:
    assert clients.count_lost() == 0
    assert (clients.conflicts, clients.errors) == ([], [])
    report("history", f"{len(clients.writes)} acknowledged entries, each logged once; no conflict, no error")


def query(cluster: LocalCluster, expression: str) -> list[float]:
    answer = httpx.get(f"{cluster.url_of(MONITOR, 'prometheus')}/api/v1/query", params={"query": expression})
    return [float(series["value"][1]) for series in answer.raise_for_status().json()["data"]["result"]]


def test_an_append_from_each_region(cluster: LocalCluster) -> None:
    for machine, role in cluster.database().items():
        began = time.monotonic()
        socket.create_connection((cluster.machines[machine], cluster.ports["public"])).close()
        connecting = time.monotonic() - began
        assert connecting > ROUND_TRIP_MS / 2 / 1000 * 0.9, "the link has no delay"
        url, seconds = cluster.url_of(machine, "public"), []
        with closing(RemoteLedger(url, lasting_token(cluster), tls=cluster.tls())) as ledger:
            first = ledger.size
            for number in range(11):
                began = time.monotonic()
                assert ledger.append(new_entry(), verifier=lambda *_: None) == first + number
                seconds.append(time.monotonic() - began)
        figures = f"median {statistics.median(seconds):.2f} s, for a client {connecting * 1000:.0f} ms away"
        report(f"an append in {REGIONS[machine]} ({role})", figures)


def test_each_region_in_turn_is_lost(cluster: LocalCluster, network: Network) -> None:
    remaining, pauses = list(REGIONS), []
    with clients_of(cluster) as clients:
        clients.await_writes()
        while remaining:
            primary = cluster.primary()  # whose loss is the hardest
            machine = primary if primary in remaining else remaining[0]
            remaining.remove(machine)
            pauses.append(lose_region(cluster, network, clients, machine))
        check_history(clients)
    assert max(pauses) <= LONGEST_PAUSE


def test_the_drill_takes_a_region_out_and_reports(cluster: LocalCluster) -> None:
    zkp, primary = [sys.executable, "-m", "zkp_nb.cli", "cluster"], cluster.primary()
    variables = {
        "ZKP_NB_CLUSTER": str(cluster.folder),
        "ZKP_NB_SERVER": ",".join(addresses(cluster)),
        "ZKP_NB_TOKEN": lasting_token(cluster),
        "SSL_CERT_FILE": str(cluster.authority),
    }
    take_out = shlex.join([*zkp, "kill", primary])
    bring_back = shlex.join([*zkp, "up", "--quiet", "--no-backups", "--no-monitoring"])
    words = [*zkp, "drill-region", "--seconds=1", "--take-out", take_out, "--bring-back", bring_back]
    ended = subprocess.run(words, env=os.environ | variables, capture_output=True, text=True)
    report("the drill", f"\n{ended.stdout}")
    assert ended.returncode == 0, ended.stderr
    assert f"Writes go on without {primary}." in ended.stdout
    assert cluster.replicated()


@pytest.mark.timeout(3600)
def test_the_availability_under_a_fault_every_five_minutes(cluster: LocalCluster, network: Network) -> None:
    """Each fault takes the primary's region. The deep run has six of them, and so lasts half an hour."""
    faults, period = 6 if os.environ.get("ZKP_NB_DEEP") else 1, 300
    cluster.start(monitoring=True)
    until(lambda: query(cluster, "zkp:available") == [1, 1], "the probes do not succeed")
    with clients_of(cluster) as clients:
        began, pauses = time.monotonic(), []
        for number in range(1, faults + 1):
            clients.await_writes()
            pauses.append(lose_region(cluster, network, clients, cluster.primary()))
            cluster.start(monitoring=True)
            time.sleep(max(0, began + number * period - time.monotonic()))
        seconds = round(time.monotonic() - began)
        reads, writes = (
            query(cluster, f'avg_over_time(zkp:available{{operation="{operation}"}}[{seconds}s])')[0]
            for operation in ("read", "write")
        )
        figures = f"reads {reads:.2%}, writes {writes:.2%}; writes paused for {sum(pauses):.0f} s in all"
        report(f"availability over {seconds} s with {faults} faults", figures)
        check_history(clients)
    assert max(pauses) <= LONGEST_PAUSE
    assert 0.5 < writes < 1, "the probe must see the faults, and the recoveries"
    if faults > 1:  # One fault lasts only about two samples.
        assert 0.7 < (1 - writes) * seconds / sum(pauses) < 1.6, "the probe must agree with the clients"
    assert query(cluster, 'count_over_time(ALERTS{alertname="ErrorBudgetBurnsFast",alertstate="firing"}[1h])')
    for panel in json.loads((DASHBOARDS / "system.json").read_text())["panels"]:
        for target in panel.get("targets", ()):
            if "zkp:available" in target["expr"] or "zkp_probe" in target["expr"]:
                values = query(cluster, target["expr"])
                assert values
                report(f"panel {panel['title']}", str([round(value, 4) for value in values]))

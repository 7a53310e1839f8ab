"""What the tests do with a local cluster beyond `zkp cluster`."""

from __future__ import annotations

import time
from collections.abc import Callable
from contextlib import closing, suppress
from pathlib import Path

import psutil
import psycopg

from tests.server.conftest import token
from zkp_nb.ledger.remote import RemoteLedger
from zkp_nb.proving import LocalProver, Prover
from zkp_nb.server.cluster.coordination import Coordination
from zkp_nb.server.deploy.local.cluster import LocalCluster
from zkp_nb.server.settings import ClusterSection
from zkp_nb.verification.known import KnownLogs

PUBLIC_NAME = "zkp-ledger"
"""In every machine's certificate. The fixture resolves it to all three, as the operator's DNS would."""

REGIONS = {"ledger-1": "west", "ledger-2": "north", "ledger-3": "east"}

PATIENCE = 300
"""Seconds to wait for anything."""


def until(ready: Callable[[], object], what: str, seconds: float = PATIENCE, pause: float = 0.25) -> None:
    """Wait for something; a test fails with `what` if it does not come."""
    end = time.monotonic() + seconds
    while not ready():
        assert time.monotonic() < end, what
        time.sleep(pause)


def public_url(cluster: LocalCluster) -> str:
    return f"https://{PUBLIC_NAME}:{cluster.ports['public']}"


def lasting_token(cluster: LocalCluster) -> str:
    return token(cluster.secrets["jwt_secret"], exp=int(time.time()) + 24 * 3600)


def remote_ledger(cluster: LocalCluster, folder: Path, prover: Prover | None = None) -> RemoteLedger:
    """The SDK's client, which checks every checkpoint against the last one."""
    return RemoteLedger(
        public_url(cluster), lasting_token(cluster), known=KnownLogs.open(folder / "known.sqlite"),
        pins=folder / "servers.json", verification_key=(prover or LocalProver()).verification_key,
        tls=cluster.tls(), patience=PATIENCE,
    )  # fmt: skip


def database(cluster: LocalCluster, machine: str) -> closing[psycopg.Connection]:
    """A connection of the ledger's user to one machine's PostgreSQL."""
    return closing(
        psycopg.connect(
            host=cluster.machines[machine], port=cluster.ports["postgres"], dbname="zkp_ledger",
            user="zkp_ledger", password=cluster.secrets["database_password"], autocommit=True,
        )
    )  # fmt: skip


def patroni_keys(cluster: LocalCluster, machine: str) -> Coordination:
    certificate = cluster.folder / machine / "node.pem"
    settings = ClusterSection(
        etcd_endpoints=[cluster.url_of(machine, "etcd")],
        etcd_authority=cluster.authority,
        etcd_certificate=certificate,
        etcd_private_key=certificate,
    )
    return Coordination(settings, "/service/zkp-ledger/")


def wal_receivers(cluster: LocalCluster, machines: list[str]) -> list[psutil.Process]:
    receivers = []
    for machine in machines:
        for process in cluster.postgres(machine):
            with suppress(psutil.NoSuchProcess):  # A connection's backend can end at any time.
                if "walreceiver" in " ".join(process.cmdline()):
                    receivers.append(process)
    return receivers


def report(point: str, figures: str) -> None:
    """Figures are printed, never asserted: they depend on the machine."""
    print(f"\n{point}: {figures}", flush=True)

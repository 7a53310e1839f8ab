"""The names by which `zkp cluster` lists and kills the parts of a cluster."""

from __future__ import annotations

from dataclasses import dataclass

import psutil

from zkp_nb.errors import ZkpError
from zkp_nb.server.deploy.local.cluster import SERVICE_PORTS, LocalCluster
from zkp_nb.server.deploy.local.layout import MONITOR
from zkp_nb.server.deploy.local.service import kill

_SHORT = {
    "zkp-ledger": "node", "valkey-server": "valkey", "valkey-sentinel": "sentinel",
    "prometheus-node-exporter": "exporter", "prometheus-alertmanager": "alertmanager",
    "zkp-nginx-exporter": "nginx-exporter", "zkp-backup": "backup",
}  # fmt: skip
_POSTGRES = "postgres"
# Patroni calls a new primary "promoted" for some seconds after it has begun to accept writes.
_ROLES = {"leader": "primary", "promoted": "primary", "sync_standby": "standby", "quorum_standby": "standby"}


@dataclass(frozen=True)
class Part:
    """A service of one machine, or its PostgreSQL server.

    Attributes:
        name: such as "node-2".
        state: "ready", "unready" or "stopped".
        role: of a PostgreSQL server: "primary", "standby" (synchronous) or "replica".
    """

    name: str
    machine: str
    state: str
    port: int | None
    role: str = ""


def status(cluster: LocalCluster) -> list[Part]:
    """Returns every part with its state."""
    roles = _roles(cluster)
    found = []
    for name, (machine, service) in _names(cluster).items():
        runs = bool(_processes(cluster, machine, service))
        if service == _POSTGRES:
            role = roles.get(machine, "") if runs else ""
            ready, port = bool(role), cluster.ports.get("postgres")
        else:
            role, ready = "", cluster.ready(machine, service)
            port = cluster.ports[SERVICE_PORTS[service]] if service in SERVICE_PORTS else None
        found.append(Part(name, machine, "ready" if ready else "unready" if runs else "stopped", port, role))
    return found


def kill_part(cluster: LocalCluster, name: str) -> str:
    """Kills a part, a whole machine, or the database's "primary" or "standby", with SIGKILL. Returns its name."""
    names = _names(cluster)
    if name in _ROLES.values():
        machine = next((each for each, role in _roles(cluster).items() if role == name), None)
        if machine is None:
            raise ZkpError(f"The database has no {name} now.", todo="See `zkp cluster status`.")
        name = _name(machine, _POSTGRES)
    chosen = [(machine, service) for each, (machine, service) in names.items() if name in (each, machine)]
    if not chosen:
        choices = ", ".join([*dict.fromkeys(_ROLES.values()), *cluster.services, *names])
        raise ZkpError(f"The cluster has no part {name}.", todo=f"Choose one of: {choices}.")
    processes = [each for machine, service in chosen for each in _processes(cluster, machine, service)]
    if not processes:
        raise ZkpError(f"{name} is not running.", todo="`zkp cluster up` starts it.")
    kill(processes)
    return name


def _roles(cluster: LocalCluster) -> dict[str, str]:
    return {machine: _ROLES.get(role, role) for machine, role in cluster.database().items()}


def _name(machine: str, service: str) -> str:
    short = _SHORT.get(service, service)
    return short if machine == MONITOR else f"{short}-{machine.rpartition('-')[2]}"


def _names(cluster: LocalCluster) -> dict[str, tuple[str, str]]:
    return {
        _name(machine, service): (machine, service)
        for machine, its in cluster.services.items()
        for service in (its if machine == MONITOR else [_POSTGRES, *its])
    }


def _processes(cluster: LocalCluster, machine: str, service: str) -> list[psutil.Process]:
    if service == _POSTGRES:
        return cluster.postgres(machine)
    processes = cluster.services[machine][service].processes()
    return processes[:1] if service == "patroni" else processes  # PostgreSQL is a part of its own

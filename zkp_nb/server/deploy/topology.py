"""Which part of a cluster listens where.

The playbook loads this file by its path, so it imports only the standard library.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Literal, TypedDict

Port = Literal[
    "public", "node", "metrics", "postgres", "patroni", "etcd", "etcd_peer", "valkey", "sentinel", "exporter",
    "prometheus", "alertmanager", "nginx_metrics",
]  # fmt: skip

PORTS: Mapping[Port, int] = {
    "public": 443, "node": 8080, "metrics": 9090, "postgres": 5432, "patroni": 8008, "etcd": 2379,
    "etcd_peer": 2380, "valkey": 6379, "sentinel": 26379, "exporter": 9100, "prometheus": 9091,
    "alertmanager": 9093, "nginx_metrics": 9113,
}  # fmt: skip
"""Default port numbers."""

PROBES: Mapping[Port, str] = {
    "public": "/health/ready", "node": "/health/ready", "patroni": "/readiness", "etcd": "/health",
    "exporter": "/", "prometheus": "/-/ready", "alertmanager": "/-/ready", "nginx_metrics": "/health",
}  # fmt: skip
"""The path that answers 200 once the service on a port is ready."""

MONITORING_PORTS: tuple[Port, ...] = ("exporter", "prometheus", "alertmanager")
LEDGER_PORTS: tuple[Port, ...] = tuple(port for port in PORTS if port not in ("prometheus", "alertmanager"))


class Endpoint(TypedDict):
    """One port of one member, as templates see it. `address` is `host:port`."""

    name: str
    host: str
    port: int
    address: str
    weight: int


@dataclass(frozen=True)
class Member:
    """A machine or a container.

    Attributes:
        name: unique in the cluster.
        host: IPv4 address or DNS name by which the other members reach it.
        ports: what it listens on. A member runs exactly the services whose ports it has.
        weight: its node's share of the requests.
    """

    name: str
    host: str
    ports: Mapping[Port, int]
    weight: int = 1


@dataclass(frozen=True)
class Topology:
    """All members of a cluster. The first one that has Valkey starts as its primary."""

    members: tuple[Member, ...]

    @classmethod
    def of_machines(
        cls,
        ledger: Mapping[str, str],
        monitoring: Mapping[str, str] | None = None,
        ports: Mapping[Port, int] = PORTS,
        weights: Mapping[str, int] | None = None,
    ) -> "Topology":
        """Returns a cluster of equal machines, given their addresses by name. A machine may be in both groups."""
        numbers, monitoring = {**PORTS, **ports}, monitoring or {}
        members = []
        for name, host in {**ledger, **monitoring}.items():
            its = (LEDGER_PORTS if name in ledger else ()) + (MONITORING_PORTS if name in monitoring else ())
            weight = (weights or {}).get(name, 1)
            members.append(Member(name, host, {port: numbers[port] for port in its}, weight))
        return cls(tuple(members))

    def member(self, name: str) -> Member:
        """Returns the member with this name."""
        return {member.name: member for member in self.members}[name]

    def endpoints(self) -> dict[Port, list[Endpoint]]:
        """Returns, for every kind of port, the members that listen on it."""
        found: dict[Port, list[Endpoint]] = {port: [] for port in PORTS}
        for each in self.members:
            for port, number in each.ports.items():
                address = f"{each.host}:{number}"
                found[port].append(
                    Endpoint(name=each.name, host=each.host, port=number, address=address, weight=each.weight)
                )
        return found

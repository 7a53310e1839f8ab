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
    region: str


@dataclass(frozen=True)
class Member:
    """A machine or a container.

    Attributes:
        name: unique in the cluster.
        host: IPv4 address or DNS name by which the other members reach it.
        ports: what it listens on. A member runs exactly the services whose ports it has.
        weight: its node's share of the requests.
        region: where it is, if the cluster is to survive the loss of a region.
    """

    name: str
    host: str
    ports: Mapping[Port, int]
    weight: int = 1
    region: str = ""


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
        regions: Mapping[str, str] | None = None,
    ) -> Topology:
        """Returns a cluster of equal machines, given their addresses by name. A machine may be in both groups."""
        numbers, monitoring = {**PORTS, **ports}, monitoring or {}
        members = []
        for name, host in {**ledger, **monitoring}.items():
            its = (LEDGER_PORTS if name in ledger else ()) + (MONITORING_PORTS if name in monitoring else ())
            weight = (weights or {}).get(name, 1)
            region = (regions or {}).get(name, "")
            members.append(Member(name, host, {port: numbers[port] for port in its}, weight, region))
        return cls(tuple(members))

    def member(self, name: str) -> Member:
        """Returns the member with this name."""
        return {member.name: member for member in self.members}[name]

    def endpoints(self) -> dict[Port, list[Endpoint]]:
        """Returns, for every kind of port, the members that listen on it."""
        found: dict[Port, list[Endpoint]] = {port: [] for port in PORTS}
        for each in self.members:
            for port, number in each.ports.items():
                endpoint = Endpoint(
                    name=each.name,
                    host=each.host,
                    port=number,
                    address=f"{each.host}:{number}",
                    weight=each.weight,
                    region=each.region,
                )
                found[port].append(endpoint)
        return found

    def region_problems(self) -> list[str]:
        """Returns why the loss of one region could stop the ledger or lose entries; nothing if none is named."""
        servers = [member for member in self.members if member.ports.keys() & {"etcd", "postgres"}]
        if not any(member.region for member in servers):
            return []
        if unplaced := [member.name for member in servers if not member.region]:
            return [f"No region is given for {' and '.join(unplaced)}, but for the other machines."]
        problems = []
        voters = [member for member in servers if "etcd" in member.ports]
        for region in sorted({member.region for member in servers}):
            remaining = [member for member in voters if member.region != region]
            if 2 * len(remaining) <= len(voters):
                problems.append(f"Without the region {region}, etcd has no majority.")
            # Patroni may choose any standby as the synchronous one.
            names = [
                member.name for member in servers if member.region == region and "postgres" in member.ports
            ]
            if len(names) > 1:
                problems.append(
                    f"The region {region} has {' and '.join(names)},"
                    " which could be the primary and its synchronous standby."
                )
        return problems

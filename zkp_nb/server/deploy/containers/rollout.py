"""Chooses the next step of an update on Compose. deploy.sh asks again after each step, with the containers' health.

Services that are down come first, and all that are down of one kind start together, because etcd needs a majority to
become healthy. Healthy services follow one at a time. So no healthy member is replaced while one of its kind is down.
The database's primary follows its standbys, and hands over to one of them as it stops. So it moves only once.
"""

from __future__ import annotations

import json
from collections.abc import Collection, Mapping, Sequence
from typing import Literal, NamedTuple

from zkp_nb.server.deploy.containers import layout

Health = Literal["healthy", "starting", "down"]


class Step(NamedTuple):
    """What deploy.sh does next.

    `start` replaces the services if they changed and waits for them, and `recreate` replaces them in any case.
    `stop` names services that failed after their update. `finish` names all services.
    """

    action: Literal["start", "recreate", "stop", "finish"]
    services: Sequence[str]


def read_health(listing: str) -> dict[str, Health]:
    """Reads the output of `compose ps --format json`, which is an array until Compose 2.20, and then JSON lines."""
    is_array = listing.lstrip().startswith("[")
    containers = json.loads(listing) if is_array else map(json.loads, listing.strip().splitlines())
    health: dict[str, Health] = {}
    for container in containers:
        service = container["Service"]
        # A crashing container alternates between the states "running" and "restarting".
        if container["State"] != "running" or container["Health"] == "unhealthy":
            health[service] = "down"
        elif health.get(service, "healthy") == "healthy":  # The worst replica counts.
            health[service] = "starting" if container["Health"] == "starting" else "healthy"
    return health


def next_step(
    services: Collection[str],
    updated: Collection[str],
    health: Mapping[str, Health],
    *,
    new_password: bool,
    primary: str = "",
) -> Step:
    """Returns the next step.

    Args:
        updated: the services that this run has already started.
        new_password: `DB_PASSWORD` changes, so a new node cannot start before every database server has it.
        primary: the database server that is the primary now, if that is known.
    """
    ordered = sorted(services, key=lambda name: (_start_position(name), name == primary, name))
    if failed := [name for name in ordered if name in updated and health.get(name, "down") == "down"]:
        return Step("stop", failed)
    pending = [name for name in ordered if name not in updated or health[name] != "healthy"]
    if new_password and set(pending) & set(layout.POSTGRES.members):
        pending = [name for name in pending if not _is_node(name)]
    if unhealthy := [name for name in pending if health.get(name) != "healthy"]:
        group = [name for name in unhealthy if _start_position(name) == _start_position(unhealthy[0])]
        # A server that is starting may be in a long recovery, which must not begin again.
        is_starting = any(health.get(name) == "starting" for name in group)
        return Step("start" if is_starting else "recreate", group)
    return Step("start", pending[:1]) if pending else Step("finish", ordered)


def _is_node(name: str) -> bool:
    return name.startswith(f"{layout.NODE_NAME}-")


def _start_position(name: str) -> int:
    """Members of one kind have the same position. Services that the operator added come last."""
    for position, service in enumerate(layout.SERVICES):
        if name in service.addresses("compose") or (service.is_node and _is_node(name)):
            return position
    return len(layout.SERVICES)

"""Patroni's `on_start` callback. It runs beside PostgreSQL until its tasks are done."""

from __future__ import annotations

import json
import sys
from contextlib import suppress
from pathlib import Path

import psycopg

from zkp_nb.errors import LedgerError
from zkp_nb.server.deploy.database_server import DatabaseServer, Reporter, attempts
from zkp_nb.server.deploy.replicas import BACKUP_LABEL, Replica, holds_copy_of_standby


def lift_lag_limit(server: DatabaseServer) -> None:
    """Gives `maximum_lag_on_failover` to a cluster that was created without it. An operator's own value stays."""
    name = "maximum_lag_on_failover"
    for _ in attempts():
        with suppress(LedgerError):
            stored = server.patroni.get("config")
            if stored is None:  # The next holder of the lock writes it.
                continue
            settings = json.loads(stored.value)
            if name in settings:
                return
            settings[name] = server.first_settings[name]
            server.patroni.swap("config", json.dumps(settings).encode(), stored)


def confirm_copy(server: DatabaseServer) -> None:
    """Makes a copy of a standby a witness again (`succession.py`), once it has all that a primary had."""
    primary = None
    for _ in attempts():
        if not holds_copy_of_standby(server.data):
            return
        with suppress(psycopg.Error, LedgerError), server.read_own() as own:
            if own.is_primary or (primary is not None and _has_reached(own, primary)):
                (server.data / BACKUP_LABEL).unlink()
                Reporter("on_start").say(f"{own.name} has caught up with a primary, and is a full copy.")
                return
            if primary is None or primary.timeline != own.timeline:
                primary = _read_primary(server)


def _read_primary(server: DatabaseServer) -> Replica | None:
    leader = server.leader()
    with server.read_peers() as peers:
        return next((peer for peer in peers if peer.is_primary and peer.name == leader), None)


def _has_reached(own: Replica, primary: Replica) -> bool:
    return own.timeline == primary.timeline and own.lsn >= primary.lsn


if __name__ == "__main__":
    # Patroni adds the event, the role and the scope to the arguments.
    started = DatabaseServer(Path(sys.argv[1]))
    lift_lag_limit(started)
    confirm_copy(started)

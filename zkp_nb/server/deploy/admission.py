"""Holds a database server without data back until Patroni can copy another one, or may create the first database.

Left to itself, Patroni creates a database on the first empty server that finds etcd empty. The servers with the data
then refuse to start, and the log's key signs a second history. `succession.py` has the rule.
"""

from __future__ import annotations

import json
import time
from pathlib import Path
from typing import Final

import psycopg

from zkp_nb.errors import LedgerError
from zkp_nb.server.cluster.coordination import Kept
from zkp_nb.server.cluster.mark import MARK_KEY
from zkp_nb.server.deploy.database_server import CREATED_KEY, DatabaseServer, Reporter
from zkp_nb.server.deploy.succession import (
    Admission,
    Election,
    Undecided,
    admit_empty_server,
    choose_successor,
)

_PAUSE_SECONDS: Final = 0.5
_LOG: Final = Reporter("admission")


def wait_for_admission(patroni_config: Path, permit: Path) -> None:
    """Returns once Patroni may start on this empty server."""
    server = DatabaseServer(patroni_config)
    while True:
        try:
            _admit(server, permit)
            return
        except (Undecided, LedgerError, psycopg.Error) as reason:
            _LOG.say(f"{server.name} has no database, and waits. {reason}")
        time.sleep(_PAUSE_SECONDS)


def _admit(server: DatabaseServer, permit: Path) -> None:
    """Prepares Patroni's start, or raises `Undecided` with the reason to wait."""
    sync = server.patroni.get("sync")
    system = server.patroni.get("initialize")
    is_initialized = system is not None and system.value != b""
    has_database = is_initialized or server.marks.get(MARK_KEY) is not None
    election = Election(has_database, server.leader(), _candidates(sync))
    admission = admit_empty_server(server.name, election, has_permit=permit.exists())
    if admission is Admission.CREATE:
        server.patroni.delete("initialize")  # Patroni leaves it empty if it is killed during initdb.
        server.marks.put(CREATED_KEY, b"", lease=0)
        _LOG.say(f"{server.name} creates the first database of a new signing key.")
        return
    if has_database:
        permit.unlink(missing_ok=True)
    if admission is Admission.RESIGN:
        _resign(server, sync)
    if admission is not Admission.COPY:
        raise Undecided(
            "It will copy the server that takes the lead, since only a new signing key gets a new database."
            " Start the other database servers. If their data is lost too, see Losing etcd in the manual."
        )


def _candidates(sync: Kept | None) -> frozenset[str]:
    state = {} if sync is None else json.loads(sync.value or b"{}")
    names = [state.get("leader"), *(state.get("sync_standby") or "").split(",")]
    return frozenset(name for name in names if name)


def _resign(server: DatabaseServer, sync: Kept | None) -> None:
    """Puts the peer with every acknowledged entry in this server's place."""
    with server.read_peers() as peers:
        successor = choose_successor(peers, server.count)
    # Patroni promotes only servers that the last primary listed there, and it may have been alone.
    server.patroni.delete("failsafe")
    if server.nominate(successor.name, sync):
        _LOG.say(f"{server.name} has lost its data, and {successor.name} has every acknowledged entry.")

"""Takes a region out of a running ledger, brings it back, and reports what its clients saw."""

from __future__ import annotations

import subprocess
import time
from collections.abc import Callable, Sequence
from contextlib import closing
from typing import Final

from zkp_nb.errors import LedgerError, ZkpError
from zkp_nb.ledger.http import Http
from zkp_nb.ledger.remote import PATIENCE
from zkp_nb.server.deploy.drill.clients import Clients
from zkp_nb.util.waiting import wait_for

_LEAST_NODES: Final = 3
_CHANGE_SECONDS: Final = 600


def drill_region(
    addresses: Sequence[str],
    token: str | None,
    *,
    take_out: str,
    bring_back: str,
    seconds: float,
    say: Callable[[str], object],
) -> None:
    """Runs the drill. Once `take_out` was tried, `bring_back` runs whatever happens.

    Args:
        addresses: the addresses of the ledger.
        token: a token with the roles reader and submitter.
        take_out: a shell command that stops the region.
        bring_back: a shell command that starts it again.
        seconds: how long the region stays out after writes have resumed.
        say: is given each line of the report.

    Raises:
        ZkpError: the drill cannot begin, or has failed.
    """
    with closing(Http(addresses[0], token, None, PATIENCE, addresses[1:])) as http:
        before = _running_nodes(http)
        if len(before) < _LEAST_NODES:
            raise ZkpError(
                f"The drill needs {_LEAST_NODES} running nodes, and found {len(before)}. Nothing was stopped.",
                todo="Start the missing ones first.",
            )
        with closing(Clients(addresses, token)) as clients:
            clients.await_writes()
            say(f"{len(before)} nodes take entries. Taking the region out.")
            try:
                _run(take_out)
                _await(lambda: bool(before - _running_nodes(http)), "No node has left, so no region is out.")
                clients.await_writes()
                say(f"Writes go on without {', '.join(sorted(before - _running_nodes(http)))}.")
                time.sleep(seconds)
            finally:
                say("Bringing the region back.")
                _run(bring_back)
            _await(lambda: len(_running_nodes(http)) >= len(before), "The region's nodes have not come back.")
            clients.await_writes()
            _report(clients, say)


def _report(clients: Clients, say: Callable[[str], object]) -> None:
    lost = clients.count_lost()
    say(f"Acknowledged entries:    {len(clients.writes)}")
    say(f"Lost, moved or repeated: {lost}")
    say(f"Conflicting checkpoints: {len(clients.conflicts)}")
    say(f"Failed writes:           {len(clients.errors)}")
    say(f"Longest pause of writes: {clients.longest_pause():.1f} s")
    say(f"Slowest write:           {clients.slowest_write():.1f} s")
    if lost or clients.conflicts:
        raise ZkpError(
            "The drill has failed: the log is not what its clients were shown.",
            why=" ".join(clients.conflicts[:1]),
            todo="Change nothing in the database, and see Missing entries in the manual.",
        )
    if clients.errors:
        raise ZkpError(
            "The drill has failed: nothing was lost, but a client gave up.",
            why=clients.errors[0],
            todo="Check that ZKP_NB_SERVER lists an address in every region, and read Patroni's log.",
        )
    say("The drill has passed.")


def _running_nodes(http: Http) -> set[str]:
    status = http.json("/api/cluster/status")
    if "nodes" not in status:
        raise LedgerError(
            "The drill needs a token.", todo="Set ZKP_NB_TOKEN to one that may read and submit."
        )
    return {node["id"] for node in status["nodes"] if node["state"] == "running"}


def _run(command: str) -> None:
    if code := subprocess.run(command, shell=True, check=False).returncode:
        raise ZkpError(f"This command ended with the exit code {code}: {command}")


def _await(has_happened: Callable[[], bool], otherwise: str) -> None:
    if not wait_for(has_happened, _CHANGE_SECONDS, pause=1):
        raise ZkpError(otherwise, todo="Check the region's name and its machines, and run the drill again.")

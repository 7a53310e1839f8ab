"""A database server as Patroni's hooks see it: its disk, its peers, and the cluster's keys in etcd."""

from __future__ import annotations

import json
import os
import time
from collections.abc import Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager, suppress
from pathlib import Path
from typing import Any, Final

import click
import psycopg
import yaml
from psycopg.conninfo import make_conninfo

from zkp_nb.server.cluster.coordination import Coordination, Kept
from zkp_nb.server.deploy.replicas import Replica, read_replica
from zkp_nb.server.settings import ClusterSection

CREATED_KEY: Final = "created"
"""Written beside the high-water marks before the database is created. An etcd that has it has lost no mark."""

_PAUSE_SECONDS: Final = 1
_REMINDER_SECONDS: Final = 60


class DatabaseServer:
    """The server that a `patroni.yml` describes.

    Attributes:
        marks: the ledger's keys in etcd.
        patroni: Patroni's keys in etcd.
        count: the number of database servers, with this one.
        conninfo: connects to this server as the superuser.
        first_settings: what Patroni writes to its key `config` when it creates the database.
    """

    def __init__(self, patroni_config: Path) -> None:
        config = yaml.safe_load(patroni_config.read_text("utf-8"))
        etcd, postgres, ledger = config["etcd3"], config["postgresql"], config["ledger"]
        settings = ClusterSection(
            cluster_id=ledger["cluster_id"],
            etcd_endpoints=tuple(f"https://{address}" for address in etcd["hosts"].split(",")),
            etcd_authority=etcd["cacert"],
            etcd_certificate=etcd["cert"],
            etcd_private_key=etcd["key"],
        )
        self.marks = Coordination(settings)
        self.patroni = Coordination(settings, f"/service/{config['scope']}/")
        self.name: str = config["name"]
        self.data = Path(postgres["data_dir"])
        self.programs = Path(postgres["bin_dir"])
        self.first_settings: dict[str, Any] = config["bootstrap"]["dcs"]
        self.count = len(ledger["peers"]) + 1
        superuser = dict(postgres["authentication"]["superuser"])
        user = superuser.pop("username")
        login = make_conninfo(user=user, dbname=ledger["database"], connect_timeout=3, **superuser)
        sockets = postgres["parameters"]["unix_socket_directories"]
        self.conninfo = make_conninfo(login, host=sockets, port=postgres["listen"].rpartition(":")[2])
        self._peers = {name: make_conninfo(login, **address) for name, address in ledger["peers"].items()}

    def read_own(self) -> AbstractContextManager[Replica]:
        """Reads this server. Raises `psycopg.Error` if it does not answer."""
        return read_replica(self.name, self.conninfo)

    @contextmanager
    def read_peers(self) -> Iterator[list[Replica]]:
        """Reads the other servers that answer."""
        with ExitStack() as stack:
            peers = []
            for name, conninfo in self._peers.items():
                with suppress(psycopg.Error):
                    peers.append(stack.enter_context(read_replica(name, conninfo)))
            yield peers

    def leader(self) -> str | None:
        """Returns the holder of Patroni's lock."""
        lock = self.patroni.get("leader")
        return None if lock is None else lock.value.decode()

    def nominate(self, name: str, sync: Kept | None) -> bool:
        """Names one server as complete in Patroni's key `sync`. Returns False if the key is no longer `sync`.

        Patroni then promotes no server that is behind this one. In quorum mode it may promote one that is level.
        """
        state = {"leader": name, "sync_standby": None, "quorum": 0}
        return self.patroni.swap("sync", json.dumps(state).encode(), sync)


def attempts() -> Iterator[None]:
    """Yields once a second while the parent process lives. A Patroni that is killed leaves its hooks running."""
    parent = os.getppid()
    while os.getppid() == parent:
        yield
        time.sleep(_PAUSE_SECONDS)


class Reporter:
    """Writes to Patroni's log, and repeats the same text only once a minute."""

    def __init__(self, prefix: str) -> None:
        self._prefix = prefix
        self._last_text = ""
        self._last_time = 0.0

    def say(self, text: str) -> None:
        """Writes a line, unless it was just written."""
        if text != self._last_text or time.monotonic() > self._last_time + _REMINDER_SECONDS:
            click.echo(f"{self._prefix}: {text}", err=True)
            self._last_text, self._last_time = text, time.monotonic()

"""Reads what a database server has published, so that a restore can be compared with it after etcd was lost.

deploy.sh runs this on each server, and gives the checkpoints to the trial and the restore as `--survivor NAME:NOTE`.
"""

from __future__ import annotations

import base64
import binascii
from collections.abc import Iterable, Sequence
from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

import psycopg

from zkp_nb.errors import ZkpError
from zkp_nb.server.backups import logs
from zkp_nb.server.backups.config import BackupError
from zkp_nb.server.backups.database import database_logs
from zkp_nb.server.backups.replay import recovered_copy
from zkp_nb.server.deploy import start_patroni
from zkp_nb.server.deploy.containers import layout
from zkp_nb.server.deploy.containers.context import Container
from zkp_nb.server.deploy.containers.database import configure, data_folder, own_conninfo
from zkp_nb.server.deploy.replicas import is_replaying
from zkp_nb.util.waiting import wait_for

_REPLAY_WAIT_SECONDS: Final = 60


def describe_survivor(container: Container, *, may_connect: bool) -> str:
    """Returns the line from which deploy.sh takes this server's entries and checkpoints; "" if it has no data.

    Args:
        may_connect: this container has the name of the server whose volume it has, so it may ask that server.

    Raises:
        BackupError: the server does not answer, and its data cannot be read.
    """
    configuration = configure(container)
    data = data_folder(configuration)
    if not start_patroni.has_database(data, Path(configuration["database_permit"])):
        return ""
    database = container.login().database
    if may_connect:
        with (
            suppress(psycopg.OperationalError),
            psycopg.connect(
                own_conninfo(container, configuration), dbname=database, autocommit=True
            ) as session,
        ):
            if not wait_for(lambda: not is_replaying(session), _REPLAY_WAIT_SECONDS, pause=0.5):
                raise BackupError("It is still replaying its WAL.", todo="Restore again when that is done.")
            with database_logs(session, only_published=True) as stored:
                return _line_of(stored)
    # Starting the server itself would change data that the operator may still need.
    with (
        TemporaryDirectory(prefix=".reading-", dir=container.path(layout.DATA)) as scratch,
        recovered_copy(data, Path(scratch, "data"), database) as session,
        database_logs(session, only_published=True) as stored,
    ):
        return _line_of(stored)


def _line_of(stored: Sequence[logs.StoredLog]) -> str:
    # A backup may lack an empty log. That of the home namespace tells whose database this is.
    notes = logs.heads(log for log in stored if log.reader.size() or not log.namespace)
    entries = sum(log.reader.size() for log in stored)
    return " ".join([f"Published: {entries}", *(base64.b64encode(note).decode() for note in notes)])


def parse_survivors(options: Iterable[str]) -> dict[str, list[bytes]]:
    """Returns the checkpoints of each server, from the values of `--survivor`."""
    survivors: dict[str, list[bytes]] = {}
    for option in options:
        name, _, encoded = option.partition(":")
        try:
            survivors.setdefault(name, []).append(base64.b64decode(encoded, validate=True))
        except binascii.Error:
            raise ZkpError("--survivor is only for deploy.sh.", todo="Leave it out.") from None
    return survivors

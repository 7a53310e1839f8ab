"""The steps of a restore that run in the containers of the PostgreSQL servers.

The trial and the restore itself both compare the restored logs with the high-water marks in etcd, which are the newest
checkpoints that were signed. The second comparison covers the entries that arrived during the trial.
If etcd has lost its marks, the checkpoints of the servers that still have data take their place (`survivors.py`).
"""

from __future__ import annotations

import base64
import datetime
import json
import os
import ssl
import sys
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, Final

import click
import httpx
import psycopg
import yaml

from zkp_nb.errors import ZkpError
from zkp_nb.server.backups import command, config
from zkp_nb.server.backups import restore as restoring
from zkp_nb.server.backups.database import Session, fence
from zkp_nb.server.backups.replay import Target
from zkp_nb.server.backups.single import holds_snapshots
from zkp_nb.server.deploy.configuration import Configuration
from zkp_nb.server.deploy.containers import layout
from zkp_nb.server.deploy.containers.context import Container, log, process_environment
from zkp_nb.server.deploy.containers.database import backup_environment, configure, data_folder
from zkp_nb.server.deploy.containers.survivors import describe_survivor, parse_survivors
from zkp_nb.util.waiting import wait_for

_ETCD_WAIT_SECONDS: Final = 120
_ARCHIVE_WAIT_SECONDS: Final = 90


class RestoreUnfinished(ZkpError):
    """The data was replaced, so the other servers must not start with theirs."""


@dataclass(frozen=True)
class _Request:
    """The operator's options."""

    location: str
    target: Target
    database: str
    settings_file: Path | None
    accepts_loss: bool
    lists_backups: bool
    survivors: Mapping[str, Sequence[bytes]]


@click.command()
@command.source_options
@click.option("--accept-loss", is_flag=True)
@click.option("--list", is_flag=True)
@click.option("--survivor", multiple=True)
def _options() -> None:
    """Declares the options of a restore in a container."""


def _parse_request(container: Container, options: Sequence[str]) -> _Request:
    try:
        given = _options.make_context("restore", ["--database=", *options]).params
    except click.UsageError as error:
        raise ZkpError(error.format_message(), todo="See ./deploy.sh --help.") from None
    if given["location"].startswith("/"):
        _check_folder(Path(given["location"]))
    until = None if given["to_time"] is None else config.parse_time(given["to_time"])
    return _Request(
        location=given["location"],
        target=Target(until, given["wal_from"], given["timeline"], given["label"]),
        database=given["database"] or container.login().database,
        settings_file=given["config"],
        accepts_loss=bool(given["accept_loss"] or until or given["timeline"]),
        lists_backups=given["list"],
        survivors=parse_survivors(given["survivor"]),
    )


def is_needed(container: Container) -> bool:
    """Whether the backup folder has backups, and this server no database."""
    has_backups = (container.path(layout.BACKUPS) / "pgbackrest").exists()
    return has_backups and not any(container.path(layout.DATA).rglob("PG_VERSION"))


def check_backup(container: Container, options: Sequence[str]) -> None:
    """Tries a restore beside the data, and deletes it. The servers may be running.

    Raises:
        ZkpError: a restore with these options would fail.
    """
    request = _parse_request(container, options)
    # In this order, the archive has all that the marks cover, even while clients write.
    signed = _signed_checkpoints(container)
    archive_wal(container)
    with TemporaryDirectory(prefix=".checking-", dir=container.path(layout.DATA)) as scratch:
        restored = _restore_into(container, Path(scratch, "data"), request, signed)
    if restored.missing:
        outcome = "lacks signed entries"
    elif signed:
        outcome = "has every signed entry"
    elif request.survivors:
        outcome = "no server has more, and etcd has no checkpoint to compare them with"
    else:
        outcome = "etcd has no checkpoint to compare them with"
    # deploy.sh compares the locations by this line.
    click.echo(
        f"Restorable: {sum(restored.sizes.values())} entries on timeline {restored.timeline}; {outcome}."
    )


def read_server(container: Container, *, may_connect: bool) -> None:
    """Prints what this server has published, unless etcd's marks say that for all servers."""
    if _signed_checkpoints(container):
        return
    click.echo(describe_survivor(container, may_connect=may_connect))
    if may_connect and _holds_leader_lock(container):
        click.echo("It holds the leader lock.")  # deploy.sh looks for this line.


def _holds_leader_lock(container: Container) -> bool:
    configuration = configure(container)
    patroni = yaml.safe_load(configuration.render("patroni.yml"))
    answer = _ask_etcd(container, configuration, "range", key=f"/service/{patroni['scope']}/leader") or {}
    holders = [base64.b64decode(pair["value"]).decode() for pair in answer.get("kvs", ())]
    return patroni["name"] in holders


def archive_wal(container: Container) -> None:
    """Has the primary archive its newest WAL, if there is a primary."""
    with suppress(psycopg.Error), _connect_to_primary(container) as session:
        if fence(session) is not None:  # It archives nothing.
            return
        [(segment,)] = session.execute("SELECT pg_walfile_name(pg_switch_wal() - 1)").fetchall()
        marker = ("SELECT 1 FROM pg_ls_archive_statusdir() WHERE name = %s", [f"{segment}.ready"])
        if not wait_for(lambda: not session.execute(*marker).fetchone(), _ARCHIVE_WAIT_SECONDS, pause=0.2):
            _warn("The primary cannot archive its newest WAL. Its log has pgBackRest's error.")


def _connect_to_primary(container: Container) -> Session:
    servers = layout.POSTGRES.addresses(container.platform)
    return psycopg.connect(
        host=",".join(servers),
        port=",".join(map(str, servers.values())),
        user="postgres",
        dbname=container.login().database,
        password=container.secret("postgres_password"),
        sslmode="verify-ca",
        sslrootcert=str(container.path(layout.CERTS / "authority.pem")),
        target_session_attrs="read-write",
        connect_timeout=5,
        autocommit=True,
    )


def restore(container: Container, options: Sequence[str]) -> None:
    """Restores this server from a backup, and makes it the only one that Patroni accepts as the primary.

    Raises:
        ZkpError: nothing was changed, because the database runs, etcd does not answer or the restore failed.
        RestoreUnfinished: the data is replaced, but cannot be started.
    """
    request = _parse_request(container, options)
    configuration = configure(container)
    data, scope = data_folder(configuration), yaml.safe_load(configuration.render("patroni.yml"))["scope"]
    prefix = f"/service/{scope}/"
    _wait_until_stopped(container, configuration, f"{prefix}leader")
    data.parent.mkdir(parents=True, exist_ok=True)
    first_free = _current_timeline(container, configuration, f"{prefix}history") + 1
    request = replace(request, target=replace(request.target, first_free_timeline=first_free))
    restored = _restore_into(container, data, request, _signed_checkpoints(container))
    if restored.previous is not None:
        click.echo(f"The former data is in {restored.previous}")
    control = data / "global" / "pg_control"
    # Only Patroni's keys: etcd also holds the newest signed checkpoint, which prevents a fork of the log.
    forgotten = _ask_etcd(container, configuration, "deleterange", key=prefix, range_end=f"/service/{scope}0")
    # With this key, an empty server waits for the restored one instead of creating a new database.
    system = int.from_bytes(control.read_bytes()[:8], sys.byteorder)
    if not (
        forgotten and _ask_etcd(container, configuration, "put", key=f"{prefix}initialize", value=str(system))
    ):
        raise RestoreUnfinished(
            "The data is restored, but etcd does not answer.", todo="Start etcd, and restore again."
        )


def _restore_into(
    container: Container, folder: Path, request: _Request, signed: Sequence[bytes]
) -> restoring.Restored:
    def approve(restored: restoring.Restored) -> None:
        if restored.longer_servers and not request.accepts_loss:
            raise config.BackupError(
                f"These backups lack entries that are on {' and '.join(restored.longer_servers)},"
                " so the database is unchanged.",
                why=" ".join(restored.missing),
                todo="To give the entries up, add --accept-loss: the log then never signs again.",
            )
        if restored.missing and not request.accepts_loss:
            raise config.BackupError(
                "These backups lack entries that were signed, so the database is unchanged.",
                why=" ".join(restored.missing),
                todo="Without --restore-from, the restore searches every location. After a failover, wait for the"
                " new primary's first backup. To give the entries up, add --accept-loss:"
                " the log then never signs again.",
            )

    try:
        with process_environment(backup_environment(container)):
            if request.lists_backups:
                click.Context(command.list_).invoke(
                    command.list_, location=request.location, config=request.settings_file
                )
            location = config.parse_location(request.location, config.load(request.settings_file))
            restored = restoring.restore(
                location,
                folder,
                request.target,
                request.database,
                click.echo,
                _warn,
                signed,
                approve,
                request.survivors,
            )
    except OSError as error:
        raise config.BackupError("The backup cannot be restored.", why=f"{error}.") from None
    for name, size in restored.sizes.items():
        click.echo(f"{name}: {size:,} entries, consistent")
    if restored.missing:
        _warn(" ".join([*restored.missing, command.READ_ONLY]))
    return restored


def _warn(text: str) -> None:
    click.echo(f"Warning: {text}", err=True)


def _signed_checkpoints(container: Container) -> list[bytes]:
    """Returns the high-water mark of each log; none if etcd was lost with the database."""
    configuration = configure(container)
    key = f"/zkp-ledger/{configuration['cluster_id']}/checkpoint"
    keys = {
        "key": key,
        "range_end": f"{key}0",
    }  # A namespace's key goes on with "/", and "0" is the next character.
    answer = wait_for(
        lambda: _ask_etcd(container, configuration, "range", **keys), _ETCD_WAIT_SECONDS, pause=2
    )
    if not answer:
        raise ZkpError(
            "The backups cannot be compared with what was signed, because etcd does not answer.",
            todo="Start etcd, empty if its data is lost, and restore again.",
        )
    return [base64.b64decode(mark["value"]) for mark in answer.get("kvs", ())]


def _current_timeline(container: Container, configuration: Configuration, history_key: str) -> int:
    """Patroni lists the timelines that have ended. A former primary's volume does not know the later ones."""
    answer = _ask_etcd(container, configuration, "range", key=history_key) or {}
    histories = [json.loads(base64.b64decode(pair["value"])) for pair in answer.get("kvs", ())]
    return 1 + max((int(row[0]) for history in histories for row in history), default=0)


def _check_folder(folder: Path) -> None:
    if any(
        path.exists() and not os.access(path, os.R_OK | os.X_OK) for path in (folder, folder / "pgbackrest")
    ):
        raise ZkpError(
            f"The backup folder is not readable for uid {layout.UID}.",
            todo=f"Run: sudo chown -R {layout.UID}:{layout.UID} FOLDER",
        )
    if folder.is_dir() and holds_snapshots(folder):
        raise ZkpError(
            "These are backups of a single node, not of a cluster.", todo="Restore them with --into FOLDER."
        )


def _wait_until_stopped(container: Container, configuration: Configuration, leader_key: str) -> None:
    """The lock of a killed primary takes 20 seconds to expire, and on a new cluster etcd is just starting."""
    answer = None

    def has_stopped() -> bool:
        nonlocal answer
        answer = _ask_etcd(container, configuration, "range", key=leader_key)
        return bool(answer and not answer.get("kvs"))

    if not wait_for(has_stopped, _ETCD_WAIT_SECONDS, pause=2):
        cause = "PostgreSQL still has a primary" if answer else "etcd does not answer"
        raise ZkpError(
            f"Nothing was restored, because {cause}.",
            todo="Use scripts/disaster-recovery.sh, which stops PostgreSQL. etcd must be running.",
        )


def _ask_etcd(
    container: Container, configuration: Configuration, call: str, **fields: str
) -> dict[str, Any] | None:
    """Returns the answer of the first member that gives one. An answer is never empty."""
    urls = [f"https://{member['address']}" for member in configuration["endpoints"]["etcd"]]
    if override := container.environment.get("ZKP_LEDGER_CLUSTER__ETCD_ENDPOINTS"):
        urls = json.loads(override)
    body = {name: base64.b64encode(value.encode()).decode() for name, value in fields.items()}
    tls = ssl.create_default_context(cafile=container.etc / "authority.pem")
    tls.load_cert_chain(container.etc / "patroni.pem")
    with httpx.Client(verify=tls, trust_env=False, timeout=10) as client:
        for url in urls:
            with suppress(httpx.HTTPError):
                return dict(client.post(f"{url}/v3/kv/{call}", json=body).raise_for_status().json())
    return None


def set_aside(container: Container) -> None:
    """Renames this server's data, so that it copies the restored primary when it starts."""
    data = data_folder(configure(container))
    if data.exists():
        kept = data.rename(
            data.with_name(f"data.before-{datetime.datetime.now(datetime.UTC):%Y%m%dT%H%M%SZ}")
        )
        log("info", f"the previous data is kept in {kept}")

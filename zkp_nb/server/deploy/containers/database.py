"""Starts a PostgreSQL server under Patroni, with its backups, and restores it."""

from __future__ import annotations

import base64
import datetime
import json
import os
import ssl
import subprocess
import sys
import time
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any, Final

import httpx
import psycopg
import yaml
from psycopg import sql

from zkp_nb.errors import ZkpError
from zkp_nb.server.backups.pgbackrest import archive_parameters
from zkp_nb.server.backups.single import holds_snapshots
from zkp_nb.server.deploy.configuration import Configuration
from zkp_nb.server.deploy.containers import layout
from zkp_nb.server.deploy.containers.context import Container, Start, log
from zkp_nb.server.deploy.containers.nodes import variables_for
from zkp_nb.server.settings import DatabaseSection

_ETCD_WAIT_SECONDS: Final = 120


def _configure(container: Container) -> Configuration:
    container.write_certificates("patroni")
    quoted = container.database_password().replace("'", "''")  # for the string literal in database.sql
    return container.configure(layout.POSTGRES, database_password=quoted)


def _data(configuration: Configuration) -> Path:
    return Path(yaml.safe_load(configuration.render("patroni.yml"))["postgresql"]["data_dir"])


def _backup_environment(container: Container) -> dict[str, str]:
    settings = container.settings("backup") | {"enabled": True, "folder": str(container.path(layout.BACKUPS))}
    if region := container.environment.get("S3_REGION"):
        settings["s3_region"] = region
    found = variables_for({"backup": settings})
    given = {name: value for name, value in container.environment.items() if value}
    return found | given | {"PGPASSWORD": container.secret("postgres_password")}


def start(container: Container) -> Start:
    """Prepares Patroni and the backup scheduler."""
    configuration = _configure(container)
    container.write("database.sql", configuration.render("database.sql"))
    patroni, pgbackrest = (
        yaml.safe_load(configuration.render("patroni.yml")),
        container.etc / "pgbackrest.conf",
    )
    parameters = patroni["postgresql"]["parameters"]
    parameters |= archive_parameters(pgbackrest)
    sockets, port = parameters["unix_socket_directories"], configuration["ports"]["postgres"]
    Path(sockets).mkdir(parents=True, exist_ok=True)
    backups = [
        *("zkp", "backups", "run", "--pgdata", str(_data(configuration)), "--socket-folder", sockets),
        *("--port", str(port), "--pgbackrest-config", str(pgbackrest)),
        *("--metrics-file", str(container.etc / "backups.prom")),
    ]
    exporter = container.exporter(
        "patroni",
        layout.BACKUP_METRICS,
        f"--textfile={container.etc / 'backups.prom'}",
        *(f"--volume={container.path(folder)}" for folder in layout.POSTGRES.volumes),
    )
    is_set = False

    def set_password(_: subprocess.Popen[bytes]) -> None:
        nonlocal is_set
        is_set = is_set or _set_password(container, sockets, port)

    # PGPASSWORD is for the backups. It would override the password with which a standby replicates.
    command = ["env", "-u", "PGPASSWORD", "patroni", container.write("patroni.yml", yaml.safe_dump(patroni))]
    return Start([command, backups, exporter], _backup_environment(container), set_password)


def _set_password(container: Container, sockets: str, port: int) -> bool:
    """Makes the database follow a changed password. Returns False until this server is the primary."""
    role = DatabaseSection().user
    try:
        with psycopg.connect(
            host=sockets,
            port=port,
            user="postgres",
            password=container.secret("postgres_password"),
            target_session_attrs="read-write",
            options="-c synchronous_commit=local",
            connect_timeout=5,
        ) as connection:
            # Hashed here, so that no error can put the password into the server's log.
            hashed = connection.pgconn.encrypt_password(container.database_password().encode(), role.encode())
            connection.execute(
                sql.SQL("ALTER ROLE {} PASSWORD {}").format(sql.Identifier(role), hashed.decode())
            )
    except psycopg.Error:
        return False
    return True


class RestoreUnfinished(ZkpError):
    """The data was replaced, so the other servers must not start with theirs."""


def check_backup(container: Container, options: Sequence[str]) -> None:
    """Tries a restore beside the data, and deletes it. The servers may be running.

    Raises:
        ZkpError: a restore with these options would fail.
    """
    _run_backups(container, "check", *options, "--scratch", str(container.path(layout.DATA)))


def restore(container: Container, options: Sequence[str]) -> None:
    """Restores this server from a backup, and makes it the only one that Patroni accepts as the primary.

    Raises:
        ZkpError: nothing was changed, because the database runs, etcd does not answer or the restore failed.
        RestoreUnfinished: the data is replaced, but cannot be started.
    """
    configuration = _configure(container)
    data, scope = _data(configuration), yaml.safe_load(configuration.render("patroni.yml"))["scope"]
    prefix = f"/service/{scope}/"
    _wait_until_stopped(container, configuration, f"{prefix}leader")
    data.parent.mkdir(parents=True, exist_ok=True)
    _run_backups(container, "restore", *options, "--into", str(data), "--replace")
    control = data / "global" / "pg_control"
    if not control.exists():
        raise RestoreUnfinished(
            "The restored backup is not one of PostgreSQL.", todo="Restore that of a cluster."
        )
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


def _run_backups(container: Container, *arguments: str) -> None:
    for folder in (argument.partition("--restore-from=")[2] for argument in arguments):
        if folder.startswith("/"):
            _check_folder(Path(folder))
    command = ["zkp", "backups", *arguments]
    if subprocess.run(command, env=_backup_environment(container), check=False).returncode:
        raise ZkpError(
            "The backup cannot be restored, and the database is unchanged.",
            why="The message above has the cause.",
        )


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
    deadline = time.monotonic() + _ETCD_WAIT_SECONDS
    while not (answer := _ask_etcd(container, configuration, "range", key=leader_key)) or answer.get("kvs"):
        if time.monotonic() > deadline:
            cause = "PostgreSQL still has a primary" if answer else "etcd does not answer"
            raise ZkpError(
                f"Nothing was restored, because {cause}.",
                todo="Use scripts/disaster-recovery.sh, which stops PostgreSQL. etcd must be running.",
            )
        time.sleep(2)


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
    data = _data(_configure(container))
    if data.exists():
        kept = data.rename(
            data.with_name(f"data.before-{datetime.datetime.now(datetime.UTC):%Y%m%dT%H%M%SZ}")
        )
        log("info", f"the previous data is kept in {kept}")

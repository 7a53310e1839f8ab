"""Starts a PostgreSQL server under Patroni, with its backups, and restores it."""

from __future__ import annotations

import base64
import datetime
import ssl
import subprocess
from collections.abc import Sequence
from pathlib import Path

import httpx
import psycopg
import yaml
from psycopg import sql

from zkp_nb.errors import ZkpError
from zkp_nb.server.backups.pgbackrest import archive_parameters
from zkp_nb.server.deploy.configuration import Configuration
from zkp_nb.server.deploy.containers import layout
from zkp_nb.server.deploy.containers.context import Container, Start, log
from zkp_nb.server.deploy.containers.nodes import variables_for
from zkp_nb.server.settings import DatabaseSection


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
        *("--metrics-port", str(layout.BACKUP_METRICS)),
    ]
    is_set = False

    def set_password(_: subprocess.Popen[bytes]) -> None:
        nonlocal is_set
        is_set = is_set or _set_password(container, sockets, port)

    # PGPASSWORD is for the backups. It would override the password with which a standby replicates.
    command = ["env", "-u", "PGPASSWORD", "patroni", container.write("patroni.yml", yaml.safe_dump(patroni))]
    return Start([command, backups], _backup_environment(container), set_password)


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


def restore(container: Container, options: Sequence[str]) -> None:
    """Restores this server from a backup, and makes Patroni forget the old cluster. No Patroni may be running.

    Raises:
        ZkpError: the restore failed, or etcd does not answer.
    """
    configuration = _configure(container)
    data = _data(configuration)
    data.parent.mkdir(parents=True, exist_ok=True)
    command = ["zkp", "backups", "restore", *options, "--into", str(data), "--replace"]
    if subprocess.run(command, env=_backup_environment(container), check=False).returncode:
        raise ZkpError(
            "The restore failed, and the database is unchanged.", todo="Start it again: ./deploy.sh"
        )
    # Only Patroni's keys: etcd also holds the newest signed checkpoint, which prevents a fork of the log.
    scope = yaml.safe_load(configuration.render("patroni.yml"))["scope"]
    keys = {"key": f"/service/{scope}/", "range_end": f"/service/{scope}0"}
    body = {name: base64.b64encode(key.encode()).decode() for name, key in keys.items()}
    tls = ssl.create_default_context(cafile=container.etc / "authority.pem")
    tls.load_cert_chain(container.etc / "patroni.pem")
    with httpx.Client(verify=tls, trust_env=False, timeout=30) as client:
        for etcd in configuration["endpoints"]["etcd"]:
            try:
                client.post(f"https://{etcd['address']}/v3/kv/deleterange", json=body).raise_for_status()
            except httpx.HTTPError:
                continue
            return
    raise ZkpError("The data is restored, but etcd does not answer.", todo="Start etcd, and restore again.")


def set_aside(container: Container) -> None:
    """Renames this server's data, so that it copies the restored primary when it starts."""
    data = _data(_configure(container))
    if data.exists():
        kept = data.rename(
            data.with_name(f"data.before-{datetime.datetime.now(datetime.UTC):%Y%m%dT%H%M%SZ}")
        )
        log("info", f"the previous data is kept in {kept}")

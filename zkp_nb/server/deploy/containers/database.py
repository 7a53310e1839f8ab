"""Starts a PostgreSQL server under Patroni, with its backups."""

from __future__ import annotations

import subprocess
import sys
from contextlib import AbstractContextManager, closing, nullcontext
from pathlib import Path
from typing import Literal

import httpx
import psycopg
import yaml
from psycopg import sql
from psycopg.conninfo import make_conninfo

from zkp_nb.server.backups.pgbackrest import archive_parameters
from zkp_nb.server.deploy import start_patroni
from zkp_nb.server.deploy.configuration import Configuration, defaults
from zkp_nb.server.deploy.containers import layout, provisioning
from zkp_nb.server.deploy.containers.context import Container, Start, log
from zkp_nb.server.deploy.containers.nodes import variables_for
from zkp_nb.server.deploy.replicas import holds_copy_of_standby


def configure(container: Container) -> Configuration:
    """Writes this server's certificates, and returns its configuration."""
    container.write_certificates("patroni")
    login = container.login()
    quoted = login.password.replace("'", "''")  # for the string literal in database.sql
    return container.configure(
        layout.POSTGRES,
        database_password=quoted,
        database_user=login.user,
        database_name=login.database,
        cluster_id=container.environment.get("ZKP_LEDGER_CLUSTER_ID") or defaults()["cluster_id"],
        python=sys.executable,
        has_regions=layout.REGIONS_SETTING in container.environment,
    )


def data_folder(configuration: Configuration) -> Path:
    """Returns PostgreSQL's data folder."""
    return Path(yaml.safe_load(configuration.render("patroni.yml"))["postgresql"]["data_dir"])


def backup_environment(container: Container) -> dict[str, str]:
    """Returns the variables of `zkp backups`."""
    settings = container.settings("backup") | {"enabled": True, "folder": str(container.path(layout.BACKUPS))}
    if region := container.environment.get("S3_REGION"):
        settings["s3_region"] = region
    found = variables_for({"backup": settings})
    given = {name: value for name, value in container.environment.items() if value}
    return found | given | {"PGPASSWORD": container.secret("postgres_password")}


def tuning(container: Container) -> dict[str, str]:
    """Returns the parameters of PostgreSQL that the operator has set."""
    return {name: str(value) for name, value in container.settings("postgresql").items()}


def _share_max_connections(patroni_file: str, number: str) -> None:
    """Patroni takes this parameter only from etcd, because all servers must agree on it."""
    command = [
        "patronictl",
        "-c",
        patroni_file,
        "edit-config",
        "--force",
        "--pg",
        f"max_connections={number}",
    ]
    try:
        subprocess.run(command, capture_output=True, check=True, timeout=60)
    except subprocess.SubprocessError:
        log("warning", "etcd has no database yet or does not answer, so max_connections is not changed there")


def _take_permit(container: Container, configuration: Configuration) -> bool:
    """Fetches the permit of a new signing key, on the first server. Returns False if that must be tried again."""
    first = next(iter(layout.POSTGRES.addresses(container.platform))).partition(".")[0]
    if configuration["inventory_hostname"] != first:
        return True
    authority, permit = container.secret("authority.pem"), Path(configuration["database_permit"])
    has_data = start_patroni.has_database(data_folder(configuration), permit)
    try:
        with _open_secrets(container) as store:
            provisioning.take_permit(store, authority, permit)
    except (httpx.HTTPError, OSError) as error:
        if not has_data:
            log("warning", f"cannot tell whether this server has the permit to create a database: {error!r}")
            return False
    if has_data:  # It was restored before it ever started.
        permit.unlink(missing_ok=True)
    return True


def _open_secrets(container: Container) -> AbstractContextManager[provisioning.Store]:
    if container.platform == "compose":
        return nullcontext(provisioning.Volumes(container.path(layout.SECRETS)))
    return closing(provisioning.KubernetesSecrets(container.path(layout.SERVICE_ACCOUNT), seconds=5))


def describe(container: Container) -> Literal["new", "empty", "copy", "stopped", "standby", "primary"]:
    """Returns the state of this server, from which deploy.sh tells whether the cluster can get a primary.

    A `new` server has the permit to create a database, and a `copy` is one of a standby. The last three states are
    those of a server with its own data.
    """
    configuration = configure(container)
    data = data_folder(configuration)
    permit = Path(configuration["database_permit"])
    if not start_patroni.has_database(data, permit):
        mounted = provisioning.Volumes(container.path(layout.SECRETS))
        is_offered = provisioning.offers_permit(mounted, container.secret("authority.pem"))
        return "new" if is_offered or permit.exists() else "empty"
    is_copy = holds_copy_of_standby(data)
    try:
        with psycopg.connect(own_conninfo(container, configuration)) as connection:
            [(is_standby,)] = connection.execute("SELECT pg_is_in_recovery()").fetchall()
    except psycopg.OperationalError:
        return "copy" if is_copy else "stopped"
    if not is_standby:
        return "primary"
    return "copy" if is_copy else "standby"


def own_conninfo(container: Container, configuration: Configuration) -> str:
    """Returns how to reach this server as the superuser, also from a one-off container beside it."""
    return make_conninfo(
        host=configuration["address"],
        port=configuration["ports"]["postgres"],
        user="postgres",
        password=container.secret("postgres_password"),
        sslmode="verify-ca",
        sslrootcert=str(container.etc / "authority.pem"),
        connect_timeout=3,
    )


def start(container: Container) -> Start:
    """Prepares Patroni and the backup scheduler."""
    configuration = configure(container)
    container.write("database.sql", configuration.render("database.sql"))
    patroni, pgbackrest = (
        yaml.safe_load(configuration.render("patroni.yml")),
        container.etc / "pgbackrest.conf",
    )
    parameters = patroni["postgresql"]["parameters"]
    parameters |= archive_parameters(pgbackrest)
    parameters |= tuning(container)
    if max_connections := parameters.pop("max_connections", None):
        patroni["bootstrap"]["dcs"]["postgresql"]["parameters"]["max_connections"] = int(max_connections)
    patroni_file = container.write("patroni.yml", yaml.safe_dump(patroni))
    if max_connections:
        _share_max_connections(patroni_file, max_connections)
    sockets, port = parameters["unix_socket_directories"], configuration["ports"]["postgres"]
    Path(sockets).mkdir(parents=True, exist_ok=True)
    backups = [
        *("zkp", "backups", "run", "--pgdata", str(data_folder(configuration)), "--socket-folder", sockets),
        *("--port", str(port), "--pgbackrest-config", str(pgbackrest)),
        *("--metrics-file", str(container.etc / "backups.prom"), "--database", container.login().database),
    ]
    exporter = container.exporter(
        "patroni",
        layout.BACKUP_METRICS,
        f"--textfile={container.etc / 'backups.prom'}",
        *(f"--volume={container.path(folder)}" for folder in layout.POSTGRES.volumes),
    )
    is_set, is_taken = False, False

    def finish_start(_: subprocess.Popen[bytes]) -> None:
        nonlocal is_set, is_taken
        is_taken = is_taken or _take_permit(container, configuration)
        is_set = is_set or _set_password(container, sockets, port)

    # PGPASSWORD is for the backups. It would override the password with which a standby replicates.
    command = [
        "env",
        "-u",
        "PGPASSWORD",
        sys.executable,
        "-m",
        start_patroni.__name__,
        "patroni",
        patroni_file,
    ]
    # After a crash, Patroni tries only once to archive leftover WAL, with a script that the scheduler writes.
    command = _delay_until_exists(Path(f"{pgbackrest}.archive"), command)
    return Start([command, backups, exporter], backup_environment(container), finish_start)


def _delay_until_exists(file: Path, command: list[str]) -> list[str]:
    """Returns a command that waits for `file` and then becomes `command`, so that signals reach it."""
    script = 'until [ -e "$1" ]; do sleep 0.2; done; shift; exec "$@"'
    return ["sh", "-c", script, "sh", str(file), *command]


def _set_password(container: Container, sockets: str, port: int) -> bool:
    """Makes the database follow a changed password. Returns False until this server is the primary."""
    role = container.login().user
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

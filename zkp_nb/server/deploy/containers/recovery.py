"""The steps of a restore that run in the containers of the PostgreSQL servers."""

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
import yaml

from zkp_nb.errors import ZkpError
from zkp_nb.server.backups.single import holds_snapshots
from zkp_nb.server.deploy.configuration import Configuration
from zkp_nb.server.deploy.containers import layout
from zkp_nb.server.deploy.containers.context import Container, log
from zkp_nb.server.deploy.containers.database import backup_environment, configure, data_folder

_ETCD_WAIT_SECONDS: Final = 120


class RestoreUnfinished(ZkpError):
    """The data was replaced, so the other servers must not start with theirs."""


def is_needed(container: Container) -> bool:
    """Whether the backup folder has backups, and this server no database."""
    has_backups = (container.path(layout.BACKUPS) / "pgbackrest").exists()
    return has_backups and not any(container.path(layout.DATA).rglob("PG_VERSION"))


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
    configuration = configure(container)
    data, scope = data_folder(configuration), yaml.safe_load(configuration.render("patroni.yml"))["scope"]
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
    if subprocess.run(command, env=backup_environment(container), check=False).returncode:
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
    data = data_folder(configure(container))
    if data.exists():
        kept = data.rename(
            data.with_name(f"data.before-{datetime.datetime.now(datetime.UTC):%Y%m%dT%H%M%SZ}")
        )
        log("info", f"the previous data is kept in {kept}")

"""What an operator does to the drill's cluster."""

from __future__ import annotations

import os
import shutil
import subprocess
import time
from collections.abc import Callable, Mapping
from pathlib import Path

import psycopg

from zkp_nb.server.backups.config import BackupError, Bucket
from zkp_nb.server.deploy.drill.s3 import variables_of
from zkp_nb.server.deploy.local import programs
from zkp_nb.server.deploy.local.cluster import LocalCluster
from zkp_nb.server.deploy.local.layout import MONITOR
from zkp_nb.server.deploy.local.service import kill

_PATIENCE = 600


def until(ready: Callable[[], object], what: str) -> None:
    """Waits for a condition, and raises a `BackupError` that names it if it does not come."""
    end = time.monotonic() + _PATIENCE
    while not ready():
        if time.monotonic() > end:
            raise BackupError(f"The drill waited in vain for {what}.")
        time.sleep(0.25)


class Site:
    """A local cluster with backups to a bucket."""

    def __init__(self, folder: Path, bucket: Bucket) -> None:
        self._bucket = bucket
        variables = {
            "s3_endpoint": bucket.endpoint, "s3_bucket": bucket.name, "s3_authority": str(bucket.authority),
            "s3_access_key": bucket.access_key, "s3_secret_key": bucket.secret_key,
            "backup_metrics": "zkp-backup.prom",  # in the folder of each machine
            "requests_per_minute": 600_000,
        }  # fmt: skip
        self.cluster = LocalCluster.create(folder, variables)
        self._first = next(iter(self.cluster.machines))

    def wait_for_backup(self) -> None:
        """Waits until the primary's scheduler has verified a backup."""
        service = self.cluster.services[self.cluster.primary()]["zkp-backup"]
        record = service.folder / "state/zkp-backup/backups/verified.json"
        until(lambda: record.exists() or not service.runs, f"a backup; see {service.log}")
        if not record.exists():
            raise BackupError("The backup service ended.", todo=f"Read {service.log}.")
        time.sleep(1)  # backups are dated to the second

    def archive(self) -> str:
        """Has the current WAL segment archived now rather than within a minute. Returns its name."""
        state = self.cluster.folder / self.cluster.primary() / "state/patroni"
        with psycopg.connect(
            host=str(state),
            port=self.cluster.ports["postgres"],
            user="postgres",
            password=self.cluster.secrets["postgres_password"],
            dbname="postgres",
        ) as session:
            [(name,)] = session.execute("SELECT pg_walfile_name(pg_switch_wal())").fetchall()
        until((state / f"data/pg_wal/archive_status/{name}.done").exists, "the WAL to be archived")
        return str(name)

    def destroy(self) -> None:
        """Kills every process and deletes all data: the databases, etcd and the local backups.

        The configuration stays, as the playbook would write it again from the vault.
        """
        cluster = self.cluster
        processes = [
            each for its in cluster.services.values() for one in its.values() for each in one.processes()
        ]
        postgres = [each for machine in cluster.machines for each in cluster.postgres(machine)]
        kill([each for each in processes if each not in postgres])
        cluster.stop()
        for machine, services in cluster.services.items():
            shutil.rmtree(
                cluster.folder / machine / "state", ignore_errors=machine == MONITOR
            )  # never started
            for name in services:
                (cluster.folder / machine / "state" / name).mkdir(parents=True)

    @property
    def data(self) -> Path:
        """The data folder that is restored."""
        return self.cluster.folder / self._first / "state/patroni/data"

    def restore(self, *options: str) -> subprocess.CompletedProcess[str]:
        """Runs `zkp backups restore` for the first machine."""
        words = ["backups", "restore", f"--restore-from={self._bucket}", f"--into={self.data}", *options]
        return self._zkp(words, variables_of(self._bucket))

    def start_restored(self) -> None:
        """Starts the restored primary first, as an empty machine would create an empty database."""
        cluster = self.cluster
        for service in cluster.every("etcd"):
            service.start()
        until(lambda: all(cluster.ready(each, "etcd") for each in cluster.machines), "etcd")
        cluster.services[self._first]["patroni"].start()
        until(cluster.primary, "the restored primary")
        cluster.start()

    def on_node(self, *words: str) -> subprocess.CompletedProcess[str]:
        """Runs a command of `zkp` with the settings of a node."""
        etc = self.cluster.folder / self._first
        lines = (etc / "node.env").read_text().splitlines()
        variables = dict(each.split("=", 1) for each in lines if "=" in each and each[0] != "#")
        return self._zkp([*words, f"--config={etc / 'node.toml'}"], variables)

    def _zkp(self, words: list[str], variables: Mapping[str, str]) -> subprocess.CompletedProcess[str]:
        kept = {name: value for name, value in os.environ.items() if name.startswith("PYTHON")}
        return subprocess.run(
            [*programs.unprivileged(), *programs.command("zkp"), *words],
            env={**kept, "PATH": programs.search_path(), **variables},
            capture_output=True,
            text=True,
            check=False,
        )

"""What an operator does to the drill's cluster."""

from __future__ import annotations

import json
import os
import secrets
import shlex
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Mapping
from pathlib import Path

import psycopg

from zkp_nb.server.backups.config import BackupError, Bucket
from zkp_nb.server.deploy.drill import job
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
    """A local cluster with encrypted backups to a bucket."""

    def __init__(self, folder: Path, bucket: Bucket) -> None:
        self._bucket, self._passphrase = bucket, secrets.token_hex(16)
        variables = {
            "s3_endpoint": bucket.endpoint, "s3_bucket": bucket.name, "s3_authority": str(bucket.authority),
            "s3_access_key": bucket.access_key, "s3_secret_key": bucket.secret_key,
            "backup_passphrase": self._passphrase, "s3_timeout_seconds": 5,
            "backup_metrics": "zkp-backup.prom",  # in the folder of each machine
            "requests_per_minute": 600_000,
        }  # fmt: skip
        self.cluster = LocalCluster.create(folder, variables)
        self._first = next(iter(self.cluster.machines))

    def wait_for_metrics(
        self, wanted: Callable[[Mapping[str, float]], object], what: str
    ) -> dict[str, float]:
        """Waits until the metrics of the primary's backup scheduler meet a condition, and returns them."""
        service = self.cluster.services[self.cluster.primary()]["zkp-backup"]
        file = service.folder / "zkp-backup.prom"
        metrics: dict[str, float] = {}
        file.unlink(missing_ok=True)  # it is written every five seconds

        def is_met() -> object:
            if not service.runs:
                raise BackupError("The backup service ended.", todo=f"Read {service.log}.")
            lines = file.read_text().splitlines() if file.exists() else []
            samples = (line.rpartition(" ") for line in lines if not line.startswith("#"))
            metrics.clear()
            metrics.update({series: float(value) for series, _, value in samples})
            return metrics and wanted(metrics)

        until(is_met, f"{what}; see {service.log}")
        return metrics

    def take(self, *options: str) -> subprocess.CompletedProcess[str]:
        """Runs `zkp backups take` on the primary, with the options and the variables of its scheduler."""
        service = self.cluster.services[self.cluster.primary()]["zkp-backup"]
        words = shlex.split(service.definition["run"])
        server = words[words.index("run") + 1 : words.index("--metrics-file")]
        return self._zkp(["backups", "take", *server, *options], _variables(service.folder / "backup.env"))

    def is_archived_locally(self, segment: str) -> bool:
        """Whether the primary's local repository holds a WAL segment."""
        return any((self.cluster.folder / self.cluster.primary() / "state/zkp-backup").rglob(f"{segment}-*"))

    def archive(self) -> str:
        """Has the current WAL segment archived now, to one repository at least. Returns its name."""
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
        return self._zkp(words, variables_of(self._bucket) | {"BACKUP_PASSPHRASE": self._passphrase})

    def restore_by_job(self, root: Path) -> subprocess.CompletedProcess[str]:
        """Runs the Kubernetes Job that restores, with the first machine's disk as its volume and its etcd."""
        cluster, machine = self.cluster, self.cluster.folder / self._first
        self._start_etcd()
        certificate, end, key = (
            (machine / "patroni.pem").read_text().rpartition("-----END CERTIFICATE-----\n")
        )
        objects = {
            "zkp-ledger-secrets": {"database-url": "postgresql://zkp_ledger:unused@postgres/zkp_ledger"},
            "zkp-ledger-options": variables_of(self._bucket) | {"BACKUP_PASSPHRASE": self._passphrase},
            "zkp-ledger-config": {
                "production.toml": f'[backup]\ns3_authority = "{self._bucket.authority}"\n'
            },
            "zkp-ledger-postgres": {
                "server.crt": certificate + end,
                "server.key": key,
                "authority.pem": cluster.authority.read_text(),
                **{name: cluster.secrets[name] for name in ("postgres_password", "replication_password")},
            },
        }
        command, variables = job.prepare(
            "restore/restore.yaml", root, objects, {"data-postgres-0": machine / "state"}
        )
        # The names of Kubernetes services do not resolve here.
        etcd = json.dumps([cluster.url_of(name, "etcd") for name in cluster.machines])
        return _run(command, variables | {"ZKP_LEDGER_CLUSTER__ETCD_ENDPOINTS": etcd})

    def start_restored(self) -> None:
        """Starts the restored primary first, as an empty machine would create an empty database."""
        cluster = self.cluster
        self._start_etcd()
        cluster.services[self._first]["patroni"].start()
        until(cluster.primary, "the restored primary")
        cluster.start()

    def on_node(self, *words: str) -> subprocess.CompletedProcess[str]:
        """Runs a command of `zkp` with the settings of a node."""
        etc = self.cluster.folder / self._first
        return self._zkp([*words, f"--config={etc / 'node.toml'}"], _variables(etc / "node.env"))

    def _start_etcd(self) -> None:
        cluster = self.cluster
        for service in cluster.every("etcd"):
            service.start()
        until(lambda: all(cluster.ready(machine, "etcd") for machine in cluster.machines), "etcd")

    def _zkp(self, words: list[str], variables: Mapping[str, str]) -> subprocess.CompletedProcess[str]:
        return _run([*programs.command("zkp"), *words], variables)


def _variables(file: Path) -> dict[str, str]:
    lines = file.read_text().splitlines()
    return dict(line.split("=", 1) for line in lines if "=" in line and line[0] != "#")


def _run(command: list[str], variables: Mapping[str, str]) -> subprocess.CompletedProcess[str]:
    kept = {name: value for name, value in os.environ.items() if name.startswith("PYTHON")}
    path = os.pathsep.join([str(Path(sys.executable).parent), programs.search_path()])  # the Job runs `zkp`
    return subprocess.run(
        [*programs.unprivileged(), *command],
        env={**kept, "PATH": path, **variables},
        capture_output=True,
        text=True,
        check=False,
    )

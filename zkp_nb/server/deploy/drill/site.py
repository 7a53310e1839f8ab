"""What an operator does to the drill's cluster."""

from __future__ import annotations

import json
import secrets
import shutil
import signal
import subprocess
from collections.abc import Callable, Mapping
from pathlib import Path

from zkp_nb.server.backups.config import BackupError, Bucket
from zkp_nb.server.deploy.drill import job
from zkp_nb.server.deploy.drill.s3 import variables_of
from zkp_nb.server.deploy.local import backups, programs
from zkp_nb.server.deploy.local.cluster import LocalCluster
from zkp_nb.server.deploy.local.layout import BACKUP_METRICS, MONITOR
from zkp_nb.server.deploy.local.service import kill
from zkp_nb.util.waiting import wait_for

_PATIENCE = 600


def until(ready: Callable[[], object], what: str) -> None:
    """Waits for a condition, and raises a `BackupError` that names it if it does not come."""
    if not wait_for(ready, _PATIENCE, pause=0.25):
        raise BackupError(f"The drill waited in vain for {what}.")


class Site:
    """A local cluster with encrypted backups to a bucket."""

    def __init__(self, folder: Path, bucket: Bucket) -> None:
        self._bucket, self._passphrase = bucket, secrets.token_hex(16)
        variables = {
            "s3_endpoint": bucket.endpoint, "s3_bucket": bucket.name, "s3_authority": str(bucket.authority),
            "s3_access_key": bucket.access_key, "s3_secret_key": bucket.secret_key,
            "backup_passphrase": self._passphrase, "s3_timeout_seconds": 5, "backup_wal_seconds": 60,
            "requests_per_minute": 600_000,
        }  # fmt: skip
        self.cluster = LocalCluster.create(folder, variables)
        self._first = next(iter(self.cluster.machines))

    def wait_for_metrics(
        self, wanted: Callable[[Mapping[str, float]], object], what: str
    ) -> dict[str, float]:
        """Waits until the metrics of the primary's backup scheduler meet a condition, and returns them."""
        service = self.cluster.services[self.cluster.primary()]["zkp-backup"]
        metrics: dict[str, float] = {}
        (service.folder / BACKUP_METRICS).unlink(missing_ok=True)  # it is written every five seconds

        def is_met() -> object:
            if not service.runs:
                raise BackupError("The backup service ended.", todo=f"Read {service.log}.")
            metrics.clear()
            metrics.update(backups.read_metrics(service.folder))
            return metrics and wanted(metrics)

        until(is_met, f"{what}; see {service.log}")
        return metrics

    def is_archived_locally(self, segment: str) -> bool:
        """Whether the primary's local repository holds a WAL segment."""
        return any((self.cluster.folder / self.cluster.primary() / "state/zkp-backup").rglob(f"{segment}-*"))

    def destroy(self) -> None:
        """Kills every process and deletes all data: the databases, etcd and the local backups.

        The configuration stays, as the playbook would write it again from the vault.
        """
        cluster = self.cluster
        for scheduler in cluster.every("zkp-backup"):  # first, as it keeps starting processes
            scheduler.stop(signal.SIGKILL)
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
        return programs.run_zkp(words, variables_of(self._bucket) | {"BACKUP_PASSPHRASE": self._passphrase})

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
        return programs.run(command, variables | {"ZKP_LEDGER_CLUSTER__ETCD_ENDPOINTS": etcd})

    def _start_etcd(self) -> None:
        cluster = self.cluster
        for service in cluster.every("etcd"):
            service.start()
        until(lambda: all(cluster.ready(machine, "etcd") for machine in cluster.machines), "etcd")

"""The backups of a local cluster: one repository that its machines share, outside the cluster's folder."""

from __future__ import annotations

import itertools
import os
import shlex
import shutil
import subprocess
from collections.abc import Callable, Sequence
from contextlib import suppress
from pathlib import Path

import psycopg

from zkp_nb.errors import ZkpError
from zkp_nb.server.backups.archiving import follow_fence
from zkp_nb.server.backups.cluster import LOCAL_RECORD, is_backed_up
from zkp_nb.server.backups.config import BackupError
from zkp_nb.server.deploy.local import layout, programs
from zkp_nb.server.deploy.local.cluster import BACKUP_SERVICE, LocalCluster
from zkp_nb.util.waiting import wait_for

_PATIENCE_SECONDS = 300


def configure(
    cluster: LocalCluster, wanted: bool | None, folder: Path | None, warn: Callable[[str], object]
) -> LocalCluster:
    """Turns backups on or off, and returns the cluster with that setting.

    Args:
        cluster: which may be running.
        wanted: None keeps an earlier choice. Without one, backups are turned on if they can be.
        folder: for the backups. Default: the earlier one, or a new one beside the cluster's.
        warn: is told why backups stay off.
    """
    description = layout.read(cluster.folder)
    programs.postgres_folder(cluster.existing_data(), backups=False)  # this fault is not one of the backups
    if wanted is None:
        wanted = True if folder or cluster.has_backups else description.variables.get("backups")
    enabled = description.variables["backups"] = wanted is not False
    is_change = enabled != cluster.has_backups or folder not in (None, cluster.backup_folder)
    # Backups that were configured by hand in `cluster.json` stay in the folder of each machine.
    folder = folder or cluster.backup_folder or (_unused_folder(cluster.folder) if is_change else None)
    try:
        if enabled and folder is not None:
            programs.postgres_folder(cluster.existing_data(), backups=True)
        if is_change and any(map(cluster.postgres, cluster.machines)):
            raise BackupError(
                "Backups cannot be turned on, turned off or moved while the cluster runs.",
                todo="Run `zkp cluster down` first.",
            )
        if enabled and folder is not None:
            description.variables["backup_folder"] = str(folder)
            _claim(folder, cluster.folder, description)
            if is_change:  # its WAL has a gap, so a full backup is due
                (folder / LOCAL_RECORD).unlink(missing_ok=True)
    except ZkpError as error:
        if wanted is None:
            warn(f"This cluster has no backups. {error}")
            return cluster
        if is_change:
            raise
        raise BackupError(error.what, why=error.why, todo=f"{error.todo} Or add --no-backups.") from None
    layout.write(cluster.folder, description)
    for name in ("BACKUP_PASSPHRASE", "S3_BUCKET"):
        if enabled and os.environ.get(name) and name.lower() not in description.variables:
            warn(f"A local cluster ignores {name}: its backups are in a folder, and not encrypted.")
    return LocalCluster(cluster.folder)


def wait_for_backup(cluster: LocalCluster, folder: Path) -> bool:
    """Waits until a verified backup and the WAL since lead to the present. False if the cluster is fenced."""

    def outcome() -> str:
        with suppress(ZkpError, psycopg.OperationalError), cluster.connect() as session:  # in a failover
            if follow_fence(session, Path(session.info.host, "data")):
                return "fenced"
            if is_backed_up(session, folder):
                return "backed up"
            metrics = read_metrics(cluster.folder / cluster.require_primary())
            if metrics.get('zkp_backup_failed{repository="local"}'):
                return "failed"
        return ""

    state = wait_for(outcome, _PATIENCE_SECONDS, pause=0.5)
    if state in ("fenced", "backed up"):
        return state == "backed up"
    # The scheduler may pause for an hour before its next try. This one succeeds, or names the cause.
    if (ended := take(cluster)).returncode:
        raise BackupError("The cluster runs, but its backup failed.", why=ended.stderr.strip())
    return True


def read_metrics(machine: Path) -> dict[str, float]:
    """Returns the value of each series that the scheduler last wrote in a machine's folder."""
    file = machine / layout.BACKUP_METRICS
    lines = file.read_text().splitlines() if file.exists() else []
    samples = (line.rpartition(" ") for line in lines if not line.startswith("#"))
    return {series: float(value) for series, _, value in samples}


def take(cluster: LocalCluster, *options: str) -> subprocess.CompletedProcess[str]:
    """Runs `zkp backups take` on the primary, with the options and the variables of its scheduler."""
    if not cluster.has_backups:
        raise BackupError(
            "This cluster's backups are off.", todo="Run `zkp cluster down`, then `zkp cluster up --backups`."
        )
    service = cluster.services[cluster.require_primary()][BACKUP_SERVICE]
    words = shlex.split(service.definition["run"])
    server = words[words.index("run") + 1 : words.index("--metrics-file")]
    return programs.run_zkp(["backups", "take", *server, *options], service.environment())


def restore(source: Path, folder: Path, options: Sequence[str]) -> subprocess.CompletedProcess[str]:
    """Recreates a stopped cluster in a new or empty folder, with `zkp backups restore` and its `options`."""
    programs.check_machine()
    if not layout.exists(source, layout.BACKUP_COPY):
        raise BackupError(
            f"{source} is not the backup folder of a local cluster.",
            why=f"It has no {layout.BACKUP_COPY}.",
            todo="Name the folder that `zkp cluster up` printed. For other backups, use `zkp backups restore`.",
        )
    description = layout.read(source, layout.BACKUP_COPY)
    if layout.exists(folder):
        raise BackupError(
            f"There is a cluster in {folder}.", todo="Run `zkp cluster down`, and move that folder aside."
        )
    layout.check_new_folder(folder)
    _check_apart(source, folder)
    if layout.listens(description, "postgres"):
        raise BackupError(
            f"The cluster's database port {description.ports['postgres']} is in use.",
            why="If the cluster still runs, a second copy would fork its log.",
            todo="Run `zkp cluster down` for it. If its folder is gone, end its processes.",
        )
    machine = folder / next(iter(description.machines))
    words = ["backups", "restore", f"--restore-from={source}", f"--into={machine / layout.DATA}", *options]
    try:
        ended = programs.run_zkp(
            words, {"BACKUP_PASSPHRASE": description.variables.get("backup_passphrase", "")}
        )
        if not ended.returncode:
            description.variables |= {"backups": True, "backup_folder": str(source)}
            layout.write(folder, description)
    finally:
        if not layout.exists(folder):
            shutil.rmtree(machine, ignore_errors=True)
    return ended


def _unused_folder(cluster: Path) -> Path:
    """The backups of a deleted cluster keep their name."""
    names = (f"{cluster}-backups{f'-{number}' if number > 1 else ''}" for number in itertools.count(1))
    return Path(next(name for name in names if not os.path.lexists(name)))


def _check_apart(folder: Path, cluster: Path) -> None:
    if folder.is_relative_to(cluster) or cluster.is_relative_to(folder):
        raise BackupError(
            f"The backup folder {folder} overlaps the cluster's, so both would be lost together.",
            todo="Choose two separate folders.",
        )


def _claim(folder: Path, cluster: Path, description: layout.Description) -> None:
    """Puts the cluster's description into a folder that is empty or its own: a restore needs the secrets."""
    _check_apart(folder, cluster)
    todo = "Choose a new or empty folder with --backup-folder."
    try:
        if layout.exists(folder, layout.BACKUP_COPY):
            if (
                layout.read(folder, layout.BACKUP_COPY).secrets["log_signing_key"]
                != description.secrets["log_signing_key"]
            ):
                raise BackupError(f"{folder} holds the backups of another cluster.", todo=todo)
        elif folder.exists() and any(folder.iterdir()):
            raise BackupError(f"{folder} is not empty.", todo=todo)
        layout.write(folder, description, layout.BACKUP_COPY)
    except OSError as error:
        raise BackupError(f"{folder} cannot be written.", why=f"{error.strerror}.", todo=todo) from None

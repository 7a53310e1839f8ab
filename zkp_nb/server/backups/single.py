"""The backups of a single node: verified snapshots in a folder, and in S3 without the signing keys."""

from __future__ import annotations

import re
import shutil
import tempfile
from collections.abc import Iterable, Sequence
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Final

from zkp_nb.ledger.identity import read_signer
from zkp_nb.server.backup import backup as copy_node
from zkp_nb.server.backup import log_folders
from zkp_nb.server.backups import logs
from zkp_nb.server.backups.config import BackupError, Bucket, Location, configured_bucket, next_run
from zkp_nb.server.backups.programs import Rclone, find
from zkp_nb.server.backups.scheduler import Scheduler
from zkp_nb.server.settings import BackupSection, Settings

_NAME: Final = "%Y%m%dT%H%M%SZ"
_REMOTE: Final = "snapshots"
_FENCE: Final = "restored"
"""A file in the data folder: the node does not start, as its logs may lack entries that were signed."""


def scheduler_for(settings: Settings) -> Scheduler | None:
    """What takes the backups of a single node; None where it has none.

    Raises:
        BackupError: the node was restored and may not sign yet, or rclone is missing.
        SettingsError: `[backup]` cannot be used.
    """
    if settings.database.engine != "sqlite":
        return None
    data = settings.server.data_folder.absolute()
    if is_fenced(data):
        raise BackupError(
            f"The node in {data} was restored from a backup and may lack entries that were signed.",
            why="Its next checkpoint could contradict one that readers hold.",
            todo="See `zkp backups resume --help`.",
        )
    return Scheduler(SinglePlan(settings.backup, data)) if settings.backup.enabled else None


class SinglePlan:
    """A `Plan` for the node whose data folder is `data`."""

    def __init__(self, backup: BackupSection, data: Path) -> None:
        next_run(backup.schedule, datetime.now(UTC))
        self._backup, self._data = backup, data
        self._folder = (backup.folder or data / "backups").absolute()
        self._bucket = configured_bucket(backup)
        if self._bucket is not None:
            find("rclone")

    @property
    def verified(self) -> datetime | None:
        """When the newest snapshot was made; only a verified one gets its name."""
        return max(snapshots(self._folder), default=None)

    def due(self, now: datetime) -> str | None:
        """A snapshot is always full."""
        last = self.verified
        return "full" if last is None or next_run(self._backup.schedule, last) <= now else None

    def take(self, kind: str) -> dict[str, int]:
        """Make a snapshot, check all its logs, upload it, and delete expired ones."""
        with logs.folder_logs(self._data) as found:
            signed = logs.heads(found)
        self._folder.mkdir(mode=0o700, parents=True, exist_ok=True)
        for left in self._folder.glob(".partial-*"):  # of a process that was killed
            shutil.rmtree(left, ignore_errors=True)
        with tempfile.TemporaryDirectory(prefix=".partial-", dir=self._folder) as scratch:
            copy = Path(scratch) / "copy"
            copy_node(self._data, copy)
            now = datetime.now(UTC)
            with logs.folder_logs(copy) as found:
                logs.require(found, signed, "The backup lacks what was signed before it was made.")
                sizes = logs.check_all(found)
            try:
                if self._bucket is not None:
                    self._upload(self._bucket, copy, now)
            finally:  # a local copy is better than none
                copy.rename(self._folder / now.strftime(_NAME))
        for time in _expired(snapshots(self._folder), now, self._backup.retention_days):
            shutil.rmtree(self._folder / time.strftime(_NAME))
        return sizes

    def _upload(self, bucket: Bucket, copy: Path, now: datetime) -> None:
        rclone = Rclone(bucket)
        remote = f"{rclone.root}/{_REMOTE}/{now:{_NAME}}"
        rclone.run("copy", "--exclude", "*.key", "--exclude", "/node.sqlite", copy, remote)
        rclone.run("copy", "--include", "/node.sqlite", copy, remote)  # last: it marks the snapshot as whole
        rclone.run("check", "--download", "--exclude", "*.key", copy, remote)
        for time in _expired(snapshots(bucket), now, self._backup.s3_retention_days):
            rclone.run("purge", f"{rclone.root}/{_REMOTE}/{time:{_NAME}}")


def snapshots(location: Location) -> list[datetime]:
    """When the whole snapshots in a location were made, oldest first."""
    if isinstance(location, Bucket):
        files = Rclone(location).files(_REMOTE)
    else:
        files = [each.relative_to(location).as_posix() for each in location.glob("*/node.sqlite")]
    found = (re.fullmatch(r"(\d{8}T\d{6}Z)/node\.sqlite", each) for each in files)
    return sorted(datetime.fromisoformat(each[1]) for each in found if each)


def holds_snapshots(location: Location) -> bool:
    """Whether a location is a backup of a single node, or holds some."""
    return _is_snapshot(location) or bool(snapshots(location))


def restore(
    location: Location, into: Path, time: datetime | None, keys: Path | None
) -> tuple[dict[str, int], Path | None]:
    """Make `into` the data folder of a node, from the newest snapshot that is not after `time`.

    Signing keys that the snapshot lacks are looked for below `keys`, then below `into`.

    Returns:
        The size of each log, and the folder to which the former files were moved.
    """
    into.mkdir(mode=0o700, parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix=".restoring-", dir=into) as scratch:
        copy = Path(scratch) / "copy"
        _fetch(location, time, copy)
        with logs.folder_logs(copy) as found:
            sizes = logs.check_all(found)
        for folder, name in zip(log_folders(copy), sizes, strict=True):
            _add_key(folder, name, [copy, *filter(None, [keys]), into])
        for each in copy.rglob("*"):
            each.chmod(0o700 if each.is_dir() else 0o600)
        if not (into / "signed.sqlite").exists():  # which would show by itself whether entries are missing
            (into / _FENCE).write_text("See `zkp backups resume --help`.\n")
        previous = into / f"before-{datetime.now(UTC):{_NAME}}"
        for old in [*into.glob("ledger*"), *into.glob("node.sqlite*"), *into.glob("namespaces")]:
            previous.mkdir(mode=0o700, exist_ok=True)
            old.rename(previous / old.name)
        for each in copy.iterdir():
            each.rename(into / each.name)
    return sizes, previous if previous.exists() else None


def is_fenced(data: Path) -> bool:
    """Whether the node was restored and may not start yet."""
    return (data / _FENCE).exists()


def lift_fence(data: Path) -> None:
    """Let the node start."""
    (data / _FENCE).unlink()


def _add_key(folder: Path, name: str, places: Sequence[Path]) -> None:
    wanted = f"ledger.{name.rpartition('/')[2]}.key"
    source = next((each for place in places for each in place.rglob(wanted)), None)
    if source is None or read_signer(source).name != name:
        raise BackupError(
            f"The signing key of {name} is missing.",
            why="Signing keys are never uploaded to S3.",
            todo=f"Name the folder with your copy of {wanted} with --signing-keys.",
        )
    if source != folder / wanted:
        shutil.copyfile(source, folder / wanted)


def _is_snapshot(location: Location) -> bool:
    return isinstance(location, Path) and (location / "ledger.sqlite").is_file()


def _fetch(location: Location, time: datetime | None, copy: Path) -> None:
    if _is_snapshot(location):
        if time is not None:
            raise BackupError(f"{location} is one snapshot.", todo="Leave --to-time out.")
        shutil.copytree(str(location), copy)
        return
    second = timedelta(seconds=1)  # names are rounded down
    usable = [each for each in snapshots(location) if time is None or each + second <= time]
    if not usable:
        raise BackupError(f"There is no snapshot that old in {location}.", todo="See `zkp backups list`.")
    name = usable[-1].strftime(_NAME)
    if isinstance(location, Bucket):
        rclone = Rclone(location)
        rclone.run("copy", f"{rclone.root}/{_REMOTE}/{name}", copy)
    else:
        shutil.copytree(location / name, copy)
    if not (copy / "ledger.sqlite").is_file():
        raise BackupError(f"The snapshot {name} in {location} has lost its log.")


def _expired(times: Sequence[datetime], now: datetime, days: int) -> Iterable[datetime]:
    """The snapshots that no time of the last `days` days needs. The newest older one is still needed."""
    return [each for each in times if each <= now - timedelta(days=days)][:-1]

"""The backups of a single node: verified snapshots in a folder, and in S3 without the signing keys."""

from __future__ import annotations

import re
import shutil
import sqlite3
import tempfile
from collections.abc import Callable, Iterable, Iterator, Sequence
from contextlib import closing, contextmanager, suppress
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Final

from zkp_nb.errors import ZkpError
from zkp_nb.formats.documents import sha256_hex
from zkp_nb.ledger.identity import read_signer
from zkp_nb.server.backup import backup as copy_node
from zkp_nb.server.backup import log_folders
from zkp_nb.server.backups import encryption, logs
from zkp_nb.server.backups.archive import Backup, first_whole
from zkp_nb.server.backups.config import BackupError, Bucket, Damaged, Location, configured_bucket, next_run
from zkp_nb.server.backups.programs import ProgramFailed, Rclone, find
from zkp_nb.server.backups.scheduler import Plan, Scheduler
from zkp_nb.server.logs import log
from zkp_nb.server.settings import BackupSection, Settings
from zkp_nb.storage.sqlite import BUSY_TIMEOUT
from zkp_nb.util.files import write_private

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


class SinglePlan(Plan):
    """The snapshots of the node whose data folder is `data`."""

    def __init__(self, backup: BackupSection, data: Path) -> None:
        next_run(backup.schedule, datetime.now(UTC))
        encryption.passphrase()
        folder = (backup.folder or data / "backups").absolute()
        repositories = {"local": _Snapshots(data, folder, backup.schedule, backup.retention_days)}
        if (bucket := configured_bucket(backup)) is not None:
            find("rclone")
            repositories["s3"] = _Snapshots(data, bucket, backup.schedule, backup.s3_retention_days)
        self.repositories = repositories


class _Snapshots:
    """A `RepositoryPlan`. Only a verified snapshot gets its name."""

    def __init__(self, data: Path, location: Location, schedule: str, days: int) -> None:
        self._data, self._location, self._schedule, self._days = data, location, schedule, days
        self._uploaded: list[datetime] | None = None

    @property
    def verified(self) -> datetime | None:
        """When the newest snapshot was made."""
        if isinstance(self._location, Bucket):
            return max(self._uploaded or (), default=None)
        with suppress(OSError):
            return max(snapshots(self._location), default=None)
        return None

    def catch_up(self) -> None:
        """Learn what the bucket holds, once."""
        if isinstance(self._location, Bucket) and self._uploaded is None:
            self._uploaded = snapshots(self._location)

    def due(self, now: datetime) -> str | None:
        """A snapshot is always full."""
        last = self.verified
        return "full" if last is None or next_run(self._schedule, last) <= now else None

    def take(self, kind: str) -> dict[str, int]:
        """Make a snapshot, check all its logs, store it, and delete expired ones."""
        location = self._location
        earlier = snapshots(location)
        if earlier:
            encryption.check_continues(self._start_of(earlier[-1]), location)
        marks = _read_marks(self._data)  # first, as the logs may be growing
        with logs.folder_logs(self._data) as found:
            lacking = logs.missing(found, marks)
            if found[0].key.name in map(logs.origin, lacking):
                raise BackupError(
                    "This node lacks entries that it signed, so it takes no backup.",
                    why=" ".join(lacking.values()),
                    todo="Restore the newest snapshot, or see Missing entries in the manual.",
                )
            signed = logs.heads(found)
        # What is not encrypted yet stays on the node's own disk.
        with (
            _scratch(
                self._data, f".checking-{'s3' if isinstance(location, Bucket) else 'local'}-"
            ) as private,
            _scratch(private if isinstance(location, Bucket) else location, ".partial-") as scratch,
        ):
            copy, plain = scratch / "copy", private / "plain"
            copy_node(self._data, copy, encryption.passphrase(), private)
            now = datetime.now(UTC).replace(microsecond=0)
            with logs.folder_logs(plain if encryption.decrypt(copy, plain, location) else copy) as found:
                logs.require(found, signed, "The backup lacks what was signed before it was made.")
                sizes = logs.check_all(found)
            if isinstance(location, Bucket):
                _upload(Rclone(location), copy, _path(location, now))
                self._uploaded = [now]
            else:
                copy.rename(_path(location, now))
        if lacking:  # the other namespaces still sign, and need their backups
            log("error", "no snapshot expires while entries are missing", why=" ".join(lacking.values()))
            return sizes
        for time in _expired(earlier, now, self._days):
            if isinstance(location, Bucket):
                Rclone(location).run("purge", _path(location, time))
            else:
                shutil.rmtree(_path(location, time))
        return sizes

    def _start_of(self, time: datetime) -> bytes:
        file, length = f"{_path(self._location, time)}/node.sqlite", encryption.HEADER_BYTES
        if isinstance(self._location, Bucket):
            return Rclone(self._location).run("cat", f"--head={length}", file).encode()
        with open(file, "rb") as content:
            return content.read(length)


def _read_marks(data: Path) -> list[bytes]:
    if not (data / "signed.sqlite").exists():
        return []
    with closing(sqlite3.connect(data / "signed.sqlite", timeout=BUSY_TIMEOUT)) as marks:
        return [note for (note,) in marks.execute("SELECT note FROM logs WHERE note IS NOT NULL")]


@contextmanager
def _scratch(parent: Path, prefix: str) -> Iterator[Path]:
    parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    for left in parent.glob(f"{prefix}*"):  # of a process that was killed
        shutil.rmtree(left, ignore_errors=True)
    with tempfile.TemporaryDirectory(prefix=prefix, dir=parent) as name:
        yield Path(name)


def _path(location: Location, time: datetime) -> str:
    """Where a snapshot is; in a bucket, as rclone names it."""
    root = f"{Rclone(location).root}/{_REMOTE}" if isinstance(location, Bucket) else location
    return f"{root}/{time:{_NAME}}"


def _upload(rclone: Rclone, copy: Path, remote: str) -> None:
    parts = ("--exclude", "*.key", "--exclude", "/node.sqlite"), ("--include", "/node.sqlite")
    for filters in parts:  # node.sqlite is last: it marks the snapshot as whole
        rclone.run("copy", *filters, copy, remote)
        rclone.run("check", "--download", *filters, copy, remote)


def backups(location: Location) -> list[Backup]:
    """The snapshots in a location, oldest first."""
    return [Backup(f"{time:{_NAME}}", "snapshot", time) for time in snapshots(location)]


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
    location: Location,
    into: Path,
    time: datetime | None,
    keys: Path | None,
    label: str | None = None,
    warn: Callable[[str], object] = lambda _: None,
) -> tuple[dict[str, int], Path | None]:
    """Make `into` the data folder of a node, from the snapshot `label` or the newest whole one not after `time`.

    Signing keys that the snapshot lacks are looked for below `keys`, then below `into`.

    Returns:
        The size of each log, and the folder to which the former files were moved.
    """
    into.mkdir(mode=0o700, parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(prefix=".restoring-", dir=into) as scratch:
        copy = Path(scratch) / "copy"
        usable = _choose(location, time, label)
        chosen, sizes = first_whole(
            usable,
            lambda snapshot: (snapshot, _fetch(location, snapshot, copy, _check)),
            lambda text: warn(f"{text} A single node has no WAL, so that one lacks all later entries."),
        )
        _require_longest(location, usable[: usable.index(chosen)], chosen, copy, warn)
        for folder, name in zip(log_folders(copy), sizes, strict=True):
            _add_key(folder, name, [copy, *filter(None, [keys]), into])
        _make_private(copy)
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


def lacking_checkpoints(data: Path, home: str) -> list[bytes]:
    """Returns the checkpoints that `resume` has found missing in this folder, also before a later restore.

    Args:
        home: the name of the home namespace's log. The folder may have held another ledger before.
    """
    return [file.read_bytes() for file in sorted(_lacking_folder(data, home).glob("*.checkpoint"))]


def remember_lacking(data: Path, home: str, notes: Iterable[bytes]) -> None:
    """Add to `lacking_checkpoints`."""
    for note in notes:
        write_private(_lacking_folder(data, home) / f"{sha256_hex(note)}.checkpoint", note)


def lift_fence(data: Path, home: str) -> None:
    """Let the node start."""
    (data / _FENCE).unlink()
    shutil.rmtree(_lacking_folder(data, home), ignore_errors=True)


def _lacking_folder(data: Path, home: str) -> Path:
    return data / f"{_FENCE}-lacks-{home.rpartition('/')[2]}"


def _add_key(folder: Path, name: str, places: Sequence[Path]) -> None:
    wanted = f"ledger.{name.rpartition('/')[2]}.key"
    files = (file for place in places for file in place.rglob(wanted))
    source = next((file for file in files if not encryption.is_encrypted(file)), None)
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


def _choose(location: Location, time: datetime | None, label: str | None) -> list[Backup]:
    if _is_snapshot(location):
        if time is not None or label is not None:
            raise BackupError(f"{location} is one snapshot.", todo="Leave --to-time and --backup out.")
        return [Backup(str(location), "snapshot", datetime.now(UTC))]
    second = timedelta(seconds=1)  # names are rounded down
    usable = [
        snapshot
        for snapshot in backups(location)
        if (time is None or snapshot.finished + second <= time) and label in (None, snapshot.label)
    ]
    if not usable:
        which = " ".join(filter(None, ["snapshot", label, "that old" if time else None]))
        raise BackupError(f"There is no {which} in {location}.", todo="See `zkp backups list`.")
    return usable


def _require_longest(
    location: Location, older: Sequence[Backup], chosen: Backup, copy: Path, warn: Callable[[str], object]
) -> None:
    """A node that was restored to an earlier time may have taken snapshots of its shortened logs."""
    other, rivals = copy.with_name("older"), []
    with logs.folder_logs(copy) as restored:
        for snapshot in older:
            try:
                sizes = _fetch(location, snapshot, other, _read_sizes)
            except (Damaged, encryption.PassphraseError) as error:
                warn(f"{error.what} It is not compared with {chosen.label}.")
                continue
            with logs.folder_logs(other) as stored:
                if restored[0].key.name in sizes and (missing := logs.missing(restored, logs.heads(stored))):
                    rivals.append((sum(sizes.values()), snapshot.label, " ".join(missing.values())))
    if rivals:
        _, label, why = max(rivals)
        raise BackupError(
            f"The snapshot {chosen.label} lacks entries that the older {label} has.",
            why=why,
            todo=f"Add --backup {label} to restore them, or --backup {chosen.label} to do without.",
        )


def _read_sizes(copy: Path) -> dict[str, int]:
    with logs.folder_logs(copy) as stored:
        return {one.key.name: one.reader.size() for one in stored}


def _fetch(
    location: Location, snapshot: Backup, copy: Path, check: Callable[[Path], dict[str, int]]
) -> dict[str, int]:
    """Put a snapshot's decrypted files into `copy`, and check them. Returns the size of each log."""
    stored = copy.with_name("stored")
    for folder in (copy, stored):
        shutil.rmtree(folder, ignore_errors=True)
    try:
        if isinstance(location, Bucket):
            Rclone(location).run("copy", _path(location, snapshot.finished), stored)
        else:
            shutil.copytree(location if _is_snapshot(location) else location / snapshot.label, stored)
        _make_private(stored)
        if not (was_encrypted := encryption.decrypt(stored, copy, location)):
            stored.rename(copy)
        sizes = check(copy)
    except (ZkpError, OSError, sqlite3.Error) as error:
        if isinstance(error, encryption.PassphraseError):
            raise
        if _is_damage(error):
            raise Damaged(f"The snapshot {snapshot.label} is damaged.", why=str(error)) from None
        todo = "Try again, or name another with --backup."
        raise BackupError(
            f"The snapshot {snapshot.label} cannot be copied.", why=str(error), todo=todo
        ) from None
    if encryption.passphrase() and not was_encrypted:
        raise encryption.PassphraseError(
            f"BACKUP_PASSPHRASE is set, but the snapshot {snapshot.label} is not encrypted.",
            why="Anyone who can write there could have made it, with API keys of their own.",
            todo="If it is from before you set the passphrase, unset that. Otherwise name another with --backup.",
        )
    return sizes


def _is_damage(error: Exception) -> bool:
    """Whether the snapshot is at fault. An older one lacks entries, so an outage is no reason to use it."""
    text = str(error).lower()
    if isinstance(error, ProgramFailed):
        return "corrupted on transfer" in text  # rclone's words for a wrong checksum
    return not any(words in text for words in ("no space left", "quota exceeded", "permission denied"))


def _check(copy: Path) -> dict[str, int]:
    for folder in (copy, *copy.glob("namespaces/*")):
        file = folder / "ledger.sqlite"
        if not file.is_file() or not file.stat().st_size:  # opening it would begin a new log
            raise Damaged(f"It has lost {file.relative_to(copy)}.")
    for key in copy.rglob("ledger.*.key"):
        read_signer(key)
    for file in copy.rglob("node.sqlite"):
        with closing(sqlite3.connect(file)) as state:
            if not file.stat().st_size or state.execute("PRAGMA quick_check").fetchall() != [("ok",)]:
                raise Damaged(f"Its file {file.relative_to(copy)} fails SQLite's check.")
    with logs.folder_logs(copy) as found:
        return logs.check_all(found)


def _make_private(folder: Path) -> None:
    for path in (folder, *folder.rglob("*")):
        path.chmod(0o700 if path.is_dir() else 0o600)


def _expired(times: Sequence[datetime], now: datetime, days: int) -> Iterable[datetime]:
    """The snapshots that no time of the last `days` days needs. The newest older one is still needed."""
    return [each for each in times if each <= now - timedelta(days=days)][:-1]

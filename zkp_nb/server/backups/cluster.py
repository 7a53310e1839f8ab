"""The backups of a cluster. This runs beside every PostgreSQL server and acts on the primary."""

from __future__ import annotations

import fcntl
import json
import math
import shutil
import tempfile
import time
from collections.abc import Iterable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import contextmanager, suppress
from datetime import UTC, datetime
from pathlib import Path
from typing import Final

import psycopg
from prometheus_client.core import GaugeMetricFamily, Metric

from zkp_nb.server.backups import archiving, logs
from zkp_nb.server.backups.archive import Backup
from zkp_nb.server.backups.config import BackupError, Damaged, Location, configured_bucket, next_run
from zkp_nb.server.backups.database import Session, archive_wal, database_logs, fence
from zkp_nb.server.backups.encryption import passphrase
from zkp_nb.server.backups.pgbackrest import AnotherDatabase, Repository, Server, check_version, configure
from zkp_nb.server.backups.replay import Target
from zkp_nb.server.backups.restore import refuse_root, restore, verify
from zkp_nb.server.backups.scheduler import Plan, gauge
from zkp_nb.server.logs import log
from zkp_nb.server.settings import BackupSection, SettingsError

_COMPARE_AGAIN_SECONDS: Final = 600
LOCAL_RECORD: Final = "verified.json"


class ClusterPlan(Plan):
    """Full and incremental backups to a local folder and to S3, each verified by a restore.

    Args:
        backup: the settings.
        server: what is backed up.
        config: where pgBackRest's configuration is written; PostgreSQL's `archive_command` names it too.
    """

    repositories: dict[str, _RepositoryPlan]

    def __init__(self, backup: BackupSection, server: Server, config: Path) -> None:
        refuse_root()
        if backup.folder is None:
            raise SettingsError("The setting [backup] folder is missing.", todo="Name a folder for backups.")
        for schedule in (backup.schedule, backup.incremental_schedule, backup.drill_schedule):
            next_run(schedule, datetime.now(UTC))
        self._server, self._owner = server, Path(f"{config}.owner")
        folder, secret = backup.folder.absolute(), passphrase()
        config.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        places: dict[str, tuple[Location, int]] = {"local": (folder, backup.retention_days)}
        if (bucket := configured_bucket(backup)) is not None:
            places["s3"] = (bucket, backup.s3_retention_days)
        stores = {
            name: Repository(Path(f"{config}.{name}"), location, encrypted=secret is not None)
            for name, (location, _) in places.items()
        }
        # A command that lacks one of the scheduler's variables must not change how WAL is archived.
        with suppress(BlockingIOError), _locked(self._owner, fcntl.LOCK_NB):
            configure(config, list(places.values()), server, secret)  # for those who run pgBackRest directly
            for name, place in places.items():
                configure(stores[name].config, [place], server, secret)
            archiving.write_script(config, list(stores.values()))
        self.repositories = {
            name: _RepositoryPlan(backup, server, folder, store, [s for s in stores.values() if s != store])
            for name, store in stores.items()
        }
        self.drills = self.repositories

    @contextmanager
    def owning_configuration(self) -> Iterator[None]:
        """Meanwhile, other processes use pgBackRest's configuration as it is."""
        with _locked(self._owner):
            yield

    def metrics(self) -> Iterable[Metric]:
        """The state of the WAL archives, damage that was found, the drills, and the fence after a restore."""
        behind = {name: plan.is_behind for name, plan in self.repositories.items()}
        yield gauge("zkp_backup_wal_behind", "Whether WAL has failed to reach the repository.", behind)
        damaged = {name: plan.damaged for name, plan in self.repositories.items()}
        yield gauge("zkp_backup_damaged_time_seconds", "When a backup was last found damaged.", damaged)
        drills = {name: plan.drill_time for name, plan in self.repositories.items()}
        yield gauge("zkp_backup_drill_time_seconds", "When a recovery drill last passed.", drills)
        with suppress(psycopg.Error), _connect(self._server, timeout=2) as session:
            about = "Whether the database was restored and signs nothing."
            yield GaugeMetricFamily("zkp_backup_fenced", about, fence(session) is not None)


def is_backed_up(session: Session, folder: Path) -> bool:
    """Whether the local folder has a verified backup of a primary's current timeline."""
    position = _position(session)
    return position is not None and _read_record(folder / LOCAL_RECORD).get("history") == _history(*position)


class _RepositoryPlan:
    """A `RepositoryPlan` and a `Drill`. It keeps its record in the local folder, but works without it."""

    def __init__(
        self, backup: BackupSection, server: Server, folder: Path, own: Repository, others: list[Repository]
    ) -> None:
        self._schedules = {"full": backup.schedule, "incr": backup.incremental_schedule}
        self._drill_schedule = backup.drill_schedule
        self._server, self._folder, self._own, self._others = server, folder, own, others
        self._name, self._mark = own.config.suffix[1:], archiving.behind_mark(own)
        self._is_local = own.location == folder
        self._record = folder / (LOCAL_RECORD if self._is_local else f"verified-{self._name}.json")
        self._unsaved: dict[str, str] | None = None
        self._compare_at = 0.0 if others else math.inf  # marks do not outlive a container

    @property
    def verified(self) -> datetime | None:
        """When the newest verified backup was made."""
        return self._time("incr")

    @property
    def damaged(self) -> datetime | None:
        """When a backup was last found damaged."""
        return self._time("damaged")

    @property
    def drill_time(self) -> datetime | None:
        """When a recovery drill last passed."""
        return self._time("drill")

    @property
    def is_behind(self) -> bool:
        """Whether a WAL file failed to reach the repository, and it has not caught up since."""
        return self._mark.exists()

    def catch_up(self) -> None:
        """Copy the WAL that only the other repository has. A standby does it too: it may have been the primary."""
        with suppress(psycopg.OperationalError), _connect(self._server) as session:
            archiving.follow_fence(session, self._server.data)
        if archiving.is_suspended(self._server.data):
            return
        if self.is_behind or time.monotonic() >= self._compare_at:
            self._catch_up()

    def due(self, now: datetime) -> str | None:
        """The kind of backup to take now; None on a standby, or while the server is down or fenced."""
        if (position := self._primary_position()) is None:
            return None
        last = self._read()
        # After a failover or a restore, the WAL of the last backup may not lead to the present.
        if last.get("history") != _history(*position) or last.get("locations") != str(self._own.location):
            return "full"
        return next(
            (
                kind
                for kind, schedule in self._schedules.items()
                if next_run(schedule, datetime.fromisoformat(last[kind])) <= now
            ),
            None,
        )

    def take(self, kind: str) -> dict[str, int]:
        """Make a backup, and restore it to check it. Returns the size of each log."""
        with _locked(Path(f"{self._own.config}.taking")):
            with _connect(self._server) as session:
                if (position := _position(session)) is None:
                    raise BackupError("This server is a standby.", todo="Run the command on the primary.")
                if archiving.follow_fence(session, self._server.data):
                    raise BackupError(
                        "This database is fenced, so it takes no backup.",
                        why="It may lack entries, and its backups would expire those that have them.",
                        todo="Run `zkp backups resume` first.",
                    )
                with database_logs(session) as found:
                    signed = logs.heads(found)
            system, segment = position
            self._prepare(system)
            made = self._back_up(kind, segment)
            with self._recording_damage(), self._scratch() as scratch:
                sizes = verify(self._own, made, scratch, self._server.database, signed)
            now = datetime.now(UTC).isoformat()
            times = {"full": now if made.kind == "full" else self._read().get("full", now), "incr": now}
            self._write(times | {"history": _history(*position), "locations": str(self._own.location)})
        return sizes

    def is_drill_due(self, now: datetime) -> bool:
        """The first drill follows the first backup. A standby runs none."""
        last = self.drill_time
        is_time = last is None or next_run(self._drill_schedule, last) <= now
        return is_time and self.verified is not None and self._primary_position() is not None

    def drill(self) -> dict[str, int]:
        """Restore as after a total loss, from the location alone, and compare with the running database."""
        with _locked(Path(f"{self._own.config}.taking")):
            with _connect(self._server) as session:
                with database_logs(session) as stored:
                    signed = logs.heads(stored)
                archive_wal(session, self._server.data)
            self.catch_up()
            with self._recording_damage(), self._scratch() as scratch:
                location, backups = self._own.location, self._own.backups()
                if not backups:
                    raise Damaged(f"The backups in {location} are gone.")
                target = Target(backup=backups[-1].label)  # a fallback would hide damage
                copy = restore(location, scratch / "data", target, self._server.database, signed=signed)
            if copy.missing:
                raise BackupError(f"A restore from {location} lacks entries.", why=" ".join(copy.missing))
            self._write({"drill": datetime.now(UTC).isoformat()})
        return copy.sizes

    def _primary_position(self) -> tuple[int, str] | None:
        try:
            with _connect(self._server) as session:
                return _position(session) if fence(session) is None else None
        except psycopg.OperationalError as error:
            if "authentication" in str(error) or "password" in str(error):
                raise BackupError("PostgreSQL refuses the user postgres.", todo="Set PGPASSWORD.") from None
            return None

    @contextmanager
    def _recording_damage(self) -> Iterator[None]:
        try:
            yield
        except Damaged:  # further incremental backups would build on the damage
            self._write({"history": "", "damaged": datetime.now(UTC).isoformat()})
            raise

    def _prepare(self, system: int) -> None:
        check_version(self._server.data)
        if self._is_local:
            self._folder.mkdir(mode=0o700, parents=True, exist_ok=True)
        if self._own.check_owner(system):
            return
        # Where one holds another database, this one is about to be replaced by a restore: bind none to it.
        for other in self._others:
            try:
                other.check_owner(system)
            except AnotherDatabase:
                raise
            except BackupError:  # its own plan reports that
                continue
        self._own.create()

    def _back_up(self, kind: str, segment: str) -> Backup:
        """A backup waits for its WAL, which a repository that is behind gets only by catching up."""
        if self.is_behind:
            self._catch_up()
        # PostgreSQL lets pgBackRest make one backup at a time.
        with _locked(self._own.config.with_suffix(".copying")), ThreadPoolExecutor(1) as thread:
            running = thread.submit(self._own.take, kind)
            while not wait([running], timeout=1).done:
                if self.is_behind:
                    self._catch_up([segment])
            return running.result()

    def _catch_up(self, more_starts: Sequence[str] = ()) -> None:
        was_behind, owed = False, []
        with suppress(FileNotFoundError):
            was_behind, owed = True, self._mark.read_text().split()
        starts = [backup.first_segment for backup in self._own.backups()]
        starts += more_starts
        is_usable = bool(starts)
        if starts:
            try:
                self._copy_missing(starts)
                if was_behind:  # a second round takes what was archived during the first
                    self._mark.unlink(missing_ok=True)
                    self._copy_missing(starts)
                self._compare_at = math.inf
            except archiving.SourceFailed as error:
                log("warning", "the repository may lack WAL", repository=self._name, why=str(error))
                self._compare_at = time.monotonic() + _COMPARE_AGAIN_SECONDS
                is_usable &= not was_behind
                if was_behind:
                    self._mark.unlink(missing_ok=True)
            needed = {name for name in owed if "." not in name and name >= starts[-1]}
            is_usable &= not needed or needed <= self._own.wal_files()
        else:
            self._compare_at = math.inf
            self._mark.unlink(missing_ok=True)
        if not is_usable and self._read().get("history"):  # it was emptied or has a gap: a full backup is due
            self._write({"history": ""})

    def _copy_missing(self, starts: Sequence[str]) -> None:
        try:
            copied = sum(archiving.copy_missing(other, self._own, starts) for other in self._others)
        except archiving.SourceFailed:
            raise
        except BackupError:
            self._mark.touch()  # newer files must not arrive before the missing ones
            raise
        if copied:
            log("info", "missing WAL was copied", repository=self._name, files=copied)

    @contextmanager
    def _scratch(self) -> Iterator[Path]:
        """A folder for a trial restore. The copy is not encrypted, so encrypted backups avoid the local folder."""
        data = self._server.data
        local_works = self._is_local or not any(archiving.behind_mark(s).exists() for s in self._others)
        local = [self._folder] if local_works else []
        beside = [data.parent, self._own.config.parent]
        parents = beside + local if self._own.encrypted else local + beside
        if not self._is_local:
            parents.append(Path(tempfile.gettempdir()))
        for parent in parents:
            scratch = parent / f".verifying-{self._name}"
            shutil.rmtree(scratch, ignore_errors=True)  # of a process that was killed
            with suppress(OSError):
                # The database's own disk must not fill up.
                if parent == self._folder or shutil.disk_usage(parent).free > 3 * _size(data / "base"):
                    scratch.mkdir(mode=0o700)
                    break
        else:
            raise BackupError(
                "The backup was made, but there is no room to verify it.", todo=f"Repair {self._folder}."
            )
        if self._own.encrypted and parent == self._folder:
            log("warning", "for lack of room, a decrypted copy is in the backup folder", folder=str(scratch))
        try:
            yield scratch
        finally:
            shutil.rmtree(scratch, ignore_errors=True)

    def _time(self, key: str) -> datetime | None:
        text = self._read().get(key)
        return None if text is None else datetime.fromisoformat(text)

    def _read(self) -> dict[str, str]:
        return self._unsaved or _read_record(self._record)

    def _write(self, changes: dict[str, str]) -> None:
        self._unsaved = self._read() | changes
        partial = self._record.with_suffix(".new")
        with suppress(OSError):
            partial.write_text(json.dumps(self._unsaved))
            partial.replace(self._record)
            self._unsaved = None


def _read_record(file: Path) -> dict[str, str]:
    try:
        return dict(json.loads(file.read_text()))
    except OSError, ValueError:  # then a full backup is due
        return {}


@contextmanager
def _locked(path: Path, flags: int = 0) -> Iterator[None]:
    """Excludes other threads and processes."""
    with path.open("a") as file:
        fcntl.flock(file, fcntl.LOCK_EX | flags)
        yield


def _size(folder: Path) -> int:
    size = 0
    for file in folder.rglob("*"):
        with suppress(FileNotFoundError):
            size += file.stat().st_size
    return size


def _connect(server: Server, timeout: int = 10) -> Session:
    return psycopg.connect(
        host=str(server.socket_folder),
        port=server.port,
        user="postgres",
        dbname=server.database,
        autocommit=True,
        connect_timeout=timeout,
    )


def _position(session: Session) -> tuple[int, str] | None:
    """The identity of the database and its current WAL segment; None on a standby."""
    query = """SELECT system_identifier, CASE WHEN NOT pg_is_in_recovery()
        THEN pg_walfile_name(pg_current_wal_lsn()) END FROM pg_control_system()"""
    [(system, segment)] = session.execute(query).fetchall()
    return None if segment is None else (system, segment)


def _history(system: int, segment: str) -> str:
    """The identity of the database and its timeline."""
    return f"{system}/{segment[:8]}"

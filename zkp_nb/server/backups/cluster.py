"""The backups of a cluster. This runs beside every PostgreSQL server and acts on the primary."""

from __future__ import annotations

import json
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime
from pathlib import Path

import psycopg

from zkp_nb.server.backups import logs
from zkp_nb.server.backups.config import BackupError, Location, configured_bucket, next_run
from zkp_nb.server.backups.database import Session, database_logs
from zkp_nb.server.backups.pgbackrest import Server, configure
from zkp_nb.server.backups.restore import refuse_root, verify
from zkp_nb.server.settings import BackupSection, SettingsError


class ClusterPlan:
    """A `Plan`: full and incremental backups to a local folder and to S3, each verified by a restore.

    Args:
        backup: the settings.
        server: what is backed up.
        config: where pgBackRest's configuration is written; PostgreSQL's `archive_command` names it too.
    """

    def __init__(self, backup: BackupSection, server: Server, config: Path) -> None:
        refuse_root()
        if backup.folder is None:
            raise SettingsError("The setting [backup] folder is missing.", todo="Name a folder for backups.")
        self._schedules = {"full": backup.schedule, "incr": backup.incremental_schedule}
        for schedule in self._schedules.values():
            next_run(schedule, datetime.now().astimezone())
        self._server, self._folder = server, backup.folder.absolute()
        self._folder.mkdir(mode=0o700, parents=True, exist_ok=True)
        locations: list[tuple[Location, int]] = [(self._folder, backup.retention_days)]
        if (bucket := configured_bucket(backup)) is not None:
            locations.append((bucket, backup.s3_retention_days))
        self._repositories = configure(config, locations, server)
        self._record = self._folder / "verified.json"

    @property
    def verified(self) -> datetime | None:
        """When the newest backup was made that was verified in every location."""
        time = self._read().get("incr")
        return None if time is None else datetime.fromisoformat(time)

    def due(self, now: datetime) -> str | None:
        """The kind of backup to take now; None on a standby, or while the server is down."""
        try:
            with self._connect() as session:
                history = _history(session)
        except psycopg.OperationalError as error:
            if "authentication" in str(error) or "password" in str(error):
                raise BackupError("PostgreSQL refuses the user postgres.", todo="Set PGPASSWORD.") from None
            return None
        if history is None:
            return None
        last = self._read()
        # After a failover or a restore, the WAL of the last backup may not lead to the present.
        if last.get("history") != history or last.get("locations") != self._locations():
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
        """Back up to every location, and restore each copy to check it. Returns the size of each log."""
        with self._connect() as session:
            history = _history(session)
            if history is None:
                raise BackupError("This server is a standby.", todo="Run the command on the primary.")
            with database_logs(session) as found:
                signed = logs.heads(found)
        for left in self._folder.glob(".verifying-*"):  # of a process that was killed
            shutil.rmtree(left, ignore_errors=True)
        for (
            repository
        ) in self._repositories:  # before any is bound to a database that is about to be replaced
            repository.check_owner(int(history.partition("/")[0]))
        self._repositories[0].create()
        sizes: dict[str, int] = {}
        for repository in self._repositories:
            made = repository.take(kind)
            sizes = verify(repository, made, self._folder, self._server.database, signed)
        time = datetime.now().astimezone().isoformat()
        record = {"full": time} | self._read() | {kind: time, "incr": time}
        partial = self._record.with_suffix(".new")
        partial.write_text(json.dumps(record | {"history": history, "locations": self._locations()}))
        partial.replace(self._record)
        return sizes

    def _locations(self) -> str:
        return " ".join(str(each.location) for each in self._repositories)

    def _read(self) -> dict[str, str]:
        try:
            record: dict[str, str] = json.loads(self._record.read_text())
        except (FileNotFoundError, ValueError):  # then a full backup is due
            return {}
        return record

    @contextmanager
    def _connect(self) -> Iterator[Session]:
        server = self._server
        with psycopg.connect(
            host=str(server.socket_folder),
            port=server.port,
            user="postgres",
            dbname=server.database,
            autocommit=True,
            connect_timeout=10,
        ) as session:
            yield session


def _history(session: Session) -> str | None:
    """The identity of the database and its timeline; None on a standby."""
    query = """SELECT CASE WHEN NOT pg_is_in_recovery()
        THEN system_identifier || '/' || left(pg_walfile_name(pg_current_wal_lsn()), 8) END FROM pg_control_system()"""
    [(history,)] = session.execute(query).fetchall()
    return None if history is None else str(history)

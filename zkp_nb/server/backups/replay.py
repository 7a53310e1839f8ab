"""Replays WAL on a base backup, in a PostgreSQL server that nobody else can reach and that archives nothing.

PostgreSQL takes any WAL file that it cannot get for the end of the archive. So a failed download is made
fatal here, and the point that the replay reached is compared with the archive's listing.
"""

from __future__ import annotations

import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path

import psycopg

from zkp_nb.server.backups.archive import Archive, Backup, parse_lsn, quote, segment_start
from zkp_nb.server.backups.config import BackupError, Damaged
from zkp_nb.server.backups.database import Session
from zkp_nb.server.backups.programs import ProgramFailed, environment, find
from zkp_nb.server.backups.timelines import Branch


@dataclass(frozen=True)
class Target:
    """How far to replay.

    Attributes:
        time: the last moment whose transactions are kept; None for the end of the archive.
        more_wal: the `pg_wal` of a lost server, for files that it had not archived.
        timeline: the one to follow; None for the one with the longest logs.
        backup: the label of the one to begin with; None for the newest that is whole.
        first_free_timeline: lower numbers may be in use in other locations, so the copy takes none of them.
    """

    time: datetime | None = None
    more_wal: Path | None = None
    timeline: int | None = None
    backup: str | None = None
    first_free_timeline: int = 0


class TargetNotReached(BackupError):
    """The WAL of a timeline ends before the target time."""


@contextmanager
def replayed(
    archive: Archive, backup: Backup, branch: Branch, folder: Path, target: Target, database: str
) -> Iterator[Session]:
    """Restore into the new `folder`, and connect to the result. Afterwards the server is stopped.

    Raises:
        Damaged: the backup itself cannot be used.
        BackupError: the WAL cannot be fetched or is damaged, or the target was not reached.
    """
    folder.mkdir(mode=0o700)
    try:
        archive.fetch(backup, folder)
    except ProgramFailed as error:
        archive.backups()  # raises in an outage, which is no reason to try an older backup
        if "no space left" in error.why.lower():
            raise
        raise Damaged(f"The backup {backup.label} is damaged.", why=str(error)) from None
    (folder / "standby.signal").unlink(missing_ok=True)
    (folder / "recovery.signal").touch()
    # PostgreSQL takes the first number without a history file for the new timeline, and the archive may have gaps.
    next_timeline = max(branch.next_timeline, target.first_free_timeline)
    taken = [folder / f"pg_wal/{number:08X}.history" for number in range(branch.timeline + 1, next_timeline)]
    for history in taken:
        history.touch()
    # A timeline that began before archiving did has no history file, and cannot be named by its number.
    timeline = "current" if backup.timeline == branch.timeline else str(branch.timeline)
    absent = "exit 1" if target.more_wal is None else f'cp {quote(target.more_wal)}/%f "%p"'
    recovery = {
        # An exit code above 125 aborts the recovery.
        "restore_command": f"({archive.restore_command()}); case $? in 0) ;; 1) {absent};; *) exit 255;; esac",
        "recovery_target_timeline": timeline,
        "recovery_target_time": "" if target.time is None else target.time.isoformat(" "),
    }
    with _recovering(folder, recovery, archive.variables, database, f"the backup {backup.label}") as session:
        if target.time is None:
            _check_end(session, folder, branch.last_segment)
        yield session
    for history in taken:
        history.unlink()
        (folder / f"pg_wal/archive_status/{history.name}.done").unlink(missing_ok=True)
    # The new timeline must reach the archive once this server may sign.
    for history in folder.glob("pg_wal/*.history"):
        status = folder / "pg_wal/archive_status" / history.name
        Path(f"{status}.done").unlink(missing_ok=True)
        Path(f"{status}.ready").touch()


@contextmanager
def recovered_copy(data: Path, folder: Path, database: str) -> Iterator[Session]:
    """Copy a stopped server's data to the new `folder`, replay all WAL that it has, and connect to the result.

    Raises:
        BackupError: the data cannot be copied, or are damaged.
    """
    try:
        shutil.copytree(data, folder, ignore=shutil.ignore_patterns("postmaster.pid", "standby.signal"))
    except OSError as error:
        raise BackupError(
            f"{data} cannot be copied.", why=f"{error.strerror or 'A file is unreadable'}."
        ) from None
    folder.chmod(0o700)
    (folder / "recovery.signal").touch()
    recovery = {"restore_command": "exit 1", "recovery_target_timeline": "latest", "recovery_target_time": ""}
    with _recovering(folder, recovery, {}, database, str(data)) as session:
        yield session


@contextmanager
def _recovering(
    folder: Path, recovery: Mapping[str, str], variables: Mapping[str, str], database: str, origin: str
) -> Iterator[Session]:
    """Run a server on a data folder, and connect to it once its recovery has ended.

    Args:
        recovery: PostgreSQL's parameters for that.
        origin: names the data in an error.
    """
    with tempfile.TemporaryDirectory(prefix="zkp-") as name:
        private = Path(name)
        process = _start(folder, private, recovery, variables)
        try:
            with _connect(process, private, database) as session:
                yield session
            process.send_signal(signal.SIGINT)
            if process.wait():
                raise _failure(private)
        except psycopg.Error as error:
            why = f"PostgreSQL reports {type(error).__name__}."
            raise BackupError(f"The database in {origin} cannot be read.", why=why) from None
        finally:
            process.send_signal(signal.SIGQUIT)
            process.wait()


def _start(
    folder: Path, private: Path, recovery: Mapping[str, str], variables: Mapping[str, str]
) -> subprocess.Popen[bytes]:
    (private / "postgresql.conf").touch()
    (private / "pg_hba.conf").write_text("local all all trust\n")  # only its owner can enter the folder
    parameters = {
        "config_file": private / "postgresql.conf",
        "data_directory": folder,
        "hba_file": private / "pg_hba.conf",
        "ident_file": private / "postgresql.conf",
        "listen_addresses": "",
        "port": 5432,
        "unix_socket_directories": private,
        "archive_mode": "off",
        "hot_standby": "off",
        "synchronous_standby_names": "",
        "recovery_target_action": "promote",
        **recovery,
    }
    server = find("postgres", (folder / "PG_VERSION").read_text().strip())
    words = [server, "-D", str(folder), *(f"--{name}={value}" for name, value in parameters.items())]
    with (private / "log").open("wb") as log:
        return subprocess.Popen(
            words, env=environment(variables), stdin=subprocess.DEVNULL, stdout=log, stderr=log
        )


def _connect(process: subprocess.Popen[bytes], private: Path, database: str) -> Session:
    """Wait for the end of the recovery, before which the server takes no connection."""
    while process.poll() is None:
        if "ready to accept connections" in (private / "log").read_text(errors="replace"):
            try:
                return psycopg.connect(
                    host=str(private), port=5432, user="postgres", dbname=database, autocommit=True
                )
            except psycopg.OperationalError as error:
                raise BackupError("The restored database cannot be opened.", why=str(error)) from None
        time.sleep(0.2)
    raise _failure(private)


def _failure(private: Path) -> BackupError:
    lines = (private / "log").read_text(errors="replace").splitlines()
    marks = ("FATAL", "PANIC", "ERROR", "last completed transaction")
    said = [line.partition("] ")[2] or line for line in lines if any(mark in line for mark in marks)]
    why = " ".join(" ".join((said or lines)[-4:]).split())
    if "before configured recovery target" in why:
        return TargetNotReached(
            "The archived WAL ends before the time that was asked for.",
            why=f"A WAL file is missing, or nothing was written after that time. PostgreSQL: {why}.",
            todo="Name an earlier time, or leave --to-time out to restore everything.",
        )
    if "server's history" in why:  # the backup is of a branch that an earlier restore abandoned
        return Damaged(
            "The backup does not lead to the timeline that is restored.", why=f"PostgreSQL: {why}."
        )
    return BackupError(
        "The WAL cannot be replayed.",
        why=f"PostgreSQL: {why}.",
        todo="Repair the archive or the connection to it, or restore from the other location.",
    )


def _check_end(session: Session, folder: Path, newest: str) -> None:
    """See that the replay went into the newest segment of the archive."""
    if not newest:
        return
    query = "SELECT pg_walfile_name(pg_current_wal_lsn()), bytes_per_wal_segment FROM pg_control_init()"
    [(current, length)] = session.execute(query).fetchall()
    # The last line of the new timeline's history says where the old one was left.
    history = (folder / "pg_wal" / f"{current[:8]}.history").read_text().strip().splitlines()
    timeline, position = history[-1].split()[:2]
    high, low = divmod(parse_lsn(position), 2**32)
    if parse_lsn(position) <= segment_start(newest, length):
        raise BackupError(
            "A WAL file is missing from the archive, or damaged.",
            why=f"The replay stopped at {int(timeline):08X}{high:08X}{low // length:08X},"
            f" but the archive goes on to {newest}.",
            todo="Restore from the other location, add a server's pg_wal with --wal-from,"
            " or accept the loss with a --to-time before the gap.",
        )

"""Restores a cluster's database, from pgBackRest or from the backups of release 0.1.0."""

from __future__ import annotations

import os
import shutil
import tempfile
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from functools import partial
from pathlib import Path

from zkp_nb.server.backups import archiving, logs
from zkp_nb.server.backups.archive import Archive, Backup, first_whole
from zkp_nb.server.backups.config import BackupError, Bucket, Location
from zkp_nb.server.backups.database import database_logs, fence, raise_fence
from zkp_nb.server.backups.encryption import NotEncrypted, passphrase
from zkp_nb.server.backups.legacy import LegacyArchive
from zkp_nb.server.backups.pgbackrest import Repository, configure
from zkp_nb.server.backups.replay import Target, TargetNotReached, replayed
from zkp_nb.server.backups.survey import Tip, choose_tips, read_tip, required_checkpoints
from zkp_nb.server.backups.timelines import Timelines


@dataclass(frozen=True)
class Restored:
    """The result of a restore.

    Attributes:
        backup: the one from which it began.
        sizes: the number of entries of each log, by name.
        missing: a sentence for each log that is known to have signed more.
        previous: where the former content of the folder is now.
        timeline: the one that was replayed.
        longer_servers: those of the survivors that have published more.
    """

    backup: Backup
    sizes: dict[str, int]
    missing: list[str]
    previous: Path | None
    timeline: int
    longer_servers: Sequence[str] = ()


@contextmanager
def open_archives(location: Location, warn: Callable[[str], object]) -> Iterator[Iterator[Archive]]:
    """The archives in a location, the newest format first. Each is opened only when it is asked for."""

    def archives(config: Path) -> Iterator[Archive]:
        # pgBackRest cannot have written to an endpoint without TLS.
        if not (isinstance(location, Bucket) and location.endpoint.startswith("http://")):
            for secret in (passphrase(), None):
                configure(config, [(location, 1)], passphrase=secret)
                repository = Repository(config, location, encrypted=secret is not None)
                try:
                    exists = repository.exists()
                    break
                except NotEncrypted:
                    warn(f"The backups in {location} are not encrypted, so BACKUP_PASSPHRASE is not used.")
            if exists:
                yield repository
        if isinstance(location, Bucket) or (location / "base").is_dir():
            yield LegacyArchive(location)

    with tempfile.TemporaryDirectory(prefix="zkp-") as private:
        yield archives(Path(private) / "pgbackrest.conf")


def restore(
    location: Location,
    into: Path,
    target: Target,
    database: str = "zkp_ledger",
    say: Callable[[str], object] = lambda _: None,
    warn: Callable[[str], object] = lambda _: None,
    signed: Sequence[bytes] = (),
    approve: Callable[[Restored], object] = lambda _: None,
    survivors: Mapping[str, Sequence[bytes]] | None = None,
) -> Restored:
    """Make `into` a data folder of PostgreSQL whose logs were checked and sign nothing yet.

    It is not touched unless all went well; then what it held is moved aside. If the newest backup is damaged,
    `warn` is told, and an older one is used with the WAL since. `signed` are checkpoints that it should contain.
    `approve` sees the result before it replaces anything, and may raise. `survivors` are the checkpoints that each
    server with data has published, which it should contain too.

    Raises:
        BackupError: there is no backup, a file of it cannot be had, the target was not reached, or the target names
            neither a time nor a timeline and the result would lack entries that the archive knows of.
        LedgerInconsistent: a restored log is damaged.
    """
    refuse_root()
    if server_runs(into):
        raise BackupError(f"PostgreSQL is running in {into}.", todo="Stop it, and Patroni, first.")
    if target.more_wal is not None:
        _check_wal_folder(target.more_wal)
    into.parent.mkdir(parents=True, exist_ok=True)
    with (
        open_archives(location, warn) as archives,
        tempfile.TemporaryDirectory(prefix=".restoring-", dir=into.parent) as scratch,
    ):
        archive, usable = _choose(archives, location, target)
        if isinstance(archive, LegacyArchive) and passphrase():
            warn("The backups of release 0.1.0 are not encrypted, so BACKUP_PASSPHRASE is not used.")
        tips = _survey(archive, target, Path(scratch), database, say)
        folder = Path(scratch) / "data"

        def attempt(tip: Tip, required: Sequence[bytes], backup: Backup) -> Restored:
            say(f"Restoring the backup {backup.label} and replaying its WAL.")
            shutil.rmtree(folder, ignore_errors=True)
            with replayed(archive, backup, tip.branch, folder, target, database) as session:
                known = [*required, *(fence(session) or ())]
                with database_logs(session) as stored:
                    sizes, missing = logs.check_all(stored), logs.missing(stored, known)
                    if missing and target.time is None and target.timeline is None:
                        raise _incomplete(tips, tip, list(missing.values()))
                    missing |= logs.missing(stored, signed)
                    on_servers = _missing_by_server(stored, survivors or {})
                    for lacking in on_servers.values():
                        missing |= lacking
                raise_fence(session, list(missing))
                archiving.follow_fence(session, folder)
            return Restored(
                backup, sizes, list(missing.values()), None, tip.branch.timeline, list(on_servers)
            )

        def follow(tip: Tip) -> Restored:
            required = required_checkpoints(tips, tip, target, warn)
            backups = list(filter(tip.branch.includes, usable))
            return first_whole(backups, partial(attempt, tip, required), warn)

        *earlier, last = _reachable(choose_tips(tips, target), usable)
        for tip in earlier:
            with suppress(TargetNotReached):
                restored = follow(tip)
                break
        else:
            restored = follow(last)
        approve(restored)
        previous = None
        if into.exists() and any(into.iterdir()):
            previous = into.rename(f"{into}.before-{datetime.now(UTC):%Y%m%dT%H%M%SZ}")
        folder.rename(into)
    return replace(restored, previous=previous)


def verify(
    archive: Archive, backup: Backup, scratch: Path, database: str, signed: Sequence[bytes] = ()
) -> dict[str, int]:
    """Restore a backup with all WAL since into a folder below `scratch`, check every log, and delete the copy.

    Args:
        archive: where it is.
        backup: which.
        scratch: a folder with room for the database.
        database: its name.
        signed: checkpoints that the copy must contain.

    Returns:
        The number of entries of each log, by name.
    """
    refuse_root()
    branch = Timelines(archive).branch(backup.timeline)
    with (
        tempfile.TemporaryDirectory(prefix=".verifying-", dir=scratch) as folder,
        replayed(archive, backup, branch, Path(folder) / "data", Target(), database) as session,
        database_logs(session) as found,
    ):
        logs.require(found, signed, f"The backup {backup.label} lacks what was signed before it was made.")
        return logs.check_all(found)


def refuse_root() -> None:
    """PostgreSQL refuses to run as root, and could not read root's files."""
    if os.geteuid() == 0:
        raise BackupError(
            "This command cannot run as root.", todo="Run it as PostgreSQL's user: runuser -u postgres -- ..."
        )


def _missing_by_server(
    stored: Sequence[logs.StoredLog], survivors: Mapping[str, Sequence[bytes]]
) -> dict[str, dict[bytes, str]]:
    """`logs.missing` for each server that has more. One that shares no log holds another ledger, and is ignored."""
    names = {log.key.name for log in stored}
    by_server = {}
    for server, notes in survivors.items():
        if not names.isdisjoint(map(logs.origin, notes)) and (missing := logs.missing(stored, notes)):
            by_server[server] = missing
    return by_server


def _check_wal_folder(folder: Path) -> None:
    """PostgreSQL would take a file that it cannot read for the end of the WAL."""
    is_open = folder.is_dir() and os.access(folder, os.R_OK | os.X_OK)
    if not is_open or not all(os.access(file, os.R_OK) for file in folder.glob("????????????????????????")):
        raise BackupError(
            f"The folder {folder} cannot be read.",
            todo=f"Name a copy of a server's pg_wal, in which uid {os.geteuid()} may read every file.",
        )


def _choose(archives: Iterator[Archive], location: Location, target: Target) -> tuple[Archive, list[Backup]]:
    """The backups from which the target can be reached, oldest first."""
    time = target.time
    for archive in archives:
        usable = [
            backup
            for backup in archive.backups()
            if (time is None or backup.finished <= time)
            and backup.timeline <= (target.timeline or backup.timeline)
            and target.backup in (None, backup.label)
        ]
        if usable:
            return archive, usable
        # An older archive ends where this one begins, so it would lack the newest entries.
        if time is None and target.backup is None:
            break
    named = "" if target.backup is None else f" {target.backup}"
    named += "" if target.timeline is None else f" for timeline {target.timeline}"
    raise BackupError(
        f"There is no backup{named} in {location}"
        + ("." if time is None else f" from before {time:%FT%TZ}."),
        todo="See `zkp backups list`. Backups from before an upgrade to pgBackRest need --to-time.",
    )


def _survey(
    archive: Archive, target: Target, scratch: Path, database: str, say: Callable[[str], object]
) -> list[Tip]:
    """The ends of all branches. The only one is not read if the restore will reach it anyway."""
    timelines = Timelines(archive, target.more_wal)
    branches = timelines.tips()
    if target.timeline is not None and (named := timelines.branch(target.timeline)) not in branches:
        branches.append(named)
    if len(branches) == 1 and target.time is None:
        return [Tip(branches[0])]
    tips = []
    for branch in branches:
        say(f"Reading what was signed on timeline {branch.timeline}.")
        tips.append(read_tip(archive, timelines.backups, branch, target, scratch, database))
    return tips


def _reachable(tips: Sequence[Tip], backups: Sequence[Backup]) -> list[Tip]:
    """Those to which the newest suitable backup leads. The others had been left when it was taken."""
    for backup in reversed(backups):
        if reachable := [tip for tip in tips if tip.branch.includes(backup)]:
            return reachable
    raise BackupError(
        f"The backup {backups[-1].label} does not lead to timeline {tips[-1].branch.timeline}.",
        todo="Restore from another backup or location."
        f" To do without that timeline's entries, add --timeline {backups[-1].timeline}.",
    )


def _incomplete(tips: Sequence[Tip], longest: Tip, missing: Sequence[str]) -> BackupError:
    choice = "N" if len(tips) > 1 else longest.branch.timeline
    return BackupError(
        "No timeline in these backups has every entry that was signed.",
        why=" ".join([*missing, *map(str, tips if len(tips) > 1 else ())]),
        todo="Restore from the other location, add a server's pg_wal with --wal-from,"
        f" or accept the loss with --timeline {choice}.",
    )


def server_runs(data: Path) -> bool:
    """Whether the process named in the lock file works in this folder; after a crash its id may be reused."""
    try:
        pid = (data / "postmaster.pid").read_text().partition("\n")[0].lstrip("-")
        return Path(f"/proc/{pid}/cwd").samefile(data)
    except OSError:
        return False

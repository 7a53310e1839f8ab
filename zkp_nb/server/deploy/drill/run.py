"""The steps of the drill. Each claim is measured, and a false one ends it with an error."""

from __future__ import annotations

import os
import shutil
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path

from zkp_nb.server.backups.config import BackupError
from zkp_nb.server.backups.programs import find
from zkp_nb.server.deploy.drill.s3 import s3_server
from zkp_nb.server.deploy.drill.site import Site
from zkp_nb.server.deploy.drill.team import Team

NAMESPACES = ("default", "team")


def drill(entries: int, say: Callable[[str], object]) -> None:
    """Runs the drill in a temporary folder, which is kept if it fails.

    Args:
        entries: for each log, before the restore point and again after it.
        say: is given a line for each step.
    """
    find("pgbackrest")
    folder = Path(tempfile.mkdtemp(prefix="zkp-drill-"))
    say(f"Starting an S3 server and a cluster in {folder}")
    with _debians_postgres(), s3_server(folder / "s3") as bucket:
        site = Site(folder / "c", bucket)
        try:
            _Drill(site, folder, say).run(entries)
        finally:
            site.cluster.stop()
    shutil.rmtree(folder)
    say("The drill passed.")


class _Drill:
    def __init__(self, site: Site, folder: Path, say: Callable[[str], object]) -> None:
        self._site, self._folder, self._say = site, folder, say
        self._teams: list[Team] = []

    def run(self, entries: int) -> None:
        site = self._site
        site.cluster.start()
        for name in NAMESPACES:
            words = ("keys", "create", "drill", "--role=reader", "--role=submitter", f"--namespace={name}")
            self._teams.append(Team(site.cluster, _output(site.on_node(*words)).strip()))
        site.wait_for_backup()
        self._say("The first backup is made and verified, locally and in S3.")
        self._log(entries)
        then = datetime.now(UTC)
        segment = site.archive()
        self._log(entries)
        site.archive()
        self._say(
            f"Logged {2 * entries} entries in each of {len(self._teams)} logs, half of them before {then}"
        )
        newest = self._save_checkpoints()
        self._destroy()
        self._without_wal(segment)

        self._recover(datetime.now(UTC))
        self._refuses("without the high-water marks")
        _output(site.on_node("backups", "resume", *newest))
        self._log(1)
        self._say("Given the readers' newest checkpoints, the logs resumed and took new entries.")
        site.archive()
        self._destroy()

        self._recover(then, "--to-time", then.isoformat())
        self._refuses("at an earlier time")
        forced = site.on_node("backups", "resume", "--unchecked")
        self._claim("would fork" in forced.stderr, "Even `resume --unchecked` is refused")
        forks, seen = sum(each.forks() for each in self._teams), sum(len(each.notes) for each in self._teams)
        self._claim(forks == 0, f"Forks among the {seen} checkpoints that were ever served: {forks}")

    def _log(self, entries: int) -> None:
        for team in self._teams * entries:
            if not (answer := team.submit()).is_success:
                raise BackupError("The cluster refuses an entry.", why=answer.text)

    def _save_checkpoints(self) -> list[str]:
        files = [self._folder / f"checkpoint-{name}" for name in NAMESPACES]
        for file, team in zip(files, self._teams, strict=True):
            file.write_bytes(team.checkpoint())
        return list(map(str, files))

    def _destroy(self) -> None:
        self._site.destroy()
        self._say("Destroyed all three machines: databases, etcd and local backups.")

    def _without_wal(self, segment: str) -> None:
        [file] = (self._folder / "s3/objects").rglob(f"{segment}-*")
        hidden = file.rename(self._folder / "hidden")
        ended = self._site.restore()
        hidden.rename(file)
        loud = (
            ended.returncode == 1 and "WAL file is missing" in ended.stderr and not self._site.data.exists()
        )
        self._claim(
            loud,
            f"With a WAL file missing, the restore exits with {ended.returncode}: {ended.stderr.strip()}",
        )

    def _recover(self, before: datetime, *options: str) -> None:
        started = time.monotonic()
        _output(self._site.restore(*options))
        restored = time.monotonic()
        self._site.start_restored()
        self._say(
            f"Restored {'to that time' if options else 'everything'} from S3 in {restored - started:.0f} s;"
            f" the cluster was ready {time.monotonic() - restored:.0f} s later."
        )
        wanted = sum(each.time <= before for team in self._teams for each in team.acknowledged)
        lost = sum(team.lost(before) for team in self._teams)
        size = sum(team.notes[team.checkpoint()].size for team in self._teams)
        self._claim(
            (lost, size) == (0, wanted), f"Acknowledged by then: {wanted}. Restored: {size}. Lost: {lost}"
        )

    def _refuses(self, when: str) -> None:
        answers = [team.submit() for team in self._teams]
        codes = sorted({each.status_code for each in answers})
        refused = not any(each.is_success for each in answers)
        self._claim(refused, f"Restored {when}, the logs answer new entries with {codes}")

    def _claim(self, holds: bool, what: str) -> None:
        if not holds:
            raise BackupError("The drill failed.", why=what, todo=f"The logs are in {self._folder}.")
        self._say(what)


def _output(ended: subprocess.CompletedProcess[str]) -> str:
    if ended.returncode:
        raise BackupError("A command of the drill failed.", why=ended.stderr.strip())
    return ended.stdout


@contextmanager
def _debians_postgres() -> Iterator[None]:
    """Prefers Debian's PostgreSQL, as its pgBackRest does not know newer ones."""
    before = os.environ.get("ZKP_NB_PROGRAMS", "")
    found = sorted(Path("/usr/lib/postgresql").glob("[0-9][0-9]/bin/postgres"))[-1:]
    os.environ["ZKP_NB_PROGRAMS"] = os.pathsep.join(
        filter(None, [*(str(each.parent) for each in found), before])
    )
    try:
        yield
    finally:
        os.environ["ZKP_NB_PROGRAMS"] = before

"""The steps of the drill. Each claim is measured, and a false one ends it with an error."""

from __future__ import annotations

import shutil
import subprocess
import tempfile
import time
from collections.abc import Callable, Mapping, Sequence
from datetime import UTC, datetime
from pathlib import Path

from zkp_nb.server.backups.config import BackupError
from zkp_nb.server.backups.programs import find
from zkp_nb.server.deploy.drill import alerts
from zkp_nb.server.deploy.drill.s3 import frozen, s3_server
from zkp_nb.server.deploy.drill.site import Site, until
from zkp_nb.server.deploy.drill.team import Team
from zkp_nb.server.deploy.local import backups, programs

NAMESPACES = ("default", "team")
_ALERTS = ("BackupFailed", "ArchiveBehind", "BackupDamaged", "RecoveryDrillFailed", "RestoredDatabaseFenced")


def drill(entries: int, say: Callable[[str], object]) -> None:
    """Runs the drill in a temporary folder, which is kept if it fails.

    Args:
        entries: for each log, before the restore point and again after it.
        say: is given a line for each step.
    """
    find("pgbackrest")
    folder = Path(tempfile.mkdtemp(prefix="zkp-drill-"))
    say(f"Starting an S3 server and a cluster in {folder}")
    with s3_server(folder / "s3") as bucket:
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
            self._teams.append(Team(site.cluster, _output(site.cluster.run_on_node(*words)).strip()))
        healthy = site.wait_for_metrics(_is_healthy, "a backup in both repositories")
        self._say("The first backup is verified and the scheduled drill has passed, locally and in S3.")
        self._alerts(healthy, dict.fromkeys(_ALERTS, ()))
        self._log(entries)
        then = datetime.now(UTC)
        segment = self._archive_to_s3()
        self._outage(entries)
        self._say(
            f"Logged {2 * entries} entries in each of {len(self._teams)} logs, half of them before {then}"
        )
        self._damage()
        newest = self._save_checkpoints()
        self._destroy()
        self._damage_all_but_the_first()  # the scheduler may have made another by now
        self._without_wal(segment)

        self._recover_by_job()
        self._refuses("without the high-water marks")
        _output(site.cluster.run_on_node("backups", "resume", *newest))
        self._log(1)
        self._say("Given the readers' newest checkpoints, the logs resumed and took new entries.")
        self._archive_to_s3()
        self._destroy()

        self._recover_to(then)
        self._refuses("at an earlier time")
        forced = site.cluster.run_on_node("backups", "resume", "--unchecked")
        self._claim("would fork" in forced.stderr, "Even `resume --unchecked` is refused")
        forks, seen = sum(each.forks() for each in self._teams), sum(len(each.notes) for each in self._teams)
        self._claim(forks == 0, f"Forks among the {seen} checkpoints that were ever served: {forks}")

    def _log(self, entries: int) -> None:
        for team in self._teams * entries:
            if not (answer := team.submit()).is_success:
                raise BackupError("The cluster refuses an entry.", why=answer.text)

    def _archive_to_s3(self) -> str:
        segment = self._site.cluster.archive_wal()
        until(lambda: any((self._folder / "s3/objects").rglob(f"{segment}-*")), "the WAL to reach S3")
        return segment

    def _outage(self, entries: int) -> None:
        site, segments = self._site, []
        with frozen(self._folder / "s3"):
            for count in (entries - entries // 2, entries // 2):
                self._log(count)
                segments.append(site.cluster.archive_wal())
            self._claim(
                all(map(site.is_archived_locally, segments)),
                "With S3 frozen, entries are logged, and their WAL is archived locally and released.",
            )
            failing = site.wait_for_metrics(
                lambda metrics: metrics[_of("failed", "s3")], "S3 to count as failed"
            )
        self._alerts(failing, {"BackupFailed": ["s3"], "ArchiveBehind": ["s3"]})
        site.wait_for_metrics(_is_healthy, "S3 to catch up")
        self._say("S3 answers again, and has caught up.")

    def _damage(self) -> None:
        _output(backups.take(self._site.cluster))
        self._damage_all_but_the_first()
        ended = backups.take(self._site.cluster, "--incremental")
        self._claim(
            ended.returncode == 1 and "is damaged" in ended.stderr and "local is verified" in ended.stdout,
            "Damaged the newest backup in S3. The next incremental one fails there, and succeeds locally.",
        )
        series = _of("damaged_time_seconds", "s3")
        metrics = self._site.wait_for_metrics(lambda metrics: series in metrics, "the damage to be reported")
        self._alerts(metrics, {"BackupDamaged": ["s3"]})

    def _damage_all_but_the_first(self) -> None:
        for backup in self._backups_in_s3()[1:]:
            for bundle in backup.glob("bundle/*"):
                bundle.write_bytes(bytes(bundle.stat().st_size))

    def _backups_in_s3(self) -> list[Path]:
        return sorted((self._folder / "s3/objects/ledger/pgbackrest/backup/ledger").glob("2*"))

    def _alerts(self, metrics: Mapping[str, float], expected: Mapping[str, Sequence[str]]) -> None:
        if programs.find("promtool") is None:
            self._say("The alerts are not checked, because promtool is missing.")
            return
        firing = [" for ".join(filter(None, (alert, name))) for alert in expected for name in expected[alert]]
        report = alerts.mismatch(metrics, expected)
        self._claim(
            not report, report or f"On these metrics promtool fires: {', '.join(firing) or 'nothing'}."
        )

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

    def _recover_by_job(self) -> None:
        site, started, first = self._site, time.monotonic(), self._backups_in_s3()[0].name
        ended = site.restore_by_job(self._folder / "job")
        _output(ended)
        self._claim(
            f"Falling back to the older backup {first}." in ended.stderr,
            f"The Kubernetes Job's command warned of the damage, and restored {first} and the WAL since"
            f" from S3 in {time.monotonic() - started:.0f} s.",
        )
        for patroni in site.cluster.every("patroni"):  # all servers at once, as Kubernetes does
            patroni.start()
        site.cluster.start()
        self._count(datetime.now(UTC))
        metrics = site.wait_for_metrics(lambda metrics: "zkp_backup_fenced" in metrics, "the fence's metric")
        self._alerts(metrics, {"RestoredDatabaseFenced": [""]})

    def _recover_to(self, then: datetime) -> None:
        started = time.monotonic()
        _output(self._site.restore("--to-time", then.isoformat()))
        restored = time.monotonic()
        self._site.cluster.start()
        self._say(
            f"Restored to that time from S3 in {restored - started:.0f} s;"
            f" the cluster was ready {time.monotonic() - restored:.0f} s later."
        )
        self._count(then)

    def _count(self, before: datetime) -> None:
        wanted = sum(each.time <= before for team in self._teams for each in team.acknowledged)
        lost = sum(team.lost(before) for team in self._teams)
        size = sum(team.notes[team.checkpoint()].size for team in self._teams)
        self._claim(
            (lost, size) == (0, wanted), f"Acknowledged by then: {wanted}. Restored: {size}. Lost: {lost}"
        )

    def _refuses(self, when: str) -> None:
        answers = [team.submit() for team in self._teams]
        codes = sorted({each.status_code for each in answers})
        refused = all("/problems/log-fenced" in answer.text for answer in answers)
        self._claim(refused, f"Restored {when}, the logs answer new entries with {codes}")

    def _claim(self, holds: bool, what: str) -> None:
        if not holds:
            raise BackupError("The drill failed.", why=what, todo=f"The logs are in {self._folder}.")
        self._say(what)


def _of(metric: str, repository: str) -> str:
    return f'zkp_backup_{metric}{{repository="{repository}"}}'


def _is_healthy(metrics: Mapping[str, float]) -> bool:
    return all(
        _of("drill_time_seconds", name) in metrics
        and not metrics[_of("failed", name)] + metrics[_of("wal_behind", name)]
        for name in ("local", "s3")
    )


def _output(ended: subprocess.CompletedProcess[str]) -> str:
    if ended.returncode:
        raise BackupError("A command of the drill failed.", why=ended.stderr.strip())
    return ended.stdout

"""`zkp backups`."""

from __future__ import annotations

import logging
import signal
import tempfile
import threading
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from zkp_nb.server import optional_part

if TYPE_CHECKING:
    from zkp_nb.server.backups.cluster import ClusterPlan

RESUME_ADVICE = (
    "The nodes sign again if the high-water marks in etcd show that nothing is missing."
    " If etcd was lost, see `zkp backups resume --help`."
)

READ_ONLY = "This database can be read, but never signs again, and leaves the backups as they are."

_PATH = click.Path(path_type=Path, resolve_path=True, readable=False)

_config = click.option("--config", type=_PATH, envvar="ZKP_CONFIG", help="Settings file (TOML).")
_database = click.option("--database", default="zkp_ledger", show_default=True, help="The ledger's database.")


def _server(command: Callable[..., None]) -> Callable[..., None]:
    """The options that name the PostgreSQL server on this machine."""
    for option in (
        _config,
        _database,
        click.option(
            "--pgbackrest-config",
            type=_PATH,
            required=True,
            help="Where to write pgBackRest's configuration; archive_command names the same file.",
        ),
        click.option("--port", default=5432, show_default=True, help="PostgreSQL's port."),
        click.option("--socket-folder", type=_PATH, required=True, help="The folder of PostgreSQL's socket."),
        click.option("--pgdata", type=_PATH, required=True, help="PostgreSQL's data folder."),
    ):
        command = option(command)
    return command


def source_options(command: Callable[..., None]) -> Callable[..., None]:
    """The options that say what to restore."""
    for option in (
        _config,
        _database,
        click.option(
            "--signing-keys", type=_PATH, help="For a single node from S3: a folder with its key files."
        ),
        click.option(
            "--wal-from", type=_PATH, help="The pg_wal of a lost server, for WAL that it had not archived."
        ),
        click.option(
            "--timeline",
            type=click.IntRange(1),
            help="PostgreSQL's timeline. Default: that of the longest logs.",
        ),
        click.option("--to-time", metavar="TIME", help="Such as 2027-01-31T14:05:00Z. Default: everything."),
        click.option(
            "--backup", "label", metavar="LABEL", help="As `list` shows it. Default: the newest whole one."
        ),
        click.option(
            "--restore-from", "location", metavar="LOCATION", required=True, help="A folder, or s3://BUCKET."
        ),
    ):
        command = option(command)
    return command


@click.group()
def backups() -> None:
    """Take, schedule, list, verify and restore backups."""
    optional_part("backups.config", "backups", "server")


@backups.command()
@_server
@click.option("--metrics-port", type=int, help="Serve metrics on this port, in plain HTTP on all addresses.")
@click.option("--metrics-file", type=_PATH, help="Write metrics to this file, for the node exporter.")
def run(metrics_port: int | None, metrics_file: Path | None, **server: Any) -> None:
    """Run the scheduled backups and recovery drills of a cluster until SIGTERM.

    Run it beside every PostgreSQL server, as its user. It acts only on the primary.
    """
    from prometheus_client import CollectorRegistry, start_http_server, write_to_textfile

    from zkp_nb.server.backups.scheduler import Scheduler
    from zkp_nb.server.logs import LOGGER, JsonLines

    plan = _plan(**server)
    scheduler, registry, ending = Scheduler(plan), CollectorRegistry(), threading.Event()
    handler = logging.StreamHandler()
    handler.setFormatter(JsonLines())
    LOGGER.addHandler(handler)
    LOGGER.setLevel(logging.INFO)
    registry.register(scheduler)
    if metrics_port is not None:
        start_http_server(metrics_port, registry=registry)
    signal.signal(signal.SIGTERM, lambda *_: ending.set())
    with plan.owning_configuration():
        scheduler.start()
        while not ending.wait(5):
            if metrics_file is not None:
                write_to_textfile(str(metrics_file), registry)
                metrics_file.chmod(0o644)
    scheduler.stop()


@backups.command()
@_server
@click.option("--incremental", is_flag=True, help="Only what changed since the last backup.")
def take(incremental: bool, **server: Any) -> None:
    """Take and verify one backup of a cluster now. Run it on the primary, as PostgreSQL's user.

    A repository that fails does not keep the other from its backup, but the exit code is then 1.
    For a local cluster, run `zkp cluster backup`.
    """
    plan = _plan(**server)
    import psycopg

    from zkp_nb.server.backups.config import BackupError

    try:
        _report(plan.take("incr" if incremental else "full", click.echo))
    except psycopg.OperationalError as error:
        why, todo = " ".join(str(error).split()), "Check --socket-folder, --port and PGPASSWORD."
        raise BackupError("PostgreSQL cannot be reached.", why=why, todo=todo) from None


@backups.command("list")
@click.argument("location")
@_config
def list_(location: str, config: Path | None) -> None:
    """List the backups in LOCATION: a folder, or s3://BUCKET."""
    from zkp_nb.server.backups import single
    from zkp_nb.server.backups.config import load, parse_location

    place = parse_location(location, load(config))
    if snapshots := single.backups(place):
        for snapshot in snapshots:
            click.echo(f"{snapshot.finished:%FT%TZ}  snapshot  {snapshot.label}")
        return
    with optional_part("backups.restore", "a cluster", "cluster").open_archives(place, _warn) as archives:
        found = [each for archive in archives for each in archive.backups()]
    for each in sorted(found, key=lambda each: each.finished):
        click.echo(
            f"{each.finished:%FT%TZ}  {each.kind}  {each.label}  timeline {each.timeline or 'unknown'}"
        )
    if not found:
        click.echo(f"There is no backup in {place}.", err=True)


@backups.command()
@source_options
@click.option("--into", type=_PATH, required=True, help="The data folder of PostgreSQL or of a single node.")
@click.option("--replace", is_flag=True, help="Move aside what the folder holds, once the restore succeeded.")
def restore(into: Path, replace: bool, **source: Any) -> None:
    """Restore a cluster's database or a single node, and check every log.

    Stop the server first. After any failure, its folder is as it was. Encrypted backups need BACKUP_PASSPHRASE.
    """
    from zkp_nb.server.backups.config import BackupError

    if not replace and into.exists() and any(into.iterdir()):
        raise BackupError(f"{into} is not empty.", todo="Add --replace to have its content moved aside.")
    outlook = _restore(into, **source)
    click.echo(f"Restored into {into}\n{outlook}")


@backups.command()
@source_options
@click.option(
    "--scratch",
    type=click.Path(path_type=Path, exists=True, file_okay=False, writable=True, resolve_path=True),
    help="A folder with room for one copy of the data. Default: the system's temporary folder.",
)
def check(scratch: Path | None, **source: Any) -> None:
    """Check that `restore` would succeed, by restoring into a temporary folder.

    It changes nothing and needs no running server, so run it before you stop one.
    """
    with tempfile.TemporaryDirectory(prefix=".checking-", dir=scratch) as folder:
        outlook = _restore(Path(folder) / "data", **source)
    click.echo(f"{source['location']} can be restored from. After a restore:\n{outlook}")


def _restore(
    into: Path,
    location: str,
    label: str | None,
    to_time: str | None,
    timeline: int | None,
    wal_from: Path | None,
    signing_keys: Path | None,
    database: str,
    config: Path | None,
) -> str:
    """Restore and report. Returns a sentence on whether the logs sign again."""
    from zkp_nb.server.backups import encryption, single
    from zkp_nb.server.backups.config import load, parse_location, parse_time

    place, time = parse_location(location, load(config)), None if to_time is None else parse_time(to_time)
    encryption.passphrase()  # an unusable one is no sign of damage
    if single.holds_snapshots(place):
        sizes, previous = single.restore(place, into, time, signing_keys, label, _warn)
        last = (
            "The node starts only after `zkp backups resume`."
            if single.is_fenced(into)
            else "The node signs again if its high-water marks show that nothing is missing."
        )
    else:
        module = optional_part("backups.restore", "a cluster", "cluster")
        target = module.Target(time, wal_from, timeline, label)
        restored = module.restore(place, into, target, database, click.echo, _warn)
        sizes, previous = restored.sizes, restored.previous
        last = " ".join([*restored.missing, READ_ONLY]) if restored.missing else RESUME_ADVICE
    _report(sizes)
    if previous is not None:
        click.echo(f"The former data is in {previous}")
    return last


@backups.command()
@click.argument("files", nargs=-1, type=click.Path(path_type=Path, exists=True, dir_okay=False))
@click.option("--unchecked", is_flag=True, help="Also resume logs for which no file is given.")
@_config
def resume(files: Sequence[Path], unchecked: bool, config: Path | None) -> None:
    """Let restored or promoted logs sign again after their high-water marks were lost.

    FILES are results, receipts or signed checkpoints: for each log, the newest that any reader holds. If a log lacks
    one of them, nothing is resumed. If a reader holds a newer one than you give, the log will fork.
    Run this with the settings and the environment of a node. For a local cluster, run `zkp cluster resume`.
    """
    from zkp_nb.server import Settings
    from zkp_nb.server.backups import resume as module

    done = module.resume(Settings.load(config), [module.read_checkpoint(each) for each in files], unchecked)
    click.echo("The logs sign again." if done else "Nothing is held back after a restore.")


def _plan(
    pgdata: Path, socket_folder: Path, port: int, pgbackrest_config: Path, database: str, config: Path | None
) -> ClusterPlan:
    optional_part("backups.cluster", "a cluster", "cluster")
    from zkp_nb.server.backups.cluster import ClusterPlan
    from zkp_nb.server.backups.config import load
    from zkp_nb.server.backups.pgbackrest import Server

    return ClusterPlan(load(config), Server(pgdata, socket_folder, port, database), pgbackrest_config)


def _warn(text: str) -> None:
    click.echo(f"Warning: {text}", err=True)


def _report(sizes: dict[str, int]) -> None:
    for name, size in sizes.items():
        click.echo(f"{name}: {size:,} entries, consistent")

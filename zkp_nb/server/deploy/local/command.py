"""`zkp cluster`."""

from __future__ import annotations

import dataclasses
import json
import shutil
import subprocess
import time
from pathlib import Path
from typing import TYPE_CHECKING

import click

from zkp_nb.server.backups.command import RESUME_ADVICE
from zkp_nb.server.deploy.drill.command import drill, drill_region

if TYPE_CHECKING:
    from zkp_nb.server.deploy.local.cluster import LocalCluster

_TOKEN_DAYS = 30
_EXISTING_FOLDER = click.Path(path_type=Path, exists=True, file_okay=False, resolve_path=True)


def _default_folder() -> Path:
    from zkp_nb.util.files import data_folder

    return data_folder() / "cluster"


_folder = click.option(
    "--folder",
    type=click.Path(path_type=Path, file_okay=False, resolve_path=True),
    envvar="ZKP_NB_CLUSTER",
    default=_default_folder,
    help="Folder with the cluster's configuration, data and logs. Default: cluster/ in the user's data folder.",
)


@click.group(commands=[drill, drill_region])
def cluster() -> None:
    """Run a three-machine cluster as local processes."""


@cluster.command()
@_folder
@click.option(
    "--monitoring/--no-monitoring",
    default=None,
    help="Start Prometheus and Alertmanager too. Default: if they are installed.",
)
@click.option(
    "--backups/--no-backups",
    "with_backups",
    default=None,
    help="Archive WAL and take backups; the choice is remembered. Default: on, if pgBackRest can.",
)
@click.option(
    "--backup-folder",
    type=click.Path(path_type=Path, file_okay=False, resolve_path=True),
    help="Where backups are kept; it is remembered. Default: FOLDER-backups.",
)
@click.option("-q", "--quiet", is_flag=True, help="Show no progress.")
def up(
    folder: Path, monitoring: bool | None, with_backups: bool | None, backup_folder: Path | None, quiet: bool
) -> None:
    """Create the cluster if it is new, and start every part that is not running."""
    from zkp_nb.server.deploy.local import backups, layout, programs
    from zkp_nb.server.deploy.local.cluster import LocalCluster

    def tell(name: str) -> None:
        if not quiet:
            click.echo(f"Waiting for {name}", err=True)

    if with_backups is False and backup_folder is not None:
        raise click.UsageError("--backup-folder cannot be used with --no-backups.")
    if not layout.exists(folder) and layout.exists(former := Path(f"{folder}-backups"), layout.BACKUP_COPY):
        _warn(f"This is a new cluster. {former} holds an earlier one: see `zkp cluster restore --help`.")
    local = LocalCluster(folder) if layout.exists(folder) else LocalCluster.create(folder)
    if lacking := local.missing_programs(monitoring=False):
        needs_pgbackrest = with_backups is not False and programs.find("pgbackrest") is None
        raise programs.missing([*lacking, "pgbackrest"] if needs_pgbackrest else lacking)
    local = backups.configure(local, with_backups, backup_folder, _warn)
    if monitoring is None:
        lacking = local.missing_programs(monitoring=True)
        monitoring = not lacking
        if lacking:
            click.echo(f"Monitoring stays off. {programs.missing(lacking)}", err=True)
    local.start(monitoring=monitoring, tell=tell)
    layout.write_private(folder / "client.env", _client_environment(local))
    backup_folder = local.backup_folder if local.has_backups else None
    if backup_folder is not None:
        tell("a verified backup")
        if not backups.wait_for_backup(local, backup_folder):
            _warn("This cluster is fenced. It takes no entries and no backups until `zkp cluster resume`.")
    click.echo(f"The cluster is ready at {local.url}. To use it:\n  . {folder / 'client.env'}")
    click.echo(f"Backups:      {backup_folder or ('on' if local.has_backups else 'off')}")
    if monitoring:
        click.echo(f"Prometheus:   {local.url_of(layout.MONITOR, 'prometheus')}")
        click.echo(f"Alertmanager: {local.url_of(layout.MONITOR, 'alertmanager')}")


@cluster.command()
@_folder
@click.option("--json", "as_json", is_flag=True, help="Print JSON.")
def status(folder: Path, as_json: bool) -> int:
    """List the parts and their states.

    The exit code is 1 unless every part is ready. Monitoring may be off.
    """
    from zkp_nb.server.deploy.local import parts
    from zkp_nb.server.deploy.local.cluster import LocalCluster
    from zkp_nb.server.deploy.topology import MONITORING_PORTS

    local = LocalCluster(folder)
    found = parts.status(local)
    if as_json:
        listed = [dataclasses.asdict(each) for each in found]
        click.echo(json.dumps({"url": local.url, "authority": str(local.authority), "parts": listed}))
    else:
        click.echo(f"{'PART':14}{'MACHINE':10}{'PORT':7}STATE")
        for each in found:
            click.echo(
                f"{each.name:14}{each.machine:10}{each.port or '':<7}{each.state} {each.role}".rstrip()
            )
    optional = {local.ports[port] for port in MONITORING_PORTS}
    return int(any(each.state != "ready" and each.port not in optional for each in found))


@cluster.command()
@click.argument("part")
@_folder
def kill(part: str, folder: Path) -> None:
    """Kill PART, as a crash would.

    PART is a name from `zkp cluster status` such as node-2, a machine such as ledger-1, or the database's primary or
    standby. Patroni restarts a PostgreSQL server; `zkp cluster up` restarts the other parts.
    """
    from zkp_nb.server.deploy.local import parts
    from zkp_nb.server.deploy.local.cluster import LocalCluster

    click.echo(f"Killed {parts.kill_part(LocalCluster(folder), part)}.")


@cluster.command()
@_folder
@click.option(
    "--delete",
    is_flag=True,
    help="Also delete the folder, with the log and its signing key. Backups stay, with a copy of the key.",
)
def down(folder: Path, delete: bool) -> None:
    """Stop every part. The data stays, and `zkp cluster up` continues with it."""
    from zkp_nb.server.deploy.local.cluster import LocalCluster

    local = LocalCluster(folder)
    local.stop(_warn)
    if delete:
        shutil.rmtree(folder)
    click.echo("The cluster is deleted." if delete else f"The cluster is stopped. Its data is in {folder}.")
    if delete and local.backup_folder is not None:
        click.echo(f"Its backups and a copy of its signing key stay in {local.backup_folder}.")


@cluster.command()
@_folder
@click.option("--incremental", is_flag=True, help="Only what changed since the last backup.")
def backup(folder: Path, incremental: bool) -> int:
    """Take and verify a backup now."""
    from zkp_nb.server.deploy.local import backups
    from zkp_nb.server.deploy.local.cluster import LocalCluster

    return _relay(backups.take(LocalCluster(folder), *(["--incremental"] if incremental else [])))


@cluster.command()
@_folder
@click.option("--restore-from", "source", type=_EXISTING_FOLDER, required=True, help="The backup folder.")
@click.option("--to-time", metavar="TIME", help="Such as 2027-01-31T14:05:00Z. Default: everything.")
@click.option(
    "--wal-from", type=_EXISTING_FOLDER, help="The lost primary's pg_wal, for WAL that it had not archived."
)
@click.option(
    "--timeline", type=click.IntRange(1), help="PostgreSQL's timeline. Default: that of the longest logs."
)
def restore(
    folder: Path, source: Path, to_time: str | None, wal_from: Path | None, timeline: int | None
) -> int:
    """Recreate a lost cluster from its backups, in a new or empty folder.

    It keeps its address, keys and tokens. Afterwards run `zkp cluster up`, then `zkp cluster resume`.
    """
    from zkp_nb.server.deploy.local import backups

    given = {"--to-time": to_time, "--wal-from": wal_from, "--timeline": timeline}
    ended = backups.restore(
        source, folder, [f"{name}={value}" for name, value in given.items() if value is not None]
    )
    ended.stdout = ended.stdout.replace(
        RESUME_ADVICE, "Run `zkp cluster up`, then `zkp cluster resume` with the newest receipt."
    )
    return _relay(ended)


@cluster.command()
@click.argument("files", nargs=-1, type=click.Path(exists=True, dir_okay=False, resolve_path=True))
@_folder
@click.option("--unchecked", is_flag=True, help="Also resume logs for which no file is given.")
def resume(files: tuple[str, ...], folder: Path, unchecked: bool) -> int:
    """Let a fenced cluster accept entries again.

    FILES are results, receipts or signed checkpoints: for each log, the newest that any reader holds. If a log lacks
    one of them, nothing is resumed. If a reader holds a newer one than you give, the log will fork.
    """
    from zkp_nb.server.deploy.local import backups
    from zkp_nb.server.deploy.local.cluster import LocalCluster

    local, options = LocalCluster(folder), ["--unchecked"] if unchecked else []
    exit_code = _relay(local.run_on_node("backups", "resume", *files, *options))
    if not exit_code and local.has_backups and local.backup_folder is not None:
        click.echo("Waiting for a verified backup", err=True)
        backups.wait_for_backup(local, local.backup_folder)
    return exit_code


@cluster.command()
@click.argument("source", metavar="[FILE|ID]", required=False)
@_folder
def setup(source: str | None, folder: Path) -> int:
    """Show or replace the trusted setup under which the cluster proves.

    Give a ceremony's FILE, or the ID of a setup that the cluster has.
    """
    from zkp_nb.server.deploy.local.cluster import LocalCluster

    return _relay(LocalCluster(folder).run_on_node("setup", "cluster", *filter(None, [source])))


def _relay(ended: subprocess.CompletedProcess[str]) -> int:
    """Prints the output of a `zkp` command, and returns the exit code."""
    click.echo(ended.stdout, nl=False)
    click.echo(ended.stderr.replace("zkp backups resume", "zkp cluster resume"), nl=False, err=True)
    return int(ended.returncode != 0)


def _warn(text: str) -> None:
    click.echo(f"Warning: {text}", err=True)


def _client_environment(local: LocalCluster) -> str:
    """Shell commands that point a client at the cluster, with a token that has every role."""
    import certifi
    from joserfc import jwt
    from joserfc.jwk import OctKey

    from zkp_nb.server.auth import ROLES, key_name
    from zkp_nb.server.deploy.local.layout import write_private

    secret, now = local.secrets["jwt_secret"], int(time.time())
    claims = {
        "iss": "zkp-ledger", "aud": "zkp-ledger", "sub": "local", "iat": now, "exp": now + _TOKEN_DAYS * 86400,
        "roles": {"default": list(ROLES)},
    }  # fmt: skip
    token = jwt.encode({"alg": "HS256", "kid": key_name(secret)}, claims, OctKey.import_key(secret))
    trusted = local.folder / "trusted.pem"  # SSL_CERT_FILE also applies to pip and others in that shell
    write_private(trusted, local.secrets["authority"] + certifi.contents())
    variables = {"ZKP_NB_SERVER": local.url, "ZKP_NB_TOKEN": token, "SSL_CERT_FILE": trusted}
    return "".join(f"export {name}={value}\n" for name, value in variables.items())

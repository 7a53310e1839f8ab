"""`zkp cluster`."""

from __future__ import annotations

import dataclasses
import json
import shutil
import time
from pathlib import Path
from typing import TYPE_CHECKING

import click

from zkp_nb.server.deploy.drill.command import drill

if TYPE_CHECKING:
    from zkp_nb.server.deploy.local.cluster import LocalCluster

_TOKEN_DAYS = 30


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


@click.group(commands=[drill])
def cluster() -> None:
    """Run a three-machine cluster as local processes."""


@cluster.command()
@_folder
@click.option(
    "--monitoring/--no-monitoring",
    default=None,
    help="Start Prometheus and Alertmanager too. Default: if they are installed.",
)
@click.option("-q", "--quiet", is_flag=True, help="Show no progress.")
def up(folder: Path, monitoring: bool | None, quiet: bool) -> None:
    """Create the cluster if it is new, and start every part that is not running."""
    from zkp_nb.server.deploy.local import layout, programs
    from zkp_nb.server.deploy.local.cluster import LocalCluster

    local = LocalCluster(folder) if layout.exists(folder) else LocalCluster.create(folder)
    if monitoring is None:
        lacking = local.missing_programs(monitoring=True)
        monitoring = not lacking
        if lacking and not local.missing_programs(monitoring=False):
            click.echo(f"Monitoring stays off. {programs.missing(lacking)}", err=True)
    local.start(
        monitoring=monitoring,
        tell=lambda name: None if quiet else click.echo(f"Waiting for {name}", err=True),
    )
    layout.write_private(folder / "client.env", _client_environment(local))
    click.echo(f"The cluster is ready at {local.url}. To use it:\n  . {folder / 'client.env'}")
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
@click.option("--delete", is_flag=True, help="Also delete the folder, with the log and its signing key.")
def down(folder: Path, delete: bool) -> None:
    """Stop every part. The data stays, and `zkp cluster up` continues with it."""
    from zkp_nb.server.deploy.local.cluster import LocalCluster

    LocalCluster(folder).stop()
    if delete:
        shutil.rmtree(folder)
    click.echo("The cluster is deleted." if delete else f"The cluster is stopped. Its data is in {folder}.")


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

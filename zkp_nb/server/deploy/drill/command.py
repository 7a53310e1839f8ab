"""`zkp cluster drill` and `drill-region`."""

from __future__ import annotations

import click


@click.command()
@click.option(
    "--entries",
    type=click.IntRange(1, 1000),
    default=50,
    show_default=True,
    help="Entries for each log before the restore point, and again after it.",
)
def drill(entries: int) -> None:
    """Rehearse an S3 outage, a damaged backup, a total loss and a restore, on a temporary local cluster."""
    from zkp_nb.server.deploy.drill import run

    run.drill(entries, click.echo)


@click.command("drill-region")
@click.option("--take-out", required=True, metavar="COMMAND", help="A shell command that stops one region.")
@click.option("--bring-back", required=True, metavar="COMMAND", help="One that starts it again.")
@click.option(
    "--seconds",
    type=click.IntRange(0),
    default=60,
    show_default=True,
    help="How long the region stays out after writes have resumed.",
)
def drill_region(take_out: str, bring_back: str, seconds: int) -> None:
    """Take a region out of the ledger in ZKP_NB_SERVER, bring it back, and check that nothing was lost.

    Its clients log up to four entries a second, which stay in the log, so set ZKP_NB_TOKEN to the token of a team for
    drills. `scripts/disaster-recovery.sh --drill-region` supplies both commands for Ansible and Kubernetes.
    """
    from zkp_nb.ledger.http import safe_url
    from zkp_nb.server.deploy.drill import region
    from zkp_nb.util.connection import current_connection

    connection = current_connection()
    if not connection.server:
        raise click.UsageError("Set ZKP_NB_SERVER to the ledger's addresses, with commas between them.")
    addresses = [safe_url(address) for address in (connection.server, *connection.fallbacks)]
    region.drill_region(
        addresses, connection.token, take_out=take_out, bring_back=bring_back, seconds=seconds, say=click.echo
    )

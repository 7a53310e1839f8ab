"""`zkp cluster drill`."""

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

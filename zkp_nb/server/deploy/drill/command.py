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
    """Rehearse a total loss: back up a temporary local cluster to S3, destroy it, and restore it."""
    from zkp_nb.server.deploy.drill import run

    run.drill(entries, click.echo)

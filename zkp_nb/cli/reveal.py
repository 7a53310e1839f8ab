"""`zkp reveal`."""

from __future__ import annotations

from pathlib import Path

import click

from zkp_nb.cli.common import open_project
from zkp_nb.cli.output import data_file, project_option, say
from zkp_nb.errors import ZkpError


@click.command()
@click.argument("receipt", type=data_file)
@click.option(
    "--out", type=data_file, help="Write the code and its salt to this file, for a reader to check."
)
@click.option(
    "--check",
    "revealed",
    type=data_file,
    metavar="SOURCE_FILE",
    help="Check a file that the owner wrote with --out.",
)
@project_option
def reveal(receipt: Path, out: Path | None, revealed: Path | None, folder: Path) -> None:
    """Show or check the source code of an asserted step.

    The ledger holds only the code's shape and a salted hash. The owner reads the source from the project's vault.
    A reader checks it with --check, which needs no project.
    """
    from zkp_nb.proving.disclosure.source import RevealedSource
    from zkp_nb.proving.project import is_project

    if revealed is not None:
        if out is not None:
            raise click.UsageError("Give either --out or --check.")
        source = RevealedSource.read(revealed)
        source.check(receipt)
        say("This is the code that was logged with the receipt. That it was run is not proven.")
    elif is_project(folder):
        source = open_project(folder).reveal(receipt)
    else:
        raise ZkpError(
            f"There is no project in {folder}.",
            todo="Name the one that made the receipt with --project, or check a revealed file with --check.",
        )
    saved = None if out is None else source.save(out)
    for line in source.code.split("\n"):
        say(line)
    if saved is not None:
        say(f"Written to {saved}.", err=True)

"""`zkp commit` and `zkp open`."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

import click

from zkp_nb.cli.common import open_project, print_receipt, table_name
from zkp_nb.cli.output import data_file, project_option, quiet_option, say


@click.command()
@click.argument("file", type=data_file)
@click.option("--name", help="What the record calls it; by default the file's name.")
@click.option(
    "--scale",
    "scales",
    multiple=True,
    metavar="COLUMN=DIGITS",
    help="So many digits after the point; floats without a last one are rounded.",
)
@click.option(
    "--width", "widths", multiple=True, metavar="COLUMN=BITS", help="A column of numbers of so many bits."
)
@project_option
@quiet_option
def commit(
    file: Path, name: str | None, scales: Sequence[str], widths: Sequence[str], folder: Path, quiet: bool
) -> None:
    """Commit the table in FILE (CSV, Parquet, Arrow) and log its record."""
    from zkp_nb.notebook.code.claimtext import read_scales, read_widths
    from zkp_nb.progress import progress_bar
    from zkp_nb.table import read_file

    digits, bits = read_scales(scales), read_widths(widths)
    table = read_file(file)
    with progress_bar(quiet) as progress:
        dataset = open_project(folder).commit(
            table, name or table_name(file), scales=digits, widths=bits, progress=progress
        )
    print_receipt(dataset.receipt)


@click.command("open")
@click.argument("file", type=data_file)
@click.option(
    "--out", type=data_file, help="Where the opening goes; by default FILE's name with .opening, here."
)
@project_option
@quiet_option
def open_(file: Path, out: Path | None, folder: Path, quiet: bool) -> None:
    """Write what lets whoever is given FILE, a committed table, see that it is the committed one.

    They check with zkp verify RECEIPT --table FILE --opening OPENING. Give it to nobody who may not see the table.
    """
    from zkp_nb.openings import SUFFIX
    from zkp_nb.progress import progress_bar
    from zkp_nb.table import read_file

    with progress_bar(quiet) as progress:
        opening = open_project(folder).opening(read_file(file), progress)
    path = opening.save(out or Path(table_name(file) + SUFFIX))
    say(f"{path} opens {table_name(file)}, dataset {opening.dataset[:12]}, to whoever has the table.")

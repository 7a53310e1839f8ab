"""`zkp method dummy`: makes dummy files from real ones."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import Any

import click

from zkp_nb.cli.output import data_file, quiet_option, say


@click.command()
@click.argument("files", metavar="FILE...", nargs=-1, required=True)
@click.option(
    "--out", type=data_file, default="dummy", show_default=True, metavar="FOLDER", help="Where to write."
)
@click.option("--rows", type=int, help="Rows of each table. Default: 200, or more for many categories.")
@click.option(
    "--person",
    multiple=True,
    metavar="[TABLE=]COLUMN",
    help="The column that identifies a person. Repeatable.",
)
@click.option("--delimiter", help="The character between fields. Default: detected.")
@click.option("--encoding", help="The encoding of text files. Default: UTF-8.")
@click.option("--skip-rows", type=int, help="Rows above the header. Default: detected.")
@click.option("--header-rows", type=int, help="0 if there is no header.")
@click.option("--skip-footer", type=int, help="Rows below the data.")
@click.option("--force", is_flag=True, help="Replace files in the folder.")
@quiet_option
def dummy(
    files: Sequence[str],
    out: Path,
    rows: int | None,
    person: Sequence[str],
    force: bool,
    quiet: bool,
    **layout: Any,
) -> None:
    """Make dummy files from real ones, for zkp agree.

    They have the same names, columns, types and kinds of empty cell, and their keys join. Their only real values are
    categories that at least ten people share. Read the list of those before you pass the files on.
    """
    from zkp_nb.progress import progress_bar
    from zkp_nb.stories.dummies.making import make_dummy_files
    from zkp_nb.table import DataFile

    real = [DataFile(file, flag_prefix="", **layout) for file in files]
    with progress_bar(quiet) as progress:
        made = make_dummy_files(real, out, rows=rows, person=person, force=force, progress=progress)
    for line in str(made).splitlines():
        say(line)

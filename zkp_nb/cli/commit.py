"""`zkp commit` and `zkp open`."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

import click

from zkp_nb.cli.common import open_project, print_receipt, table_name
from zkp_nb.cli.output import data_file, project_option, quiet_option, say
from zkp_nb.cli.reading import FileOptions, Limits, Source, file_options, limit_options, table_source
from zkp_nb.errors import StatementError, TableError
from zkp_nb.util.addresses import base_name

if TYPE_CHECKING:
    from zkp_nb.proving.project import Project


@click.command()
@click.argument("file", type=table_source)
@click.option("--name", help="The dataset's public name. Default: the file's name.")
@click.option(
    "--scale",
    "scales",
    multiple=True,
    metavar="COLUMN=DIGITS",
    help="Commit a column with this many decimal places, rounding floats. May be repeated.",
)
@click.option(
    "--width",
    "widths",
    multiple=True,
    metavar="COLUMN=WIDTH",
    help="Declare numbers as 8, 16, 32 or 64 bits wide, or strings as at most so many bytes long. "
    "0 keeps strings hashed. May be repeated.",
)
@file_options
@limit_options
@project_option
@quiet_option
def commit(
    file: Source,
    name: str | None,
    scales: Sequence[str],
    widths: Sequence[str],
    reading: FileOptions,
    limits: Limits,
    folder: Path,
    quiet: bool,
) -> None:
    """Commit the table in FILE and list its column types.

    FILE can be CSV, fixed-width text, Excel, JSON lines, Stata, SPSS, SAS, SQLite, Parquet, Arrow, or a Delta or
    Iceberg table, on disk or at an address such as s3://bucket/sales. A quoted pattern such as "pay_*.csv" is one
    table. The table's name, columns and row count are logged, and its version if it has one.
    """
    from zkp_nb.notebook.code.claimtext import read_scales, read_widths
    from zkp_nb.progress import progress_bar
    from zkp_nb.table import ColumnType

    digits, bits = read_scales(scales), read_widths(widths)
    table = reading.source(file, (), limits, folder)
    with progress_bar(quiet) as progress:
        dataset = open_project(folder).commit(
            table, name or table_name(file), scales=digits, widths=bits, progress=progress
        )
    if dataset.record.partitions and dataset.omitted:
        say(f"Note on {base_name(file)}: {dataset.omitted}", err=True)
    print_receipt(dataset.receipt)
    columns = dataset.record.columns
    width = min(max(len(column.name) for column in columns), 40)
    for at, column in enumerate(columns):
        kind = ColumnType.from_json(column.type).describe() + (", with nulls" if column.nullable else "")
        say(f"  {'' if at else 'columns':<12}{column.name:<{width}}  {kind}")


@click.command("open")
@click.argument("file", type=table_source)
@click.option(
    "--out",
    type=data_file,
    help="The output file. Default: FILE's name with .opening, in the working directory.",
)
@file_options
@project_option
@quiet_option
def open_(file: Source, out: Path | None, reading: FileOptions, folder: Path, quiet: bool) -> None:
    """Write the opening of the committed table in FILE.

    With the opening, a recipient can check that their copy is the committed table:
    zkp verify RECEIPT --table FILE --opening OPENING. Give it only to people who may see the table.
    """
    from zkp_nb.progress import progress_bar
    from zkp_nb.proving.project.committed_tables import VariableAt
    from zkp_nb.table.readers.legacy import read_as_first_release
    from zkp_nb.verification.openings import READ_AS_BEFORE, SUFFIX

    project = open_project(folder)
    workspace = project.workspace
    with progress_bar(quiet) as progress:
        try:
            table = reading.source(file, (), Limits(None, None), folder)
            record = workspace.streams.find(workspace, table, VariableAt(table_name(file)))
            if record is None:
                raise StatementError(
                    f"The table in {base_name(file)!r} is not committed in this project.",
                    todo="Commit it with zkp commit, or add the reading options that it was committed with.",
                )
        except StatementError, TableError:
            earlier = None if reading or isinstance(file, str) else read_as_first_release(file)
            if earlier is None or not _is_committed(project, earlier):
                raise
            say(f"Note on {base_name(file)}: {READ_AS_BEFORE}", err=True)
            opening = project.opening(earlier, progress).model_copy(update={"version": 1})
        else:
            # A partitioned table is opened from its files.
            opening = project.opening(
                table if record.partitions else workspace.recorder.dataset(record), progress
            )
    path = opening.save(out or Path(table_name(file) + SUFFIX))
    say(f"{path} opens {table_name(file)}, dataset {opening.dataset[:12]}, to whoever has the table.")


def _is_committed(project: Project, table: object) -> bool:
    try:
        return project.dataset(table) is not None
    except TableError:
        return False

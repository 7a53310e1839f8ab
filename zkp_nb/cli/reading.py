"""The options that say how data files are read, shared by all commands that read one."""

from __future__ import annotations

import functools
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final, NamedTuple, TypeAlias, TypeVar

import click

from zkp_nb.cli.output import say
from zkp_nb.errors import TableError
from zkp_nb.util.addresses import redacted, scheme_of
from zkp_nb.util.flags import flag_of

if TYPE_CHECKING:
    import pyarrow as pa

    from zkp_nb.table import DataFile
    from zkp_nb.table.sources.listings import Listing

T = TypeVar("T")
Source: TypeAlias = Path | str
"""A local path, or an address such as s3://bucket/sales."""


class _SourceType(click.Path):
    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> Any:
        # `Path` would merge the slashes of an address.
        return value if scheme_of(value) else super().convert(value, param, ctx)


table_source: Final = _SourceType(path_type=Path)

_OPTIONS: Final = {
    "types": (
        "COLUMN=TYPE",
        "Read a column as text, int, decimal, float, bool, date, timestamp or duration; "
        "a date may have a format, day=date:%d/%m/%Y. May be repeated.",
    ),
    "null_values": ("MARKER", "A marker of missing values, such as ... or -999. May be repeated."),
    "delimiter": ("CHAR", "The field delimiter: comma, semicolon, tab, bar, space, or a character."),
    "decimal": ("point|comma", "The decimal separator."),
    "thousands": ("CHAR", "The thousands separator: comma, point, space, apostrophe or none."),
    "encoding": ("NAME", "The encoding of a text file, such as cp1250 or shift_jis."),
    "quote": ("CHAR", "The quote character: double, apostrophe or none."),
    "sheet": (
        "NAME",
        "The workbook sheet to read, by name or by number (from 1). A pattern such as '*' reads several.",
    ),
    "source_column": ("NAME", "With a pattern, add a column that names the file or sheet of each row."),
    "db_table": ("NAME", "The table of a SQLite or DuckDB database."),
    "fixed_width": ("FIELDS", "The fields of fixed-width text: 5,3 or 1-5,6-8 or id=1-5,pay=6-8."),
    "labels": ("text|codes", "Read the value labels of Stata, SPSS and SAS, or their codes."),
    "missing_codes": ("null|keep", "Read the missing codes of these programs as null, or keep them."),
    "skip_rows": ("N", "Number of rows to skip above the header."),
    "header_rows": ("N", "Number of header rows: 0 for none, 2 if a row of units follows the names."),
    "skip_footer": ("N", "Number of rows to skip at the end, such as totals."),
    "blank_rows": ("skip|keep", "Skip blank rows, or keep them as nulls."),
    "short_rows": ("refuse|pad", "Refuse rows with too few fields, or pad them with nulls."),
    "version": (
        "VERSION",
        "The version of a Delta table, or the snapshot id, branch or tag of an Iceberg table.",
    ),
    "storage_options": (
        "KEY=VALUE",
        "An option for the store or catalog, such as profile=work. May be repeated.",
    ),
}


@dataclass(frozen=True)
class FileOptions:
    """The reading options of a command line. With several files, a value may begin with `FILE:` to apply to one."""

    values: Mapping[str, Sequence[str]]

    def __bool__(self) -> bool:
        return any(self.values.values())

    def file(self, path: Source, among: Sequence[Source] = ()) -> DataFile:
        """A path with the options that apply to it.

        Args:
            among: all files of the command.
        """
        from zkp_nb.table import DataFile
        from zkp_nb.table.readers.flags import options_of

        files = {path, *among}
        given = []
        for name, values in self.values.items():
            scoped = [_scope(value, files) for value in values]
            # Those for one file come last, and so override those for all.
            given += [(name, value) for scope in (None, path) for each, value in scoped if each == scope]
        try:
            prefix = f"{redacted(path)}:" if len(files) > 1 else ""
            return DataFile(path, flag_prefix=prefix, **options_of(given))
        except TableError as error:
            raise click.UsageError(str(error)) from None

    def read(self, path: Source, among: Sequence[Source] = (), listing: Listing | None = None) -> pa.Table:
        """The table in a file. What was left out or assumed is printed on stderr."""
        from zkp_nb.table.files import read
        from zkp_nb.table.readers.options import Reading

        reading = Reading(self.file(path, among))
        table = read(reading, listing)
        _say_notes(reading.file, [*reading.omitted, *reading.notes])
        return table

    def source(self, path: Source, among: Sequence[Source], limits: Limits, folder: Path) -> object:
        """Its `Files` if they have a version, or the project in that folder partitions them; else its table."""
        from zkp_nb.proving.project.partitions.datasets import was_partitioned
        from zkp_nb.table.streams import Files, Stream

        file = self.file(path, among)
        if (files := Files.find(Stream(file, *limits), file)) is None:
            return self.read(path, among)
        if files.is_large or was_partitioned(folder, files):
            return files
        _say_notes(file, files.notes)
        return files if files.listing.version else self.read(path, among, files.listing)


def _say_notes(file: DataFile, notes: Sequence[str]) -> None:
    for note in notes:
        say(f"Note on {file.name}: {note}", err=True)


class Limits(NamedTuple):
    """The options that size partitions; see `Stream`."""

    memory: str | None
    partition_rows: int | None


def limit_options(command: Callable[..., T]) -> Callable[..., T]:
    """Adds the options that size partitions to a command, which gets them as one argument, `limits: Limits`."""

    @functools.wraps(command)
    def bundled(memory: str | None, partition_rows: int | None, **arguments: Any) -> T:
        return command(limits=Limits(memory, partition_rows), **arguments)

    rows = click.option(
        "--partition-rows",
        type=int,
        metavar="N",
        help="Rows per partition, in place of what --memory allows.",
    )
    memory = click.option(
        "--memory",
        metavar="SIZE",
        help="A budget such as 8GB. Parquet, Delta or Iceberg that exceeds it is read in partitions.",
    )
    return memory(rows(bundled))


def file_options(command: Callable[..., T]) -> Callable[..., T]:
    """Adds the reading options to a command, which gets them as one argument, `reading: FileOptions`."""

    @functools.wraps(command)
    def bundled(**arguments: Any) -> T:
        values = {name: arguments.pop(f"read_{name}") for name in _OPTIONS}
        return command(reading=FileOptions(values), **arguments)

    decorated: Callable[..., T] = bundled
    for name, (metavar, text) in reversed(_OPTIONS.items()):
        flag = flag_of(name)
        decorated = click.option(flag, f"read_{name}", multiple=True, metavar=metavar, help=text)(decorated)
    return decorated


def _scope(value: str, files: set[Source]) -> tuple[Source | None, str]:
    """The file that a value is for, None if it is for all, and the value itself."""
    names = {Path(name): file for file in files for name in (file, redacted(file))}
    for at in (at for at in range(1, len(value)) if value[at] == ":"):
        if file := names.get(Path(value[:at])):
            return file, value[at + 1 :]
    return None, value

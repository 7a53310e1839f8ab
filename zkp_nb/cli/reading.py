"""The options that say how data files are read, shared by all commands that read one."""

from __future__ import annotations

import functools
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING, Any, Final, NamedTuple, TypeVar

import click

from zkp_nb.cli.output import say
from zkp_nb.errors import TableError

if TYPE_CHECKING:
    import pyarrow as pa

    from zkp_nb.table import DataFile

T = TypeVar("T")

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
    "sheet": ("NAME", "The workbook sheet to read, by name or by number (from 1)."),
    "skip_rows": ("N", "Number of rows to skip above the header."),
    "header_rows": ("N", "Number of header rows: 0 for none, 2 if a row of units follows the names."),
    "skip_footer": ("N", "Number of rows to skip at the end, such as totals."),
    "blank_rows": ("skip|keep", "Skip blank rows, or keep them as nulls."),
    "short_rows": ("refuse|pad", "Refuse rows with too few fields, or pad them with nulls."),
}
_REPEATED: Final = {"types": "--type", "null_values": "--null-value"}
_COUNTS: Final = ("skip_rows", "header_rows", "skip_footer")


@dataclass(frozen=True)
class FileOptions:
    """The reading options of a command line. With several files, a value may begin with `FILE:` to apply to one."""

    values: Mapping[str, Sequence[str]]

    def __bool__(self) -> bool:
        return any(self.values.values())

    def file(self, path: Path, among: Sequence[Path] = ()) -> DataFile:
        """A path with the options that apply to it.

        Args:
            among: all files of the command.
        """
        from zkp_nb.table import DataFile

        files = {path, *among}
        options: dict[str, Any] = {"types": {}, "null_values": []}
        for name, values in self.values.items():
            scoped = [_scope(value, files) for value in values]
            # Those for one file come last, and so override those for all.
            for value in [value for scope in (None, path) for each, value in scoped if each == scope]:
                if name == "types":
                    column, equals, kind = value.rpartition("=")
                    if not equals:
                        raise click.BadParameter("Write COLUMN=TYPE, such as zip=text.", param_hint="--type")
                    options[name][column] = kind
                elif name == "null_values":
                    options[name].append(value)
                else:
                    options[name] = int(value) if name in _COUNTS and value.isdecimal() else value
        try:
            return DataFile(path, flag_prefix=f"{path}:" if len(files) > 1 else "", **options)
        except TableError as error:
            raise click.UsageError(str(error)) from None

    def read(self, path: Path, among: Sequence[Path] = ()) -> pa.Table:
        """The table in a file. What was left out or assumed is printed on stderr."""
        from zkp_nb.table.files import read
        from zkp_nb.table.readers.options import Reading

        reading = Reading(self.file(path, among))
        table = read(reading)
        for note in (*reading.omitted, *reading.notes):
            say(f"Note on {reading.file.name}: {note}", err=True)
        return table

    def source(self, path: Path, among: Sequence[Path], limits: Limits, folder: Path) -> object:
        """A `Stream` if the file is to be partitioned in the project in that folder; otherwise its table."""
        from zkp_nb.proving.project.partitions.datasets import was_partitioned
        from zkp_nb.table.files import is_parquet
        from zkp_nb.table.streams import Files, Stream

        file = self.file(path, among)
        stream = Stream(file, *limits)
        if is_parquet(file) and (
            (files := Files.of(stream, file)).is_large or was_partitioned(folder, files)
        ):
            return stream
        return self.read(path, among)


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
        help="A budget such as 8GB. Parquet that exceeds it is read in partitions.",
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
        flag = _REPEATED.get(name, f"--{name.replace('_', '-')}")
        decorated = click.option(flag, f"read_{name}", multiple=True, metavar=metavar, help=text)(decorated)
    return decorated


def _scope(value: str, files: set[Path]) -> tuple[Path | None, str]:
    """The file that a value is for, None if it is for all, and the value itself."""
    for at, character in enumerate(value):
        if character == ":" and at and Path(value[:at]) in files:
            return Path(value[:at]), value[at + 1 :]
    return None, value

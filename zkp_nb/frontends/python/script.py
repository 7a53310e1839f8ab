"""A script to compile or run, and places in its source."""

from __future__ import annotations

import ast
import os
import re
from bisect import bisect_right
from collections.abc import Sequence
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from importlib.util import decode_source
from pathlib import Path
from typing import Final, NamedTuple

from zkp_nb.errors import ZkpError
from zkp_nb.frontends.python.document import read_document
from zkp_nb.util.files import path_from
from zkp_nb.verification.standard.catalogue import STANDARDS

_WRAPPERS: Final = "time|capture|prun"
"""Magics that run their code once, as it stands."""

_HARMLESS: Final = re.compile(
    r"%(matplotlib|config|(re)?load_ext|autoreload|autosave|pip|conda|precision|whos?|pwd|ls|watermark|zkp(_\w+)?)\b"
    r"|!\s*(pip3?|conda|ls|dir|pwd|head|tail|wc|cat|echo|date)\b[^>;&|]*$|\?|[\w.]+\?+$"
)
_TEXT_CELLS: Final = re.compile(r"%%(html|markdown|latex|javascript|js|svg)\b", re.IGNORECASE)


class _FinerColumn(NamedTuple):
    """A column that gets more decimals than the display precision, in the tables of one top-level statement.

    Attributes:
        name: None stands for all columns.
    """

    statement: Location
    name: str | None
    decimals: int
    precision: int


class ShownOptions(NamedTuple):
    """What becomes of the results that a script displays, prints and plots.

    Attributes:
        is_on: they are outputs.
        with_code: the method holds the text of the code.
        with_rows: the names of results to publish although they show rows of the data.
        without: the names of results to leave out.
        kept_out, included: patterns of further names to leave out, which need not exist, and exceptions from them.
        has_rule: an output rule guards every row, and cannot follow the shortening of a long table.
        is_reviewed: a handover will review them on the real data, so only rows by construction are withheld.
        drawn_cells: in these, a table of aggregates may stand for an unsupported chart; see `shown.input_tables`.
        finer_columns: those with values too small for the display precision; see `marks.small_values`.
    """

    is_on: bool = False
    with_code: bool = False
    with_rows: tuple[str, ...] = ()
    without: tuple[str, ...] = ()
    has_rule: bool = False
    is_reviewed: bool = False
    drawn_cells: tuple[int, ...] = ()
    finer_columns: tuple[_FinerColumn, ...] = ()
    kept_out: tuple[str, ...] = ()
    included: tuple[str, ...] = ()

    def leaves_out(self, name: str) -> bool:
        """Whether the user leaves out the result with this name."""
        is_kept_out = any(fnmatchcase(name, pattern) for pattern in self.kept_out)
        return name in self.without or (is_kept_out and name not in self.included)

    @staticmethod
    def of(shown: bool, with_code: bool, with_rows: Sequence[str], without: Sequence[str]) -> ShownOptions:
        """From the user's options, each of which implies `shown`."""
        rows, left_out = (
            (names,) if isinstance(names, str) else tuple(names) for names in (with_rows, without)
        )
        return ShownOptions(bool(shown or with_code or rows or left_out), with_code, rows, left_out)


class Mode(NamedTuple):
    """What the compiler may do beyond the steps that are right on any data. The purpose of a method chooses it.

    Attributes:
        may_guess: it may guess, as at the order of rows, since a plain run on the only data checks each result.
        keeps_looks: it records the colours, styles and reference lines of charts and tables.
        allows_unproven: an unsupported step may become prepared data, and a cell's output the author's own words.
    """

    may_guess: bool = False
    keeps_looks: bool = False
    allows_unproven: bool = False


FOR_ANY_DATA: Final = Mode()
FOR_THESE_FILES: Final = Mode(may_guess=True, keeps_looks=True, allows_unproven=True)


@dataclass(frozen=True)
class Script:
    """What `python PATH ARGUMENTS`, or `python -m PATH ARGUMENTS`, runs in a folder, given the answers to `input`.

    Attributes:
        variables: those that are outputs, with the values that they have at its end.
        public: the paths of files that are part of the method, and so are no sources.
        is_copy: `path` is a copy of a file in `folder`, whose modules it imports.
    """

    path: str
    folder: Path
    arguments: tuple[str, ...] = ()
    is_module: bool = False
    answers: tuple[str, ...] = ()
    variables: tuple[str, ...] = ()
    public: tuple[str, ...] = ()
    shown: ShownOptions = field(default_factory=ShownOptions)
    is_copy: bool = False
    mode: Mode = FOR_ANY_DATA

    @property
    def is_query(self) -> bool:
        """Whether it is a SQL file, whose arguments are the files of its tables."""
        return not self.is_module and self.path.lower().endswith(".sql")

    @property
    def is_standard(self) -> bool:
        """Whether it is the name of a standard method, whose arguments are its settings."""
        return not self.is_module and self.path in STANDARDS

    def is_public(self, file: Path) -> bool:
        """Whether `public` names the file."""
        return any(os.path.realpath(self.folder / name) == os.path.realpath(file) for name in self.public)

    def matches(self, file: Path, pattern: str) -> bool:
        """Whether a path or a pattern with `*` names the file, or a folder above it."""
        wanted = Path(os.path.abspath(self.folder / pattern))
        return file.is_relative_to(wanted) or fnmatchcase(
            path_from(self.folder, file), os.path.normpath(pattern)
        )


class Location(NamedTuple):
    """A line of a file, relative to the script's folder. In a notebook it is a line of a code cell, both from 1."""

    file: str
    line: int
    cell: int = 0

    def __str__(self) -> str:
        return f"{self.file}, cell {self.cell}, line {self.line}" if self.cell else f"{self.file}:{self.line}"


@dataclass(frozen=True)
class SourceText:
    """The Python code of a file or a notebook.

    Attributes:
        cell_starts: the line of `code` at which each code cell begins.
        cells: the code cells as they were typed.
        unknown_magics: lines of magics and shell commands that may change the result. `code` has `pass` there.
    """

    name: str
    code: str
    cell_starts: tuple[int, ...] = ()
    unknown_magics: tuple[int, ...] = ()
    cells: tuple[str, ...] = ()

    def location(self, line: int) -> Location:
        """Where a line of `code` stands in the file."""
        cell = bisect_right(self.cell_starts, line)
        return Location(self.name, line - self.cell_starts[cell - 1] + 1 if cell else line, cell)

    def refuse_unknown_magics(self) -> None:
        """Raises `ZkpError` if `code` may not do what the notebook does."""
        if self.unknown_magics:
            places = "; ".join(str(self.location(line)) for line in self.unknown_magics)
            raise ZkpError(
                f"{places}: A magic or shell command may change the result, and is not run here.",
                todo="Write it in Python, or run it beforehand and remove it.",
            )


def notebook_names() -> dict[str, object]:
    """Replaces the names that IPython gives to every notebook."""
    from unittest.mock import MagicMock  # Slow to import.

    return {"display": lambda *values, **_: print(*values, sep="\n"), "get_ipython": MagicMock()}


def read_source(path: Path, folder: Path) -> SourceText:
    """Reads a Python file or a notebook.

    Raises:
        ZkpError: it cannot be read.
    """
    name = (path.relative_to(folder) if path.is_relative_to(folder) else Path(path.name)).as_posix()
    if path.suffix != ".ipynb":
        return SourceText(name, _read_python(path, name))
    cells = [cell.source for cell in read_document(path).code_cells.values()]
    lines: list[str] = []
    starts, unknown = list[int](), list[int]()
    for cell in cells:
        starts.append(len(lines) + 1)
        code, magics = without_magics(cell)
        unknown += [starts[-1] + offset for offset in magics]
        lines += _as_valid_python(code)
    return SourceText(name, "\n".join(lines) + "\n", tuple(starts), tuple(unknown), tuple(cells))


def _read_python(path: Path, name: str) -> str:
    try:
        return decode_source(path.read_bytes())
    except OSError as error:
        raise ZkpError(f"{name} cannot be read.", why=f"{error.strerror}.", todo="Check the path.") from None
    except ValueError, LookupError, SyntaxError:
        raise ZkpError(
            f"{name} is not Python text.", todo="Check that it is whole, and saved as UTF-8."
        ) from None


def without_magics(cell: str) -> tuple[list[str], list[int]]:
    """The lines of a cell as Python, and the offsets of the magics whose effect is unknown."""
    lines, unknown = re.split(r"\r\n?|\n", cell), list[int]()
    # IPython removes the indentation of the first line from all lines.
    first = next((line for line in lines if line.strip()), "")
    if not first.lstrip().startswith("#"):
        lines = [line.removeprefix(first[: -len(first.lstrip())]) for line in lines]
    if cell.lstrip().startswith("%%") and not re.match(rf"%%({_WRAPPERS})\b", cell.lstrip()):
        return ["pass"], [] if _TEXT_CELLS.match(cell.lstrip()) else [0]
    # Only a line that Python rejects is a magic: `% 2` may continue an expression, or stand in a string.
    while (offset := _first_invalid_line(lines)) is not None:
        command = lines[offset].strip()
        indent = lines[offset][: len(lines[offset]) - len(lines[offset].lstrip())]
        if wrapped := re.fullmatch(rf"%(?:{_WRAPPERS})\s+([^-].*)", command):
            lines[offset] = indent + wrapped[1]
        elif _HARMLESS.match(command) or command.startswith("%%"):
            lines[offset] = f"{indent}pass"
        elif re.match(r"([\w, ]+=\s*)?[%!]", command):
            lines[offset] = f"{indent}pass"
            unknown.append(offset)
        else:
            break
    return lines, unknown


def _as_valid_python(cell: list[str]) -> list[str]:
    """As in Jupyter, a syntax error is raised only when its cell runs."""
    offset = _first_invalid_line(cell)
    return cell if offset is None else [*[""] * offset, "raise SyntaxError('This is not valid Python')"]


def _first_invalid_line(lines: list[str]) -> int | None:
    try:
        ast.parse("\n".join(lines))
    except SyntaxError as error:
        return min(error.lineno or 1, len(lines)) - 1
    return None

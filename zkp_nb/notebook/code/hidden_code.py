"""Writes out what IPython does behind a cell's code: the file of `%run`, and the outputs `_` and `Out[5]`."""

from __future__ import annotations

import ast
import re
import shlex
from contextlib import suppress
from pathlib import Path
from typing import Final, NamedTuple

from zkp_nb.errors import ZkpError
from zkp_nb.frontends.python.files import statements_of
from zkp_nb.frontends.python.slicing import loaded_by

_RUN: Final = re.compile(r"""get_ipython\(\)\.run_line_magic\('run', ('.*'|".*")\)""")
_NUMBERED_OUTPUT: Final = re.compile(r"(?<![\w.])Out\[(\d+)\]")
_OUTPUT_NAME: Final = re.compile(r"\b(?:_{1,3}|_\d+)\b")


class RunFile(NamedTuple):
    """A file whose code stands in the place of its `%run`.

    Attributes:
        line: of the `%run`, in the cell as it was typed.
        added: how many lines the cell has gained.
    """

    path: Path
    line: int
    added: int


def with_run_files(cell: str) -> tuple[str, list[RunFile]]:
    """Returns a transformed cell with the code of each file that it runs, and those files."""
    if "'run'" not in cell:
        return cell, []
    lines, files = cell.split("\n"), []
    for number, line in enumerate(lines, 1):
        if (run := _RUN.fullmatch(line)) and (file := _file_of(run[1])):
            path, lines[number - 1] = file
            files.append(RunFile(path, number, lines[number - 1].count("\n")))
    return "\n".join(lines), files


def _file_of(literal: str) -> tuple[Path, str] | None:
    """The path and the code of the file that `%run` is given; None if it has options or cannot be read."""
    from zkp_nb.frontends.python.script import read_source  # Few notebooks run a file.

    with suppress(ZkpError, OSError, ValueError, SyntaxError, StopIteration):
        name = next(word for word in shlex.split(ast.literal_eval(literal)) if word != "-i")
        path = Path(name).expanduser().absolute()
        path = path if path.suffix else path.with_suffix(".py")
        code = read_source(path, path.parent).code.rstrip("\n")
        return (path, code) if statements_of(code) else None
    return None


def with_output_names(cell: str) -> tuple[str, set[str]]:
    """Returns a cell with `_5` for `Out[5]`, and the names of the outputs that it reads."""
    cell = _NUMBERED_OUTPUT.sub(r"_\1", cell)
    if not _OUTPUT_NAME.search(cell):
        return cell, set()
    names = set[str]().union(*map(loaded_by, statements_of(cell)))
    return cell, set(filter(_OUTPUT_NAME.fullmatch, names))


def assigning_output(cell: str, name: str) -> str:
    """Returns a cell whose last statement assigns the value that it displayed to a name."""
    match statements_of(cell)[-1:]:
        case [ast.Expr(lineno=line)]:
            pass
        case [ast.Assign(lineno=line, targets=[ast.Name(id=first), *_] as targets)] if _OUTPUT_NAME.fullmatch(
            first
        ):
            if name in map(ast.unparse, targets):
                return cell
        case _:
            return cell
    lines = cell.split("\n")
    lines[line - 1] = f"{name} = {lines[line - 1]}"
    return "\n".join(lines)

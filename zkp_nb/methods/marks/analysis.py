"""Separates a notebook's analysis from its zkp calls. Every cell and every line keeps its number.

`%zkp_commit staff` becomes a line that reads `staff` from a file, so the compiler takes the frame for a source.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator, Mapping
from pathlib import Path
from textwrap import dedent
from typing import Final, NamedTuple

from pyarrow import parquet

from zkp_nb.compiler.source.document import Document
from zkp_nb.compiler.source.script import without_magics
from zkp_nb.methods.marks.mark import Mark

_PACKAGE: Final = "zkp_nb"
_MAGIC: Final = re.compile(r"^([ \t]*(?:[\w, ]+=[ \t]*)?)%zkp(?:_|[ \t]+|$)(\w*)(.*)")
_SETTING: Final = re.compile(r"""--(public|person)[ =]+(?:"([^"]+)"|'([^']+)'|(\S+))""")
_OPTION: Final = re.compile(r"--(name|scale|width)[ =]+\S+|#.*")


class Analysis(NamedTuple):
    """What the compiler gets.

    Attributes:
        public, person: the values of these options of `%zkp_marks`.
        problems: a mark for each cell that is not valid Python. As in Jupyter, such a cell does nothing.
    """

    document: Document
    public: list[str]
    person: list[str]
    problems: list[Mark]


def extract_analysis(document: Document, frames: Mapping[str, Path]) -> Analysis:
    """The analysis of a notebook, given the Parquet file of each committed variable."""
    analysis = Analysis(Document(cells=[cell.model_copy() for cell in document.cells]), [], [], [])
    cells = analysis.document.code_cells
    lines = {number: re.split(r"\r\n?|\n", _without_indent(cell.source)) for number, cell in cells.items()}
    last_commits: dict[str, tuple[int, int]] = {}
    for number, offset, magic in _find_magics(lines):
        start, name, arguments = magic.groups()
        lines[number][offset] = start + _PACKAGE
        if name == "commit":
            variables = _OPTION.sub("", arguments).replace(",", " ").split()
            last_commits |= {variable: (number, offset) for variable in variables if variable in frames}
        elif name == "marks":
            for option, *spellings in _SETTING.findall(arguments.partition(" #")[0]):
                (analysis.public if option == "public" else analysis.person).append("".join(spellings))
    for variable, (number, offset) in last_commits.items():
        lines[number][offset] += f"; {_reading_code(variable, frames[variable])}"
    names = {_PACKAGE}
    for number, cell in cells.items():
        try:
            cell.source = _without_zkp_calls(lines[number], names)
        except SyntaxError as error:
            cell.source = ""
            detail = f"This is not valid Python: {error.msg}."
            analysis.problems.append(Mark("", number, error.lineno or 1, "value", "unconfirmed", detail))
    return analysis


def _without_indent(source: str) -> str:
    return dedent(source) if source.lstrip("\r\n").startswith((" ", "\t")) else source


def _find_magics(cells: Mapping[int, list[str]]) -> Iterator[tuple[int, int, re.Match[str]]]:
    for number, lines in cells.items():
        code, _ = without_magics("\n".join(lines))
        for offset, (typed, python) in enumerate(zip(lines, code, strict=False)):
            # A line that Python accepts stands in a string.
            if typed != python and (magic := _MAGIC.match(typed)):
                yield number, offset, magic


def _reading_code(variable: str, file: Path) -> str:
    library = "pandas" if parquet.read_schema(file).pandas_metadata else "polars"
    return f"import {library}; {variable} = {library}.read_parquet({str(file.absolute())!r})"


def _without_zkp_calls(typed: list[str], names: set[str]) -> str:
    code, _ = without_magics("\n".join(typed))
    for statement in reversed([*_zkp_statements(ast.parse("\n".join(code)), names)]):
        first = statement.lineno - 1
        last = (statement.end_lineno or statement.lineno) - 1
        before = code[first].encode()[: statement.col_offset].decode()
        after = code[last].encode()[statement.end_col_offset :].decode()
        replacement = [f"{before}pass{after}", *[""] * (last - first)]
        code[first : last + 1] = replacement
        typed[first : last + 1] = replacement
    return "\n".join(typed)


def _zkp_statements(block: ast.AST, names: set[str]) -> Iterator[ast.stmt]:
    """Yields the statements that use zkp or its results, and keeps `names` as the variables that hold those."""
    for node in ast.iter_child_nodes(block):
        if isinstance(node, ast.Import | ast.ImportFrom):
            for alias in node.names:
                if (getattr(node, "module", None) or alias.name).partition(".")[0] == _PACKAGE:
                    names.add(alias.asname or alias.name)
        elif isinstance(node, ast.FunctionDef):
            names.discard(node.name)
            parameters = {part.arg for part in ast.walk(node.args) if isinstance(part, ast.arg)}
            yield from _zkp_statements(node, names - parameters)
        elif isinstance(node, ast.stmt):
            heads = [head for head in ast.iter_child_nodes(node) if isinstance(head, ast.expr | ast.withitem)]
            parts = [part for head in heads for part in ast.walk(head)]
            assigned = {
                part.id for part in parts if isinstance(part, ast.Name) and isinstance(part.ctx, ast.Store)
            }
            if _uses_zkp(parts, names - assigned):
                names |= assigned
                yield node
            else:
                names -= assigned
                yield from _zkp_statements(node, names)
        elif not isinstance(node, ast.expr):
            yield from _zkp_statements(node, names)


def _uses_zkp(parts: list[ast.AST], names: set[str]) -> bool:
    attributes = {part.attr for part in parts if isinstance(part, ast.Attribute)}
    if "sql" in attributes:  # `zkp.sql` computes a frame, so it belongs to the analysis.
        return False
    parameters = {part.arg for part in parts if isinstance(part, ast.arg)}
    variables = {part.id for part in parts if isinstance(part, ast.Name)} - parameters
    return "zkp" in attributes or bool(variables & names)

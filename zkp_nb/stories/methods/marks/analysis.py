"""Separates a notebook's analysis from its zkp calls. Every cell keeps its number.

In an author's method, `%zkp_commit staff` becomes a cut point (`compiler.prepared`). In a proposal it becomes a line
that reads `staff` from a file, which a custodian would then sign.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator, Mapping
from pathlib import Path
from textwrap import dedent
from typing import Final, NamedTuple

from pyarrow import parquet

from zkp_nb.frontends.python.document import Cell, Document
from zkp_nb.frontends.python.script import Mode, without_magics
from zkp_nb.stories.compiler.conventions.statement_marks import MARKS
from zkp_nb.stories.compiler.prepared.origins import names_in
from zkp_nb.stories.compiler.source.zkp_calls import PACKAGE, ZkpCalls
from zkp_nb.stories.methods.marks.magics import (
    as_ipython_reads,
    awaiting_statements,
    folder_after,
    not_run_call,
    translate_magics,
    variables_among,
)
from zkp_nb.stories.methods.marks.mark import Mark

_MAGIC: Final = re.compile(r"^([ \t]*(?:[\w, ]+=[ \t]*)?)%zkp(?:_|[ \t]+|$)(\w*)(.*)")
_SETTING: Final = re.compile(r"""--(public|person)[ =]+(?:"([^"]+)"|'([^']+)'|(\S+))""")
_OPTION: Final = re.compile(r"--(name|scale|width)[ =]+\S+|#.*")


class Analysis(NamedTuple):
    """What the compiler gets.

    Attributes:
        public, person: the values of these options of `%zkp_marks`.
        problems: a mark for each cell that is not valid Python. As in Jupyter, such a cell does nothing.
        commits: the cell and the line of the last `%zkp_commit` of each variable.
        line_numbers: for each line of each cell, the typed line that it stands for.
    """

    document: Document
    public: list[str]
    person: list[str]
    problems: list[Mark]
    commits: dict[str, tuple[int, int]]
    line_numbers: dict[int, list[int]]

    def typed_line(self, cell: int, line: int) -> int:
        """The line of the author's cell that a line of the analysis stands for. They differ after a `%run`."""
        numbers = self.line_numbers.get(cell, [])
        return numbers[line - 1] if 0 < line <= len(numbers) else line


def extract_analysis(document: Document, frames: Mapping[str, Path], folder: Path, mode: Mode) -> Analysis:
    """The analysis of a notebook in a folder, given the Parquet file of each committed variable."""
    analysis = Analysis(Document(cells=[cell.model_copy() for cell in document.cells]), [], [], [], {}, {})
    cells = analysis.document.code_cells
    for cell in filter(_was_skipped, cells.values()):
        cell.source = ""
    if mode.allows_unproven:
        code = "\n".join(cell.source for cell in cells.values())
        for cell in cells.values():
            cell.source = as_ipython_reads(cell.source, code)
    lines = {number: re.split(r"\r\n?|\n", _without_indent(cell.source)) for number, cell in cells.items()}
    if mode.allows_unproven:
        for number, typed in lines.items():
            translated = translate_magics(typed, folder)
            folder = folder_after(typed, folder)
            lines[number] = [line.text for line in translated]
            analysis.line_numbers[number] = [line.number for line in translated]
    for number, offset, magic in _find_magics(lines):
        start, name, arguments = magic.groups()
        lines[number][offset] = start + PACKAGE
        if name == "commit":
            variables = [*filter(str.isidentifier, _OPTION.sub("", arguments).replace(",", " ").split())]
            analysis.commits.update({variable: (number, offset + 1) for variable in variables})
            if mode.allows_unproven:
                lines[number][offset] += f"; {MARKS}.commit({', '.join(map(repr, variables))})"
        elif name == "marks":
            for option, *spellings in _SETTING.findall(arguments.partition(" #")[0]):
                (analysis.public if option == "public" else analysis.person).append("".join(spellings))
    for variable, (number, line) in analysis.commits.items():
        if variable in frames and not mode.allows_unproven:
            lines[number][line - 1] += f"; {_reading_code(variable, frames[variable])}"
    calls = ZkpCalls(keeps_queries=True)
    for number, cell in cells.items():
        try:
            cell.source = _without_zkp_calls(lines[number], calls, skips_await=mode.allows_unproven)
        except SyntaxError as error:
            cell.source = _unread_cell(cell) if mode.allows_unproven else ""
            detail = f"This is not valid Python: {error.msg}."
            analysis.problems.append(Mark("", number, error.lineno or 1, "value", "unconfirmed", detail))
    return analysis


def _was_skipped(cell: Cell) -> bool:
    """nbclient skips a cell with this tag, but the author may have run it by hand."""
    return "skip-execution" in cell.tags and cell.execution_count is None


def _unread_cell(cell: Cell) -> str:
    """The code for a cell that is not valid Python. If the kernel accepted it, it may have changed what it names."""
    if not cell.execution_count or any(output.ename for output in cell.outputs):
        return ""
    return not_run_call("magic", variables_among(re.findall(r"\w+", cell.source)))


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


def _without_zkp_calls(typed: list[str], calls: ZkpCalls, *, skips_await: bool) -> str:
    code, _ = without_magics("\n".join(typed))
    statements = [statement.node for statement in calls.find(ast.parse("\n".join(code)))]
    for statement in reversed(statements):
        _replace_statement(statement, "pass", code, typed)
    if skips_await and re.search(r"\b(await|async)\b", "\n".join(code)):
        module = ast.parse("\n".join(code))
        for statement in reversed([*awaiting_statements(module)]):
            names = names_in([statement], module)
            _replace_statement(statement, not_run_call("await", sorted(names.assigned)), code, typed)
    return "\n".join(typed)


def _replace_statement(statement: ast.stmt, text: str, code: list[str], typed: list[str]) -> None:
    """Changes both lists of lines, and keeps their length."""
    first = statement.lineno - 1
    last = (statement.end_lineno or statement.lineno) - 1
    before = code[first].encode()[: statement.col_offset].decode()
    after = code[last].encode()[statement.end_col_offset :].decode()
    replacement = [f"{before}{text}{after}", *[""] * (last - first)]
    code[first : last + 1] = replacement
    typed[first : last + 1] = replacement

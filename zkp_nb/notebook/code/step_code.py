"""Finds the statements behind a variable's value, and names what they call and read. It only serves labels."""

from __future__ import annotations

import ast
import re
from collections.abc import Callable, Collection, Iterator, Sequence
from functools import lru_cache
from typing import Final, NamedTuple

from zkp_nb.frontends.python.files import called_name, reads_a_file
from zkp_nb.frontends.python.slicing import loaded_by, written_by
from zkp_nb.notebook.code.lineage import read_statements
from zkp_nb.notebook.code.literals import FRAME_CONSTRUCTORS
from zkp_nb.proving.project.committed_tables import VariableAt

_ACCESSORS: Final = frozenset({"str", "dt", "cat"})
_FILE_KEYWORDS: Final = frozenset(
    {"filepath_or_buffer", "io", "path", "path_or_buf", "source", "sql", "query"}
)
_CHANGING_KEYWORDS: Final = frozenset(
    {"converters", "filters", "n_rows", "nrows", "skip_rows_after_header", "skipfooter"}
)
_CONSTRUCTORS: Final = FRAME_CONSTRUCTORS | {"Series", "dict", "list", "range", "to_datetime", "zip"}
_QUERY_READERS: Final = re.compile(r"read_(sql|database|gbq)\w*")


class CellStatement(NamedTuple):
    """A top-level statement of a cell, with the variables that it reads and those that it assigns or edits."""

    cell: int
    node: ast.stmt
    text: str
    reads: frozenset[str]
    writes: frozenset[str]


@lru_cache(maxsize=1024)
def statements_in(cell: int, code: str) -> tuple[CellStatement, ...]:
    """Returns the statements of the cell with this number and code."""
    statements = []
    for node, made in read_statements(code, lambda name: ()):
        reads = {name for value in made.values() for name, _ in value.sources}
        if not made:
            reads = loaded_by(node)
        text = ast.get_source_segment(code, node) or ""
        statements.append(CellStatement(cell, node, text, frozenset(reads), frozenset(made)))
    return tuple(statements)


def statements_behind(
    cells: Sequence[str], variable: VariableAt, parents: Collection[VariableAt], *, in_one_cell: bool
) -> list[CellStatement]:
    """Returns the statements that lead from some parents to a variable's value, in their order.

    Args:
        in_one_cell: only those in the cell of the last one.
    """
    # What was written before a parent was seen is a part of that parent.
    seen_at: dict[str, tuple[int, int]] = {}
    for parent in sorted(parents):
        if parent.name != variable.name or parent < variable:
            seen_at[parent.name] = parent.cell, parent.line
    wanted = {variable.name.partition("[")[0]}
    statements: list[CellStatement] = []
    for cell in range(min(variable.cell, len(cells)), 0, -1):
        if not wanted or (in_one_cell and statements):
            break
        for statement in reversed(statements_in(cell, cells[cell - 1])):
            position = cell, statement.node.lineno
            if position > (variable.cell, variable.line):
                continue
            wanted = {name for name in wanted if position > seen_at.get(name, (0, 0))}
            if statement.writes & wanted:
                statements.append(statement)
                wanted = (wanted - statement.writes) | statement.reads
    return statements[::-1]


def calls_in(statements: Sequence[CellStatement], frames: Collection[str]) -> tuple[str, ...]:
    """Returns what some statements call on some frames, or on what they read from a file or make from those."""
    derived = {frame.partition("[")[0] for frame in frames}
    calls: list[str] = []
    for statement in statements:
        if statement.reads & derived or any(reading_calls(statement.node)) or not frames:
            derived |= statement.writes
            calls += _statement_calls(statement.node, derived)
    return tuple(call for call in dict.fromkeys(calls) if call != "copy")


def _statement_calls(node: ast.AST, frames: Collection[str]) -> Iterator[str]:
    match node:
        case ast.Assign(value=value) | ast.AugAssign(value=value) | ast.AnnAssign(value=ast.expr() as value):
            yield from _chain(value)
        case ast.Expr(value=value):
            yield from _chain(value)
        case ast.Delete():
            yield "del"
        case _:
            # In a loop or a branch, only what changes a frame counts.
            for child in ast.iter_child_nodes(node):
                if isinstance(child, ast.stmt) and not written_by(child).isdisjoint(frames):
                    yield from _statement_calls(child, frames)


def _chain(value: ast.expr) -> Iterator[str]:
    """The calls of a method chain, from left to right. Calls in arguments and subscripts are left out."""
    match value:
        case ast.Call(func=ast.Attribute(value=ast.Attribute(attr=accessor) as owner, attr=method)) if (
            accessor in _ACCESSORS
        ):
            yield from _chain(owner)
            yield f"{accessor}.{method}"
        case ast.Call(func=function):
            yield from _chain(function)
            yield from filter(None, [called_name(value)])
        case ast.Attribute(value=owner) | ast.Subscript(value=owner):
            yield from _chain(owner)


def reading_calls(node: ast.AST) -> Iterator[ast.Call]:
    """Yields the calls in some code that read a table from a file or a database."""
    for part in ast.walk(node):
        if isinstance(part, ast.Call) and reads_a_file(part):
            yield part


def is_query(call: ast.Call) -> bool:
    """Whether a reading call takes SQL, and not a file."""
    return bool(_QUERY_READERS.fullmatch(called_name(call)))


def reads_it_all(call: ast.Call) -> bool:
    """Whether a reading call leaves out no rows of its file, and runs no code on the values."""
    for keyword in call.keywords:
        # A number of lines to skip is that of a title above the table.
        skips_rows = keyword.arg == "skiprows" and not isinstance(keyword.value, ast.Constant)
        if skips_rows or (
            keyword.arg in _CHANGING_KEYWORDS and ast.unparse(keyword.value) not in ("None", "0")
        ):
            return False
    return True


def is_typed_frame(statements: Sequence[CellStatement]) -> bool:
    """Whether some statements build a frame from literals, and call nothing else."""
    calls = {
        called_name(node) for it in statements for node in ast.walk(it.node) if isinstance(node, ast.Call)
    }
    return bool(calls & FRAME_CONSTRUCTORS) and calls <= _CONSTRUCTORS


def text_read_by(call: ast.Call, value_of: Callable[[str], object]) -> str | None:
    """Returns the path or query that a call reads; None if finding it would run the user's code."""
    named = (keyword.value for keyword in call.keywords if keyword.arg in _FILE_KEYWORDS)
    argument = next(iter(call.args), None) or next(named, None)
    return None if argument is None else _text_of(argument, value_of)


def _text_of(node: ast.expr, value_of: Callable[[str], object]) -> str | None:
    parts: Sequence[ast.expr]
    match node:
        case ast.Constant(value=str(text)):
            return text
        case ast.Name(id=name):
            value = value_of(name)
            return str(value) if isinstance(value, str | int) else None
        case ast.FormattedValue(value=inner, conversion=-1, format_spec=None):
            return _text_of(inner, value_of)
        case ast.JoinedStr(values=parts):
            separator = ""
        case ast.BinOp(left=left, op=ast.Add() | ast.Div() as operator, right=right):
            parts = left, right
            separator = "/" if isinstance(operator, ast.Div) else ""
        case ast.Call(args=[_, *_] as parts) if called_name(node) in ("Path", "join", "str", "text"):
            separator = "/"
        case _:
            return None
    texts = [_text_of(part, value_of) for part in parts]
    return None if None in texts else separator.join(filter(None, texts))

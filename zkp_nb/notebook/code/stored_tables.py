"""Connects a table that code has stored with the later code that reads it, for whatever reads a notebook's code.

    lazy.sink_parquet("a.parquet")                          _stored_1 = lazy.collect()
    a = pl.read_parquet("a.parquet")                        a = (_stored_1)

    staff = pd.read_sql("SELECT * FROM staff", db)
    old = pd.read_sql("SELECT * FROM staff WHERE ...", db)  old = _zkp.sql("SELECT ...", staff=staff)

Every line keeps its number, and nothing is run. If the file or the table has changed meanwhile, the plan that comes
from this code does not fit the data, and the step is not exact.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterable, Iterator
from typing import Final, NamedTuple

from zkp_nb.frontends.python.files import called_name
from zkp_nb.frontends.python.slicing import Statement, analyzed_statements, loaded_by, outside_functions

STORED: Final = "_stored_"
"""Begins the names of the variables that stand for files."""

_MAY_STORE: Final = re.compile(r"sink_|read_sql|read_database")
_FILE_READER: Final = re.compile(r"(read|scan)_(parquet|csv|ipc|ndjson)")
_QUERY_READERS: Final = ("read_sql", "read_sql_query", "read_sql_table", "read_database")
_WHOLE_TABLE: Final = re.compile(r"""\s*(?:select\s+\*\s+from\s+)?"?(\w+)"?\s*;?\s*""", re.IGNORECASE)
_TABLE: Final = re.compile(r'\b(?:from|join)\s+"?([\w.]+)', re.IGNORECASE)


class _Edit(NamedTuple):
    """Replaces the code between two positions. `{}` in the text takes the line breaks of that code."""

    start: tuple[int, int]
    end: tuple[int, int]
    text: str


def with_stored_tables(cells: Iterable[str]) -> list[str]:
    """Returns the cells, in which stored tables are read from variables."""
    cells = [*cells]
    return [*map(_Stores().read, cells)] if any(map(_MAY_STORE.search, cells)) else cells


class _Stores:
    """Reads cells, the oldest first."""

    def __init__(self) -> None:
        self._sinks = 0
        # By the code of a path: the variable that stands for the file, and the variables in that code.
        self._files: dict[str, tuple[str, set[str]]] = {}
        # By the code of a connection and the name of a table: the variable that holds all of it.
        self._tables: dict[tuple[str, str], str] = {}
        self._texts: dict[str, str] = {}

    def read(self, cell: str) -> str:
        edits = []
        for statement in analyzed_statements(cell):
            calls = [node for node in outside_functions(statement.node) if isinstance(node, ast.Call)]
            is_simple = not hasattr(statement.node, "body")
            edits += [edit for call in calls if is_simple and (edit := self._reading(call))]
            self._forget(statement, calls)
            edits += self._storing(statement.node)
        return _edited(cell, edits)

    def _reading(self, call: ast.Call) -> _Edit | None:
        name = called_name(call)
        if _FILE_READER.fullmatch(name) and len(call.args) == 1 and not call.keywords:
            if (file := self._files.get(ast.unparse(call.args[0]))) is None:
                return None
            conversion = ".lazy()" if name.startswith("scan_") else ""
            if ast.unparse(call.func).startswith(("pd.", "pandas.")):
                conversion = ".to_pandas()"
            return _Edit(_start(call), _end(call), f"({file[0]}{conversion}{{}})")
        query, connection = self._query_of(call)
        names = dict.fromkeys(_TABLE.findall(query))
        if not names or _WHOLE_TABLE.fullmatch(query):
            return None
        if not all((connection, name.lower()) in self._tables for name in names):
            return None
        tables = ", ".join(f"{name}={self._tables[connection, name.lower()]}" for name in names)
        return _Edit(_start(call), _end(call), f"_zkp.sql({query!r}, {tables}{{}})")

    def _query_of(self, call: ast.Call) -> tuple[str, str]:
        """The text of a query that has no options, and the code of its connection; otherwise two empty strings."""
        if called_name(call) not in _QUERY_READERS:
            return "", ""
        match [*call.args, *(keyword.value for keyword in call.keywords)]:
            case [ast.Constant(value=str(query)), connection]:
                return query, ast.unparse(connection)
            case [ast.Name(id=name), connection] if name in self._texts:
                return self._texts[name], ast.unparse(connection)
        return "", ""

    def _forget(self, statement: Statement, calls: Iterable[ast.Call]) -> None:
        """Drops what a statement may have made untrue."""
        changed = statement.writes
        self._files = {path: file for path, file in self._files.items() if changed.isdisjoint(file[1])}
        self._tables = {key: name for key, name in self._tables.items() if changed.isdisjoint((key[0], name))}
        self._texts = {name: text for name, text in self._texts.items() if name not in changed}
        for call in calls:
            if called_name(call).startswith(("execute", "to_sql", "write_database")):
                self._tables.clear()
            elif called_name(call).startswith(("sink_", "to_", "write_")) and call.args:
                self._files.pop(ast.unparse(call.args[0]), None)

    def _storing(self, statement: ast.stmt) -> Iterator[_Edit]:
        match statement:
            case ast.Assign(targets=[ast.Name(id=name)], value=ast.Constant(value=str(text))):
                self._texts[name] = text
            case ast.Assign(targets=[ast.Name(id=name)], value=ast.Call() as call):
                query, connection = self._query_of(call)
                if table := _WHOLE_TABLE.fullmatch(query):
                    self._tables[connection, table[1].lower()] = name
            case ast.Expr(
                value=ast.Call(func=ast.Attribute(attr=method) as function, args=[path, *_]) as call
            ) if method.startswith("sink_"):
                self._sinks += 1
                name = f"{STORED}{self._sinks}"
                self._files[ast.unparse(path)] = name, loaded_by(path)
                line, column = _end(function)
                yield _Edit(_start(statement), _start(statement), f"{name} = {{}}")
                yield _Edit((line, column - len(method)), _end(call), "collect({})")


def _start(node: ast.stmt | ast.expr) -> tuple[int, int]:
    return node.lineno, node.col_offset


def _end(node: ast.stmt | ast.expr) -> tuple[int, int]:
    return node.end_lineno or 0, node.end_col_offset or 0


def _edited(cell: str, edits: Iterable[_Edit]) -> str:
    lines = [line.encode(errors="surrogatepass") for line in cell.split("\n")]
    for (first, start), (last, end), text in sorted(edits, reverse=True):
        before, _, after = text.rpartition("{}")
        middle = (before + "\n" * (last - first) + after).encode(errors="surrogatepass")
        lines[first - 1 : last] = (lines[first - 1][:start] + middle + lines[last - 1][end:]).split(b"\n")
    return b"\n".join(lines).decode(errors="surrogatepass")

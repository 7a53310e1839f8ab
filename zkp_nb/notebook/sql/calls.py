"""Makes the tables that queries read visible to whatever reads a notebook's code.

`duckdb.sql("FROM sales")` becomes `duckdb.sql(("FROM sales", sales)[0])`, and a cell that is a query becomes such a
call. The code means the same, and every line keeps its number. Nothing is run.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterable, Iterator
from contextlib import suppress
from functools import lru_cache
from keyword import iskeyword
from typing import Final

from zkp_nb.errors import StatementError
from zkp_nb.frontends.python.files import statements_of
from zkp_nb.notebook.code.stored_tables import with_stored_tables

_RUNNING: Final = ("sql", "query", "execute")
_MAY_RUN: Final = re.compile(r"sql|duckdb", re.IGNORECASE)
_FROM: Final = re.compile(r"\b(?:from|join)\s+\"?(\w+)", re.IGNORECASE)
_CREATED: Final = re.compile(r"\s*create\b.*?(\w+)\"?\s+as\b", re.IGNORECASE | re.DOTALL)
_MAGICS: Final = {
    "zkp_sql": "import zkp_nb as _sql; {} = _sql.sql({!r})",
    "sql": "import duckdb as _sql; {} = _sql.sql({!r}).df()",
}


def with_tables(cells: Iterable[str]) -> list[str]:
    """The cells, with the variables of its tables beside each query, and in place of each stored table."""
    cells = with_stored_tables(cells)
    return [*map(_Reader().read, cells)] if any(map(_MAY_RUN.search, cells)) else cells


class _Reader:
    """Reads cells, the oldest first."""

    def __init__(self) -> None:
        self._texts: dict[str, str] = {}
        self._aliases: dict[str, list[str]] = {}

    def read(self, cell: str) -> str:
        cell = _without_magic(cell)
        insertions = [each for node in _nodes(cell) for each in self._insertions(node)]
        lines = [each.encode(errors="surrogatepass") for each in cell.split("\n")]
        for line, column, text in sorted(insertions, reverse=True):
            lines[line - 1] = lines[line - 1][:column] + text.encode() + lines[line - 1][column:]
        return b"\n".join(lines).decode(errors="surrogatepass")

    def _insertions(self, node: ast.AST) -> Iterator[tuple[int, int, str]]:
        match node:
            case ast.Assign(targets=[ast.Name(id=name)], value=value):
                self._texts[name] = self._text(value)
            case ast.Call(func=ast.Attribute(attr="register"), args=[ast.Constant(value=str(name)), frame]):
                self._aliases[name] = [each.id for each in ast.walk(frame) if isinstance(each, ast.Name)]
            case ast.Call(func=ast.Attribute(attr=method), args=[query, *_], keywords=words) if (
                method in _RUNNING
            ):
                text, given = self._text(query), {"self", *(word.arg for word in words)}
                names = [
                    it
                    for name in dict.fromkeys([*_tables(text), *_replacements(query)])
                    if name not in given
                    for it in self._aliases.get(name, [name])
                ]
                if created := _CREATED.match(text):
                    self._aliases[created[1]] = names
                if names and query.end_lineno and query.end_col_offset and not isinstance(query, ast.Starred):
                    yield query.lineno, query.col_offset, "("
                    yield query.end_lineno, query.end_col_offset, f", {', '.join(names)})[0]"

    def _text(self, node: ast.expr) -> str:
        """The string that an expression gives, with 0 for what is not known."""
        match node:
            case ast.Constant(value=str(text)):
                return text
            case ast.Name(id=name):
                return self._texts.get(name, "0")
            case ast.JoinedStr(values=parts):
                return "".join(map(self._text, parts))
            case ast.BinOp(left=left, op=ast.Add(), right=right):
                return (self._text(left) + self._text(right))[:100_000]
            case ast.Call(
                func=ast.Attribute(value=inner, attr="replace" | "removeprefix" | "removesuffix" as method),
                args=[ast.Constant(value=str()), *_] as given,
            ) if len(given) == 1 + (method == "replace"):
                return str(getattr(self._text(inner), method)(*map(self._text, given)))[:100_000]
            case (
                ast.FormattedValue(value=inner)
                | ast.Call(func=ast.Attribute(value=inner, attr="format" | "strip"))
            ):
                return self._text(inner)
        return "0"


def _replacements(query: ast.expr) -> Iterator[str]:
    """Yields the quoted names that `replace` puts into a query, as a tracked script's does in place of files."""
    for node in ast.walk(query):
        match node:
            case ast.Call(func=ast.Attribute(attr="replace"), args=[_, ast.Constant(value=str(name))]):
                if re.fullmatch(r'"[^\W\d]\w*"', name) and not iskeyword(name[1:-1]):
                    yield name[1:-1]


@lru_cache(maxsize=4096)
def _nodes(cell: str) -> tuple[ast.AST, ...]:
    found = (node for each in statements_of(cell) for node in ast.walk(each))
    return tuple(node for node in found if isinstance(node, ast.Assign | ast.Call))


def _without_magic(cell: str) -> str:
    match _nodes(cell):
        case (
            ast.Call(
                func=ast.Attribute(attr="run_cell_magic"),
                args=[
                    ast.Constant(value=str(magic)),
                    ast.Constant(value=str(line)),
                    ast.Constant(value=text),
                ],
            ),
            _,
        ) if magic in _MAGICS and (result := re.fullmatch(r"\s*(\w+)\s*(<<)?\s*", line)):
            return _MAGICS[magic].format(result[1], text)
    return cell


@lru_cache(maxsize=512)
def _tables(text: str) -> tuple[str, ...]:
    """The names of the tables in a query that could be variables."""
    names = _FROM.findall(text)
    if re.search(r"\bfrom\b", text, re.IGNORECASE):
        # Imported on first use: the SQL parser takes a second to load.
        from zkp_nb.frontends.sql.syntax import table_names

        with suppress(StatementError):
            names = table_names(text[created.end() :] if (created := _CREATED.match(text)) else text)
    return tuple(each for each in names if each.isidentifier() and not iskeyword(each))

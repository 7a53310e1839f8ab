"""Where a notebook's code runs SQL: `duckdb.sql("SELECT ... FROM sales").df()`, `pl.SQLContext(t=sales).execute(...)`,
`sales.sql("SELECT ... FROM self")`, `zkp.sql(...)`, and cells that are queries themselves.

Each such call is replaced by the code that does the same without SQL, on the same lines. Nothing is run.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import date
from typing import TYPE_CHECKING, Any, Final

from zkp_nb.notebook.code.inlining import Earlier
from zkp_nb.notebook.code.spelling import UNSAID, literal

if TYPE_CHECKING:
    from zkp_nb.notebook.sql.relations import Relation

_QUERY: Final = re.compile(r"(?<!\.)\bselect\b|\bfrom\b(?! +[\w.]+ +import\b)", re.IGNORECASE)
"""Without one of these words, no cell has a query, and nobody has to wait for a parser of SQL. Methods called `select`
and imports are none.
"""

_RUNNING: Final = ("sql", "query", "execute", "run_line_magic")
_TAKING: Final = (
    "df", "pl", "to_df", "fetchdf", "fetch_df", "arrow", "fetch_arrow_table", "collect", "to_pandas",
    "DataFrame", "PolarsDataFrame",
)  # fmt: skip
"""Methods of a result that give it as a frame."""

_TO_PANDAS: Final = ("df", "to_df", "fetchdf", "fetch_df")

_SETTINGS: Final = ("eager", "table_name", "connection", "params", "parameters", "alias", "register_globals")


def in_python(cells: Iterable[str], variables: Mapping[str, Any]) -> list[str]:
    """The cells, with calls of methods in the places of queries.

    Args:
        variables: the user's. Read are columns of frames, and texts and numbers that queries are put together from.
    """
    cells = [*cells]
    if not any(map(_may_ask, cells)):
        return cells
    code, parsed = _Code(variables), [*map(_parsed, cells)]
    earlier = Earlier([each for _, body in parsed for each in body], variables)
    return [code.read(cell, [*map(earlier.read, body)]) for cell, body in parsed]


def query_of(
    variable: str, cells: Iterable[str], variables: Mapping[str, Any]
) -> tuple[str, dict[str, str]] | None:
    """The query that was last assigned to a variable, and the code of each table that it names."""
    cells = [*cells]
    if not any(map(_may_ask, cells)):
        return None
    code, parsed = _Code(variables), [*map(_parsed, cells)]
    earlier = Earlier([each for _, body in parsed for each in body], variables)
    for cell, body in parsed:
        code.read(cell, [*map(earlier.read, body)])
    return code.results.get(variable)


def _may_ask(cell: str) -> bool:
    """Whether a cell may hold a query, or name a table for one."""
    return bool(_QUERY.search(cell)) or "register" in cell or "SQLContext" in cell


def _parsed(cell: str) -> tuple[str, list[ast.stmt]]:
    try:
        return cell, ast.parse(cell).body
    except (SyntaxError, ValueError, RecursionError):
        return cell, []


@dataclass(frozen=True)
class _Place:
    """A part of a cell, and what stands there instead."""

    node: ast.expr | ast.stmt
    text: str


@dataclass
class _Code:
    """Reads cells, the oldest first.

    Attributes:
        texts: those that variables got.
        tables: the code of frames that have other names in queries, by these.
        made: tables that queries made in a database.
        results: the last query that was assigned to each variable, with the code of its tables.
    """

    variables: Mapping[str, Any]
    texts: dict[str, ast.expr] = field(default_factory=dict)
    tables: dict[str, str] = field(default_factory=dict)
    made: dict[str, Relation] = field(default_factory=dict)
    results: dict[str, tuple[str, dict[str, str]]] = field(default_factory=dict)
    _target: str = ""

    def read(self, cell: str, body: Iterable[ast.stmt]) -> str:
        """A cell, with calls of methods in the places of queries."""
        if not (_may_ask(cell) or self.texts):
            return cell
        places: list[_Place] = []
        for statement in body:
            places += self._statement(statement)
        return _spliced(cell, places)

    def _statement(self, statement: ast.stmt) -> Iterator[_Place]:
        names: list[str] = []
        self._target = ""
        match statement:
            case ast.Assign(targets=[ast.Name(id=name)], value=value):
                names, self._target = self._columns(name), name
                if _is_text(value) and _QUERY.search(ast.unparse(value)):
                    self.texts[name] = value
                    return
            case ast.Expr(
                value=ast.Call(
                    func=ast.Attribute(attr="run_cell_magic"),
                    args=[
                        ast.Constant(value="zkp_sql" | "sql"),
                        ast.Constant(value=str(line)),
                        ast.Constant(value=str(text)),
                    ],
                )
            ) if result := re.match(r"\s*(\w+)\s*(<<)?\s*$", line):
                self._target = result[1]
                if found := self._written(text, {}, self._columns(result[1])):
                    yield _Place(statement, f"{result[1]} = {found}")
                return
        waiting: list[ast.AST] = [statement]
        while waiting:
            node = waiting.pop()
            if isinstance(node, ast.Call) and (found := self._call(node, names)):
                yield _Place(node, f"({found})")
            else:
                waiting += ast.iter_child_nodes(node)

    def _call(self, call: ast.Call, names: list[str]) -> str:
        """What does the same as a call that runs a query; nothing where it runs none."""
        match call:
            case ast.Call(func=ast.Attribute(value=ast.Call() as inner, attr=method)) if method in _TAKING:
                found = self._call(inner, names)
                # DuckDB gives pandas times for dates.
                return found.replace(").dt.date", ").dt.normalize()") if method in _TO_PANDAS else found
            case ast.Call(func=ast.Attribute(attr="register"), args=[ast.Constant(value=str(name)), frame]):
                self.tables[name.lower()] = ast.unparse(_converted(frame))
                return ""
            case ast.Call(func=ast.Attribute(attr="SQLContext")):
                self.tables |= {name.lower(): ast.unparse(frame) for name, frame in _of_context(call).items()}
                return ""
            case ast.Call(func=ast.Attribute(value=subject, attr=method), args=[*given]) if (
                method in _RUNNING
            ):
                pass
            case _:
                return ""
        if method == "run_line_magic":
            given = given[1:] if _said(given[0]) == "sql" else []
        text = self._text(given[0]) if given else None
        if text is None or not _QUERY.search(text):
            return ""
        tables = {word.arg: word.value for word in call.keywords if word.arg and word.arg not in _SETTINGS}
        tables |= _of_context(subject)
        tables["self"] = subject
        values = [*given[1:], *(word.value for word in call.keywords if word.arg in ("params", "parameters"))]
        held = {name.lower(): ast.unparse(_converted(frame)) for name, frame in tables.items()}
        return self._written(text, held, names, values[0] if values else None)

    def _text(self, node: ast.expr) -> str | None:
        """The text that an expression is, where it is known."""
        match node:
            case ast.Constant(value=str() | int() | float() as text):
                return str(text)
            case ast.UnaryOp() if (number := literal(node)) is not None:
                return str(number)
            case ast.JoinedStr(values=parts):
                found = [self._text(part) for part in parts]
                return None if None in found else "".join(filter(None, found))
            case ast.FormattedValue(value=value, conversion=-1, format_spec=None):
                return self._text(value)
            case ast.BinOp(left=left, op=ast.Add(), right=right):
                first, second = self._text(left), self._text(right)
                return None if first is None or second is None else first + second
            case ast.Name(id=name) if name in self.texts:
                return self._text(self.texts[name])
            case ast.Name(id=name):
                held = self.variables.get(name)
                return str(held) if isinstance(held, (str, int, float, date)) else None
        return None

    def _columns(self, name: str) -> list[str]:
        """The names of a frame's columns; none where the variable holds no such."""
        held: Any = self.variables.get(name)
        with suppress(Exception):  # a database or a lazy frame has to look them up
            names = held.collect_schema().names() if hasattr(held, "collect_schema") else held.columns
            return [str(each) for each in names]
        return []

    def _written(
        self, text: str, tables: Mapping[str, str], names: list[str], values: ast.expr | None = None
    ) -> str:
        """The code that does what a query does; nothing where it is none, or cannot be read."""
        from zkp_nb.notebook.sql import queries  # and with them a parser of SQL, which takes a second
        from zkp_nb.notebook.sql.relations import Column, Relation

        def table(name: str) -> Relation:
            if name.lower() in self.made:
                return self.made[name.lower()]
            code = tables.get(name.lower(), self.tables.get(name.lower(), name))
            if not name.isidentifier():
                code = f"{UNSAID}('FILE')"  # which is read where the query names it
            columns = (Column(name, each, each) for each in self._columns(code))
            return Relation(code, tuple(columns))

        query = _filled(text, values)
        said = queries.parsed(query)
        relations = tuple((name, table(name)) for name in said.tables)
        self.results[self._target] = query, {name: each.code for name, each in relations}
        found = queries.written(query, relations, tuple(names))
        if found is None or not said.defines:
            return "" if found is None else found.code
        self.made[said.defines] = found
        return ""


def _filled(text: str, values: ast.expr | None) -> str:
    """A query with its parameters in their places."""
    if not isinstance(values, (ast.List, ast.Tuple)):
        return text
    given = [literal(each) for each in values.elts]
    parts = text.split("?")
    if None in given or len(parts) != len(given) + 1:
        return text
    written = [str(each) if isinstance(each, (int, float)) else f"'{each}'" for each in given]
    return "".join(part + value for part, value in zip(parts, [*written, ""], strict=True))


def _is_text(value: ast.expr) -> bool:
    match value:
        case ast.Constant(value=str()) | ast.JoinedStr():
            return True
        case ast.BinOp(left=left, op=ast.Add()):
            return _is_text(left)
    return False


def _said(node: ast.expr) -> object:
    return node.value if isinstance(node, ast.Constant) else None


def _of_context(subject: ast.expr) -> dict[str, ast.expr]:
    """The tables that `pl.SQLContext(t=sales)` is given."""
    match subject:
        case ast.Call(
            func=ast.Attribute(attr="SQLContext") | ast.Name(id="SQLContext"), args=given, keywords=words
        ):
            found = {word.arg: word.value for word in words if word.arg and word.arg not in _SETTINGS}
            for each in (*given, *(word.value for word in words if word.arg == "frames")):
                if isinstance(each, ast.Dict):
                    found |= {
                        str(_said(key)): value
                        for key, value in zip(each.keys, each.values, strict=True)
                        if key
                    }
            return {name: _converted(frame) for name, frame in found.items()}
    return {}


def _converted(frame: ast.expr) -> ast.expr:
    """The frame that is only given in another form: `pl.from_pandas(sales)`, `sales.lazy()`."""
    match frame:
        case (
            ast.Call(func=ast.Attribute(attr="from_pandas" | "from_arrow" | "DataFrame"), args=[inner])
            | ast.Call(func=ast.Attribute(value=inner, attr="lazy" | "to_pandas" | "to_arrow"), args=[])
        ):
            return _converted(inner)
    return frame


def _spliced(cell: str, places: Iterable[_Place]) -> str:
    """The cell with other text in some places. Each line keeps its number: by that it is known what ran already."""
    starts = [0]
    for line in cell.split("\n"):
        starts.append(starts[-1] + len(line.encode()) + 1)
    whole = cell.encode()
    for place in sorted(places, key=lambda each: (each.node.lineno, each.node.col_offset), reverse=True):
        node = place.node
        assert node.end_lineno is not None
        assert node.end_col_offset is not None
        start, end = (
            starts[node.lineno - 1] + node.col_offset,
            starts[node.end_lineno - 1] + node.end_col_offset,
        )
        below = b"\n" * (node.end_lineno - node.lineno)
        text = place.text.encode()
        whole = whole[:start] + (text[:-1] + below + b")" if below else text) + whole[end:]
    return whole.decode()

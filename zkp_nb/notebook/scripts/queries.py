"""Finds the files that a statement's DuckDB queries read and write. DuckDB opens them in native code, unseen.

The tracer loads each such file into a variable, and records the query as one over that variable:

    duckdb.sql("FROM 'staff.parquet' WHERE ...")
    duckdb.sql("FROM 'staff.parquet' WHERE ...".replace("'staff.parquet'", '"staff"'))

The query stays the user's own expression, so values from run time do not come to look like literals.
"""

from __future__ import annotations

import ast
import glob
import re
import sys
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Any, Final

from zkp_nb.frontends.python.files import called_name
from zkp_nb.notebook.scripts.paths import calls_in, text_of
from zkp_nb.notebook.tracking.reads import MAX_SCANNED_CELLS

_RUNNERS: Final = ("sql", "query", "execute", "from_query")
_READERS: Final = ("read_parquet", "read_csv", "read_json", "from_parquet", "from_csv_auto")
_FILE: Final = re.compile(
    r"""(?:\b(?:from|join)\s+(?=['"])|,\s*(?='[^']+\.(?:parquet|csv)')|\b(?=(?:read_\w+|parquet_scan)\s*\())
    (?P<table>'[^']+'|"[^"]+\.(?:parquet|csv)"|\w+\s*\((?:'[^']*'|[^'()])*\))""",
    re.IGNORECASE | re.VERBOSE,
)
_COPY: Final = re.compile(
    r"(?P<start>\s*copy\s*)(?:\((?P<query>.*)\)|(?P<table>[\w\"]+))(?P<end>\s*to\s+'(?P<path>[^']+)'.*)",
    re.IGNORECASE | re.DOTALL,
)
_QUOTED: Final = re.compile(r"""['"]([^'"]+)['"]""")


@dataclass(frozen=True)
class QueryFile:
    """A table that a query reads from files.

    Attributes:
        text: names it in the query, as `'staff.parquet'` or `read_csv('*.csv', header = true)` do.
    """

    text: str
    path: str

    @property
    def site(self) -> str:
        """The call that stands for reading it."""
        return f"duckdb.read_{'csv' if '.csv' in self.path else 'parquet'}({self.path!r})"

    def load(self) -> Any:
        """Returns its rows as a frame of polars; None if they are not on this machine, or too many."""
        if not glob.glob(self.path, recursive=True):
            return None
        # The user's own query reports any fault in the file.
        with suppress(Exception), sys.modules["duckdb"].connect() as connection:
            relation = connection.sql(f"FROM {self.text}")
            most_rows = MAX_SCANNED_CELLS // len(relation.columns)
            frame = relation.limit(most_rows + 1).pl()
            return frame if len(frame) <= most_rows else None
        return None


@dataclass(frozen=True)
class Query:
    """A call that runs a query.

    Attributes:
        text: None if it cannot be known in advance.
    """

    call: ast.Call
    text: str | None

    @property
    def files(self) -> list[QueryFile]:
        """The tables that it reads from files."""
        texts = dict.fromkeys(match["table"] for match in _FILE.finditer(self.text or ""))
        paths = {text: path[1] for text in texts if (path := _QUOTED.search(text))}
        return [QueryFile(text, path) for text, path in paths.items() if re.search(r"\.[A-Za-z]|\*", path)]

    @property
    def target(self) -> str:
        """The path that it writes with COPY; empty if it writes none."""
        copy = _COPY.fullmatch(self.text or "")
        return copy["path"] if copy else ""

    def over(self, call: ast.Call, variables: Mapping[str, str]) -> ast.Call:
        """Returns a copy of its call that reads variables in place of files. For COPY it gives the written rows.

        Args:
            call: its own, with the variable names of the notebook.
            variables: by the `text` of each file.
        """
        function, (query, *others) = call.func, call.args
        if called_name(call) in _READERS and isinstance(function, ast.Attribute):
            function, query = ast.Attribute(function.value, "sql"), ast.Constant(self.text)
        if copy := _COPY.fullmatch(self.text or ""):
            if copy["table"]:
                query = ast.Constant(f"FROM {copy['table']}")
            else:
                query = _method(query, "removeprefix", f"{copy['start']}(")
                query = _method(query, "removesuffix", f"){copy['end']}")
        for text, variable in variables.items():
            query = _method(query, "replace", text, f'"{variable}"')
        return ast.Call(function, [query, *others], call.keywords)


def queries_in(statement: ast.stmt, values: Mapping[str, Any]) -> Iterator[Query]:
    """Yields the DuckDB queries that a statement is about to run."""
    for call in calls_in(statement):
        name = called_name(call)
        if name in (*_RUNNERS, *_READERS) and call.args and is_duckdb_call(call, values):
            text = text_of(call.args[0], values)
            if name in _READERS:
                is_plain = text and "'" not in text and len(call.args) == 1 and not call.keywords
                text = f"FROM '{text}'" if is_plain else None
            yield Query(call, text)


def is_duckdb_call(call: ast.Call, values: Mapping[str, Any]) -> bool:
    """Whether a chain of calls begins with DuckDB's module, or with one of its functions or objects."""
    node: ast.expr = call.func
    while ast.unparse(node) not in values and isinstance(node, ast.Attribute | ast.Call):
        node = node.value if isinstance(node, ast.Attribute) else node.func
    value = values.get(ast.unparse(node))
    module = value.__module__ if type(value) is type(len) else type(value).__module__
    return value is sys.modules["duckdb"] or str(module).lstrip("_").startswith("duckdb")


def _method(owner: ast.expr, name: str, *texts: str) -> ast.Call:
    return ast.Call(ast.Attribute(owner, name), [*map(ast.Constant, texts)], [])

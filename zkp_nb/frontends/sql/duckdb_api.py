"""Stands for the module `duckdb`."""

from __future__ import annotations

import re
from functools import partial
from typing import Any, Final
from weakref import WeakKeyDictionary

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.polars.frame import DataFrame
from zkp_nb.frontends.sql.running import run, with_parameters
from zkp_nb.frontends.symbolic import CONTEXT, Context, Symbolic, Unknown, ignore, refusal

_CREATE: Final = re.compile(
    r"\s*create\s+(?:or\s+replace\s+)?(?:temp(?:orary)?\s+)?(?:table|view)\s+(?:if\s+not\s+exists\s+)?\"?(\w+)\"?\s+as\b",
    re.IGNORECASE,
)
_CHANGE: Final = re.compile(
    r"\s*(?:insert\s+(?:or\s+\w+\s+)?into|merge\s+into|delete\s+from|update|truncate|(?:alter|drop)\s+table)\s+\"?(\w+)",
    re.IGNORECASE,
)
_READS_ONLY: Final = re.compile(
    r"\s*(?:\(|(?:select|from|with|pivot|unpivot|describe|summarize|show|explain|install|load"
    r"|(?:set|pragma)\s+(?:threads|memory_limit|temp_directory|\w+_progress_bar))\b)[^;]*;?\s*",
    re.IGNORECASE,
)


class Relation(DataFrame):
    """The result of a query. Other queries can read it."""

    def attribute(self, name: str) -> Any:
        # The methods of polars have some of the same names, but take no SQL and treat nulls differently.
        if CONTEXT.get().is_general and name not in (*vars(Relation), "columns", "shape", "limit"):
            raise Unsupported(
                f"`{name}` of a relation is not supported.",
                todo="Write it in the query, or call `df()` first.",
            )
        return getattr(self, name)

    def df(self, **options: Any) -> Any:
        ignore(options, "date_as_object")
        return self.to_pandas()

    def pl(self, **options: Any) -> DataFrame:
        ignore(options, "batch_size rows_per_batch lazy")
        return DataFrame(self.rows, self.cols)

    to_df = fetchdf = fetch_df = df
    arrow = to_arrow_table = fetch_arrow_table = pl


class Connection(Symbolic):
    """A database. Only tables that come from frames are known."""

    def __init__(self, database: Any = None, read_only: bool = False, config: Any = None) -> None:
        ignore(config or {}, "threads memory_limit max_memory temp_directory enable_external_access")
        self._tables: dict[str, Any] = {}
        self._last: Any = Unknown("No query was run.")
        self._is_known = True

    def register(self, view_name: str, python_object: Any) -> Connection:
        self._tables[view_name] = python_object
        return self

    def sql(self, query: Any, params: Any = None, *, parameters: Any = None, alias: str = "") -> Any:
        if not isinstance(query, str):
            raise refusal(query, "The text of the query is not known.")
        if CONTEXT.get().is_general and not self._is_known:
            raise Unsupported(
                "An earlier statement may have changed the database.",
                todo="Use only SELECT and CREATE TABLE AS.",
            )
        created = _CREATE.match(query := with_parameters(query, params or parameters))
        try:
            self._last = Relation(*run(query[created.end() :] if created else query, self._tables, "duckdb"))
        except Unsupported as error:
            self._last = Unknown(error.what)
            self._is_known &= bool(created or _READS_ONLY.fullmatch(query))
            if changed := _CHANGE.match(query):
                self._tables |= {it: self._last for it in self._tables if it.lower() == changed[1].lower()}
        if created:
            self._tables[created[1]] = self._last
        return self._last

    query = execute = from_query = sql

    def table(self, name: str) -> Any:
        return self._tables[name]

    def cursor(self) -> Connection:
        return self

    def __getattr__(self, name: str) -> Any:
        """`fetchdf` and the like read the last result."""
        return super().__getattr__(name) if name.startswith("_") else getattr(self._last, name)


_DEFAULTS: Final[WeakKeyDictionary[Context, Connection]] = WeakKeyDictionary()


def _on_default(method: str, /, *args: Any, connection: Any = None, **options: Any) -> Any:
    database = _DEFAULTS.setdefault(CONTEXT.get(), Connection()) if connection is None else connection
    return getattr(database, method)(*args, **options)


connect = Connection
sql, query, execute, register = (
    partial(_on_default, name) for name in ("sql", "query", "execute", "register")
)

__all__ = ["connect", "execute", "query", "register", "sql"]

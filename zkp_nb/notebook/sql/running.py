"""`zkp.sql`: queries over frames, whose results know what they were made from."""

from __future__ import annotations

import weakref
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Final, NoReturn

import pyarrow as pa

from zkp_nb.errors import ColumnMissing, StatementError, reporting_memory
from zkp_nb.notebook.shell import variables
from zkp_nb.table.categories import has_intervals, ordered_categories
from zkp_nb.table.frames import at_hand, is_frame, is_pandas
from zkp_nb.util.suggestions import did_you_mean

if TYPE_CHECKING:
    import polars as pl
    from sqlglot import exp

    from zkp_nb.frontends.sql.categories import Orders


@dataclass(frozen=True)
class Queried:
    """What a frame is the result of.

    Attributes:
        query: the text.
        tables: the frames that it names, by their names.
    """

    query: str
    tables: Mapping[str, object]

    def orders(self) -> dict[str, Orders]:
        """The ordered categories of each table."""
        from zkp_nb.frontends.sql.running import orders_of

        return {name: orders_of(ordered_categories(frame)) for name, frame in self.tables.items()}


_results: Final[dict[int, tuple[Callable[[], object], str, Mapping[str, Callable[[], object]]]]] = {}
"""By the id of each frame that a query gave. Neither it nor those that it came from are kept alive for that."""


@reporting_memory("run this query")
def sql(query: str, /, **tables: object) -> Any:
    """Returns the result of a SQL query over frames, as a frame of the same library as the first table.

    The result remembers its query, so `prove()` can prove how it was derived.

    Args:
        query: a read-only query in the SQL dialect of DuckDB or of polars.
        tables: the pandas, polars or Arrow frames that it names. Global variables are found automatically.

    Raises:
        ColumnMissing: the query names a column that its tables lack.
        StatementError: the query cannot be parsed or run, is not read-only, or names an unknown table.
        OutOfMemory: a join or the result does not fit in memory.

    Examples:
        >>> loans = pd.DataFrame({"age": [17, 40, 65]})
        >>> adults = zkp.sql("SELECT * FROM loans WHERE age >= 18", loans=loans)
        >>> adults.zkp.prove().exact
        True
    """
    import polars as pl

    from zkp_nb.notebook.sql.results import result_of

    parsed = _read(query)
    found = _named(parsed, tables, variables())
    frames = {name: _as_polars(name, frame) for name, frame in found.items()}
    try:
        result = result_of(query, parsed, frames, Queried(query, found).orders())
        made = _like(next(iter(found.values()), None), result)
    except pl.exceptions.PolarsError as error:
        _explain(error, found)
    _remember(made, query, found)
    return made


def queried(frame: object) -> Queried | None:
    """The query that gave a frame, where `sql` ran it and all that it names is still there."""
    held, query, tables = _results.get(id(frame), (lambda: None, "", {}))
    frames = {name: table() for name, table in tables.items()}
    gone = held() is not frame or any(each is None for each in frames.values())
    return None if gone else Queried(query, frames)


def _remember(made: object, query: str, tables: Mapping[str, object]) -> None:
    number = id(made)
    held = weakref.ref(made, lambda _: _results.pop(number, None))
    _results[number] = held, query, {name: weakref.ref(frame) for name, frame in tables.items()}


def _read(query: object) -> exp.Query:
    """The query's syntax tree."""
    import sqlglot

    if not isinstance(query, str):
        raise StatementError("A query is text.", todo='Write zkp.sql("SELECT ... FROM sales").')
    try:
        statements = [each for each in sqlglot.parse(query, read="duckdb") if each is not None]
    except sqlglot.errors.SqlglotError as error:
        if isinstance(error.__cause__, RecursionError):
            raise StatementError(
                "The query is nested too deeply.", todo="Remove parentheses, or name a part with WITH."
            ) from None
        first = next(iter(getattr(error, "errors", [])), None)
        place = f", at {first['highlight']!r} in line {first['line']}" if first else ""
        raise StatementError(
            f"The query cannot be read{place}.", todo="Check its spelling there and before."
        ) from None
    if len(statements) != 1 or not isinstance(statements[0], sqlglot.exp.Query):
        raise StatementError(
            "This is no query." if len(statements) < 2 else "These are several statements.",
            why="Tables are read here, and never changed.",
            todo="Write one that begins with SELECT, or with WITH.",
        )
    return statements[0]


def _named(
    query: exp.Query, tables: Mapping[str, object], variables: Mapping[str, object]
) -> dict[str, object]:
    """The frames that a query names, in the order in which it does."""
    from sqlglot import exp

    from zkp_nb.frontends.sql.syntax import cte_of, folded

    found: dict[str, object] = {}
    for table in query.find_all(exp.Table, bfs=False):
        name = table.name
        if cte_of(table) or not isinstance(table.this, exp.Identifier) or folded(name) in map(folded, found):
            continue
        known = tables if folded(name) in map(folded, tables) else variables
        if name not in known:
            name = next((key for key in known if folded(key) == folded(name)), name)
        frame = known.get(name)
        if frame is None:
            raise StatementError(
                f"There is no table called {name!r}.", todo=f"Give it: zkp.sql(query, {name}=frame)."
            )
        if not is_frame(frame):
            raise StatementError(
                f"{name!r} is a {type(frame).__name__}, and no table.",
                todo=f"Give one: zkp.sql(query, {name}=frame).",
            )
        found[name] = frame
    return found


def _check_times(name: str, table: pa.Table, read: pl.DataFrame) -> None:
    """Refuses the time 24:00, which polars reads as null."""
    for field, column, converted in zip(table.schema, table.columns, read, strict=True):
        if pa.types.is_time(field.type) and converted.null_count() > column.null_count:
            raise StatementError(
                f"Column {field.name!r} of {name!r} has a time that is not before the end of a day.",
                todo="Convert the column to durations.",
            )


def _as_polars(name: str, frame: Any) -> pl.DataFrame:
    import polars as pl

    if isinstance(frame, pl.DataFrame):
        return frame
    try:
        labels = {
            column: found
            for column, found in ordered_categories(frame).items()
            if all(isinstance(label, str) for label in found)
        }
        if is_pandas(frame):
            intervals = [column for column in labels if has_intervals(frame.dtypes.get(column))]
            read: pl.DataFrame = pl.from_pandas(
                frame.assign(**{it: frame[it].cat.rename_categories(str) for it in intervals})
            )
        else:
            read = pl.DataFrame(table := pa.table(at_hand(frame)))
            _check_times(name, table, read)
        return read.with_columns(
            read[column].cast(pl.String).cast(pl.Enum([*map(str, found)])) for column, found in labels.items()
        )
    except (
        pa.ArrowException,
        TypeError,
        ValueError,
        pl.exceptions.PolarsError,
        pl.exceptions.PanicException,
    ):
        raise StatementError(
            f"The table {name!r} cannot be read by a query.",
            why="A column has values of several types, or of one that SQL does not know.",
            todo="Give the column one type, or leave it out.",
        ) from None


def _like(frame: object, result: pl.DataFrame) -> Any:
    """The result as a frame of the library that another one is of."""
    import polars as pl

    from zkp_nb.frontends.sql.database import narrowed

    is_arrow = isinstance(frame, (pa.Table, pa.RecordBatch))
    if not is_arrow and not is_pandas(frame):
        return result
    # Arrow has no integers of 128 bits.
    result = result.with_columns(
        narrowed(column.cast(pl.Decimal(38, 0))) for column in result if column.dtype == pl.Int128
    )
    if is_arrow:
        return result.to_arrow()
    import pandas as pd

    made = result.to_pandas()
    for name, column in zip(result.columns, result, strict=True):
        # Numbers with gaps would be floats, which have not all whole numbers, and flags objects.
        if column.null_count() and (column.dtype.is_integer() or column.dtype == bool):
            integers = pd.UInt64Dtype() if column.dtype == pl.UInt64 else pd.Int64Dtype()
            kind: Any = integers if column.dtype.is_integer() else pd.BooleanDtype()
            made[name] = pd.Series(kind.__from_arrow__(column.to_arrow()))
    return made


def _explain(error: pl.exceptions.PolarsError, tables: Mapping[str, Any]) -> NoReturn:
    """Raises an error for one of polars. Messages that may quote a value of a table are left out."""
    import polars as pl

    message = str(error).partition("\n")[0].rstrip(".")
    if isinstance(error, pl.exceptions.ColumnNotFoundError) or message.startswith("no column named"):
        columns = "; ".join(
            f"{name} has {', '.join(map(str, _columns(frame)))}" for name, frame in tables.items()
        )
        name = next(iter(message.replace("'", '"').split('"')[1:2]), "")
        advice = did_you_mean(name, (str(each) for frame in tables.values() for each in _columns(frame)))
        raise ColumnMissing(
            f"No table of the query has a column {name!r}.", why=f"{columns}.", todo=advice
        ) from None
    if isinstance(
        error,
        (pl.exceptions.SQLInterfaceError, pl.exceptions.SQLSyntaxError, pl.exceptions.DuplicateError),
    ):
        raise StatementError(
            "The query cannot be run.",
            why=f"DuckDB fails, and polars says: {message.partition('. ')[0]}.",
            todo="Write it in another way.",
        ) from None
    raise StatementError(
        "The query cannot be run.",
        why="A calculation or comparison does not fit the type of its column.",
        todo="Look at what it sums up, compares and casts.",
    ) from None


def _columns(frame: Any) -> Sequence[object]:
    if isinstance(frame, (pa.Table, pa.RecordBatch)):
        return frame.schema.names
    return list(frame.columns)

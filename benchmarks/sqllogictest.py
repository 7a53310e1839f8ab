"""Runs queries from DuckDB's sqllogictest files with `zkp.sql`, and compares the results with DuckDB's.

    python benchmarks/sqllogictest.py DUCKDB/test/sql --seed 1 [--queries 1000] [--fit] [--prove 120] [--list]

Files are taken in random order, except those with "fuzz" or "crash" in their path, and each gives at most five random
queries. A query is self-contained if all of this holds; nothing depends on what zkp_nb supports:

- Its file has no directive but `statement` and `query` before it, so no loop, extension or database file. It reads or
  writes no file, and generates no series of 10,000 rows or more.
- It is a single SELECT that reads at least one table of its file, each with at most 1,000 rows.
- A new database that has only those tables, copied through Arrow, gives the same result. So it needs no view, macro,
  setting, collation or type that a frame cannot hold, and is not random.
"""

from __future__ import annotations

import argparse
import math
import os
import random
import re
from collections import Counter
from collections.abc import Iterator, Sequence
from contextlib import chdir, closing, suppress
from dataclasses import dataclass
from datetime import date, datetime, timedelta
from decimal import Decimal
from functools import cache
from itertools import islice
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, Final

import duckdb
import polars as pl
import pyarrow as pa

import zkp_nb as zkp
from zkp_nb.formats.plan.operators import tables_of
from zkp_nb.frontends.sql import plan_of
from zkp_nb.proving.bound_table import BoundTable, uncommitted
from zkp_nb.proving.planner.fitting import Planned
from zkp_nb.table import from_frame

_PER_FILE: Final = 5
_MAX_ROWS: Final = 1000
_CONFIG: Final[dict[str, Any]] = {"threads": 1, "enable_external_access": False, "memory_limit": "500MB"}
_TOO_MUCH: Final = re.compile(
    r"(range|generate_series|repeat)\s*\([^)]*(\d[\d_]{4}|\*|\de\d)|\{\w*(DIR|PATH)\w*\}|__TEST_DIR__|\bdata/",
    re.IGNORECASE,
)
_ERRORS: Final = (duckdb.Error, pa.ArrowException, OSError, ValueError, OverflowError)


@dataclass(frozen=True)
class Case:
    """A query with its tables and DuckDB's result."""

    place: str
    query: str
    tables: dict[str, pa.Table]
    expected: pa.Table


def records(text: str) -> Iterator[tuple[str, str]]:
    """The kind and SQL of the records of a file that succeed, up to the first that is not self-contained."""
    for block in re.split(r"\n\s*\n", re.sub(r"(?m)^#.*\n", "", text)):
        head, _, body = block.strip().partition("\n")
        sql = re.split(r"(?m)^----", body)[0].strip()
        if (head and not head.startswith(("statement", "query"))) or _TOO_MUCH.search(sql):
            return
        if head.startswith(("statement ok", "query")) and not re.match(r"(?i)pragma\s+\w*verif", sql):
            yield head.split()[0], sql


@cache
def empty_database(null_order: str) -> duckdb.DuckDBPyConnection:
    """A database that stays empty. Opening one takes longer than most queries."""
    database = duckdb.connect(config=_CONFIG | {"default_null_order": null_order})
    return database.execute("SET GLOBAL TimeZone = 'UTC'")


def run(query: str, tables: dict[str, pa.Table], null_order: str = "nulls_last") -> pa.Table:
    """The result of a query in a database that has only these tables."""
    with empty_database(null_order).cursor() as database:
        for name, table in tables.items():
            database.register(name, table)
        return pa.table(database.sql(query))


def case_of(database: duckdb.DuckDBPyConnection, place: str, query: str) -> Case | None:
    """The case of a query, if it is self-contained."""
    words = {word.lower() for word in re.findall(r"\w+", query)}
    with suppress(*_ERRORS):
        stored = database.sql("SELECT table_name FROM duckdb_tables()").fetchall()
        names = [name for (name,) in stored if name.lower() in words]
        tables = {name: pa.table(database.sql(f'FROM "{name}" LIMIT {_MAX_ROWS + 1}')) for name in names}
        if tables and all(table.num_rows <= _MAX_ROWS for table in tables.values()):
            expected = pa.table(database.sql(query))
            with suppress(duckdb.CatalogException):
                run(query, {})
                return None  # The names are only those of columns or aliases.
            if rows_of(run(query, tables), query) == rows_of(expected, query):
                return Case(place, query, tables, expected)
    return None


def cases(folder: Path, rng: random.Random) -> Iterator[Case]:
    """Self-contained queries in random order of their files."""
    files = sorted(path.relative_to(folder) for path in folder.rglob("*.test"))
    rng.shuffle(files)
    for file in (file for file in files if not re.search("fuzz|crash", str(file))):
        listed = [*records((folder / file).read_text(errors="replace"))]
        queries = {
            sql: at
            for at, (kind, sql) in enumerate(listed)
            if kind == "query" and re.match(r"(?is)[(\s]*(from|(select|with)\b.*\bfrom)\b[^;]*;?$", sql)
        }
        chosen = rng.sample(sorted(queries.values()), min(_PER_FILE, len(queries)))
        if not chosen or not any(re.match(r"(?is)create\b.*\btable", sql) for _, sql in listed):
            continue
        with duckdb.connect(config=_CONFIG) as database, suppress(*_ERRORS):
            database.execute("SET TimeZone = 'UTC'")
            for at, (_, sql) in enumerate(listed[: max(chosen) + 1]):
                if at in chosen and (case := case_of(database, str(file), sql)):
                    yield case
                elif not re.match(r"(?i)[(\s]*(select|from|explain)\b", sql):
                    database.execute(sql)


def plain(value: object, *, finite: bool) -> object:
    """A cell apart from its type, and from the last digits of a float."""
    match value:
        case float() if finite and not math.isfinite(value):
            return None
        case float() | Decimal() | int():
            is_whole = math.isfinite(value) and value == int(value) and abs(value) < 2**53
            return str(int(value)) if is_whole or isinstance(value, int) else f"{float(value):.9g}"
        case datetime():
            return value.isoformat().removesuffix("T00:00:00")
        case date():
            return value.isoformat()
        case pa.MonthDayNano():
            return timedelta(value.months * 30 + value.days, microseconds=value.nanoseconds // 1000)
        case dict():
            return [plain(item, finite=finite) for item in value.values()]
        case list() | tuple():
            return [plain(item, finite=finite) for item in value]
    return value


def rows_of(table: pa.Table, query: str, *, finite: bool = False) -> list[str]:
    """The rows, sorted unless the query ends with an ORDER BY. With `finite`, NaN and infinities count as null."""
    columns = [[plain(cell, finite=finite) for cell in column.to_pylist()] for column in table.columns]
    rows, outer = [*map(repr, zip(*columns, strict=True))], query
    while (shorter := re.sub(r"\([^()]*\)", "", outer)) != outer:
        outer = shorter
    return rows if re.search(r"(?i)\border\s+by\b", outer) else sorted(rows)


def compared(case: Case, result: pa.Table) -> str:
    """How a result relates to DuckDB's. The reasons for a difference are those in docs/specification/sql.md."""
    query = case.query
    if rows_of(result, query) == rows_of(case.expected, query):
        return "same"
    found = rows_of(result, query, finite=True)
    if found == rows_of(case.expected, query, finite=True):
        return "documented: null for NaN and for a division by zero"
    nulls_first = run(query, case.tables, "nulls_last_on_asc_first_on_desc")
    if found == rows_of(nulls_first, query, finite=True):
        return "documented: nulls first in a descending order"
    pairs = zip(result.schema.types, case.expected.schema.types, strict=False)
    if any(pa.types.is_duration(ours) and pa.types.is_integer(theirs) for ours, theirs in pairs):
        days = pl.DataFrame(result).with_columns(pl.col(pl.Duration).dt.total_days()).to_arrow()
        if rows_of(days, query) == rows_of(case.expected, query):
            return "documented: the difference of dates is a duration"
    return "DIFFERENT"


def fitted(case: Case, result: pa.Table, like: BoundTable) -> str:
    """Whether the result satisfies the circuit of the query's plan. Nothing is committed or proven."""
    tables = {name: uncommitted(from_frame(table), name, like) for name, table in case.tables.items()}
    kinds = {name: {it.name: it.type.kind for it in bound.table.columns} for name, bound in tables.items()}
    plan = plan_of(case.query, {name: [*columns] for name, columns in kinds.items()}, kinds)
    Planned(plan, {name: tables[name] for name in tables_of(plan)}).fitted(from_frame(result))
    return "the plan fits"


def proven(case: Case) -> str:
    """Proves the result in a new project, and confirms the query as a recipient does."""
    with TemporaryDirectory() as folder, closing(zkp.Project.open(Path(folder, "project"))) as project:
        result = zkp.sql(case.query, **case.tables)
        for name, table in case.tables.items():
            project.commit(table, name)
        receipt = project.prove(result, [zkp.query(case.query, **case.tables)])
        verdict = receipt.verify(query=case.query)
    if not verdict.ok:
        return f"not confirmed: {verdict.failure}"
    return "exact and confirmed" if verdict.exact else "weak and confirmed"


def report(title: str, outcomes: Sequence[tuple[Case, str]], *, listed: bool) -> None:
    """Prints how often each outcome occurs, and on request the queries that failed."""
    print(f"{title}: {len(outcomes)} queries")
    for outcome, count in Counter(outcome for _, outcome in outcomes).most_common():
        print(f"{count:6}  {outcome}")
        if listed and outcome not in ("same", "the plan fits", "exact and confirmed"):
            for case in (case for case, found in outcomes if found == outcome):
                print(f"          {case.place}: {' '.join(case.query.split())[:300]}")


def cause_of(case: Case, outcome: str) -> str:
    """The kind of an outcome. The first that applies counts, so a query with lists may also lack a function."""
    if outcome in ("the plan fits", "exact and confirmed", "weak and confirmed"):
        return outcome
    if outcome.startswith(("not confirmed", "CRASHED")):
        return outcome.partition(":")[0]
    if re.search("cannot be (committed|read by a query)", outcome):
        return "a type that no table holds, such as a map, a union or an interval"
    if any(
        pa.types.is_nested(field.type)
        for table in (*case.tables.values(), case.expected)
        for field in table.schema
    ):
        return "lists or structs in a table or the result; a table holds only their hashes"
    if re.search("The query cannot be (read|run)", outcome):
        return "zkp.sql cannot run the query"
    if "The query " in outcome:
        return "a function, cast or clause without a plan"
    return "the plan cannot be proven for these types or values, or does not give the result"


def report_causes(title: str, outcomes: Sequence[tuple[Case, str]], *, listed: bool) -> None:
    """Prints the outcomes, and then their kinds."""
    report(title, outcomes, listed=listed)
    report(
        f"{title}, by cause", [(case, cause_of(case, outcome)) for case, outcome in outcomes], listed=False
    )


def attempt(function: Any, *args: object) -> Any:
    """What a function returns, or the error of zkp_nb that it raises, as text."""
    try:
        return function(*args)
    except zkp.ZkpError as error:
        return "refused: " + re.sub(r"[Cc]olumn '[^']*'|called '[^']*'|\b\d+\b", "_", error.what)
    except (Exception, pl.exceptions.PanicException) as error:  # noqa: BLE001
        return f"CRASHED: {type(error).__name__}"


def main() -> int:
    """Returns 1 if a result differs without a documented reason, or an error is not one of zkp_nb."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("folder", type=Path, help="with DuckDB's .test files")
    parser.add_argument("--seed", type=int, required=True)
    parser.add_argument("--queries", type=int, default=1000)
    parser.add_argument(
        "--fit", action="store_true", help="check each result against its plan, without a proof"
    )
    parser.add_argument(
        "--prove", type=int, default=0, metavar="N", help="prove and confirm N random queries"
    )
    parser.add_argument("--list", action="store_true", help="show the queries that fail")
    args = parser.parse_args()
    folder, rng = args.folder.resolve(), random.Random(args.seed)
    os.environ["ZKP_NB_QUIET"] = "1"
    with TemporaryDirectory() as scratch, chdir(scratch):
        sample = [*islice(cases(folder, rng), args.queries)]
        results = [
            (case, attempt(lambda case: pa.table(zkp.sql(case.query, **case.tables)), case))
            for case in sample
        ]
        outcomes = [
            (case, it if isinstance(it, str) else attempt(compared, case, it)) for case, it in results
        ]
        report("Compared with DuckDB", outcomes, listed=args.list)
        if args.fit:
            with closing(zkp.Project.open("project")) as project:
                like = project.workspace.tables.bound_table(project.commit(pa.table({"x": [1]}), "x").id)
            fits = [
                (case, it if isinstance(it, str) else attempt(fitted, case, it, like)) for case, it in results
            ]
            report_causes("Checked against the plan", fits, listed=args.list)
        if args.prove:
            proofs = [(case, attempt(proven, case)) for case in rng.sample(sample, args.prove)]
            report_causes("Proven", proofs, listed=args.list)
    return int(any(outcome.startswith(("DIFFERENT", "CRASHED")) for _, outcome in outcomes))


if __name__ == "__main__":
    raise SystemExit(main())

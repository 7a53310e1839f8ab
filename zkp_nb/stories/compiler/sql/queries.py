"""Compiles and runs a SQL file."""

from __future__ import annotations

import os
from collections.abc import Container, Iterable, Iterator, Mapping
from contextlib import suppress
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Final

import polars as pl
from sqlglot import exp

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import StatementError, ZkpError
from zkp_nb.formats.methods.document import output_name, type_family
from zkp_nb.formats.methods.files import FileTable, OutputFile
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.tie_breaks import with_tie_breaks
from zkp_nb.frontends.python.script import Location, Script
from zkp_nb.frontends.sql import plan_of
from zkp_nb.frontends.sql.assumptions import (
    exactly_typed_columns,
    type_conditions,
    with_conditions,
    with_plain_spaces,
    with_time_dialect,
)
from zkp_nb.frontends.sql.database import execute
from zkp_nb.frontends.sql.statements import Statement, split_statements
from zkp_nb.frontends.sql.syntax import folded, parse
from zkp_nb.proving.planner.templates import canonical_plan, whole_plan
from zkp_nb.proving.project.partitions.routing import file_name
from zkp_nb.stories.compiler.compilation import Compilation, CompiledOutput, Problem, SourceFile
from zkp_nb.stories.compiler.sql.query_headers import tables_with_seen_header
from zkp_nb.table.files import read_file
from zkp_nb.util.encoding import decode_text
from zkp_nb.util.files import beginning
from zkp_nb.verification.differences import check_inner_order

_MAX_BYTES: Final = 1024 * 1024
_ANY_REWRITE: Final = "Correct that part of the statement, or leave it out."
_KINDS: Final[dict[type, str]] = {
    pl.String: "text", pl.Categorical: "text", pl.Enum: "text", pl.Boolean: "bool", pl.Datetime: "timestamp",
    pl.Null: "int",
}  # fmt: skip
"""Other types are named like their kinds."""


def compile_queries(script: Script) -> Compilation:
    """The templates of a SQL file. Only the names and types of its tables' columns enter them.

    Raises:
        ZkpError: a file is missing or cannot be read.
    """
    queries = Queries(script)
    frames = {name: pl.DataFrame(read_file(file)) for name, file in queries.files.items()}
    compilation = queries.compile({name: frame.schema for name, frame in frames.items()})
    sources = {name: replace(file, frame=frames[name]) for name, file in compilation.sources.items()}
    return replace(compilation, sources=sources)


def run_queries(script: Script, frames: Mapping[str, object]) -> dict[str, pl.DataFrame]:
    """DuckDB's result for each output, given a pandas, polars or Arrow table for each source. It writes no file.

    Raises:
        StatementError: DuckDB cannot run a query on them.
    """
    return {output_name(path): frame for path, frame in Queries(script).run(frames).items()}


def tables_of_query(script: Script) -> list[str]:
    """The tables that a SQL file reads, as it first spells them."""
    return list(_table_names(split_statements(_read_query(script.folder / script.path))).values())


def _table_names(statements: Iterable[Statement]) -> dict[str, str]:
    names: dict[str, str] = {}
    for name in (name for statement in statements for name in statement.tables):
        names.setdefault(folded(name), name)
    return names


class Queries:
    """The statements of a SQL file in DuckDB's dialect.

    Args:
        script: its arguments give the file of each table, as `NAME=FILE`, or as a `FILE` that is named like the table.
        out: the folder for the results of plain SELECT statements; by default that of the script.

    Attributes:
        files: the path or address of each table.

    Raises:
        ZkpError: the SQL file cannot be read, or the arguments are not its tables.
    """

    def __init__(self, script: Script, out: Path | None = None) -> None:
        self._script = script
        self.text = _read_query(script.folder / script.path)
        self._statements = split_statements(self.text)
        self._outputs = dict(self._output_paths(script.folder / (out or "")))
        self.files = self._table_files()

    def compile(self, schemas: Mapping[str, pl.Schema], *, is_method: bool = True) -> Compilation:
        """See `compile_queries`. Outside a method, a plan may leave open which rows it takes."""
        kinds = {table: {name: _kind(type_) for name, type_ in own.items()} for table, own in schemas.items()}
        headers = {table: schema.to_frame() for table, schema in schemas.items()}
        problems = {it: self._problem(it, it.error) for it in self._statements if it.error}
        outputs = []
        for statement, path in self._outputs.items():
            chain, template = (*statement.steps, statement), None
            try:
                self._check_path(statement, path)
                if problems.keys().isdisjoint(chain):
                    candidate = _template(statement.query, headers, kinds, is_method=is_method)
                    if is_method:
                        check_inner_order(statement.query, candidate.plan)
                    template = candidate
            except ZkpError as error:
                # A step may be at fault. One that has only constants cannot be translated alone.
                for step in (step for step in statement.steps if step.tables):
                    try:
                        if problems.keys().isdisjoint((*step.steps, step)):
                            _template(step.query, headers, kinds)
                    except ZkpError as cause:
                        problems[step] = self._problem(step, cause)
                if problems.keys().isdisjoint(chain):
                    problems[statement] = self._problem(statement, error)
            own = tuple(problems[step] for step in chain if step in problems)
            outputs.append(
                CompiledOutput(path, self._location(statement.line), template, own, file=_recorded_file(path))
            )
        reported = {problem for output in outputs for problem in output.problems}
        others = [problem for problem in problems.values() if problem not in reported]
        if not outputs and not others:
            others = [
                Problem(self._location(1), "The file has no result.", "Add a SELECT or a COPY statement.")
            ]
        compiled = [
            statement for statement, output in zip(self._outputs, outputs, strict=True) if output.template
        ]
        notes: list[str] = []
        if is_method and compiled:
            notes = [
                f"{problem.location} is left out, as no result needs it. {problem.cause}"
                for problem in others
            ]
            others = []
        seen = {
            table
            for statement in compiled
            if is_method
            for table in tables_with_seen_header(statement.query, kinds)
        }
        sources = {
            table: SourceFile(
                Path(self.files[table]),
                None,
                {it: type_family(own[it]) for it in own},
                has_fixed_header=table in seen,
            )
            for table, own in kinds.items()
        }
        names = {table: [*columns] for table, columns in kinds.items()}
        exact = frozenset(
            name
            for statement in compiled
            if is_method
            for _, name in exactly_typed_columns(partial(plan_of, statement.query, names), kinds)
        )
        return Compilation(
            sources,
            tuple(outputs),
            tuple(others),
            frozenset(self._constants()),
            exactly_typed_columns=exact,
            assumptions=tuple(notes),
        )

    def run(
        self, frames: Mapping[str, object], only: Container[str] | None = None
    ) -> dict[Path, pl.DataFrame]:
        """As `run_queries`, by path. It leaves out outputs that could not be parsed, or whose tables are not given.

        Args:
            only: the names of the outputs to run, if not all.
        """
        tables = {name: pl.DataFrame(frame) for name, frame in frames.items()}  # type: ignore[arg-type]
        results = {}
        for statement, path in self._outputs.items():
            if only is not None and output_name(path) not in only:
                continue
            has_tables = {*map(folded, statement.tables)} <= {*map(folded, tables)}
            if has_tables and not any(step.error for step in (*statement.steps, statement)):
                if (frame := execute(statement.query, tables)) is None:
                    raise StatementError(
                        f"{self._location(statement.line)}: DuckDB cannot run the query on these files.",
                        todo="Run it there to see why.",
                    )
                results[path] = frame
        return results

    def _output_paths(self, out: Path) -> Iterator[tuple[Statement, Path]]:
        outputs = [statement for statement in self._statements if statement.is_output]
        unnamed = [statement for statement in outputs if not statement.file]
        for statement in outputs:
            if statement.file:
                path = self._script.folder / os.path.expanduser(statement.file)
            else:
                number = f"_{unnamed.index(statement) + 1}" if len(unnamed) > 1 else ""
                path = out / f"{output_name(self._script.path)}{number}.csv"
            yield statement, Path(os.path.abspath(path))

    def _table_files(self) -> dict[str, str]:
        script, names = self._script, _table_names(self._statements)
        files = dict(_named_file(argument, script.folder) for argument in script.arguments)
        # A statement with an error may read further tables.
        has_unused = files.keys() - names.keys() and names and not any(it.error for it in self._statements)
        if names.keys() - files.keys() or has_unused or len(files) < len(script.arguments):
            example = " ".join(f"{name}=FILE" for name in names.values())
            raise ZkpError(
                f"{script.path} reads {listed(names.values())}.",
                todo=f"Give one file for each: {script.path} {example}",
            )
        return {name: files[key] for key, name in names.items()}

    def _check_path(self, statement: Statement, path: Path) -> None:
        todo = "Write it to another file." if statement.file else "Give the SQL file another name."
        if path.exists() and any(path.samefile(file) for file in self.files.values() if os.path.exists(file)):
            raise ZkpError(f"The result would replace its source {path}.", todo=todo)
        if [*map(output_name, self._outputs.values())].count(output_name(path)) > 1:
            raise ZkpError(f"Two results are called {fence(output_name(path))}.", todo=todo)

    def _constants(self) -> Iterator[object]:
        for statement in self._outputs:
            with suppress(ZkpError, ValueError):  # It is among the problems.
                for literal in parse(statement.query, ()).find_all(exp.Literal):
                    text = f"-{literal.this}" if isinstance(literal.parent, exp.Neg) else literal.this
                    yield text if literal.is_string else int(text) if literal.is_int else float(text)

    def _location(self, line: int) -> Location:
        path, folder = self._script.folder / self._script.path, self._script.folder
        return Location(
            path.relative_to(folder).as_posix() if path.is_relative_to(folder) else path.name, line
        )

    def _problem(self, statement: Statement, error: ZkpError) -> Problem:
        return Problem(
            self._location(statement.line), f"{error.what} {error.why}".strip(), error.todo or _ANY_REWRITE
        )


def _template(
    query: str,
    headers: Mapping[str, pl.DataFrame],
    kinds: Mapping[str, Mapping[str, str]],
    *,
    is_method: bool = False,
) -> Template:
    schemas = {table: [*columns] for table, columns in kinds.items()}
    translate = partial(plan_of, query, schemas)
    plan: op.Plan = with_plain_spaces(translate(kinds))
    if is_method:
        plan = with_time_dialect(plan, query, "duckdb")
    if (empty := execute(query, headers)) is None:
        raise StatementError(
            "DuckDB cannot run the query on tables of these types.", todo="Run it there to see why."
        )
    plan = with_conditions(with_tie_breaks(plan, schemas), type_conditions(translate, kinds), schemas)
    return Template(plan=canonical_plan(whole_plan(plan, schemas, empty.columns), schemas))


def _kind(dtype: pl.DataType) -> str:
    """The kind that DuckDB computes with. That of a committed number depends on its values."""
    if dtype.is_numeric():
        return "int" if dtype.is_integer() else "float64" if dtype.is_float() else "decimal"
    return _KINDS.get(type(dtype), type(dtype).__name__.lower())


def _recorded_file(path: Path) -> OutputFile | None:
    """None for CSV, which is the default."""
    if path.suffix.lower() != ".parquet":
        return None
    return OutputFile(path=f"out/{path.name}", format="parquet", tables=(FileTable(output=path.stem),))


def _named_file(argument: str, folder: Path) -> tuple[str, str]:
    name, is_named, file = argument.partition("=")
    if not is_named or (folder / argument).exists():
        name, file = "", argument
    file = str(folder / file) if (folder / file).exists() else file
    return folded(name or file_name(file) or ""), file


def _read_query(path: Path) -> str:
    data = beginning(path, _MAX_BYTES, "The query")
    if len(data) > _MAX_BYTES:
        raise ZkpError(f"The query {path} is larger than 1 MiB.", todo="Check the path.")
    try:
        return decode_text(data).replace("\r\n", "\n").replace("\r", "\n")
    except UnicodeDecodeError:
        raise ZkpError(f"The query {path} is not UTF-8 text.", todo="Save it as UTF-8.") from None

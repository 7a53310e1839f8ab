"""The results of a SQL file, each with its computation."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path

import polars as pl
import pyarrow as pa

from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.python.script import Script
from zkp_nb.proving.disclosure.written import Written
from zkp_nb.proving.project.outputs import Input, OutputStep
from zkp_nb.proving.project.workspace import Workspace
from zkp_nb.stories.compiler.sql.queries import Queries
from zkp_nb.stories.in_notebook.publishing.tables import WrittenTable
from zkp_nb.table import Table, from_frame
from zkp_nb.table.files import read_file


def write_results(script: Script, out: Path | None) -> tuple[list[WrittenTable], dict[Path, bytes]]:
    """Runs a SQL file. Returns the tables that it wrote, and the digest of the table in each file that it read.

    Raises:
        ZkpError: a file cannot be read or written, or a statement has no plan or fails.
    """
    queries = Queries(script, out)
    stored = {name: read_file(file) for name, file in queries.files.items()}
    sources = {name: (rows, from_frame(rows)) for name, rows in stored.items()}
    frames = {name: pl.DataFrame(rows) for name, rows in stored.items()}
    compiled = queries.compile({name: frame.schema for name, frame in frames.items()}, is_method=False)
    if problems := {*compiled.problems, *(it for output in compiled.outputs for it in output.problems)}:
        raise Unsupported(" ".join(map(str, sorted(problems, key=lambda problem: problem.location))))
    results, written, tables = queries.run(frames), Written.of([queries.text]), []
    for output in compiled.outputs:
        assert output.template
        _write(results[output.path], output.path)
        tables.append(
            WrittenTable(output.path, results[output.path], _Query(output.template, sources, written))
        )
    return tables, {
        Path(queries.files[name]).absolute(): table.digest for name, (_, table) in sources.items()
    }


def _write(frame: pl.DataFrame, file: Path) -> None:
    try:
        file.parent.mkdir(parents=True, exist_ok=True)
        if file.suffix.lower() == ".parquet":
            frame.write_parquet(file)
        else:
            frame.write_csv(file)
    except OSError:
        raise ZkpError(f"{file} cannot be written.", todo="Check the path and its permissions.") from None


@dataclass(repr=False)
class _Query:
    """A `Computation`."""

    template: Template
    sources: Mapping[str, tuple[pa.Table, Table]]
    written: Written

    def inputs(self, workspace: Workspace) -> list[Input]:
        return [
            Input(name, workspace.tables.read(self.sources[name][0], converted=self.sources[name][1]))
            for name in self.template.sources
        ]

    def templates(self, step: OutputStep) -> Iterator[Template]:
        yield self.template.with_sources(dict(zip(self.template.sources, step.sources, strict=True)))

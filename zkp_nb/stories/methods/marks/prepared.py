"""Gets the prepared data of a notebook from a plain run, and describes their steps in its method."""

from __future__ import annotations

import ast
import shutil
import sys
import weakref
from collections.abc import Collection, Mapping, Sequence
from functools import partial
from pathlib import Path
from tempfile import mkdtemp

import pandas as pd

from zkp_nb.formats.methods.document import Method, MethodSource
from zkp_nb.formats.methods.prepared import MAX_CODE, MAX_INPUTS, PreparedStep
from zkp_nb.frontends.python.script import Location, Script, SourceText, read_source
from zkp_nb.proving.disclosure.source import shape
from zkp_nb.stories.compiler.compilation import Compilation, PreparedFile
from zkp_nb.stories.compiler.conventions.cut_points import CutPoint, RowsRequest
from zkp_nb.stories.compiler.conventions.saved_rows import Cells, SavedRows
from zkp_nb.stories.compiler.conventions.statement_marks import MARKS
from zkp_nb.stories.compiler.prepared.plain_values import PlainValues, Preparation
from zkp_nb.stories.methods.marks.analysis import Analysis
from zkp_nb.stories.methods.marks.rerun import TIME_LIMIT
from zkp_nb.stories.methods.running.runs import Request, Worker
from zkp_nb.stories.methods.running.shown_records import ShownRequest
from zkp_nb.table.recorded.libraries import Frame
from zkp_nb.util.lazy_polars import pl
from zkp_nb.util.stamps import Stamps


def start_preparation(
    script: Script,
    worker: Worker,
    edited: Collection[int],
    given: Mapping[CutPoint, Path],
    folder: Path,
    seen: Stamps,
) -> Preparation:
    """Lets the compiler run a notebook up to its first edited cell.

    Args:
        given, folder: as in `Preparation`.
        seen: gets the files that the plain run looks at.
    """
    last = Location(_text_of(script).name, sys.maxsize, min(edited, default=sys.maxsize) - 1)
    run_plain = partial(_run_plain, script, worker, last, seen)
    preparation = Preparation(folder, Path(mkdtemp(dir=worker.scratch)), run_plain, _write_columns, given)
    weakref.finalize(preparation, _delete_folder, preparation.scratch)
    return preparation


def committed_values(script: Script, analysis: Analysis, frames: Mapping[str, Path]) -> dict[CutPoint, Path]:
    """The cut points of the frames that `%zkp_commit` was given in the author's kernel."""
    starts = _text_of(script).cell_starts
    return {
        CutPoint(starts[cell - 1] + line - 1, variable=variable, is_committed=True): frames[variable]
        for variable, (cell, line) in analysis.commits.items()
        if variable in frames
    }


def prepared_files(compilation: Compilation) -> dict[str, PreparedFile]:
    """The prepared sources of a compilation, in the order of the notebook."""
    steps = {name: file._prepared for name, file in compilation.sources.items() if file._prepared}
    return dict(sorted(steps.items(), key=lambda item: (item[1].statement.cell, item[1].statement.line)))


def repeat_request(preparation: Preparation | None, compilation: Compilation) -> RowsRequest | None:
    """Asks a second run for the values of the prepared sources, and gives it those from the kernel."""
    if not (preparation and preparation.request and preparation.values):
        return None
    given = preparation.request.given
    points = frozenset([*given, *(step.point for step in prepared_files(compilation).values())])
    folder = preparation.scratch / "repeated"
    folder.mkdir(exist_ok=True)
    return RowsRequest(folder, points, {}, given)


def unrepeated_sources(
    preparation: Preparation | None, compilation: Compilation, repeated: Mapping[CutPoint, Path]
) -> set[str]:
    """The prepared sources for which a second run gave other values."""
    if not (preparation and preparation.values):
        return set()
    first = preparation.values.saved
    return {
        name
        for name, step in prepared_files(compilation).items()
        if step.point in repeated
        and not SavedRows.read(first[step.point]).has_values_of(SavedRows.read(repeated[step.point]))
    }


def with_prepared_steps(
    method: Method, script: Script, compilation: Compilation, analysis: Analysis
) -> Method:
    """The method in which each prepared source says where it comes from."""
    steps = {name: step for name, step in prepared_files(compilation).items() if name in method.sources}
    if not steps:
        return method
    text = _text_of(script)
    names = _names_by_path(compilation, method.sources)
    columns = {column for name in method.sources for column in compilation.sources[name].columns}
    frames = [
        file.frame for file in (*compilation.sources.values(), *compilation._unread) if file.frame is not None
    ]
    sources: dict[str, MethodSource] = {**method.sources}
    for name, step in steps.items():
        _, line, cell = step.statement
        # A step gets whole frames, so it would name every column that was prepared before it.
        skipped = {
            other for other, own in steps.items() if own.adds_columns or own.statement == step.statement
        }
        inputs = [names[path] for path in step.inputs if path in names and names[path] not in skipped]
        described = PreparedStep(
            cell=cell,
            line=analysis.typed_line(cell, line),
            code=_masked_code(text, step.statement, columns, frames),
            inputs=tuple(inputs[:MAX_INPUTS]),
            adds_columns=step.adds_columns,
            is_committed=step.is_committed,
        )
        sources[name] = sources[name].model_copy(update={"prepared": described})
    return method._with_fields(sources=sources, author_vouches=True)


def _names_by_path(compilation: Compilation, sources: Collection[str]) -> dict[Path, str]:
    """If a file is read in several ways, its first source stands for it."""
    return {compilation.sources[name].path: name for name in reversed(list(sources))}


def _run_plain(
    script: Script, worker: Worker, last: Location, seen: Stamps, rows: RowsRequest
) -> PlainValues:
    shown = ShownRequest(last, is_repeat=True, rows=rows)
    run = worker.run(Request(script, shown=shown, series="values"), TIME_LIMIT)
    seen.update(run.seen)
    return PlainValues(run.shown.saved, run.shown.incomplete, run.shown.refusal)


def _delete_folder(folder: Path) -> None:
    """It may run during a later compilation, which refuses the changes of files that no function of ours makes."""
    shutil.rmtree(folder, ignore_errors=True)


def _write_columns(columns: Mapping[str, Cells], path: Path) -> None:
    if all(isinstance(cells, pd.Series) for cells in columns.values()):
        pd.DataFrame(dict(columns)).to_parquet(path)
    else:
        pl.DataFrame(columns).write_parquet(path)


def _text_of(script: Script) -> SourceText:
    return read_source(script.folder / script.path, script.folder)


def _masked_code(
    text: SourceText, statement: Location, columns: Collection[str], frames: Sequence[Frame]
) -> str:
    """The code of a step as an asserted step shows it: without comments, and without literals but column names."""
    nodes = [node for node in ast.parse(text.code).body if text.location(node.lineno) == statement]
    code = "\n".join(map(ast.unparse, nodes))
    if MARKS in code:
        return ""
    attributes = {part.attr for node in nodes for part in ast.walk(node) if isinstance(part, ast.Attribute)}
    private = _values_among(attributes - {*columns}, frames)
    masked = shape(code, is_public=columns.__contains__, is_private=private.__contains__)
    return masked if len(masked) <= MAX_CODE else masked[: MAX_CODE - 4] + " ..."


def _values_among(words: Collection[str], frames: Sequence[Frame]) -> set[str]:
    """The words that are cells of the data, as in `wide.Alice`."""
    values: set[str] = set()
    for frame in frames:
        table = frame if isinstance(frame, pd.DataFrame) else frame.to_pandas()
        for _, column in table.items():
            if column.dtype.kind == "O":
                values.update(column[column.isin(list(words))])
    return values

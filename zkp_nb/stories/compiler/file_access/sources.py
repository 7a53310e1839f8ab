"""The sources of a compilation. Of a file, the script gets the names and types of the columns."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Final

import numpy as np
import pandas as pd

from zkp_nb.errors import TableError, ZkpError
from zkp_nb.formats.methods.document import type_family
from zkp_nb.formats.methods.reading import SourceReading
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Literal, Unsupported
from zkp_nb.frontends.python.script import Location, Script
from zkp_nb.frontends.relations.rows import Rows
from zkp_nb.frontends.symbolic import Source
from zkp_nb.proving.evaluation.cells import Cell
from zkp_nb.proving.evaluation.plans import (
    Tables,
    bind_frames,
    bind_shared_frames,
    evaluate_plan,
    evaluate_plans,
    key_on,
    shared_table,
    unwrap,
)
from zkp_nb.proving.planner.sources import Layout, general_source
from zkp_nb.proving.planner.templates import canonical_plan
from zkp_nb.proving.statements.plans.distinct import distinct_values
from zkp_nb.stories.compiler.compilation import Compilation, CompiledOutput, PreparedFile, Problem, SourceFile
from zkp_nb.stories.compiler.objects.values import Value, parts_of
from zkp_nb.table.recorded.columns import label_orders, stated_order
from zkp_nb.table.recorded.libraries import Frame, read_shared_source
from zkp_nb.table.recorded.names import distinct_tail, format_suffix, source_names
from zkp_nb.table.recorded.options import option_texts
from zkp_nb.table.sources.patterns import is_pattern, matching_files
from zkp_nb.util.interruption import uninterruptible
from zkp_nb.util.shared_work import shared_by

_FOLDS: Final = 4

_distinct_values = shared_by(key_on)(distinct_values)


@dataclass(frozen=True, eq=False)
class _ReadTable:
    file: SourceFile
    reading: SourceReading
    frame: Frame
    source: Source


class SourceFiles:
    """The tables that a script has read, by their names as sources. All runs of a compilation share them.

    Args:
        copies: how often a listing gives each of its files.
        has_patterns: whether the files of a listing may become one source.

    Attributes:
        listings: the line of each pattern that the script lists.
        opened: every file that the script has tried to read, as a table or otherwise.
        reads: the name of a source, for each time that any run has read it.
        untouched: by its id, each stand-in that a reader gave, with its fields then and its source.
    """

    def __init__(self, copies: int = 1, *, has_patterns: bool = True) -> None:
        self._copies, self._has_patterns = copies, has_patterns
        self.listings: dict[Path, Location] = {}
        self.opened: set[Path] = set()
        self.reads: list[str] = []
        self._names: dict[Path, list[str]] = {}
        self._inspected: set[Path] = set()
        self.untouched: dict[int, tuple[object, dict[str, object], str]] = {}
        self._tables: dict[str, _ReadTable] = {}
        self._rows: dict[op.Project, list[tuple[Cell, ...]]] = {}
        self._has_rare_value: dict[op.Project, bool] = {}
        self._bound: dict[tuple[tuple[str, ...], int | None], Tables] = {}
        self._values: dict[op.Project, list[Literal]] = {}
        self._can_evaluate: dict[op.Project, bool] = {}

    @property
    def files(self) -> dict[str, SourceFile]:
        """How each was read."""
        return {name: replace(table.file, frame=table.frame) for name, table in self._tables.items()}

    @property
    def schemas(self) -> op.Schemas:
        """The names of their columns."""
        return {name: table.source.names for name, table in self._tables.items()}

    def any_rows(self) -> Rows:
        """Those of the first source. A plan needs a table even to make rows of constants."""
        for table in self._tables.values():
            return Rows.scan(table.source)
        raise Unsupported("The values come from no table.", todo="Read a source first.")

    @uninterruptible
    def distinct_values(self, plan: op.Project) -> list[Literal]:
        """The values of a plan's only column on the data in the files."""
        if plan not in self._values:
            self._values[plan] = _distinct_values(plan, self._tables_for(plan))
        return self._values[plan]

    @uninterruptible
    def can_evaluate(self, plan: op.Project) -> bool:
        """Whether a plan has a result on the data in the files."""
        if plan not in self._can_evaluate:
            self._can_evaluate[plan] = False
            with suppress(ZkpError):
                evaluate_plan(plan, self._tables_for(plan))
                self._can_evaluate[plan] = True
        return self._can_evaluate[plan]

    @uninterruptible
    def has_rare_value(self, plan: op.Project) -> bool:
        """Whether one of the `distinct_values` is lost when a quarter of the rows is left out.

        A sample in which some value occurs only once has probably missed others.
        """
        if plan not in self._has_rare_value:
            values = self.distinct_values(plan)
            self._has_rare_value[plan] = any(
                self._values_without(plan, fold) != values for fold in range(_FOLDS)
            )
        return self._has_rare_value[plan]

    def _values_without(self, plan: op.Project, fold: int) -> list[Literal]:
        with suppress(ZkpError):
            return distinct_values(plan, self._tables_for(plan, fold))
        return []

    def _tables_for(self, plan: op.Project, fold: int | None = None) -> Tables:
        """The data that a plan reads, without a fold of the largest table. A script may ask hundreds of times."""
        names = op.tables_of(plan)
        if (names, fold) not in self._bound:
            frames = {name: self._tables[name].frame for name in names}
            if fold is not None:
                name = max(sorted(frames), key=lambda name: len(frames[name]))
                largest = frames[name]
                # Shuffled, since data are often sorted or periodic.
                is_kept = np.random.RandomState(0).permutation(len(largest)) % _FOLDS != fold
                frames[name] = (
                    largest[is_kept] if isinstance(largest, pd.DataFrame) else largest.filter(is_kept)
                )
            bind = bind_shared_frames if fold is None else bind_frames
            self._bound[names, fold] = bind(frames)
        return self._bound[names, fold]

    @uninterruptible
    def rows_of(self, plan: op.Project) -> list[tuple[Cell, ...]]:
        """The result of a plan on the data in the files."""
        if (plan := canonical_plan(plan, self.schemas)) not in self._rows:
            self._rows[plan] = evaluate_plan(plan, self._tables_for(plan)).rows
        return self._rows[plan]

    def rows_if_empty(
        self, plans: Sequence[op.Project], columns: Collection[str], limit: int | None
    ) -> list[list[tuple[Cell, ...]]]:
        """As `rows_of` for canonical plans, on the first rows without any value in these text columns."""
        frames = {}
        for name in dict.fromkeys(name for plan in plans for name in op.tables_of(plan)):
            frame = self._tables[name].frame
            frame = frame.head(limit or len(frame))
            if isinstance(frame, pd.DataFrame):
                nothing = pd.array([None] * len(frame), "string")
                frame = frame.copy()
                for label in frame.columns:
                    if str(label) in columns:
                        frame[label] = nothing
            frames[name] = frame
        results = evaluate_plans({plan: plan for plan in plans}, bind_frames(frames))
        return [unwrap(results[plan]).rows for plan in plans]

    def note_listing(self, pattern: Path, names: list[Value], location: Location) -> list[Value]:
        """Returns the names that the script is to see."""
        self.listings.setdefault(pattern, location)
        self._names[pattern] = [Path(name).name.lower() for name in names]
        return [name for name in names for _ in range(self._copies)]

    def note_test(self, *operands: Value) -> None:
        """Notes a test on constants. One on a part of a listed name may leave out other files than these."""
        parts = parts_of(operands) if self._names else ()
        texts = {Path(part).name.lower() for part in parts if isinstance(part, str | Path)} - {""}
        for pattern, names in self._names.items():
            if not any(format_suffix(name) in texts for name in names) and any(
                text in name for text in texts for name in names
            ):
                self._inspected.add(pattern)

    def source_for(self, reader: str, path: Path, options: Mapping[str, Value]) -> Source:
        """Reads a file as a handover will. Each way to read it is a source of its own."""
        texts = option_texts(options)
        return self._source(
            path, SourceReading(file=path.name, reader=reader, options=texts, is_pattern=is_pattern(path))
        )

    def prepared_source(self, reader: str, path: Path, step: PreparedFile) -> Source:
        """Reads the file of a value that a plain run has prepared."""
        source = self.source_for(reader, path, {})
        table = self._tables[source.table]
        self._tables[source.table] = replace(table, file=replace(table.file, _prepared=step))
        return source

    def step_of(self, name: str) -> PreparedFile | None:
        """Where a source comes from, if it is prepared."""
        return self._tables[name].file._prepared

    def path_of(self, name: str) -> Path:
        """The file of a source."""
        return self._tables[name].file.path

    def pattern_source(self, names: Sequence[str]) -> Source | None:
        """One source for these, if they are all files of a listing, in order and read alike."""
        files = [self._tables[name].file for name in names]
        first, *others = (self._tables[name].reading for name in names)
        is_alike = all((other.reader, other.options) == (first.reader, first.options) for other in others)
        # The index would be lost, and one scan of a pattern applies these to all files together.
        if not (self._has_patterns and is_alike) or first.options.keys() & {
            "index_col",
            "n_rows",
            "row_index_name",
        }:
            return None
        for listing in (listing for listing in self.listings if listing not in self._inspected):
            pattern = listing.with_name(f"*{format_suffix(first.file)}") if listing.name == "*" else listing
            if not (is_pattern(pattern) and files[0].path.match(pattern.name)):
                continue
            members: list[Path] = []
            with suppress(TableError):
                members = [path for path in matching_files(pattern).values() for _ in range(self._copies)]
            if members == [file.path for file in files]:
                return self._source(
                    pattern, first.model_copy(update={"file": pattern.name, "is_pattern": True})
                )
        return None

    @uninterruptible
    def _source(self, path: Path, reading: SourceReading) -> Source:
        for table in self._tables.values():
            if (table.file.path, table.reading) == (path, reading):
                self.reads.append(table.source.table)
                return table.source
        frame = read_shared_source(reading, path)
        name = f"{path.name} ({len(self._tables) + 1})" if path.name in self._tables else path.name
        source = general_source(name, shared_table(frame), Layout.of(frame))
        is_parsed = reading.reader.endswith(("read_csv", "read_table", "read_fwf", "read_excel"))
        source = replace(source, null_is_nan=is_parsed)
        columns = {column: type_family(kind) for column, kind in source.kinds.items()}
        orders = {column: stated_order(labels) for column, labels in label_orders(frame).items()}
        file = SourceFile(path, reading.model_copy(update={"orders": orders}), columns)
        self._tables[name] = _ReadTable(file, reading, frame, source)
        self.reads.append(name)
        return source


def compile_with_sources(
    script: Script,
    compile_on: Callable[[Script, SourceFiles], Compilation],
    *,
    splits_patterns: bool | None = None,
) -> Compilation:
    """Compiles a script, and names its sources once all are known.

    Args:
        splits_patterns: see `Compilation`. By default the outputs decide. If false, those that need it are refused.
    """
    compilation = compile_on(script, files := SourceFiles(has_patterns=not splits_patterns))
    if not splits_patterns and files.listings and any(is_pattern(file.path) for file in files.files.values()):
        # A pattern stands for any number of files, so no output may depend on their number.
        script = replace(script, answers=compilation.answers)
        doubled = compile_on(script, SourceFiles(copies=2))
        if splits_patterns is False and doubled.problems == compilation.problems:
            compilation = _without_differing_outputs(compilation, doubled)
        elif _plans_of(doubled) != _plans_of(compilation):
            splits_patterns = True
            compilation = compile_on(script, files := SourceFiles(has_patterns=False))
    patterns = [file.path for file in files.files.values() if is_pattern(file.path)]
    notes = (
        f"{location} lists files. The method takes "
        + next(
            (f"all that match {it.name} at the handover." for it in patterns if it.parent == listing.parent),
            "those that are there now.",
        )
        for listing, location in files.listings.items()
    )
    compilation = replace(
        compilation,
        opened_files=frozenset(files.opened),
        table_count=len(files.files),
        splits_patterns=bool(splits_patterns),
    )
    return _with_final_names(
        replace(compilation, assumptions=(*compilation.assumptions, *dict.fromkeys(notes)))
    )


def _plans_of(compilation: Compilation) -> list[object]:
    return [
        compilation.problems,
        *(output.template and output.template.plans for output in compilation.outputs),
    ]


def _without_differing_outputs(compilation: Compilation, doubled: Compilation) -> Compilation:
    """Refuses all outputs of a line that gives other plans for twice the files."""

    def plans_at(location: Location, run: Compilation) -> list[object]:
        return [it.template and it.template.plans for it in run.outputs if it.location == location]

    outputs = [*compilation.outputs]
    for place, output in enumerate(outputs):
        if output.template and plans_at(output.location, compilation) != plans_at(output.location, doubled):
            cause = "It depends on the number of files that match a pattern."
            problem = Problem(output.location, cause, "List the files by name.")
            outputs[place] = replace(output, template=None, problems=(problem,))
    return replace(compilation, outputs=tuple(outputs))


def sources_of(outputs: Iterable[CompiledOutput]) -> set[str]:
    """Those that the compiled ones among the outputs read."""
    return {source for output in outputs if output.template for source in output.template.sources}


def _with_final_names(compilation: Compilation) -> Compilation:
    read = sources_of(compilation.outputs)
    files = {name: file for name, file in compilation.sources.items() if name in read}
    tables = [(file.path, file.reading.part if file.reading else "") for file in files.values()]
    names = dict(zip(files, source_names(tables), strict=True))
    sources = {names[name]: file for name, file in files.items()}
    inputs = {path for file in files.values() if file._prepared for path in file._prepared.inputs}
    unread = [file for name, file in compilation.sources.items() if name not in read and file.path in inputs]
    return with_source_names(replace(compilation, _unread=tuple(unread)), sources, names)


def with_source_names(
    compilation: Compilation, sources: Mapping[str, SourceFile], names: Mapping[str, str]
) -> Compilation:
    """The compilation with these sources, given the new name of each one that its outputs read."""
    outputs = (
        replace(it, template=it.template and it.template.with_sources(names)) for it in compilation.outputs
    )
    paths = [file.path for file in sources.values()]
    sources = {name: _with_distinct_tail(file, paths) for name, file in sources.items()}
    return replace(compilation, sources=sources, outputs=tuple(outputs))


def _with_distinct_tail(file: SourceFile, paths: list[Path]) -> SourceFile:
    """The end of its path must tell the file from its namesakes."""
    tail = distinct_tail(file.path, paths).as_posix()
    return replace(file, reading=file.reading and file.reading.model_copy(update={"file": tail}))

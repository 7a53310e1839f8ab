"""Matches what a real run has shown with the shown results of its method.

One line may show several results, as in a loop. They are paired with the real calls of that line in their order.
"""

from __future__ import annotations

import sys
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import NamedTuple, cast

import pandas as pd

from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.notebook import ShownResult, TablePart, ValuePart, iteration_column
from zkp_nb.proving.evaluation.cells import Cell
from zkp_nb.stories.compiler.compilation import OMITTED_CELL, Compilation, CompiledResult, ShownSite
from zkp_nb.stories.methods.checks.self_check.charts.comparison import (
    ChartTable,
    DrawingFailed,
    Sighting,
    drawn_rows,
)
from zkp_nb.stories.methods.checks.self_check.charts.undescribed import check_table
from zkp_nb.stories.methods.checks.self_check.shown_frames import (
    ShownDifferently,
    displayed_frame,
    most_similar,
    read_items,
    read_parts,
    read_value,
)
from zkp_nb.stories.methods.evaluation.outputs import Evaluation
from zkp_nb.stories.methods.running.runs import Failure
from zkp_nb.stories.methods.running.shown_records import TABLE, RealShowing, ShownRequest, ShownRun
from zkp_nb.verification.output_files.shown import Iteration, order_turns


class _Pair(NamedTuple):
    """One time that a result is shown: the method's values, and what the script has shown."""

    values: Mapping[str, Cell]
    real: RealShowing


class ShownResults:
    """The confirmed results of a method, with the places at which its script shows them.

    Attributes:
        sightings: for the name of a chart, each time that the last compared run has drawn it.
    """

    def __init__(self, method: Method, compilation: Compilation) -> None:
        self.method = method
        self.results = (
            {result.name: result for result in method.notebook.results()} if method.notebook else {}
        )
        compilation = replace(compilation, shown=_with_names_of(self.results, compilation.shown))
        self.compiled = {compiled.result.name: compiled for compiled in compilation.shown}
        self.sites = {compiled.result.name: compiled.site for compiled in compilation.shown}
        self.last_cells = {
            compiled.result.name: (compiled.changed_at or compiled.site.statement).cell
            for compiled in compilation.shown
        }
        self.at_site: dict[ShownSite, list[CompiledResult]] = {}
        self.sightings: dict[str, list[Sighting]] = {}
        for compiled in filter(lambda compiled: not compiled.line, compilation.shown):
            self.at_site.setdefault(compiled.site, []).append(compiled)
        self.by_output: dict[str, list[ShownResult]] = {}
        for result in self.results.values():
            for output in result.outputs if result.name in self.sites else ():
                self.by_output.setdefault(output, []).append(result)
        self.layouts = {table.output: table for file in method.files for table in file.tables}

    def advice_on(self, output: str) -> list[str]:
        """Sentences on what may have made an output differ from a plain run."""
        results = self.by_output.get(output, ())
        return [sentence for result in results for sentence in self.compiled[result.name].advice]

    def is_heading(self, output: str) -> bool:
        """Whether an output only names the iterations that have an input table. No script shows that."""
        results = self.by_output.get(output, ())
        return any(self.compiled[result.name].replacement and output == result.values for result in results)

    def request(self) -> ShownRequest | None:
        """What a run must record."""
        statements = [
            self.sites[result.name].statement for results in self.by_output.values() for result in results
        ]
        if not statements:
            return None
        charts = [it.name for results in self.by_output.values() for it in results if it.kind == "chart"]
        # Any later statement of a cell may still change its charts.
        statements += [
            statements[0]._replace(cell=self.last_cells[name], line=sys.maxsize) for name in charts
        ]
        last = max(statements, key=lambda location: (location.cell, location.line))
        has_files = self.method.outputs.keys() > self.by_output.keys()
        return ShownRequest(last._replace(cell=sys.maxsize) if has_files else last, draws=bool(charts))


class ShownFrames:
    """The frames that one real run gives for the outputs of shown results."""

    def __init__(self, shown: ShownResults, run: ShownRun, evaluation: Evaluation) -> None:
        self._shown = shown
        self._run = run
        self._evaluation = evaluation
        self._failed_drawings: dict[str, Failure] = {}

    def frames_of(self, output: str) -> list[pd.DataFrame]:
        """One for each result that has this output, if its statement has run to its end.

        Raises:
            ShownDifferently: the texts differ.
            ZkpError: as `evaluate`.
        """
        frames = []
        for result in self._shown.by_output[output]:
            if self._run.statements.get(self._shown.sites[result.name].statement, True) is None:
                if self._shown.compiled[result.name].replacement:
                    frames.append(self._input_table(result, output))
                    continue
                pairs = self._pairs_of(result)
                is_values = output == result.values
                try:
                    frames.append(
                        self._values_frame(result, pairs) if is_values else self._table(result, output, pairs)
                    )
                except DrawingFailed as error:
                    self._failed_drawings[output] = Failure(f"draws no chart, as {error}", "accident")
        return frames

    def failure_of(self, output: str) -> Failure | None:
        """Why the line that shows it has failed, if it has."""
        if output in self._failed_drawings:
            return self._failed_drawings[output]
        site = self._shown.sites[self._shown.by_output[output][0].name]
        failure = self._run.statements.get(site.statement)
        is_alone = len(self._shown.at_site.get(site, ())) == 1
        return failure if failure and is_alone and site.location in failure.stack else None

    def _rows_of(self, result: ShownResult) -> list[dict[str, Cell]]:
        if result.values is None:
            return [{}]
        values = self._evaluation.result_of(result.values)
        return [dict(zip(values.columns, row, strict=True)) for row in values.rows]

    def _pairs_of(self, result: ShownResult) -> list[_Pair]:
        site = self._shown.sites[result.name]
        own_compiled = self._shown.compiled[result.name]
        neighbours = [own_compiled] if own_compiled.line else self._shown.at_site[site]
        results = [self._shown.results.get(compiled.result.name, compiled.result) for compiled in neighbours]
        iterations: list[list[Iteration]] = []
        for compiled, other in zip(neighbours, results, strict=True):
            if compiled.is_once:
                iterations.append([()])
            elif other.values is None:
                raise ShownDifferently("its line also shows results that cannot be counted")
            else:
                iterations.append([_iteration_in(row, other) for row in self._rows_of(other)])
        turns = order_turns(results, iterations)
        real = self._run.showings.get(site, [])
        if own_compiled.line:
            real = [RealShowing(TABLE, (), drawing) for drawing in self._run.lines.get(site, ())]
            real = real[own_compiled.line.number :][:1] if own_compiled.is_once else real
        if len(real) != len(turns):
            raise ShownDifferently(
                f"its line shows {len(real)} results in the script, and {len(turns)} in the method"
            )
        rows = self._rows_of(result)
        own = [
            (turn.row, showing)
            for turn, showing in zip(turns, real, strict=True)
            if results[turn.place] is result
        ]
        if len(own) != len(rows):
            raise ShownDifferently("the method shows it another number of times")
        return [_Pair(rows[row], showing) for row, showing in own]

    def _values_frame(self, result: ShownResult, pairs: Sequence[_Pair]) -> pd.DataFrame:
        rows = []
        for values, real in pairs:
            row = {**values}
            if real.drawing and result.parts[1:]:  # Its title has figures.
                if real.drawing.has_failed:
                    raise DrawingFailed(real.drawing.problem)
                title = next(filter(None, real.drawing.titles or ()), "")
                real = real._replace(text=f"{title}\n{TABLE}")
            for part, text in zip(result.parts, read_parts(result, values, real), strict=True):
                if isinstance(part, ValuePart):
                    row[part.column] = read_value(part, text, values[part.column])
            rows.append(row)
        return pd.DataFrame(rows, columns=[*self._evaluation.result_of(result.outputs[0]).columns])

    def _table(self, result: ShownResult, output: str, pairs: Sequence[_Pair]) -> pd.DataFrame:
        parts = {place: part for place, part in enumerate(result.parts) if isinstance(part, TablePart)}
        place = next(place for place, part in parts.items() if part.output == output)
        part = parts[place]
        if result.kind == "chart":
            return self._chart_table(result, part, pairs)
        earlier = sum(other.style not in ("list", "dict") for at, other in parts.items() if at < place)
        counters, labels = self._index_of(result, part)
        frames = []
        for values, real in pairs:
            text = read_parts(result, values, real)[place]
            counts = [*_iteration_in(values, result)]
            if part.style in ("list", "dict"):
                columns = [
                    name for name in self._evaluation.result_of(output).columns if name not in counters
                ]
                frame = read_items(part, text, columns, len(labels))
            else:
                table = real.tables[earlier]
                if self._shown.layouts[output].row_numbers and [*table.index] != [*range(len(table))]:
                    raise ShownDifferently("the script's rows are not numbered from 0")
                frame = displayed_frame(part, table, labels)
                if self._shown.compiled[result.name].omitted:
                    frame = frame.assign(**dict.fromkeys(self._omitted_columns(output), OMITTED_CELL))
                counts.append(len(table))
            frames.append(frame.assign(**dict(zip(counters, counts, strict=False))))
        return self._stacked(output, frames)

    def _omitted_columns(self, output: str) -> list[str]:
        """Returns the names of the columns in which the method has only a mark."""
        table = self._evaluation.result_of(output)
        return [
            name
            for place, name in enumerate(table.columns)
            if all(row[place] == OMITTED_CELL for row in table.rows)
        ]

    def _input_table(self, result: ShownResult, output: str) -> pd.DataFrame:
        """Returns, for each iteration, that table on the input table's line which is most like the method's."""
        replacement = self._shown.compiled[result.name].replacement
        assert replacement
        parts = [part for part in result.parts if isinstance(part, TablePart)]
        part, table = next(
            pair for pair in zip(parts, replacement.tables, strict=True) if pair[0].output == output
        )
        counters, labels = self._index_of(result, part)
        passed = [real for real in self._run.passed.get(table, ()) if len(labels) in (0, real.index.nlevels)]
        candidates = [displayed_frame(part, real, labels) for real in passed]
        if not candidates:
            raise ShownDifferently("the script has no such table")
        own = self._evaluation.result_of(output)
        records = [dict(zip(own.columns, row, strict=True)) for row in own.rows]
        frames = []
        for values in self._rows_of(result):
            iteration = _iteration_in(values, result)
            rows = [record for record in records if _iteration_in(record, result) == iteration]
            frames.append(
                most_similar(candidates, rows).assign(**dict(zip(counters, iteration, strict=True)))
            )
        return self._stacked(output, frames)

    def _index_of(self, result: ShownResult, part: TablePart) -> tuple[list[str], list[str]]:
        """Returns the names of the columns that count a table's iterations and rows, and those of its labels."""
        names = [column.name for column in self._shown.method.outputs[part.output].plan.columns]
        width = len(names) - len(self._shown.layouts[part.output].index)
        counters = names[width : width + len(result.loops) + bool(part.max_rows)]
        return counters, names[width + len(counters) :]

    def _stacked(self, output: str, frames: Sequence[pd.DataFrame]) -> pd.DataFrame:
        frames = [frame for frame in frames if len(frame)]
        if not frames:
            return pd.DataFrame(columns=[*self._evaluation.result_of(output).columns])
        return pd.concat([frame.astype(object) for frame in frames], ignore_index=True).infer_objects()

    def _chart_table(self, result: ShownResult, part: TablePart, pairs: Sequence[_Pair]) -> pd.DataFrame:
        own = self._evaluation.result_of(part.output)
        width = len(own.columns) - len(self._shown.layouts[part.output].index)
        cells = range(self._shown.sites[result.name].statement.cell, self._shown.last_cells[result.name] + 1)
        is_finished = not any(
            failure for place, failure in self._run.statements.items() if place.cell in cells
        )
        is_ordered = len({*own.ranks}) == len(own.rows) and not self._shown.method.rule
        if any(real.drawing and real.drawing.has_tie for _, real in pairs):
            self._evaluation.check_bins(part.output)
        drawn: list[Sequence[Cell]] = []
        sightings = self._shown.sightings[result.name] = []
        for values, real in pairs:
            assert real.drawing
            iteration = _iteration_in(values, result)
            rows = [row for row in own.rows if row[width : width + len(iteration)] == iteration]
            table = ChartTable(own.columns[:width], rows, is_ordered)
            if part.chart:
                compiled = self._shown.compiled[result.name]
                drawn += drawn_rows(
                    part.chart, table, real.drawing, compiled, sightings, is_finished=is_finished
                )
            else:
                check_table(table, real.drawing)
                drawn += rows
        return pd.DataFrame(drawn, columns=[*own.columns], dtype=object).infer_objects()


def _with_names_of(
    results: Mapping[str, ShownResult], shown: Sequence[CompiledResult]
) -> tuple[CompiledResult, ...]:
    """Earlier releases counted fewer calls as results, so the later results of their cells had other numbers."""

    def group_of(result: ShownResult) -> tuple[str, ...]:
        return *result.name.split("_")[:2], result.kind

    names: dict[tuple[str, ...], list[str]] = {}
    for result in results.values():
        names.setdefault(group_of(result), []).append(result.name)
    surplus = Counter(group_of(it.result) for it in shown) - Counter(map(group_of, results.values()))
    renamed = []
    for compiled in shown:
        group = group_of(compiled.result)
        is_new = compiled.is_new and surplus[group] > 0
        surplus[group] -= is_new
        name = names[group].pop(0) if names.get(group) and not is_new else ""
        renamed.append(replace(compiled, result=compiled.result.model_copy(update={"name": name})))
    return tuple(renamed)


def _iteration_in(values: Mapping[str, Cell], result: ShownResult) -> Iteration:
    return tuple(cast(int, values[iteration_column(depth)]) for depth in range(len(result.loops)))

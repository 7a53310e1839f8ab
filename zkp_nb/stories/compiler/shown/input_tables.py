"""Shows the last provable table of aggregates in the place of a result that is made from it, and is lost.

    def draw(rows):
        bill = rows.groupby(["team", "sex"], as_index=False).pay.agg(["sum", "max"])
        px.treemap(bill, path=["team", "sex"], values="sum").show()     # readers get these three columns

Such an *input table* is found by walking back along the steps of `prepared.derivations`. The marks then check that a
plain run has that table too, and that the notebook shows the lost result (`methods.marks.input_tables`).
"""

from __future__ import annotations

import re
from collections.abc import Hashable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import Final, NamedTuple, cast

from zkp_nb.formats.methods.notebook import ShownResult
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.index import Index
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.relations.correlation import parameters_in
from zkp_nb.frontends.symbolic import Unknown
from zkp_nb.stories.compiler.allowance import TooSlow
from zkp_nb.stories.compiler.charts.canvas import Plot
from zkp_nb.stories.compiler.compilation import (
    ChartInput,
    CompiledResult,
    InputTable,
    Problem,
    Replacement,
    ShownSite,
)
from zkp_nb.stories.compiler.libraries.library_calls import LibraryError
from zkp_nb.stories.compiler.outputs import draft_table
from zkp_nb.stories.compiler.prepared.derivations import Derivations, Operand, Step
from zkp_nb.stories.compiler.prepared.unknown_parts import Reach, reach_of
from zkp_nb.stories.compiler.result_names import next_name
from zkp_nb.stories.compiler.session import current
from zkp_nb.stories.compiler.shown.chart_columns import drawn_columns
from zkp_nb.stories.compiler.shown.drafts import compile_in_place_of
from zkp_nb.stories.compiler.shown.log import LOG, Formatted, Piece, Shown, Tabulated, TracedCall
from zkp_nb.stories.compiler.shown.tables import DEFAULTS, WHOLE, as_table, tabulate
from zkp_nb.util.reasons import as_reason

_MAX_TABLES: Final = 3
"""Of one result. One that combines more is no view of any of them."""

_MAKES_OTHER_FIGURES: Final = re.compile(r"(scipy|sklearn|statsmodels|(numpy\.)?random)\b")
_DRAWS_NOTHING: Final = re.compile(
    r"(IPython|logging|loguru|structlog|warnings|pprint|rich|tabulate|tqdm|sys|numpy|pandas|polars|duckdb)\b"
)


class _Input(NamedTuple):
    """A provable table, and the steps that get it on the way to a lost result."""

    frame: DataFrame
    operand: Operand
    consumers: list[Step]


def show_input_tables() -> None:
    """Puts the input tables among the results of a run that has ended."""
    session = current()
    log = LOG.get()
    shown: set[Hashable] = set()
    repeats = []
    for place, call in log.traced_calls.items():
        compiled = log.results[place]
        is_hidden = compiled.site.kind == "chart" and not _has_picture(compiled.site)
        if is_hidden or compiled.line or compiled.file:
            continue
        with suppress(TooSlow):
            replaced = session.allowance.run(partial(_replaced, compiled, call))
            if replaced is None:
                continue
            log.results[place], key = replaced
            if (compiled.site.statement.cell, key) in shown:
                repeats.append(place)
            shown.add((compiled.site.statement.cell, key))
    # The results of one line are compared with a plain run by their number, unless all are lost.
    compared = {compiled.site for compiled in log.results if compiled.outputs and not compiled.replacement}
    for place in reversed(repeats):
        if log.results[place].site not in compared:
            del log.results[place]
    log.traced_calls.clear()
    with suppress(TooSlow):
        session.allowance.run(_add_unknown_pictures)


def _has_picture(site: ShownSite) -> bool:
    return site.statement.cell in current().script.shown.drawn_cells


def _add_unknown_pictures() -> None:
    """Adds a result for each picture that an unknown library draws, in a cell without any known chart."""
    log = LOG.get()
    by_cell: dict[int, list[tuple[Step, int]]] = {}
    for step, failures in log.unknown_calls:
        if _may_draw(step):
            by_cell.setdefault(step.statement.cell, []).append((step, failures))
    log.unknown_calls.clear()
    for cell, calls in by_cell.items():
        results = [compiled for compiled in log.results if compiled.site.statement.cell == cell]
        if any(compiled.replacement or compiled.site.kind == "chart" for compiled in results):
            continue
        first, failures = calls[0]
        assert first.function is not None
        site = ShownSite(first.statement, first.location, "chart")
        # The picture may be the value of the cell, which is lost then.
        gap = next(
            (compiled for compiled in results if compiled.problems and compiled.site.kind == "value"), None
        )
        name = gap.result.name if gap else next_name(site, log.names.copy())
        lost = CompiledResult(
            ShownResult(name=name, kind="chart", status="unconfirmed"),
            site,
            is_once=True,
            problems=_problems_of(first.function),
            is_new=True,
        )
        call = TracedCall(Shown(next(log.numbers), site, (), None), [step for step, _ in calls], failures)
        if not (replaced := _replaced(lost, call, is_seen=False)):
            continue
        if gap:
            log.results[log.results.index(gap)] = replaced[0]
        else:
            log.results.insert(sum(other.site.statement.cell <= cell for other in log.results), replaced[0])


def _may_draw(step: Step) -> bool:
    assert step.function is not None
    library = _library_of(_problems_of(step.function)[0])
    return bool(step.function.name and library) and not _DRAWS_NOTHING.match(library)


def _problems_of(unknown: Unknown) -> tuple[Problem, ...]:
    session = current()
    return session.causes[session.reason(unknown.reason)]


def _library_of(problem: Problem) -> str:
    return problem.subject or as_reason(problem.cause).subject


def _replaced(
    compiled: CompiledResult, call: TracedCall, *, is_seen: bool = True
) -> tuple[CompiledResult, Hashable] | None:
    """Returns the result that shows the input tables of a lost one, and what identifies them. Otherwise None."""
    problems = compiled.problems or _problems_in(compiled, call.shown)
    if not problems or any(_MAKES_OTHER_FIGURES.match(_library_of(problem)) for problem in problems):
        return None
    try:
        inputs = _last_provable_tables(call.steps)
        if not 0 < len(inputs) <= _MAX_TABLES:
            return None
        is_chart = compiled.site.kind == "chart"
        tables, pieces, certainties = zip(
            *(_laid_out(table, is_chart=is_chart) for table in inputs), strict=True
        )
    except Exception, LibraryError:  # noqa: BLE001 - stand-ins raise whatever Python does for an unknown value.
        return None
    frames = [piece.frame for piece in pieces]
    is_repeated = any(map(_differs_by_iteration, frames))
    heading = _heading_of(call) if is_repeated else []
    if is_repeated and not heading:
        return None
    result = compile_in_place_of(compiled, call, [*heading, *pieces], is_repeated=is_repeated)
    if result.problems or _problems_in(result, None):
        return None
    is_whole = len(inputs) == 1 and certainties[0]
    replacement = Replacement(problems, tables, is_whole, is_seen)
    chart_input = _chart_input(inputs[0], tables[0], is_whole) if is_chart and len(inputs) == 1 else None
    result = replace(result, replacement=replacement, chart_input=chart_input)
    return result, tuple(map(_identity_of, frames))


def _chart_input(source: _Input, table: InputTable, is_whole: bool) -> ChartInput:
    functions = (step.function.name for step in source.consumers if step.function is not None)
    levels = [level.name for level in source.frame.levels if level.name is not None]
    labels = list(source.frame.columns)
    columns = (*levels, *(labels[place] for place in table.columns))
    return ChartInput(next(functions, ""), columns, is_whole)


def _problems_in(compiled: CompiledResult, shown: Shown | None) -> tuple[Problem, ...]:
    """Returns why the frames of a result have no proof, or only repeat the values of a plain run."""
    for path in compiled.outputs:
        frame, location, _ = LOG.get().frames[path]
        if isinstance(frame, Unknown):
            return _problems_of(frame)
        if not _reach(frame).is_known:
            return draft_table([(True, frame)], location, ()).problems
    if shown and _derivations().cut_aggregates:
        frames = [piece.frame for piece in shown.pieces if isinstance(piece, Tabulated)]
        if shown.layer and isinstance(shown.layer.plot, Plot):
            frames.append(shown.layer.plot.frame)
        return tuple(problem for frame in frames for problem in _problems_of_cuts(frame))
    return ()


def _problems_of_cuts(frame: DataFrame) -> Iterator[Problem]:
    """Yields why aggregates were cut, if a frame only repeats their prepared values, which are never published."""
    sources = reach_of(frame.rows, [frame.cols[place] for place in _figure_places(frame)]).sources
    for source, (rows, reason) in _derivations().cut_aggregates.items():
        if source in sources and rows is frame.rows.members.lineage[-1]:
            step = current().files.step_of(source)
            assert step
            yield from current().causes.get(reason) or [
                Problem(step.statement, "This step cannot be compiled.")
            ]


def _derivations() -> Derivations:
    derivations = current().derivations
    assert derivations
    return derivations


def _reach(table: Table) -> Reach:
    return reach_of(table.rows, [*table.cols, *(level.col for level in table.levels if _is_label(table))])


def _last_provable_tables(steps: Sequence[Step]) -> list[_Input]:
    """Returns the tables at which each way back from some steps first meets a proof, with labels and figures."""
    inputs: dict[Hashable, _Input] = {}
    pending = [(step, True) for step in reversed(steps)]
    seen = set(pending)
    consumers_by_key: dict[Hashable, list[Step]] = {}
    while pending:
        step, carries_figures = pending.pop()
        for operand in () if step.has_rows else step.operands:
            value = operand.table.copy() if operand.table else None
            frame = _provable_frame(value)
            has_figures = frame is None or (bool(_figure_places(frame)) and not isinstance(value, Index))
            if frame is not None and has_figures and _has_labels(value, frame):
                key = _identity_of(frame)
                consumers = consumers_by_key.setdefault(key, [])
                consumers.append(step)
                if carries_figures:
                    inputs.setdefault(key, _Input(frame, operand, consumers))
            elif operand.step and (earlier := (operand.step, carries_figures and has_figures)) not in seen:
                seen.add(earlier)
                pending.append(earlier)
    # A divisor such as `counts.sum(axis=1)` adds nothing to `counts`.
    return [table for key, table in inputs.items() if not _is_made_from(table.operand, inputs.keys() - {key})]


def _provable_frame(value: object) -> DataFrame | None:
    table = None if value is None else as_table(value)
    if table is None or not table.cols or table.group_scope:
        return None
    frame = cast(DataFrame, table.to_frame() if table.ndim == 1 else table)
    reach = _reach(frame)
    return frame if reach.is_known and reach.sources.isdisjoint(_derivations().cut_aggregates) else None


def _is_made_from(operand: Operand, keys: set[Hashable]) -> bool:
    """Whether one of the tables with these identities is behind an operand."""
    pending = [operand.step] if keys else []
    seen = set(pending)
    while pending:
        step = pending.pop()
        for earlier in step.operands if step else ():
            frame = _provable_frame(earlier.table.copy() if earlier.table else None)
            if frame is not None and _identity_of(frame) in keys:
                return True
            if earlier.step not in seen:
                seen.add(earlier.step)
                pending.append(earlier.step)
    return False


def _identity_of(frame: DataFrame) -> Hashable:
    cols = [*frame.cols, *(level.col for level in frame.levels)]
    return frame.rows.members, tuple(col.expr for col in cols)


def _is_label(table: Table) -> bool:
    """Whether its index is more than the numbers of its rows."""
    return any(level.name is not None or level.col.kind != "int" for level in table.levels)


def _figure_places(frame: DataFrame) -> list[int]:
    """Returns the positions of the columns that hold numbers, other than the keys of its groups."""
    is_figure = (col.kind in ("int", "float") and col.expr not in frame.rows.key for col in frame.cols)
    return [place for place, flag in enumerate(is_figure) if flag]


def _has_labels(value: object, frame: DataFrame) -> bool:
    if isinstance(value, Table) and (value.by_position or value.container):
        return False
    return _is_label(frame) or len(_figure_places(frame)) < len(frame.cols)


def _laid_out(table: _Input, *, is_chart: bool) -> tuple[InputTable, Tabulated, bool]:
    """Returns where a run has the table, what readers get of it, and whether a chart is known to draw all of that."""
    frame = table.frame
    places = list(range(len(frame.cols)))
    is_whole = False
    if is_chart:
        places, is_whole = drawn_columns(frame, _figure_places(frame), table.consumers)
    shown = frame.but(columns=frame.columns[places], cols=[frame.cols[place] for place in places])
    piece = tabulate(shown, {**DEFAULTS, **WHOLE, "index": _is_label(frame)})
    consumer = table.consumers[0]
    figures = tuple(_figure_places(shown))
    return (
        InputTable(consumer.statement, consumer.location, len(frame.cols), tuple(places), figures),
        piece,
        is_whole,
    )


def _differs_by_iteration(frame: DataFrame) -> bool:
    exprs = [col.expr for col in frame.cols]
    return bool(parameters_in(current().control.parameters, exprs, frame.rows))


def _heading_of(call: TracedCall) -> list[Piece]:
    """Returns a line that tells the iterations of the loops around a call apart, or none if one has no key."""
    if not call.loops or not all(around.loop.labels for around in call.loops):
        return []
    return [*_with_commas([Formatted(col) for around in call.loops for col in around.loop.labels]), "\n"]


def _with_commas(fields: Sequence[Formatted]) -> Iterator[Piece]:
    for number, field in enumerate(fields):
        if number:
            yield ", "
        yield field

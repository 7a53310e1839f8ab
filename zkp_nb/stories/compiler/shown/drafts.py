"""Turns what a statement has shown into results, and into the frames of their outputs.

The session's list `shown` is part of the script's state. So branches have put choices into it, and each loop over the
data one `Many`, exactly as if the script had appended to a list.
"""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from typing import Final, NamedTuple

from pydantic import ValidationError

from zkp_nb.formats.methods.notebook import IS_SHOWN, Part, ShownResult, ValuePart, iteration_column
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.table import Level
from zkp_nb.frontends.symbolic import CONTEXT, Unknown
from zkp_nb.stories.compiler.charts.arguments import keeps_looks
from zkp_nb.stories.compiler.charts.description import chart_pieces
from zkp_nb.stories.compiler.charts.styling import styling_of
from zkp_nb.stories.compiler.compilation import CompiledResult, Problem, ShownSite
from zkp_nb.stories.compiler.control_flow import flow
from zkp_nb.stories.compiler.control_flow.guards import Guard, any_of, both, column_of, without_failures
from zkp_nb.stories.compiler.control_flow.merging import merge
from zkp_nb.stories.compiler.file_access.layouts import Layout
from zkp_nb.stories.compiler.libraries.library_calls import in_library
from zkp_nb.stories.compiler.objects.records import (
    add_parameter,
    bind,
    holds_in_some_iteration,
    live_options,
    stack_records,
    tables_of_list,
)
from zkp_nb.stories.compiler.objects.values import ABSENT, Gap, Many
from zkp_nb.stories.compiler.outputs import draft_table
from zkp_nb.stories.compiler.result_names import next_name
from zkp_nb.stories.compiler.session import current
from zkp_nb.stories.compiler.shown.columns import without_unknown_columns
from zkp_nb.stories.compiler.shown.lines import without_unknown_lines
from zkp_nb.stories.compiler.shown.log import (
    LOG,
    Formatted,
    Iterations,
    Piece,
    Shown,
    ShownFrame,
    Tabulated,
    TracedCall,
)
from zkp_nb.stories.compiler.shown.pieces import attempt
from zkp_nb.stories.compiler.shown.tables import shown_rows

FOLDER: Final = "shown"


class _Placed(NamedTuple):
    """A call, with the loops around it and the branch that it is in."""

    shown: Shown
    loops: tuple[Iterations, ...]
    guard: Guard

    def entries(self, item: object) -> list[object]:
        """A list that has the item once for each time that the call is made."""
        entries = [merge(self.guard, item, ABSENT)]
        for around in reversed(self.loops):
            entries = [merge(around.guard, Many(around.loop, entries), ABSENT)]
        return entries


def finish_statement() -> None:
    """Moves what the running statement has shown on the current path into the log."""
    session = current()
    log = LOG.get()
    placed = [*_place(session.shown, ()), *(_Placed(shown, (), False) for shown in log.uncounted.values())]
    session.shown.clear()
    log.uncounted.clear()
    placed.sort(key=lambda call: call.shown.number)
    is_reached = without_failures(flow.current_guard())
    for call in placed:
        is_line = bool(call.shown.layer and call.shown.layer.line)
        name = next_name(call.shown.site, log.names, is_reference_line=is_line)
        compile_call = partial(_compile, call, name, is_reached)
        if call.shown.layer:
            log.charts[len(log.results)] = call.shown.layer, compile_call
            call.shown.layer.is_changed = False
        if step := call.shown.step:
            failures = len(session.control.failures)
            log.traced_calls[len(log.results)] = TracedCall(
                call.shown, [step], failures, call.loops, call.guard
            )
        log.results.append(compile_call())


def update_charts() -> None:
    """Compiles the earlier charts again whose axes the running statement has changed, as by setting a title."""
    log = LOG.get()
    changed = {place: chart for place, chart in log.charts.items() if chart[0].is_changed}
    for place, (layer, compile_call) in changed.items():
        log.results[place] = replace(compile_call(), changed_at=log.statement)
        layer.is_changed = False


def _place(entries: Sequence[object], loops: tuple[Iterations, ...]) -> Iterator[_Placed]:
    log = LOG.get()
    for guard, option in _options_in(entries):
        if isinstance(option, Many):
            yield from _place(option.entries, (*loops, _number_iterations(guard, option)))
        elif isinstance(option, Shown):
            yield _Placed(option, loops, guard)
        else:
            unknown = option.unknown if isinstance(option, Gap) else option
            assert isinstance(unknown, Unknown)
            site = ShownSite(log.statement, log.statement, "text")
            yield _Placed(Shown(next(log.numbers), site, [unknown], None), (), False)


def _options_in(entries: Sequence[object]) -> Iterator[tuple[Guard, object]]:
    for entry in entries:
        for guard, option in live_options(entry):
            if option is not ABSENT and (reached := without_failures(guard)) is not False:
                yield reached, option


def _number_iterations(guard: Guard, many: Many) -> Iterations:
    """Only iterations that show something count. A gap in the numbers would tell of a suppressed group."""
    is_shown = c.guarded(bind, many.loop, column_of(_shows_anything(many.entries)))
    loop = many.loop.over(many.loop.rows.filter(is_shown.expr))
    counter = add_parameter(loop, Col(loop.rows.position(), "int", nullable=False))
    return Iterations(next(LOG.get().loop_numbers), guard, loop, counter)


def _shows_anything(entries: Sequence[object]) -> Guard:
    guards = []
    for guard, option in _options_in(entries):
        if isinstance(option, Many):
            guard = both(guard, holds_in_some_iteration(option.loop, _shows_anything(option.entries)))
        guards.append(guard)
    return any_of(guards)


def _compile(call: _Placed, name: str, is_reached: Guard) -> CompiledResult:
    session = current()
    shown = call.shown
    if shown.layer:
        shown = replace(shown, pieces=attempt(partial(chart_pieces, shown.layer)))
        call = call._replace(shown=shown)
    is_once = call.guard is True and is_reached is True and not call.loops
    file = shown.file.name if shown.file else ""
    result = ShownResult(name=name, kind=shown.site.kind, status="unconfirmed", file=file)
    advice = tuple(dict.fromkeys(CONTEXT.get().advice))
    compiled = CompiledResult(
        result, shown.site, is_once, file=shown.file, is_new=shown.is_new, advice=advice
    )
    if shown.layer:
        compiled = replace(
            compiled,
            is_new=shown.layer.is_new,
            advice=(*shown.layer.ignored, *advice),
            has_unknown_style=bool(shown.layer.ignored),
            is_relabelled=shown.layer.is_relabelled,
            styling=styling_of(shown.layer) if keeps_looks() else None,
            line=shown.layer.line,
        )
    tables = (piece for piece in shown.pieces if isinstance(piece, Tabulated))
    compiled = replace(compiled, dropped_parts=tuple(name for it in tables for name in it.dropped_parts))
    if shown.site.kind in ("text", "value"):
        pieces, omitted = without_unknown_lines(shown.pieces, partial(_problems_of, call))
        if session.cutter and not (omitted or shown.file):
            pieces, omitted = without_unknown_columns(pieces, shown.site.location)
        shown = replace(shown, pieces=pieces)
        call = call._replace(shown=shown)
        compiled = replace(compiled, omitted=omitted)
    unknowns = [piece for piece in shown.pieces if isinstance(piece, Unknown)]
    try:
        if not unknowns:
            return _with_outputs(compiled, call, is_reached)
    except ValidationError:
        unknowns = [
            session.unknown("Its text is too long, or its loops are nested too deeply.", "Show a table.")
        ]
    problems = session.causes[session.joint_reason(unknowns)]
    has_figures = any(isinstance(piece, Formatted | Tabulated) for piece in shown.pieces)
    shows_only_time = not has_figures and all(problem.code == "clock" for problem in problems)
    return replace(compiled, problems=problems, shows_only_time=shows_only_time and not shown.file)


def compile_in_place_of(
    lost: CompiledResult, call: TracedCall, pieces: Sequence[Piece], *, is_repeated: bool
) -> CompiledResult:
    """Compiles other pieces under the name of an earlier result. They are shown once, or else in its loops."""
    shown = Shown(call.shown.number, lost.site, pieces, None, is_new=lost.is_new)
    placed = _Placed(shown, call.loops, call.guard) if is_repeated else _Placed(shown, (), True)
    compiled = _compile(placed, lost.result.name, True)
    frames = LOG.get().frames
    for path in compiled.outputs:
        frames[path] = frames[path]._replace(failures=call.failures)
    # A plain run shows the lost result as often as before, which decides how the others of its line are compared.
    return replace(compiled, is_once=lost.is_once)


def _problems_of(call: _Placed, fields: Sequence[Formatted]) -> Sequence[Problem]:
    frame = in_library("Showing this value", lambda: _values_frame(call, fields)[0], is_text=True)
    return draft_table([(True, frame)], call.shown.site.location, ()).problems


def _with_outputs(compiled: CompiledResult, call: _Placed, is_reached: Guard) -> CompiledResult:
    session = current()
    name = compiled.result.name
    pieces = call.shown.pieces
    fields = [piece for piece in pieces if isinstance(piece, Formatted)]
    has_values = bool(fields) or not compiled.is_once
    builders: dict[str, Callable[[], tuple[DataFrame, bool]]] = {}
    if has_values:
        builders[name] = partial(_values_frame, call, fields)
    parts: list[Part] = []
    columns = iter(_value_names(len(fields)))
    for piece in pieces:
        if isinstance(piece, Formatted):
            parts.append(ValuePart(column=next(columns), spec=piece.spec, is_quoted=piece.is_quoted))
        elif isinstance(piece, Tabulated):
            output = f"{name}_table_{len(builders)}" if builders else name
            builders[output] = partial(_table_frame, call, piece)
            parts.append(piece.part.model_copy(update={"output": output}))
        elif parts and isinstance(parts[-1], str):
            parts[-1] += str(piece)
        elif piece:
            parts.append(str(piece))
    result = ShownResult(
        name=name,
        kind=compiled.result.kind,
        status="confirmed" if builders else "constant",
        file=compiled.result.file,
        parts=tuple(parts),
        values=name if has_values else None,
        loops=tuple(around.number for around in call.loops),
        is_markdown=call.shown.is_markdown,
    )
    # Runs are compared by these paths. If the text depends on the categories, another run has no such output.
    digest = hashlib.sha256(repr((compiled.site, result)).encode(errors="replace")).hexdigest()
    folder = session.script.folder.resolve() / FOLDER
    paths = [folder / digest / f"{output}.csv" for output in builders]
    for path, build in zip(paths, builders.values(), strict=True):
        built = in_library("Showing this value", build, is_text=True)
        frame = built if isinstance(built, Unknown) else built[0].kept(column_of(is_reached))
        is_numbered = not isinstance(built, Unknown) and built[1]
        LOG.get().frames[path] = ShownFrame(frame, compiled.site.location, len(session.control.failures))
        session.disk.layouts[path] = Layout(
            "csv", file=folder / path.name, is_numbered=is_numbered, is_optional=True
        )
    return replace(compiled, result=result, outputs=tuple(paths))


def _value_names(count: int) -> list[str]:
    return ["value"] if count == 1 else [f"value {number + 1}" for number in range(count)]


def _values_frame(call: _Placed, fields: Sequence[Formatted]) -> tuple[DataFrame, bool]:
    named = {iteration_column(depth): around.counter for depth, around in enumerate(call.loops)}
    named |= zip(_value_names(len(fields)), (field.col for field in fields), strict=True)
    named = named or {IS_SHOWN: c.constant(True)}
    rows, cols = stack_records(call.entries(call.shown), lambda _: [*named.values()], [*named])
    return DataFrame(rows, None, named, cols), False


def _table_frame(call: _Placed, table: Tabulated) -> tuple[DataFrame, bool]:
    frame, labels, is_numbered = shown_rows(table)
    levels = [Level(iteration_column(depth), around.counter) for depth, around in enumerate(call.loops)]
    levels += labels
    frame = frame.but(levels=levels) if levels else frame.renumbered()
    (stacked,) = tables_of_list(call.entries(frame))
    assert isinstance(stacked, DataFrame)
    return stacked, is_numbered

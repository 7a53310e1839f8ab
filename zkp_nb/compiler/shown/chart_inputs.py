"""Shows the table of aggregates that an unsupported chart starts from, in the place of that chart.

    bill = staff.groupby(["team", "sex"], as_index=False).pay.agg(["sum", "max"])
    px.treemap(bill, path=["team", "sex"], values="sum")        # readers get these three columns

The compiler notes each such table that an unknown function gets, in the cells whose saved output has a picture. At the
end of the run it is known which of those cells have no supported chart.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import Final

from zkp_nb.compiler.compilation import ChartInput, CompiledResult, ShownSite
from zkp_nb.compiler.control_flow import flow
from zkp_nb.compiler.control_flow.guards import without_failures
from zkp_nb.compiler.objects.values import Foreign, is_constant, parts_of
from zkp_nb.compiler.prepared.aggregates import is_aggregate
from zkp_nb.compiler.result_names import next_name
from zkp_nb.compiler.session import current
from zkp_nb.compiler.shown.drafts import compile_once
from zkp_nb.compiler.shown.log import LOG, NotedTable, Shown, Tabulated
from zkp_nb.compiler.shown.pieces import attempt
from zkp_nb.compiler.shown.tables import WHOLE, tabulate
from zkp_nb.compiler.source.script import Location
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.util.reasons import as_reason

_DRAWS_NOTHING: Final = re.compile(
    r"(IPython|logging|loguru|structlog|warnings|pprint|rich|tabulate|tqdm|sys"
    r"|scipy|sklearn|statsmodels|numpy|pandas|polars|duckdb)\b"
)
_MAY_DRAW_LESS: Final = re.compile(
    r"(?i)range|lim\b|domain|maxdepth|filter|view|transform|aggregate|visible|\bfor\b"
)
"""With such a word, a chart may hide rows or add them up, or get the names of its columns from a variable."""

_FIELD: Final = re.compile(r"@\{([^{}]+)\}|@(\w+)|^(?:\w+\()?([^():]+)\)?(?::[A-Z])?$")
"""A column in a tooltip, or in a shorthand such as `sum(pay):Q`."""


def note_chart_input(function: object, args: Sequence[object], options: Mapping[str, object]) -> None:
    """Notes the table of a call, if that may start an unsupported chart."""
    session = current()
    log = LOG.get()
    if not isinstance(function, Foreign) or log.statement.cell not in session.script.shown.drawn_cells:
        return
    given = [*args, *options.values()]
    tables = [value for value in given if isinstance(value, Table)]
    if len(tables) != 1 or tables[0].by_position or not is_aggregate(tables[0]):
        return
    location = session.location()
    runs_once = without_failures(flow.current_guard()) is True
    runs_once &= not any(join.is_barrier for join in session.control.stack)
    if not runs_once or location.cell != log.statement.cell or _draws_nothing(function):
        return
    others = [value for value in given if value is not tables[0]]
    described: list[ChartInput] = []

    def tabulated() -> list[Tabulated]:
        frame = tables[0].to_frame() if tables[0].ndim == 1 else tables[0]
        frame = frame.reset_index(drop=all(level.name is None for level in frame.levels))
        columns, is_certain = _used_columns(list(frame.columns), others, location)
        described.append(ChartInput(function.name, tuple(columns), is_certain and function.is_display))
        return [tabulate(frame[columns], {**WHOLE, "index": False})]

    (piece,) = attempt(tabulated)
    if isinstance(piece, Tabulated):
        site = ShownSite(log.statement, location, "value", is_chart_input=True)
        shown = Shown(next(log.numbers), site, [piece], None, is_new=True)
        log.chart_inputs.append(NotedTable(shown, described[0], len(session.control.failures)))


def show_chart_inputs() -> None:
    """Puts the noted tables among the results of a run that has ended, where no supported chart shows them."""
    log = LOG.get()
    drawn = [compiled for compiled in log.results if compiled.site.kind == "chart" and not compiled.line]
    for noted in log.chart_inputs:
        statement = noted.shown.site.statement
        charts = [chart for chart in drawn if chart.site.statement.cell == statement.cell]
        gaps = [chart for chart in charts if chart.problems and chart in log.results]
        own_gaps = [chart for chart in gaps if chart.site.statement == statement]
        if charts and not own_gaps and len(gaps) < len(charts):
            continue
        # A chart of a later statement may be drawn from another table.
        is_certain = noted.input.is_certain and (bool(own_gaps) or not charts)
        compile_as = partial(compile_once, noted.shown, noted.failures)
        gap = next(iter(own_gaps or gaps), None)
        compiled = compile_as(gap.result.name if gap else next_name(noted.shown.site, log.names))
        compiled = replace(compiled, chart_input=noted.input._replace(is_certain=is_certain))
        if compiled.problems:
            continue
        if gap:
            log.results[log.results.index(gap)] = compiled
        else:
            log.results.insert(_place_after(statement, log.results), compiled)
    log.chart_inputs.clear()


def _place_after(statement: Location, results: Sequence[CompiledResult]) -> int:
    return sum(compiled.site.statement.cell <= statement.cell for compiled in results)


def _draws_nothing(function: Foreign) -> bool:
    session = current()
    problem = session.causes[session.reason(function.reason)][0]
    library = problem.subject or as_reason(problem.cause).subject
    return not (function.name and library) or bool(_DRAWS_NOTHING.match(library))


def _used_columns(
    labels: Sequence[object], arguments: Sequence[object], location: Location
) -> tuple[list[object], bool]:
    """Returns the columns that the call or the rest of its cell names, or else all, and whether that is certain."""
    text = next(text for text in current().code.texts.values() if text.name == location.file)
    later = [
        node
        for node in ast.parse(text.code).body
        if (end := text.location(node.end_lineno or node.lineno)).cell == location.cell
        and end.line >= location.line
    ]
    in_call = [part for part in parts_of(arguments) if isinstance(part, str)]
    names_columns = not set(in_call).isdisjoint(labels)
    strings = in_call if names_columns else list(_strings_after(later, location))
    named = set(strings)
    named.update(name for string in strings for match in _FIELD.findall(string) for name in match)
    columns: list[object] = [label for label in labels if label in named]
    # A lone column is an axis. The figures against it are then named by a variable, as they may be in a loop.
    has_loop = any(isinstance(part, ast.For | ast.comprehension) for node in later for part in ast.walk(node))
    if not names_columns and (has_loop or len(columns) < 2):
        return list(labels), False
    is_added_up = any(re.fullmatch(r"\w+\(.*\)(:[A-Z])?", string) for string in strings)
    may_draw_less = is_added_up or any(_MAY_DRAW_LESS.search(ast.unparse(node)) for node in later)
    return columns or list(labels), bool(columns) and is_constant(arguments) and not may_draw_less


def _strings_after(statements: Sequence[ast.stmt], location: Location) -> Iterator[str]:
    for statement in statements:
        for node in ast.walk(statement):
            if isinstance(node, ast.Constant) and isinstance(node.value, str):
                yield node.value

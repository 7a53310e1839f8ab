"""Lists what a method's notebook shows, for the person who approves it."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Final

from zkp_nb.formats.methods.charts import Chart
from zkp_nb.formats.methods.notebook import Notebook, Part, ShownResult, TablePart, ValuePart
from zkp_nb.formats.plan.expression_text import identifier
from zkp_nb.util.text import printable

SHOWN_HEADING: Final = "Shown results. Text in quotes is the author's, and is not proven:"
_ASKED_HEADING: Final = "Shown results. Text in quotes is the asker's, and is not proven:"
_WITHHELD_HEADING: Final = "Withheld results, which readers do not get:"
_UNCONFIRMED_HEADING: Final = "Results that cannot be confirmed, which readers do not get:"
LEFT_OUT_HEADINGS: Final = frozenset({_WITHHELD_HEADING, _UNCONFIRMED_HEADING})

_TICKS: Final = re.compile("[✓✔✅☑⍻🗸🗹🮱]\ufe0f?")
_VERBS: Final = {"value": "shows", "text": "prints", "chart": "plots", "file": "writes"}
_CHARTS: Final = {
    "area": "an area chart",
    "box": "a box plot",
    "heatmap": "a heat map",
    "histogram": "a histogram",
    "rule": "a reference line",
}


def without_ticks(text: str) -> str:
    """Spells out each tick, which is our mark for what is confirmed."""
    return _TICKS.sub("(tick)", text)


def notebook_sections(
    notebook: Notebook, *, with_sources: bool, is_asked: bool = False
) -> Iterator[tuple[str, list[str]]]:
    """Yields headings with their lines. The results that are left out come last, where they stay on the screen."""
    results = [*notebook.results()]
    shown = _ASKED_HEADING if is_asked else SHOWN_HEADING
    sections = {
        "The author's text, which every reader gets:": [*_source_lines(notebook, with_sources)],
        shown: [result_line(result) for result in results if result.parts or result.outputs],
        _WITHHELD_HEADING: [_reason_line(result) for result in results if result.status == "withheld"],
        _UNCONFIRMED_HEADING: [_reason_line(result) for result in results if result.status == "unconfirmed"],
    }
    yield from ((heading, lines) for heading, lines in sections.items() if lines)


def _source_lines(notebook: Notebook, with_sources: bool) -> Iterator[str]:
    cells = [cell for cell in notebook.cells if cell.source]
    kinds = {cell.kind for cell in cells}
    if notebook._has_unproven_content:
        kept = sum(cell.kept is not None for cell in notebook.cells)
        yield f"Pictures: {len(notebook.pictures)}. Cells whose output is kept without a proof: {kept}"
    if with_sources:
        yield from (f"{cell.kind.title()}: {_quote(cell.source)}" for cell in cells)
    elif kinds:
        code = " and the code" if "code" in kinds else ", but not the code"
        included = f"The Markdown cells{code}" if "markdown" in kinds else "The code"
        yield f"{included}. To read that text, run: zkp method show --steps FILE"


def result_line(result: ShownResult) -> str:
    """The fixed text of a result, with the names of its values and tables in their places."""
    parts = [_part_words(part, result) for part in result.parts if part != "\n"] or ["an empty line"]
    file = f" to {_quote(result.file)}" if result.file else ""
    loop = ", once for each iteration of its loop" if result.loops else ""
    return f"{result.name} {_VERBS[result.kind]} {' '.join(parts)}{file}{loop}"


def _part_words(part: Part, result: ShownResult) -> str:
    if isinstance(part, TablePart):
        styles = {identifier(column): style for column, style in part.formats.items()}
        if part.float_format:
            styles["other floats"] = part.float_format
        formats = ", ".join(
            f"{column} as {_quote(f'{style.prefix}{{:{style.spec}}}{style.suffix}')}"
            for column, style in styles.items()
        )
        return without_ticks(
            f"the table {identifier(part.output)}" + (f" (with {formats})" if formats else "")
        ) + (_chart_words(part.chart) if part.chart else "")
    if isinstance(part, ValuePart):
        output = "" if result.values == result.name else f"{identifier(result.values or '')}."
        spec = f":{part.spec}" if part.spec else ""
        return without_ticks(f"{{{output}{identifier(part.column)}{spec}}}")
    return _quote(part.removesuffix("\n"))


def _chart_words(chart: Chart) -> str:
    """Its kind, and all the author's words in it."""
    words = [chart.figure_title, chart.title]
    for scale in (chart.position, chart.value, chart.series, chart.panel):
        words += [scale.title, *scale.listed, *scale.names]
    for line in chart.look.lines if chart.look else ():
        words += [line.label, f"a typed line at {line.value:g}"]
    quoted = ", ".join(_quote(text) for text in dict.fromkeys(words) if text)
    return f" as {_CHARTS.get(chart.mark, f'a {chart.mark} chart')}" + (f" with {quoted}" if quoted else "")


def _reason_line(result: ShownResult) -> str:
    name = f"{result.name} (the file {_quote(result.file)})" if result.file else result.name
    return f"{name}. The author's reason: {_quote(result.reason)}" if result.reason else name


def _quote(text: str) -> str:
    return "'" + printable(without_ticks(text)).replace("'", "''") + "'"

"""The reference lines of an author's chart, such as `ax.axhline(df.pay.mean())`.

A line at a value from the data is a result of its own, so the chart stays if the line cannot be proven or fails the
privacy review. A line at a typed value is only a setting of its axes.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from datetime import date
from functools import partial
from itertools import takewhile
from numbers import Real
from typing import Final, Literal

import numpy as np

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas.table import Level, Table
from zkp_nb.frontends.symbolic import Unknown
from zkp_nb.stories.compiler.charts.arguments import Arguments, keeps_looks
from zkp_nb.stories.compiler.charts.canvas import Axes, Layer, Plot, Setting, loop_depth, path_condition
from zkp_nb.stories.compiler.charts.styling import NO_COLOURS, is_typed
from zkp_nb.stories.compiler.charts.variables import Variables, table_of
from zkp_nb.stories.compiler.charts.words import text_pieces, without_figures
from zkp_nb.stories.compiler.compilation import LineCall, ShownSite
from zkp_nb.stories.compiler.conventions.chart_calls import LINE_FUNCTIONS
from zkp_nb.stories.compiler.objects.values import is_constant
from zkp_nb.stories.compiler.session import current
from zkp_nb.stories.compiler.shown.log import LOG, Piece
from zkp_nb.stories.compiler.shown.pieces import attempt

_COLUMN: Final = "reference line"
_BEFORE_FIGURE: Final = re.compile(r"[\s:=(≈~,$€£¥₹\\]+$")


def draws_lines(axes: Axes, method: str, arguments: Arguments) -> bool:
    """Notes the lines of a call on some axes. Returns False if it is another call."""
    if not (keeps_looks() and method in LINE_FUNCTIONS) or arguments.has("row") or arguments.has("col"):
        return False
    axes.has_other_artists = True
    arguments.bind(" ".join(LINE_FUNCTIONS[method]))
    annotation = arguments.take("annotation_text")
    label = arguments.take("label", annotation)
    if isinstance(label, dict):
        label = label.get("text")
    values = {
        axis: arguments.take(axis, None if method == "refline" else 0) for axis in LINE_FUNCTIONS[method]
    }
    styles = [value for name, value in arguments.options.items() if name not in NO_COLOURS]
    for axis, value in values.items():
        if value is not None:
            add_line(
                axes,
                axis,
                value if is_constant(value) else partial(table_of, [value], axis),
                label,
                has_typed_style=is_typed(styles),
                is_on_all_panels=not method.startswith("ax"),
            )
    return True


def add_line(
    axes: Axes,
    axis: Literal["x", "y"],
    value: object,
    label: object,
    *,
    has_typed_style: bool,
    is_on_all_panels: bool,
) -> None:
    """Notes one line. Its value is a constant, or a function that gives a table with one cell."""
    log = LOG.get()
    site = ShownSite(log.statement, current().location(), "chart")
    call = LineCall(
        site,
        log.canvas.line_counts[site],
        axis,
        _typed_value(value),
        _label_text(label),
        has_typed_style,
        is_on_all_panels,
        any(layer.guard is path_condition() and layer.depth == loop_depth() for layer in axes.layers[-1:]),
    )
    log.canvas.line_counts[site] += 1
    # Whether a loop over the data runs at all is a fact about the data.
    is_repeated = any(layer.depth < loop_depth() for layer in axes.layers)
    axes.change("chart", "line", call._replace(typed=None) if is_repeated else call)
    if callable(value):
        plot = _line_plot(value, axis)
        unknowns = [plot] if isinstance(plot, Unknown) else []
        title = Setting("chart", "title", [call.label], True)
        log.show("chart", unknowns, layer=Layer(plot, axes, [title], line=call))


def _typed_value(value: object) -> float | str | None:
    if isinstance(value, Real):
        return float(value)
    return str(value) if isinstance(value, str | date | np.datetime64) else None


def _label_text(label: object) -> str:
    """The words before its first figure, since the reader's legend gives the line's own value."""
    pieces = text_pieces(label)
    words = list(takewhile(lambda piece: isinstance(piece, str), pieces))
    text = without_figures(words)
    if text.startswith("_"):  # matplotlib keeps such a label out of the legend.
        return ""
    return text if len(words) == len(pieces) else _BEFORE_FIGURE.sub("", text)


def _line_plot(make_table: Callable[[], Table], axis: str) -> Plot | Unknown:
    plots: list[Plot] = []

    def compute() -> list[Piece]:
        table = make_table()
        if table.known_length != 1 or len(table.cols) != 1:
            raise Unsupported("The value of this line is not a single number.", todo="Give it one.")
        variables = Variables(table, [], [Level(_COLUMN, table.col)])
        plots.append(variables.plot("rule", is_horizontal=axis == "x"))
        return []

    unknowns = [piece for piece in attempt(compute) if isinstance(piece, Unknown)]
    return unknowns[0] if unknowns else plots[0]

"""Makes the plotting calls of a real run, and reads each chart when it is drawn and again when it is finished."""

from __future__ import annotations

import sys
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import partial
from typing import Any, Final

from zkp_nb.stories.methods.running.drawings.records import (
    FIGURE_NUMBERS,
    Drawing,
    DrawnPoint,
    Paint,
    Subplot,
    Unreadable,
)
from zkp_nb.stories.methods.running.drawings.trace_looks import read_line
from zkp_nb.stories.methods.running.drawings.traces import read_traces
from zkp_nb.stories.methods.running.drawings.vega_lite import read_rule, read_specification
from zkp_nb.stories.methods.running.drawings.vega_looks import columns_in, subplots_in

_BOOTSTRAPS: Final = ("barplot", "lineplot", "pointplot", "regplot", "lmplot")


class DrawingRecorder:
    """The charts of one run that may still change, each with the figures and axes that it is on."""

    def __init__(self) -> None:
        self._open: list[tuple[Sequence[object], Callable[[], None]]] = []
        self._loose_traces: dict[int, tuple[object, Drawing]] = {}

    def call(
        self, function: Callable[..., Any], name: str, args: Sequence[object], options: Mapping[str, object]
    ) -> tuple[object, Drawing]:
        """The result of a call, and its drawing, which is complete after `finish`."""
        library = function.__module__.partition(".")[0]
        if library == "plotly":
            figure = function(*args, **options)
            return figure, self._record_plotly(figure)
        # matplotlib is optional, and is needed only by a script that draws with it.
        from zkp_nb.stories.methods.running.drawings.artists import read_artists
        from zkp_nb.stories.methods.running.drawings.watching import Watch

        if name in ("catplot", "relplot"):
            name = f"{options.get('kind')}plot"
        if library == "seaborn" and name in _BOOTSTRAPS:
            options = {**options, "n_boot": 2}  # Error bars take most of the time, and are not compared.
        if library == "seaborn" and name == "heatmap":
            options = {"xticklabels": True, "yticklabels": True, **options}
        watch = Watch([getattr(function, "__self__", None), options.get("ax")])
        with watch.installed():
            result = function(*args, **options)
        read = partial(read_artists, watch, "survival" if library == "lifelines" else name, options)
        drawing = _attempt(read)
        holders = [*watch.added, *(axes.figure for axes in watch.added)]
        self._open.append((holders, lambda: _add_final_state(drawing, _attempt(read))))
        return result, drawing

    def _record_plotly(self, figure: Any) -> Drawing:
        if not hasattr(figure, "layout"):
            drawing = _attempt(partial(read_traces, [figure]))
            self._loose_traces[id(figure)] = figure, drawing
            return drawing
        traces = figure.data

        def read() -> Drawing:
            return read_traces(traces, figure.layout)

        drawing = _attempt(read)
        self._open.append(([figure], lambda: _replace_but_for_paint(drawing, _attempt(read))))
        return drawing

    def after_call(self, name: str, arguments: Sequence[object], figure: Any) -> None:
        """Follows the traces that a figure of plotly has copied, since its layout decides how they look."""
        if name not in ("Figure", "add_trace", "add_traces") or not self._loose_traces:
            return
        given = []
        for argument in arguments:
            items = argument if isinstance(argument, list | tuple) else [argument]
            given += [item for item in items if hasattr(item, "plotly_name") and hasattr(item, "type")]
        for trace, copy in zip(reversed(given), reversed(getattr(figure, "data", ())), strict=False):
            if id(trace) in self._loose_traces:
                _, drawing = self._loose_traces[id(trace)]
                self._open.append(([figure], partial(_add_appearance, drawing, copy, figure)))

    def finish(self, holder: object = None) -> None:
        """Reads the charts on a figure or on axes for the last time, or else all charts."""
        charts = self._open
        self._open = []
        for holders, complete in charts:
            if holder is None or any(holder is own for own in holders):
                complete()
            else:
                self._open.append((holders, complete))

    def close_figures(self) -> None:
        """Does what `plt.show()` and the end of a cell do in Jupyter."""
        if pyplot := sys.modules.get("matplotlib.pyplot"):
            for number in pyplot.get_fignums():
                self.finish(pyplot.figure(number))
            pyplot.close("all")

    def before_call(self, function: object, name: str) -> None:
        """Finishes the charts that a call is about to show or to erase."""
        is_pyplot = function.__module__ == "matplotlib.pyplot"
        if is_pyplot and name == "show":
            self.close_figures()
        elif is_pyplot and name in ("cla", "clf"):
            pyplot = sys.modules["matplotlib.pyplot"]
            self.finish(pyplot.gca() if name == "cla" else pyplot.gcf())
        elif name in ("cla", "clear", "clf") or (name == "show" and function.__module__.startswith("plotly")):
            self.finish(getattr(function, "__self__", function))


def line_drawings(function: str, result: object, options: Mapping[str, object]) -> list[Drawing]:
    """The reference lines that a call has just drawn. A line that cannot be read is not published."""
    with suppress(Exception):
        if function.startswith("add_"):
            return read_line(function, result)
        from zkp_nb.stories.methods.running.drawings.artist_looks import read_lines

        return read_lines(function, result, options)
    return [Drawing(problem="it has an unknown form")]


def altair_drawings(chart: Any, *, is_split: bool) -> tuple[list[Drawing], list[Drawing]]:
    """What a chart of Altair shows, and its reference lines. With `is_split`, each of its layers is a chart."""
    charts = []
    lines = []
    figure = next(FIGURE_NUMBERS)
    try:
        spec = chart.to_dict(validate=False)
        subplots = list(subplots_in(spec)) if is_split else [[spec]]
        for place, layers in enumerate(subplots):
            for layer in layers:
                mark = layer.get("mark", {}).get("type") if layers[1:] else ""
                if mark == "rule":
                    lines += read_rule(layer)
                elif mark != "text":
                    charts.append(_attempt(partial(read_specification, layer, layers)))
                    if subplots[1:]:
                        charts[-1].look.subplot = Subplot(figure, place, columns_in(spec))
    except Exception as error:  # noqa: BLE001 - as in `_attempt`.
        return [_unread(error)], []
    return charts, lines


def _attempt(read: Callable[[], Drawing]) -> Drawing:
    try:
        return read()
    except Unreadable as error:
        return Drawing(problem=str(error))
    except Exception as error:  # noqa: BLE001 - the script must go on, and its chart is then not confirmed.
        return _unread(error)


def _unread(error: Exception) -> Drawing:
    return Drawing(problem=f"it has an unknown form ({type(error).__name__})")


def _replace_but_for_paint(drawing: Drawing, final: Drawing) -> None:
    """A figure of plotly counts as it is shown. Only its colours are also kept from when it was made."""

    def key_of(point: DrawnPoint) -> str:
        return repr((point.label, point.series, point.panel))

    first = {key_of(point): point.paint for point in drawing.points}
    gradient = drawing.look.gradient
    vars(drawing).update(vars(final))
    drawing.look = replace(final.look, gradient=gradient, last_gradient=final.look.gradient)
    drawing.points = [
        point._replace(
            paint=first.get(key_of(point), Paint()),
            last_paint=point.paint,
        )
        for point in final.points
    ]


def _add_appearance(drawing: Drawing, trace: object, figure: Any) -> None:
    def content_of(own: Drawing) -> str:
        return repr([(point.series, point.label, point.values) for point in own.points])

    final = _attempt(partial(read_traces, [trace], figure.layout))
    drawing.appearance = final.appearance
    drawing.titles = final.titles
    if final.problem or final.mark != drawing.mark or content_of(final) != content_of(drawing):
        drawing.appearance.distortion = final.problem or "it is changed after it is drawn"
        return
    drawing.look = final.look
    drawing.points = [
        point._replace(last_paint=last.paint)
        for point, last in zip(drawing.points, final.points, strict=True)
    ]


def _add_final_state(drawing: Drawing, final: Drawing) -> None:
    def geometry_of(own: Drawing) -> str:
        # A bar that gets another width keeps its middle only up to a rounding error.
        return repr([(round(point.place, 9) + 0, point.values) for point in own.points])

    if final.problem or geometry_of(drawing) != geometry_of(final):
        drawing.problem = drawing.problem or final.problem or "it is changed after it is drawn"
        return
    drawing.titles = final.titles
    drawing.look = replace(final.look, gradient=drawing.look.gradient, last_gradient=final.look.gradient)
    drawing.appearance = final.appearance
    if repr([point.base for point in drawing.points]) != repr([point.base for point in final.points]):
        drawing.appearance.distortion = "it is changed after it is drawn"
    drawing.points = [
        point._replace(name=last.name, series_name=last.series_name, last_paint=last.paint)
        for point, last in zip(drawing.points, final.points, strict=True)
    ]

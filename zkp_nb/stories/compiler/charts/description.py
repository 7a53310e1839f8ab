"""Joins a plot with the settings of its axes, into the pieces of a shown result."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Final, cast

from zkp_nb.formats.methods.charts import Chart
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas.table import Level, Table
from zkp_nb.frontends.symbolic import Unknown
from zkp_nb.stories.compiler.charts.canvas import Layer, Plot, Setting
from zkp_nb.stories.compiler.charts.statistics import has_rule
from zkp_nb.stories.compiler.charts.units import TickFormat
from zkp_nb.stories.compiler.charts.variables import column_at_rows, columns_of, name_of, table_of
from zkp_nb.stories.compiler.charts.words import without_figures
from zkp_nb.stories.compiler.control_flow.guards import both, negate
from zkp_nb.stories.compiler.shown.log import Formatted, Piece
from zkp_nb.stories.compiler.shown.tables import DEFAULTS, WHOLE, tabulate

_NOT_DESCRIBED: Final = ("ignored", "names_series", "colours", "restyling", "line")


def chart_pieces(layer: Layer) -> list[Piece]:
    """The table with its chart. A title that has figures of the data stands before it."""
    plot = layer.plot
    if isinstance(plot, Unknown):
        return [plot]
    latest: dict[tuple[str, str], object] = {}
    for target, name, value, _ in _settings_of(layer):
        scale = _scale_on(target, plot.chart)
        if isinstance(value, Unknown):
            return [value]
        if name == "omitted":
            plot = plot.omitting(str(value))
        elif name == "inverts":
            plot = plot.with_scale(scale, is_reversed=getattr(plot.chart, scale).is_reversed != value)
        else:
            latest[scale, name] = value
    title = cast("list[Piece]", latest.pop(("chart", "title"), []))
    for (scale, name), value in latest.items():
        if name == "labels":
            plot = _with_tick_labels(
                plot, scale, value, is_aligned=bool(latest.get((scale, "is_aligned"), True))
            )
        elif name == "unit":
            plot = _with_unit(plot, scale, value)
        elif name == "legend":
            plot = _with_legend(plot, layer, value)
        elif name != "is_aligned" and (name != "stacking" or plot.chart.mark == "bar"):
            fields = {name: without_figures(value) if isinstance(value, list) else value}
            plot = plot.with_fields(**fields) if scale == "chart" else plot.with_scale(scale, **fields)
    if not plot.has_legend_labels:
        plot = _with_missing_labels(plot, layer)
    figures = [piece for piece in title if not isinstance(piece, str)]
    has_figures = bool(figures) and all(isinstance(piece, Formatted) for piece in figures)
    plot = plot.with_fields(title="" if has_figures else without_figures(title), axes=layer.axes.number)
    chart = Chart.model_validate(plot.chart.model_dump())
    table = tabulate(plot.frame, {**DEFAULTS, **WHOLE, "style": "frame", "index": bool(chart.roles)})
    drawn = table._replace(part=table.part.model_copy(update={"chart": chart}))
    return [*title, "\n", drawn] if has_figures else [drawn]


def _settings_of(layer: Layer) -> Iterator[Setting]:
    for setting in layer.settings:
        if setting.name in _NOT_DESCRIBED or both(layer.guard, setting.guard) is False:
            continue
        is_certain = both(layer.guard, negate(setting.guard)) is False
        if is_certain or setting.name in ("omitted", "has_value_labels", "refusal", "reach", "group"):
            yield setting
        elif setting.name == "unit":
            yield setting._replace(value=None)
        else:
            raise Unsupported(
                "A branch on the data changes the axes of this chart.",
                todo="Draw the whole chart in that branch.",
            )


def _scale_on(target: str, chart: Chart) -> str:
    if target not in ("x", "y"):
        return target
    if chart.mark == "heatmap":
        return "series" if target == "x" else "position"
    return "position" if (target == "y") == chart.is_horizontal else "value"


def _with_unit(plot: Plot, scale: str, unit: object) -> Plot:
    if unit is None or not (scale == "value" or plot.chart.is_continuous):
        return plot.omitting("tick formats")
    return plot.with_scale(scale, unit=unit)


def _with_tick_labels(plot: Plot, scale: str, labels: object, *, is_aligned: bool) -> Plot:
    """Where the author's labels cannot be placed with certainty, the chart keeps its proven ones."""
    chart = plot.chart
    has_places = scale == "position" and chart.position.order == "rows" and "position" not in chart.roles
    if scale == "value" or chart.is_continuous or chart.mark in ("line", "area", "pie"):
        return _with_unit(plot, scale, labels.unit if isinstance(labels, TickFormat) else None)
    if labels is None or isinstance(labels, TickFormat) or not is_aligned:
        if has_places:
            raise Unsupported("The labels of this chart's ticks are not known.", todo="Pass them as its `x`.")
        return plot
    if isinstance(labels, tuple) and not (has_places and plot.frame.known_length == len(labels)):
        return plot if has_rule() and not has_places else plot.with_scale(scale, names=labels)
    if scale == "position" and chart.position.order == "rows":
        return _with_positions(plot, table_of(labels, "labels"))
    return plot


def _with_positions(plot: Plot, labels: Table) -> Plot:
    """The plot with a column of labels in the place of its positions."""
    frame = plot.frame
    kept = [pair for pair in zip(plot.chart.roles, frame.levels, strict=False) if pair[0] != "position"]
    kept.append(("position", Level(name_of(columns_of(labels)[0]) or "label", column_at_rows(frame, labels))))
    relabelled = plot._replace(frame=frame.but(levels=[level for _, level in kept]))
    return relabelled.with_fields(roles=tuple(role for role, _ in kept))


def _with_missing_labels(plot: Plot, layer: Layer) -> Plot:
    """Labels a plot that the script names in an unknown way. Raises `Unsupported` if it has no labels at all."""
    legends = [setting.value for setting in layer.settings if setting.name == "names_series"]
    if plot.chart.mark == "pie":
        if not (legends or "annotations" in plot.chart.omitted):
            return plot
        if not plot.index_labels:
            raise Unsupported("The labels of this pie's slices are not known.", todo="Pass them as `labels`.")
        levels = [Level(name_of(level) or "label", level.col) for level in plot.index_labels]
        labelled = plot._replace(frame=plot.frame.but(levels=levels))
        return labelled.with_fields(roles=("position",) * len(levels)).omitting("annotations")
    if legends:
        neighbours = [other.plot for other in cast("list[Layer]", legends[-1]) if other is not layer]
        is_drawn_often = bool(layer.depth and layer.axes.number)
        if is_drawn_often or any(_looks_alike(plot, other) for other in neighbours):
            raise Unsupported(
                "The labels in this chart's legend are not known.", todo="Give each series its `label`."
            )
    return plot


def _looks_alike(plot: Plot, other: Plot | Unknown) -> bool:
    """Whether only a legend tells two plots apart."""
    if not isinstance(other, Plot) or other.has_legend_labels:
        return False
    return other.chart.mark == plot.chart.mark and list(other.frame.columns) == list(plot.frame.columns)


def _with_legend(plot: Plot, layer: Layer, legend: object) -> Plot:
    """Names the series of a lone plot, or that of one among several plots with one series each."""
    layers, labels = cast("tuple[Sequence[Layer], object]", legend or ((), None))
    if layer not in layers or labels is None or has_rule():
        return plot
    if plot.chart.mark == "pie" and len(layers) == 1:
        if isinstance(labels, Table):
            # Texts that are computed from the index, as in an f-string, may have no proof.
            is_computed = all(level.col.expr != labels.col.expr for level in plot.index_labels)
            if plot.chart.roles or (plot.index_labels and is_computed):
                return plot
            return _with_positions(plot, labels)
        return plot.with_scale("position", names=labels)
    plots = [other.plot for other in layers if isinstance(other.plot, Plot) and other.plot.has_plain_legend]
    if len(plots) < len(layers) or not isinstance(labels, tuple) or layer.depth:
        return plot
    if len(layers) == 1:
        return plot.with_scale("series", names=labels)
    if any(it.chart.is_wide or it.chart.skips_null or it.chart.mark != plot.chart.mark for it in plots):
        return plot
    return plot.with_scale("series", names=labels[layers.index(layer) :][:1])

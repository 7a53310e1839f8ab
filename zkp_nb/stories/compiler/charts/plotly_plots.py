"""The functions of plotly express, the simplest traces, and the methods that change a figure.

plotly sends rows to the browser, which adds up bars and slices that have the same label.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from functools import partial
from typing import Final

from zkp_nb.formats.methods.charts import Mark, Role, Scale
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.table import Level
from zkp_nb.stories.compiler.charts.arguments import Arguments, constant_list, ignore_or_refuse, refuse_option
from zkp_nb.stories.compiler.charts.axes_settings import unknown_call
from zkp_nb.stories.compiler.charts.canvas import Axes, Plot
from zkp_nb.stories.compiler.charts.matplotlib_plots import heat_map, with_label
from zkp_nb.stories.compiler.charts.reference_lines import draws_lines
from zkp_nb.stories.compiler.charts.statistics import (
    WHISKER_REACH,
    box_numbers,
    box_plot,
    count_rows,
    estimate,
    has_distinct_labels,
    has_rule,
    hide_unlabelled,
    stack_heights,
    transform,
)
from zkp_nb.stories.compiler.charts.units import affix_unit, d3_unit
from zkp_nb.stories.compiler.charts.variables import (
    Key,
    Variables,
    columns_of,
    is_continuous,
    is_number,
    label_text,
    name_of,
    resolve,
    table_of,
)
from zkp_nb.stories.compiler.charts.words import text_pieces

_STYLES: Final = """
    color_continuous_midpoint color_continuous_scale color_discrete_map color_discrete_sequence custom_data
    facet_col_spacing facet_col_wrap facet_row_spacing height hover_data hover_name opacity range_color range_x
    range_y render_mode subtitle template width"""
_GROUPS: Final[Mapping[str, Role]] = {"color": "series", "facet_row": "panel", "facet_col": "panel"}
_STACKINGS: Final = {"relative": "stacked", "group": "grouped", "overlay": "layered"}
_FUNCTIONS: Final = {"sum": "sum", "avg": "mean", "min": "min", "max": "max", "count": "count"}
_HARMLESS_PROPERTY: Final = re.compile(
    r"""(\w+_)?(\w*font\w*|\w*color|\w*colors|\w*colorscale|opacity|\w*width|dash|size|[xy]anchor|standoff)
    |autosize|bargap|bargroupgap|cliponaxis|colorway|height|hole|pull|rotation|showlegend|template
    |(coloraxis|hover|insidetext|margin|marker_|text|title_|uniformtext)\w*|legend_(x|y|orientation|traceorder)
    |[xy]axis_(automargin|dtick|nticks|range\w*|show\w+|tick0|tickangle|tickmode|ticks|tickvals|zeroline|mirror)""",
    re.VERBOSE,
)
_TITLES: Final = {"title": "chart", "xaxis_title": "x", "yaxis_title": "y", "legend_title": "series"}


class _Call:
    """What the functions of plotly express have in common.

    Attributes:
        wide: the value columns, if each is a series.
    """

    def __init__(self, arguments: Arguments, axes: Axes, channels: str = "x y") -> None:
        arguments.bind(f"data_frame {channels}")
        _take_common(arguments, axes)
        self._arguments = arguments
        self._titles = arguments.mapping("labels")
        self._orders = arguments.mapping("category_orders")
        data = arguments.take("data_frame")
        given = {name: arguments.take(name) for name in (*channels.split(), *_GROUPS)}
        self.wide: list[Level] = []
        if all(value is None for value in given.values()):
            self.table = table_of(data, "data_frame")
            (index,) = self.table.levels
            self.levels = {"x": Level(index.name or "index", index.col)}
            self.wide = columns_of(self.table)
            return
        names = constant_list(given.get("y")) if data is not None else None
        if names and all(name in table_of(data, "data_frame").columns for name in names):
            given |= {"y": None, **{f"y {place}": name for place, name in enumerate(names)}}
        self.table, levels = resolve(data, given)
        self.wide = [level for name, level in levels.items() if name.startswith("y ")]
        # A vector that is no column of the frame is named after its argument.
        self.levels = {
            name: level if data is not None and level.name is not None else Level(name, level.col)
            for name, level in levels.items()
        }

    def title(self, name: str) -> str:
        """What the chart calls a column."""
        return str(self._titles.get(name, name))

    def position_axis(self, *, is_measured: bool = False) -> str:
        """The axis of the labels. A lone column is on it, unless it `is_measured`."""
        levels = self.levels
        if self.wide:
            self._arguments.require(orientation="v")
            return "x"
        if "x" in levels and "y" in levels:
            is_horizontal = is_number(levels["x"].col) and not is_number(levels["y"].col)
            orientations = ("h", "v") if is_horizontal else ("v", "h")
            return "y" if self._arguments.choice("orientation", *orientations) == "h" else "x"
        axis = "x" if ("x" in levels) != is_measured else "y"
        self._arguments.require(orientation="v" if axis == "x" else "h")
        return axis

    def variables(self, axis: str, *, has_color_scale: bool = False) -> Variables:
        """The rows of its traces. One without a position still counts for the order of these."""
        levels = {**self.levels}
        measured = levels.get("y" if axis == "x" else "x")
        if self.wide and self._orders.keys() & {"variable", *self.table.columns.names}:
            refuse_option("category_orders")
        facets = [levels[name].col.expr for name in ("facet_row", "facet_col") if name in levels]
        if len({*facets}) < len(facets):
            refuse_option("facet_col")
        if color := levels.get("color"):
            is_scale = has_color_scale and is_number(color.col)
            repeated = [levels.get(axis), measured if is_scale else None]
            if self.wide or (
                is_scale and all(it is None or it.col.expr != color.col.expr for it in repeated)
            ):
                refuse_option("color")
            if is_scale:
                del levels["color"]
        roles: dict[str, Role] = {axis: "position", **_GROUPS}
        keys = [self.key(role, levels[name]) for name, role in roles.items() if name in levels]
        values = self.wide or ([measured] if measured else [])
        required = keys[1:] if axis in levels and keys[1:] and not has_rule() else keys
        return Variables(self.table, keys, values).without_nulls(*(key.col for key in required))

    def key(self, role: Role, level: Level) -> Key:
        """A column of labels, in the order that the call gives it."""
        listed = constant_list(self._orders.get(name_of(level), [])) or ()
        return Key(role, self.title(name_of(level)), level.col, listed=tuple(map(label_text, listed)))

    def finish(self, plot: Plot, axis: str, value_title: str = "") -> Plot:
        """Adds the direction and the titles."""
        measured = self.levels.get("y" if axis == "x" else "x")
        title = value_title or self.title(
            "value" if self.wide else name_of(measured) if measured else "count"
        )
        plot = plot.with_fields(is_horizontal=axis == "y", value=Scale(title=title))
        plot = plot.with_fields(skips_null=plot.chart.mark in ("bar", "box"))
        is_upward = axis == "y" and not (plot.chart.is_continuous or plot.chart.position.listed)
        plot = plot.with_scale("position", is_reversed=is_upward)
        return (
            plot.with_fields(is_wide=True, series=Scale(title=self.title("variable"))) if self.wide else plot
        )


def _take_common(arguments: Arguments, axes: Axes) -> None:
    arguments.ignore(_STYLES)
    axes.change("chart", "title", text_pieces(arguments.take("title")))
    for axis in "xy":
        if arguments.flag(f"log_{axis}"):
            axes.change(axis, "is_log", True)
    if arguments.ignore("text_auto"):
        axes.change("chart", "has_value_labels", True)
    if arguments.ignore("text"):
        axes.change("texts", "omitted", "annotations")


def _by_trace(variables: Variables) -> Variables:
    """An axis has its categories in the order in which the traces, one after the other, bring them."""
    ranks = []
    for key in variables.keys:
        if key.role != "position" and not has_rule():
            if key.listed:
                places = {label: place for place, label in enumerate(key.listed)}
                ranks.append(variables.series(key.col).astype(str).map(places).col)
            ranks.append(transform(replace(variables, keys=[key]), variables.table.places(), "min").col)
    return hide_unlabelled(variables.sort(*ranks)) if ranks else variables


def _has_numbers(variables: Variables) -> bool:
    return variables.keys[0].col.kind in ("int", "float", "time")


def _bar(arguments: Arguments, axes: Axes) -> Plot:
    call = _Call(arguments, axes)
    axis = call.position_axis()
    rows = call.variables(axis, has_color_scale=True)
    if not rows.values and _has_numbers(rows):
        raise Unsupported("This chart has a bar for each row.", todo="Give it `x` and `y`.")
    if call.wide[1:] and not has_distinct_labels(rows):
        raise Unsupported("The labels of this chart may repeat.", todo="Use `melt`, and give it `color`.")
    bars = _by_trace(stack_heights(rows) if rows.values else count_rows(rows))
    stacking = _STACKINGS[arguments.choice("barmode", "relative", "group")]
    plot = bars.plot("bar", stacking=stacking, is_continuous=_has_numbers(bars))
    return call.finish(plot.omitting(*["error bars"] * arguments.ignore("error_x error_y")), axis)


def _histogram(arguments: Arguments, axes: Axes) -> Plot:
    call = _Call(arguments, axes)
    axis = call.position_axis()
    rows = call.variables(axis)
    if call.wide or _has_numbers(rows):
        raise Unsupported(
            "plotly chooses the bins of this histogram in the browser.",
            todo="Use `Series.hist`, or give it a column of strings.",
        )
    arguments.ignore("nbins")
    function = arguments.choice("histfunc", *(_FUNCTIONS if rows.values else ["count"]))
    bars = count_rows(rows) if function == "count" else estimate(rows, _FUNCTIONS[function])
    title = "count" if function == "count" else f"{function} of {call.title(name_of(rows.values[0]))}"
    plot = _by_trace(bars).plot("bar", stacking=_STACKINGS[arguments.choice("barmode", *_STACKINGS)])
    return call.finish(plot, axis, title)


def _points(mark: Mark, arguments: Arguments, axes: Axes) -> Plot:
    call = _Call(arguments, axes)
    axis = call.position_axis()
    rows = call.variables(axis, has_color_scale=mark == "point")
    if not rows.values:
        raise Unsupported("This chart has a point for each row.", todo="Give it `x` and `y`.")
    rows = rows.without_nulls(rows.keys[0].col)
    steps = {"linear": "", "hv": "post", "vh": "pre", "hvh": "mid"}
    plot = (rows if _has_numbers(rows) else _by_trace(rows)).plot(
        mark,
        is_continuous=_has_numbers(rows),
        stacking="stacked" if mark == "area" else "layered",
        has_markers=arguments.flag("markers"),
        steps=steps[arguments.choice("line_shape", *(steps if axis == "x" else ["linear"]))],
    )
    return call.finish(plot.omitting(*["error bars"] * arguments.ignore("error_x error_y")), axis)


def _box(arguments: Arguments, axes: Axes) -> Plot:
    call = _Call(arguments, axes)
    if call.wide:
        refuse_option("y")
    axis = call.position_axis(is_measured=True)
    arguments.ignore("boxmode")
    arguments.require(notched=False)
    arguments.choice("points", "outliers", "suspectedoutliers", "all")
    rows = call.variables(axis)
    keys = [
        key._replace(order="ascending", listed=())
        if key.role == "position" and is_continuous(key.col)
        else key
        for key in rows.keys
    ]
    boxes = box_numbers(replace(rows, keys=keys), WHISKER_REACH, is_hazen=True)
    return call.finish(box_plot(_by_trace(boxes), has_outliers=True, is_horizontal=False), axis)


def _pie(arguments: Arguments, axes: Axes) -> Plot:
    arguments.ignore("color hole")
    arguments.require(category_orders=None, facet_row=None, facet_col=None)
    call = _Call(arguments, axes, "names values")
    values = [call.levels["values"]] if "values" in call.levels else []
    rows = Variables(call.table, [call.key("position", call.levels["names"])], values)
    slices = estimate(rows.without_nulls(values[0].col), "sum") if values else count_rows(rows)
    return slices.sort(slices.values[0].col, ascending=False).plot("pie", has_value_labels=True)


def _image(arguments: Arguments, axes: Axes) -> Plot:
    arguments.bind("img")
    _take_common(arguments, axes)
    arguments.ignore("aspect zmax zmin")
    for name, title in arguments.mapping("labels").items():
        axes.change(name if name in ("x", "y") else "value", "title", [str(title)])
    table = table_of(arguments.take("img"), "img")
    if any(level.col.kind not in c.TEXT for level in table.levels):
        table = table.sort_index()
    return heat_map(table, has_labels=True)


def _trace(kind: str, arguments: Arguments, axes: Axes) -> Plot:
    """`go.Bar`, `go.Scatter` and `go.Pie`."""
    options = _flatten(arguments.options)
    arguments.options = {name: value for name, value in options if not _HARMLESS_PROPERTY.fullmatch(name)}
    label = Arguments((), {"label": arguments.take("name")})
    if arguments.args:
        arguments.finish()
    if kind == "Pie":
        arguments.options["names"] = arguments.take("labels")
        return _pie(arguments, axes)
    table, levels = resolve(None, {name: arguments.take(name) for name in "xy"})
    axis, measured = "yx" if kind == "Bar" and arguments.choice("orientation", "v", "h") == "h" else "xy"
    value = Level(name_of(levels[measured]) or "value", levels[measured].col)
    rows = Variables(table, [Key("position", "", levels[axis].col)], [value]).without_nulls(levels[axis].col)
    fields = {"is_continuous": _has_numbers(rows), "is_horizontal": axis == "y"}
    if kind == "Bar":
        position = Scale(is_reversed=axis == "y" and not _has_numbers(rows))
        return with_label(stack_heights(rows), label).plot("bar", position=position, **fields)
    mode = arguments.choice("mode", "lines+markers", "markers+lines", "lines", "markers")
    return with_label(rows, label).plot(
        "line" if "lines" in mode else "point", has_markers="+" in mode, **fields
    )


def _flatten(properties: Mapping[str, object], prefix: str = "") -> Iterator[tuple[str, object]]:
    """Yields nested properties under names such as `xaxis_title_text`."""
    for name, value in properties.items():
        if isinstance(value, dict):
            yield from _flatten(value, f"{prefix}{name}_")
        else:
            yield f"{prefix}{name}", value


def change_figure(axes: Axes, method: str, arguments: Arguments) -> None:
    """A call of a figure's method, other than one that shows it."""
    prefixes = {"update_layout": "", "update_traces": "", "update_xaxes": "xaxis_", "update_yaxes": "yaxis_"}
    if draws_lines(axes, method, arguments):
        return
    if re.fullmatch(r"add_(annotation|shape|[hv]line|[hv]rect)", method):
        axes.change("chart", "omitted", "annotations")
    elif method in prefixes:
        arguments.bind("patch")
        properties = {**arguments.mapping("patch"), **arguments.options}
        for name, value in _flatten(properties, prefixes[method]):
            _set_property(axes, name, value)
    elif not re.fullmatch(r"(write|to)_\w+|update_(annotations|coloraxes)", method):
        unknown_call(axes, method, arguments)


def _set_property(axes: Axes, name: str, value: object) -> None:
    given = Arguments((), {name: value})
    if target := _TITLES.get(name.removesuffix("_text")):
        axes.change(target, "title", text_pieces(value))
    elif name == "barmode":
        mode = given.choice(name, "relative", "stack", "group")
        axes.change("chart", "stacking", "grouped" if mode == "group" else "stacked")
    elif name[1:] == "axis_type":
        axes.change(name[0], "is_log", isinstance(value, str) and value == "log")
        given.require(**{name: "log"})
    elif name[1:] == "axis_autorange":
        axes.change(name[0], "inverts", given.choice(name, True, "reversed") == "reversed")
    elif re.fullmatch(r"[xy]axis_tick(format|prefix|suffix|text)", name):
        unit = d3_unit(value) if name.endswith("format") else affix_unit(value)
        if unit != "":  # A format of the digits leaves a prefix in place.
            axes.change(name[0], "unit", unit)
    elif name[1:] == "axis_categoryorder":
        raise Unsupported("The browser sorts the categories of this chart.", todo="Sort its table instead.")
    elif not _HARMLESS_PROPERTY.fullmatch(name):
        ignore_or_refuse(name)


PLOTS: Final[Mapping[str, Callable[[Arguments, Axes], Plot]]] = {
    "area": partial(_points, "area"),
    "bar": _bar,
    "box": _box,
    "histogram": _histogram,
    "imshow": _image,
    "line": partial(_points, "line"),
    "pie": _pie,
    "scatter": partial(_points, "point"),
    **{kind: partial(_trace, kind) for kind in ("Bar", "Pie", "Scatter")},
}

"""The methods `plot`, `hist` and `boxplot` of pandas."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import partial
from typing import Final

from zkp_nb.formats.methods.charts import Scale
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.table import Level, Table
from zkp_nb.frontends.python import libraries
from zkp_nb.stories.compiler.charts.arguments import (
    ARTIST_STYLES,
    COMPUTE_FIRST,
    Arguments,
    constant_list,
    refuse_option,
)
from zkp_nb.stories.compiler.charts.axes_settings import set_limits
from zkp_nb.stories.compiler.charts.canvas import Axes, Plot
from zkp_nb.stories.compiler.charts.matplotlib_plots import (
    DEFAULT_BINS,
    PIE_STYLES,
    boxes_plot,
    error_bars,
    histogram_plot,
    ignore_point_styles,
    line_style,
    with_label,
)
from zkp_nb.stories.compiler.charts.variables import (
    Key,
    Variables,
    column_at_rows,
    columns_of,
    is_continuous,
    is_number,
    key_of,
    label_text,
    melt,
    name_of,
    table_of,
)
from zkp_nb.stories.compiler.charts.words import text_pieces
from zkp_nb.stories.compiler.objects import polars_values
from zkp_nb.stories.compiler.shown.tables import as_table

_STYLES: Final = """
    colormap figsize fontsize grid layout legend return_type rot sharex sharey xlabelsize xlim xrot ylabelsize ylim
    yrot"""


def pandas_plot(owner: object, path: tuple[str, ...], arguments: Arguments, axes: Axes) -> Plot:
    """The plot of a method, whose path is such as `("plot", "bar")`."""
    if type(owner).__name__ == "KaplanMeierFitter":
        return _survival_curve(table_of(getattr(owner, "survival_function_"), "data"), arguments, axes)  # noqa: B009
    table = None if polars_values.is_polars(owner) else as_table(owner)
    if table is None:
        raise Unsupported(
            "A plot of this value is not supported.", todo="Plot a frame or a series of pandas."
        )
    for axis in "xy":
        set_limits(axes, Arguments([arguments.take(f"{axis}lim")], {}), axis)
    arguments.ignore(_STYLES)
    if path == ("hist",):
        return _histograms(table, arguments, axes)
    if path == ("boxplot",):
        arguments.bind("column by")
        return _box(table, arguments, axes)
    if path == ("plot",) and table.ndim == 2:
        arguments.bind("x y kind")
    kind = path[1] if path[1:] else arguments.take("kind", "line")
    if not isinstance(kind, str) or kind not in _KINDS:
        raise Unsupported("This kind of chart is not supported.", todo=COMPUTE_FIRST)
    arguments.bind({"hist": "by bins", "box": "by", "pie": "y"}.get(kind, "x y"))
    _take_axes_options(arguments, axes)
    plot = _KINDS[kind](table, arguments, axes)
    arguments.ignore(ARTIST_STYLES)
    return plot


def _take_axes_options(arguments: Arguments, axes: Axes) -> None:
    arguments.require(subplots=False, use_index=True, secondary_y=False, table=False)
    for name, target in {"title": "chart", "xlabel": "x", "ylabel": "y"}.items():
        if arguments.has(name):
            axes.change(target, "title", text_pieces(arguments.take(name)))
    are_both_log = arguments.flag("loglog")
    for axis in "xy":
        if arguments.flag(f"log{axis}") or are_both_log:
            axes.change(axis, "is_log", True)


def _chosen(table: Table, arguments: Arguments, name: str) -> list[Level]:
    """The columns that an argument names. pandas takes an integer for a place, unless the labels are integers."""
    chosen = arguments.take(name)
    if chosen is None:
        return []
    labels = [chosen] if isinstance(chosen, str | int) else constant_list(chosen)
    if not labels or table.ndim == 1:
        refuse_option(name)
    has_integers = table.columns.inferred_type in ("integer", "mixed-integer")
    return [
        table.named(table.columns[label] if isinstance(label, int) and not has_integers else label)
        for label in labels
    ]


def _numeric(columns: list[Level], keys: list[Level]) -> list[Level]:
    """The columns that pandas draws. It leaves out strings and flags."""
    names = [key.name for key in keys]
    drawn = [
        Level(name, col)
        for name, col in columns
        if name not in names
        and (is_number(col) or col.kind in ("time", "duration", "object") or not c.is_known(col))
    ]
    if not drawn:
        raise Unsupported(
            "The values of this chart are not numbers.", todo="Convert them with `astype(float)`."
        )
    return drawn


def _wide(table: Table, arguments: Arguments) -> tuple[Variables, dict[str, object]]:
    """The columns along the index or along `x`, and the fields of the chart for their legend."""
    if table.ndim == 1:
        arguments.ignore("x y")
    positions = _chosen(table, arguments, "x")
    values = _numeric(_chosen(table, arguments, "y") or columns_of(table), positions)
    keys = [key_of("position", level, "rows") for level in positions or table.levels]
    if table.ndim == 1 or (len(values) == 1 and isinstance(arguments.options.get("label"), str)):
        value = Level(name_of(values[0]) or "value", values[0].col)
        return with_label(Variables(table, keys, [value]), arguments), {}
    title = ",".join(str(name) for name in table.columns.names if name is not None)
    return Variables(table, keys, values), {"is_wide": True, "series": Scale(title=title)}


def _bar(table: Table, arguments: Arguments, axes: Axes, *, is_horizontal: bool = False) -> Plot:
    arguments.ignore("width", "xticks" if is_horizontal else "yticks")
    arguments.require(align="center")
    if arguments.flag("log"):
        axes.change("x" if is_horizontal else "y", "is_log", True)
    variables, fields = _wide(table, arguments)
    stacking = "stacked" if arguments.flag("stacked") and table.ndim == 2 else "grouped"
    plot = variables.plot("bar", is_horizontal=is_horizontal, stacking=stacking, **fields)
    omitted = error_bars(arguments)
    plot = plot.with_scale("position", is_reversed=is_horizontal).omitting(*omitted)
    return plot._replace(has_plain_legend=not omitted)


def _line(table: Table, arguments: Arguments, _: Axes, *, is_area: bool = False) -> Plot:
    arguments.ignore("c xticks yticks x_compat")
    variables, fields = _wide(table, arguments)
    first, *others = (key.col for key in variables.keys if key.role == "position")
    if first.kind in ("time", "period") and not others:
        variables = variables.without_nulls(first)
        variables = variables.sort(first) if first.kind == "period" else variables
    fields["is_continuous"] = is_continuous(first) and not others
    if is_area:
        filled = [Level(name, variables.series(col).fillna(0).col) for name, col in variables.values]
        is_stacked = arguments.flag("stacked", default=True) and table.ndim == 2
        return replace(variables, values=filled).plot(
            "area", stacking="stacked" if is_stacked else "layered", **fields
        )
    arguments.require(stacked=False)
    mark, style = line_style(arguments, arguments.take("style"))
    return variables.plot(mark, **fields, **style)._replace(has_plain_legend=True)


def _scatter(table: Table, arguments: Arguments, _: Axes) -> Plot:
    for name in ("s", "c"):
        if isinstance(column := arguments.options.get(name), str) and column in table.columns:
            refuse_option(name)
    ignore_point_styles(arguments)
    (position,) = _chosen(table, arguments, "x")
    (value,) = _chosen(table, arguments, "y")
    variables = with_label(Variables(table, [key_of("position", position)], [value]), arguments)
    return variables.plot("point", is_continuous=True, value=Scale(title=name_of(value)))


def _pie(table: Table, arguments: Arguments, _: Axes) -> Plot:
    arguments.ignore(PIE_STYLES, "label")
    (value,) = _chosen(table, arguments, "y") or columns_of(table)
    keys = [key_of("position", level) for level in table.levels]
    if arguments.has("labels"):
        keys = [Key("position", "", column_at_rows(table, table_of(arguments.take("labels"), "labels")))]
    variables = Variables(table, keys, [Level(name_of(value) or "value", value.col)])
    return variables.plot("pie", position=Scale(order="rows"), has_value_labels=arguments.ignore("autopct"))


def _hist(table: Table, arguments: Arguments, axes: Axes) -> Plot:
    arguments.ignore("xticks yticks")
    columns = _numeric(
        _chosen(table, arguments, "y") or _chosen(table, arguments, "column") or columns_of(table), []
    )
    variables = melt(table, columns, "series") if table.ndim == 2 else Variables(table, [], columns)
    return histogram_plot(variables, arguments, axes, DEFAULT_BINS).with_scale("value", title="Frequency")


def _histograms(table: Table, arguments: Arguments, axes: Axes) -> Plot:
    """`hist`, which gives each column of a frame its own axes and bins."""
    arguments.bind("column by" if table.ndim == 2 else "by")
    columns = _numeric(_chosen(table, arguments, "column") or columns_of(table), [])
    if len(columns) == 1:
        if table.ndim == 2:
            axes.change("chart", "title", [name_of(columns[0])])
        return histogram_plot(Variables(table, [], columns), arguments, axes, DEFAULT_BINS)
    options = arguments.options
    plots = []
    for column in columns:
        arguments.options = {**options}
        plots.append(histogram_plot(melt(table, [column], "panel"), arguments, axes, DEFAULT_BINS))
    frame = libraries.front_end("pandas").concat([plot.frame for plot in plots])
    return Plot(frame, plots[0].chart).with_scale("panel", listed=tuple(map(name_of, columns)))


def _box(table: Table, arguments: Arguments, _: Axes) -> Plot:
    arguments.ignore("color")
    arguments.require(orientation="vertical")  # With another, pandas labels the wrong axis.
    groups = _chosen(table, arguments, "by")
    chosen = _chosen(table, arguments, "column") or _chosen(table, arguments, "y")
    columns = _numeric(chosen or columns_of(table), groups)
    if not groups:
        return boxes_plot(melt(table, columns, "position"), arguments)
    if columns[1:]:
        raise Unsupported("One call draws the groups of several columns.", todo="Name one with `column`.")
    keys = [
        key_of("position", group, "ascending")._replace(
            listed=tuple(map(label_text, group.col.categories or ()))
        )
        for group in groups
    ]
    variables = Variables(table, keys, columns).without_nulls(*(key.col for key in keys))
    return boxes_plot(variables, arguments).with_scale("value", title=name_of(columns[0]))


def _survival_curve(table: Table, arguments: Arguments, axes: Axes) -> Plot:
    """The curve of lifelines, which draws it with pandas."""
    _take_axes_options(arguments, axes)
    omitted = ["error bars"] * arguments.flag("ci_show", default=True)
    plot = _line(table, arguments, axes)
    arguments.ignore(_STYLES, ARTIST_STYLES, "ci_alpha")
    return plot.with_fields(steps="post").omitting(*omitted)._replace(has_plain_legend=False)


_KINDS: Final[Mapping[str, Callable[[Table, Arguments, Axes], Plot]]] = {
    "area": partial(_line, is_area=True),
    "bar": _bar,
    "barh": partial(_bar, is_horizontal=True),
    "box": _box,
    "hist": _hist,
    "line": _line,
    "pie": _pie,
    "scatter": _scatter,
}

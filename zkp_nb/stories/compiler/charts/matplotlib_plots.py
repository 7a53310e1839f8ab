"""The plotting methods of matplotlib's axes, and the functions of pyplot that call them."""

from __future__ import annotations

import operator
import re
from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import partial, reduce
from typing import Final

import numpy as np

from zkp_nb.formats.methods.charts import Mark, Scale
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.scalars import Scalar
from zkp_nb.frontends.pandas.table import Level, Table
from zkp_nb.frontends.python import libraries
from zkp_nb.stories.compiler.charts.arguments import (
    ARTIST_STYLES,
    Arguments,
    constant_list,
    ignore_or_refuse,
    keeps_looks,
    refuse_option,
)
from zkp_nb.stories.compiler.charts.canvas import Axes, Plot
from zkp_nb.stories.compiler.charts.histograms import histogram
from zkp_nb.stories.compiler.charts.statistics import (
    box_numbers,
    box_plot,
    transform,
    whisker_reach,
    with_values,
)
from zkp_nb.stories.compiler.charts.variables import (
    Key,
    Variables,
    as_number,
    column_at_rows,
    columns_of,
    frame_of,
    key_of,
    name_of,
    resolve,
    table_of,
)
from zkp_nb.stories.compiler.charts.words import fixed_text, tick_labels
from zkp_nb.stories.compiler.objects.values import is_constant, is_open
from zkp_nb.stories.compiler.shown.log import LOG

PLACES: Final = "places"
"""The meaning of `range(n)` and `np.arange(n) + offset`, which only set bars side by side."""

BOX_STYLES: Final = """
    boxprops capprops flierprops meanline meanprops medianprops patch_artist showcaps sym whiskerprops widths"""
PIE_STYLES: Final = """
    colors counterclock explode hatch labeldistance pctdistance radius rotatelabels shadow startangle textprops
    wedgeprops"""
DEFAULT_BINS: Final = 10
_STEPS: Final = {"default": "", "steps": "pre", "steps-pre": "pre", "steps-mid": "mid", "steps-post": "post"}


def are_places(value: object) -> bool:
    """Whether it is 0, 1, 2 and so on, or these numbers moved by at most 1."""
    numbers = constant_list(value)
    if not numbers or not all(isinstance(number, int | float) for number in numbers):
        return LOG.get().meaning_of(value) is PLACES
    offsets = np.array(numbers) - np.arange(len(numbers))
    return bool(-1 < offsets[0] <= 1 and np.allclose(offsets, offsets[0]))


def with_label(variables: Variables, arguments: Arguments) -> Variables:
    """The variables of one series, with its `label` in the legend."""
    label = arguments.take("label")
    if label is None or len(variables.values) > 1 or any(key.role == "series" for key in variables.keys):
        return variables
    if isinstance(label, list | tuple | Table):
        refuse_option("label")
    col = label.col if isinstance(label, Scalar) else c.constant(fixed_text(label))
    return replace(variables, keys=[Key("series", "", col, "ascending"), *variables.keys])


def line_style(arguments: Arguments, style: object = "") -> tuple[Mark, dict[str, object]]:
    """The mark and the fields of the chart for a line with a format such as `ro--`."""
    style = re.sub(r"^([a-z:]{3,}|#\w+)$|C[0-9]|[bgrcmykw]", "", style) if isinstance(style, str) else ""
    marker = re.sub(r"-\.|[-:]", "", style)
    dashes = arguments.take("linestyle", arguments.take("ls", "" if marker and marker == style else "-"))
    has_line = not isinstance(dashes, str) or dashes.strip().lower() not in ("", "none")
    steps = _STEPS[arguments.choice("drawstyle", *_STEPS)]
    has_markers = arguments.ignore("marker") or bool(marker)
    return "line" if has_line else "point", {"steps": steps, "has_markers": has_markers}


def error_bars(arguments: Arguments) -> list[str]:
    """What a chart omits because of these arguments."""
    arguments.ignore("capsize capthick ecolor elinewidth error_kw")
    return ["error bars"] * arguments.ignore("xerr yerr")


def histogram_plot(variables: Variables, arguments: Arguments, axes: Axes, default_bins: int | None) -> Plot:
    """The plot of `hist`, to which pandas passes its options too."""
    arguments.ignore(ARTIST_STYLES, "rwidth")
    arguments.require(cumulative=False, align="mid")
    has_outlines = arguments.choice("histtype", "bar", "step", "stepfilled") != "bar"
    is_horizontal = arguments.choice("orientation", "vertical", "horizontal") == "horizontal"
    is_stacked = arguments.flag("stacked")
    if has_outlines and is_stacked and variables.keys:  # An outline shows the total, and not its own series.
        refuse_option("histtype")
    bins = arguments.take("bins", default_bins)
    if isinstance(bins, str):  # numpy has another rule for integers, and the data decide on that type.
        refuse_option("bins")
    counted = histogram(variables, bins, arguments.take("range"))
    if not is_stacked and arguments.flag("density"):
        counted = counted.normalized("density")
    if arguments.flag("log"):
        axes.change("x" if is_horizontal else "y", "is_log", True)
    counted = counted._replace(counts=with_label(counted.counts, arguments))
    return counted.plot(is_horizontal=is_horizontal, stacking="stacked" if is_stacked else "layered")


def boxes_plot(variables: Variables, arguments: Arguments) -> Plot:
    """The plot of `boxplot`, to which pandas passes its options too."""
    arguments.ignore(BOX_STYLES)
    is_horizontal = arguments.choice("orientation", "vertical", "horizontal") == "horizontal"
    is_horizontal |= not arguments.flag("vert", default=True)
    boxes = box_numbers(variables, whisker_reach(arguments))
    plot = box_plot(
        boxes, has_outliers=arguments.flag("showfliers", default=True), is_horizontal=is_horizontal
    )
    plot = plot.omitting(*["annotations"] * arguments.ignore("notch showmeans"))
    return plot.with_scale("position", is_reversed=is_horizontal)


def heat_map(table: Table, *, has_labels: bool) -> Plot:
    """The plot of a matrix."""
    keys = [key_of("position", level, "rows") for level in table.levels if has_labels]
    plot = Variables(table, keys, columns_of(table)).plot("heatmap", is_wide=True)
    title = "-".join(str(name) for name in table.columns.names if name is not None and has_labels)
    return plot.with_scale("position", order="rows").with_scale("series", title=title)


def _position(level: Level) -> Key:
    """matplotlib puts flags at 0 and 1. Beside missing values, pandas holds them as objects."""
    col = level.col
    has_flags = col.kind == "bool" or (col.kind == "object" and isinstance(col.first(), bool))
    return Key("position", name_of(level), c.number(replace(col, kind="bool")) if has_flags else col)


def _value(level: Level) -> Level:
    return Level(name_of(level) or "value", level.col)


def _bar(arguments: Arguments, axes: Axes, *, is_horizontal: bool = False) -> Plot:
    names = "y width height left" if is_horizontal else "x height width bottom"
    arguments.bind(names)
    positions, lengths, _, bases = map(arguments.take, names.split())
    arguments.ignore(ARTIST_STYLES, "align")
    data = arguments.take("data")
    labels = arguments.take("tick_label")
    has_places = are_places(positions)
    # Unlabelled bars are numbered from 0, so those from 1 keep their own numbers.
    is_unlabelled = has_places and (labels is not None or (constant_list(positions) or [0])[0] != 1)
    if isinstance(lengths, Scalar):
        positions = [positions]
        lengths = [lengths]
    table, levels = resolve(data, {"height": lengths, "x": None if is_unlabelled else positions})
    if labels is not None:
        axes.change("y" if is_horizontal else "x", "labels", tick_labels(labels) if has_places else None)
    keys = [] if is_unlabelled else [_position(levels["x"])]
    variables = with_label(Variables(table, keys, [_value(levels["height"])]), arguments)
    if bases is not None:
        _require_stack(variables, table_of(bases, names.split()[-1]), axes)
    if arguments.flag("log"):
        axes.change("x" if is_horizontal else "y", "is_log", True)
    has_categories = has_places or keys[0].col.kind in (*c.TEXT, "bins")
    plot = variables.plot(
        "bar",
        is_horizontal=is_horizontal,
        is_continuous=not has_categories,
        stacking="stacked" if bases is not None else "grouped" if has_places else "layered",
        position=Scale(
            order="rows" if has_places else "appearance", is_reversed=is_horizontal and has_categories
        ),
    )
    omitted = error_bars(arguments)
    return plot.omitting(*omitted)._replace(has_plain_legend=not omitted)


def _require_stack(variables: Variables, bases: Table, axes: Axes) -> None:
    """Bars may start only where the earlier bars of their axes end."""
    frames = [layer.plot.frame for layer in axes.layers if isinstance(layer.plot, Plot)]
    earlier = [variables.series(column_at_rows(variables.table, frame)) for frame in frames]
    if not earlier or reduce(operator.add, earlier).col.expr != column_at_rows(variables.table, bases).expr:
        refuse_option("bottom")


def _points(arguments: Arguments) -> Variables:
    """The variables of `x` and `y`, or of `y` along its index."""
    arguments.bind("x y")
    data = arguments.take("data")
    if not arguments.has("y"):
        table = table_of(arguments.take("x"), "x")
        if table.levels[1:]:
            refuse_option("x")
        variables = Variables(table, [_position(table.levels[0])], [*map(_value, columns_of(table))])
    else:
        table, levels = resolve(data, {"y": arguments.take("y"), "x": arguments.take("x")})
        variables = Variables(table, [_position(levels["x"])], [_value(levels["y"])])
    arguments.ignore(ARTIST_STYLES)
    return with_label(variables, arguments)


def _line(arguments: Arguments, _: Axes) -> Plot:
    has_format = len(arguments.args) > 1 + arguments.has("data") and isinstance(arguments.args[-1], str)
    mark, fields = line_style(arguments, arguments.args.pop() if has_format else arguments.take("fmt"))
    arguments.ignore("c")
    variables = _points(arguments)
    plot = variables.plot(
        mark, is_continuous=True, is_wide=len(variables.values) > 1, position=Scale(), **fields
    )
    return plot._replace(has_plain_legend=True)


def _step(arguments: Arguments, axes: Axes) -> Plot:
    return _line(arguments, axes).with_fields(steps=arguments.choice("where", "pre", "mid", "post"))


def _errorbar(arguments: Arguments, axes: Axes) -> Plot:
    arguments.bind("x y yerr xerr fmt")
    return _line(arguments, axes).omitting(*error_bars(arguments))._replace(has_plain_legend=False)


def ignore_point_styles(arguments: Arguments) -> None:
    """Accepts one size and one colour for all points. Those from the data would be further variables."""
    arguments.ignore("marker")
    for name in ("s", "c"):
        style = arguments.take(name)
        if not is_constant(style):
            refuse_option(name)
        if not isinstance(style, str | int | float | None):
            ignore_or_refuse(name)


def _scatter(arguments: Arguments, _: Axes) -> Plot:
    arguments.bind("x y s c")
    ignore_point_styles(arguments)
    return _points(arguments).plot("point", is_continuous=True, position=Scale())


def _fill_between(arguments: Arguments, _: Axes) -> Plot:
    other_edge = arguments.args[2:] or arguments.options.get("y2")
    if keeps_looks() and not is_constant(other_edge):
        raise Unsupported("A band between two curves is not drawn.", todo="Draw its edges as lines.")
    return _points(arguments).plot("area", is_continuous=True, stacking="layered", position=Scale())


def _stackplot(arguments: Arguments, _: Axes) -> Plot:
    arguments.bind("x")
    arguments.ignore(ARTIST_STYLES)
    arguments.require(baseline="zero")
    vectors = {f"area {number}": vector for number, vector in enumerate(arguments.args, 1)}
    arguments.args = []
    table, levels = resolve(arguments.take("data"), {**vectors, "x": arguments.take("x")})
    names = constant_list(arguments.take("labels", [*vectors]))
    if not names or len({*names}) != len(vectors):
        refuse_option("labels")
    values = [Level(name, levels[key].col) for name, key in zip(names, vectors, strict=True)]
    variables = Variables(table, [_position(levels["x"])], values)
    return variables.plot("area", is_wide=True, is_continuous=True, stacking="stacked", position=Scale())


def _pie(arguments: Arguments, _: Axes) -> Plot:
    arguments.bind("x explode labels colors autopct")
    arguments.ignore(PIE_STYLES)
    arguments.require(normalize=True)
    table, levels = resolve(arguments.take("data"), {name: arguments.take(name) for name in ("x", "labels")})
    keys = [key_of("position", levels["labels"])] if "labels" in levels else []
    variables = Variables(table, keys, [_value(levels["x"])])
    plot = variables.plot("pie", position=Scale(order="rows"), has_value_labels=arguments.ignore("autopct"))
    is_numbered = all(level.name is None and level.col.kind == "int" for level in table.levels)
    return plot if keys or is_numbered else plot._replace(index_labels=tuple(table.levels))


def _samples(arguments: Arguments) -> Variables:
    """The values of `x`. If that is a list of vectors, their numbers from 1 are labels."""
    given = arguments.take("x")
    data = arguments.take("data")
    if not (isinstance(given, list | tuple) and not is_open(given) and isinstance(given[0], Table)):
        table, levels = resolve(data, {"x": given})
        return Variables(table, [], [levels["x"]])
    parts = []
    for number, vector in enumerate(given, 1):
        table = table_of(vector, "x")
        values = as_number(column_at_rows(table, table))
        parts.append(frame_of(table, [Level("sample", c.constant(number)), Level("value", values)]))
    table = libraries.front_end("pandas").concat(parts, ignore_index=True)
    listed = tuple(str(number + 1) for number in range(len(parts)))
    return Variables(table, [Key("series", "", table.cols[0], "ascending", listed)], columns_of(table)[1:])


def _with_sample_names(samples: Variables, labels: object) -> Variables:
    if labels is None:
        return samples
    key = samples.keys[0] if samples.keys else Key("series", "", c.constant(1), "ascending", ("1",))
    names = tuple(map(str, constant_list(labels) or ()))
    if len({*names}) != len(key.listed):
        refuse_option("label")
    return replace(
        samples, keys=[key._replace(col=c.mapped(key.col, dict(enumerate(names, 1))), listed=names)]
    )


def _hist(arguments: Arguments, axes: Axes) -> Plot:
    arguments.bind("x bins range density")
    samples = _samples(arguments)
    if samples.keys:
        samples = _with_sample_names(samples, arguments.take("label"))
    plot = histogram_plot(
        samples, arguments, axes, None if LOG.get().canvas.has_other_defaults else DEFAULT_BINS
    )
    return plot.with_fields(stacking="grouped") if samples.keys and plot.chart.stacking == "layered" else plot


def _boxplot(arguments: Arguments, _: Axes) -> Plot:
    arguments.bind("x notch sym vert")
    samples = _with_sample_names(_samples(arguments), arguments.take("tick_labels", arguments.take("labels")))
    samples = replace(samples, keys=[key._replace(role="position") for key in samples.keys])
    values = samples.series(samples.values[0].col)
    if values.col.nullable:  # matplotlib draws no box for a sample with a missing value.
        is_whole = transform(samples, c.number(c.is_null(values.col)), "sum") < 1
        samples = with_values(samples, "value", values.where(is_whole))
    return boxes_plot(samples, arguments)


def _image(arguments: Arguments, _: Axes) -> Plot:
    arguments.bind("X cmap")
    arguments.ignore("alpha aspect cmap interpolation vmax vmin")
    arguments.require(origin="upper")
    return heat_map(table_of(arguments.take("X"), "X"), has_labels=False)


PLOTS: Final[Mapping[str, Callable[[Arguments, Axes], Plot]]] = {
    "bar": _bar,
    "barh": partial(_bar, is_horizontal=True),
    "boxplot": _boxplot,
    "errorbar": _errorbar,
    "fill_between": _fill_between,
    "hist": _hist,
    "imshow": _image,
    "matshow": _image,
    "pie": _pie,
    "plot": _line,
    "scatter": _scatter,
    "stackplot": _stackplot,
    "step": _step,
}

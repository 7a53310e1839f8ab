"""The plotting functions of seaborn, most of which aggregate the rows that they are given."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import replace
from functools import partial
from typing import Final, NamedTuple

from zkp_nb.formats.methods.charts import Role, Scale
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.table import Level, Table
from zkp_nb.stories.compiler.charts.arguments import (
    ARTIST_STYLES,
    Arguments,
    constant_list,
    ignore_or_raise,
    ignore_or_refuse,
    refuse_option,
)
from zkp_nb.stories.compiler.charts.canvas import Axes, Plot
from zkp_nb.stories.compiler.charts.histograms import histogram
from zkp_nb.stories.compiler.charts.matplotlib_plots import (
    BOX_STYLES,
    heat_map,
    ignore_point_styles,
    line_style,
    with_label,
)
from zkp_nb.stories.compiler.charts.statistics import (
    WHISKER_REACH,
    aggregate,
    box_numbers,
    box_plot,
    count_rows,
    estimate,
    has_distinct_labels,
    has_rule,
    hide_unlabelled,
    whisker_reach,
    with_values,
)
from zkp_nb.stories.compiler.charts.variables import (
    Key,
    Variables,
    as_number,
    columns_of,
    is_categorical,
    is_continuous,
    is_number,
    key_of,
    label_text,
    melt,
    name_of,
    resolve,
    table_of,
)
from zkp_nb.stories.compiler.charts.words import tick_labels
from zkp_nb.stories.compiler.session import current

_STYLES: Final = f"{ARTIST_STYLES} gap hue_norm legend linecolor palette saturation width"
_GROUPS: Final[Mapping[str, Role]] = {"hue": "series", "row": "panel", "col": "panel"}
_STATISTICS: Final = ("mean", "median", "sum", "min", "max")
_SHARES: Final = ("percent", "proportion", "probability")


class _Input(NamedTuple):
    """The rows of a call, and their columns by the names of its arguments."""

    table: Table
    levels: dict[str, Level]


def _read(arguments: Arguments, vector_axis: str = "y", *, has_index: bool = False) -> _Input:
    """Takes `data`, `x`, `y` and the groups.

    Args:
        vector_axis: the axis of a series that is given alone. With `has_index`, its index is on the other one.
    """
    arguments.bind("data")
    arguments.ignore(_STYLES)
    arguments.require(log_scale=False, native_scale=False)
    data = arguments.take("data")
    given = {name: arguments.take(name) for name in ("x", "y", *_GROUPS)}
    if any(value is not None for value in given.values()):
        return _Input(*resolve(data, given, aligns=True))
    table = table_of(data, "data")
    arguments.require(orient=None)
    if table.ndim == 1 and not (has_index and table.levels[1:]):
        return _Input(
            table, {vector_axis: columns_of(table)[0], **({"x": table.levels[0]} if has_index else {})}
        )
    raise Unsupported("This chart names none of its columns.", todo="Use `melt`, and give it `x` and `y`.")


def _wide_table(arguments: Arguments) -> Table | None:
    """Takes a frame that is given without `x` and `y`, of which seaborn draws each numeric column."""
    arguments.bind("data")
    if (
        any(map(arguments.has, ("x", "y", *_GROUPS)))
        or table_of(arguments.options.get("data"), "data").ndim == 1
    ):
        return None
    arguments.ignore(_STYLES)
    table = table_of(arguments.take("data"), "data")
    numeric: Table = table[
        [name for name, col in columns_of(table) if _is_numeric(col) or not c.is_known(col)]
    ]
    return numeric


def _is_numeric(col: Col) -> bool:
    return is_number(col) or (col.kind == "bool" and not is_categorical(col))


def _key(role: Role, level: Level) -> Key:
    """Numbers ascend, categories have their own order, and all else has that of its first rows."""
    col = level.col
    key = key_of(role, level, "ascending" if _is_numeric(col) or is_categorical(col) else "appearance")
    return key._replace(listed=tuple(map(label_text, col.categories or ())))


class _Grouping:
    """The labels of a call. A label that an `order` leaves out is taken for a missing one, as seaborn does."""

    def __init__(self, given: _Input, axis: str, arguments: Arguments) -> None:
        table, levels = given
        self._ranking: Table | None = None
        self._keys: list[Key] = []
        self._table = table
        roles: dict[str, Role] = {axis: "position", **_GROUPS}
        if "hue" in levels and axis in levels and levels["hue"].col.expr == levels[axis].col.expr:
            del roles["hue"]  # It only colours the categories.
        for name, role in roles.items():
            if name in levels:
                self._add(_key(role, levels[name]), "order" if name == axis else f"{name}_order", arguments)

    def _add(self, key: Key, option: str, arguments: Arguments) -> None:
        order = arguments.take(option)
        if order is None:
            self._keys.append(key)
            return
        labels = constant_list(order)
        if labels is None and option == "order":
            self._ranking = table_of(order, option)
        elif not labels or len({*labels}) < len(labels):
            refuse_option(option)
        elif any(isinstance(label, str) != (key.col.kind in c.TEXT) for label in labels):
            raise Unsupported(
                f"The labels in `{option}` have another type than their column.", todo="Give them its type."
            )
        elif key.role == "series" and _is_numeric(key.col):
            # seaborn applies it only with some palettes, or if the numbers are 0 and 1.
            error = Unsupported(
                f"A chart with a `{option}` of numbers is not supported.",
                todo="Convert the column and the labels to strings.",
            )
            ignore_or_raise(error)
        values = Variables(self._table, [], []).series(key.col)
        col = values.where(values.isin(labels or self._ranking)).col
        self._keys.append(
            key._replace(col=col, order="ascending", listed=tuple(map(label_text, labels or ())))
        )

    def summarize(self, values: list[Level], compute: Callable[[Variables], Variables]) -> Variables:
        """The aggregate of each group, in an order from which that of every scale follows."""
        variables = Variables(self._table, self._keys, values)
        # A row that lacks one label still counts for the order of the others.
        keeps_nulls = (
            self._keys[1:] and any(key.order == "appearance" for key in self._keys) and not has_rule()
        )
        result = compute(
            variables if keeps_nulls else variables.without_nulls(*(key.col for key in self._keys))
        )
        if keeps_nulls:
            result = hide_unlabelled(result)
        if not result.keys or result.keys[0].role != "position":
            return result
        position, *others = result.keys
        if self._ranking is None and position.col.kind != "bins":
            return result
        rank = position.col
        if self._ranking is not None:
            ranking = self._ranking
            rank = Col(ranking.lookup(ranking.places().expr, [ranking.col.expr], [rank.expr]), "int")
        return replace(result, keys=[position._replace(order="appearance"), *others]).sort(rank)


def _sorted_by_number(variables: Variables) -> Variables:
    """seaborn sorts the rows by a numeric category, before it takes the order of the hues from them."""
    keys = variables.keys
    return variables.sort(keys[0].col) if keys[1:] and _is_numeric(keys[0].col) else variables


def _category_axis(levels: Mapping[str, Level], arguments: Arguments) -> str:
    orient = arguments.choice("orient", "", "v", "x", "h", "y", "vertical", "horizontal")
    if "x" not in levels or "y" not in levels:
        return "y" if "x" in levels else "x"
    if orient:
        return "y" if orient[0] in "hy" else "x"
    if levels["y"].col.kind == "object":
        refuse_option("y")  # Its values decide.
    return "x" if _is_numeric(levels["y"].col) or not c.is_known(levels["y"].col) else "y"


def _require_linear(axes: Axes) -> None:
    """On a logarithmic axis, seaborn computes with the logarithms. The axes of a figure may share their scales."""
    if any(it.name == "is_log" and it.value for other in axes.figure.axes.values() for it in other.settings):
        raise Unsupported(
            "seaborn computes with logarithms on these axes.",
            todo="Set the scale after all charts are drawn.",
        )


def _estimator(arguments: Arguments) -> str:
    """A function counts only if it is the library's own, and not for its name."""
    estimator = arguments.options.pop("estimator", "mean")
    if isinstance(estimator, str) and estimator in (*_STATISTICS, "count", "size", "std", "var"):
        return estimator.replace("size", "count")
    if any(estimator is function for function in (len, sum, min, max)):
        return str(getattr(estimator, "__name__", "")).replace("len", "count")
    library, _, name = current().libraries.names.get(id(estimator), ("",))[0].partition(".")
    if library != "numpy" or name not in _STATISTICS:
        refuse_option("estimator")
    return name


def _estimates(given: _Input, axis: str, arguments: Arguments) -> tuple[Variables, dict[str, object]]:
    """The estimate of each group, and the fields of its chart."""
    value = given.levels["x" if axis == "y" else "y"]
    function = _estimator(arguments)
    has_errors = all(arguments.options.get(name, True) is not None for name in ("errorbar", "ci"))
    arguments.ignore("capsize ci err_kws err_style errcolor errorbar errwidth n_boot seed")
    labels = [key_of("position", level) for level in given.levels.values() if level is not value]
    has_errors &= not has_distinct_labels(Variables(given.table, labels, []))

    def compute(rows: Variables) -> Variables:
        if function not in ("sum", "count") or not value.col.nullable:
            return estimate(rows, function)
        # A group without values has no point, and not one at 0.
        col = as_number(rows.values[0].col)
        groups = aggregate(rows, {"estimate": (col, function), "count": (col, "count")})
        estimates, counts = (groups.series(level.col) for level in groups.values)
        return with_values(groups, f"{function} of {name_of(value) or 'value'}", estimates.where(counts > 0))

    result = _Grouping(given, axis, arguments).summarize(
        [Level(name_of(value) or "value", value.col)], compute
    )
    return result, {
        "skips_null": True,
        "is_horizontal": axis == "y",
        "value": Scale(title=name_of(value)),
        "omitted": ("error bars",) * has_errors,
    }


def _stacking(variables: Variables, arguments: Arguments) -> str:
    is_dodged = arguments.choice("dodge", "auto", True, False)
    return "grouped" if is_dodged and any(key.role == "series" for key in variables.keys) else "layered"


def _barplot(arguments: Arguments, axes: Axes, *, has_points: bool = False) -> Plot:
    _require_linear(axes)
    mark, style = line_style(arguments) if has_points else ("bar", {})
    given = _read(arguments, has_index=True)
    is_ordered = arguments.has("order")
    result, fields = _estimates(given, _category_axis(given.levels, arguments), arguments)
    result = result if is_ordered else _sorted_by_number(result)
    if has_points:
        arguments.ignore("dodge markers")
        style["has_markers"] = True
    else:
        style["stacking"] = _stacking(result, arguments)
    return with_label(result, arguments).plot(mark, **fields, **style)


def _countplot(arguments: Arguments, axes: Axes) -> Plot:
    _require_linear(axes)
    arguments.bind("data")
    is_alone = not (arguments.has("x") or arguments.has("y"))
    given = _read(arguments)
    arguments.ignore("orient")
    axis = "x" if "x" in given.levels else "y"
    if {"x", "y"} <= given.levels.keys() or (is_alone and _is_numeric(given.levels[axis].col)):
        raise Unsupported("This chart does not count the values of one column.", todo="Give it only `x`.")
    is_ordered = arguments.has("order")
    counts = _Grouping(given, axis, arguments).summarize([], count_rows)
    counts = counts if is_ordered else _sorted_by_number(counts)
    stat = arguments.choice("stat", "count", *_SHARES)
    if stat != "count":
        # seaborn divides by all rows, also those that it does not draw.
        shares = counts.series(counts.values[0].col) / given.table.shape[0]
        counts = with_values(counts, stat, shares * 100 if stat == "percent" else shares)
    plot = with_label(counts, arguments).plot(
        "bar",
        skips_null=True,
        is_horizontal=axis == "y",
        stacking=_stacking(counts, arguments),
        value=Scale(title=stat),
    )
    return plot._replace(
        has_plain_legend=any(key.role == "series" and not _is_numeric(key.col) for key in counts.keys)
    )


def _boxplot(arguments: Arguments, axes: Axes) -> Plot:
    _require_linear(axes)
    arguments.ignore(BOX_STYLES, "dodge fliersize")
    arguments.options.setdefault("whis", WHISKER_REACH)
    compute = partial(box_numbers, reach=whisker_reach(arguments))
    title = ""
    if (wide := _wide_table(arguments)) is not None:
        axis = "y" if arguments.choice("orient", "v", "x", "h", "y") in "hy" else "x"
        boxes = compute(melt(wide, columns_of(wide), "position"))
    else:
        given = _read(arguments)
        axis = _category_axis(given.levels, arguments)
        value = given.levels["x" if axis == "y" else "y"]
        title = name_of(value)
        is_ordered = arguments.has("order")
        boxes = _Grouping(given, axis, arguments).summarize([value], compute)
        boxes = boxes if is_ordered else _sorted_by_number(boxes)
    plot = box_plot(boxes, has_outliers=arguments.flag("showfliers", default=True), is_horizontal=axis == "y")
    plot = plot.omitting(*["annotations"] * arguments.ignore("notch showmeans"))
    return plot.with_fields(skips_null=True, value=Scale(title=title))


def _violinplot(arguments: Arguments, axes: Axes) -> Plot:
    """The boxes inside the violins."""
    arguments.options["inner"] = arguments.options.get("inner", "box") or "none"
    arguments.require(inner="box")
    arguments.ignore("bw bw_adjust bw_method common_norm cut density_norm gridsize scale")
    arguments.options["showfliers"] = False
    plot = _boxplot(arguments, axes)
    if {*plot.chart.roles} - {"position"}:
        raise Unsupported("Violins in groups are not supported.", todo="Use `boxplot`.")
    return plot.omitting("density curves")


def _take_style(arguments: Arguments) -> None:
    """A `style` that repeats `hue` splits no group."""
    style = arguments.take("style")
    hue = arguments.options.get("hue")
    if style is not None and not (isinstance(style, str) and isinstance(hue, str) and style == hue):
        ignore_or_refuse("style")


def _lineplot(arguments: Arguments, axes: Axes) -> Plot:
    _require_linear(axes)
    _take_style(arguments)
    arguments.require(sort=True, orient="x")
    arguments.ignore("markers")
    mark, style = line_style(arguments)
    if (wide := _wide_table(arguments)) is not None:
        (index,) = wide.levels
        rows = Variables(wide, [_key("position", index)], columns_of(wide))
        if not has_distinct_labels(rows):
            raise Unsupported(
                "The index of this chart may repeat.", todo="Use `melt`, and give it `x` and `y`."
            )
        return rows.plot(mark, is_wide=True, skips_null=True, is_continuous=is_continuous(index.col), **style)
    given = _read(arguments, has_index=True)
    col = given.levels["x"].col
    result, fields = _estimates(given, "x", arguments)
    return with_label(result, arguments).plot(mark, is_continuous=col.kind not in c.TEXT, **fields, **style)


def _scatterplot(arguments: Arguments, _: Axes) -> Plot:
    _take_style(arguments)
    ignore_point_styles(arguments)
    arguments.require(row=None, col=None)
    given = _read(arguments, has_index=True)
    value = given.levels["y"]
    points = with_label(_Grouping(given, "x", arguments).summarize([value], lambda rows: rows), arguments)
    return points.plot("point", is_continuous=True, skips_null=True, value=Scale(title=name_of(value)))


def _histplot(arguments: Arguments, axes: Axes) -> Plot:
    _require_linear(axes)
    given = _read(arguments, "x")
    if {"x", "y"} <= given.levels.keys():
        refuse_option("y")
    axis = "x" if "x" in given.levels else "y"
    value = given.levels[axis]
    arguments.ignore("kde_kws line_kws")
    arguments.require(cumulative=False, common_bins=True, element="bars")
    stackings = {"layer": "layered", "stack": "stacked", "dodge": "grouped"}
    stat = arguments.choice("stat", "count", *(("density", *_SHARES) if _is_numeric(value.col) else ()))
    is_common = arguments.flag("common_norm", default=True)
    stacking = stackings[arguments.choice("multiple", *stackings)]
    fields: dict[str, object] = {
        "is_horizontal": axis == "y",
        "stacking": stacking if "hue" in given.levels else "layered",
        "value": Scale(title=stat.capitalize()),
        "omitted": ("density curves",) * arguments.flag("kde"),
    }
    arguments.ignore("shrink")
    if value.col.kind in c.TEXT and c.is_known(value.col):
        arguments.require(discrete=True)
        arguments.ignore("bins")
        counts = _Grouping(given, axis, arguments).summarize([], count_rows)
        return with_label(counts, arguments).plot("bar", skips_null=True, **fields)
    keys = [_key(role, given.levels[name]) for name, role in _GROUPS.items() if name in given.levels]
    bins = arguments.take("bins", "auto")
    counted = histogram(
        Variables(given.table, keys, [value]),
        "discrete" if arguments.flag("discrete") else bins,
        arguments.take("binrange"),
    )
    if stat != "count":
        if keys and is_common and counted.edges:
            refuse_option("stat")  # seaborn weighs each group by all its rows, also those outside the bins.
        counted = counted.normalized(stat, is_common=is_common)
    return counted._replace(counts=with_label(counted.counts, arguments)).plot(name_of(value), **fields)


def _heatmap(arguments: Arguments, axes: Axes) -> Plot:
    arguments.bind("data")
    arguments.ignore(
        ARTIST_STYLES, "annot_kws cbar cbar_ax cbar_kws center fmt linecolor robust square vmax vmin"
    )
    table = table_of(arguments.take("data"), "data")
    if arguments.has("mask"):
        table = table.mask(table_of(arguments.take("mask"), "mask").to_numpy().astype(bool))
    for axis in "xy":
        labels = arguments.take(f"{axis}ticklabels", True)
        if not isinstance(labels, str | int):
            axes.change(axis, "labels", tick_labels(labels))
    annotations = arguments.take("annot", False)
    plot = heat_map(table, has_labels=True).with_fields(has_value_labels=annotations is True)
    return plot if isinstance(annotations, bool) else plot.omitting("annotations")


def _grid(default: str, arguments: Arguments, axes: Axes) -> Plot:
    """A function that makes its own figure, with a panel for each `row` and `col`."""
    kind = arguments.take("kind", default)
    if not isinstance(kind, str) or f"{kind}plot" not in PLOTS:
        refuse_option("kind")
    arguments.ignore("aspect col_wrap height legend_out margin_titles")
    arguments.require(sharex=True, sharey=True)
    return PLOTS[f"{kind}plot"](arguments, axes)._replace(has_plain_legend=False)


PLOTS: Final[Mapping[str, Callable[[Arguments, Axes], Plot]]] = {
    "barplot": _barplot,
    "boxplot": _boxplot,
    "catplot": partial(_grid, "strip"),
    "countplot": _countplot,
    "displot": partial(_grid, "hist"),
    "heatmap": _heatmap,
    "histplot": _histplot,
    "lineplot": _lineplot,
    "pointplot": partial(_barplot, has_points=True),
    "relplot": partial(_grid, "scatter"),
    "scatterplot": _scatterplot,
    "violinplot": _violinplot,
}

"""The table behind a plot.

Most plots draw the table that they are given. Some aggregate it first, as `seaborn.countplot` does, and their
table is that aggregate. Only the columns and categories that are drawn belong to it.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final, TypeAlias, cast

import numpy as np
import pandas as pd
from pandas.api.typing import SeriesGroupBy

from zkp_nb.compiler.version_3.bins import (
    HAS_AUTOMATIC_RULE,
    automatic_count,
    equal_bin_starts,
    listed_bin_starts,
)
from zkp_nb.formats.plan.expressions import Unsupported

Data: TypeAlias = "pd.DataFrame | pd.Series[float]"

_GROUPS: Final = ("hue", "row", "col", "color", "style", "facet_row", "facet_col")
_ROLES: Final = ("labels", "names", "x", "y", "z", "height", "width", "values", *_GROUPS)
_MAY_BE_STYLES: Final = ("color", "style")
_DEFAULT_BINS: Final = 10
_OTHER_HISTOGRAMS: Final = (
    *("weights", "density", "cumulative", "range", "histnorm", "barnorm"),
    *("binwidth", "binrange", "discrete", "log_scale"),
)
_ORDERS: Final = {"hue": "hue_order", "row": "row_order", "col": "col_order"}
_ESTIMATORS: Final = {
    "mean": "mean",
    "median": "median",
    "sum": "sum",
    "len": "count",
    "max": "max",
    "min": "min",
}


@dataclass(frozen=True)
class Plot:
    """A call of a plotting function.

    Attributes:
        name: of the function, or the `kind` of a plot by pandas.
        owner: the table on which a plot by pandas is called.
        as_data: gives a frame or series for a table, an array or a list, and None for any other argument.
    """

    name: str
    args: Sequence[object]
    options: Mapping[str, object]
    as_data: Callable[[object], Data | None]
    owner: object = None

    def text_option(self, name: str, default: str) -> str:
        """An option that is a word, or a function that stands for its name."""
        value = self.options.get(name, default)
        return value if isinstance(value, str) else str(getattr(value, "__name__", ""))

    def refuse_options(self, *names: str) -> None:
        """Raises `Unsupported` if one of these is given."""
        for name in names:
            if self.options.get(name) is not None and self.options[name] is not False:
                raise Unsupported(f"A plot with `{name}` is not supported.", todo="Compute its table first.")


def is_chart(name: str) -> bool:
    """Whether a function of a plotting library draws data."""
    return name in _TABLES


def chart_table(plot: Plot) -> Data | None:
    """The table behind a plot; None if it is given no data. Raises `Unsupported` if that table is not known."""
    if plot.owner is not None:
        return _pandas_table(plot)
    return _TABLES[plot.name](plot)


def _pandas_table(plot: Plot) -> Data | None:
    table = plot.as_data(plot.owner)
    if table is None:
        raise Unsupported("A plot of this value is not supported.", todo="Plot a frame or a series.")
    is_histogram = plot.text_option("kind", plot.name) == "hist" and "by" not in plot.options
    is_box = plot.text_option("kind", plot.name) in ("box", "boxplot")
    if table.ndim == 1 and is_box and "by" not in plot.options:
        return _quartiles(_as_series(table).to_frame("value"))
    if table.ndim == 1:
        return (
            _histogram(replace(plot, name="hist", args=[table], owner=None))
            if is_histogram and not plot.args
            else table
        )
    frame = cast(pd.DataFrame, table)
    names = ("column", "by") if plot.name in ("hist", "boxplot") else ("x", "y")
    options = {**dict(zip(names, plot.args, strict=False)), **plot.options}
    keys = _labels(frame, options.get("x"))
    drawn = _labels(frame, options.get("y", options.get("column")))
    if not drawn:
        drawn = [label for label in frame.columns if label not in keys and _is_numeric(frame[label])]
    groups = _labels(frame, options.get("by"))
    drawn = [label for label in drawn if label not in groups]
    if is_box and (len(drawn) == 1 or not groups) and (plot.name == "boxplot" or not plot.args):
        return _quartiles(frame.groupby(groups, observed=True)[drawn[0]] if groups else frame[drawn])
    if is_histogram and len(drawn) == 1 and len(plot.args) < 2 and not keys:
        options = {name: value for name, value in plot.options.items() if name != "y"}
        return _histogram(Plot("hist", [frame[drawn[0]]], options, plot.as_data))
    return frame.set_index(keys, drop=False)[drawn] if keys else frame[drawn]


def _as_series(data: Data) -> pd.Series[float]:
    if data.ndim != 1:
        raise Unsupported(
            "A plot is given a frame in the place of one column.", todo="Draw each column by itself."
        )
    return cast("pd.Series[float]", data)


def _labels(frame: pd.DataFrame, chosen: object) -> list[str]:
    """pandas takes an integer that is no label for a position."""
    if chosen is None:
        return []
    labels = [*chosen] if isinstance(chosen, list | pd.Index) else [chosen]
    return [frame.columns[it] if isinstance(it, int) and it not in frame.columns else it for it in labels]  # type: ignore[misc]


def _is_numeric(column: Data) -> bool:
    return getattr(column.dtype, "kind", "O") in ("i", "u", "f")


def _variables(plot: Plot, positional: Sequence[str]) -> tuple[pd.DataFrame | None, dict[str, str]]:
    """A frame of what the call draws, and the column for each role, such as `x` or `hue`."""
    args = [*plot.args]
    given = next((plot.options[name] for name in ("data", "data_frame") if name in plot.options), None)
    source = plot.as_data(given)
    if source is None and args and (first := plot.as_data(args[0])) is not None and first.ndim == 2:
        source = first
        del args[0]
    if len([arg for arg in args if not isinstance(arg, str | int | float)]) > len(positional):
        raise Unsupported("One call draws several series.", todo="Draw each in a call of its own.")
    options = {**dict(zip(positional, args, strict=False)), **plot.options}
    frame = (
        None
        if source is None
        else cast(pd.DataFrame, _as_series(source).to_frame() if source.ndim == 1 else source)
    )
    roles: dict[str, str] = {}
    columns: dict[str, Data] = {}
    for role in _ROLES:
        value = options.get(role)
        if isinstance(value, str) and frame is not None and value in (*frame.columns, *frame.index.names):
            roles[role] = value
            columns[value] = (frame if value in frame.columns else frame.reset_index())[value]
        elif role not in _MAY_BE_STYLES and (vector := plot.as_data(value)) is not None:
            roles[role] = role
            columns[role] = vector
    if not columns:
        return frame, roles
    first_name, *other_names = columns
    drawn = _as_series(columns[first_name]).to_frame(first_name)
    for name in other_names:
        drawn[name] = columns[name].to_numpy()
    return drawn.reset_index(drop=True), roles


def _given_table(plot: Plot) -> Data | None:
    plot.refuse_options("vars", "x_vars", "y_vars")
    positional = {"bar": ("x", "height"), "barh": ("y", "width"), "pie": ("x", "explode", "labels")}
    frame, roles = _variables(plot, positional.get(plot.name, ("x", "y")))
    if plot.name == "pie" and frame is not None and [*roles] == ["names"]:
        return _count(frame, [*roles.values()])
    # plotly counts the rows of a bar chart that has labels and no values.
    axes = [name for role, name in roles.items() if role not in _GROUPS]
    if plot.name == "bar" and frame is not None and len(axes) == 1 and frame[axes[0]].dtype.kind == "O":
        return _count(frame, [*roles.values()])
    return frame


def _matrix(plot: Plot) -> Data | None:
    table = plot.as_data(plot.args[0] if plot.args else plot.options.get("data"))
    if table is None or plot.options.get("mask") is None:
        return table
    return table.mask(cast(pd.DataFrame, plot.as_data(plot.options["mask"])).to_numpy().astype(bool))


def _listed_categories(plot: Plot, frame: pd.DataFrame, roles: Mapping[str, str], axis: str) -> pd.DataFrame:
    """seaborn draws only the categories that `order` lists."""
    for role, option in {axis: "order", **_ORDERS}.items():
        if role in roles and (order := plot.options.get(option)) is not None:
            frame = frame[frame[roles[role]].isin(cast("list[str]", order))]
    return frame


def _count(frame: pd.DataFrame, keys: Sequence[str]) -> Data:
    return frame.groupby([*dict.fromkeys(keys)], observed=True).size().to_frame("count")


def _counts(plot: Plot) -> Data | None:
    frame, roles = _variables(plot, ("x",))
    if frame is None or not roles:
        return frame
    counts = _count(_listed_categories(plot, frame, roles, "x" if "x" in roles else "y"), [*roles.values()])
    stat = plot.text_option("stat", "count")
    if stat == "count":
        return counts
    if plot.name != "countplot":
        plot.refuse_options("stat")
    plot.refuse_options("row", "col")
    # seaborn divides by all rows, also those that it does not draw.
    fractions = cast(pd.DataFrame, counts)["count"] / frame.shape[0]
    return (fractions * 100 if stat == "percent" else fractions).to_frame(stat)


def _histogram(plot: Plot) -> Data | None:
    """The count of each label or bin. If the bins are not known, its table is the rows that it is given."""
    bins = plot.options.get("bins")
    if plot.name == "hist" and bins is None:
        bins = plot.args[1] if len(plot.args) == 2 else _DEFAULT_BINS
        plot = replace(plot, args=plot.args[:1]) if len(plot.args) == 2 else plot
    frame, roles = _variables(plot, ("x",))
    if (
        plot.name == "histogram"
        and frame is not None
        and {"x", "y"} <= {*roles}
        and frame[roles["x"]].dtype.kind == "O"
    ):
        plot.refuse_options("orientation", *_OTHER_HISTOGRAMS)
        estimator = plot.text_option("histfunc", "sum").replace("avg", "mean").replace("count", "len")
        return _statistics(replace(plot, options={**plot.options, "estimator": estimator}))
    if frame is None or "x" not in roles or "y" in roles or plot.text_option("multiple", "") == "fill":
        return frame
    plot.refuse_options(*_OTHER_HISTOGRAMS)
    if frame[roles["x"]].dtype.kind == "O":
        return _counts(plot)
    if plot.text_option("stat", "count") != "count" or plot.text_option("kind", "hist") != "hist":
        return frame
    is_seaborn = plot.name in ("histplot", "displot")
    is_automatic = HAS_AUTOMATIC_RULE and is_seaborn and plot.text_option("bins", "auto") == "auto"
    has_known_bins = is_automatic or isinstance(bins, int | list | tuple | range | np.ndarray)
    if not (has_known_bins and _is_numeric(frame[roles["x"]])):
        return frame
    if plot.options.get("common_bins") is False:
        return frame
    frame = frame.dropna()
    values = frame[roles["x"]]
    if is_automatic or isinstance(bins, int):
        frame["bin from"] = equal_bin_starts(
            values, bins if isinstance(bins, int) else automatic_count(values)
        )
    else:
        frame["bin from"] = listed_bin_starts(values, np.asarray(bins).tolist())
    groups = [name for role, name in roles.items() if role != "x"]
    return _count(_listed_categories(plot, frame, roles, "x"), [*groups, "bin from"])


def _statistics(plot: Plot) -> Data | None:
    """The estimate of each bar or point, or the quartiles of each box."""
    frame, roles = _variables(plot, ("x", "y") if plot.name in ("box", "histogram") else ("y",))
    if frame is None or not roles.keys() & {"x", "y"}:
        return frame
    plot.refuse_options("weights", "units", "log_scale")
    is_horizontal = "x" in roles and (
        "y" not in roles
        or plot.text_option("orient", "").startswith(("h", "y"))
        or frame[roles["y"]].dtype.kind not in "iufb"
    )
    measured, axis = ("x", "y") if is_horizontal else ("y", "x")
    frame = _listed_categories(plot, frame, roles, axis)
    keys = [*dict.fromkeys(name for role, name in roles.items() if role != measured)]
    name = roles[measured]
    values = frame.groupby(keys, observed=True)[name] if keys else frame[[name]]
    if plot.name in ("boxplot", "violinplot"):
        return _quartiles(values) if plot.text_option("inner", "box").startswith(("box", "quart")) else frame
    if plot.name == "box":  # plotly has quartiles of its own, and the same median.
        return values.median().to_frame("median")
    if not keys:
        return frame
    estimator = _ESTIMATORS.get(plot.text_option("estimator", "mean"))
    if estimator is None:
        raise Unsupported("This `estimator` of a plot is not supported.", todo="Compute its table first.")
    return cast(pd.DataFrame, getattr(values, estimator)().to_frame(f"{estimator} of {name}"))


def _quartiles(values: pd.DataFrame | SeriesGroupBy[float, tuple[Hashable, ...]]) -> Data:
    table = values.quantile(0.25).to_frame("lower quartile")
    return table.assign(**{"median": values.median(), "upper quartile": values.quantile(0.75)})


def _refuse_grammar(_: Plot) -> Data:
    raise Unsupported(
        "Later calls choose the rows and columns that this chart draws.", todo="Display its table too."
    )


def _by_kind(plot: Plot) -> Data | None:
    name = plot.text_option("kind", "scatter") + "plot"
    return _TABLES.get(name, _given_table)(replace(plot, name=name))


_DRAW_THEIR_INPUT: Final = (
    *("plot", "bar", "barh", "pie", "scatter", "line", "area", "step", "stem", "errorbar", "violin"),
    *("scatterplot", "stripplot", "swarmplot", "boxenplot", "kdeplot", "distplot", "ecdfplot"),
    *("regplot", "lmplot", "jointplot", "pairplot", "Bar", "Pie", "Scatter", "Box", "Heatmap"),
)
_TABLES: Final[dict[str, Callable[[Plot], Data | None]]] = {
    **dict.fromkeys(_DRAW_THEIR_INPUT, _given_table),
    **dict.fromkeys(("heatmap", "imshow", "matshow"), _matrix),
    **dict.fromkeys(("Chart", "ggplot"), _refuse_grammar),
    **dict.fromkeys(("hist", "histplot", "displot", "histogram", "Histogram"), _histogram),
    **dict.fromkeys(("barplot", "pointplot", "lineplot", "boxplot", "violinplot", "box"), _statistics),
    **dict.fromkeys(("catplot", "relplot"), _by_kind),
    "countplot": _counts,
}

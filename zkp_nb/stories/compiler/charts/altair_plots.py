"""Charts of Altair that have one mark, and no transform other than the aggregate of a channel."""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Final, NamedTuple

from zkp_nb.formats.methods.charts import Mark, Order, Role, Scale
from zkp_nb.formats.methods.looks import Unit
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas.table import Level, Table
from zkp_nb.stories.compiler.charts.arguments import (
    COMPUTE_FIRST,
    Arguments,
    constant_list,
    ignore_or_raise,
    ignore_or_refuse,
    refuse_option,
)
from zkp_nb.stories.compiler.charts.canvas import Axes, Plot
from zkp_nb.stories.compiler.charts.statistics import (
    WHISKER_REACH,
    box_numbers,
    box_plot,
    count_rows,
    estimate,
    stack_heights,
    transform,
)
from zkp_nb.stories.compiler.charts.units import d3_unit
from zkp_nb.stories.compiler.charts.variables import Key, Variables, is_number, label_text, table_of
from zkp_nb.stories.compiler.charts.words import fixed_text, text_pieces
from zkp_nb.stories.compiler.shown.log import LOG

_SHORTHAND: Final = re.compile(r"(?:(\w+)\(([^.\[\]\\:()]*)\)|([^.\[\]\\:()]*))(?::([NOQT]))?")
_MARKS: Final[Mapping[str, Mark]] = {
    "mark_arc": "pie",
    "mark_area": "area",
    "mark_bar": "bar",
    "mark_boxplot": "box",
    "mark_circle": "point",
    "mark_line": "line",
    "mark_point": "point",
    "mark_rect": "heatmap",
    "mark_square": "point",
}
_MARK_STYLES: Final = """
    color cornerRadius cornerRadiusEnd cornerRadiusTopLeft cornerRadiusTopRight fill fillOpacity filled innerRadius
    line opacity outerRadius size stroke strokeDash strokeWidth tooltip"""
_GUIDE_STYLES: Final = """
    columns direction domain grid labelAngle labelFontSize labelLimit orient tickCount tickMinStep ticks
    titleFontSize values"""
_AGGREGATES: Final = ("", "count", "sum", "mean", "average", "median", "min", "max")


class Step(NamedTuple):
    """One call in a chain such as `alt.Chart(df).mark_bar()` or `alt.X("pay").title("Pay")`."""

    name: str
    args: tuple[object, ...]
    options: Mapping[str, object]


class Chain(NamedTuple):
    """The calls that have made an object of Altair. Each call returns a copy, but an assignment adds a step."""

    steps: list[Step]


@dataclass
class _Channel:
    """An encoding. `sort` is as Altair takes it."""

    field: str
    aggregate: str
    type: str
    title: str
    sort: object
    is_log: bool
    is_stacked: bool
    unit: Unit = ""


@dataclass(frozen=True)
class _SortField:
    """An order by the aggregate of a field."""

    field: object
    aggregate: str
    is_ascending: bool


def _sort_field(given: Arguments) -> _SortField:
    order = given.choice("order", "ascending", "descending")
    sort = _SortField(given.take("field", ""), given.choice("op", *_AGGREGATES), order == "ascending")
    given.finish()
    return sort


def _properties(value: object, first: str) -> Arguments:
    """The properties of a shorthand, a dictionary, or an object such as `alt.X(...)`."""
    chain = LOG.get().meaning_of(value)
    if not isinstance(chain, Chain):
        return Arguments((), value if isinstance(value, dict) else {first: value})
    (_, args, options), *setters = chain.steps
    arguments = Arguments(args, options)
    arguments.bind(first)
    for name, args, options in setters:
        arguments.options[name] = args[0] if args else {**options}
    return arguments


def channel_of(value: object, table: Table) -> _Channel:
    """The encoding that an argument of `encode` describes."""
    given = _properties(value, "shorthand")
    shorthand = given.take("shorthand" if given.has("shorthand") else "field", "")
    parts = _SHORTHAND.fullmatch(shorthand) if isinstance(shorthand, str) else None
    if not parts:
        refuse_option("encode")
    field = parts[2] or parts[3] or ""
    given.options.setdefault("aggregate", parts[1])
    aggregate = given.take("aggregate", "")
    if not (isinstance(aggregate, str) and aggregate in _AGGREGATES):
        refuse_option("aggregate")
    kind = parts[4] or given.choice("type", "", "nominal", "ordinal", "quantitative", "temporal")[:1].upper()
    sort = given.options.pop("sort", "ascending")
    if isinstance(sort, dict) or isinstance(LOG.get().meaning_of(sort), Chain):
        sort = _sort_field(_properties(sort, "field"))
    if aggregate != "count":
        col = table[field].col
        inferred = "Q" if is_number(col) else "T" if col.kind == "time" else "N"
        if kind in ("Q", "T") and kind != inferred and not (aggregate and col.kind == "bool"):
            refuse_option("type")
        if col.categories and not kind and sort == "ascending":
            sort = [*col.categories]
        kind = kind or inferred
    default = (
        "Count of Records"
        if aggregate == "count"
        else f"{aggregate.title()} of {field}"
        if aggregate
        else field
    )
    title = given.options.pop("title", default)
    unit: Unit = ""
    for name in ("axis", "legend", "header"):
        guide = _properties(given.take(name), name)
        title = guide.options.pop("title", title)
        unit = d3_unit(guide.take("format")) or unit
        guide.ignore(_GUIDE_STYLES)
        guide.finish()
    scale = _properties(given.take("scale"), "scale")
    scale.ignore("nice padding range scheme zero", "domain" if kind in ("Q", "") else "")
    is_log = scale.choice("type", "linear", "log") == "log"
    scale.finish()
    is_stacked = given.options.get("stack", True) is not None and given.choice("stack", True, "zero", False)
    given.ignore("format")
    given.finish()
    return _Channel(field, aggregate, kind or "Q", fixed_text(title), sort, is_log, bool(is_stacked), unit)


def altair_plot(chain: Chain, axes: Axes) -> Plot:
    """The plot of a chart that is shown."""
    mark: Mark | None = None
    has_markers = False
    data = None
    for name, args, options in chain.steps:
        arguments = Arguments(args, options)
        if name in ("Chart", "properties"):
            arguments.bind("data")
            data = arguments.take("data", data)
            arguments.ignore("height width")
            for title in filter(arguments.has, ("title", "figure_title")):
                text = _properties(arguments.take(title), "text").take("text")
                axes.change("chart", title, text_pieces(text))
            arguments.finish()
        elif name in _MARKS:
            mark = _MARKS[name]
            has_markers = arguments.ignore("point")
            arguments.ignore(_MARK_STYLES)
            arguments.finish()
        elif name in ("layer", "concat"):
            raise Unsupported(
                f"A chart of Altair with `{name}` is not supported.",
                todo="Show each part on its own with `display(...)`, and leave out layers of text or rules.",
            )
        elif not re.fullmatch(r"encode|interactive|configure_(axis\w*|header|legend|title|view)", name):
            error = Unsupported(f"A chart of Altair with `{name}` is not supported.", todo=COMPUTE_FIRST)
            if re.fullmatch(r"(transform|mark)_\w+|facet|repeat|[hv]concat|\w+Chart", name):
                raise error
            ignore_or_raise(error)
    if mark is None:
        refuse_option("mark")
    table = table_of(data, "data")
    return _plot(mark, table, _channels(encodings_of(chain), table)).with_fields(has_markers=has_markers)


def encodings_of(chain: Chain) -> dict[str, object]:
    """The channels of a chart, by their names."""
    encodings: dict[str, object] = {}
    for name, args, options in chain.steps:
        if name == "encode":
            encodings |= {**{_class_name(value): value for value in args}, **options}
    return encodings


def _class_name(value: object) -> str:
    chain = LOG.get().meaning_of(value)
    name = chain.steps[0].name if isinstance(chain, Chain) else "encode"
    return name[0].lower() + name[1:]


def _channels(encodings: dict[str, object], table: Table) -> dict[str, _Channel]:
    tooltips = encodings.pop("tooltip", [])
    channels = {}
    for name, value in encodings.items():
        if name in ("color", "opacity", "size") and _class_name(value) == "value":
            continue
        if name in ("x", "y", "theta"):
            channels[name] = channel_of(value, table)
        elif channel := _optional_channel(value, table):
            channels[name] = channel
    given_tips = tooltips if isinstance(tooltips, list) else [tooltips]
    tips = [channel for tip in given_tips if (channel := _optional_channel(tip, table))]
    # The field of a tooltip splits the groups of an aggregate, as that of any channel does.
    if any(channel.aggregate for channel in (*channels.values(), *tips)):
        groups = {channel.field for channel in channels.values() if not channel.aggregate}
        is_split = any(not tip.aggregate and tip.field not in groups for tip in tips)
        if is_split or not any(channel.aggregate for channel in channels.values()):
            ignore_or_refuse("tooltip")
    return channels


def _optional_channel(value: object, table: Table) -> _Channel | None:
    """A channel that may be only a style, such as a colour that highlights one bar. None if it is ignored."""
    try:
        return channel_of(value, table)
    except Unsupported as error:
        ignore_or_raise(error)
        return None


def _axes_of(mark: Mark, channels: Mapping[str, _Channel]) -> tuple[str, str, str]:
    """The channels of the positions, the values and the series."""
    if mark == "pie":
        return "color", "theta", ""
    if mark == "heatmap":
        return "y", "color", "x"
    if not {"x", "y"} <= channels.keys():
        raise Unsupported("This chart has only one axis.", todo="Give it `x` and `y`.")
    is_horizontal = channels["x"].aggregate or channels["y"].type != "Q"
    return ("y", "x", "color") if is_horizontal else ("x", "y", "color")


def _plot(mark: Mark, table: Table, channels: dict[str, _Channel]) -> Plot:
    axis, measured, coloured = _axes_of(mark, channels)
    position = channels[axis]
    value = channels.pop(measured)
    offset = channels.pop(f"{axis}Offset", None)
    if offset and (mark not in ("bar", "box") or channels.setdefault(coloured, offset).field != offset.field):
        refuse_option(f"{axis}Offset")
    roles: dict[str, Role] = {axis: "position", coloured: "series", "row": "panel", "column": "panel"}
    is_continuous = position.type in "QT"
    if position.aggregate:
        refuse_option(axis)
    for name, channel in list(channels.items()):
        if name != axis and (name not in roles or channel.aggregate or channel.type in "QT"):
            ignore_or_refuse(name)
            del channels[name]
    if is_continuous and mark in ("pie", "heatmap"):
        raise Unsupported(
            "The labels of this chart are on a continuous scale.", todo="Give them the type `O`."
        )
    if value.type != "Q" or value.sort != "ascending" or (mark == "box" and value.aggregate):
        refuse_option(measured)
    sort = position.sort
    if isinstance(sort, _SortField) and (sort.field, sort.aggregate) == (
        value.field,
        value.aggregate or "sum",
    ):
        position.sort = measured if sort.is_ascending else f"-{measured}"
    keys = [_key(role, channels[name], table) for name, role in roles.items() if name in channels]
    rows = Variables(
        table, keys, [] if value.aggregate == "count" else [Level(value.field, table[value.field].col)]
    )
    result = _summarize(mark, rows.without_nulls(keys[0].col) if is_continuous else rows, value)
    result = _ordered(result, position, measured, is_summed=mark == "bar" and value.is_stacked and not offset)
    if mark == "box":
        plot = box_plot(result, has_outliers=True, is_horizontal=axis == "y")
    else:
        plot = result.plot(
            mark,
            is_continuous=is_continuous,
            is_horizontal=measured == "x",
            stacking="grouped"
            if offset
            else "stacked"
            if value.is_stacked and mark in ("bar", "area")
            else "layered",
        )
    plot = plot.with_scale("position", title=position.title, is_log=position.is_log, unit=position.unit)
    plot = plot.with_scale("series", title=channels[coloured].title) if coloured in channels else plot
    return plot.with_fields(value=Scale(title=value.title, is_log=value.is_log, unit=value.unit))


def _key(role: Role, channel: _Channel, table: Table) -> Key:
    listed = constant_list(channel.sort)
    is_ascending = isinstance(channel.sort, str) and channel.sort == "ascending"
    if role != "position" and not (is_ascending or listed):
        ignore_or_refuse("sort")
    col = replace(table[channel.field].col, categories=None)
    order: Order = "ascending" if is_ascending else "appearance"
    return Key(role, channel.field, col, order, tuple(map(label_text, listed or ())))


def _summarize(mark: Mark, rows: Variables, value: _Channel) -> Variables:
    if value.aggregate == "count":
        return count_rows(rows)
    if mark == "box":
        return box_numbers(rows, WHISKER_REACH)
    if value.aggregate:
        return estimate(rows, value.aggregate.replace("average", "mean"))
    return stack_heights(rows) if mark in ("bar", "pie") and value.is_stacked else rows


def _ordered(result: Variables, position: _Channel, measured: str, *, is_summed: bool) -> Variables:
    """Sorts the rows as the axis is, since a line joins its points in that order."""
    key, *groups = result.keys
    sort = position.sort
    if position.type in "QT" and sort != "ascending":
        refuse_option("sort")
    if sort is None or key.listed:
        ranks = [transform(replace(result, keys=[key]), result.table.places(), "min").col] if groups else []
        if key.listed:
            places = {label: place for place, label in enumerate(key.listed)}
            ranks.insert(0, result.series(key.col).astype(str).map(places).col)
        return result.sort(*ranks) if ranks else result
    result = replace(result, keys=[key._replace(order="appearance"), *groups])
    if sort in ("ascending", "descending"):
        return result.sort(key.col, ascending=sort == "ascending", nulls_first=sort == "ascending")
    is_split = any(group.name != key.name for group in groups)
    if sort not in (measured, f"-{measured}") or is_split or not is_summed:
        raise Unsupported(
            "A chart with this `sort` is not supported.", todo="Sort its table, and pass `sort=None`."
        )
    return result.sort(result.values[0].col, ascending=sort == measured)

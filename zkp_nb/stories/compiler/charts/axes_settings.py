"""The calls that change matplotlib's axes without drawing data. Any that is not listed is an unknown call."""

from __future__ import annotations

import math
import re
from collections.abc import Callable, Mapping
from functools import partial
from typing import Final

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.stories.compiler.charts.arguments import Arguments, ignore_or_raise, keeps_looks
from zkp_nb.stories.compiler.charts.canvas import Axes, Figure, Plot
from zkp_nb.stories.compiler.charts.matplotlib_plots import are_places
from zkp_nb.stories.compiler.charts.reference_lines import draws_lines
from zkp_nb.stories.compiler.charts.units import TickFormat, formatter_unit
from zkp_nb.stories.compiler.charts.words import text_pieces, tick_labels
from zkp_nb.stories.compiler.shown.log import LOG

_HARMLESS: Final = re.compile(
    r"""(\w+\.)*(get_?\w*|set_(alpha|\w*color|font\w*|ha|hatch|horizontalalignment|line\w+|rotation\w*|size\w*|va|weight
        |zorder|tick_params|ticks_position|label_position|label_coords|(major|minor)_locator)|grid|tick_\w+)
    |(spines|patch|canvas|\w+\.colorbar|colorbar)\b.*
    |(get_legend|legend|legend_|_legend|[xy]axis|get_[xy]axis)\.(remove|set_(visible|bbox_to_anchor|frame_on|loc))
    |set_(aspect|axis_o(n|ff)|axisbelow|box_aspect|dpi|fig(height|width)|frame_on|position|titles|\w*layout\w*)
    |add_legend|align_\w*labels|autofmt_xdate|autoscale\w*|axis|box|despine|draw|io(n|ff)|label_outer|locator_params
    |margins|minorticks_o(n|ff)|pause|savefig|subplots_adjust|ticklabel_format|tight_layout""",
    re.VERBOSE,
)
_ONLY_SETS: Final = re.compile(r"(.*\.)?((set|update|for_each)(_\w+)?|remove)")
"""The unknown methods that add nothing to a chart."""

_TITLE_TEXT: Final = re.compile(r"([xy])axis\.label\.set_text")


def change_axes(axes: Axes, method: str, arguments: Arguments) -> None:
    """Applies a method such as `set_title` or `yaxis.grid`. Raises `Unsupported` if its effect is not known."""
    if draws_lines(axes, method, arguments):
        return
    for pattern, handler in _HANDLERS.items():
        if match := re.fullmatch(pattern, method):
            handler(axes, arguments, *filter(None, match.groups()))
            return
    if keeps_looks() and (match := _TITLE_TEXT.fullmatch(method)):
        _set_title(axes, arguments, match[1])
    elif not _HARMLESS.fullmatch(method):
        unknown_call(axes, method, arguments)


def unknown_call(axes: Axes, method: str, arguments: Arguments) -> None:
    """Ignores or refuses a method. The comparison sees what it changes in a plot, but not what else it draws."""
    error = Unsupported(f"`{method}` may change what the chart shows.", todo="Leave it out.")
    may_draw = not _ONLY_SETS.fullmatch(method)
    if may_draw and arguments.has_data:
        raise error
    ignore_or_raise(error)
    if may_draw:
        _add_artist(axes, arguments)


def _set_properties(axes: Axes, arguments: Arguments, method: str) -> None:
    for name, value in arguments.options.items():
        change_axes(axes, f"{method}_{name}", Arguments([value], {}))


def _set_title(axes: Axes, arguments: Arguments, target: str) -> None:
    named = (arguments.options.get(name) for name in ("label", "xlabel", "ylabel", "title"))
    text = next((text for text in (*arguments.args, *named) if text is not None), None)
    axes.change(target, "title", text_pieces(text))


def _set_axis_titles(axes: Axes, arguments: Arguments) -> None:
    arguments.bind("x_var y_var")
    for axis in "xy":
        if arguments.has(f"{axis}_var"):
            axes.change(axis, "title", text_pieces(arguments.take(f"{axis}_var")))


def _invert(axes: Axes, _: Arguments, axis: str) -> None:
    axes.change(axis, "inverts", True)


def _set_scale(axes: Axes, arguments: Arguments, axis: str) -> None:
    arguments.bind("value")
    axes.change(axis, "is_log", arguments.choice("value", "linear", "log") == "log")


def _set_ticks(axes: Axes, arguments: Arguments, axis: str, name: str) -> None:
    arguments.bind("ticks labels" if name == "ticks" else "labels")
    if arguments.flag("minor"):
        return
    if arguments.has("ticks"):
        axes.change(axis, "is_aligned", are_places(arguments.take("ticks")))
    if arguments.has("labels"):
        labels = arguments.take("labels")
        meaning = LOG.get().meaning_of(labels)
        axes.change(axis, "labels", meaning if isinstance(meaning, TickFormat) else tick_labels(labels))


def _set_formatter(axes: Axes, arguments: Arguments, axis: str) -> None:
    arguments.bind("formatter")
    axes.change(axis, "unit", formatter_unit(arguments.take("formatter")))


def set_limits(axes: Axes, arguments: Arguments, axis: str) -> None:
    """Constant limits widen an axis. A chart is always drawn whole."""
    named = (value for name, value in arguments.options.items() if name not in ("auto", "emit"))
    given = [*arguments.args, *named]
    limits = given[0] if given and isinstance(given[0], list | tuple) else given
    numbers = [
        float(limit) for limit in limits[:2] if isinstance(limit, int | float) and math.isfinite(limit)
    ]
    if numbers:
        axes.change(axis, "reach", tuple(numbers))


def _label_bars(axes: Axes, arguments: Arguments) -> None:
    if arguments.args[1:] or arguments.has("labels"):
        _add_text(axes, arguments)
    else:
        axes.change("chart", "has_value_labels", True)


def _omit(axes: Axes, _: Arguments, part: str = "annotations") -> None:
    axes.change("chart", "omitted", part)


def _add_text(axes: Axes, _: Arguments) -> None:
    axes.change("texts", "omitted", "annotations")


def _add_artist(axes: Axes, arguments: Arguments) -> None:
    _omit(axes, arguments)
    axes.has_other_artists = True


def _change_legend(axes: Axes, arguments: Arguments) -> None:
    arguments.bind("handles labels" if arguments.args[1:] else "labels")
    if arguments.has("title"):
        axes.change("series", "title", text_pieces(arguments.take("title")))
    if arguments.has("labels") or arguments.has("handles"):
        axes.change("series", "names_series", [*axes.layers])
    labels = tick_labels(arguments.take("labels"))
    # Without a certain order of the handles, the series keep their proven labels.
    is_plain = not (axes.has_other_artists or arguments.has("handles"))
    axes.change("series", "legend", ([*axes.layers], labels) if is_plain else None)


def add_figure_legend(figure: Figure, arguments: Arguments) -> None:
    """Applies the legend of a figure. It names only the plots that have no labels of their own."""
    if not (arguments.args or arguments.has("labels") or arguments.has("handles")):
        return
    for axes in figure.axes.values():
        plots = [layer.plot for layer in axes.layers if isinstance(layer.plot, Plot)]
        if len(figure.axes) == 1 and not any(plot.has_legend_labels for plot in plots):
            _change_legend(axes, Arguments(arguments.args, arguments.options))
        else:
            axes.change("series", "names_series", [*axes.layers])


_HANDLERS: Final[Mapping[str, Callable[..., None]]] = {
    r"(set|.*\.set)": _set_properties,
    r"set_title|title\.set_text": partial(_set_title, target="chart"),
    r"(?:get_legend|legend_?|_legend)\.set_title": partial(_set_title, target="series"),
    r"set_([xy])labels?|([xy])axis\.set_label_text": _set_title,
    r"set_axis_labels": _set_axis_titles,
    r"invert_([xy])axis": _invert,
    r"set_([xy])scale": _set_scale,
    r"(?:set_([xy])|([xy])axis\.set_)(ticks|ticklabels)": _set_ticks,
    r"legend": _change_legend,
    r"bar_label": _label_bars,
    r"annotate|text": _add_text,
    r"arrow|ax[hv]?line|ax[hv]span|[hv]lines|figtext|table|add_artist|add_patch|refline|sup[xy]label": _add_artist,
    r"set_([xy])lim": set_limits,
    r"(?:get_)?([xy])axis\.set_major_formatter": _set_formatter,
    r".*\.set_(?:major|minor)_formatter": partial(_omit, part="tick formats"),
}
"""By the pattern of a method. A handler gets the axes, the arguments, and the groups that have matched."""

"""The calls that change matplotlib's axes without drawing data. Any that is not listed refuses their charts."""

from __future__ import annotations

import re
from typing import Final

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.methods.compiler.charts.arguments import Arguments
from zkp_nb.methods.compiler.charts.canvas import Axes
from zkp_nb.methods.compiler.charts.matplotlib_plots import are_places
from zkp_nb.methods.compiler.charts.words import text_pieces, tick_labels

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
_ANNOTATIONS: Final = re.compile(
    r"annotate|arrow|ax[hv](line|span)|axline|[hv]lines|(fig)?text|table|add_(artist|patch)|refline|sup[xy]label"
)
_TITLES: Final = {
    "set_title": "chart",
    "title.set_text": "chart",
    "get_legend.set_title": "series",
    "legend.set_title": "series",
    "legend_.set_title": "series",
    "_legend.set_title": "series",
    **{
        name: axis
        for axis in "xy"
        for name in (f"set_{axis}label", f"set_{axis}labels", f"{axis}axis.set_label_text")
    },
}


def change_axes(axes: Axes, method: str, arguments: Arguments) -> None:
    """Applies a method such as `set_title` or `yaxis.grid`. Raises `Unsupported` if its effect is not known."""
    method = re.sub(r"^([xy])axis\.set_(ticks|ticklabels)$", r"set_\1\2", method)
    if method in _TITLES:
        named = (arguments.options.get(name) for name in ("label", "xlabel", "ylabel", "title"))
        text = next((text for text in (*arguments.args, *named) if text is not None), None)
        axes.change(_TITLES[method], "title", text_pieces(text))
    elif method == "set" or method.endswith(".set"):
        for name, value in arguments.options.items():
            change_axes(axes, f"{method}_{name}", Arguments([value], {}))
    elif method == "set_axis_labels":
        arguments.bind("x_var y_var")
        for axis in "xy":
            if arguments.has(f"{axis}_var"):
                axes.change(axis, "title", text_pieces(arguments.take(f"{axis}_var")))
    elif match := re.fullmatch(r"(?:set|invert)_([xy])(axis|lim|scale|ticks|ticklabels)", method):
        _change_axis(axes, match[1], match[2], arguments)
    elif method == "legend":
        _change_legend(axes, arguments)
    elif method == "bar_label" and not (arguments.args[1:] or arguments.has("labels")):
        axes.change("chart", "has_value_labels", True)
    elif method == "bar_label" or _ANNOTATIONS.fullmatch(method):
        axes.change("chart", "omitted", "annotations")
        axes.has_other_artists |= method not in ("bar_label", "text", "annotate")
    elif re.search(r"\.set_(major|minor)_formatter$", method):
        axes.change("chart", "omitted", "tick formats")
    elif not _HARMLESS.fullmatch(method):
        raise Unsupported(f"`{method}` may change what the chart shows.", todo="Leave it out.")


def _change_axis(axes: Axes, axis: str, name: str, arguments: Arguments) -> None:
    if name == "axis":
        axes.change(axis, "inverts", True)
    elif name == "scale":
        arguments.bind("value")
        axes.change(axis, "is_log", arguments.choice("value", "linear", "log") == "log")
    elif name != "lim":  # A chart is drawn whole.
        arguments.bind("ticks labels" if name == "ticks" else "labels")
        if arguments.flag("minor"):
            return
        if arguments.has("ticks"):
            axes.change(axis, "is_aligned", are_places(arguments.take("ticks")))
        if arguments.has("labels"):
            axes.change(axis, "labels", tick_labels(arguments.take("labels")))


def _change_legend(axes: Axes, arguments: Arguments) -> None:
    arguments.bind("handles labels" if arguments.args[1:] else "labels")
    if arguments.has("title"):
        axes.change("series", "title", text_pieces(arguments.take("title")))
    labels = tick_labels(arguments.take("labels"))
    # Without a certain order of the handles, the series keep their proven labels.
    is_plain = not (axes.has_other_artists or arguments.has("handles"))
    axes.change("series", "legend", ([*axes.layers], labels) if is_plain else None)

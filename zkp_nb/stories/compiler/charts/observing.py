"""Follows the objects of plotting libraries through a script, and notes each chart that it draws.

To the compiler, these objects are unknown values. The log gives each a `Handle`, so that after
`ax = counts.plot.bar()`, the value of `ax.yaxis.grid` means `Handle(axes, ("yaxis", "grid"))`.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from typing import Final, NamedTuple

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.symbolic import Symbolic, Unknown
from zkp_nb.stories.compiler.charts import matplotlib_plots, plotly_plots, seaborn_plots
from zkp_nb.stories.compiler.charts.altair_parts import add_rules, colour_origin_of, mark_of, subplots_of
from zkp_nb.stories.compiler.charts.altair_plots import Chain, Step, altair_plot
from zkp_nb.stories.compiler.charts.arguments import COMPUTE_FIRST, Arguments, ignore_or_raise, keeps_looks
from zkp_nb.stories.compiler.charts.axes_settings import add_figure_legend, change_axes
from zkp_nb.stories.compiler.charts.canvas import Axes, Figure, Plot, Setting, loop_depth, path_condition
from zkp_nb.stories.compiler.charts.matplotlib_plots import PLACES
from zkp_nb.stories.compiler.charts.pandas_plots import pandas_plot
from zkp_nb.stories.compiler.charts.styling import (
    colour_origin,
    is_typed,
    note_changed,
    note_defaults,
    note_derived,
    note_restyling,
)
from zkp_nb.stories.compiler.charts.units import TickFormat, comprehension_format, ticker_format
from zkp_nb.stories.compiler.charts.words import text_pieces
from zkp_nb.stories.compiler.conventions.chart_calls import (
    ALTAIR_OUTPUTS,
    CHART_FUNCTIONS,
    NEW_CHART_FUNCTIONS,
    PLOT_METHODS,
)
from zkp_nb.stories.compiler.libraries.modules import Module
from zkp_nb.stories.compiler.libraries.subplots import AxesArray, Subplot, figure_and_axes
from zkp_nb.stories.compiler.libraries.unknown_code import MUTATORS
from zkp_nb.stories.compiler.objects.values import Foreign, is_constant, parts_of
from zkp_nb.stories.compiler.session import current
from zkp_nb.stories.compiler.shown.log import LOG, Piece
from zkp_nb.stories.compiler.shown.pieces import attempt

_LIBRARIES: Final = ("matplotlib", "pylab", "seaborn", "plotly", "altair", "plotnine")
_GRIDS: Final = (
    "catplot",
    "displot",
    "relplot",
    "jointplot",
    "pairplot",
    "lmplot",
    "FacetGrid",
    "clustermap",
)
_OTHER_DEFAULTS: Final = re.compile(r"hist(\.bins)?|boxplot(\.whiskers)?")
_PYPLOT_SETTERS: Final = re.compile(r"title|[xy](label|lim|scale|ticks)")
_PYPLOT_GLOBALS: Final = re.compile(
    r"[A-Z]\w*|rc\w*|get_\w+|colormaps|io(n|ff)|savefig|set_cmap|switch_backend|xkcd"
)
_CHANGES_ARTIST: Final = re.compile(r"set_(height|width|[xy]?data|offsets|array|theta[12]|[xy]|xy)")
_SETS_DEFAULTS: Final = re.compile(r"rc|set|update|use|context")
_ITEM_OF_DATA: Final = "item_of_data"


class Handle(NamedTuple):
    """What is reached from an object by some attributes, items and calls. A library is given by its name."""

    owner: object
    path: tuple[str, ...] = ()


class _PlotlyFigure(NamedTuple):
    axes: Axes


def _handle_of(value: object) -> Handle | None:
    if not isinstance(value, Foreign):
        return None
    log = LOG.get()
    meaning = log.meaning_of(value)
    if isinstance(meaning, Handle | Chain):
        return meaning if isinstance(meaning, Handle) else Handle(meaning)
    if isinstance(value, Subplot) and value.number in log.canvas.subplots:
        return Handle(log.canvas.subplots[value.number])
    library, *path = value.dotted_name.replace("pylab.", "matplotlib.pyplot.").split(".")
    return Handle(library, tuple(path)) if library in _LIBRARIES else None


def _axes_of(value: object) -> Axes:
    """Axes of unknown origin count as new ones. The self-check notices if they are not."""
    match _handle_of(value):
        case Handle(Axes() as axes, ()):
            return axes
    axes = LOG.get().canvas.new_axes(Figure(is_in_loop=True))
    if isinstance(value, Foreign):
        LOG.get().remember(value, Handle(axes))
    return axes


def observe_item(owner: object, key: object, value: object) -> None:
    """`owner[key]` has given a value."""
    if isinstance(value, Foreign) and keeps_looks() and not is_typed(key):
        observe_attribute(owner, _ITEM_OF_DATA, value)
    else:
        observe_attribute(owner, "item", value)


def observe_attribute(owner: object, name: str, value: object) -> None:
    """`owner.name` has given a value."""
    log = LOG.get()
    if name in MUTATORS:
        note_changed(owner)
    elif name != _ITEM_OF_DATA:
        note_derived(value, owner)
    if not isinstance(value, Foreign) or isinstance(value, Subplot | AxesArray) or isinstance(owner, Module):
        return
    match _handle_of(owner):
        case Handle(Axes() as axes, ()) if name in ("figure", "fig", "axes", "ax"):
            log.remember(value, Handle(axes.figure if name.startswith("fig") else axes))
        case Handle(target, path):
            log.remember(value, Handle(target, (*path, name)))
        case _ if isinstance(owner, Foreign) and owner.is_display:
            if name in matplotlib_plots.PLOTS or name == "set_title":
                log.remember(value, Handle(_axes_of(owner), (name,)))
        case _ if name in PLOT_METHODS and isinstance(owner, Symbolic):
            log.remember(value, Handle(owner, (name,)))


def observe_assignment(owner: object, key: object, value: object) -> None:
    """An attribute or an item of a value is set."""
    note_changed(owner)
    match _handle_of(owner):
        case Handle(str()):
            _note_defaults(key)
            note_defaults([key, value])
        case Handle(_PlotlyFigure(axes), path):
            is_known = _ITEM_OF_DATA not in path
            note_restyling([axes], "update", Arguments([key, value], {}), is_known=is_known)
            _change_unseen(axes, "An assignment changes this chart.", "Use `update_layout`.")
        case Handle(Chain(steps)):
            steps.append(Step("=", (), {}))


def observe_operation(name: str, operands: Sequence[object], result: object) -> None:
    """An operator has given a result."""
    log = LOG.get()
    meaning = log.meaning_of(operands[0])
    shift = operands[-1]
    note_derived(result, operands)
    if isinstance(meaning, Chain):
        step = Step("layer" if name == "add" else "concat", tuple(operands), {})
        log.remember(result, Chain([*meaning.steps, step]))
    elif meaning is PLACES:
        is_shift = name in ("add", "sub") and isinstance(shift, int | float) and abs(shift) < 1
        log.remember(result, PLACES if is_shift else None)


def observe_comprehension(items: object, element: object, entries: object) -> None:
    """A comprehension without a condition has given its entries."""
    match _handle_of(items):
        case Handle(Axes(), ("get_xticks" | "get_yticks",)):
            LOG.get().remember(entries, comprehension_format(element))


def observe_display(value: object) -> None:
    """A value is displayed."""
    match _handle_of(value):
        case Handle(Chain() as chain, ()):
            _show_altair(chain)
        case Handle(_PlotlyFigure(axes), ()):
            axes.layers = []


def observe_chart_call(
    function: object, args: Sequence[object], options: Mapping[str, object], result: object
) -> None:
    """Any call has returned."""
    log = LOG.get()
    if keeps_looks():
        _observe_restyling(function, Arguments(args, options))
    if isinstance(function, partial) and function.func is figure_and_axes:
        _add_subplots(result, Arguments(args, options))
    elif function is range or current().libraries.names.get(id(function), ("",))[0] == "numpy.arange":
        if len(args) == 1 and not is_constant(result):
            log.remember(result, PLACES)
    elif (handle := _handle_of(function)) and handle.path:
        meaning = _call(handle, Arguments(args, options))
        log.remember(
            result, meaning if isinstance(meaning, Handle | Chain | TickFormat | None) else Handle(meaning)
        )
        if isinstance(meaning, Chain | None) and isinstance(handle.owner, str | Chain):
            note_derived(result, [function, args, options])
    elif isinstance(function, Foreign) and function.is_display and _CHANGES_ARTIST.fullmatch(function.name):
        for axes in log.canvas.current_figure().axes.values():
            cause = f"`{function.name}` may change what the chart shows."
            _change_unseen(axes, cause, "Leave that out, or display the table too.")
    elif isinstance(function, Foreign):
        note_derived(result, [function, args, options])


def _observe_restyling(function: object, arguments: Arguments) -> None:
    if not (isinstance(function, Foreign) and function.is_display):
        # Unknown code may do anything to the axes that it gets, and any code to their marks, as `map` does.
        for handle in map(_handle_of, [*arguments.args, *arguments.options.values()]):
            match handle:
                case Handle(Axes() as axes, path) | Handle(_PlotlyFigure(axes), path):
                    if path or isinstance(function, Foreign):
                        note_restyling([axes], "update", arguments, is_known=False)
        return
    is_setp = function.name == "setp" and bool(arguments.args)
    match _handle_of(arguments.args.pop(0) if is_setp else function):
        case Handle(Axes() as axes, path) | Handle(_PlotlyFigure(axes), path):
            note_restyling([axes], function.name, arguments, is_known=_ITEM_OF_DATA not in path)
        case None:
            all_axes = [axes for figure in LOG.get().canvas.figures for axes in figure.axes.values()]
            note_restyling(all_axes, function.name, arguments, is_known=False)


def _change_unseen(axes: Axes, cause: str, rewrite: str) -> None:
    """Something changes the marks of a chart in an unknown way."""
    try:
        ignore_or_raise(Unsupported(cause, todo=rewrite))
    except Unsupported:
        axes.refuse(cause, rewrite)
    LOG.get().canvas.note_ignored(axes)


def _call(handle: Handle, arguments: Arguments) -> object:
    """Applies a call, and returns what its result stands for."""
    owner, path = handle
    name = path[-1]
    match owner:
        case Axes():
            return _call_axes(owner, path, arguments)
        case Figure():
            return _call_figure(owner, path, arguments)
        case _PlotlyFigure():
            return _call_plotly_figure(owner, ".".join(path), arguments)
        case Chain() if name in ALTAIR_OUTPUTS:
            _show_altair(owner)
            return None
        case Chain(steps):
            return Chain([*steps, Step(name, tuple(arguments.args), arguments.options)])
        case str():
            return _call_library(owner, path, arguments)
    return _call_pandas(owner, path, arguments)


def _call_library(library: str, path: tuple[str, ...], arguments: Arguments) -> object:
    name = path[-1]
    if library == "altair":
        return Chain([Step(name, tuple(arguments.args), arguments.options)])
    if library == "plotly":
        return _call_plotly(name, arguments)
    if name not in CHART_FUNCTIONS and _SETS_DEFAULTS.match(name):
        _note_defaults([arguments.args, arguments.options])
        if name != "setp":
            note_defaults([arguments.args, arguments.options])
    if library == "matplotlib" and name.endswith("Formatter"):
        return ticker_format(name, arguments)
    if library == "matplotlib":
        is_on_figure = path[:-1] == ("pyplot",) and not _PYPLOT_GLOBALS.fullmatch(name)
        return _call_pyplot(name, arguments) if is_on_figure else None
    if name not in CHART_FUNCTIONS:
        return None
    axes = _target_axes(arguments, has_own_figure=name in _GRIDS)
    _draw(seaborn_plots.PLOTS.get(name), arguments, axes, name)
    return axes


def _note_defaults(keys: object) -> None:
    texts = (part for part in parts_of(keys) if isinstance(part, str))
    LOG.get().canvas.has_other_defaults |= any(map(_OTHER_DEFAULTS.fullmatch, texts))


def _target_axes(arguments: Arguments, *, has_own_figure: bool) -> Axes:
    canvas = LOG.get().canvas
    if arguments.has("ax"):
        return _axes_of(arguments.take("ax"))
    return canvas.new_axes(canvas.new_figure()) if has_own_figure else canvas.current_axes()


def _call_pandas(owner: object, path: tuple[str, ...], arguments: Arguments) -> object:
    is_frame = isinstance(owner, Table) and owner.ndim == 2
    is_grouped = arguments.has("by") or bool(arguments.args[1:])
    axes = _target_axes(arguments, has_own_figure=is_frame and (path != ("boxplot",) or is_grouped))
    _draw(partial(pandas_plot, owner, path), arguments, axes, path[-1], owner=owner)
    return None if is_frame and path == ("hist",) else axes


def _draw(
    compile_plot: Callable[[Arguments, Axes], Plot] | None,
    arguments: Arguments,
    axes: Axes,
    function: str,
    *,
    owner: object = None,
) -> None:
    given = [*arguments.args, *arguments.options.values()]
    if owner is None and is_constant(given):
        axes.has_other_artists = True
        axes.change("chart", "omitted", "annotations")
        return
    plots: list[Plot] = []

    def compute() -> list[Piece]:
        if compile_plot is None:
            raise Unsupported("This kind of chart is not supported.", todo=COMPUTE_FIRST)
        plots.append(compile_plot(arguments, axes))
        arguments.finish()
        return []

    unknowns = [piece for piece in attempt(compute) if isinstance(piece, Unknown)]
    LOG.get().canvas.note_ignored(axes)
    layer = axes.add(unknowns[0] if unknowns else plots[0])
    layer.is_new = isinstance(owner, Chain) or (owner is None and function in NEW_CHART_FUNCTIONS)
    if keeps_looks() and not unknowns:
        layer.colours = (
            colour_origin_of(owner)
            if isinstance(owner, Chain)
            else colour_origin(arguments, owner, plots[0], function)
        )
    LOG.get().show("chart", unknowns, layer=layer)


def _change(
    change: Callable[[Axes, str, Arguments], None], axes: Axes, method: str, arguments: Arguments
) -> None:
    def compute() -> list[Piece]:
        change(axes, method, Arguments(arguments.args, arguments.options))
        return []

    for unknown in attempt(compute):
        axes.change("chart", "refusal", unknown)
    LOG.get().canvas.note_ignored(axes)


def _call_axes(axes: Axes, path: tuple[str, ...], arguments: Arguments) -> object:
    method = ".".join(path)
    if path[-1] in CHART_FUNCTIONS:
        _draw(matplotlib_plots.PLOTS.get(method), arguments, axes, path[-1])
    elif method in ("twinx", "twiny"):
        return LOG.get().canvas.new_axes(axes.figure)
    elif method == "get_figure":
        return axes.figure
    elif method in ("cla", "clear", "remove"):
        axes.layers = []
        axes.settings = [*axes.figure.settings]
        axes.number = 0
    else:
        _change(change_axes, axes, method, arguments)
    # The methods of seaborn's grids return the grid.
    is_chained = method in ("set", "set_axis_labels", "set_titles", "despine", "add_legend")
    return axes if is_chained else Handle(axes, path)


def _call_figure(figure: Figure, path: tuple[str, ...], arguments: Arguments) -> object:
    canvas = LOG.get().canvas
    method = ".".join(path)
    if method == "suptitle":
        arguments.bind("t")
        title = text_pieces(arguments.take("t"))
        figure.settings.append(Setting("chart", "figure_title", title, path_condition()))
        for axes in figure.axes.values():
            axes.change("chart", "figure_title", title)
    elif method in ("add_subplot", "add_axes", "subplot", "subplot2grid", "axes"):
        numbers = [str(number) for number in arguments.args if isinstance(number, int)]
        place = "".join(numbers) if numbers and len(numbers) == len(arguments.args) else object()
        is_reused = method == "subplot" and place in figure.axes
        figure.active = figure.axes[place] if is_reused else canvas.new_axes(figure, place)
        for axis in "xy":
            if arguments.has(f"share{axis}"):
                figure.active.share(axis, _axes_of(arguments.take(f"share{axis}")))
        if arguments.ignore("polar projection"):
            figure.active.refuse("A chart with this `projection` is not supported.")
        return figure.active
    elif method == "gca":
        return figure.active or canvas.new_axes(figure)
    elif method in ("clf", "clear"):
        canvas.close([figure])
    elif method in ("legend", "figlegend"):
        add_figure_legend(figure, arguments)
    elif method not in ("add_gridspec", "delaxes", "show", "subplots", "subplot_mosaic"):
        for axes in figure.axes.values():
            _change(change_axes, axes, method, arguments)
    return None


def _call_pyplot(name: str, arguments: Arguments) -> object:
    canvas = LOG.get().canvas
    first = arguments.args[0] if arguments.args else None
    handle = _handle_of(first)
    if name in ("figure", "subplot_mosaic"):
        return canvas.new_figure()
    if name == "gcf":
        return canvas.current_figure()
    if name == "show" or (name == "close" and isinstance(first, str)):
        canvas.close(canvas.figures)
    elif name == "close":
        canvas.close([handle.owner] if handle and isinstance(handle.owner, Figure) else canvas.figures[-1:])
    elif name == "sca":
        canvas.current_figure().active = _axes_of(first)
    elif name == "setp":
        targets = first.arranged(first.layout.ravel()) if isinstance(first, AxesArray) else first
        for target in map(_handle_of, targets.entries() if isinstance(targets, AxesArray) else [targets]):
            if target and isinstance(target.owner, Axes):
                _call_axes(target.owner, (*target.path, "set"), Arguments((), arguments.options))
    elif name in ("suptitle", "subplot", "subplot2grid", "axes", "gca", "clf", "delaxes", "figlegend"):
        return _call_figure(canvas.current_figure(), (name,), arguments)
    else:
        axes = canvas.new_axes(canvas.new_figure()) if name == "matshow" else canvas.current_axes()
        return _call_axes(axes, (f"set_{name}" if _PYPLOT_SETTERS.fullmatch(name) else name,), arguments)
    return None


def _add_subplots(result: object, arguments: Arguments) -> None:
    log = LOG.get()
    figure = log.canvas.new_figure()
    if not isinstance(result, tuple):
        return
    log.remember(result[0], Handle(figure))
    grid = result[1]
    for number in grid.layout.ravel().tolist() if isinstance(grid, AxesArray) else [grid.number]:
        log.canvas.subplots[number] = log.canvas.new_axes(figure)
    arguments.bind("nrows ncols")
    if isinstance(columns := arguments.take("ncols", 1), int):
        for axis in "xy":
            _share_axis([*figure.axes.values()], columns, axis, arguments.take(f"share{axis}"))


def _share_axis(subplots: Sequence[Axes], columns: int, axis: str, sharing: object) -> None:
    for place, axes in enumerate(subplots):
        firsts = {True: 0, "all": 0, "row": place - place % columns, "col": place % columns}
        if isinstance(sharing, bool | str) and sharing in firsts:
            axes.share(axis, subplots[firsts[sharing]])


def _call_plotly(name: str, arguments: Arguments) -> _PlotlyFigure | None:
    """A trace counts as a figure of its own, until one takes it in."""
    if name not in (*CHART_FUNCTIONS, "Figure"):
        return None
    figure = _PlotlyFigure(LOG.get().canvas.new_axes(Figure(), name))
    if name == "Figure":
        arguments.bind("data layout")
        _add_traces(figure.axes, arguments.take("data"))
        _change(
            plotly_plots.change_figure,
            figure.axes,
            "update_layout",
            Arguments([arguments.take("layout")], {}),
        )
    else:
        _draw(plotly_plots.PLOTS.get(name), arguments, figure.axes, name)
    return figure


def _add_traces(axes: Axes, traces: object) -> None:
    for handle in map(_handle_of, parts_of(traces)):
        if handle and isinstance(handle.owner, _PlotlyFigure) and not handle.path:
            for layer in handle.owner.axes.layers:
                layer.axes = axes
                layer.settings += axes.settings
                layer.is_changed = True
                axes.layers.append(layer)
            handle.owner.axes.layers = []


def _call_plotly_figure(figure: _PlotlyFigure, method: str, arguments: Arguments) -> _PlotlyFigure:
    if method == "show":
        figure.axes.layers = []
    elif method in ("add_trace", "add_traces"):
        _add_traces(figure.axes, arguments.args)
    else:
        _change(plotly_plots.change_figure, figure.axes, method, arguments)
    return figure


def _show_altair(chain: Chain) -> None:
    name, args, options = chain.steps[0]
    if not re.fullmatch(r"\w*Chart|layer|[hv]?concat", name):
        return
    subplots = list(subplots_of(chain)) if keeps_looks() else [[chain]]
    if is_constant([args, options]) and len(subplots) == len(subplots[0]) == 1:
        return
    for layers in subplots:
        axes = (
            LOG.get().canvas.new_axes(Figure(is_in_loop=loop_depth() > 0)) if layers[1:] else Axes(Figure())
        )
        for layer in layers:
            mark = mark_of(layer) if layers[1:] else ""
            if mark == "mark_rule":
                add_rules(axes, layer)
            elif mark == "mark_text":
                axes.change("texts", "omitted", "annotations")
            else:
                _draw(partial(_altair_plot, layer), Arguments((), {}), axes, name, owner=layer)


def _altair_plot(chain: Chain, _: Arguments, axes: Axes) -> Plot:
    return altair_plot(chain, axes)

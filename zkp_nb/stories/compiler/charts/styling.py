"""Tells where the colours of an author's chart come from. The colours themselves are read from the plain run.

A colour can carry a figure, as in `color=["red" if n < 5 else "grey" for n in counts]`. So each has an origin:

    typed    constants, and what a plotting library makes of constants, such as `sns.color_palette("Set2")`
    table    computed from the labels and values that the chart publishes, and from nothing else
    data     anything else. These colours are never published.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Final, cast

from zkp_nb.formats.plan.expressions import Call, Expr, Literal
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.relations.deferred import Computed, Groups, Measured, Windowed, definitions_in
from zkp_nb.frontends.relations.rows import Rows
from zkp_nb.frontends.symbolic import Symbolic
from zkp_nb.stories.compiler.charts.arguments import Arguments, keeps_looks
from zkp_nb.stories.compiler.charts.canvas import Axes, Layer, Plot, Setting, loop_depth, path_condition
from zkp_nb.stories.compiler.compilation import LineCall, Origin, Styling
from zkp_nb.stories.compiler.control_flow.guards import both, negate
from zkp_nb.stories.compiler.libraries.library_calls import LibraryError
from zkp_nb.stories.compiler.objects.values import Foreign, Many, is_script_function, parts_of
from zkp_nb.stories.compiler.shown.log import LOG
from zkp_nb.stories.compiler.shown.tables import as_table

NO_COLOURS: Final = frozenset(
    """
    X annot autopct ax binrange bins bottom by category_orders cbar_ax col col_order column custom_data data
    data_frame error_x error_y errorbar estimator explode facet_col facet_row figsize height hover_data hover_name
    hovertext hue hue_order img label labels left mask name names order range range_x range_y row row_order s
    stat subtitle text theta tick_label tick_labels title tooltip transform values weights width x xerr xlabel xlim
    xticklabels xticks y y1 y2 yerr ylabel ylim yticklabels yticks""".split()  # noqa: SIM905
)
"""The arguments that give no mark its colour, or only through a label that is published. Any other may."""

_COLOUR_OPTION: Final = re.compile(
    r".*(colou?r|palette|cmap|template|dash|opacity|marker).*|c|fc|alpha|line|ls|linestyle|data|patch"
)
_WORDS_OPTION: Final = re.compile(r"title|label|tick|text|annotation|[xy]lim|axis_range")
_RESTYLING: Final = re.compile(
    r"setp?|update\w*|for_each\w*|plotly_\w+|set_(\w*colors?|alpha|cmap|array|norm|linestyle|ls|dashes|[ef]c|fill)"
)
_ORIGINS: Final[tuple[Origin, ...]] = ("default", "typed", "table", "data")


def is_typed(value: object) -> bool:
    """Whether the script's text alone decides it."""
    typed = LOG.get().canvas.typed
    for part in parts_of(value):
        if isinstance(part, Foreign):
            if not (part.dotted_name or id(part) in typed):
                return False
        elif isinstance(part, Symbolic | Many | Col) or is_script_function(part):
            return False
    return True


def note_derived(result: object, operands: object) -> None:
    """A plotting library has made a value, which is typed if its operands are."""
    if keeps_looks() and isinstance(result, Foreign) and result.is_display and is_typed(operands):
        LOG.get().canvas.typed[id(result)] = result


def note_changed(owner: object) -> None:
    """An object is changed in place, perhaps in a branch on the data."""
    LOG.get().canvas.typed.pop(id(owner), None)


def note_defaults(given: object) -> None:
    """The script sets defaults of a library, such as its palette."""
    canvas = LOG.get().canvas
    canvas.has_defaults_from_data |= keeps_looks() and not (path_condition() is True and is_typed(given))


def colour_origin(arguments: Arguments, owner: object, plot: Plot, function: str) -> Origin:
    """The origin of the colours that a plotting call gives its marks."""
    if LOG.get().canvas.has_defaults_from_data or not is_typed(arguments.args):
        return "data"
    given = arguments.given
    frames = [value for value in (owner, *given.values()) if isinstance(value, Table) and value.ndim == 2]
    titles = given.get("labels")
    published = {*plot.frame.columns, *(level.name for level in plot.frame.levels)}
    unpublished = {
        name
        for frame in frames
        for name in frame.columns
        if (titles.get(name, name) if isinstance(titles, dict) else name) not in published
    }
    # A trace adds up the bars that have the same label. Its list of colours is read only if there are none.
    drawn = [given.get("x"), given.get("y")] if function == "Bar" else [plot.frame]
    origins: list[Origin] = []
    for name, value in _leaves(given):
        if name in NO_COLOURS or value is None:
            continue
        if isinstance(value, str) and value in unpublished:
            origins.append("data")
        elif not is_typed(value):
            origins.append("table" if _follows(value, drawn) else "data")
        elif _COLOUR_OPTION.fullmatch(name):
            origins.append("typed")
    return widest(origins)


def widest(origins: Iterable[Origin]) -> Origin:
    """The origin of colours that have all these."""
    return max(origins, key=_ORIGINS.index, default="default")


def _leaves(options: Mapping[str, object], prefix: str = "") -> Iterator[tuple[str, object]]:
    """Yields the options, with those of a dictionary under names such as `marker_color`."""
    for name, value in options.items():
        if type(value) is dict and name not in NO_COLOURS and all(type(key) is str for key in value):
            yield from _leaves(value, f"{prefix}{name}_")
        else:
            yield f"{prefix}{name}", value


def _follows(value: object, drawn: Sequence[object]) -> bool:
    """Whether a list of colours is computed from the drawn tables alone."""
    try:
        colours = as_table(value)
        tables = list(map(as_table, drawn))
    except Exception, LibraryError:  # noqa: BLE001 - stand-ins raise whatever Python does for an unknown value.
        return False
    if colours is None or any(table is None or table.rows != colours.rows for table in tables):
        return False
    known: set[Expr] = set()
    for table in filter(lambda table: table is not None, tables):
        assert table is not None
        labels = [level.col for level in table.levels] if len(tables) == 1 else []
        known.update(col.expr for col in (*table.cols, *labels))
    pending = [col.expr for col in colours.cols]
    while pending:
        expr = pending.pop()
        if expr not in known:
            inputs = _inputs_of(expr, colours.rows)
            if inputs is None:
                return False
            known.add(expr)
            pending += inputs
    return True


def _inputs_of(expr: Expr, rows: Rows) -> Sequence[Expr] | None:
    """What an expression reads of these rows. None if it is a column, or reads other rows."""
    if isinstance(expr, Literal):
        return ()
    if isinstance(expr, Call):
        return expr.args
    match next(iter(definitions_in([expr]).values()), None):
        case Computed(inner):
            return [inner]
        case Windowed(members, partition, measure) if members is rows.members:
            pass
        case Measured(groups, measure) if groups.step == Groups(rows.members, ()):
            partition = ()
        case _:
            return None
    # The chart shows the order of its rows.
    exprs = filter(None, [measure.arg]) if measure.order == rows.order else measure.exprs
    return [*partition, *exprs]


def note_restyling(targets: Iterable[Axes], name: str, arguments: Arguments, *, is_known: bool) -> None:
    """A call may change the colours of marks that are drawn already.

    Args:
        is_known: the script's text alone decides which marks.
    """
    if not (keeps_looks() and (_RESTYLING.fullmatch(name) or name == "set_prop_cycle")):
        return
    options = {
        option: value for option, value in _leaves(arguments.options) if not _WORDS_OPTION.search(option)
    }
    is_constant = is_known and is_typed([arguments.args, options])
    is_general = name.startswith("update") or name in ("set", "setp")
    if is_constant and is_general and not (arguments.args or any(map(_COLOUR_OPTION.fullmatch, options))):
        return
    for axes in targets:
        is_repeated = any(layer.depth < loop_depth() for layer in axes.layers)
        origin = "typed" if is_constant and not is_repeated else "data"
        axes.change("chart", "colours" if name == "set_prop_cycle" else "restyling", origin)


def styling_of(layer: Layer) -> Styling:
    """What the script says about the look of a plot."""

    def is_certain(setting: Setting) -> bool:
        return both(layer.guard, negate(setting.guard)) is False

    settings = [setting for setting in layer.settings if both(layer.guard, setting.guard) is not False]

    def origins(name: str) -> list[Origin]:
        own = (setting for setting in settings if setting.name == name)
        return [cast(Origin, setting.value) if is_certain(setting) else "data" for setting in own]

    lines = []
    for setting in settings:
        if isinstance(call := setting.value, LineCall):
            # That a typed line is there would tell which branch has run.
            lines.append(call if is_certain(setting) else call._replace(typed=None))
    omissions = [setting for setting in settings if setting.name == "omitted"]
    formatted = {setting.target for setting in settings if setting.name in ("unit", "labels")}
    formatted |= {setting.target for setting in omissions if setting.value == "tick formats"}
    return Styling(
        colours=widest([layer.colours, *origins("colours")]),
        restyling=widest(origins("restyling")),
        lines=tuple(lines),
        annotates_only_with_text={it.target for it in omissions if it.value == "annotations"} == {"texts"},
        formatted_axes=frozenset(formatted),
        has_own_legend=any(setting.name == "names_series" for setting in settings),
    )

"""Shows a table for each plotting call."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from typing import Any, NamedTuple, cast

from zkp_nb.compiler.conventions.chart_calls import PLOT_METHODS
from zkp_nb.compiler.libraries.modules import Module
from zkp_nb.compiler.objects.values import Foreign, is_constant
from zkp_nb.compiler.shown.log import LOG, Piece
from zkp_nb.compiler.shown.pieces import attempt
from zkp_nb.compiler.shown.tables import DEFAULTS, WHOLE, as_table, tabulate
from zkp_nb.compiler.version_3.chart_tables import Data, Plot, chart_table, is_chart
from zkp_nb.frontends.symbolic import Symbolic


class _PlotMethod(NamedTuple):
    owner: object
    name: str


def observe_plot_attribute(owner: object, name: str, value: object) -> None:
    """`owner.name` has given a value."""
    log = LOG.get()
    meaning = log.meaning_of(owner)
    is_library = isinstance(owner, Module) or (isinstance(owner, Foreign) and owner.is_display)
    is_data = isinstance(owner, Symbolic) and not is_library
    if isinstance(meaning, _PlotMethod):
        log.remember(value, meaning._replace(name=name))
    elif name in PLOT_METHODS and is_data and isinstance(value, Foreign):
        log.remember(value, _PlotMethod(owner, name))


def observe_plot_call(function: object, args: Sequence[object], options: Mapping[str, object]) -> None:
    """Any call has returned."""
    meaning = LOG.get().meaning_of(function)
    if isinstance(meaning, _PlotMethod):
        _show_table(meaning.owner, meaning.name, args, options)
    elif isinstance(function, Foreign) and function.is_display and is_chart(function.name):
        _show_table(None, function.name, args, options)


def _show_table(owner: Any, name: str, args: Sequence[object], options: Mapping[str, object]) -> None:
    if is_constant([owner, args, {key: value for key, value in options.items() if key != "ax"}]):
        return

    def compute() -> list[Piece]:
        drawn = owner.survival_function_ if type(owner).__name__ == "KaplanMeierFitter" else owner
        as_data = cast("Callable[[object], Data | None]", as_table)
        table = chart_table(Plot(name, args, options, as_data, drawn))
        return [] if table is None else [tabulate(table, {**DEFAULTS, **WHOLE})]

    if pieces := attempt(compute):
        LOG.get().show("chart", pieces)

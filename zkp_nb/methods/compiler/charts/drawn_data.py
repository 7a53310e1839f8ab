"""What a plotting call is given, even if it does not compile.

A method of version 3 has a table for most charts of aggregates, and so has their sources. A new method of the same
notebook must ask its custodians for the same files.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from contextlib import suppress
from typing import Final

from zkp_nb.errors import ZkpError
from zkp_nb.formats.plan import operators as op
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.symbolic import Symbolic, Unknown
from zkp_nb.methods.compiler.charts.arguments import Arguments
from zkp_nb.methods.compiler.charts.variables import is_number
from zkp_nb.methods.compiler.session import current
from zkp_nb.methods.compiler.values import parts_of

_STATISTICS: Final = re.compile(r"box|(bar|box|line|point|violin)plot")
_HISTOGRAMS: Final = re.compile(r"hist|[Hh]istogram|(dis|hist)plot")
_OTHER_STATISTICS: Final = "log_scale units weights"
_OTHER_HISTOGRAMS: Final = (
    "barnorm binrange binwidth by cumulative density discrete histnorm log_scale range weights"
)


def summarizes(function: str, arguments: Arguments, owner: object) -> bool:
    """Whether version 3 has the counts or statistics that a call computes from rows."""
    arguments = Arguments(arguments.args, arguments.options)
    if isinstance(kind := arguments.take("kind"), str):
        function = kind if function == "plot" else f"{kind}plot"
    if owner is None and arguments.args and isinstance(arguments.args[0], list):
        return False
    if owner is None and function in ("bar", "pie"):
        return _counts_labels(function, arguments)
    if _STATISTICS.fullmatch(function):
        return not arguments.ignore(_OTHER_STATISTICS)
    if _HISTOGRAMS.fullmatch(function) and not arguments.ignore(_OTHER_HISTOGRAMS):
        with suppress(ZkpError):
            return (
                _has_known_bins(function, arguments) if owner is None else _has_one_column(owner, arguments)
            )
    return function == "countplot"


def _counts_labels(function: str, arguments: Arguments) -> bool:
    """plotly counts the rows if it is given labels and no values."""
    if function == "pie":
        return arguments.has("names") and not arguments.has("values")
    arguments.bind("data_frame x y")
    return isinstance(arguments.take("data_frame"), DataFrame) and arguments.has("x") != arguments.has("y")


def _has_known_bins(function: str, arguments: Arguments) -> bool:
    if function == "hist":
        return True
    arguments.require(stat="count", common_bins=True)
    arguments.choice("multiple", "layer", "dodge", "stack")
    if function.endswith("plot"):
        return not arguments.has("y")
    # plotly bins numbers in the browser.
    arguments.bind("data_frame x")
    frame = arguments.take("data_frame")
    column = arguments.take("x", frame)
    if isinstance(frame, DataFrame) and isinstance(column, str):
        return column not in _numeric_labels(frame)
    return isinstance(column, Series) and not is_number(column.col)


def _has_one_column(owner: object, arguments: Arguments) -> bool:
    if not isinstance(owner, DataFrame):
        return True
    arguments.bind("column")
    chosen = arguments.take("y", arguments.take("column"))
    if chosen is None:
        chosen = _numeric_labels(owner)
    return not isinstance(chosen, list) or len(chosen) == 1


def _numeric_labels(frame: DataFrame) -> list[object]:
    return [label for label, col in zip(frame.columns, frame.cols, strict=True) if is_number(col)]


def drawn_data(given: object, *, is_summary: bool) -> tuple[tuple[str, ...], bool]:
    """The sources of the tables among some arguments, and whether only aggregates of them seem to be drawn.

    Other known data may come from any source.
    """
    data = [part for part in parts_of(given) if isinstance(part, Symbolic) and not isinstance(part, Unknown)]
    plans: list[op.Plan] = []
    with suppress(ZkpError):
        plans = [part.rows.result([]).plan for part in data if isinstance(part, Table)]
    sources = tuple(source for plan in plans for source in op.tables_of(plan))
    if data and not sources:
        return tuple(current().files.schemas), False
    return sources, is_summary or all(map(_is_aggregated, plans))


def _is_aggregated(plan: op.Plan) -> bool:
    def has_rows(operator: op.Plan, inputs: Sequence[bool]) -> bool:
        return isinstance(operator, op.Scan) or (any(inputs) and not isinstance(operator, op.Aggregate))

    return not op.fold(plan, has_rows)[plan]

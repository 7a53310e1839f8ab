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
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.symbolic import Symbolic, Unknown
from zkp_nb.methods.compiler.charts.arguments import Arguments
from zkp_nb.methods.compiler.session import current
from zkp_nb.methods.compiler.values import parts_of

_SUMMARIES: Final = re.compile(r"box|hist|[Hh]istogram|(bar|box|count|dis|hist|line|point|violin)plot")
_REFUSED_IN_VERSION_3: Final = (
    "barnorm binrange binwidth cumulative density discrete histnorm log_scale range weights"
)


def summarizes(function: str, arguments: Arguments) -> bool:
    """Whether version 3 has the counts or statistics that a call computes from rows."""
    if isinstance(kind := arguments.options.get("kind"), str):
        function = kind if function == "plot" else f"{kind}plot"
    is_refused = Arguments((), arguments.options).ignore(_REFUSED_IN_VERSION_3)
    return bool(_SUMMARIES.fullmatch(function)) and not is_refused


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

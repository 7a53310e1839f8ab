"""The names of bins whose edges come from the data, such as `(19.9, 52.5]`, for a method."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from itertools import pairwise
from typing import Final

from zkp_nb.formats.plan.expressions import call
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col, constant

_MAX_LEADING_ZEROS: Final = 2


def with_bin_names(
    binned: Col, edges: Sequence[Col], precision: int, *, right: bool, include_lowest: bool
) -> Col:
    """The numbered bins of `cut` or `qcut` with their names. Any other column is returned as it is."""
    if binned.kind != "bins" or not c.is_general():
        return binned
    rounded = [_round_edge(c.once(edge), precision) for edge in edges]
    # pandas would take more digits to tell two edges apart.
    are_distinct = c.logic("and", (a.compare("<", *pair) for pair in pairwise(rounded)))
    if right and include_lowest:
        rounded[0] = a.subtract(rounded[0], constant(10**-precision))
    texts = [c.once(c.computed("format_float", "string", edge)) for edge in rounded]
    texts[0] = replace(texts[0], expr=call("checked", are_distinct.expr, texts[0].expr))
    opening, closing = "(]" if right else "[)"
    names = (
        c.computed("concat", "string", opening, low, ", ", high, closing) for low, high in pairwise(texts)
    )
    return replace(binned, bin_names=tuple(names))


def _round_edge(edge: Col, precision: int) -> Col:
    """Below 1, the precision counts significant digits."""
    edge = replace(edge, kind="float", masked=False)
    size = c.computed("abs", "float", edge)
    branches = [
        (a.compare(">=", size, constant(10 ** -(zeros + 1))), a.rounded(edge, precision + zeros))
        for zeros in range(_MAX_LEADING_ZEROS + 1)
    ]
    # A smaller edge becomes null, which fails the test that the edges differ.
    return c.once(c.case([*branches, (a.compare("=", size, constant(0)), constant(0.0))], constant(None)))

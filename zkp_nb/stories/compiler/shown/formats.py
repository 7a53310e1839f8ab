"""Rounds a value to the digits that its format shows, so that no others are published."""

from __future__ import annotations

import re
from typing import Final

from zkp_nb.formats.methods.notebook import FORMAT_SPEC, decimals_of
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import arithmetic
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.formatting import formatted
from zkp_nb.stories.compiler.shown.log import Formatted

_LEADING_ZERO: Final = re.compile(r"(?<=\.)0(?=[0-9])")


def format_col(col: Col, spec: str) -> Formatted:
    """The value that `format(value, spec)` shows."""
    plain = _LEADING_ZERO.sub("", spec).removesuffix("s")
    if not spec:
        return Formatted(col)
    if col.kind not in (*c.NUMERIC, *c.TEXT) or c.holds_dates(col) or not re.fullmatch(FORMAT_SPEC, plain):
        return Formatted(formatted(col, spec))  # The text itself is proven, which costs more.
    if col.kind in c.TEXT and plain.endswith(("d", "f", "%")):
        raise Unsupported(
            "A number format is applied to a column of objects.", todo="Convert it with `float`."
        )
    if col.kind == "bool" and not spec.endswith("s"):
        col = c.number(col)
    return Formatted(round_col(col, decimals_of(plain)), plain)


def round_col(col: Col, decimals: int | None) -> Col:
    """The column with at most so many decimals."""
    return col if decimals is None else arithmetic.rounded(col, decimals)

"""Windows of a duration and exponential means, for pandas and polars."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from decimal import Decimal
from fractions import Fraction
from math import exp, log
from typing import Any, TypeAlias

import pandas as pd

from zkp_nb.formats.plan.expressions import TRUE, Expr, Unsupported
from zkp_nb.formats.plan.operators import SortKey
from zkp_nb.formats.plan.time_windows import MAX_DECAY, Decay, Span
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.reductions import Over
from zkp_nb.frontends.symbolic import CONTEXT, require_step

Window: TypeAlias = Callable[..., Expr]
"""Takes a function, its argument, further keys of the partition, and the other fields of a `Measure`."""


def span_of(time: Col, duration: pd.Timedelta, closed: str) -> Span:
    """The span of a window that ends at each time. `closed` is "right", "left", "both", or a word for neither."""
    if time.kind not in ("time", "seconds") or duration <= pd.Timedelta(0):
        raise Unsupported("A window of a duration needs a column of times, and a positive length.")
    seconds = Decimal(duration // pd.Timedelta(1, "ns")).scaleb(-9).normalize()
    return Span(time.expr, f"{seconds:f}", closed in ("left", "both"), closed in ("right", "both"))


def over_span(window: Window, order: tuple[SortKey, ...], span: Span) -> Over:
    """The rows of a span, among rows whose order is that of their times."""

    def measure(function: str, arg: Expr | None, **options: Any) -> Expr:
        return window(
            function, span.to_call(arg or TRUE), (), **{**options, "order": order, "frame": span.frame}
        )

    label = c.opaque("Labels in a moving window are not supported.")
    return Over(measure, order, label, may_be_empty=not span.with_end)


def with_enough_values(name: str, over: Over, col: Col, result: Col, least: int) -> Col:
    """The aggregate of a column over a span, or null where the span has fewer than `least` values."""
    if least <= (0 if name in ("sum", "count") else 1):
        return result
    # Counting the column's values, and not the rows, shows a reader that a later fill only closes its own gaps.
    count = Col(over.measure("count", None if name == "count" else col.expr), "int", False)
    return c.case([(a.compare(">=", count, c.constant(least)), result)], c.constant(None))


def decay_of(com: Any, span: Any, halflife: Any, alpha: Any, *, adjust: bool) -> Decay:
    """The weights that one of the four parameters of an exponential mean gives."""
    require_step("ewm")
    com, span, halflife, alpha = map(CONTEXT.get().constant, (com, span, halflife, alpha))
    if halflife is not None and not isinstance(halflife, int | float):
        raise Unsupported("An exponential mean whose half-life is a duration is not supported.")
    if halflife is not None:
        alpha = 1 - exp(-log(2) / halflife)
    elif alpha is None:
        alpha = 2 / (span + 1) if com is None else 1 / (com + 1)
    factor = f"{round(1 - Decimal(str(alpha)), 17).normalize():f}"
    if Fraction(factor) > MAX_DECAY:
        raise Unsupported(f"An exponential mean needs an `alpha` of at least {float(1 - MAX_DECAY)}.")
    return Decay(factor, bool(adjust))


def exponential_mean(
    window: Window, order: tuple[SortKey, ...], col: Col, decay: Decay, least: int, *, skips_gaps: bool
) -> Col:
    """The mean up to each row, which is null until there are `least` values.

    Args:
        skips_gaps: weights do not shrink in rows without a value.
    """

    def running(function: str, arg: Expr, by: Sequence[Expr] = ()) -> Expr:
        return window(function, arg, by, order=order, frame=decay.frame)

    col = c.number(col)
    if skips_gaps and col.nullable:
        # The rows without a value form a partition of their own, and then take the latest mean.
        mean = running("last", running("avg", decay.to_call(col.expr), [c.is_null(col).expr]))
    else:
        mean = running("avg", decay.to_call(col.expr))
    result = replace(Col(mean, "float", col.nullable), is_unrounded=True)
    if least <= 1:
        return result
    has_enough = a.compare(">=", Col(running("count", col.expr), "int", False), c.constant(least))
    return c.case([(has_enough, result)], c.constant(None))

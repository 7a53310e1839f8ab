"""What is known of the levels of a factor."""

from __future__ import annotations

from collections.abc import Sequence
from functools import reduce
from math import inf

import pandas as pd

from zkp_nb.formats.plan.expressions import TRUE, Literal, Unsupported, call
from zkp_nb.frontends.categories import is_placeholder
from zkp_nb.frontends.pandas import arithmetic
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.reshaping import spread_labels
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.relations.rows import Rows
from zkp_nb.frontends.symbolic import CONTEXT
from zkp_nb.util.reasons import Reason


def list_levels(col: Col, data: Table) -> list[object]:
    """The levels in their order. A method that uses them requires those of its dummy data."""
    if col.kind == "bool":
        return [False, True]
    if col.categories and not isinstance(col.categories, c.DataCategories):
        return [*col.categories]
    if isinstance(col.expr, Literal):
        return [c.value_of(col)]
    if (labels := spread_labels(data.rows, col)) is not None:
        if any(map(is_placeholder, labels)):
            raise Unsupported("A regression needs the levels of its factors.")
        return labels
    CONTEXT.get().computed = True
    if (values := col.categories or _distinct_values(col, data)) is None:
        raise Unsupported(
            Reason(
                "The levels of a factor are not known.",
                "Make it a column, or list them in `C(x, levels=...)`.",
            )
        )
    return [*values] if col.categories else [*pd.Series([*values], dtype=object).dropna().sort_values()]


def _distinct_values(col: Col, data: Table) -> Sequence[object] | None:
    """After a filter or a calculation, only the real frame tells them."""
    real = None if col.exact else CONTEXT.get().real_of(data)
    for label, own in zip(data.columns, data.cols, strict=True):
        if own.expr == col.expr and isinstance(real, pd.DataFrame) and label in real:
            return [*real[label].drop_duplicates()]
    return col.values()


def count_levels(col: Col, rows: Rows) -> Col:
    """The number of levels that occur."""
    return Col(rows.scalar("count", col.expr, distinct=True), "int", False)


def count_categories(col: Col, rows: Rows) -> Col:
    """The number of levels that get a column, which for a categorical includes the unused ones."""
    if col.categories:
        return c.constant(len(c.categories(col)))
    if col.domain:
        domain, expr, added = col.domain
        return arithmetic.add(count_levels(Col(expr), domain), c.constant(len(added)))
    return count_levels(col, rows)


def estimate_size(col: Col, data: Table) -> float:
    """The number of levels in the data at hand. It only decides between equivalent plans."""
    if spreads := CONTEXT.get().spreads:
        return int(spreads.peek(data.rows, count_levels(col, data.rows).expr).value)
    values = _distinct_values(col, data)
    return inf if values is None else len(values)


def find_nesting(fine: Col, coarse: Col, rows: Rows, *, is_likely: bool) -> tuple[bool, Col]:
    """Whether each level of `fine` has only one of `coarse` in the data at hand, and the condition for that answer."""
    if fine.expr == coarse.expr:
        return True, c.constant(True)
    pairs = rows.filter(c.not_null(fine).expr).group([fine.expr, coarse.expr])
    test = Col(call("=", pairs.scalar("count"), count_levels(Col(pairs.key[0]), pairs).expr), "bool", False)
    if spreads := CONTEXT.get().spreads:
        is_nested = spreads.peek(pairs, test.expr) == TRUE
    else:
        is_nested = is_likely == CONTEXT.get().guess(f"factors are {'nested' if is_likely else 'crossed'}")
    return is_nested, test if is_nested else c.negated(test)


def contrast_column(col: Col, levels: Sequence[object], weights: Sequence[float]) -> Col:
    """The weight of each row's level, and null where it has none."""
    parts = []
    for level, weight in zip(levels, weights, strict=True):
        if weight:
            flag = c.computed("=", "int", col, c.key_for(col, level))
            parts.append(flag if weight == 1 else arithmetic.multiply(flag, c.constant(weight)))
    return reduce(arithmetic.add, parts)

"""Cells that hold a tuple, a row, or the list that `str.split` gives. A plan can only take them apart.

Their expression wraps the parts with an opaque value, so any other use of them has no proof.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import replace
from typing import Final

from zkp_nb.formats.plan.expressions import Call, Unsupported, call
from zkp_nb.frontends.pandas import arithmetic, strings
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col, once
from zkp_nb.frontends.relations.rows import COMPOUND
from zkp_nb.frontends.symbolic import CONTEXT, opaque_expr
from zkp_nb.util.reasons import Reason

MAX_PARTS: Final = 12
_FEW_PARTS: Final = 4
"""The items of a list that a plan reads: at most, and in the first translation of a tracked step."""

_REASON: Final = Reason("A cell would hold several values.", "Give each a column or a row.")


def compound(parts: Iterable[Col], form: str = "tuple") -> Col:
    """A `tuple` or a `row` of values, or a `split` of a string at a separator."""
    cols = tuple(map(once, parts))
    expr = call(COMPOUND, opaque_expr(_REASON), *(col.expr for col in cols))
    return Col(expr, "object", unit=form, parts=cols)


def items_in(col: Col) -> tuple[list[Col], Col]:
    """The items of the lists that `str.split` has made, null after each list's end, and the test that none has more."""
    if not (split := parts_in(col, "split")):
        raise Unsupported("A list in a cell is supported only if it is made by `str.split`.")
    given = c.value_of(split[1])
    if any(isinstance(text, str) and len(text.split(given)) > MAX_PARTS for text in split[0].values() or ()):
        raise Unsupported(
            Reason(f"A string has more than {MAX_PARTS} parts.", "Use `str.get_dummies` or `str.contains`.")
        )
    text, separator = strings.with_separator(split[0], given)
    if given is None:  # Blanks alone give an empty list.
        text = c.case([(arithmetic.compare("!=", text, c.constant("")), text)], c.constant(None))
    context = CONTEXT.get()
    count = _FEW_PARTS if context.spreads is None and context.guess("strings have few parts") else MAX_PARTS
    items = [strings.part(text, separator, number) for number in range(count)]
    is_short = c.is_null(strings.part(text, separator, count))
    if c.is_general():
        return items, c.require(is_short, c.constant(True))
    return items, c.computed("checked", "bool", is_short, True)


def parts_in(col: Col, form: str = "tuple") -> list[Col]:
    """Undoes `compound`. Any other column has no parts."""
    if not (isinstance(col.expr, Call) and col.expr.function == COMPOUND and col.parts and col.unit == form):
        return []
    return [
        replace(part, expr=expr, exact=False) for part, expr in zip(col.parts, col.expr.args[1:], strict=True)
    ]

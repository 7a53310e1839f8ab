"""Dictionaries that number the distinct values of a column. They are ranks, so a plan needs none of their items."""

from __future__ import annotations

from dataclasses import replace

from zkp_nb.formats.plan.expressions import Call, Literal
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col, constant
from zkp_nb.frontends.relations.rows import Rows, ascending
from zkp_nb.frontends.symbolic import CONTEXT, literal


def as_rank(rows: Rows, col: Col) -> Col:
    """A lookup in a dictionary from the running session, as a rank if it counts from 0 or 1; otherwise unchanged.

    The rank is a later reading, which the data confirm only if the keys are exactly the values of the column: in
    ascending order, or else in order of first appearance.
    """
    context, expr = CONTEXT.get(), col.expr
    if not (isinstance(expr, Call) and expr.function == "map" and col.kind == "int"):
        return col
    source, *items, _ = expr.args
    literals = [each for each in items if isinstance(each, Literal) and each.type != "null"]
    if len(literals) < len(items) or not (context.computed or context.codes.intersection(items)):
        return col
    keys = {code.value: key for key, code in zip(literals[::2], literals[1::2], strict=True)}
    start = int("0" not in keys)
    codes = [str(each) for each in range(start, start + len(items) // 2)]
    if keys.keys() != {*codes} or context.is_general or context.guess("a dictionary is public"):
        return col
    listed = [_sort_key(keys[code]) for code in codes]
    missing = c.is_null(Col(source, "object"))
    if listed != sorted(listed):
        first = Col(rows.window("min", rows.sequence(), [source]), "int")
        source = c.case([(missing, constant(None))], first).expr
    context.places.add(literal(1))
    rank = Col(rows.window("dense_rank", order=ascending([source])), "int", False)
    found = c.case([(missing, constant(None))], rank if start else a.subtract(rank, constant(1)))
    return replace(found, nullable=col.nullable)


def _sort_key(key: Literal) -> tuple[float, str]:
    return float(key.value) if key.type == "number" else 0.0, key.value

"""Calls of `replace` that turn all codes of a column into labels."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from dataclasses import replace

from zkp_nb.errors import ZkpError
from zkp_nb.formats.plan.expressions import Column, columns_of
from zkp_nb.frontends.pandas import arithmetic, conditions
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col, constant
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.relations.deferred import Measured, definitions_in, underlying_names
from zkp_nb.frontends.relations.rows import Rows
from zkp_nb.frontends.symbolic import CONTEXT


def labelled_codes(table: Table, codes: Col, pairs: Mapping[object, object]) -> Col | None:
    """The result of `replace` if it gives each code of the dummy data a label. Otherwise None.

    One empty cell makes pandas read the codes as floats, so this does not require their type.
    """
    context = CONTEXT.get()
    if not (context.spreads and codes.kind == "int" and codes.whole_if) or codes.masked or table.group_scope:
        return None
    if any(constant(new).kind not in ("string", "null") for new in pairs.values()):
        return None
    is_labelled = c.logic("or", [c.is_null(codes), arithmetic.is_in(codes, [*pairs])])
    codes_left = conditions.row_count(table, c.negated(is_labelled))
    with suppress(ZkpError):
        if context.spreads.peek(table.rows, codes_left.expr).as_python() == 0:
            context.types.labelled.update(underlying_names(codes.expr))
            rounded = c.computed("round_even", "float", codes, 1)
            whole = c.computed("format_number", "string", c.computed("trunc", "float", codes), 0, "")
            decimal = c.computed("format_number", "string", rounded, 1, "")
            spelled = c.case([(_holds_integers(table, codes), whole)], decimal)
            labels = c.mapped(codes, pairs, spelled)
            is_exact = c.logic("or", [is_labelled, arithmetic.compare("=", codes, rounded)])
            return c.require(is_exact, replace(labels, kind="mixed", number_kind="float"))
    return None


def _holds_integers(table: Table, codes: Col) -> Col:
    """Whether no fraction or empty cell has made floats of the codes, even in a row that is gone by now."""
    tests = [Col(test, "bool", False) for test in (*codes.whole_if, *codes.int_if)]
    tests.append(arithmetic.compare("=", conditions.row_count(table, c.is_null(codes)), constant(0)))
    for fractions in definitions_in(codes.whole_if).values():
        if isinstance(fractions, Measured) and fractions.measure.arg:
            source = Rows(fractions.groups)
            row_count = Col(source.measure("count"), "int", False)
            for name in sorted(columns_of(fractions.measure.arg)):
                value_count = Col(source.measure("count", Column(name=name)), "int", False)
                tests.append(arithmetic.compare("=", value_count, row_count))
    return c.logic("and", tests)

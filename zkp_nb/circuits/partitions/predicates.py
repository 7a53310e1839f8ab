"""Predicates of the catalogue as expressions of a plan."""

from __future__ import annotations

from datetime import date, datetime
from decimal import Decimal

from zkp_nb.circuits.expressions import formula
from zkp_nb.circuits.expressions.literals import exact_number, value_of
from zkp_nb.circuits.programs.sources import Source, SourceColumn
from zkp_nb.formats.plan.expressions import Column, Expr, Literal, Unsupported, call

_FALSE = Literal(type="bool", value="false")


def expression_of(predicate: formula.Predicate, source: Source) -> Expr:
    """An expression that is true on the same rows. The constants must be in the form of their columns' types."""
    match predicate:
        case formula.And() | formula.Or():
            return call(predicate.op, *(expression_of(each, source) for each in predicate.terms))
        case formula.Not():
            term = expression_of(predicate.term, source)
            # A comparison with a null is false in the catalogue, and unknown in a plan.
            has_nulls = any(each.nullable for each in source.columns)
            return call("not", call("coalesce", term, _FALSE) if has_nulls else term)
        case formula.IsNull():
            return call("is_null", Column(name=predicate.column))
        case formula.IsIn():
            values = (constant_of(each, source.column(predicate.column)) for each in predicate.values)
            return call("in", Column(name=predicate.column), *values)
        case formula.Compare():
            value = constant_of(predicate.value, source.column(predicate.column))
            return call(predicate.op.replace("==", "="), Column(name=predicate.column), value)
    return call(predicate.sign.replace("==", "="), _formula(predicate.left), _formula(predicate.right))


def constant_of(document: object, column: SourceColumn) -> Literal:
    """A constant of a statement that is compared with this column."""
    value = value_of(document, column.type)
    match column.type.kind:
        case "bool":
            return Literal(type="bool", value="true" if value else "false")
        case "text" if isinstance(value, str):
            return Literal(type="string", value=value)
        case "int" | "decimal" | "float64":
            return _number(document)
        case "date" | "timestamp" if isinstance(value, date):
            return Literal(
                type="timestamp" if isinstance(value, datetime) else "date", value=value.isoformat()
            )
    raise _unsupported(f"A comparison of {column.type.describe()} with a constant")


def _number(document: object) -> Literal:
    number = Decimal(str(document))
    return Literal(type="number", value=f"{number:f}" if number.is_finite() else str(float(number)))


def _formula(term: formula.Formula) -> Expr:
    match term:
        case formula.Reference():
            return Column(name=term.name)
        case formula.Constant():
            exact_number(term.value)
            return _number(term.value)
        case formula.Arithmetic():
            return call(term.op, _formula(term.left), _formula(term.right))
    raise _unsupported("Arithmetic on times")


def _unsupported(what: str) -> Unsupported:
    return Unsupported(
        f"{what} is not supported in a predicate on a partitioned dataset.",
        todo="Write it in SQL with zkp.query.",
    )

"""Finds parameters: columns that no rows have, and that stand for a value of a loop's current iteration."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final
from weakref import WeakKeyDictionary

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Expr, columns_of
from zkp_nb.frontends.relations import deferred
from zkp_nb.frontends.relations.deferred import RowSet
from zkp_nb.frontends.relations.rows import Rows
from zkp_nb.frontends.symbolic import CONTEXT, Context

_READS: Final = WeakKeyDictionary[Context, dict[object, set[str]]]()
"""The names that each deferred column, set of rows and plan reads."""


def parameters_in(names: Iterable[str], exprs: Iterable[Expr], rows: Rows | None = None) -> set[str]:
    """Those of the names that the expressions or the rows read, at any depth."""
    if rows is None:
        return _names_in(exprs).intersection(names)
    return _names_in([*exprs, *(key.expr for key in rows.order)], rows.members).intersection(names)


def names_in_plan(plan: op.Plan) -> set[str]:
    """The columns that any of its operators reads."""
    known = _READS.setdefault(CONTEXT.get(), {})
    if plan not in known:
        known[plan] = columns_of(*op.expressions_of(plan)).union(*map(names_in_plan, op.inputs_of(plan)))
    return known[plan]


def _names_in(exprs: Iterable[Expr], rows: RowSet | None = None) -> set[str]:
    known, listed = _READS.setdefault(CONTEXT.get(), {}), [*exprs]
    names = columns_of(*listed)
    for name, definition in deferred.definitions_in(listed).items():
        if name not in known:
            known[name] = _names_in_definition(definition)
        names |= known[name]
    if rows and rows not in known:
        known[rows] = _names_in_rows(rows)
    return names | known[rows] if rows else names


def _names_in_definition(definition: deferred.Definition) -> set[str]:
    match definition:
        case deferred.Computed():
            return _names_in([definition.expr])
        case deferred.Predicted():
            return _names_in(definition.features)
        case deferred.Windowed():
            return _names_in([*definition.partition, *definition.measure.exprs], definition.rows)
        case deferred.Measured():
            return _names_in(definition.measure.exprs, definition.groups)
    return _names_in([*definition.ours, *definition.theirs, definition.value], definition.rows)


def _names_in_rows(rows: RowSet) -> set[str]:
    match step := rows.step:
        case deferred.Base():
            return names_in_plan(step.plan)
        case deferred.Groups():
            return _names_in((key.expr for key in step.keys), step.source)
        case deferred.Where():
            return _names_in([step.predicate], step.parent)
        case deferred.Top():
            return _names_in((key.expr for key in step.keys), step.parent)

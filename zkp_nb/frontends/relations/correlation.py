"""Turns what one iteration of a loop computes from its parameters into values for all iterations.

The *outer* rows are the iterations, and `values` gives each parameter as an expression over them. The parameters of
enclosing loops stay free. Whatever reads a parameter with an opaque value is opaque.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import cache

from zkp_nb.formats.plan.expressions import Call, Column, Expr, Opaque, Unsupported, all_of, call
from zkp_nb.formats.plan.operators import Measure, map_expressions
from zkp_nb.frontends.relations import deferred
from zkp_nb.frontends.relations.deferred import Groups, RowSet, define, stem_of
from zkp_nb.frontends.relations.dependent_join import dependent_join
from zkp_nb.frontends.relations.keyed_selection import NotKeyed, keyed_selection, not_null, reads_parameters
from zkp_nb.frontends.relations.parameters import parameters_in
from zkp_nb.frontends.relations.rows import Rows, ascending, shared
from zkp_nb.frontends.symbolic import CONTEXT, literal

__all__ = ["bind", "lateral", "parameters_in"]


def bind(expr: Expr, outer: Rows, values: Mapping[str, Expr]) -> Expr:
    """A scalar of the loop's body, as an expression over the outer rows. It may read their columns too."""

    @cache
    def bind_part(part: Expr) -> Expr:
        if isinstance(part, Call):
            return call(part.function, *map(bind_part, part.args))
        if not isinstance(part, Column) or not parameters_in(values, [part]):
            return part
        stem = stem_of(part, "value")
        match definition := deferred.definitions_in([part]).get(part.name):
            case None:
                return values[part.name]
            case deferred.Computed():
                return shared(bind_part(definition.expr), stem)
            case deferred.Predicted():
                return define(stem, replace(definition, features=tuple(map(bind_part, definition.features))))
            case deferred.LookedUp():
                return _bind_lookup(
                    stem, replace(definition, ours=tuple(map(bind_part, definition.ours))), outer, values
                )
            case deferred.Measured(RowSet(Groups(source, ())), measure):
                return _bind_scalar(stem, source, measure, outer, values)
        raise Unsupported(
            "A column is computed from all rows anew in each iteration of a loop over the data.",
            todo="Use `groupby(...).transform(...)`.",
        )

    return _first_opaque(parameters_in(values, [expr]), values) or bind_part(expr)


def lateral(
    outer: Rows, values: Mapping[str, Expr], inner: Rows, exprs: Sequence[Expr]
) -> tuple[Rows, list[Expr]]:
    """For each outer row in order, the inner rows in their order; and the expressions over them."""
    if opaque := _first_opaque(parameters_in(values, [], inner), values):
        raise Unsupported(opaque.reason)
    exprs = [_first_opaque(parameters_in(values, [expr]), values) or expr for expr in exprs]
    outer_order = Rows(outer.members, ascending(outer.key)).sort(outer.order).order
    places = {CONTEXT.get().fresh(stem_of(key.expr, "key")): key.expr for key in outer_order}
    keys = [*(Column(name=name) for name in places), *(key.expr for key in inner.order)]
    rows, columns = dependent_join(outer, {**values, **places}, inner, [*exprs, *keys])
    pairs = zip((*outer_order, *inner.order), columns[len(exprs) :], strict=True)
    order = tuple(key.model_copy(update={"expr": column}) for key, column in pairs)
    # Open ties among the outer rows would mix the rows of their iterations.
    firm = None if inner.firm is None else len(outer_order) + inner.firm
    moved = [
        expr if isinstance(expr, Opaque) else column for expr, column in zip(exprs, columns, strict=False)
    ]
    return Rows(rows.members, order, firm), moved


def _first_opaque(names: Iterable[str], values: Mapping[str, Expr]) -> Opaque | None:
    return next((value for name in sorted(names) if isinstance(value := values[name], Opaque)), None)


def _bind_scalar(
    stem: str, source: RowSet, measure: Measure, outer: Rows, values: Mapping[str, Expr]
) -> Expr:
    with suppress(NotKeyed):
        return keyed_selection(outer, values, source).scalar(stem, measure)
    is_paired = isinstance(measure.arg, Call) and measure.arg.function == "pair"
    operands = [*measure.arg.args] if is_paired and isinstance(measure.arg, Call) else measure.exprs
    rows, columns = dependent_join(outer, values, Rows(source), operands)
    moved = dict(zip(measure.exprs, [call("pair", *columns)] if is_paired else columns, strict=True))
    groups = rows.group(rows.key[: len(outer.key)])
    value = define(stem, deferred.Measured(groups.members, map_expressions(measure, moved.__getitem__)))
    looked_up = groups.lookup(value, groups.key, outer.key, nulls_match=True)
    return call("coalesce", looked_up, literal(0)) if measure.function == "count" else looked_up


def _bind_lookup(stem: str, lookup: deferred.LookedUp, outer: Rows, values: Mapping[str, Expr]) -> Expr:
    if not reads_parameters(lookup, values):
        return define(stem, lookup)
    with suppress(NotKeyed):
        return keyed_selection(outer, values, lookup.rows).lookup(lookup)
    rows, (value, *theirs) = dependent_join(outer, values, Rows(lookup.rows), [lookup.value, *lookup.theirs])
    rows = rows.filter(all_of(map(not_null, theirs if lookup.equality == "=" else ())))
    return rows.lookup(
        value, [*rows.key[: len(outer.key)], *theirs], [*outer.key, *lookup.ours], nulls_match=True
    )

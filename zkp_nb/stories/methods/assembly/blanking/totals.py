"""Computes a sum of cells from the source rows instead, so that it need not be blank where one of its cells is."""

from __future__ import annotations

from zkp_nb.formats.output_rules.checks import number
from zkp_nb.formats.output_rules.shapes import has_measures
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Expr, all_of, call, columns_of, substitute


def with_direct_totals(plan: op.Plan) -> op.Plan:
    """An operator that gives the same rows. If it only adds up counts and sums of groups, it reads their rows."""
    if isinstance(plan, op.Aggregate):
        return _over_source_rows(plan) or plan
    if not isinstance(plan, op.Window) or not plan.measures:
        return plan
    keys = [
        op.Named(name=f"key {place} of {plan.measures[0].name}", expr=expr)
        for place, expr in enumerate(plan.partition)
    ]
    totals = _over_source_rows(op.Aggregate(input=plan.input, keys=tuple(keys), measures=plan.measures))
    if totals is None:
        return plan
    is_partner = all_of(call("not_distinct", key.expr, Column(name=key.name)) for key in keys)
    return op.Join(how="inner", left=plan.input, right=totals, on=is_partner)


def _over_source_rows(total: op.Aggregate) -> op.Aggregate | None:
    groups = total.input
    terms = []
    while isinstance(groups, op.Filter):
        terms.append(groups.predicate)
        groups = groups.input
    if not (isinstance(groups, op.Aggregate) and total.measures) or has_measures(groups.input):
        return None
    if not columns_of(*terms, *(key.expr for key in total.keys)) <= {key.name for key in groups.keys}:
        return None
    additive: dict[Expr | None, op.Measure] = {}
    for measure in groups.measures:
        if measure.function in ("count", "sum") and not measure.distinct:
            cell = Column(name=measure.name)
            additive[cell] = measure
            filled = (
                call("coalesce", measure.arg, number(0))
                if measure.arg and measure.function == "sum"
                else measure.arg
            )
            additive[call("coalesce", cell, number(0))] = measure.model_copy(update={"arg": filled})
    measures = []
    for measure in total.measures:
        if (
            measure != op.Measure(name=measure.name, function="sum", arg=measure.arg)
            or measure.arg not in additive
        ):
            return None
        measures.append(additive[measure.arg].model_copy(update={"name": measure.name}))
    labels = {Column(name=key.name): key.expr for key in groups.keys}
    rows = (
        op.Filter(input=groups.input, predicate=substitute(all_of(terms), labels)) if terms else groups.input
    )
    keys = tuple(op.Named(name=key.name, expr=substitute(key.expr, labels)) for key in total.keys)
    return op.Aggregate(input=rows, keys=keys, measures=tuple(measures))

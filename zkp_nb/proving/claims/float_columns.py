"""Columns that are calculated from floats. The catalogue's formulas are exact, so a plan states them."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import reduce

from zkp_nb.circuits.plans.fixed_point import row_by_row
from zkp_nb.circuits.statement import Statement
from zkp_nb.formats.plan.expressions import Column, Expr, all_of, call, columns_of
from zkp_nb.frontends.symbolic import literal
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.claims.estimators import Feature, Weights, held_by, parts_of, weights_of
from zkp_nb.proving.statements.plans.statement import state_plan


def state_columns(parent: BoundTable, child: BoundTable, exprs: Mapping[str, Expr]) -> Statement:
    """States that the child is the parent, row by row, with these columns calculated."""
    for name in exprs:
        child.source.column(name)
    columns = {name: exprs.get(name, Column(name=name)) for name in child.table.names}
    for name in columns_of(*columns.values()):
        parent.source.column(name)
    return state_plan(row_by_row(columns, parent.table.names), {"t": parent}, child)


def of_linear_model(model: object, method: str) -> Expr:
    """What a linear model gives, with its weights as constants. `steps_of` must have accepted it."""
    last, features = parts_of(model)
    held = held_by(last)
    classes = held.get("classes_", getattr(held.get("_label_binarizer"), "classes_", None))
    margins = [_margin(each, features) for each in weights_of(last)]
    if classes is None or method == "decision_function":
        return margins[0]
    *labels, final = map(literal, classes.tolist())
    if len(margins) == 1:
        return call("case", call(">", margins[0], literal(0)), final, labels[0])
    cases: list[Expr] = []
    for at, label in enumerate(labels):  # The margins before this one are not the greatest.
        cases += all_of(call(">=", margins[at], other) for other in margins[at + 1 :]), label
    return call("case", *cases, final)


def _margin(weights: Weights, features: Sequence[Feature]) -> Expr:
    terms, constant = list[Expr](), weights.constant
    for weight, feature in zip(weights.of, features, strict=True):
        x: Expr = Column(name=feature.column)
        if feature.value is not None:
            x = call("case", call("=", x, literal(feature.value)), literal(1), literal(0))
        elif feature.fill is not None:
            x = call("coalesce", x, literal(feature.fill))
        terms.append(call("*", x, literal(weight * feature.factor)))
        constant += weight * feature.shift
    return reduce(lambda a, b: call("+", a, b), [*terms, literal(constant)])

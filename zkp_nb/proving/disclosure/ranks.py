"""Replaces a lookup that numbers private values by their rank, so that a plan needs none of them."""

from __future__ import annotations

from collections.abc import Collection
from functools import partial
from typing import Any, cast

from zkp_nb.circuits.operations.building import fresh_name
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import NULL, Call, Column, Expr, Literal, call, substitute, walk
from zkp_nb.proving.planner.rewriting import before_sort


def with_ranked_codes(plan: op.Plan, private: Collection[Literal], schemas: op.Schemas) -> op.Plan:
    """Returns the plan with a rank for each lookup that counts private keys from 0 in ascending order.

    The result is the same if the keys are exactly the values of the column, as those of `cat.codes` are.
    """
    inputs = [with_ranked_codes(source, private, schemas) for source in op.inputs_of(plan)]
    plan = op.with_inputs(plan, inputs)
    if not isinstance(plan, op.Project | op.Aggregate | op.Regress):
        return plan
    measures: list[op.Measure] = []
    codes: dict[Expr, Expr] = {}
    for lookup in (part for expr in op.expressions_of(plan) for part in walk(expr)):
        if isinstance(lookup, Call) and lookup not in codes and _numbers_private_keys(lookup, private):
            operand, *_, default = lookup.args
            name = fresh_name(f"code#{len(measures) + 1}", op.names_of(plan.input, schemas))
            measures.append(op.Measure(name=name, function="dense_rank", order=(op.SortKey(expr=operand),)))
            code = call("-", Column(name=name), Literal(type="number", value="1"))
            codes[lookup] = call("case", call("is_null", operand), default, code)
    if not measures:
        return plan
    rows = before_sort(plan.input, lambda rows: op.Window(input=rows, measures=tuple(measures)))
    return op.with_inputs(op.map_expressions(plan, partial(substitute, new=codes)), [rows])


def _numbers_private_keys(lookup: Call, private: Collection[Literal]) -> bool:
    if lookup.function != "map":
        return False
    items = [item for item in lookup.args[1:-1] if isinstance(item, Literal) and item != NULL]
    if len(items) < len(lookup.args) - 2 or not any(key in private for key in items[::2]):
        return False
    pairs = sorted(zip(items[::2], items[1::2], strict=True), key=lambda pair: cast(Any, pair[0].as_python()))
    return [code.value for _, code in pairs] == [str(place) for place in range(len(pairs))]

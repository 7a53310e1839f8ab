"""Which columns of the scanned tables each output column of a plan depends on."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Final, TypeAlias

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Expr, Opaque, walk
from zkp_nb.formats.plan.operators import Plan, Schemas

Origins: TypeAlias = frozenset[tuple[str, str] | Opaque | Plan]
"""Pairs of a table and its column, opaque expressions, and the operators that `ties` looks for."""

ORDER: Final = ""
"""Stands for a table's row order among its columns; no column has an empty name."""


@dataclass(frozen=True)
class Lineage:
    """What a plan's result depends on.

    Attributes:
        columns: for the values of each column, in order.
        rows: for which rows there are.
        order: for their order, where the plan sorts them.
    """

    columns: Mapping[str, Origins]
    rows: Origins = frozenset()
    order: Origins = frozenset()

    def origins(self, *exprs: Expr) -> Origins:
        """What expressions over its columns depend on."""
        parts = [*walk(*exprs)]
        opaque: Origins = frozenset(each for each in parts if isinstance(each, Opaque))
        return opaque.union(*(self.columns[each.name] for each in parts if isinstance(each, Column)))


@dataclass(frozen=True)
class Tracer:
    """Follows origins through the operators of a plan. A subclass can add those of measures and limits."""

    schemas: Schemas

    def trace(self, plan: Plan) -> Lineage:
        """The lineage of a plan whose names are valid."""
        return op.fold(plan, self._trace_operator)[plan]

    def _trace_operator(self, plan: Plan, inputs: list[Lineage]) -> Lineage:
        both = Lineage(
            {name: it for each in inputs for name, it in each.columns.items()},
            frozenset().union(*(each.rows for each in inputs)),
        )
        match plan:
            case op.Scan():
                columns: dict[str, Origins] = {
                    name: frozenset({(plan.table, name)}) for name in self.schemas[plan.table]
                }
                return Lineage(
                    columns
                    | ({} if plan.position is None else {plan.position: frozenset({(plan.table, ORDER)})})
                )
            case op.Project():
                return Lineage(
                    {each.name: both.origins(each.expr) for each in plan.columns}, both.rows, inputs[0].order
                )
            case op.Aggregate():
                keys = {each.name: both.origins(each.expr) for each in plan.keys}
                measures = {each.name: self.measure_origins(plan, each, both) for each in plan.measures}
                return Lineage(keys | measures, both.rows.union(*keys.values()))
            case op.Window():
                measures = {each.name: self.measure_origins(plan, each, both) for each in plan.measures}
                return Lineage({**both.columns, **measures}, both.rows)
            case op.Regress():
                read = both.origins(*op.expressions_of(plan))
                return Lineage({output.name: read for output in plan.outputs}, both.rows)
            case op.Predict():
                model = {(plan.model, name) for name in (ORDER, *self.schemas[plan.model])}
                predicted = dict.fromkeys(
                    (it.name for it in plan.outputs), both.origins(*plan.features) | model
                )
                return Lineage({**both.columns, **predicted}, both.rows)
            case op.Union():
                stacked = zip(*(each.columns.values() for each in inputs), strict=True)
                merged = (frozenset().union(*each) for each in stacked)
                return Lineage(dict(zip(inputs[0].columns, merged, strict=True)), both.rows)
            case op.Sort():
                keys_read = both.origins(*op.expressions_of(plan))
                chosen_by = keys_read | self.limit_origins(plan) if plan.limit or plan.offset else frozenset()
                return Lineage(both.columns, both.rows | chosen_by, keys_read)
        kept = inputs[0] if isinstance(plan, op.Join) and plan.how in ("semi", "anti") else both
        return Lineage(kept.columns, both.rows | both.origins(*op.expressions_of(plan)))

    def measure_origins(
        self, plan: op.Aggregate | op.Window, measure: op.Measure, source: Lineage
    ) -> Origins:
        """What the values of a measure depend on."""
        return source.origins(*(plan.partition if isinstance(plan, op.Window) else ()), *measure.exprs)

    def limit_origins(self, sort: op.Sort) -> Origins:
        """What decides which rows a limit keeps, besides its keys."""
        return frozenset()


def lineage_of(plan: Plan, schemas: Schemas) -> Lineage:
    """The lineage of a plan whose names are valid."""
    return Tracer(schemas).trace(plan)


def find_opaque(origins: Origins) -> Opaque | None:
    """One of the opaque expressions, always the same."""
    return min(
        (each for each in origins if isinstance(each, Opaque)), key=lambda opaque: opaque.reason, default=None
    )

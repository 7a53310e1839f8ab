"""Lowers a plan to a circuit. Only the columns that the output depends on are computed or carried along."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from functools import reduce
from typing import Final

import numpy as np

from zkp_nb.plan import operators as op
from zkp_nb.plan.expressions import Column, Expr, Opaque, Unsupported, columns_of, conjuncts
from zkp_nb.plan.operators import Plan, names_of
from zkp_nb.statements.plans import integers
from zkp_nb.statements.plans.aggregates import aggregate
from zkp_nb.statements.plans.circuit import Circuit
from zkp_nb.statements.plans.joins import inner_join, outer_join
from zkp_nb.statements.plans.ordering import limited, sort_values
from zkp_nb.statements.plans.output import require_output
from zkp_nb.statements.plans.relation import Relation, union
from zkp_nb.statements.plans.rows import Rows
from zkp_nb.statements.plans.terms import ONE
from zkp_nb.statements.plans.values import Value, of_column, rebuilt, terms_of, unified
from zkp_nb.statements.programs.compare import Mask
from zkp_nb.statements.programs.sources import Source

MAX_JOINED: Final = 16
"""Tables in one inner join. Choosing their order takes cubic time."""


def top_sort(plan: Plan) -> op.Sort | None:
    """The sort that orders the output."""
    plan = plan.input if isinstance(plan, op.Project) else plan
    return plan if isinstance(plan, op.Sort) else None


class Lowering:
    """One plan.

    Args:
        sources: the tables that it scans, by their names in it.
    """

    def __init__(self, circuit: Circuit, plan: Plan, sources: Mapping[str, Source], output: Source) -> None:
        self._circuit, self._plan, self._sources, self._output = circuit, plan, sources, output
        self._schemas = {name: source.names for name, source in sources.items()}

    def run(self) -> int:
        """Adds all constraints, and returns by how many of the top sort's keys the output is proven to be ordered."""
        plan, sort = self._plan, top_sort(self._plan)
        names = names_of(plan, self._schemas)
        exprs: list[Expr] = [Column(name=name) for name in names]
        if isinstance(plan, op.Project):
            exprs, plan = [each.expr for each in plan.columns], plan.input
        keys = sort.keys if sort else ()
        self._shown = dict(zip(exprs, self._output.columns, strict=False))
        relation = self._lower(plan, columns_of(*exprs, *(each.expr for each in keys)))
        order = sort_values(relation, keys)
        values = [None if isinstance(each, Opaque) else relation.value(each) for each in exprs]
        require_output(relation.rows, values, order, self._output)
        return len(order) // 2

    def _lower(self, plan: Plan, needed: Collection[str]) -> Relation:
        """A relation with at least those of the needed columns that the plan has, and no column that it lacks."""
        if getattr(plan, "position", None) in needed or getattr(plan, "offset", 0):
            raise Unsupported("Row numbers are not supported.")
        match plan:
            case op.Scan():
                source = self._sources[plan.table]
                space = self._circuit.space(source.extent.rows)
                columns = {it.name: of_column(it, space) for it in source.columns if it.name in needed}
                return Relation(Rows(space), columns)
            case op.Project():
                named = [each for each in plan.columns if each.name in needed]
                relation = self._lower(plan.input, columns_of(*(each.expr for each in named)))
                return Relation(relation.rows, {each.name: relation.value(each.expr) for each in named})
            case op.Filter() | op.Join(how="inner"):
                inputs, conditions = _flattened(plan)
                if len(inputs) > MAX_JOINED:
                    raise Unsupported(f"A join may have at most {MAX_JOINED} tables.")
                wanted = {*needed, *columns_of(*conditions)}
                return inner_join([self._lower(each, wanted) for each in inputs], conditions, needed)
            case op.Join():
                kept = {*needed}.intersection(names_of(plan, self._schemas))
                left, right = (
                    self._lower(each, kept | columns_of(plan.on)) for each in (plan.left, plan.right)
                )
                return outer_join(plan.how, left, right, conjuncts(plan.on), kept)
            case op.Aggregate() | op.Window():
                return self._aggregated(plan, needed)
            case op.Union():
                names = names_of(plan, self._schemas)
                return reduce(union, [self._renamed(each, names, needed) for each in plan.inputs])
            case op.Sort():
                keys = [each.expr for each in plan.keys] if plan.limit else []
                sorted_ = self._lower(plan.input, {*needed, *columns_of(*keys)})
                if plan.limit is None:
                    return sorted_
                return limited(sorted_, plan.keys, plan.limit, lambda: self._in_output(sorted_))

    def _aggregated(self, plan: op.Aggregate | op.Window, needed: Collection[str]) -> Relation:
        measures = [each for each in plan.measures if each.name in needed]
        is_window = isinstance(plan, op.Window)
        exprs = plan.partition if isinstance(plan, op.Window) else [each.expr for each in plan.keys]
        wanted = columns_of(*exprs, *(each.arg for each in measures))
        relation = self._lower(plan.input, wanted.union(needed) if is_window else wanted)
        keys = [*map(relation.value, exprs)]
        groups, found = aggregate(relation, keys, measures)
        if isinstance(plan, op.Window):
            return Relation(relation.rows, relation.columns | rebuilt(found, groups.spread(terms_of(found))))
        return Relation(groups.heads, {it.name: key for it, key in zip(plan.keys, keys, strict=True)} | found)

    def _renamed(self, plan: Plan, names: tuple[str, ...], needed: Collection[str]) -> Relation:
        own = {
            name: its
            for name, its in zip(names, names_of(plan, self._schemas), strict=True)
            if name in needed
        }
        relation = self._lower(plan, {*own.values()})
        return Relation(relation.rows, {name: relation.columns[its] for name, its in own.items()})

    def _in_output(self, relation: Relation) -> Mask:
        """Rows that look like those of the output, each as often as there. It only guides the prover among ties."""
        rows, count = relation.rows, self._output.extent.rows
        space, parts = self._circuit.space(count), [np.append(rows.mask, np.ones(count, np.bool_))]
        for expr, column in self._shown.items() if count else ():
            value: Value | None = relation.columns.get(expr.name) if isinstance(expr, Column) else None
            shown = of_column(column, space)
            if value and value.kind == shown.kind and value.divisor == ONE and not column.type.rounded:
                value, shown = unified(value, shown)
                null = rows.values(value.null)
                parts.append(np.append(null, space.values(shown.null)))
                parts.append(
                    np.append(np.where(null, 0, rows.values(value.number)), space.values(shown.number))
                )
        ranks = integers.ranks(parts, rows.count + count)
        own, wanted = ranks[: rows.count], np.bincount(ranks[rows.count :], minlength=len(ranks))
        order = np.argsort(own, kind="stable")
        found = np.empty(rows.count, np.bool_)
        found[order] = np.arange(rows.count) - np.searchsorted(own[order], own[order]) < wanted[own[order]]
        return found


def _flattened(plan: Plan) -> tuple[list[Plan], list[Expr]]:
    """Nested filters and inner joins as their other inputs, and all of their conditions."""
    if isinstance(plan, op.Filter):
        inputs, conditions = _flattened(plan.input)
        return inputs, [*conditions, *conjuncts(plan.predicate)]
    if isinstance(plan, op.Join) and plan.how == "inner":
        (left, ours), (right, theirs) = _flattened(plan.left), _flattened(plan.right)
        return [*left, *right], [*ours, *theirs, *conjuncts(plan.on)]
    return [plan], []

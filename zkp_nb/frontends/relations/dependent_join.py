"""Evaluates any plan with parameters for all iterations of a loop at once.

The iterations are joined in where a parameter is first read, and each operator above keeps them apart by their key.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from functools import partial
from typing import Final, NamedTuple
from weakref import WeakKeyDictionary

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import (
    Column,
    Expr,
    Unsupported,
    all_of,
    call,
    columns_of,
    conjuncts,
    substitute,
)
from zkp_nb.formats.plan.operators import Named, Plan
from zkp_nb.frontends.relations import deferred
from zkp_nb.frontends.relations.parameters import names_in_plan, parameters_in
from zkp_nb.frontends.relations.rows import Rows
from zkp_nb.frontends.symbolic import CONTEXT, Context, literal

_JOINS: Final = WeakKeyDictionary[Context, dict[object, tuple[Rows, list[Expr]]]]()
"""Equal joins give the same rows, so that a scalar that is bound twice is computed once."""


def dependent_join(
    outer: Rows, values: Mapping[str, Expr], inner: Rows, exprs: Sequence[Expr]
) -> tuple[Rows, list[Expr]]:
    """The inner rows of all iterations, without an order. Their key is the outer key and then the inner one."""
    names = parameters_in(values, exprs, inner)
    used = {name: value for name, value in values.items() if name in names}
    joins, identity = (
        _JOINS.setdefault(CONTEXT.get(), {}),
        (outer.members, *used.items(), inner.members, *exprs),
    )
    if identity not in joins:
        columns, unnesting = _new_columns([*exprs, *inner.key]), _Unnesting(outer, used)
        plan, _ = unnesting.unnest(_project(deferred.build_bounded(inner.members, [*columns]), columns))
        base = deferred.Base(plan, _names_of(plan), (*unnesting.key, *(columns[expr] for expr in inner.key)))
        joins[identity] = Rows(deferred.RowSet(base)), [columns[expr] for expr in exprs]
    return joins[identity]


def is_within_limit(number: Expr, limit: int | None, offset: int) -> Expr:
    """Whether a limit keeps the row with a number, which counts from 1."""
    lower = [call(">", number, literal(offset))] if offset else []
    return all_of(lower if limit is None else [*lower, call("<=", number, literal(offset + limit))])


class _Unnested(NamedTuple):
    """A plan with the key of the iteration as further columns.

    Attributes:
        has_values: it also has the parameters. They may be reals, so a group-by cannot keep them as keys.
    """

    plan: Plan
    has_values: bool = False


class _Unnesting:
    def __init__(self, outer: Rows, values: Mapping[str, Expr]) -> None:
        columns = _new_columns([*outer.key, *values.values()])
        self.key = tuple(columns[expr] for expr in outer.key)
        self._iterations = _project(deferred.build_bounded(outer.members, [*columns]), columns)
        self._values = [column.name for column in columns.values() if column not in self.key]
        self._columns = {Column(name=name): columns[value] for name, value in values.items()}
        self._parameters = {*values}
        self._done: dict[Plan, _Unnested] = {}

    def unnest(self, plan: Plan) -> _Unnested:
        if not self._is_correlated(plan):
            return _Unnested(op.Join(how="inner", left=plan, right=self._iterations), True)
        if plan not in self._done:
            self._done[plan] = self._unnest_operator(
                op.map_expressions(plan, partial(substitute, new=self._columns))
            )
        return self._done[plan]

    def _is_correlated(self, plan: Plan) -> bool:
        return not self._parameters.isdisjoint(names_in_plan(plan))

    def _unnest_operator(self, plan: Plan) -> _Unnested:
        key = _unchanged(column.name for column in self.key)
        if isinstance(plan, op.Join):
            return self._join(plan)
        if isinstance(plan, op.Union):
            parts = (
                op.Project(input=self.unnest(part).plan, columns=(*_unchanged(_names_of(part)), *key))
                for part in plan.inputs
            )
            return _Unnested(op.Union(inputs=tuple(parts)))
        if not isinstance(plan, op.Filter | op.Predict | op.Project | op.Window | op.Aggregate | op.Sort):
            what = "A regression" if isinstance(plan, op.Regress) else "A range"
            raise Unsupported(
                f"{what} differs between the iterations of a loop over the data.",
                todo="Loop over a list of the values, written in the script.",
            )
        source, has_values = self._input_of(plan, plan.input)
        match plan:
            case op.Project():
                return _Unnested(op.Project(input=source, columns=(*plan.columns, *key)))
            case op.Aggregate():
                groups = op.Aggregate(input=source, keys=(*key, *plan.keys), measures=plan.measures)
                return _Unnested(groups if plan.keys else self._with_empty_groups(groups))
            case op.Window():
                source = op.Window(
                    input=source, partition=(*self.key, *plan.partition), measures=plan.measures
                )
            case op.Sort():
                number = op.Measure(
                    name=CONTEXT.get().fresh("row_number"), function="row_number", order=plan.keys
                )
                source = op.Filter(
                    input=op.Window(input=source, partition=self.key, measures=(number,)),
                    predicate=is_within_limit(Column(name=number.name), plan.limit, plan.offset),
                )
            case _:
                source = op.with_inputs(plan, [source])
        return _Unnested(source, has_values)

    def _input_of(self, reader: Plan, source: Plan) -> _Unnested:
        """An input, with the parameters if its operator reads them."""
        unnested = self.unnest(source)
        if unnested.has_values or columns_of(*op.expressions_of(reader)).isdisjoint(self._values):
            return unnested
        values, key = self._with_other_key(self._iterations, self._values)
        return _Unnested(op.Join(how="inner", left=unnested.plan, right=values, on=self._matches(key)), True)

    def _with_other_key(self, plan: Plan, names: Iterable[str]) -> tuple[Plan, list[Column]]:
        """The right side of a join: some columns, and the key under new names."""
        key = _new_columns(self.key)
        return _project(plan, {Column(name=name): Column(name=name) for name in names} | key), [*key.values()]

    def _matches(self, key: Sequence[Column]) -> Expr:
        return all_of(call("not_distinct", *pair) for pair in zip(self.key, key, strict=True))

    def _with_empty_groups(self, groups: op.Aggregate) -> Plan:
        right, key = self._with_other_key(groups, (measure.name for measure in groups.measures))
        columns = [*groups.keys]
        for measure in groups.measures:
            value = Column(name=measure.name)
            filled = call("coalesce", value, literal(0)) if measure.function == "count" else value
            columns.append(Named(name=measure.name, expr=filled))
        joined = op.Join(how="left", left=self._iterations, right=right, on=self._matches(key))
        return op.Project(input=joined, columns=tuple(columns))

    def _join(self, plan: op.Join) -> _Unnested:
        if plan.how in ("inner", "right") and not self._is_correlated(plan.left):
            right, has_values = self._input_of(plan, plan.right)
            return _Unnested(op.with_inputs(plan, [plan.left, right]), has_values)
        left, has_values = self._input_of(plan, plan.left)
        keeps_right = plan.how in ("right", "full")
        if not keeps_right and not self._is_correlated(plan.right):
            return _Unnested(op.with_inputs(plan, [left, plan.right]), has_values)
        right, key = self._with_other_key(self.unnest(plan.right).plan, _names_of(plan.right))
        on = all_of([*conjuncts(self._matches(key)), *conjuncts(plan.on)])
        joined = op.Join(how=plan.how, left=left, right=right, on=on)
        if not keeps_right:
            return _Unnested(joined, has_values)
        pairs = zip(self.key, key, strict=True)
        merged = (Named(name=ours.name, expr=call("coalesce", ours, theirs)) for ours, theirs in pairs)
        return _Unnested(op.Project(input=joined, columns=(*_unchanged(_names_of(plan)), *merged)))


def _new_columns(exprs: Iterable[Expr]) -> dict[Expr, Column]:
    return {expr: Column(name=CONTEXT.get().fresh(deferred.stem_of(expr, "value"))) for expr in exprs}


def _project(plan: Plan, columns: Mapping[Expr, Column]) -> Plan:
    return op.Project(
        input=plan, columns=tuple(Named(name=new.name, expr=expr) for expr, new in columns.items())
    )


def _unchanged(names: Iterable[str]) -> tuple[Named, ...]:
    return tuple(Named(name=name, expr=Column(name=name)) for name in names)


def _names_of(plan: Plan) -> tuple[str, ...]:
    return op.names_of(plan, deferred.schemas(), free=set())

"""Ordered categories. A committed column has only their labels, so a plan has to state their order."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final, TypeAlias

from zkp_nb.errors import StatementError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import NULL, Call, Column, Expr, Literal, call
from zkp_nb.frontends.building import number

Order: TypeAlias = tuple[Expr, ...]
"""The labels of a column as constants, from the lowest to the highest. It is empty for other columns."""

Orders: TypeAlias = Mapping[str, Order]

_COMPARISONS: Final = ("<", "<=", ">", ">=")
_SELECTIONS: Final = ("min", "max", "first", "last", "lag")
"""The measures whose result is one of their values. A sum of numeric labels is no category."""


def with_category_order(
    plan: op.Plan, schemas: op.Schemas, orders: Mapping[str, Orders], *, compares_constants: bool = True
) -> op.Plan:
    """The plan with the ranks of categories wherever it orders or compares them.

    Args:
        orders: of the columns of each table.
        compares_constants: a constant beside a category is one too. DuckDB compares it as a string.

    Raises:
        StatementError: a category is compared with a constant that is none of its labels.
    """
    if not any(orders.values()):
        return plan
    return _Rewriter(schemas, orders, compares_constants).plan(plan)[0]


class _Rewriter:
    def __init__(self, schemas: op.Schemas, orders: Mapping[str, Orders], compares_constants: bool) -> None:
        self._schemas, self._orders, self._compares_constants = schemas, orders, compares_constants

    def plan(self, plan: op.Plan) -> tuple[op.Plan, Orders]:
        """The rewritten plan, and the orders of its columns."""
        inputs = [self.plan(source) for source in op.inputs_of(plan)]
        known = {name: order for _, orders in inputs for name, order in orders.items()}
        match plan:
            case op.Scan():
                return plan, self._orders.get(plan.table, {})
            case op.Union():
                names = [op.names_of(source, self._schemas) for source in plan.inputs]
                sides = [
                    [orders.get(name, ()) for name in own]
                    for own, (_, orders) in zip(names, inputs, strict=True)
                ]
                stacked = zip(names[0], *sides, strict=True)
                union = op.Union(inputs=tuple(source for source, _ in inputs))
                return union, {name: found[0] for name, *found in stacked if len({*found}) == 1}
            case op.Join():
                on = self._expr(plan.on, known)
                return plan.model_copy(update={"left": inputs[0][0], "right": inputs[1][0], "on": on}), known
        plan = plan.model_copy(update={"input": inputs[0][0]}) if inputs else plan
        match plan:
            case op.Filter():
                plan = plan.model_copy(update={"predicate": self._expr(plan.predicate, known)})
            case op.Sort():
                plan = plan.model_copy(update={"keys": self._keys(plan.keys, known)})
            case op.Project():
                orders = {column.name: _order_of(column.expr, known) for column in plan.columns}
                return plan.model_copy(update={"columns": self._named(plan.columns, known)}), orders
            case op.Aggregate():
                orders = {key.name: _order_of(key.expr, known) for key in plan.keys}
                return self._measured(
                    plan.model_copy(update={"keys": self._named(plan.keys, known)}), known, orders
                )
            case op.Window():
                partition = tuple(self._expr(key, known) for key in plan.partition)
                return self._measured(plan.model_copy(update={"partition": partition}), known, known)
        return plan, known

    def _measured(
        self, plan: op.Aggregate | op.Window, known: Orders, kept: Orders
    ) -> tuple[op.Plan, Orders]:
        """An extreme is found among the ranks, and a projection gives it its label."""
        measures, orders, labels = [], dict(kept), dict[str, Expr]()
        for measure in plan.measures:
            arg = measure.arg and self._expr(measure.arg, known)
            order = _order_of(measure.arg, known) if measure.arg and measure.function in _SELECTIONS else ()
            if arg and order and measure.function in ("min", "max"):
                arg, labels[measure.name] = _rank(arg, order), _label(Column(name=measure.name), order)
            orders[measure.name] = order
            measures.append(
                measure.model_copy(update={"arg": arg, "order": self._keys(measure.order, known)})
            )
        plan = plan.model_copy(update={"measures": tuple(measures)})
        if not labels:
            return plan, orders
        names = op.names_of(plan, self._schemas)
        columns = tuple(op.Named(name=name, expr=labels.get(name, Column(name=name))) for name in names)
        return op.Project(input=plan, columns=columns), orders

    def _named(self, columns: Sequence[op.Named], known: Orders) -> tuple[op.Named, ...]:
        return tuple(op.Named(name=column.name, expr=self._expr(column.expr, known)) for column in columns)

    def _keys(self, keys: Sequence[op.SortKey], known: Orders) -> tuple[op.SortKey, ...]:
        return tuple(
            key.model_copy(update={"expr": _rank(self._expr(key.expr, known), _order_of(key.expr, known))})
            for key in keys
        )

    def _expr(self, expr: Expr, known: Orders) -> Expr:
        if not isinstance(expr, Call):
            return expr
        args = [self._expr(arg, known) for arg in expr.args]
        is_ranked = self._compares_constants or not any(isinstance(arg, Literal) for arg in args)
        if (
            is_ranked
            and expr.function in (*_COMPARISONS, "least", "greatest")
            and (order := _shared(expr.args, known))
        ):
            found = call(expr.function, *(_rank(arg, order) for arg in args))
            return found if expr.function in _COMPARISONS else _label(found, order)
        return call(expr.function, *args)


def _order_of(expr: Expr, known: Orders) -> Order:
    """The order of a column, or of a choice among columns that have the same one and their labels."""
    match expr:
        case Column():
            return known.get(expr.name, ())
        case Call(function="case" | "coalesce" | "least" | "greatest", args=args):
            values = (*args[1::2], args[-1]) if expr.function == "case" else args
            order = _shared(values, known)
            return (
                order if {value for value in values if isinstance(value, Literal)} <= {*order, NULL} else ()
            )
    return ()


def _shared(values: Sequence[Expr], known: Orders) -> Order:
    orders = {_order_of(value, known) for value in values if not isinstance(value, Literal)}
    return orders.pop() if len(orders) == 1 else ()


def _rank(value: Expr, order: Order) -> Expr:
    if not order or value == NULL:
        return value
    if not isinstance(value, Literal):
        return call(
            "map", value, *(part for at, label in enumerate(order) for part in (label, number(at))), NULL
        )
    if value not in order:
        raise StatementError(
            "The query compares ordered categories with a value that is not one of them.",
            todo="Name one of the categories, or convert the column to strings first.",
        )
    return number(order.index(value))


def _label(rank: Expr, order: Order) -> Expr:
    return call("map", rank, *(part for at, label in enumerate(order) for part in (number(at), label)), NULL)

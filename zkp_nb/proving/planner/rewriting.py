"""Rewrites that preserve a plan's result: pruning, and keeping its constants from disclosing data."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from functools import partial
from typing import Any, cast

from zkp_nb.circuits.operations.building import fresh_name
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import (
    NULL,
    Call,
    Column,
    Expr,
    Literal,
    call,
    substitute,
    walk,
)
from zkp_nb.formats.plan.operators import (
    Named,
    Plan,
    Schemas,
    expressions_of,
    inputs_of,
    map_expressions,
    names_of,
    with_inputs,
)
from zkp_nb.formats.plan.positions import top_sort
from zkp_nb.formats.plan.recursion import cache_recursion


def pruned(plan: Plan, needed: Collection[str], schemas: Schemas) -> Plan:
    """The plan without what the needed columns do not depend on, so that a receipt does not show it."""
    return Pruning(schemas).prune(plan, needed)


class Pruning:
    """Visits a shared operator once for each set of its own columns that a reader needs.

    Args:
        schemas: It may gain tables between two plans.
        on_visit: Called for each visit, so that a caller can limit the work.
    """

    def __init__(self, schemas: Schemas, on_visit: Callable[[], None] = lambda: None) -> None:
        self.schemas = schemas
        self._on_visit = on_visit
        self._names: dict[Plan, tuple[str, ...]] = {}
        self._results: dict[tuple[Plan, frozenset[str]], Plan] = {}

    def prune(self, plan: Plan, needed: Collection[str]) -> Plan:
        """As `pruned`, with the work on earlier plans."""
        key = plan, frozenset(needed).intersection(self._names_of(plan))
        if key not in self._results:
            self._on_visit()
            self._results[key] = self._prune_operator(*key)
        return self._results[key]

    def _names_of(self, plan: Plan) -> tuple[str, ...]:
        if plan not in self._names:
            self._names[plan] = op.output_names(plan, [*map(self._names_of, inputs_of(plan))], self.schemas)
        return self._names[plan]

    def _prune_operator(self, plan: Plan, needed: frozenset[str]) -> Plan:
        match plan:
            case op.Scan():
                return plan if plan.position in needed else op.Scan(table=plan.table)
            case op.Union():
                return self._prune_union(plan, needed)
            case op.Project():
                plan = _keep_needed(plan, "columns", needed)
            case op.Aggregate() | op.Window():
                plan = _keep_needed(plan, "measures", needed)
            case op.Regress() | op.Predict():
                plan = _keep_needed(plan, "outputs", needed)
        match plan:
            case op.Window(measures=()) | op.Predict(outputs=()):
                return self.prune(plan.input, needed)
        wanted = op.columns_read_by(plan)
        if not isinstance(plan, (op.Project, op.Aggregate, op.Regress)):
            wanted |= needed
        inputs = tuple(self.prune(source, wanted) for source in inputs_of(plan))
        return plan if inputs == inputs_of(plan) else with_inputs(plan, inputs)

    def _prune_union(self, union: op.Union, needed: frozenset[str]) -> op.Union:
        positions = [position for position, name in enumerate(self._names_of(union)) if name in needed] or [0]
        inputs = []
        for source in union.inputs:
            names = tuple(self._names_of(source)[position] for position in positions)
            rows = self.prune(source, names)
            inputs.append(rows if self._names_of(rows) == names else _select(rows, names))
        return op.Union(inputs=tuple(inputs))


def _keep_needed(plan: Plan, field: str, needed: Collection[str]) -> Plan:
    columns = getattr(plan, field)
    kept = tuple(column for column in columns if column.name in needed)
    return plan if len(kept) == len(columns) else plan.model_copy(update={field: kept})


def with_constants_from(plan: Plan, table: str, columns: Mapping[Literal, str], schemas: Schemas) -> Plan:
    """The plan with some literals read from the columns of a table of one row."""
    names = names_of(plan, schemas)
    # Only a final sort proves an order, so nothing may come between it and the projection above it.
    sort = top_sort(plan) if isinstance(plan, op.Project) else None
    operators = [sort, plan] if sort else [plan]
    inputs = [with_constants_from(each, table, columns, schemas) for each in inputs_of(operators[0])]
    if any(part in columns for it in operators for expr in expressions_of(it) for part in walk(expr)):
        inputs[0] = op.Join(how="inner", left=inputs[0], right=op.Scan(table=table))
    read = {literal: Column(name=name) for literal, name in columns.items()}
    for operator in operators:
        inputs = [with_inputs(map_expressions(operator, partial(substitute, new=read)), inputs)]
    return inputs[0] if names_of(inputs[0], schemas) == names else _select(inputs[0], names)


def with_ranked_flags(plan: Plan, private: Collection[Literal], schemas: Schemas) -> Plan:
    """The plan with each `x = private value` of a column or measure tested by its rank among the values of x.

    The result is the same if all values of x but the smallest are tested, as in one-hot encoding and pivots. Values
    with a public test are not ranked, so that the plan does not show where a private one sorts among them.
    """
    plan = with_inputs(plan, [with_ranked_flags(source, private, schemas) for source in inputs_of(plan)])
    if not isinstance(plan, op.Project | op.Aggregate | op.Regress):
        return plan
    tested: dict[Expr, dict[Literal, Expr]] = {}
    for part in (part for expr in expressions_of(plan) for part in walk(expr)):
        match part:
            case Call(function="=" | "not_distinct", args=(operand, Literal() as value)):
                tested.setdefault(operand, {})[value] = part
    ranks, tests = list[op.Measure](), dict[Expr, Expr]()
    for operand, flags in tested.items():
        public = [value for value in flags if value not in private]
        hidden = sorted(flags.keys() - public, key=lambda value: cast(Any, value.as_python()), reverse=True)
        if hidden:
            key = call("case", call("in", operand, *public), NULL, operand) if public else operand
            name = fresh_name(f"rank#{len(ranks) + 1}", names_of(plan.input, schemas))
            ranks.append(
                op.Measure(name=name, function="dense_rank", order=(op.SortKey(expr=key, descending=True),))
            )
            for rank, value in enumerate(hidden, 1):
                tests[flags[value]] = call("=", Column(name=name), Literal(type="number", value=str(rank)))
    if not ranks:
        return plan
    rows = before_sort(plan.input, lambda rows: op.Window(input=rows, measures=tuple(ranks)))
    return with_inputs(map_expressions(plan, partial(substitute, new=tests)), [rows])


def column_names(plan: Plan) -> Iterator[str]:
    """The names of the columns that the operators of a plan add."""
    for operator in op.operators_of(plan):
        for _, value in operator:
            parts = value if isinstance(value, tuple) else ()
            yield from (part.name for part in parts if isinstance(part, Named | op.Measure | op.Estimate))
        if isinstance(operator, op.Scan) and operator.position:
            yield operator.position


def before_sort(rows: Plan, extend: Callable[[Plan], Plan]) -> Plan:
    """Adds columns to the rows. Only a final sort proves their order, so it stays last."""
    return with_inputs(rows, [extend(rows.input)]) if isinstance(rows, op.Sort) else extend(rows)


@cache_recursion
def with_sorted_lists(plan: Plan, is_written: Callable[[str], bool]) -> Plan:
    """The plan with `sorted_lists` applied to each expression."""
    inputs = [with_sorted_lists(source, is_written) for source in inputs_of(plan)]
    return with_inputs(map_expressions(plan, lambda expr: sorted_lists(expr, is_written)), inputs)


@cache_recursion
def sorted_lists(expr: Expr, is_written: Callable[[str], bool]) -> Expr:
    """Sorts the constants of each `in` and `map` unless the user wrote them all, as they may be in row order."""
    if not isinstance(expr, Call):
        return expr
    args = [sorted_lists(arg, is_written) for arg in expr.args]
    step, end = (2, len(args) - 1) if expr.function == "map" else (1, len(args))
    items = [args[at : at + step] for at in range(1, end, step)] if expr.function in ("in", "map") else []
    keys = [item[0].value for item in items if isinstance(item[0], Literal)]
    if len(keys) == len(items) and not all(map(is_written, keys)):
        pairs = sorted(zip(keys, items, strict=True), key=lambda pair: pair[0])
        args[1:end] = [part for _, item in pairs for part in item]
    return Call(function=expr.function, args=tuple(args))


def _select(plan: Plan, names: Iterable[str]) -> op.Project:
    return op.Project(input=plan, columns=tuple(Named(name=name, expr=Column(name=name)) for name in names))

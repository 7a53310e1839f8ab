"""Translates the plans of a template into terms."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.layout import Block, simplify_order, split_block
from zkp_nb.formats.methods.explanation.rewrites import (
    all_of,
    apply,
    as_test,
    division_guards,
    filter_rows,
    operands_of,
    simplify_statistic,
)
from zkp_nb.formats.methods.steps import step_numbers
from zkp_nb.formats.methods.template import CATEGORY, Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import conditions_of
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Literal
from zkp_nb.formats.plan.ranges import find_ranges


@dataclass
class Relation:
    """The result of an operator.

    Attributes:
        is_open: it also has the columns of a source that the method does not list.
        values: of the expressions that were translated on it.
    """

    rows: t.Rows
    columns: dict[str, t.Value]
    is_open: bool = False
    values: dict[Expr, t.Value] = field(default_factory=dict)

    def value(self, expr: Expr) -> t.Value:
        """The value of an expression on its rows."""
        if expr not in self.values:
            self.values[expr] = self._translate(expr)
        return self.values[expr]

    def order(self, keys: Iterable[op.SortKey]) -> tuple[t.OrderKey, ...]:
        """An order of its rows."""
        return simplify_order(
            self.rows, (t.OrderKey(self.value(key.expr), key.descending, key.nulls_first) for key in keys)
        )

    def _translate(self, expr: Expr) -> t.Value:
        match expr:
            case Column() if expr.name in self.columns:
                return self.columns[expr.name]
            case Literal():
                return t.Constant(expr.type, expr.value)
            case Call(function="checked", args=(_, value)):
                return self.value(value)
            case Call(args=(Literal(value=rule),)) if expr.function == CATEGORY:
                return t.Category(rule)
            case Call():
                return apply(expr.function, *map(self.value, expr.args))
        raise t.NoWording


class Requirement(NamedTuple):
    """`holds` must be true on each of the rows that meet `where`."""

    rows: t.Rows
    where: t.Value
    holds: t.Value


class Translation:
    """The terms of one output.

    Attributes:
        categories: for each rule, its rows and its value.
        terms: all that the output mentions, each after its children. The `roots` are mentioned directly.
        script_names: from the notes.
        column_names: from the plan, for values that need a name and have no note.

    Raises:
        NoWording: terms cannot express the template, or it is too large.
    """

    def __init__(self, template: Template, schemas: Mapping[str, Collection[str]]) -> None:
        self.template, self.schemas = template, schemas
        self.relations: dict[op.Plan, Relation] = {}
        self.column_names: dict[t.Term, str] = {}
        self._pairs: dict[op.Plan, Relation] = {}
        for plan in template.plans:
            ranges = find_ranges(plan)
            for operator in op.operators_of(plan):
                if operator not in self.relations:
                    self._add(operator, ranges.get(operator))
        result = self._block(template.plan)
        self.blocks = tuple(split_block(result))
        self.categories = tuple(
            (block.rows, block.values[0]) for block in map(self._block, template.plans[:-1])
        )
        self.requirements = tuple(dict.fromkeys(self._requirements(result)))
        self.roots = [*t.terms_in((self.categories, self.blocks, self.requirements))]
        self.terms = t.reachable(self.roots)
        names = dict([*self._noted_names()][::-1])
        # A table of one column lends its name to that column too.
        of_rows = {name for term, name in names.items() if isinstance(term, t.Groups)}
        self.script_names = {
            term: name for term, name in names.items() if isinstance(term, t.Rows) or name not in of_rows
        }

    def rules_in(self, column: str) -> list[str]:
        """The rules for each of whose categories a column of this name is repeated."""
        return [
            rule.name for rule in self.template.categories if rule.values is None and rule.token in column
        ]

    def _add(self, plan: op.Plan, numbers: range | None) -> None:
        relation = self._translate(plan, [self.relations[source] for source in op.inputs_of(plan)])
        if numbers:
            rows = t.Numbers(numbers)
            relation = Relation(rows, dict.fromkeys(relation.columns, t.Position(rows)))
        t.charge(sum(1 + len(name) // 16 for name in relation.columns))
        for name, value in relation.columns.items():
            if len(self.rules_in(name)) > 1 or not value.categories <= {*self.rules_in(name)}:
                raise t.NoWording
            self.column_names[value] = name
        self.relations[plan] = relation

    def _translate(self, plan: op.Plan, inputs: Sequence[Relation]) -> Relation:
        if isinstance(plan, op.Scan):
            return self._scan(plan)
        source = inputs[0]
        rows, added = source.rows, list[tuple[str, t.Value]]()
        match plan:
            case op.Project():
                return Relation(
                    rows, _columns((column.name, source.value(column.expr)) for column in plan.columns)
                )
            case op.Aggregate():
                return self._aggregate(plan, ())
            case op.Filter(input=op.Aggregate(keys=(_, *_)) as aggregate):
                return self._filter_groups(aggregate, plan.predicate)
            case op.Join():
                return self._join(plan, *inputs)
            case op.Union():
                return self._stack(inputs)
            case op.Regress():
                self._refuse_repetition(output.name for output in plan.outputs)
                return _regress(plan, source)
            case op.Filter():
                rows = filter_rows(rows, as_test(source.value(plan.predicate)))
            case op.Sort() if plan.limit or plan.offset:
                rows = t.Limited(rows, source.order(plan.keys), plan.limit, plan.offset)
            case op.Window():
                partition = tuple(value for value in map(source.value, plan.partition) if value.table)
                added = [
                    (measure.name, _statistic(measure, source, None, partition)) for measure in plan.measures
                ]
            case op.Predict():
                self._refuse_repetition(output.name for output in plan.outputs)
                features = tuple(map(source.value, plan.features))
                added = [
                    (output.name, t.Prediction(plan.model, output.score, features)) for output in plan.outputs
                ]
        return Relation(rows, _columns([*source.columns.items(), *added]), source.is_open)

    def _refuse_repetition(self, columns: Iterable[str]) -> None:
        if any(map(self.rules_in, columns)):
            raise t.NoWording

    def _scan(self, plan: op.Scan) -> Relation:
        t.charge(len(names := self.schemas[plan.table]))
        rows = t.Source(plan.table, frozenset(names))
        position = [] if plan.position is None else [(plan.position, t.Position(rows))]
        columns = _columns([*((name, t.Field(rows, name)) for name in names), *position])
        self._refuse_repetition(columns)
        return Relation(rows, columns, is_open=True)

    def _aggregate(self, plan: op.Aggregate, required: tuple[t.Value, ...]) -> Relation:
        self._refuse_repetition(key.name for key in plan.keys)
        if any(
            measure.function in t.POSITIONAL or measure.frame != (None, None) for measure in plan.measures
        ):
            raise t.NoWording
        source = self.relations[plan.input]
        keys = _columns((key.name, source.value(key.expr)) for key in plan.keys)
        groups = t.Groups(source.rows, tuple(dict.fromkeys(keys.values())), required) if keys else None
        columns = [(name, t.Key(groups, key) if groups and key.table else key) for name, key in keys.items()]
        columns += [(measure.name, _statistic(measure, source, groups, ())) for measure in plan.measures]
        return Relation(groups or t.SINGLE_ROW, _columns(columns))

    def _filter_groups(self, plan: op.Aggregate, predicate: Expr) -> Relation:
        """Makes the tests for null keys a part of the grouping."""
        tests = operands_of("and", as_test(self.relations[plan].value(predicate)))
        groups = self._aggregate(plan, tuple(filter(None, map(_required_key, tests))))
        others = (
            test for test in operands_of("and", as_test(groups.value(predicate))) if not _required_key(test)
        )
        return Relation(filter_rows(groups.rows, all_of(others)), groups.columns)

    def _join(self, plan: op.Join, left: Relation, right: Relation) -> Relation:
        is_open = left.is_open or right.is_open
        if t.SINGLE_ROW in (left.rows, right.rows):
            single, other = (right, left) if right.rows is t.SINGLE_ROW else (left, right)
            product = Relation(other.rows, _columns([*left.columns.items(), *right.columns.items()]))
            test = as_test(product.value(plan.on))
            is_inner = plan.how == "inner" or (plan.how == "left" and single is right and test is t.TRUE)
            if is_inner and not any(value.table for value in single.columns.values()):
                self._pairs[plan] = product
                return Relation(filter_rows(other.rows, test), product.columns, is_open)
        pairs = t.Pairs((left.rows, right.rows))
        columns = _columns(
            (name, _in_pair(pairs, side, value, may_be_absent=plan.how in ("full", ("right", "left")[side])))
            for side, relation in enumerate((left, right))
            for name, value in relation.columns.items()
        )
        self._pairs[plan] = Relation(t.Joined(pairs, "inner", t.TRUE), columns)
        test = as_test(self._pairs[plan].value(plan.on))
        if plan.how in ("semi", "anti"):
            return Relation(t.Matched(left.rows, pairs, plan.how == "semi", test), left.columns, left.is_open)
        return Relation(t.Joined(pairs, plan.how, test), columns, is_open)

    def _stack(self, parts: Sequence[Relation]) -> Relation:
        # Columns correspond by position, so the positions must be the same for any source and any categories.
        t.charge(sum(len(part.columns) for part in parts))
        layouts = {tuple(tuple(self.rules_in(name)) for name in part.columns) for part in parts}
        if len(layouts) > 1 or any(part.is_open for part in parts):
            raise t.NoWording
        stack = t.Stack(tuple(part.rows for part in parts))
        columns = zip(*(part.columns.values() for part in parts), strict=True)
        return Relation(
            stack,
            {name: t.Stacked(stack, values) for name, values in zip(parts[0].columns, columns, strict=True)},
        )

    def _block(self, plan: op.Project) -> Block:
        relation = self.relations[plan]
        order = self.relations[plan.input].order(plan.input.keys) if isinstance(plan.input, op.Sort) else ()
        if order and relation.rows is not self.relations[plan.input].rows:
            raise t.NoWording
        return Block(relation.rows, tuple(relation.columns.values()), order)

    def _input_of(self, plan: op.Plan) -> Relation:
        """That on which the expressions of an operator are evaluated."""
        return self._pairs.get(plan) or self.relations[op.inputs_of(plan)[0]]

    def _requirements(self, result: Block) -> Iterator[Requirement]:
        guards = {t.TRUE, *_guards_in(t.terms_in(result))}
        for condition in conditions_of(*self.template.plans):
            source = self._input_of(condition.operator)
            where = as_test(source.value(condition.where))
            for holds in operands_of("and", as_test(source.value(condition.holds))):
                if guards.isdisjoint(operands_of("or", holds)):
                    # Without rows, "no row has ..." is true anyway.
                    is_absence = isinstance(holds, t.Statistic) and (holds.function, holds.rows) == (
                        "none",
                        source.rows,
                    )
                    is_once = is_absence and holds.table is None and where is t.TRUE
                    yield Requirement(t.SINGLE_ROW if is_once else source.rows, where, holds)

    def _noted_names(self) -> Iterator[tuple[t.Term, str]]:
        notes = [note for note in self.template.notes if note.name]
        numbers = step_numbers(self.template) if notes else {}
        operators = {number: operator for operator, number in reversed(numbers.items())}
        for note in notes:
            operator = operators[note.step]
            if note.expr is None:
                if isinstance(operator, op.Filter | op.Aggregate | op.Join):
                    yield self.relations[operator].rows, note.name
            elif op.inputs_of(operator) and (value := self._input_of(operator).values.get(note.expr)):
                yield value, note.name


def _guards_in(roots: Iterable[t.Term]) -> Iterator[t.Value]:
    for term in t.reachable(roots):
        match term:
            case t.Apply("/", (dividend, divisor)):
                yield from division_guards(dividend, divisor)


def _columns(columns: Iterable[tuple[str, t.Value]]) -> dict[str, t.Value]:
    listed = [*columns]
    t.charge(len(listed))
    if len(by_name := dict(listed)) < len(listed):
        raise t.NoWording
    return by_name


def _required_key(test: t.Value) -> t.Value | None:
    match test:
        case t.Apply("not", (t.Apply("is_null", (t.Key(value=key),)),)):
            return key
    return None


def _in_pair(pairs: t.Pairs, side: int, value: t.Value, *, may_be_absent: bool) -> t.Value:
    if value.table:
        return t.Side(pairs, side, value)
    return t.Side(pairs, side, t.Repeated(pairs.sides[side].table, value)) if may_be_absent else value


def _statistic(
    measure: op.Measure, source: Relation, groups: t.Groups | None, partition: tuple[t.Value, ...]
) -> t.Value:
    statistic = t.Statistic(
        measure.function, groups or source.rows, source.value(measure.arg) if measure.arg else None, t.TRUE,
        per_group=groups is not None, partition=partition, order=source.order(measure.order),
        distinct=measure.distinct, fraction=measure.fraction, offset=measure.offset, frame=measure.frame,
    )  # fmt: skip
    return simplify_statistic(statistic)


def _regress(plan: op.Regress, source: Relation) -> Relation:
    weight, cluster, offset = (
        source.value(expr) if expr else None for expr in (plan.weight, plan.cluster, plan.offset)
    )
    features, factors, instruments = (
        tuple(map(source.value, exprs)) for exprs in (plan.features, plan.factors, plan.instruments)
    )
    rows = t.Regression(
        source.rows, plan.family, source.value(plan.target), features, weight, plan.covariance, cluster, offset,
        factors, plan.centers_effects, instruments, plan.endogenous, plan.uncorrected, plan.tests_by_rows,
    )  # fmt: skip
    return Relation(
        rows,
        _columns((output.name, t.Estimate(rows, output.quantity, output.term)) for output in plan.outputs),
    )

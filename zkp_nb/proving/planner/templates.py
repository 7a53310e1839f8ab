"""Turns the translation of some code into a template, which holds for any data."""

from __future__ import annotations

import re
from collections.abc import Hashable, Iterator, Mapping, Sequence
from functools import partial, reduce
from itertools import count
from typing import Final, TypeAlias

from zkp_nb.errors import MethodError, StatementError
from zkp_nb.formats.methods.template import FOLDS, FOR_EACH, CategoryRule, Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.equivalence import Forms
from zkp_nb.formats.plan.expressions import (
    NULL,
    TRUE,
    Call,
    Column,
    Expr,
    Literal,
    Node,
    Opaque,
    Unsupported,
    all_of,
    cached_on_node,
    call,
    distinct_nodes,
    substitute,
    walk,
)
from zkp_nb.formats.plan.guards import with_guards
from zkp_nb.formats.plan.readable_names import with_readable_names
from zkp_nb.formats.plan.recursion import cache_recursion
from zkp_nb.frontends.categories import PLACEHOLDER, Spread, placeholder
from zkp_nb.frontends.symbolic import Result, literal
from zkp_nb.proving.planner.rewriting import column_names, pruned
from zkp_nb.proving.planner.search import result_of
from zkp_nb.util.shared_work import shared_by

_Marks: TypeAlias = frozenset[str]
"""The placeholders that a value depends on."""

_NO_MARKS: Final[_Marks] = frozenset()


def whole_plan(result: Result | op.Plan, schemas: op.Schemas, names: Sequence[str] = ()) -> op.Project:
    """The plan of a result, in the order that its library promises.

    Args:
        names: those of the real frame. They replace the ones that a front end makes up differently.
    """
    if not isinstance(result, Result):
        result = (
            Result(result.input, result.columns)
            if isinstance(result, op.Project)
            else result_of(result, schemas)
        )
    rows, columns, order = result.plan, result.columns, result.order[: result.firm]
    if order and not (isinstance(rows, op.Sort) and rows.keys == order):
        rows = op.Sort(input=rows, keys=order)
    if len(names) == len(columns) and {*names} != {column.name for column in columns}:
        columns = tuple(
            op.Named(name=name, expr=column.expr) for name, column in zip(names, columns, strict=True)
        )
    return op.Project(input=rows, columns=columns)


def listing_template(plan: op.Project, spreads: Sequence[Spread], schemas: op.Schemas) -> Template:
    """The template of a translation without placeholders. It requires the categories that these data have.

    Raises:
        Unsupported: some code was not followed.
    """
    rules = (
        rule.model_copy(update={"values": tuple(value.value for value in spread.values), "drop_first": False})
        for rule, spread in zip(_rules(spreads, schemas), spreads, strict=True)
    )
    return Template(plan=canonical_plan(plan, schemas), categories=tuple(rules))


def general_template(
    plan: op.Project, spreads: Sequence[Spread], listing: Template, schemas: op.Schemas
) -> Template | None:
    """The template of a translation with placeholders; None unless, for these data, it computes what `listing` does."""
    try:
        # Pivots that the result does not use, such as printed ones, must not change the names of its rules.
        canonical = canonical_plan(plan, schemas)
        if canonical == listing.plan:  # It has no placeholder to generalize.
            return _with_label_guards(Template(plan=listing.plan), spreads, schemas)
        marks = _marks_in_plan(canonical)
        numbers = [number for number in range(len(spreads)) if placeholder(number, "<") in marks]
        used = [spreads[number] for number in numbers]
        rules = dict(zip(numbers, _rules(used, schemas), strict=True))
        template = _Generalization(spreads, rules).template(plan, schemas)
        categories = {
            rule.name: [value.value for value in spreads[number].values] for number, rule in rules.items()
        }
        columns = op.names_of(listing.plan, schemas)
        expanded = template.expand(categories, columns, partial(reduce, partial(call, "+")))
        forms = _SharedForms(schemas)
        is_same = expanded == listing.plan or (
            op.names_of(expanded, schemas) == columns and forms.of(expanded) == forms.of(listing.plan)
        )
    except StatementError, MethodError:
        return None
    if not is_same or _marks_in_plan(template):
        return None
    return _with_label_guards(template, spreads, schemas)


def _with_label_guards(template: Template, spreads: Sequence[Spread], schemas: op.Schemas) -> Template:
    guards = _label_guards(template.plan, spreads, schemas)
    return template.model_copy(update={"plan": with_guards(template.plan, guards)})


def _label_guards(plan: op.Project, spreads: Sequence[Spread], schemas: op.Schemas) -> Iterator[op.Plan]:
    """Code that names a category, as in `pivot["F"]`, raises if the data lack it."""
    operators = {*op.operators_of(plan)}
    exprs = [
        expr for node in operators if not isinstance(node, op.Filter) for expr in op.expressions_of(node)
    ]
    compared = {
        node.args[1] for node in distinct_nodes(exprs) if isinstance(node, Call) and node.function == "="
    }
    for spread in spreads:
        named = [value for value in spread.named if value in compared]
        rows = canonical_plan(spread.rows, schemas) if named else None
        if rows and {*op.tables_of(rows)} <= {*op.tables_of(plan)}:
            tests = {value.value: call("=", rows.columns[0].expr, value) for value in named}
            measures = tuple(
                op.Measure(name=f"rows of {text}", function="count", arg=call("case", test, TRUE, NULL))
                for text, test in tests.items()
            )
            occur = all_of(call(">", Column(name=measure.name), literal(0)) for measure in measures)
            counts = op.Aggregate(input=rows.input, measures=measures)
            yield op.Project(
                input=op.Filter(input=counts, predicate=call("checked", occur, TRUE)), columns=()
            )


@cached_on_node
def _marks_in_plan(plan: Node) -> _Marks:
    texts = (value for node in distinct_nodes([plan]) for _, value in node if isinstance(value, str))
    return _NO_MARKS.union(*map(_marks_in, texts))


@shared_by()
def canonical_plan(plan: op.Project, schemas: op.Schemas) -> op.Project:
    """The plan without what differs between translations of the same code: unused parts, and numbered names.

    Raises:
        Unsupported: some code was not followed.
    """
    outputs = [column.name for column in plan.columns]
    needed = pruned(plan, outputs, schemas)
    for expr in (expr for operator in op.operators_of(needed) for expr in op.expressions_of(operator)):
        if opaque := next((part for part in walk(expr) if isinstance(part, Opaque)), None):
            raise Unsupported(opaque.reason)
    readable = with_readable_names(
        needed, [*outputs, *(name for names in schemas.values() for name in names)]
    )
    assert isinstance(readable, op.Project)
    return readable


def _rules(spreads: Sequence[Spread], schemas: op.Schemas) -> Iterator[CategoryRule]:
    taken: set[str] = set()
    for spread in spreads:
        stem = re.sub(r"\W+", "_", spread.name)[:60] or "category"
        names = (f"{stem}_{number}" if number > 1 else stem for number in count(1))
        taken.add(name := next(name for name in names if name not in taken))
        rows, kind = canonical_plan(spread.rows, schemas), spread.values[0].type
        yield CategoryRule.model_validate(
            {"name": name, "type": kind, "rows": rows, "drop_first": spread.drop_first}
        )


class _SharedForms(Forms):
    """Takes equal measures for one: a category that the code names is computed again in the expansion of a rule."""

    def _occurrence_id(self, *parts: Hashable) -> int:
        return super()._occurrence_id(*parts) if parts[0] == "scan" else self._intern(*parts)


class _Generalization:
    """Keeps what a plan does for the first placeholder of each spread, and drops the same for its other labels."""

    def __init__(self, spreads: Sequence[Spread], rules: Mapping[int, CategoryRule]) -> None:
        self._rules = {placeholder(number, "<"): rule for number, rule in rules.items()}
        self._others = {
            placeholder(number, "<"): [*map(str, spread.labels), placeholder(number, ">")]
            for number, spread in enumerate(spreads)
        }
        self._marks: dict[str, _Marks] = {}

    def template(self, plan: op.Project, schemas: op.Schemas) -> Template:
        repeats = {
            column.name.replace(first, label)
            for column in plan.columns
            for first, labels in self._others.items()
            if first in column.name
            for label in labels
        }
        kept = tuple(column for column in plan.columns if column.name not in repeats)
        folded = self._fold_plan(op.Project(input=plan.input, columns=kept))
        assert isinstance(folded, op.Project)
        plan = canonical_plan(folded, schemas)
        self._marks.clear()
        self._fold_plan(plan)  # notes the marks under the new names
        used = [rule for first, rule in self._rules.items() if first in _marks_in_plan(plan)]
        names = {name: self._name_with_token(name) for name in column_names(plan)}
        variables = {
            Literal(type="string", value=first): rule.variable for first, rule in self._rules.items()
        }
        return Template(
            plan=op.with_renamed_columns(_with_replaced(plan, variables), names), categories=tuple(used)
        )

    def _name_with_token(self, name: str) -> str:
        for first in sorted(self._marks.get(name, _NO_MARKS).intersection(self._rules)):
            token = self._rules[first].token
            name = name.replace(first, token) if first in name else f"{name} {token}"
        return name

    @cache_recursion
    def _fold_plan(self, plan: op.Plan) -> op.Plan:
        inputs = [*map(self._fold_plan, op.inputs_of(plan))]
        plan = op.with_inputs(op.map_expressions(plan, self._fold), inputs)
        for part in (part for _, value in plan if isinstance(value, tuple) for part in value):
            if isinstance(part, op.Named | op.Measure):
                exprs = [part.expr] if isinstance(part, op.Named) else part.exprs
                self._marks[part.name] = _marks_in(part.name).union(*map(self._marks_of, exprs))
        return plan

    @cache_recursion
    def _fold(self, expr: Expr) -> Expr:
        """The expression, with `for_each` in place of each run of arguments from a first to a last placeholder."""
        if not isinstance(expr, Call):
            return expr
        args = [*map(self._fold, _addends(expr) if expr.function == "+" else expr.args)]
        for first, rule in self._rules.items() if expr.function in FOLDS else ():
            marks = [*map(self._marks_of, args)]
            starts = [place for place, own in enumerate(marks) if first in own]
            ends = [place for place, own in enumerate(marks) if self._others[first][-1] in own]
            for start, end in reversed([*zip(starts, ends, strict=False)]):
                if start < end:
                    args[start : end + 1] = [call(FOR_EACH, rule.variable, args[start])]
        if expr.function == "+" and not any(map(_is_for_each, args)):
            return reduce(partial(call, "+"), args)
        return call(expr.function, *args)

    @cache_recursion
    def _marks_of(self, expr: Expr) -> _Marks:
        match expr:
            case Literal():
                return _marks_in(expr.value)
            case Column():
                return self._marks.get(expr.name, _NO_MARKS)
            case Call() if not _is_for_each(expr):
                return _NO_MARKS.union(*map(self._marks_of, expr.args))
        return _NO_MARKS


def _marks_in(text: str) -> _Marks:
    return frozenset(match[0] for match in PLACEHOLDER.finditer(text))


def _is_for_each(expr: Expr) -> bool:
    return isinstance(expr, Call) and expr.function == FOR_EACH


def _addends(expr: Expr) -> list[Expr]:
    """The terms of a sum that is taken from left to right."""
    if isinstance(expr, Call) and expr.function == "+":
        return [*_addends(expr.args[0]), *expr.args[1:]]
    return [expr]


@cache_recursion
def _with_replaced(plan: op.Plan, new: Mapping[Literal, Expr]) -> op.Plan:
    inputs = [_with_replaced(source, new) for source in op.inputs_of(plan)]
    return op.with_inputs(op.map_expressions(plan, partial(substitute, new=new)), inputs)

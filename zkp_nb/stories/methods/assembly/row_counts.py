"""Adds the output that counts the rows at the steps of a method."""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from itertools import count
from typing import Final

from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.paths import is_detailed
from zkp_nb.formats.methods.explanation.translation import Relation, Translation
from zkp_nb.formats.methods.row_counts import Precision, counted_steps, counting_template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import without_checks
from zkp_nb.formats.plan.expressions import Column, Expr, Literal, Node, call, rewrite
from zkp_nb.verification.row_flow import RowFlow

MAX_COUNTS: Final = 64

_AGREED_PRECISION: Final = Precision(10)
"""An agreement is made before the data are seen, so it cannot choose which counts may be exact."""


def plans_to_count(flow: RowFlow) -> dict[t.Rows, op.Plan]:
    """A plan for the rows of each step that needs a count. The steps that the outputs only imply give way first."""
    plans = {}
    implied = []
    for rows, output in flow.steps_to_count.items():
        translation = flow.explanations[output].translation
        with t.limited_work(), suppress(t.NoWording):
            plans[rows] = _plan_of(rows, translation)
            if all(relation.rows is not rows for relation in translation.relations.values()):
                implied.append(rows)
    dropped = [*reversed(implied), *(rows for rows in reversed(plans) if rows not in implied)]
    for rows in dropped[: max(len(plans) - MAX_COUNTS, 0)]:
        del plans[rows]
    return plans


def with_row_counts(method: Method, counted: Mapping[op.Plan, Precision]) -> Method:
    """The method with a count of each plan. Raises `MethodError` if it would be too large."""
    taken = {name.lower() for name in (*method.sources, *method.outputs)}
    names = ("row_counts" if number == 1 else f"row_counts_{number}" for number in count(1))
    name = next(name for name in names if name not in taken)
    outputs = {**method.outputs, name: counting_template(list(counted.items()))}
    return method._with_fields(outputs=outputs, row_counts=name)


def with_agreed_row_counts(method: Method) -> Method:
    """The method with counts for any data, each within ten rows. Raises `MethodError` if it cannot have them."""
    if method.rule:
        raise MethodError(
            "Row counts could undo what an output rule hides.", todo="Leave out --row-counts or --rule."
        )
    plans = [plan for rows, plan in plans_to_count(RowFlow(method, {})).items() if is_detailed(rows)]
    return with_row_counts(method, dict.fromkeys(plans, _AGREED_PRECISION)) if plans else method


def _plan_of(rows: t.Rows, translation: Translation) -> op.Plan:
    """An operator of the output, with a filter or a semi join for each step that the output only implies."""
    candidates: dict[t.Rows, list[op.Plan]] = {}
    for operator, relation in translation.relations.items():
        candidates.setdefault(relation.rows, []).append(operator)
        if isinstance(rows, t.Matched) and isinstance(operator, op.Join) and operator.how == "inner":
            for left, right in ((operator.left, operator.right), (operator.right, operator.left)):
                if translation.relations[left].rows is rows.parent:
                    candidates.setdefault(rows, []).append(
                        op.Join(how="semi", left=left, right=right, on=operator.on)
                    )
    tests: list[t.Value] = []
    stated = rows
    while stated not in candidates and isinstance(stated, t.Filtered):
        tests.insert(0, stated.test)
        stated = stated.parent
    for operator in candidates.get(stated, ()):
        with suppress(t.NoWording, ZkpError):
            plan = operator
            for test in tests:
                plan = op.Filter(input=plan, predicate=_expression_of(test, translation.relations[operator]))
            plan = _without_categories(without_checks(plan), translation)
            # Readers recognise a count by translating it back.
            template = counting_template([(plan, Precision())])
            template.check()
            if [*counted_steps(Translation(template, translation.schemas)).values()] == [(rows, Precision())]:
                return plan
    raise t.NoWording


def _expression_of(value: t.Value, relation: Relation) -> Expr:
    known: dict[t.Value, Expr] = {own: expr for expr, own in relation.values.items()}
    known |= {own: Column(name=name) for name, own in relation.columns.items()}

    def convert(part: t.Value) -> Expr:
        t.charge(1)
        match part:
            case t.Constant():
                return Literal.model_validate({"type": part.type, "value": part.text})
            case _ if part in known:
                return known[part]
            case t.Apply():
                return call(part.function, *map(convert, part.args))
        raise t.NoWording

    return convert(value)


def _without_categories(plan: op.Plan, translation: Translation) -> op.Plan:
    """Drops the columns that exist once for each category, since the counts have no rules for categories."""

    def drop_columns(node: Node) -> Node:
        if isinstance(node, op.Project):
            columns = tuple(column for column in node.columns if not translation.rules_in(column.name))
            return node.model_copy(update={"columns": columns})
        if isinstance(node, op.Aggregate | op.Window):
            measures = tuple(measure for measure in node.measures if not translation.rules_in(measure.name))
            return node.model_copy(update={"measures": measures})
        return node

    return rewrite(plan, drop_columns) if translation.template.categories else plan

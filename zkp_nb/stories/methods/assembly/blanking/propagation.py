"""Blanks whatever is computed from a blank figure.

A null alone would not do: `fillna(0)` would turn it into a wrong 0, and a sum of cells would skip it.
So each column has a test for being blank, which is carried up to the output.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import NamedTuple

from zkp_nb.formats.methods.template import FOR_EACH
from zkp_nb.formats.output_rules.checks import FALSE, any_of, number
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import without_checks
from zkp_nb.formats.plan.expressions import NULL, TRUE, Call, Column, Expr, Node, call, rewrite


class NeedsHiddenFigure(Exception):
    """Which rows a plan gives depends on a figure that may be blank."""


class Blanked(NamedTuple):
    """A plan, and for those of its columns that may be blank, an expression over its columns that tells."""

    plan: op.Plan
    tests: Mapping[str, Expr]

    def is_blank(self, *exprs: Expr) -> Expr:
        """True where any of the expressions reads a blank figure."""
        done: dict[Expr, Expr] = {}

        def visit(expr: Expr) -> Expr:
            if not isinstance(expr, Call):
                return self.tests.get(expr.name, FALSE) if isinstance(expr, Column) else FALSE
            if expr not in done:
                done[expr] = _call_is_blank(expr, [*map(visit, expr.args)])
            return done[expr]

        return any_of(*dict.fromkeys(map(visit, exprs)))

    def unless_blank(self, expr: Expr, default: Expr = NULL) -> Expr:
        """The expression. Its conditions do not apply where it is blank."""
        test = self.is_blank(expr)
        return expr if test == FALSE else call("case", test, default, expr)

    def relaxed(self, expr: Expr) -> Expr:
        """The expression, changed only if one of its conditions could fail for a blank."""
        return expr if without_checks(expr) == expr else self.unless_blank(expr)

    def require_known(self, *exprs: Expr) -> None:
        """Raises `NeedsHiddenFigure` if one of them may be blank."""
        if self.is_blank(*exprs) != FALSE:
            raise NeedsHiddenFigure


def _call_is_blank(expr: Call, tests: list[Expr]) -> Expr:
    if {*tests} <= {FALSE}:
        return FALSE
    if expr.function == FOR_EACH:
        return call("or", call(FOR_EACH, expr.args[0], tests[1]))
    if expr.function == "case" and {*tests[:-1:2]} == {FALSE}:
        tests[:-1:2] = map(without_checks, expr.args[:-1:2])
        return call("case", *tests)
    return any_of(*dict.fromkeys(tests))


def flag_name(column: str) -> str:
    """The name of the column that tells whether another is blank."""
    return f"{column} is blank"


def propagate(plan: op.Plan, inputs: Sequence[Blanked], schemas: op.Schemas) -> Blanked:
    """One operator over inputs that may have blanks."""
    tests = {name: test for part in inputs for name, test in part.tests.items()}
    rows = Blanked(op.with_inputs(plan, [part.plan for part in inputs]), tests)
    if not tests:
        return rows
    match plan:
        case op.Project():
            flagged = [column.name for column in plan.columns if rows.is_blank(column.expr) != FALSE]
            return _project(inputs[0], {column.name: column.expr for column in plan.columns}, flagged)
        case op.Filter():
            # A blank row may stay where the script drops empty rows, but not where it selects by value.
            rows.require_known(rewrite(without_checks(plan.predicate), _without_null_test))
            return Blanked(
                op.Filter(input=inputs[0].plan, predicate=rows.unless_blank(plan.predicate, TRUE)), tests
            )
        case op.Sort(limit=None, offset=0):
            return Blanked(op.map_expressions(rows.plan, rows.relaxed), tests)
        case op.Union():
            return _stack(plan, inputs, schemas)
        case op.Aggregate() | op.Window():
            return _regroup(plan, inputs[0])
    rows.require_known(*op.expressions_of(plan))
    if isinstance(plan, op.Join) and plan.how != "inner":
        return Blanked(rows.plan, {name: call("coalesce", test, FALSE) for name, test in tests.items()})
    return rows


def _without_null_test(node: Node) -> Node:
    return FALSE if isinstance(node, Call) and node.function == "is_null" else node


def _project(rows: Blanked, columns: Mapping[str, Expr], flagged: Sequence[str]) -> Blanked:
    values = [op.Named(name=name, expr=rows.relaxed(expr)) for name, expr in columns.items()]
    flags = [op.Named(name=flag_name(name), expr=rows.is_blank(columns[name])) for name in flagged]
    tests = {name: Column(name=flag_name(name)) for name in flagged}
    return Blanked(op.Project(input=rows.plan, columns=(*values, *flags)), tests)


def _stack(union: op.Union, inputs: Sequence[Blanked], schemas: op.Schemas) -> Blanked:
    headers = [op.names_of(part, schemas) for part in union.inputs]
    pairs = [*zip(inputs, headers, strict=True)]
    places = sorted(
        {place for part, names in pairs for place, name in enumerate(names) if name in part.tests}
    )
    parts = [
        _project(part, {name: Column(name=name) for name in names}, [names[place] for place in places])
        for part, names in pairs
    ]
    return Blanked(op.Union(inputs=tuple(part.plan for part in parts)), parts[0].tests)


def _regroup(plan: op.Aggregate | op.Window, rows: Blanked) -> Blanked:
    keys = plan.partition if isinstance(plan, op.Window) else [key.expr for key in plan.keys]
    rows.require_known(*keys)
    tests = {**rows.tests} if isinstance(plan, op.Window) else {}
    measures = [op.map_expressions(measure, rows.relaxed) for measure in plan.measures]
    for measure in plan.measures:
        if (is_blank := rows.is_blank(*measure.exprs)) != FALSE:
            # The rule refuses a count of groups. A sum of zeros tells only whether there is any.
            name = f"blanks in {measure.name}"
            measures.append(
                op.Measure(name=name, function="sum", arg=call("case", is_blank, number(0), NULL))
            )
            tests[measure.name] = call("not", call("is_null", Column(name=name)))
    return Blanked(plan.model_copy(update={"input": rows.plan, "measures": tuple(measures)}), tests)

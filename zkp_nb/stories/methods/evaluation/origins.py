"""Finds the steps of a method that give a column of its output, or its rows."""

from __future__ import annotations

import re
from collections.abc import Iterator

from zkp_nb.circuits.wording import first_few, listed, quoted
from zkp_nb.formats.methods.steps import step_numbers
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import without_checks
from zkp_nb.formats.plan.expressions import TRUE, Column, columns_of
from zkp_nb.frontends.python.script import Location


def describe_origin(template: Template, column: str | None) -> str:
    """Sentences that name the steps, the last one first, with their lines in the agreed script."""
    numbers = step_numbers(template)

    def describe(operators: Iterator[op.Plan]) -> str:
        steps = sorted({numbers[operator] for operator in operators}, reverse=True)
        return listed(first_few([step_text(template, step) for step in steps], 6)) if steps else ""

    computing = describe(_computing_operators(template, column)) if column is not None else ""
    choosing = describe(filter(_chooses_rows, op.operators_of(template.plan)))
    rows = f"Its rows come from {choosing}."
    return f"The method computes that column in {computing}. {rows}" if computing else rows


def describe_columns(template: Template) -> str:
    """A sentence on the columns. It has the template's names, since those of an instance hold categories."""
    names = listed(first_few([quoted(column.name) for column in template.plan.columns], 12))
    return f"The method outputs {names} in {step_text(template, step_numbers(template)[template.plan])}."


def step_text(template: Template, step: int) -> str:
    """The number of a step, with its lines in the script."""
    places = {
        Location(note.file, cell=note.cell, line=note.line) for note in template.notes if note.step == step
    }
    return f"step {step}" + (f" ({'; '.join(map(str, sorted(places)))})" if places else "")


def _chooses_rows(operator: op.Plan) -> bool:
    if isinstance(operator, op.Filter):
        return without_checks(operator.predicate, {}) != TRUE
    if isinstance(operator, op.Aggregate):
        return bool(operator.keys)
    return isinstance(operator, op.Scan | op.Join | op.Sort)


def _computing_operators(template: Template, column: str) -> Iterator[op.Plan]:
    """Yields those that do more than pass on the column, or a column that it is computed from."""
    waiting: list[tuple[op.Plan, str]] = [(template.plan, _name_in_template(template, column))]
    seen = {*waiting}
    while waiting:
        operator, name = waiting.pop()
        read = set() if isinstance(operator, op.Project | op.Aggregate | op.Regress) else {name}
        for part in (part for _, parts in operator if isinstance(parts, tuple) for part in parts):
            if isinstance(part, op.Named | op.Measure) and part.name == name:
                read = {*columns_of(*([part.expr] if isinstance(part, op.Named) else part.exprs))}
                if not (isinstance(part, op.Named) and isinstance(part.expr, Column)):
                    yield operator
        if isinstance(operator, op.Regress):
            yield operator
        new = {(child, wanted) for child in op.inputs_of(operator) for wanted in read} - seen
        seen |= new
        waiting += new


def _name_in_template(template: Template, column: str) -> str:
    names = [named.name for named in template.plan.columns]
    for name in () if column in names else names:
        for rule in template.categories:
            if re.fullmatch(".*".join(map(re.escape, name.split(rule.token, 1))), column):
                return name
    return column

"""Tests each condition of a method on its own, and words those that fail."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress

from zkp_nb.circuits.plans.conditions import Separation
from zkp_nb.errors import MethodError, StatementError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.explanation.glossary import Sentence
from zkp_nb.formats.methods.explanation.outline import explain_outputs
from zkp_nb.formats.methods.explanation.rewrites import as_test
from zkp_nb.formats.methods.explanation.sentences import Explanation
from zkp_nb.formats.methods.explanation.terms import NoWording, limited_work
from zkp_nb.formats.methods.steps import condition_sentence
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import Condition, is_check, without_checks
from zkp_nb.formats.plan.expressions import Call, Column, Expr, call, conjuncts
from zkp_nb.proving.evaluation.plans import Tables, instantiate
from zkp_nb.stories.custody.inspection import SourceCells, Violation
from zkp_nb.stories.custody.violations.tracing import Tracer, fails
from zkp_nb.verification.standard.recognition import recognise


def find_violations(method: Method, tables: Tables) -> list[Violation]:
    """All conditions that these sources decide and do not meet. The tables must have no padding."""
    tracer = Tracer(tables)
    explanations = explain_outputs(method)
    # The users of a standard method have no script to look into.
    cites_script = recognise(method) is None
    tested: set[tuple[op.Plan, Expr]] = set()
    violations: list[Violation] = []
    for name, template in method.outputs.items():
        for condition, rows in _conditions(method, template, tables):
            if (rows, condition.predicate) in tested or not {*op.tables_of(rows)} <= tables.keys():
                continue
            tested.add((rows, condition.predicate))
            for holds in conjuncts(condition.holds):
                if tracer.is_ever_true(rows, call("and", condition.where, fails(holds))):
                    sentence = _describe(
                        template, explanations.get(name), condition, holds, cites_script=cites_script
                    )
                    violations.append(Violation(sentence, _blame(tracer, rows, holds, condition.where)))
        violations += _unlisted_categories(template, tracer)
    # Outputs repeat the conditions of their script, each in its own plan.
    distinct = {
        (
            violation.sentence,
            *((part.source, part.columns, part.rows.tobytes()) for part in violation.cells),
        ): violation
        for violation in violations
    }
    return [*distinct.values()]


def _conditions(method: Method, template: Template, tables: Tables) -> Iterator[tuple[Condition, op.Plan]]:
    """Yields each condition with the rows that must meet it."""
    plans = [*template.plans]
    if template.categories and {*template.sources} <= tables.keys():
        with suppress(MethodError, StatementError):
            plans[-1] = instantiate(template, tables)
    schemas = {name: [*source.columns] for name, source in method.sources.items()}
    for plan in plans:
        with suppress(StatementError):
            separation = Separation(plan, schemas)
            for condition, test in separation.split(separation.bundle)[1]:
                yield condition, op.inputs_of(test)[0]


def _blame(tracer: Tracer, rows: op.Plan, holds: Expr, where: Expr) -> list[SourceCells]:
    """If one of several things must hold and they cannot be traced together, the cells of each are listed."""
    cells = tracer.trace(rows, fails(holds), [where]) or tracer.trace_shortfall(rows, holds)
    if cells or not (isinstance(holds, Call) and holds.function == "or"):
        return cells
    return [
        part for option in holds.args for part in tracer.trace(rows, fails(option), [where, fails(holds)])
    ]


def _unlisted_categories(template: Template, tracer: Tracer) -> Iterator[Violation]:
    for rule in template.categories:
        if rule.values and {*op.tables_of(rule.rows)} <= tracer.schemas.keys():
            is_listed = call("in", Column(name=rule.rows.columns[0].name), *rule.sorted_literals(rule.values))
            if cells := tracer.trace(without_checks(rule.rows), call("not", is_listed)):
                allowed = ", ".join(map(repr, rule.values))
                yield Violation(f"The method allows only these categories of {rule.name}: {allowed}.", cells)


def _describe(
    template: Template,
    explanation: Explanation | None,
    condition: Condition,
    holds: Expr,
    *,
    cites_script: bool,
) -> str:
    """The message of the script's `assert`, or else the condition in the words of the method."""
    notes = [
        note
        for note in template.notes
        if note.expr
        and without_checks(note.expr.args[0] if is_check(note.expr) else note.expr) == condition.holds
    ]
    messages = [note.name for note in notes if " " in note.name]
    clause = f'"{messages[0]}"' if messages else explanation and _clause(explanation, condition, holds)
    if not clause:
        return f"The data do not meet a condition of the method. {condition_sentence(template, condition)}".strip()
    place = ""
    if notes and cites_script:
        note = notes[0]
        place = (
            f" ({note.file}, cell {note.cell}, line {note.line})"
            if note.cell
            else f" ({note.file}:{note.line})"
        )
    return f"The data do not meet a condition of the method: {clause}{place}."


def _clause(explanation: Explanation, condition: Condition, holds: Expr) -> str:
    """A condition as the method prints it, with the definitions of the labels in it; "" if it prints none."""
    translation = explanation.translation
    if condition.operator not in translation.relations:
        return ""
    with limited_work(), suppress(NoWording):
        term = as_test(translation._input_of(condition.operator).value(holds))
        for clause, terms in explanation.conditions.items():
            if terms[-1] is term:
                definitions = [
                    _in_one_line(explanation.glossary.definitions[defined])
                    for defined, label in explanation.names.items()
                    if f"[{label.strip('[]')}]" in clause
                ]
                return ". ".join([clause, *definitions])
    return ""


def _in_one_line(definition: Sentence) -> str:
    items = "; ".join(item.rstrip(".;,") for item in definition.items)
    return f"{definition.text} {items}".rstrip(". ")

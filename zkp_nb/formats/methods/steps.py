"""A plan as numbered steps, with nothing left out. Method files hold this text, so its wording is frozen."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from functools import cache
from typing import Final

from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.template import CATEGORY, FOR_EACH, CategoryRule, Note, Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import Condition, conditions_of, is_check, without_checks
from zkp_nb.formats.plan.expression_text import Sql, identifier, to_sql
from zkp_nb.formats.plan.expressions import (
    TRUE,
    Call,
    Column,
    Expr,
    Literal,
    Node,
    distinct_nodes,
    with_args,
)
from zkp_nb.formats.plan.measure_text import (
    aggregate_text,
    direction_text,
    window_text,
)
from zkp_nb.formats.plan.ranges import find_ranges
from zkp_nb.formats.plan.regression_text import estimate_text, regression_text
from zkp_nb.util.shared_work import shared_by

_JOINS: Final = {
    "inner": "Join {left} with {right} on {on}",
    "left": "Join {left} with {right} on {on}, and keep all rows of the first",
    "right": "Join {left} with {right} on {on}, and keep all rows of the second",
    "full": "Join {left} with {right} on {on}, and keep all rows of both",
    "semi": "Keep the rows of {left} that have a row of {right} with {on}",
    "anti": "Keep the rows of {left} that have no row of {right} with {on}",
}

_PREPARATIONS: Final = ("Take ", "Select ")
"""Steps that say little without the one that follows, such as a join."""


def step_sentences(template: Template, version: int = 2) -> list[str]:
    """One sentence for each distinct operator and each rule. They refer to each other by their numbers, from 1."""
    writer, notes = _write(template, min(version, 2)), _notes_by_step(template)
    return [text + _notes_text(notes.get(number, ())) for number, text in enumerate(writer.sentences, 1)]


def condition_sentences(template: Template) -> list[str]:
    """What the data must meet, for version 2. In version 1 the steps say that."""
    writer = _write(template, 2)
    return [*dict.fromkeys([*writer.listings, *_sentences_by_condition(template, writer).values()])]


def condition_sentence(template: Template, condition: Condition) -> str:
    """The line for a condition of an instance, with its place in the script; "" if it is none of the template's.

    It is in the template's words, since those of the instance can name a category of the data.
    """
    sentences = _sentences_by_condition(template, _write(template, 2))
    if condition in sentences:
        return sentences[condition] + _repeated_labels_hint(condition)
    same = [own for own in sentences if own.predicate == condition.predicate]
    similar = same or [own for own in sentences if _may_expand_to(own.holds, condition.holds, template)]
    return " Or: ".join(dict.fromkeys(sentences[own] for own in similar)) + _repeated_labels_hint(
        condition
    ) * bool(similar)


def _repeated_labels_hint(condition: Condition) -> str:
    """That there are as many groups as rows says little as a formula. The compiler requires it of index labels."""
    match condition.holds:
        case Call(function="=", args=(Column(name=groups), Column(name=rows))):
            counted = {
                measure.name: step.input
                for step in op.operators_of(condition.operator)
                if isinstance(step, op.Aggregate | op.Window)
                for measure in step.measures
                if measure.function == "count"
            }
            if rows in counted and isinstance(counted.get(groups), op.Aggregate):
                return (
                    " That is, no label may repeat. If they are index labels, as after `concat`, "
                    "the script can number the rows anew with `ignore_index=True` or `reset_index()`."
                )
    return ""


def _may_expand_to(general: Expr, actual: Expr, template: Template) -> bool:
    """Whether the expressions differ only where the first depends on a category."""
    if isinstance(general, Column) and any(rule.token in general.name for rule in template.categories):
        return isinstance(actual, Column) and actual.name.startswith(general.name.partition("{")[0])
    if not isinstance(general, Call) or general == actual:
        return general == actual
    if general.function == CATEGORY or any(
        isinstance(arg, Call) and arg.function == FOR_EACH for arg in general.args
    ):
        return True
    return (
        isinstance(actual, Call)
        and (general.function, len(general.args)) == (actual.function, len(actual.args))
        and all(_may_expand_to(*pair, template) for pair in {*zip(general.args, actual.args, strict=True)})
    )


def _sentences_by_condition(template: Template, writer: _Writer) -> dict[Condition, str]:
    """A condition without a note of its own takes those of its whole step."""
    notes: dict[tuple[int, Expr | None], list[Note]] = {}
    for note in template.notes:
        holds = note.expr and writer.without_checks(note.expr.args[0] if is_check(note.expr) else note.expr)
        notes.setdefault((note.step, holds), []).append(note)
    sentences = {}
    for condition in conditions_of(*template.plans):
        step = writer.numbers[condition.operator]
        own = notes.get((step, condition.holds)) or notes.get((step, None), [])
        sentences[condition] = writer.describe_condition(condition) + _notes_text(own)
    return sentences


def step_numbers(template: Template) -> dict[op.Plan, int]:
    """The number of each operator's step in version 2. The `rows` of listed categories have their input's."""
    return _write(template, 2, only_numbers=True).numbers


@shared_by()
def check_notes(template: Template) -> None:
    """Raises `MethodError` unless each note is about a step, or about an expression in its step."""
    exprs: dict[int, list[Expr]] = {}
    for operator, number in step_numbers(template).items() if template.notes else ():
        exprs.setdefault(number, []).extend(op.expressions_of(operator))
    for number, notes in _notes_by_step(template).items():
        if number not in exprs or not {note.expr for note in notes} <= {None, *distinct_nodes(exprs[number])}:
            raise MethodError(f"A note is about step {number} or a part of it, which the method lacks.")


@shared_by()
def _write(template: Template, version: int, *, only_numbers: bool = False) -> _Writer:
    writer = _Writer(version, only_numbers=only_numbers)
    for plan in template.plans if version > 1 else ():
        writer.ranges |= find_ranges(plan)
    for rule in template.categories:
        writer.add_rule(rule)
    writer.add(template.plan, is_output=True)
    for rows, number in writer.part_numbers.items():
        writer.numbers.setdefault(rows, number)
    return writer


def _notes_by_step(template: Template) -> dict[int, list[Note]]:
    notes: dict[int, list[Note]] = {}
    for note in template.notes:
        notes.setdefault(note.step, []).append(note)
    return notes


def _notes_text(notes: Iterable[Note]) -> str:
    """Names and places. Unusual ones are quoted, so that a note cannot pass for a part of its step."""
    texts, named_places = [], set()
    for note in notes:
        file = note.file if re.fullmatch("[A-Za-z0-9_./-]+", note.file) else identifier(note.file)
        place = f"{file}, cell {note.cell}, line {note.line}" if note.cell else f"{file}:{note.line}"
        texts.append(f"{identifier(note.name)} at {place}" if note.name else place)
        if note.name:
            named_places.add(place)
    texts = [text for text in texts if text not in named_places]
    return f" [{'; '.join(dict.fromkeys(texts))}]" if texts else ""


def first_difference(agreed: op.Plan, actual: op.Plan) -> tuple[str, str]:
    """The first step of each plan that the other lacks at that place; two empty strings if they read the same."""
    writers = _Writer(1), _Writer(1)  # In this wording, the steps also show a difference in a condition.
    for writer, plan in zip(writers, (agreed, actual), strict=True):
        writer.add(plan, is_output=True)
    ours, theirs = ([*writer.sentences, "Nothing more."] for writer in writers)
    pairs = [pair for pair in zip(ours, theirs, strict=False) if pair[0] != pair[1]]
    # Rows are numbered for the sake of a later step, which says more.
    causes = [
        pair for pair in pairs if len({text.partition(", numbered ")[0].rstrip(".") for text in pair}) > 1
    ]
    first = (causes or pairs or [("", "")])[0]
    if first[1].startswith(_PREPARATIONS) and not first[0].startswith(_PREPARATIONS):
        later = theirs[theirs.index(first[1]) :]
        end = next(place for place, text in enumerate(later) if not text.startswith(_PREPARATIONS))
        return first[0], " ".join(later[: end + 1])
    return first


class _Writer:
    def __init__(self, version: int, *, only_numbers: bool = False) -> None:
        self._only_numbers = only_numbers
        self.sentences: list[str] = []
        self.listings: list[str] = []
        self.part_numbers: dict[op.Plan, int] = {}
        self.ranges: dict[op.Plan, range] = {}
        self.numbers: dict[op.Plan, int] = {}
        self._special: dict[str, Sql] = {}
        self._version = version
        self._replace_once = cache(self._replace_template_calls)
        self._unchecked: dict[Node, Node] = {}

    def add(self, plan: op.Plan, *, is_output: bool = False) -> int:
        """Adds the steps of a plan that are new, and returns the number of its last."""
        if (
            plan not in self.numbers
            and not is_output
            and isinstance(plan, op.Project)
            and plan in self.ranges
        ):
            self._add_range(plan, self.ranges[plan])
        if plan not in self.numbers or is_output:
            inputs = [self.add(source) for source in op.inputs_of(plan)]
            self.sentences.append("" if self._only_numbers else self._sentence_of(plan, inputs, is_output))
            self.numbers[plan] = len(self.sentences)
        return self.numbers[plan]

    def _sentence_of(self, plan: op.Plan, inputs: list[int], is_output: bool) -> str:
        readable = op.map_expressions(plan, self._readable)
        text = self._describe_operator(readable, [f"step {number}" for number in inputs], is_output)
        if len(inputs) == 1 and inputs[0] != len(self.sentences):
            text = f"From step {inputs[0]}: {text[0].lower()}{text[1:]}"
        return f"{text}."

    def _add_range(self, plan: op.Project, numbers: range) -> None:
        name, step = identifier(plan.columns[0].name), f" in steps of {numbers.step}" * (numbers.step > 1)
        self.sentences.append(f"List the numbers from {numbers[0]} to {numbers[-1]}{step} as {name}.")
        self.numbers[plan] = len(self.sentences)
        self.part_numbers |= dict.fromkeys(op.operators_of(plan), len(self.sentences))

    def add_rule(self, rule: CategoryRule) -> None:
        number = self.add(rule.rows.input)
        values = f"{self._sql(self._readable(rule.rows.columns[0].expr))} in step {number}"
        if rule.values is not None:
            literals = ", ".join(self._sql(Literal(type=rule.type, value=value)) for value in rule.values)
            sentences = self.sentences if self._version == 1 else self.listings
            sentences.append(f"Require that the values of {values} are exactly {literals}.")
        else:
            but = ", except the least" if rule.drop_first else ""
            self.sentences.append(f"Let {rule.token} stand for each value of {values}{but}.")
        self.part_numbers[rule.rows] = len(self.sentences) if rule.values is None else number

    def describe_condition(self, condition: Condition) -> str:
        holds, where = (self._sql(self._readable(expr)) for expr in (condition.holds, condition.where))
        steps = " and ".join(f"step {self.numbers[rows]}" for rows in op.inputs_of(condition.operator))
        rows = "pair of rows" if isinstance(condition.operator, op.Join) else "row"
        scope = "" if condition.where == TRUE else f" where {where}"
        return f"Require that {holds} in every {rows} of {steps}{scope}."

    def without_checks(self, expr: Expr) -> Expr:
        return without_checks(expr, self._unchecked)

    def _readable(self, expr: Expr) -> Expr:
        return self._replace_once(expr if self._version == 1 else self.without_checks(expr))

    def _describe_operator(self, plan: op.Plan, inputs: Sequence[str], is_output: bool) -> str:
        match plan:
            case op.Scan():
                numbers = "" if plan.position is None else f", numbered from 0 as {identifier(plan.position)}"
                return f"Take the rows of {identifier(plan.table)}{numbers}"
            case op.Filter() if self._version > 1 and plan.predicate == TRUE:
                return "Keep all rows"
            case op.Filter():
                return f"Keep the rows where {self._sql(plan.predicate)}"
            case op.Project():
                return (
                    f"{'Output' if is_output else 'Select'} {self._columns_text(plan.columns) or 'no column'}"
                )
            case op.Aggregate():
                measures = _definitions_text(
                    (measure.name, aggregate_text(measure, self._special)) for measure in plan.measures
                )
                groups = f"For each {self._columns_text(plan.keys)}" if plan.keys else "Over all rows"
                return f"{groups}, compute {measures}" if measures else f"{groups}, keep one row"
            case op.Window():
                windows = ((it.name, window_text(it, plan.partition, self._special)) for it in plan.measures)
                return f"Add {_definitions_text(windows)}"
            case op.Join(how="inner") if plan.on == TRUE:
                return f"Pair each row of {inputs[0]} with each row of {inputs[1]}"
            case op.Join():
                return _JOINS[plan.how].format(left=inputs[0], right=inputs[1], on=self._sql(plan.on))
            case op.Union():
                return f"Stack the rows of {', '.join(inputs)}"
            case op.Sort():
                keys = ", ".join(self._sql(key.expr) + direction_text(key) for key in plan.keys)
                offset = f", skip {plan.offset}" if plan.offset else ""
                return f"Sort by {keys}{offset}" + (
                    f", and keep the first {plan.limit}" if plan.limit else ""
                )
            case op.Regress():
                estimates = _definitions_text((output.name, estimate_text(output)) for output in plan.outputs)
                return f"For each term of {regression_text(plan, self._special)}, compute {estimates}"
            case op.Predict():
                scores = (
                    (output.name, Sql("class" if output.score is None else f"score {output.score}"))
                    for output in plan.outputs
                )
                features = ", ".join(map(self._sql, plan.features))
                return (
                    f"Add {_definitions_text(scores)} of the trees in {identifier(plan.model)} for {features}"
                )

    def _columns_text(self, columns: Iterable[op.Named]) -> str:
        return _definitions_text((column.name, to_sql(column.expr, self._special)) for column in columns)

    def _sql(self, expr: Expr) -> str:
        return to_sql(expr, self._special).text

    def _replace_template_calls(self, expr: Expr) -> Expr:
        """The expression, with a column that prints as its text in place of each call that SQL lacks."""
        if not isinstance(expr, Call):
            return expr
        args = [*map(self._replace_once, expr.args)]
        if expr.function == CATEGORY and len(args) == 1 and isinstance(args[0], Literal):
            text = f"{{{args[0].value}}}"
        elif expr.function == FOR_EACH and len(args) == 2:
            text = f"{self._sql(args[1])} for each {self._sql(args[0])}"
        elif any(isinstance(arg, Call) and arg.function == FOR_EACH for arg in expr.args):
            name = {"+": "total", "and": "all", "or": "any"}.get(expr.function, identifier(expr.function))
            text = f"{name}({', '.join(map(self._sql, args))})"
        else:
            return with_args(expr, tuple(args))
        # No document can hold half a surrogate pair, so no real column has this name.
        self._special[f"\ud800{text}"] = Sql(text)
        return Column.model_construct(name=f"\ud800{text}")


def _definitions_text(columns: Iterable[tuple[str, Sql]]) -> str:
    pairs = ((identifier(name), value.text) for name, value in columns)
    return "; ".join(name if name == value else f"{name} = {value}" for name, value in pairs)

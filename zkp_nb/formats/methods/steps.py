"""A plan as numbered steps, with nothing left out. Method files hold this text, so its wording is frozen."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from typing import Final

from zkp_nb.formats.methods.template import CATEGORY, FOR_EACH, CategoryRule, Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expression_text import Sql, identifier, to_sql
from zkp_nb.formats.plan.expressions import TRUE, Call, Column, Expr, Literal, call
from zkp_nb.formats.plan.measure_text import (
    aggregate_text,
    direction_text,
    estimate_text,
    regression_text,
    window_text,
)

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


def step_sentences(template: Template) -> list[str]:
    """One sentence for each distinct operator and each rule. They refer to each other by their numbers, from 1."""
    writer = _Writer()
    for rule in template.categories:
        writer.add_rule(rule)
    writer.add(template.plan, is_output=True)
    return writer.sentences


def first_difference(agreed: op.Plan, actual: op.Plan) -> tuple[str, str]:
    """The first step of each plan that the other lacks at that place; two empty strings if they read the same."""
    writers = _Writer(), _Writer()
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
    def __init__(self) -> None:
        self.sentences: list[str] = []
        self._numbers: dict[op.Plan, int] = {}
        self._special: dict[str, Sql] = {}

    def add(self, plan: op.Plan, *, is_output: bool = False) -> int:
        """Adds the steps of a plan that are new, and returns the number of its last."""
        if plan not in self._numbers or is_output:
            inputs = [self.add(source) for source in op.inputs_of(plan)]
            readable = op.map_expressions(plan, self._replace_template_calls)
            text = self._describe_operator(readable, [f"step {number}" for number in inputs], is_output)
            if len(inputs) == 1 and inputs[0] != len(self.sentences):
                text = f"From step {inputs[0]}: {text[0].lower()}{text[1:]}"
            self.sentences.append(f"{text}.")
            self._numbers[plan] = len(self.sentences)
        return self._numbers[plan]

    def add_rule(self, rule: CategoryRule) -> None:
        values = f"{self._sql(rule.rows.columns[0].expr)} in step {self.add(rule.rows.input)}"
        if rule.values is not None:
            literals = ", ".join(self._sql(Literal(type=rule.type, value=value)) for value in rule.values)
            self.sentences.append(f"Require that the values of {values} are exactly {literals}.")
        else:
            but = ", except the least" if rule.drop_first else ""
            self.sentences.append(f"Let {rule.token} stand for each value of {values}{but}.")

    def _describe_operator(self, plan: op.Plan, inputs: Sequence[str], is_output: bool) -> str:
        match plan:
            case op.Scan():
                numbers = "" if plan.position is None else f", numbered from 0 as {identifier(plan.position)}"
                return f"Take the rows of {identifier(plan.table)}{numbers}"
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
        args = [*map(self._replace_template_calls, expr.args)]
        if expr.function == CATEGORY and len(args) == 1 and isinstance(args[0], Literal):
            text = f"{{{args[0].value}}}"
        elif expr.function == FOR_EACH and len(args) == 2:
            text = f"{self._sql(args[1])} for each {self._sql(args[0])}"
        elif any(isinstance(arg, Call) and arg.function == FOR_EACH for arg in expr.args):
            name = {"+": "total", "and": "all", "or": "any"}.get(expr.function, identifier(expr.function))
            text = f"{name}({', '.join(map(self._sql, args))})"
        else:
            return call(expr.function, *args)
        # No document can hold half a surrogate pair, so no real column has this name.
        self._special[f"\ud800{text}"] = Sql(text)
        return Column.model_construct(name=f"\ud800{text}")


def _definitions_text(columns: Iterable[tuple[str, Sql]]) -> str:
    pairs = ((identifier(name), value.text) for name, value in columns)
    return "; ".join(name if name == value else f"{name} = {value}" for name, value in pairs)

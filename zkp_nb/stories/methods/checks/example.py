"""Works a method through on its dummy data. The values come from its plans, and not from the script."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import islice
from typing import Final, NamedTuple

from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.formulas import given_name
from zkp_nb.formats.methods.explanation.outline import explain_outputs
from zkp_nb.formats.methods.explanation.phrases import noun_for
from zkp_nb.formats.methods.explanation.sentences import Explanation
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import without_checks
from zkp_nb.formats.plan.expressions import TRUE, Column, Expr
from zkp_nb.proving.evaluation.cells import Cell
from zkp_nb.proving.evaluation.plans import Result, Tables, evaluate_plan, instantiate

_ROWS: Final = 8
_RESULT_ROWS: Final = 40
_MAX_EVALUATIONS: Final = 48
"""For the intermediate values of all outputs together. Each builds a circuit."""


class Excerpt(NamedTuple):
    """The first rows of a table. Its title and its heads are written like the sentences."""

    title: str
    heads: Sequence[str]
    rows: Sequence[Sequence[Cell]]


def worked_example(method: Method, tables: Tables) -> Iterator[Excerpt]:
    """Yields the sources, and for each output the values that its sentences mention and its result."""
    for name, source in method.sources.items():
        columns = tuple(op.Named(name=column, expr=Column(name=column)) for column in source.columns)
        if columns:
            result = evaluate_plan(op.Project(input=op.Scan(table=name), columns=columns), tables)
            yield _excerpt(f"Source {given_name(name)}", [*map(given_name, result.columns)], result, _ROWS)
    explanations = explain_outputs(method)
    for name, template in method.outputs.items():
        if name in explanations:
            yield from _intermediate_values(
                name, explanations[name], tables, _MAX_EVALUATIONS // len(explanations)
            )
        result = evaluate_plan(instantiate(template, tables), tables)
        yield _excerpt(f"Result {given_name(name)}", [*map(given_name, result.columns)], result, _RESULT_ROWS)


def _excerpt(title: str, heads: Sequence[str], result: Result, limit: int) -> Excerpt:
    count = len(result.cells)
    return Excerpt(title + f": {limit} of {count:,} rows" * (count > limit), heads, result.cells[:limit])


def _intermediate_values(
    output: str, explanation: Explanation, tables: Tables, evaluations: int
) -> list[Excerpt]:
    excerpts, singles = [], dict[t.Term, tuple[str, Cell]]()
    for plan, exprs in islice(_terms_by_plan(explanation).items(), evaluations):
        # A value may have no circuit outside the branch that uses it.
        with suppress(ZkpError):
            values: list[t.Term] = [term for term in exprs if isinstance(term, t.Value) and term.table]
            columns = {term: exprs[term] for term in values}
            columns = (_operands(explanation, plan, values) | columns) if columns else {}
            others = {term: expr for term, expr in exprs.items() if term not in columns}
            result = _evaluate(explanation, plan, {**others, **columns}, tables)
            for place, term in enumerate(others):
                label = explanation.phrases[term].text
                if isinstance(term, t.Rows):
                    singles[term] = f"the number of {noun_for(term)}s in {label}", len(result.cells)
                elif result.cells:
                    singles[term] = label, result.cells[0][place]
            if columns:
                shown = Result(
                    result.columns[len(others) :], [row[len(others) :] for row in result.cells], result.ranks
                )
                excerpts.append(_excerpt(f"On the way to {given_name(output)}", shown.columns, shown, _ROWS))
    if singles:
        rows = [singles[term] for term in explanation.terms if term in singles]
        excerpts.append(Excerpt(f"Values for {given_name(output)}", (), rows))
    return excerpts


def _terms_by_plan(explanation: Explanation) -> dict[op.Plan, dict[t.Term, Expr]]:
    """The named terms and the statistics, each with its expression on the first operator that has it."""
    wanted = {
        term
        for term in explanation.terms
        if term in explanation.names
        or (isinstance(term, t.Statistic) and term.function not in ("any", "none"))
        if not (isinstance(term, t.Value) and term.categories and not term.table)
    }
    by_plan: dict[op.Plan, dict[t.Term, Expr]] = {}
    for plan, relation in explanation.translation.relations.items():
        columns = ((Column(name=name), value) for name, value in relation.columns.items())
        candidates: list[tuple[Expr, t.Term]] = [(TRUE, relation.rows), *columns, *relation.values.items()]
        for expr, term in candidates:
            if term in wanted:
                wanted.remove(term)
                by_plan.setdefault(plan, {})[term] = expr
    return by_plan


def _operands(explanation: Explanation, plan: op.Plan, values: Sequence[t.Term]) -> dict[t.Term, Expr]:
    """The columns that let a reader recompute the values: what they read, and the keys of groups."""
    with t.limited_work():
        read = {*t.reachable(values)}
    return {
        value: Column(name=name)
        for name, value in explanation.translation.relations[plan].columns.items()
        if value.table and value in explanation.phrases and (value in read or isinstance(value, t.Key))
    }


def _evaluate(
    explanation: Explanation, plan: op.Plan, exprs: Mapping[t.Term, Expr], tables: Tables
) -> Result:
    columns = tuple(op.Named(name=explanation.phrases[term].text, expr=expr) for term, expr in exprs.items())
    template = Template(
        plan=without_checks(op.Project(input=plan, columns=columns)),
        categories=explanation.translation.template.categories,
    )
    return evaluate_plan(instantiate(template, tables), tables)

"""Reads the file of a question, and refuses one that is too large, too costly, or holds more than a question."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from math import prod
from typing import Final

from zkp_nb.errors import MethodError, StatementError, ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.notebook import TablePart
from zkp_nb.formats.methods.questions import has_free_content, is_question, question_of
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Literal, distinct_nodes
from zkp_nb.formats.plan.sharing import tree_size
from zkp_nb.stories.questions.joins import Joins
from zkp_nb.util.files import beginning

MAX_BYTES: Final = 128 * 1024
MAX_OUTPUTS: Final = 10
MAX_STEPS: Final = 150
MAX_MEASURES: Final = 200
MAX_PARTS: Final = 20_000
"""The operators and operands of all plans, written out in full."""
MAX_CONSTANT: Final = 200
MAX_TEXT: Final = 2_000
MAX_GROUPS: Final = 1_000
MAX_GROWTH: Final = 4
"""No step may have more than so many times the rows of the sources, or of `_SMALL_TABLE`."""

_SMALL_TABLE: Final = 10_000
_ASK_AGAIN: Final = "Its asker must write it with `zkp agree QUESTION --about STORY`."


def read_question(path: str | os.PathLike[str]) -> Method:
    """The question in a file. No code is run. Raises `ZkpError` if it is damaged or beyond the limits."""
    name = os.fspath(path)
    data = beginning(path, MAX_BYTES, "The question")
    check_limit(len(data), MAX_BYTES, "bytes")
    try:
        question = Method.from_bytes(data, name)
    except ZkpError as error:
        raise MethodError(f"{name} is damaged, or is no question.", why=error.why, todo=_ASK_AGAIN) from None
    check_question(question)
    return question


def check_question(question: Method) -> None:
    """Raises `MethodError` unless a method is only a question, and is within the limits that need no data."""
    if not is_question(question):
        raise MethodError("The method is no question about an article.", todo=_ASK_AGAIN)
    check_limit(len(question.outputs), MAX_OUTPUTS, "results")
    plans = [plan for template in question.outputs.values() for plan in template.plans]
    check_size(plans)
    _check_content(question)
    try:
        for plan in plans:
            op.names_of(plan, question.schemas)
    except StatementError as error:
        raise MethodError("The steps of the question are invalid.", why=error.what, todo=_ASK_AGAIN) from None


def check_size(plans: Sequence[op.Plan]) -> None:
    """Raises `MethodError` if some plans are too large together."""
    check_limit(sum(map(tree_size, plans)), MAX_PARTS, "operators and operands")
    nodes = list(distinct_nodes(plans))
    check_limit(sum(isinstance(node, op.Operator) for node in nodes), MAX_STEPS, "steps")
    check_limit(sum(isinstance(node, op.Measure) for node in nodes), MAX_MEASURES, "aggregates")
    lengths = (len(node.value) for node in nodes if isinstance(node, Literal))
    check_limit(max(lengths, default=0), MAX_CONSTANT, "characters in a constant")


def check_growth(question: Method, rows: Mapping[str, int]) -> None:
    """Raises `MethodError` if a step would multiply the rows of the sources, whose sizes are given."""
    most = MAX_GROWTH * max(sum(rows.values()), _SMALL_TABLE)
    for template in question.outputs.values():
        for plan in template.plans:
            sizes = op.fold(plan, partial(_estimated_rows, rows, Joins(plan, question.schemas)))
            check_limit(max(sizes.values()), most, "rows in one step")


def check_limit(count: int, limit: int, noun: str) -> None:
    """Raises `MethodError` if a count is above its limit."""
    if count > limit:
        raise MethodError(
            f"The question has more than {limit:,} {noun}.", todo="Its asker must split it, or ask for less."
        )


def chart_words(question: Method) -> Iterator[str]:
    """Yields the asker's titles and labels on the charts of a question, also the empty ones."""
    results = question.notebook.results() if question.notebook else ()
    tables = (part for result in results for part in result.parts if isinstance(part, TablePart))
    for chart in filter(None, (table.chart for table in tables)):
        yield from (chart.figure_title, chart.title)
        for scale in chart.position, chart.value, chart.series, chart.panel:
            yield from (scale.title, *scale.listed, *scale.names)
        if chart.look:
            yield from (line.label for line in chart.look.lines)


def _check_content(question: Method) -> None:
    """The author signs the answer, so it must hold no more of the asker's than the author is shown."""
    if question.to_bytes() != question_of(question).to_bytes() or has_free_content(question):
        raise MethodError("The file holds more than a title, steps and printed results.", todo=_ASK_AGAIN)
    assert question.notebook
    results = list(question.notebook.results())
    check_limit(len(results), 2 * MAX_OUTPUTS, "printed results")
    texts = (part for result in results for part in result.parts if isinstance(part, str))
    check_limit(sum(map(len, (*texts, *chart_words(question)))), MAX_TEXT, "characters of text")


def _estimated_rows(
    sources: Mapping[str, int], joins: Joins, operator: op.Plan, inputs: Sequence[int]
) -> int:
    match operator:
        case op.Scan():
            return sources[operator.table]
        case op.Aggregate():
            return min(inputs[0], MAX_GROUPS) if operator.keys else 1
        case op.Union():
            return sum(inputs)
        case op.Join():
            # A join on columns that are no key is the article's, or needs consent.
            return max(inputs) if joins.compared_columns(operator) else prod(inputs)
    return inputs[0]

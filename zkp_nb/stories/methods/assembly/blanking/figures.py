"""Expresses the counts, sums and means of an aggregate over the rows that it shares with other aggregates."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from zkp_nb.formats.methods.template import CATEGORY
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import without_checks
from zkp_nb.formats.plan.expressions import (
    TRUE,
    Call,
    Column,
    Expr,
    Literal,
    call,
    columns_of,
    conjuncts,
    substitute,
    walk,
)


class Figure(NamedTuple):
    """A measure, in the columns of its `Grouping.rows`.

    Attributes:
        keys: those of its groups, and the column whose categories a pivot repeats it for.
        terms: true on the rows that it reads.
        fixed: what the terms require to equal a constant.
    """

    measure: op.Measure
    value: Expr
    keys: tuple[Expr, ...]
    terms: tuple[Expr, ...]
    fixed: tuple[Expr, ...]

    @property
    def needs_category(self) -> bool:
        """Whether it has a meaning only within the repetition of a pivot."""
        parts = walk(self.value, *self.keys, *self.terms)
        return any(isinstance(part, Call) and part.function == CATEGORY for part in parts)


class Grouping(NamedTuple):
    """An aggregate over source rows.

    Attributes:
        rows: its input before the last filters and formulas.
        steps: lead from those rows to its input.
        base: the same for all groupings whose figures can be evaluated on each other's rows.
    """

    rows: op.Plan
    steps: Sequence[op.Plan]
    base: op.Plan
    figures: Sequence[Figure]


def grouping_of(aggregate: op.Aggregate) -> Grouping:
    """The rule refuses any other measure than a count, a sum or a mean if it is used, so those are passed over."""
    measures = [measure for measure in aggregate.measures if measure.function in ("count", "sum", "avg")]
    values = [without_checks(measure.arg or TRUE) for measure in measures]
    keys = [without_checks(key.expr) for key in aggregate.keys]
    terms: list[Expr] = []
    steps: list[op.Plan] = []
    rows = aggregate.input
    while _can_pass(rows, read := columns_of(*values, *keys, *terms)):
        if isinstance(rows, op.Filter):
            terms += conjuncts(without_checks(rows.predicate))
        elif isinstance(rows, op.Project):
            formulas = {Column(name=column.name): without_checks(column.expr) for column in rows.columns}
            for exprs in (values, keys, terms):
                exprs[:] = [substitute(expr, formulas) for expr in exprs]
        steps.insert(0, rows)
        rows = op.inputs_of(rows)[0]
    base = op.Scan(table=rows.table) if isinstance(rows, op.Scan) and rows.position not in read else rows
    figures = [_figure(measure, value, keys, terms) for measure, value in zip(measures, values, strict=True)]
    return Grouping(rows, steps, without_checks(base), figures)


def _can_pass(step: op.Plan, read: set[str]) -> bool:
    match step:
        case op.Filter() | op.Project() | op.Sort(limit=None, offset=0):
            return True
        case op.Window():
            return read.isdisjoint(measure.name for measure in step.measures)
    return False


def _figure(measure: op.Measure, value: Expr, group_keys: Sequence[Expr], filters: Sequence[Expr]) -> Figure:
    match value:
        case Call(function="case", args=(test, inner, Literal(type="null"))):
            return _figure(measure, inner, group_keys, [*filters, *conjuncts(test)])
    keys = [key for key in group_keys if columns_of(key)]
    terms: list[Expr] = []
    fixed = []
    for term in dict.fromkeys(filters):
        match term:
            case Call(function="=", args=(operand, Call(function="category"))):
                keys.append(operand)
                continue
            case Call(function="=", args=(operand, Literal())):
                fixed.append(operand)
        terms.append(term)
    # A total can reveal the few rows without a label too, so they count as a group.
    labelled = [call("not", call("is_null", key)) for key in keys]
    terms = [term for term in terms if term not in labelled]
    return Figure(measure, value, tuple(dict.fromkeys(keys)), tuple(terms), tuple(fixed))

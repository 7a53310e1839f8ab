"""Finds the tests by which an aggregate chooses the very values that it adds up.

The last digit of the sum of the ages 30, 40, 50 and 44 tells whether the person who is 44 is in the group. So such a
test may only keep a range, and the review looks at the values in that range.
"""

from __future__ import annotations

from collections.abc import Container
from decimal import Decimal
from typing import Final

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import NULL, Call, Expr, Literal, columns_of
from zkp_nb.stories.questions.conditions import ZERO, required_parts, split_measured
from zkp_nb.stories.questions.terms import Terms

_SUMS: Final = frozenset({"sum", "avg", "var_samp", "var_pop"})


def tests_of_summands(aggregate: op.Aggregate, measure: op.Measure, terms: Terms) -> list[Expr]:
    """The terms of the filters, conditions and keys that read a column of what a measure adds up."""
    conditions, value = split_measured(measure)
    columns = columns_of(terms.term(aggregate, value))
    if measure.function not in _SUMS or not columns:
        return []
    tests = [terms.term(aggregate, expr) for expr in (*conditions, *(key.expr for key in aggregate.keys))]
    for operator in op.operators_of(aggregate.input):
        if isinstance(operator, op.Filter) and terms.reads_rows(operator):
            tests += required_parts(terms.term(operator, operator.predicate))
    return [test for test in tests if columns & columns_of(test)]


def splits_into_ranges(test: Expr, values: Container[Expr]) -> bool:
    """Whether a test only bounds one of these values, or puts it into bins."""
    match test:
        case Call(function="not" | "is_null", args=(inner,)):
            return splits_into_ranges(inner, values)
        case Call(function="case", args=args) if test not in values:
            are_bounds = all(_is_bound(own, values) for own in args[:-1:2])
            return are_bounds and _are_distinct([*args[1::2], args[-1]])
    return _is_plain(test, values) or _is_bound(test, values)


def _is_bound(test: Expr, values: Container[Expr]) -> bool:
    """Empty cells and zeros may be left out too, since they add nothing."""
    match test:
        case Call(function="not", args=(inner,)) | Call(function="coalesce", args=(inner, Literal())):
            return _is_bound(inner, values)
        case Call(function="<" | "<=" | ">" | ">=" | "is_null", args=args):
            return all(_is_plain(arg, values) for arg in args)
        case Call(function="=" | "!=", args=args) if ZERO in args:
            return all(_is_plain(arg, values) for arg in args)
    return False


def _is_plain(term: Expr, values: Container[Expr]) -> bool:
    return not isinstance(term, Call) or term in values


def _are_distinct(labels: list[Expr]) -> bool:
    """Whether no two bins are one group, except those below and above all others, which may have no label."""
    named = [label for place, label in enumerate(labels) if label != NULL or 0 < place < len(labels) - 1]
    constants = (label for label in named if isinstance(label, Literal) and label != NULL)
    return len({Decimal(own.value) if own.type == "number" else own.value for own in constants}) == len(named)

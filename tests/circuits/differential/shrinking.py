"""Reduces a case to a small one with the same fault."""

from __future__ import annotations

import pyarrow as pa
import sqlglot
from sqlglot import exp

from tests.circuits.differential.comparison import compare

OPTIONAL = (exp.Where, exp.Having, exp.Join, exp.Limit, exp.Offset, exp.Order, exp.Group, exp.Alias)


def shrink(case, comparison, **options):
    """The smaller case and its comparison, under one choice for each outcome."""
    runs = {}
    for choices, outcome in comparison.outcomes.items():
        if outcome.grade != "refused":
            runs.setdefault(str(outcome), choices)
    while True:
        for smaller in _smaller_cases(case):
            if (attempt := compare(smaller, runs.values(), **options)).verdict == comparison.verdict:
                case, comparison = smaller, attempt
                break
        else:
            return case, comparison


def _smaller_cases(case):
    for tree in _smaller_trees(sqlglot.parse_one(case.query, "duckdb")):
        yield case._replace(query=tree.sql("duckdb")).without_unused_columns()
    for name, table in case.tables.items():
        for row in range(len(table) if len(table) > 1 else 0):
            yield case._replace(
                tables=case.tables | {name: pa.concat_tables([table[:row], table[row + 1 :]])}
            )


def _smaller_trees(tree):
    """Each subquery alone, and the tree without one clause, or with an operand in place of an expression."""
    yield from (select for select in tree.find_all(exp.Select) if select is not tree)
    for at, node in enumerate(tree.walk()):
        replacements = [None] if isinstance(node, OPTIONAL) else []
        if isinstance(node, exp.Paren):
            operands = node.this.find_all(exp.Paren, exp.Column)
            replacements = [
                operand.copy() for operand in operands if operand.find_ancestor(exp.Paren) is node
            ]
        for replacement in replacements:
            copy = tree.copy()
            [*copy.walk()][at].replace(replacement)
            yield copy

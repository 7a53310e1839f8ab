"""Finds what a plan gives if rounding errors decide its ties, such as a mean of exactly 2.5 that is rounded."""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator
from functools import cache
from typing import Final

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Literal, call, columns_of
from zkp_nb.proving.evaluation.plans import Tables
from zkp_nb.table.cell_texts import cell_texts

_NUDGES: Final = (
    ("*", "0.999999999999"),
    ("*", "1.000000000001"),
    ("-", "0.000000000001"),
    ("+", "0.000000000001"),
)
"""A factor does not move 0, and a summand is lost in a large number."""

_ARITHMETIC: Final = ("+", "-", "*", "%", "floor_mod", "sum", "quantile")
_QUOTIENTS: Final = ("avg", "var_samp", "var_pop", *op.PAIRED)
_COUNTS: Final = ("count", "row_number", "rank", "dense_rank")

# How floating point holds a value: exactly, as the float nearest to a decimal or to a quotient of exact values, or
# with the errors of a calculation. Equal numbers have the same nearest float, so only the last can compare wrongly.
_EXACT, _FRACTION, _QUOTIENT, _CALCULATED = range(4)


def nudged_plans(plan: op.Project, tables: Tables, *, is_polars: bool) -> Iterator[op.Project]:
    """Yields the plan with each calculated float a little less or a little more, where it decides something.

    Args:
        is_polars: it may divide by multiplying with the reciprocal, which rounds twice.
    """
    fractions = _fraction_columns(tables)
    for operator, amount in _NUDGES:
        nudged = _Nudging(fractions, is_polars, operator, amount).rewrite(plan)
        if isinstance(nudged, op.Project) and nudged != plan:
            yield nudged


def has_rounding_errors(plan: op.Plan, expr: Expr, tables: Tables, *, is_polars: bool) -> bool:
    """Whether a script may compute another float than the nearest, for an expression on the rows of a plan."""
    read = {name for operator in op.operators_of(plan) for name in op.columns_read_by(operator)}
    fractions = _fraction_columns(tables, read.union(columns_of(expr)))
    nudging = _Nudging(fractions, is_polars, *_NUDGES[0])
    nudging.rewrite(op.Filter(input=plan, predicate=expr))
    return nudging.level_of(expr) == _CALCULATED


def _fraction_columns(tables: Tables, among: Container[str] | None = None) -> set[str]:
    return {
        column.name
        for table in tables.values()
        for column in table.table.columns
        if (among is None or column.name in among)
        and column.type.kind in ("decimal", "float64")
        and not all(map(_is_exact, filter(None, cell_texts(column))))
    }


def _is_exact(number: str) -> bool:
    """Whether it has so few binary digits that its sums and products are exact too."""
    return (float(number) * 16).is_integer()


class _Nudging:
    def __init__(self, fractions: Iterable[str], is_polars: bool, operator: str, amount: str) -> None:
        self._rounded_once = ("avg",) if is_polars else ("avg", "/")
        self._operator = operator
        self._amount = Literal(type="number", value=amount)
        self._rewritten: dict[int, op.Plan] = {}
        self._levels = dict.fromkeys(fractions, _FRACTION)
        # Subexpressions are shared, so walking them as trees would take exponential time.
        self._nudge, self._level = cache(self._nudge_call), cache(self.level_of)

    def rewrite(self, plan: op.Plan) -> op.Plan:
        if id(plan) not in self._rewritten:
            inputs = [*map(self.rewrite, op.inputs_of(plan))]
            self._nudge.cache_clear()
            self._level.cache_clear()
            self._rewritten[id(plan)] = op.with_inputs(op.map_expressions(plan, self._nudge), inputs)
            for part in (part for _, value in plan if isinstance(value, tuple) for part in value):
                if isinstance(part, op.Named | op.Measure):
                    level = self._level(
                        part.expr if isinstance(part, op.Named) else call(part.function, *part.exprs[:1])
                    )
                    self._levels[part.name] = max(level, self._levels.get(part.name, _EXACT))
        return self._rewritten[id(plan)]

    def _nudge_call(self, expr: Expr) -> Expr:
        if not isinstance(expr, Call):
            return expr
        args = [*map(self._nudge, expr.args)]
        if expr.definition.discrete or expr.function == "format_number":
            levels = [*map(self._level, expr.args)]
            if max(levels) >= (_CALCULATED if expr.definition.result == "bool" else _QUOTIENT):
                number = levels.index(max(levels))
                args[number] = call(self._operator, args[number], self._amount)
        return call(expr.function, *args)

    def level_of(self, expr: Expr) -> int:
        if isinstance(expr, Column):
            return self._levels.get(expr.name, _EXACT)
        if not isinstance(expr, Call):
            is_fraction = isinstance(expr, Literal) and expr.type == "number" and not _is_exact(expr.value)
            return _FRACTION if is_fraction else _EXACT
        level = max(map(self._level, expr.args), default=_EXACT)
        if expr.definition.result == "float64" or expr.function in _QUOTIENTS:
            return _QUOTIENT if level == _EXACT and expr.function in self._rounded_once else _CALCULATED
        if expr.definition.result or expr.function in _COUNTS:
            return _EXACT
        if expr.definition.discrete:
            return _FRACTION if len(expr.args) > 1 else _EXACT
        return _CALCULATED if level and expr.function in _ARITHMETIC else level

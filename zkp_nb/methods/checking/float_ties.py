"""Finds what a plan gives if rounding errors decide its ties, such as a mean of exactly 2.5 that is rounded."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Literal, call
from zkp_nb.methods.checking.evaluation import Tables

_FACTORS: Final = ("0.999999999999", "1.000000000001")
_ARITHMETIC: Final = ("+", "-", "*", "%", "floor_mod", "sum", "quantile")
_QUOTIENTS: Final = ("avg", "var_samp", "var_pop", *op.PAIRED)
_COUNTS: Final = ("count", "row_number", "rank", "dense_rank")

# How floating point holds a value: exactly, as the nearest float, or with the errors of a calculation.
_WHOLE, _FRACTION, _CALCULATED = range(3)


def nudged_plans(plan: op.Project, tables: Tables) -> Iterator[op.Project]:
    """Yields the plan with each calculated float a little less, then a little more, where it decides something."""
    for factor in _FACTORS:
        nudged = _Nudging(tables, factor).rewrite(plan)
        if isinstance(nudged, op.Project) and nudged != plan:
            yield nudged


class _Nudging:
    def __init__(self, tables: Tables, factor: str) -> None:
        self._factor = Literal(type="number", value=factor)
        self._rewritten: dict[int, op.Plan] = {}
        columns = (column for table in tables.values() for column in table.table.columns)
        self._levels = {
            column.name: _FRACTION for column in columns if column.type.kind in ("decimal", "float64")
        }

    def rewrite(self, plan: op.Plan) -> op.Plan:
        if id(plan) not in self._rewritten:
            inputs = [*map(self.rewrite, op.inputs_of(plan))]
            self._rewritten[id(plan)] = op.with_inputs(op.map_expressions(plan, self._nudge), inputs)
            for part in (part for _, value in plan if isinstance(value, tuple) for part in value):
                if isinstance(part, op.Named | op.Measure):
                    level = self._level(
                        part.expr if isinstance(part, op.Named) else call(part.function, *part.exprs[:1])
                    )
                    self._levels[part.name] = max(level, self._levels.get(part.name, _WHOLE))
        return self._rewritten[id(plan)]

    def _nudge(self, expr: Expr) -> Expr:
        if not isinstance(expr, Call):
            return expr
        args = [*map(self._nudge, expr.args)]
        if expr.definition.discrete or expr.function == "format_number":
            levels = [*map(self._level, expr.args)]
            if _CALCULATED in levels:
                number = levels.index(_CALCULATED)
                args[number] = call("*", args[number], self._factor)
        return call(expr.function, *args)

    def _level(self, expr: Expr) -> int:
        if isinstance(expr, Column):
            return self._levels.get(expr.name, _WHOLE)
        if not isinstance(expr, Call):
            return (
                _FRACTION
                if isinstance(expr, Literal) and expr.type == "number" and "." in expr.value
                else _WHOLE
            )
        if expr.definition.result == "float64" or expr.function in _QUOTIENTS:
            return _CALCULATED
        if expr.definition.result or expr.function in _COUNTS:
            return _WHOLE
        level = max(map(self._level, expr.args), default=_WHOLE)
        if expr.definition.discrete:
            return min(level, _FRACTION)
        return _CALCULATED if level and expr.function in _ARITHMETIC else level

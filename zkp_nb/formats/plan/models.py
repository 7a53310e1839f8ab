"""Which tables of a plan are models, as opposed to data, and which of its columns are their outputs.

A model can encode any data, so the role alone must never make a check pass.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from enum import Enum, auto
from typing import Final

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Literal
from zkp_nb.formats.plan.operators import Plan, expressions_of, inputs_of
from zkp_nb.formats.plan.recursion import cache_recursion


class _Value(Enum):
    """What an expression is to one table."""

    DATA = auto()
    """It reads that table only through scores, or not at all."""
    CONSTANT = auto()
    PARAMETER = auto()
    """A scalar of the table."""
    FEATURE = auto()
    """Any other function of parameters."""
    WEIGHTED = auto()
    """A sum of features times parameters."""
    MARGIN = auto()
    """Such a sum plus a parameter: the score of a linear model."""
    OUTPUT = auto()
    """A function of scores and constants alone."""


_INNER: Final = frozenset({_Value.PARAMETER, _Value.FEATURE, _Value.WEIGHTED})
"""The values that must not leave a model."""

_SCORES: Final = frozenset({_Value.MARGIN, _Value.OUTPUT})


class Usage:
    """How a plan uses one of its tables.

    Attributes:
        kind: "trees" or "linear" if it uses the table only as such a model, and otherwise "". The table of a linear
            model must also have one row.
        outputs: the columns of the plan that are computed from the model's scores and from constants alone.
    """

    def __init__(self, plan: Plan, table: str) -> None:
        self._table, self._kinds, self._is_data = table, set[str](), False
        columns = self._classify_columns(plan)
        self._mark_as_data_if_leaked(columns.values())
        self.kind = "" if self._is_data or len(self._kinds) != 1 else min(self._kinds)
        self.outputs = {name for name, value in columns.items() if self.kind and value in _SCORES}

    @cache_recursion
    def _classify_columns(self, plan: Plan) -> dict[str, _Value]:
        """The columns of an operator. Those that are left out are data."""
        match plan:
            case op.Aggregate(input=op.Scan(table=self._table), keys=(), measures=measures) if all(
                isinstance(measure.arg, Column) for measure in measures
            ):
                return {measure.name: _Value.PARAMETER for measure in measures}
            case op.Scan(table=self._table):
                self._is_data = True
        inputs = [*map(self._classify_columns, inputs_of(plan))]
        known = {name: value for columns in inputs for name, value in columns.items()}
        if isinstance(plan, op.Project):
            return {column.name: self._classify(column.expr, known) for column in plan.columns}
        self._mark_as_data_if_leaked(self._classify(expr, known) for expr in expressions_of(plan))
        match plan:
            case op.Predict(model=self._table):
                self._kinds.add("trees")
                return known | {output.name: _Value.OUTPUT for output in plan.outputs}
            case op.Union():
                self._mark_as_data_if_leaked(value for columns in inputs for value in columns.values())
                return {}
            case op.Aggregate() | op.Regress():
                return {}
            case op.Join(how="semi" | "anti"):
                return inputs[0]
            case op.Join():
                # Which constant a row gets can depend on the data.
                return {name: value for name, value in known.items() if value is not _Value.CONSTANT}
        return known

    def _mark_as_data_if_leaked(self, values: Iterable[_Value]) -> None:
        self._is_data |= not _INNER.isdisjoint([*values])

    @cache_recursion
    def _classify(self, expr: Expr, known: Mapping[str, _Value]) -> _Value:
        if isinstance(expr, Column):
            return known.get(expr.name, _Value.DATA)
        if not isinstance(expr, Call):
            return _Value.CONSTANT if isinstance(expr, Literal) else _Value.DATA
        args = [self._classify(arg, known) for arg in expr.args]
        roles = {*args}
        if expr.function == "*" and args[1:] == [_Value.PARAMETER]:
            return _Value.WEIGHTED
        if expr.function == "+" and roles == {_Value.WEIGHTED}:
            return _Value.WEIGHTED
        if expr.function == "+" and args == [_Value.WEIGHTED, _Value.PARAMETER]:
            self._kinds.add("linear")
            return _Value.MARGIN
        if not roles.isdisjoint(_INNER):
            return _Value.FEATURE
        if _Value.DATA in roles:
            return _Value.DATA
        return _Value.CONSTANT if roles.isdisjoint(_SCORES) else _Value.OUTPUT

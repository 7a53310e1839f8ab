"""One walk over the columns of a plan, for analyses that give each column a fact.

The walk knows how columns pass a projection, a grouping, a window, a join and a union. An analysis says only what a
table, an expression, a measure, a model and a merge give. `truth_values.py` is a short example.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Mapping, Sequence
from typing import Generic, TypeVar, cast

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Column, Expr, distinct_nodes

Fact = TypeVar("Fact")


class ColumnWalk(ABC, Generic[Fact]):
    """An analysis of plans whose names are valid. One object visits an operator once, also across several plans."""

    def __init__(self) -> None:
        self._columns: dict[op.Plan, Mapping[str, Fact]] = {}

    @abstractmethod
    def scanned(self, scan: op.Scan) -> Mapping[str, Fact]:
        """The columns of a table in their order, with its row numbers if the scan asks for them."""

    @abstractmethod
    def computed(self, expr: Expr, args: Sequence[Fact]) -> Fact:
        """A constant, an opaque value, or a call with these arguments."""

    @abstractmethod
    def measured(self, operator: op.Aggregate | op.Window, measure: op.Measure, arg: Fact | None) -> Fact:
        """A measure of the operator's input."""

    @abstractmethod
    def modelled(
        self, operator: op.Regress | op.Predict, output: op.Estimate | op.Prediction, operands: Sequence[Fact]
    ) -> Fact:
        """An estimate or a prediction, given all expressions of its operator."""

    @abstractmethod
    def merged(self, union: op.Union, parts: Sequence[Fact]) -> Fact:
        """A column of a union, given what it is in each input."""

    def columns_of(self, plan: op.Plan) -> Mapping[str, Fact]:
        """Returns the fact of each output column, in their order."""
        if plan not in self._columns:
            for operator in op.operators_of(plan):
                if operator not in self._columns:
                    inputs = [self._columns[source] for source in op.inputs_of(operator)]
                    self._columns[operator] = self.visit(operator, inputs)
        return self._columns[plan]

    def visit(self, operator: op.Plan, inputs: Sequence[Mapping[str, Fact]]) -> Mapping[str, Fact]:
        """Returns the columns of one operator. An analysis that also follows the rows extends this."""
        match operator:
            case op.Scan():
                return self.scanned(operator)
            case op.Union():
                stacks = zip(*(columns.values() for columns in inputs), strict=True)
                merged = (self.merged(operator, parts) for parts in stacks)
                return dict(zip(inputs[0], merged, strict=True))
            case op.Filter() | op.Sort() | op.Join(how="semi" | "anti"):
                return inputs[0]
            case op.Join():
                return {**inputs[0], **inputs[1]}
        exprs = op.expressions_of(operator)
        facts = self.evaluate(exprs, inputs[0])
        if isinstance(operator, op.Project):
            return {column.name: facts[column.expr] for column in operator.columns}
        columns = dict(inputs[0]) if isinstance(operator, op.Window | op.Predict) else {}
        if isinstance(operator, op.Regress | op.Predict):
            operands = [facts[expr] for expr in exprs]
            for output in operator.outputs:
                columns[output.name] = self.modelled(operator, output, operands)
            return columns
        for key in operator.keys if isinstance(operator, op.Aggregate) else ():
            columns[key.name] = facts[key.expr]
        for measure in operator.measures:
            arg = facts[measure.arg] if measure.arg else None
            columns[measure.name] = self.measured(operator, measure, arg)
        return columns

    def evaluate(self, exprs: Sequence[Expr], columns: Mapping[str, Fact]) -> Mapping[Expr, Fact]:
        """Returns the fact of some expressions over these columns, and of all their parts."""
        facts: dict[Expr, Fact] = {}
        for node in distinct_nodes(exprs):
            expr = cast("Expr", node)
            if isinstance(expr, Column):
                facts[expr] = columns[expr.name]
            else:
                args = [facts[arg] for arg in expr.args] if isinstance(expr, Call) else []
                facts[expr] = self.computed(expr, args)
        return facts


def returned_arguments(function: str, args: Sequence[Fact]) -> Sequence[Fact]:
    """The arguments of which a call returns one as it is; none if the function computes its result."""
    if function in ("case", "checked"):
        return (*args[1:-1:2], *args[-1:])
    if function == "map":
        return (*args[2:-1:2], *args[-1:])
    return args if function in ("coalesce", "least", "greatest") else ()

"""Which operations of a plan get numbers that still have the type of a source's column.

In `sum(pay * hours) / count(pay)`, the uses of `pay` are `*`, `sum`, `/` and `count`. The quotient is a float whatever
the type of `pay`, so what happens to it next is no use of `pay`.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from typing import Final, NamedTuple, TypeAlias

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Literal, Node, distinct_nodes
from zkp_nb.formats.plan.functions import FUNCTIONS, UNKNOWN

MAX_SMALL_FACTOR: Final = 1024
"""A product with a larger constant, or of two columns, has a condition of its own against overflow."""

_KEEP_TYPE: Final = ("floor_div", "sign", "map", "pow")
"""In pandas, unlike in DuckDB."""
_MEASURES_OF_SAME_TYPE: Final = ("sum", "min", "max", "first", "last", "lag")
_GROWING: Final = ("+", "-", "*", "neg", "abs", "pow", "round")


class SourceColumn(NamedTuple):
    """A column of a table that a plan reads."""

    table: str
    name: str


_Origins: TypeAlias = frozenset[SourceColumn]
_Columns: TypeAlias = dict[str, _Origins]
_NONE: Final[_Origins] = frozenset()


def number_uses(plans: Iterable[op.Plan], schemas: op.Schemas) -> Mapping[SourceColumn, set[str]]:
    """For each of the columns in `schemas`, the names of the functions and measures that get values of its type."""
    return _Search(plans, schemas).uses


def growing_values(
    plans: Iterable[op.Plan], schemas: op.Schemas, column: SourceColumn
) -> list[tuple[op.Plan, Call | op.Measure]]:
    """The values that have the type of a column and can be larger than their arguments, each with its operator."""
    return [pair for pair, origins in _Search(plans, schemas).growing.items() if column in origins]


class _Search:
    def __init__(self, plans: Iterable[op.Plan], schemas: op.Schemas) -> None:
        self.uses = defaultdict[SourceColumn, set[str]](set)
        self.growing: dict[tuple[op.Plan, Call | op.Measure], _Origins] = {}
        self._schemas = schemas
        self._columns: dict[op.Plan, _Columns] = {}
        for plan in plans:
            for operator in op.operators_of(plan):
                self.visit(operator)

    def visit(self, operator: op.Plan) -> None:
        if operator not in self._columns:
            inputs = [self._columns[parent] for parent in op.inputs_of(operator)]
            self._columns[operator] = self._outputs(operator, inputs)

    def _outputs(self, operator: op.Plan, inputs: Sequence[_Columns]) -> _Columns:
        given = {name: origins for columns in inputs for name, origins in columns.items()}
        origins = self._origins(op.expressions_of(operator), given)
        for node, read in origins.items():
            if isinstance(node, Call) and node.function in _GROWING:
                self.growing[operator, node] = read
        for measure in operator.measures if isinstance(operator, op.Aggregate | op.Window) else ():
            if measure.function == "sum" and measure.arg:
                self.growing[operator, measure] = origins[measure.arg]
        match operator:
            case op.Scan(table=table):
                return {name: frozenset([SourceColumn(table, name)]) for name in self._schemas.get(table, ())}
            case op.Project():
                return {column.name: origins[column.expr] for column in operator.columns}
            case op.Aggregate():
                keys = {key.name: origins[key.expr] for key in operator.keys}
                return keys | self._measures(operator.measures, origins)
            case op.Window():
                return given | self._measures(operator.measures, origins)
            case op.Union():
                stacks = zip(*(columns.values() for columns in inputs), strict=False)
                return {name: _NONE.union(*stack) for name, stack in zip(inputs[0], stacks, strict=False)}
        return given

    def _measures(self, measures: Iterable[op.Measure], origins: Mapping[Node, _Origins]) -> _Columns:
        columns = {}
        for measure in measures:
            read = origins[measure.arg] if measure.arg else _NONE
            self._note(measure.function, read)
            columns[measure.name] = read if measure.function in _MEASURES_OF_SAME_TYPE else _NONE
        return columns

    def _origins(self, exprs: Sequence[Expr], given: _Columns) -> Mapping[Node, _Origins]:
        origins = defaultdict[Node, _Origins](frozenset)
        for node in distinct_nodes(exprs):
            if isinstance(node, Column):
                origins[node] = given.get(node.name, _NONE)
            elif isinstance(node, Call):
                self._note(node.function, _NONE.union(*(origins[arg] for arg in node.args)))
                origins[node] = _NONE.union(*(origins[arg] for arg in _typing_arguments(node)))
        return origins

    def _note(self, function: str, columns: _Origins) -> None:
        for column in columns:
            self.uses[column].add(function)


def _typing_arguments(expr: Call) -> Sequence[Expr]:
    """The arguments whose types decide the type of the result."""
    has_own_type = FUNCTIONS.get(expr.function, UNKNOWN).result and expr.function not in _KEEP_TYPE
    has_fraction = any(
        isinstance(arg, Literal) and arg.type == "number" and "." in arg.value for arg in expr.args
    )
    is_cast = expr.function == "trunc"
    if has_own_type or is_cast or (has_fraction and expr.function in ("+", "-", "*")):
        return ()
    return expr.args[1:] if expr.function == "map" else expr.args

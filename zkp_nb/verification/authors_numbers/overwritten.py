"""Finds the values that an author has written over rows which they chose by position.

    staff.loc[0:59, "team"] = "west"

No test of the data picks these rows, so they are as good as typed, whether a figure sums, groups or filters by them.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final, Literal, NamedTuple

from zkp_nb.formats.plan import expressions as ex
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.column_walk import ColumnWalk, returned_arguments

_MAX_VALUES: Final = 16


class _Origin(NamedTuple):
    """What a value is made of.

    Attributes:
        kind: a `position` is the row's place in its file or a test of that, and a `cell` follows from its values.
        written: the constants that replace it in some rows.
        literal: set if it is that constant.
    """

    kind: Literal["constant", "position", "cell", "summary"]
    written: tuple[ex.Literal, ...] = ()
    literal: ex.Literal | None = None


class OverwrittenRows(ColumnWalk[_Origin]):
    """The analysis of several plans on the same tables."""

    def __init__(self, schemas: op.Schemas) -> None:
        super().__init__()
        self._schemas = schemas
        self._in_rows: dict[op.Plan, tuple[ex.Literal, ...]] = {}

    def written_in(self, plan: op.Plan) -> tuple[ex.Literal, ...]:
        """Returns the constants that enter a plan's columns, or decide on its rows or groups."""
        in_columns = _written(list(self.columns_of(plan).values()))
        return tuple(dict.fromkeys([*self._in_rows[plan], *in_columns]))

    def visit(self, operator: op.Plan, inputs: Sequence[Mapping[str, _Origin]]) -> Mapping[str, _Origin]:
        """Also notes the constants in the expressions that choose or group the operator's rows."""
        written = [literal for source in op.inputs_of(operator) for literal in self._in_rows[source]]
        if not isinstance(operator, op.Project):
            columns = {name: origin for own in inputs for name, origin in own.items()}
            written += _written(list(self.evaluate(op.expressions_of(operator), columns).values()))
        self._in_rows[operator] = tuple(dict.fromkeys(written))[:_MAX_VALUES]
        return super().visit(operator, inputs)

    def scanned(self, scan: op.Scan) -> Mapping[str, _Origin]:
        """Cells, and perhaps their position."""
        columns = dict.fromkeys(self._schemas[scan.table], _Origin("cell"))
        if scan.position is not None:
            columns[scan.position] = _Origin("position")
        return columns

    def computed(self, expr: ex.Expr, args: Sequence[_Origin]) -> _Origin:
        """A choice by position between a cell and a constant overwrites that cell."""
        if isinstance(expr, ex.Literal):
            return _Origin("constant", literal=None if expr == ex.NULL else expr)
        if not isinstance(expr, ex.Call):
            return _Origin("cell")
        written = list(_written(args))
        branches = returned_arguments(expr.function, args)
        tests = {"case": args[:-1:2], "map": args[:1]}.get(expr.function, ())
        is_by_position = any(test.kind == "position" for test in tests)
        if is_by_position and any(branch.kind == "cell" for branch in branches):
            written += filter(None, (branch.literal for branch in branches))
        kind = _combined(args).kind
        if expr.function in ("and", "or") and any(arg.kind == "position" for arg in args):
            kind = "position"
        return _Origin(kind, tuple(dict.fromkeys(written))[:_MAX_VALUES])

    def measured(
        self, operator: op.Aggregate | op.Window, measure: op.Measure, arg: _Origin | None
    ) -> _Origin:
        """A numbering of all rows in the order of their files is a position too."""
        if isinstance(operator, op.Window) and measure.function == "row_number" and not operator.partition:
            exprs = [key.expr for key in measure.order]
            origins = self.evaluate(exprs, self.columns_of(operator.input))
            if _combined([origins[expr] for expr in exprs]).kind == "position":
                return _Origin("position")
        return _Origin("summary")

    def modelled(
        self,
        operator: op.Regress | op.Predict,
        output: op.Estimate | op.Prediction,
        operands: Sequence[_Origin],
    ) -> _Origin:
        """An estimate or a prediction is no cell of the data."""
        return _Origin("summary")

    def merged(self, union: op.Union, parts: Sequence[_Origin]) -> _Origin:
        """A column has what any of its parts has."""
        return _combined(parts)


def _combined(parts: Sequence[_Origin]) -> _Origin:
    kinds = {part.kind for part in parts}
    for kind in ("cell", "summary", "position"):
        if kind in kinds:
            return _Origin(kind, _written(parts))
    return _Origin("constant")


def _written(origins: Sequence[_Origin]) -> tuple[ex.Literal, ...]:
    return tuple(dict.fromkeys(literal for origin in origins for literal in origin.written))[:_MAX_VALUES]

"""Which columns of a plan hold truth values. A proof does not tell them from the numbers 0 and 1."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Final

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.column_walk import ColumnWalk, returned_arguments
from zkp_nb.formats.plan.expressions import NULL, Call, Expr, Literal

_PICKING_MEASURES: Final = ("min", "max", "first", "last", "lag")


def truth_columns(plan: op.Plan, tables: Mapping[str, Mapping[str, bool]]) -> set[str]:
    """The columns of the result that hold only truth values, given the same of each table's columns."""
    columns = _TruthValues(tables).columns_of(plan)
    return {name for name, is_truth in columns.items() if is_truth}


class _TruthValues(ColumnWalk[bool | None]):
    """Whether each column holds truth values. None is for the constant null, which fits any type."""

    def __init__(self, tables: Mapping[str, Mapping[str, bool]]) -> None:
        super().__init__()
        self._tables = tables

    def scanned(self, scan: op.Scan) -> Mapping[str, bool | None]:
        position = {} if scan.position is None else {scan.position: False}
        return {**self._tables[scan.table], **position}

    def computed(self, expr: Expr, args: Sequence[bool | None]) -> bool | None:
        match expr:
            case Literal():
                return None if expr == NULL else expr.type == "bool"
            case Call() if returned := returned_arguments(expr.function, args):
                return _choice_of(returned)
            case Call():
                return expr.definition.result == "bool"
        return False

    def measured(self, operator: op.Plan, measure: op.Measure, arg: bool | None) -> bool | None:
        return measure.function in _PICKING_MEASURES and measure.arg is not None and arg

    def modelled(self, operator: op.Plan, output: object, operands: Sequence[bool | None]) -> bool:
        return False

    def merged(self, union: op.Union, parts: Sequence[bool | None]) -> bool | None:
        return _choice_of(parts)


def _choice_of(options: Iterable[bool | None]) -> bool | None:
    typed = [is_truth for is_truth in options if is_truth is not None]
    return all(typed) if typed else None

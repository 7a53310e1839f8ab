"""A plan is only a hint: it counts where it gives the user's table from the committed ones."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import dataclass
from typing import Final

import numpy as np

from zkp_nb.errors import StatementError, TableError
from zkp_nb.plan.expressions import Literal, walk
from zkp_nb.plan.operators import Plan, expressions_of, names_of, operators_of
from zkp_nb.statements.bound_table import BoundTable, uncommitted
from zkp_nb.statements.plans.statement import PlanStatement, evaluated, state_plan
from zkp_nb.table import Column, ColumnType, Table
from zkp_nb.table.cells import FLOAT_MAX_SCALE, float_values
from zkp_nb.table.rounding import as_floats

DIGITS: Final = 12
"""Digits that the largest number of an inexact column keeps. Errors of floating point are in the later ones."""


@dataclass(frozen=True)
class Planned:
    """A plan and the tables that it scans."""

    plan: Plan
    tables: Mapping[str, BoundTable]

    @property
    def literals(self) -> list[Literal]:
        """The constants in the plan."""
        exprs = (expr for each in operators_of(self.plan) for expr in expressions_of(each))
        return [each for expr in exprs for each in walk(expr) if isinstance(each, Literal)]

    @property
    def names(self) -> set[str]:
        """The names of all its columns and tables."""
        schemas = {name: each.table.names for name, each in self.tables.items()}
        return {*schemas, *(name for each in operators_of(self.plan) for name in names_of(each, schemas))}

    def fitted(self, table: Table) -> Table:
        """The table in types in which it is the plan's result: as it is, or with its inexact numbers rounded.

        Raises:
            StatementError: it is not the result, or the plan cannot be proven.
        """
        errors, like = [], next(iter(self.tables.values()))
        for candidate in self._candidates(table):
            try:
                evaluated(self.plan, self.tables, uncommitted(candidate, "result", like))
            except StatementError as error:
                errors.append(error)
            else:
                return candidate
        raise errors[-1]

    def statement(self, result: BoundTable) -> PlanStatement:
        """States that a table is the plan's result, and commits the witness tables. Raises as `fitted`."""
        return state_plan(self.plan, self.tables, result)

    def _candidates(self, table: Table) -> Iterator[Table]:
        yield table
        inexact = {each.name: type_ for each in table.columns if (type_ := self._rounded_type(each))}
        if inexact:
            with suppress(TableError):
                yield table.rounded(inexact, types=inexact)

    def _rounded_type(self, column: Column) -> ColumnType | None:
        """The type of a column that has more than `DIGITS` digits, unless it holds floats of an input."""
        if column.type.kind not in ("decimal", "float64") or column.type.wide or self._is_copied(column):
            return None
        values = np.abs(float_values(as_floats(column)))
        largest = values[np.isfinite(values)].max(initial=0)
        scale = min(max(DIGITS - 1 - int(np.floor(np.log10(largest or 1))), 0), FLOAT_MAX_SCALE)
        has_more = column.type.scale is None or column.type.scale > scale
        return ColumnType.rounded_to(scale) if has_more else None

    def _is_copied(self, column: Column) -> bool:
        cells = column.data[0] if column.null is None else column.data[0][~column.null]
        alike = (each for it in self.tables.values() for each in it.table.columns if each.type == column.type)
        return any(np.isin(cells, each.data[0]).all() for each in alike)

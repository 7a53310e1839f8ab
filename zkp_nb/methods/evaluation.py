"""Computes the result of a template without a setup or a proof.

It reads the witness of the plan's circuit, so the result has the meaning that a proof would give it.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import date
from decimal import Decimal
from functools import cached_property
from typing import TypeAlias

import numpy as np
import pandas as pd
import pyarrow as pa

from zkp_nb.circuits.plans.circuit import LATEST, WIDTHS, Circuit, TooNarrow
from zkp_nb.circuits.plans.conditions import UnmetCondition
from zkp_nb.circuits.plans.lowering import Lowering
from zkp_nb.circuits.plans.ordering import Order
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.errors import MethodError, StatementError, StatementFalse
from zkp_nb.formats.methods.steps import condition_sentence
from zkp_nb.formats.methods.template import CategoryRule, Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column
from zkp_nb.formats.plan.positions import top_sort
from zkp_nb.methods.checking.cells import Cell, cells_by_row
from zkp_nb.proving.bound_table import BoundTable, records_of, uncommitted
from zkp_nb.proving.project.string_types import with_default_encodings
from zkp_nb.proving.statements.plans.distinct import distinct_values, empty_output
from zkp_nb.table import Table, from_frame

Tables: TypeAlias = Mapping[str, BoundTable]


class ConditionFailed(MethodError):
    """The tables do not meet a condition of the method, so it has no result on them."""

    def describe(self, template: Template) -> str:
        """The condition as the method prints it, if it can be told."""
        cause = self.__cause__
        return (
            condition_sentence(template, cause.condition) if isinstance(cause, UnmetCondition) else ""
        ) or self.what


@dataclass(frozen=True)
class Result:
    """The rows of a plan.

    Attributes:
        cells: as they are published, row by row.
        ranks: ascending, one for each row. The plan leaves open the order of rows of equal rank.
        sizes: the row counts of the tables that its proof commits.
    """

    columns: tuple[str, ...]
    cells: Sequence[tuple[Cell, ...]]
    ranks: Sequence[int]
    sizes: frozenset[int] = frozenset([1])

    @property
    def most_rows(self) -> int:
        """Of the largest table that its proof commits."""
        return max(self.sizes)

    @cached_property
    def rows(self) -> list[tuple[Cell, ...]]:
        """The cells as pandas holds them: decimals as floats, and dates as timestamps."""
        return [tuple(map(_as_in_pandas, row)) for row in self.cells]

    @cached_property
    def frame(self) -> pd.DataFrame:
        """The rows as a frame."""
        return pd.DataFrame([*self.rows], columns=[*self.columns])

    @cached_property
    def table(self) -> pa.Table:
        """The table to publish. Tied rows are sorted by their cells, as the witness's order depends on the sources."""
        numbers = range(len(self.columns))
        keys = sorted(numbers, key=lambda number: not any(isinstance(row[number], str) for row in self.cells))
        ordered = sorted(
            (rank, [(row[key] is None, row[key]) for key in keys], row)
            for rank, row in zip(self.ranks, self.cells, strict=True)
        )
        columns = ([row[number] for _, _, row in ordered] for number in numbers)
        # Only through pandas does Arrow keep nanoseconds.
        arrays = [
            pa.array(pd.Series(cells) if {*map(type, cells)} & {pd.Timestamp, pd.Timedelta} else cells)
            for cells in columns
        ]
        return pa.table(arrays, names=[*self.columns])


def evaluate(template: Template, frames: Mapping[str, object]) -> pd.DataFrame:
    """The result of a template on pandas or polars frames, which are given by the names of its sources.

    Raises:
        ConditionFailed: a `checked` condition is false, or the data do not have the listed categories.
        StatementError: the plan cannot be proven for these types or sizes.
    """
    tables = bind_frames({name: frames[name] for name in template.sources})
    return evaluate_plan(instantiate(template, tables), tables).frame


def bind_frames(frames: Mapping[str, object]) -> dict[str, BoundTable]:
    """The frames with the types that they would be committed with."""
    tables: dict[str, BoundTable] = {}
    for name, frame in frames.items():
        others = [other.table for other in tables.values()]
        table = frame if isinstance(frame, Table) else from_frame(frame)
        tables[name] = uncommitted(with_default_encodings(table, set(), [], others), name)
    return tables


def instantiate(template: Template, tables: Tables, columns: Sequence[str] = ()) -> op.Project:
    """`Template.instance` for the categories in the tables. Raises as `evaluate`."""
    return template.instance({rule.name: _categories(rule, tables) for rule in template.categories}, columns)


def evaluate_plan(
    plan: op.Project, tables: Tables, *, hides_groups: bool = False, runs_deferred: bool = False
) -> Result:
    """The result of a plan. Raises as `evaluate`. The options change only `sizes`.

    Args:
        hides_groups: as in `Circuit`.
        runs_deferred: also builds the tables that no cell needs, such as the SHA-256 trace of the strings.
    """
    try:
        for width in WIDTHS[:-1]:
            with suppress(TooNarrow):
                return _read_witness(plan, tables, width, hides_groups, runs_deferred)
        return _read_witness(plan, tables, WIDTHS[-1], hides_groups, runs_deferred)
    except StatementFalse as error:  # There is no output that could be wrong.
        raise ConditionFailed(error.what) from error


def _categories(rule: CategoryRule, tables: Tables) -> list[str]:
    try:
        values = [literal.value for literal in distinct_values(rule.rows, tables)]
    except StatementError:
        if any(cell is not None for (cell,) in evaluate_plan(rule.rows, tables).rows):
            raise
        raise ConditionFailed(f"The method requires at least one category of {rule.name}.") from None
    if rule.values is not None and {*values} != {*rule.values}:
        raise ConditionFailed(f"The data do not have exactly the categories of {rule.name} that it lists.")
    return values


def _read_witness(
    plan: op.Project, tables: Tables, width: int, hides_groups: bool, runs_deferred: bool
) -> Result:
    sort = top_sort(plan)
    keys = sort.keys if sort else ()
    exprs = [*(column.expr for column in plan.columns), *(key.expr for key in keys)]
    numbered = tuple(op.Named(name=str(number), expr=expr) for number, expr in enumerate(exprs))
    columns, count = [Column(name=column.name) for column in numbered], len(plan.columns)

    builder = Builder(records_of(*tables.values()))
    sources = {name: builder.table(tables[name].dataset_id, may_be_empty=True) for name in op.tables_of(plan)}
    circuit = Circuit(
        width, tables={table.dataset_id: table.table for table in tables.values()}, version=LATEST
    )
    circuit.is_strict, circuit.hides_groups = True, hides_groups
    lowering = Lowering(
        circuit, op.Project(input=plan.input, columns=numbered), sources, empty_output().source
    )
    relation = lowering.relation_for(columns)

    own_keys = [
        key.model_copy(update={"expr": column}) for key, column in zip(keys, columns[count:], strict=True)
    ]
    ranks = Order.by_keys(relation, own_keys).ranks(relation.rows)
    live = sorted(np.flatnonzero(relation.rows.mask).tolist(), key=ranks.__getitem__)
    cells = [cells_by_row(relation.rows, relation.value(column)) for column in columns[:count]]
    if runs_deferred:
        circuit.run_deferred()
    return Result(
        tuple(column.name for column in plan.columns),
        [tuple(column.get(row) for column in cells) for row in live],
        [ranks[row] for row in live],
        frozenset([1, len(live), *circuit.witness_types]),
    )


def _as_in_pandas(cell: Cell) -> Cell:
    return (
        float(cell) if isinstance(cell, Decimal) else pd.Timestamp(cell) if isinstance(cell, date) else cell
    )

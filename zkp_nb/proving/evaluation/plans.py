"""Computes the results of templates without a setup or a proof.

It reads the witness of their circuit, so a result has the meaning that a proof would give it. Evaluate all plans on
the same tables in one call, since their common steps are then computed once.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import date
from decimal import Decimal
from functools import cached_property
from typing import TypeAlias

import numpy as np
import pandas as pd
import pyarrow as pa

from zkp_nb.circuits.plans.conditions import UnmetCondition
from zkp_nb.circuits.plans.ordering import Order
from zkp_nb.errors import MethodError, StatementFalse, ZkpError
from zkp_nb.formats.methods.steps import condition_sentence
from zkp_nb.formats.methods.template import CategoryRule, Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.positions import top_sort
from zkp_nb.proving.bound_table import BoundTable, uncommitted
from zkp_nb.proving.evaluation.cells import Cell, cells_by_row
from zkp_nb.proving.project.string_types import with_default_encodings
from zkp_nb.proving.statements.plans.distinct import distinct_values_of
from zkp_nb.proving.statements.plans.evaluator import Evaluator as Evaluator
from zkp_nb.proving.statements.plans.evaluator import Key, Reading, read_witnesses
from zkp_nb.proving.statements.plans.evaluator import LoweredPlan as LoweredPlan
from zkp_nb.table import ColumnType, Table, from_frame
from zkp_nb.util.shared_work import Identity, shared_by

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
        sizes: the row counts of the tables that its proof commits, and of plans that were evaluated with it.
        witness: the types of the columns of those tables, by row count. Results of one circuit have the same object.
    """

    columns: tuple[str, ...]
    cells: Sequence[tuple[Cell, ...]]
    ranks: Sequence[int]
    sizes: frozenset[int] = frozenset([1])
    plan: op.Project | None = field(default=None, repr=False, compare=False)
    witness: Mapping[int, Sequence[ColumnType]] = field(default_factory=dict, repr=False, compare=False)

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
        tables[name] = _bind(name, frame if isinstance(frame, Table) else from_frame(frame), tables)
    return tables


def bind_shared_frames(frames: Mapping[str, object]) -> dict[str, BoundTable]:
    """As `bind_frames`, for frames that nobody changes. One command converts each of them once."""
    tables: dict[str, BoundTable] = {}
    for name, frame in frames.items():
        tables[name] = _bind_once(name, shared_table(frame), tables)
    return tables


@shared_by(Identity, limit=16)
def shared_table(frame: object) -> Table:
    """The table of a frame that nobody changes."""
    return from_frame(frame)


def _bind(name: str, table: Table, earlier: Tables) -> BoundTable:
    others = [other.table for other in earlier.values()]
    return uncommitted(with_default_encodings(table, set(), [], others), name)


_bind_once = shared_by(lambda name, table, earlier: (name, Identity(table), *earlier.values()), limit=16)(
    _bind
)


def key_on(plan: op.Plan | Template, tables: Tables) -> Hashable:
    """Stands for a plan or a template on these data, in a cache. It holds none of the data."""
    names = plan.sources if isinstance(plan, Template) else op.tables_of(plan)
    return plan, tuple(tables[name]._content for name in names)


def instantiate(template: Template, tables: Tables, columns: Sequence[str] = ()) -> op.Project:
    """`Template.instance` for the categories in the tables. Raises as `evaluate`."""
    return unwrap(instantiate_outputs({"": template}, tables, {"": columns})[""])


def instantiate_outputs(
    templates: Mapping[str, Template],
    tables: Tables,
    columns: Mapping[str, Sequence[str]] | None = None,
    *,
    lowering: type[Evaluator] = Evaluator,
) -> dict[str, op.Project | ZkpError]:
    """What `instantiate` returns or raises for each template."""
    rules = {rule.rows: rule.rows for template in templates.values() for rule in template.categories}
    values = read_plans(rules, tables, _read_categories, lowering=lowering)
    plans: dict[str, op.Project | ZkpError] = {}
    for name, template in templates.items():
        try:
            categories = {
                rule.name: _checked_categories(rule, unwrap(values[rule.rows]))
                for rule in template.categories
            }
            plans[name] = _instance(template, categories, columns[name] if columns else ())
        except ZkpError as error:
            plans[name] = error
    return plans


def evaluate_outputs(
    templates: Mapping[str, Template], tables: Tables, *, lowering: type[Evaluator] = Evaluator
) -> dict[str, Result | ZkpError]:
    """The result of each template, or the error that `evaluate` raises for it."""
    instances = instantiate_outputs(templates, tables, lowering=lowering)
    plans = {name: plan for name, plan in instances.items() if not isinstance(plan, ZkpError)}
    results = evaluate_plans(plans, tables, lowering=lowering)
    return {name: plan if isinstance(plan, ZkpError) else results[name] for name, plan in instances.items()}


def evaluate_plan(
    plan: op.Project, tables: Tables, *, hides_groups: bool = False, runs_deferred: bool = False
) -> Result:
    """The result of a plan. Raises as `evaluate`. The options are those of `evaluate_plans`."""
    return unwrap(
        evaluate_plans({"": plan}, tables, hides_groups=hides_groups, runs_deferred=runs_deferred)[""]
    )


def evaluate_plans(
    plans: Mapping[Key, op.Project],
    tables: Tables,
    *,
    hides_groups: bool = False,
    runs_deferred: bool = False,
    lowering: type[Evaluator] = Evaluator,
) -> dict[Key, Result | ZkpError]:
    """The result of each plan, or the error that `evaluate` raises for it. The options change only `sizes`.

    Args:
        hides_groups: as in `Circuit`.
        runs_deferred: also builds the tables that no cell needs, such as the SHA-256 trace of the strings.
    """
    if not runs_deferred:
        return read_plans(plans, tables, result_of, lowering=lowering, hides_groups=hides_groups)
    readings = read_plans(
        plans,
        tables,
        lambda lowered: (result_of(lowered), lowered.lowering),
        lowering=lowering,
        hides_groups=hides_groups,
    )
    results: dict[Key, Result | ZkpError] = {}
    for key, reading in readings.items():
        try:
            result, evaluator = unwrap(reading)
            results[key] = replace(result, sizes=result.sizes | evaluator.table_sizes())
        except ZkpError as error:
            results[key] = error
            if error is not reading and len(plans) > 1:  # The tables may be too large only together.
                results |= evaluate_plans(
                    {key: plans[key]},
                    tables,
                    hides_groups=hides_groups,
                    runs_deferred=True,
                    lowering=lowering,
                )
    return results


def read_plans(
    plans: Mapping[Key, op.Project], tables: Tables, read: Callable[[LoweredPlan], Reading], *,
    lowering: type[Evaluator] = Evaluator, hides_groups: bool = False,
) -> dict[Key, Reading | ZkpError]:  # fmt: skip
    """What `read` gives for each plan, or the error that `evaluate` raises for it."""
    readings = read_witnesses(plans, tables, read, lowering=lowering, hides_groups=hides_groups)
    for key, reading in readings.items():
        if isinstance(reading, StatementFalse):  # There is no output that could be wrong.
            failure = ConditionFailed(reading.what)
            failure.__cause__ = reading
            readings[key] = failure
    return readings


def unwrap(entry: Reading | ZkpError) -> Reading:
    """Returns a value, or raises an error."""
    if isinstance(entry, ZkpError):
        raise entry
    return entry


def live_rows(lowered: LoweredPlan) -> tuple[list[int], list[int]]:
    """The numbers of the relation's rows in the order of the result, and the rank of each."""
    rows = lowered.relation.rows
    sort = top_sort(lowered.plan)
    ranks = Order.by_keys(lowered.relation, sort.keys if sort else ()).ranks(rows)
    live = sorted(np.flatnonzero(rows.mask).tolist(), key=ranks.__getitem__)
    return live, [ranks[row] for row in live]


def result_of(lowered: LoweredPlan) -> Result:
    """Reads the cells of a plan."""
    relation = lowered.relation
    live, ranks = live_rows(lowered)
    cells = [cells_by_row(relation.rows, relation.value(column.expr)) for column in lowered.plan.columns]
    return Result(
        tuple(column.name for column in lowered.plan.columns),
        [tuple(column.get(row) for column in cells) for row in live],
        ranks,
        frozenset([1, len(live), *relation.rows.circuit.witness_types]),
        lowered.stated,
        relation.rows.circuit.witness_types,
    )


# The tables of a self-check mostly have the same categories.
_instance = shared_by()(Template.instance)


def _read_categories(lowered: LoweredPlan) -> list[str]:
    relation = lowered.relation
    expr = lowered.plan.columns[0].expr
    if not relation.rows.values(relation.value(expr).present).any():
        return []
    return [literal.value for literal in distinct_values_of(relation, expr)]


def _checked_categories(rule: CategoryRule, values: list[str]) -> list[str]:
    if not values:
        raise ConditionFailed(f"The method requires at least one category of {rule.name}.")
    if rule.values is not None and {*values} != {*rule.values}:
        raise ConditionFailed(f"The data do not have exactly the categories of {rule.name} that it lists.")
    return values


def _as_in_pandas(cell: Cell) -> Cell:
    return (
        float(cell) if isinstance(cell, Decimal) else pd.Timestamp(cell) if isinstance(cell, date) else cell
    )

"""Traces a failed condition back to cells of the sources.

A condition on single rows is easy: keep the rows that fail it, and read their positions. But most conditions are on
aggregates. `assert (df.pay > 0).all()` requires `NOT (count(CASE WHEN NOT pay > 0 THEN 1 END) > 0)`, and
`assert df.pay.min() > 0` requires `min(pay) > 0`. For these, a row is to blame if the condition would fail for a table
of that row alone. `len(df) >= 4` fails for every such table, but also for the empty one, so it blames no row.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from itertools import count
from typing import Final

import numpy as np

from zkp_nb.errors import StatementError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import has_one_row
from zkp_nb.formats.plan.expressions import (
    NULL,
    TRUE,
    Call,
    Column,
    Expr,
    Literal,
    all_of,
    call,
    columns_of,
    substitute,
)
from zkp_nb.proving.evaluation.plans import ConditionFailed, Tables, evaluate_plan
from zkp_nb.stories.custody.inspection import SourceCells
from zkp_nb.stories.custody.violations.positions import (
    Cells,
    Positioned,
    Positioning,
    copies,
    project,
    whole_table_measures,
)

_FALSE: Final = Literal(type="bool", value="false")
_ZERO: Final = Literal(type="number", value="0")
_ONE: Final = Literal(type="number", value="1")
_VALUE_OF_ONE_ROW: Final = ("sum", "avg", "min", "max")


def fails(predicate: Expr) -> Expr:
    """True where a predicate is false or null."""
    return call("not", call("coalesce", predicate, _FALSE))


class Tracer:
    """Evaluates plans without checks on some tables."""

    def __init__(self, tables: Tables) -> None:
        self.schemas = {name: table.data_names for name, table in tables.items()}
        self._tables = tables
        self._positioning = Positioning(self.schemas)
        self._names = (f"\0measure {number}" for number in count())

    def is_ever_true(self, plan: op.Plan, test: Expr) -> bool:
        """Whether some row passes a test. False if the plan has no result, as when it relies on another condition."""
        rows = op.Measure(name="rows", function="count", arg=call("case", test, _ONE, NULL))
        counted = project(op.Aggregate(input=plan, measures=(rows,)), {"rows": Column(name="rows")})
        with suppress(StatementError, ConditionFailed):
            return bool(evaluate_plan(counted, self._tables).cells[0][0])
        return False

    def trace(self, plan: op.Plan, test: Expr, scope: Sequence[Expr] = ()) -> list[SourceCells]:
        """The cells because of which rows of a plan pass a test; none if they cannot be told.

        Args:
            scope: further tests that the rows pass, whose cells are not to blame.
        """
        with suppress(StatementError, ConditionFailed):
            positioned = self._positioning.rewrite(plan)
            cells = positioned.cells_in(test) if columns_of(test) else positioned.chosen_by
            if cells and (with_repeats := self._keep_repeats(plan, cells)) != plan:
                return self.trace(with_repeats, test, scope)
            if cells:
                return self._list_cells(positioned, all_of([test, *scope]), cells)
            return self._trace_inputs(plan, test, scope)
        return []

    def trace_shortfall(self, plan: op.Plan, holds: Expr) -> list[SourceCells]:
        """For two counts that must be equal, the rows that one of them leaves out or merges into a group.

        Examples are `len(df.dropna()) == len(df)`, and the condition that the labels of rows are distinct.
        """
        if not (isinstance(holds, Call) and holds.function == "="):
            return []
        counts = [self._count_behind(plan, side) for side in holds.args]
        if len(counts) != 2 or counts[0] is None or counts[1] is None:
            return []
        for (rows, distinct), (whole, _) in ((counts[0], counts[1]), (counts[1], counts[0])):
            if distinct:
                rows = op.Aggregate(input=rows, keys=(op.Named(name="key", expr=distinct),))
            if not isinstance(rows, op.Aggregate | op.Filter) or _same_rows(rows.input) != whole:
                continue
            if isinstance(rows, op.Filter):
                return self.trace(rows.input, fails(rows.predicate))
            size = op.Measure(name=next(self._names), function="count")
            groups = op.Aggregate(input=rows.input, keys=rows.keys, measures=(size,))
            return self.trace(groups, call(">", Column(name=size.name), _ONE))
        return []

    def _count_behind(self, plan: op.Plan, value: Expr) -> tuple[op.Plan, Expr | None] | None:
        """If a value is a count over a whole table: its rows, and the expression if it counts distinct values."""
        if not isinstance(value, Column):
            return None
        if isinstance(plan, op.Project):
            return self._count_behind(
                plan.input, {column.name: column.expr for column in plan.columns}[value.name]
            )
        if isinstance(plan, op.Aggregate | op.Window):
            is_whole = not (plan.keys if isinstance(plan, op.Aggregate) else plan.partition)
            for measure in plan.measures if is_whole else ():
                if (measure.name, measure.function) == (value.name, "count"):
                    return (plan.input, measure.arg) if measure.distinct else (_same_rows(plan.input), None)
        for parent in (
            op.inputs_of(plan) if isinstance(plan, op.Filter | op.Join | op.Window | op.Sort) else ()
        ):
            if value.name in op.names_of(parent, self.schemas):
                return self._count_behind(parent, value)
        return None

    def _keep_repeats(self, plan: op.Plan, cells: Cells) -> op.Plan:
        """`set(df.sex)` keeps the first row of each value, but all rows with a bad value are to blame."""
        match plan:
            case op.Filter(input=op.Window(measures=(op.Measure(function="row_number", name=rank),))) if (
                plan.predicate == call("=", Column(name=rank), _ONE)
                and self._positioning.rewrite(plan).chosen_by == cells
            ):
                return plan.input
            case op.Project() | op.Filter() | op.Join(how="left" | "anti"):
                first, *others = op.inputs_of(plan)
                return op.with_inputs(plan, [self._keep_repeats(first, cells), *others])
        return plan

    def _list_cells(self, positioned: Positioned, test: Expr, cells: Cells) -> list[SourceCells]:
        columns: dict[str, list[str]] = {}
        for position, column in sorted(cells):
            columns.setdefault(position, []).append(column)
        failing = project(op.Filter(input=positioned.plan, predicate=test), copies(columns))
        rows = evaluate_plan(failing, self._tables).cells
        listing = []
        for number, (position, names) in enumerate(columns.items()):
            if positions := [row[number] for row in rows if row[number] is not None]:
                distinct = np.unique(np.array(positions, np.intp))
                listing.append(SourceCells(positioned.sources[position], tuple(names), distinct))
        return listing

    def _trace_inputs(self, plan: op.Plan, test: Expr, scope: Sequence[Expr]) -> list[SourceCells]:
        match plan:
            case op.Project():
                values = {Column(name=column.name): column.expr for column in plan.columns}
                return self.trace(
                    plan.input, substitute(test, values), [substitute(term, values) for term in scope]
                )
            case op.Filter() if not columns_of(test):
                return self.trace(plan.input, plan.predicate, [test, *scope])
            case op.Filter():
                return self.trace(plan.input, test, [*scope, plan.predicate])
            case op.Sort(limit=None, offset=0):
                return self.trace(plan.input, test, scope)
            case op.Join(how="inner" | "left") if plan.on == TRUE:
                for side, other in ((plan.left, plan.right), (plan.right, plan.left)):
                    names = {*op.names_of(side, self.schemas)}
                    if columns_of(test) <= names and (has_one_row(side) or has_one_row(other)):
                        return self.trace(side, test, [term for term in scope if columns_of(term) <= names])
            case op.Window():
                names = {*op.names_of(plan.input, self.schemas)}
                if columns_of(test) <= names:
                    return self.trace(plan.input, test, [term for term in scope if columns_of(term) <= names])
                totals = op.Aggregate(input=plan.input, measures=tuple(whole_table_measures(plan)))
                if columns_of(test) <= {measure.name for measure in totals.measures}:
                    return self._trace_aggregate(totals, test, ())
            case op.Aggregate():
                return self._trace_aggregate(plan, test, scope)
        return []

    def _trace_aggregate(self, plan: op.Aggregate, test: Expr, scope: Sequence[Expr]) -> list[SourceCells]:
        keys: dict[Expr, Expr] = {Column(name=key.name): key.expr for key in plan.keys}
        rows = plan.input
        in_failing_group = []
        if keys:
            needed = [measure for measure in plan.measures if measure.name in columns_of(test, *scope)]
            rows, values = self._with_groups(rows, [*keys.values()], needed)
            in_failing_group = [substitute(term, keys | values) for term in (test, *scope)]
        measures = [measure for measure in plan.measures if measure.name in columns_of(test)]
        for suspects, blame in self._suspects(rows, keys, measures, test):
            if cells := self.trace(suspects, blame, in_failing_group):
                return cells
        # If no row stands out, all rows of a failing group are to blame, as for a key that occurs twice.
        return self.trace(rows, in_failing_group[0], in_failing_group[1:]) if keys else []

    def _suspects(
        self, rows: op.Plan, keys: dict[Expr, Expr], measures: Sequence[op.Measure], test: Expr
    ) -> Iterator[tuple[op.Plan, Expr]]:
        """Yields the ways in which single rows can be to blame for an aggregate, the most exact first."""
        if not measures or any(measure.function not in ("count", *_VALUE_OF_ONE_ROW) for measure in measures):
            return
        if keys and not any(measure.arg for measure in measures):
            return
        if distinct := [measure.arg for measure in measures if measure.distinct and measure.arg]:
            if len(distinct) == 1 < len(measures):  # as in `nunique() == len(df)`
                size = op.Measure(name="size", function="count", arg=distinct[0])
                counted, values = self._with_groups(rows, [*keys.values(), *distinct], [size])
                yield counted, call("!=", values[Column(name="size")], _ONE)
            return
        alone: dict[Expr, Expr] = {Column(name=measure.name): _value_alone(measure) for measure in measures}
        fails_alone = substitute(test, keys | alone)
        if all(measure.function in ("count", "sum") for measure in measures):
            passes_without_rows = fails(substitute(test, keys | dict.fromkeys(alone, _ZERO)))
            yield rows, call("and", passes_without_rows, fails_alone)
            # A limit such as "at most three are missing" blames every row that is counted.
            flagged = [
                call("!=", _value_alone(measure), _ZERO) for measure in measures if _counts_flags(measure)
            ]
            if len(flagged) == len(measures) == 1:
                yield rows, call("and", passes_without_rows, *flagged)
        elif all(measure.function != "avg" or _counts_flags(measure) for measure in measures):
            yield (
                rows,
                all_of([fails_alone, *(call("not", call("is_null", value)) for value in alone.values())]),
            )

    def _with_groups(
        self, rows: op.Plan, keys: Sequence[Expr], measures: Sequence[op.Measure]
    ) -> tuple[op.Plan, dict[Expr, Expr]]:
        """The rows with the measures of their groups, and the new column for each measure."""
        names: Mapping[str, str] = {measure.name: next(self._names) for measure in measures}
        renamed = tuple(measure.model_copy(update={"name": names[measure.name]}) for measure in measures)
        window = op.Window(input=rows, partition=tuple(keys), measures=renamed) if measures else rows
        return window, {Column(name=old): Column(name=new) for old, new in names.items()}


def _same_rows(plan: op.Plan) -> op.Plan:
    """The plan without its last steps that only add or change columns."""
    match plan:
        case op.Project() | op.Window():
            return _same_rows(plan.input)
        case op.Join(how="inner" | "left") if plan.on == TRUE and has_one_row(plan.right):
            return _same_rows(plan.left)
    return op.Scan(table=plan.table) if isinstance(plan, op.Scan) else plan


def _value_alone(measure: op.Measure) -> Expr:
    """The value of a measure over a single row."""
    if measure.arg is None:
        return _ONE
    if measure.function == "count":
        return call("case", call("is_null", measure.arg), _ZERO, _ONE)
    return call("coalesce", measure.arg, _ZERO) if measure.function == "sum" else measure.arg


def _counts_flags(measure: op.Measure) -> bool:
    value = measure.arg
    return (
        isinstance(value, Call)
        and value.function == "case"
        and not columns_of(*value.args[1::2], value.args[-1])
    )

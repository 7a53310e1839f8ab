"""Matches the operators of a finished plan with the tables that the script made and named.

`women[women.pay > 0]` and `men[men.pay > 0]` have one predicate, so a table is identified by its whole derivation:
its source, and each filter, grouping, merge and limit since. Pruning unused columns changes none of these.
"""

from __future__ import annotations

from collections.abc import Hashable, Sequence
from functools import cached_property
from typing import NamedTuple

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import has_one_row
from zkp_nb.formats.plan.expressions import Expr, columns_of
from zkp_nb.frontends.python.script import Location
from zkp_nb.frontends.relations.deferred import Base, Groups, RowSet, Top, Where
from zkp_nb.proving.planner.rewriting import column_names


class Origin(NamedTuple):
    """A place, and the name of a variable or column, or ""."""

    location: Location
    name: str = ""


class _Name(NamedTuple):
    """A variable, and the columns that it computes from groups. Several variables can share one grouping."""

    text: str
    figures: frozenset[str]


class ScriptTables:
    """The tables of one run. All are added before the first call of `origins_in`."""

    def __init__(self) -> None:
        self._locations: dict[RowSet, Location] = {}
        self._names: dict[RowSet, list[_Name]] = {}
        self._numbers: dict[Hashable, int] = {}
        self._derivations: dict[RowSet | op.Plan, int] = {}

    def add(self, rows: RowSet, location: Location) -> None:
        """Records the first line that made these rows."""
        for own in _with_grouping(rows):
            self._locations.setdefault(own, location)

    def add_name(self, rows: RowSet, name: str, columns: Sequence[Expr]) -> None:
        """Records a variable that has these rows."""
        base = rows.lineage[-1].step
        figures = (
            columns_of(*columns) - {key.name for key in base.keys} if isinstance(base, Groups) else set()
        )
        for own in _with_grouping(rows):
            self._names.setdefault(own, []).append(_Name(name, frozenset(figures)))

    def origins_in(self, plan: op.Plan) -> dict[op.Plan, Origin]:
        """The line and the name of each operator that gives a table of the script its rows."""
        computed = {*column_names(plan)}
        origins = {}
        for operator in op.operators_of(plan):
            number = self._derivation(operator)
            rows = self._by_derivation.get(number)
            if rows and number not in map(self._derivation, op.inputs_of(operator)):
                names = (
                    name.text
                    for name in self._names.get(rows, ())
                    if not name.figures or name.figures & computed
                )
                origins[operator] = Origin(self._locations[rows], next(names, ""))
        return origins

    @cached_property
    def _by_derivation(self) -> dict[int, RowSet]:
        tables: dict[int, RowSet] = {}
        for rows in self._locations:
            tables.setdefault(self._derivation(rows), rows)
        return tables

    @cached_property
    def _merges(self) -> set[tuple[str, Expr]]:
        """The joins that the script asked for. The others only add a looked-up value to each row."""
        bases = (rows.lineage[-1].step for rows in self._locations)
        plans = (base.plan for base in bases if isinstance(base, Base))
        return {(plan.how, plan.on) for plan in plans if isinstance(plan, op.Join)}

    def _derivation(self, table: RowSet | op.Plan) -> int:
        """A number that is equal for a set of rows and for the operators that were built from it."""
        if table not in self._derivations:
            step, inputs = self._last_step(table)
            numbers = [*map(self._derivation, inputs)]
            self._derivations[table] = (
                self._numbers.setdefault((step, *numbers), len(self._numbers)) if step else numbers[0]
            )
        return self._derivations[table]

    def _last_step(self, table: RowSet | op.Plan) -> tuple[Hashable, Sequence[RowSet | op.Plan]]:
        """What it does to the rows of which inputs; None if it keeps those of the first."""
        match step := table.step if isinstance(table, RowSet) else table:
            case Base():
                return None, [step.plan]
            case Where():
                return ("filter", step.predicate), [step.parent]
            case op.Filter():
                return ("filter", step.predicate), [step.input]
            case Groups():
                return ("groups", step.keys), [step.source]
            case op.Aggregate():
                return ("groups", step.keys), [step.input]
            case Top():
                return ("top", step.keys, step.limit, step.offset), [step.parent]
            case op.Sort() if step.limit or step.offset:
                return ("top", step.keys, step.limit, step.offset), [step.input]
            case op.Scan():
                return ("scan", step.table), []
            case op.Join() if self._is_merge(step):
                return ("join", step.how, step.on), op.inputs_of(step)
            case op.Union() | op.Regress():
                return step.op, op.inputs_of(step)
        return None, op.inputs_of(step)[:1]

    def _is_merge(self, join: op.Join) -> bool:
        return (join.how, join.on) in self._merges and not has_one_row(join.right)


def _with_grouping(rows: RowSet) -> list[RowSet]:
    """pandas drops the groups with a missing key, so a grouped table is a filter of its groups."""
    base = rows.lineage[-1]
    if not isinstance(base.step, Groups):
        return [rows]
    return [*dict.fromkeys([base, rows])] if base.step.keys else []

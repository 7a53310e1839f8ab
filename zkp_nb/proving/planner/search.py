"""Finds the strongest plan that a front end's result supports: all columns and the order, or as much as holds."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, field

from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.plan.expressions import Column, Expr, Opaque, Unsupported
from zkp_nb.formats.plan.lineage import find_opaque, lineage_of
from zkp_nb.formats.plan.operators import Named, Plan, Project, Sort, SortKey, names_of, tables_of
from zkp_nb.frontends.symbolic import Result
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.planner.fitting import Planned
from zkp_nb.proving.planner.rewriting import pruned
from zkp_nb.table import Table


@dataclass(frozen=True)
class Fit:
    """A plan whose result a table is.

    Attributes:
        unproven: the reason for each column that the plan does not prove.
    """

    planned: Planned
    unproven: Mapping[str, str] = field(default_factory=dict)


def result_of(plan: Plan, schemas: Mapping[str, Sequence[str]]) -> Result:
    """A whole plan in the form that front ends give."""
    columns = tuple(Named(name=name, expr=Column(name=name)) for name in names_of(plan, schemas))
    return Result(plan, columns)


class Search:
    """The search for a plan that fits one table, given one front-end result.

    Args:
        partial: columns may be left unproven.
        names: maps the columns of the frame, in its order, to those of the table, which may hide or reorder them.
        fitted: evaluates a candidate, and returns the plan to prove in its place. Raises as `Planned.fitted`.
            It may be asked for a candidate twice.
    """

    def __init__(
        self,
        result: Result,
        tables: Mapping[str, BoundTable],
        table: Table,
        *,
        partial: bool,
        names: Mapping[str, str] | None = None,
        fitted: Callable[[Planned, Table], Planned] = Planned.fitted,
    ) -> None:
        self._result, self._tables, self._table, self._partial = result, tables, table, partial
        self._names, self._fitted = names or {name: name for name in table.names}, fitted
        self._schemas = {name: each.data_names for name, each in tables.items()}

    def run(self) -> Fit:
        """The best fit.

        Raises:
            StatementError: there is none; the message says why.
        """
        names_of(self._result.plan, self._schemas)
        lineage = lineage_of(self._result.plan, self._schemas)
        if opaque := find_opaque(lineage.rows):
            raise Unsupported(opaque.reason)
        columns = {name: find_opaque(lineage.origins(expr)) or expr for name, expr in self._matched().items()}
        order = self._result.order
        order = order[
            : next((at for at, key in enumerate(order) if find_opaque(lineage.origins(key.expr))), len(order))
        ]
        try:
            return self._fit(columns, order)
        except StatementFalse as error:
            # Most often only the last key fails: the row position, which an unstable sort does not keep.
            if error.column is None and len(order) > 1:
                with suppress(StatementError):
                    return self._fit(columns, order[:-1])
        except StatementError:
            pass
        try:
            fit = self._fit(columns, ())
        except StatementError as error:
            if not self._partial:
                raise
            columns = self._without_misfits(columns, error)
            fit = self._fit(columns, ())
        for length in range(len(order), 0, -1):
            with suppress(StatementError):
                return self._fit(columns, order[:length])
        return fit

    def _matched(self) -> dict[str, Expr]:
        """The expression for each column of the table: by name, or else by position."""
        given = {column.name: column.expr for column in self._result.columns}
        if len(self._result.columns) == len(self._names) and given.keys() != self._names.keys():
            given = dict(zip(self._names, (column.expr for column in self._result.columns), strict=True))
        exprs = {committed: given.get(name) for name, committed in self._names.items()}
        missing = Opaque(reason="The code that was followed does not make it.")
        if len(given) == 1:  # The shape of a result that was not followed is a guess.
            missing = next((expr for expr in given.values() if isinstance(expr, Opaque)), missing)
        return {name: exprs.get(name) or missing for name in self._table.names}

    def _without_misfits(self, columns: Mapping[str, Expr], error: StatementError) -> dict[str, Expr]:
        """The columns, with `Opaque` for those that do not fit. Most errors name the column."""
        name = error.column
        if name is None or isinstance(columns.get(name, Opaque()), Opaque):
            return self._bisected(columns)
        rest = {**columns, name: Opaque(reason=_reason(error))}
        try:
            self._evaluated(rest, ())
        except StatementError as next_error:
            return self._without_misfits(rest, next_error)
        return rest

    def _bisected(self, columns: Mapping[str, Expr]) -> dict[str, Expr]:
        """As `_without_misfits`, by bisection."""
        kept: dict[str, Expr] = dict.fromkeys(columns, Opaque())
        known = [name for name, expr in columns.items() if not isinstance(expr, Opaque)]
        # Copied columns come first: they fit unless the rows are wrong, and then nothing does.
        copied = [name for name in known if isinstance(columns[name], Column)]
        waiting = [each for each in ([name for name in known if name not in copied], copied) if each]
        self._evaluated(kept, ())
        while waiting:
            names = waiting.pop()
            tried = kept | {name: columns[name] for name in names}
            try:
                self._evaluated(tried, ())
                kept = tried
            except StatementError as error:
                if len(names) > 1:
                    waiting += names[len(names) // 2 :], names[: len(names) // 2]
                else:
                    kept[names[0]] = Opaque(reason=_reason(error))
        return {name: kept[name] if name in known else expr for name, expr in columns.items()}

    def _fit(self, columns: Mapping[str, Expr], order: Sequence[SortKey]) -> Fit:
        unproven = {name: expr.reason for name, expr in columns.items() if isinstance(expr, Opaque)}
        if unproven and (not self._partial or len(unproven) == len(columns)):
            raise Unsupported(next(iter(unproven.values())))
        return Fit(self._evaluated(columns, order), unproven)

    def _evaluated(self, columns: Mapping[str, Expr], order: Sequence[SortKey]) -> Planned:
        plan = self._result.plan
        plan = Sort(input=plan, keys=tuple(order)) if order else plan
        named = (
            Named(name=name, expr=Opaque() if isinstance(it, Opaque) else it) for name, it in columns.items()
        )
        plan = pruned(Project(input=plan, columns=tuple(named)), columns, self._schemas)
        assert isinstance(plan, Project)
        match plan.input:
            case Sort(input=Sort() as inner, keys=keys, limit=None, offset=0) if inner.keys == keys:
                plan = Project(input=inner, columns=plan.columns)
        if plan.columns == result_of(plan.input, self._schemas).columns:
            plan = plan.input
        return self._fitted(
            Planned(plan, {name: self._tables[name] for name in tables_of(plan)}), self._table
        )


def _reason(error: StatementError) -> str:
    if isinstance(error, StatementFalse):
        return "The translation of its code gives other values, so some part of that code is not supported."
    return f"{error.what} {error.todo}".strip()

"""Expresses the inputs of several aggregates over the same rows, so that their groups can be compared."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Final, NamedTuple

from zkp_nb.formats.output_rules.checks import PREFIX
from zkp_nb.formats.output_rules.rows import lookup_keys
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import (
    NULL,
    TRUE,
    Column,
    Expr,
    all_of,
    call,
    columns_of,
    conjuncts,
    substitute,
)

_POSITION: Final = Column(name=f"{PREFIX}position")


class View(NamedTuple):
    """The rows of `base` on which all `terms` are true. Its expressions may read columns that `Views` adds."""

    base: op.Plan
    columns: Mapping[str, Expr]
    terms: tuple[Expr, ...] = ()

    def inline(self, expr: Expr) -> Expr:
        """An expression over the view's columns as one over the base."""
        return substitute(expr, {Column(name=name): self.columns[name] for name in columns_of(expr)})


class Views:
    """Turns filters into predicates, and lookups and windows into added columns, so that no row is dropped."""

    def __init__(self, schemas: op.Schemas) -> None:
        self._schemas = schemas
        self._numbers: dict[object, int] = {}
        self._steps: dict[op.Window | op.Join, set[str]] = {}

    def view_of(self, plan: op.Plan) -> View:
        """The view of a plan without conditions that `trace_rows` accepts."""
        match plan:
            case op.Scan(position=str(position)):
                view = self.view_of(op.Scan(table=plan.table))
                return view._replace(columns={**view.columns, position: _POSITION})
            case op.Filter():
                view = self.view_of(plan.input)
                return view._replace(terms=(*view.terms, *map(view.inline, conjuncts(plan.predicate))))
            case op.Project():
                view = self.view_of(plan.input)
                return view._replace(
                    columns={column.name: view.inline(column.expr) for column in plan.columns}
                )
            case op.Sort(limit=None, offset=0):
                return self.view_of(plan.input)
            case op.Window():
                view = self.view_of(plan.input)
                sizes = {size.name: self.add_measure(view, plan.partition, size) for size in plan.measures}
                return view._replace(columns={**view.columns, **sizes})
            case op.Join() if joined := self._join_view(plan):
                return joined
        return View(plan, {name: Column(name=name) for name in op.names_of(plan, self._schemas)})

    def add_measure(self, view: View, keys: Sequence[Expr], measure: op.Measure) -> Column:
        """The column that gives each row of a view a measure of its group."""
        partition, own = tuple(map(view.inline, keys)), op.map_expressions(measure, view.inline)
        value = call("case", all_of(view.terms), own.arg or TRUE, NULL) if view.terms else own.arg or TRUE
        if measure.function in ("row_number", "dense_rank"):
            partition += (value,)
        else:
            own = own.model_copy(update={"arg": value})
        name = self._name_for(view.base, partition, own.model_copy(update={"name": ""}))
        own = own.model_copy(update={"name": name})
        self._steps[op.Window(input=view.base, partition=partition, measures=(own,))] = {name}
        return Column(name=name)

    def rows_for(self, base: op.Plan, exprs: Sequence[Expr]) -> op.Plan:
        """All rows of a base, with the added columns that the expressions read."""
        read, steps = columns_of(*exprs), list[op.Plan]()
        for candidate, names in reversed(self._steps.items()):
            if names & read:
                steps.append(candidate)
                read |= columns_of(*op.expressions_of(candidate))
        rows = base.model_copy(update={"position": _POSITION.name}) if _POSITION.name in read else base
        for step in reversed(steps):
            if (
                isinstance(step, op.Window)
                and isinstance(rows, op.Window)
                and step.partition == rows.partition
                and columns_of(*op.expressions_of(step)).isdisjoint(measure.name for measure in rows.measures)
            ):  # One sort serves both.
                rows = rows.model_copy(update={"measures": rows.measures + step.measures})
            else:
                rows = op.with_inputs(step, [rows, *op.inputs_of(step)[1:]])
        return rows

    def _name_for(self, *definition: object) -> str:
        return f"{PREFIX}column {self._numbers.setdefault(definition, len(self._numbers))}"

    def _join_view(self, join: op.Join) -> View | None:
        """None if a row could have several partners. The rule checks that for inner and left joins."""
        view, right, names = self.view_of(join.left), join.right, op.names_of(join.right, self._schemas)
        if join.how in ("semi", "anti"):
            keys = columns_of(*lookup_keys(join.on, {*names}))
            if not keys or columns_of(join.on).intersection(names) != keys:
                return None
            names = tuple(sorted(keys))
            right = op.Aggregate(
                input=right, keys=tuple(op.Named(name=name, expr=Column(name=name)) for name in names)
            )
        operands = (view.columns.get(name) for name in sorted(columns_of(join.on)))
        matched = self._name_for(view.base, right, join.on, *operands)
        renamed = {name: Column(name=f"{matched} {name}") for name in names}
        columns = (
            op.Named(name=matched, expr=TRUE),
            *(op.Named(name=column.name, expr=Column(name=name)) for name, column in renamed.items()),
        )
        view = view._replace(columns={**view.columns, **renamed})
        step = op.Join(
            how="left",
            left=view.base,
            right=op.Project(input=right, columns=columns),
            on=view.inline(join.on),
        )
        self._steps[step] = {column.name for column in columns}
        if join.how == "left":
            return view
        is_alone = call("is_null", Column(name=matched))
        return view._replace(terms=(*view.terms, is_alone if join.how == "anti" else call("not", is_alone)))

"""Rewrites a plan so that each of its rows tells which rows of the sources it came from."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import cache
from itertools import count
from typing import Final, NamedTuple, TypeAlias

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import NULL, Column, Expr, Unsupported, columns_of

Cells: TypeAlias = frozenset[tuple[str, str]]
"""Cells of source rows: each is the column that holds the row's position, and a column of that source."""

_MAX_POSITIONS: Final = 64


class Positioned(NamedTuple):
    """A plan with further columns that hold positions in sources. The rows of an aggregate have none.

    Attributes:
        sources: the source that each further column is about.
        cells: for each original column, the cells that its value is computed from.
        chosen_by: the cells that the last filter or join tested.
    """

    plan: op.Plan
    sources: Mapping[str, str]
    cells: Mapping[str, Cells]
    chosen_by: Cells = frozenset()

    def cells_in(self, *exprs: Expr) -> Cells:
        """The cells that expressions over its columns read."""
        return frozenset(cell for name in columns_of(*exprs) for cell in self.cells.get(name, ()))


class Positioning:
    """Adds positions to plans over some sources."""

    def __init__(self, schemas: op.Schemas) -> None:
        self._schemas = schemas
        self._names = (f"\0position {number}" for number in count())
        self.rewrite = cache(self._rewrite)

    def _rewrite(self, plan: op.Plan) -> Positioned:
        match plan:
            case op.Scan():
                return self._scan(plan)
            case op.Aggregate() | op.Regress():
                return Positioned(plan, {}, dict.fromkeys(op.names_of(plan, self._schemas), frozenset()))
            case op.Join():
                return self._join(plan)
            case op.Union():
                return self._union([*map(self.rewrite, plan.inputs)])
        source = self.rewrite(plan.input)
        result = source._replace(plan=op.with_inputs(plan, [source.plan]))
        added: dict[str, Cells] = {}
        match plan:
            case op.Project():
                columns = {column.name: column.expr for column in plan.columns}
                cells = {name: source.cells_in(expr) for name, expr in columns.items()}
                return source._replace(
                    plan=project(source.plan, columns | copies(source.sources)), cells=cells
                )
            case op.Filter():
                return result._replace(chosen_by=source.cells_in(plan.predicate) or source.chosen_by)
            case op.Window():
                added = {
                    measure.name: source.cells_in(*plan.partition, *measure.exprs)
                    for measure in plan.measures
                }
                # An aggregate over the whole table says nothing about the row that it stands in.
                added |= {measure.name: frozenset() for measure in whole_table_measures(plan)}
            case op.Predict():
                added = {output.name: source.cells_in(*plan.features) for output in plan.outputs}
        return result._replace(cells={**source.cells, **added})

    def _scan(self, plan: op.Scan) -> Positioned:
        position = next(self._names)
        cells = {name: frozenset({(position, name)}) for name in self._schemas[plan.table]}
        if plan.position is None:
            return Positioned(op.Scan(table=plan.table, position=position), {position: plan.table}, cells)
        cells[plan.position] = frozenset()
        numbered = project(plan, copies(cells) | {position: Column(name=plan.position)})
        return Positioned(numbered, {position: plan.table}, cells)

    def _join(self, plan: op.Join) -> Positioned:
        left = self.rewrite(plan.left)
        left_keys = left.cells_in(plan.on)
        if plan.how in ("semi", "anti"):
            return left._replace(plan=op.with_inputs(plan, [left.plan, plan.right]), chosen_by=left_keys)
        right = self.rewrite(plan.right)
        if left.sources.keys() & right.sources.keys():
            right = self._renamed(right)
        if len(left.sources) + len(right.sources) > _MAX_POSITIONS:
            raise Unsupported("The rows come from too many tables.")
        # A value that was looked up may be wrong, or missing, because of its key.
        looked_up = {name: cells | left_keys for name, cells in right.cells.items()}
        return Positioned(
            op.with_inputs(plan, [left.plan, right.plan]),
            {**left.sources, **right.sources},
            {**left.cells, **looked_up},
            left_keys | right.cells_in(plan.on) or left.chosen_by,
        )

    def _renamed(self, side: Positioned) -> Positioned:
        """With new names for its positions, since both sides of a join read the same source."""
        names = {old: next(self._names) for old in side.sources}
        return Positioned(
            project(side.plan, copies(side.cells) | {new: Column(name=old) for old, new in names.items()}),
            {names[old]: source for old, source in side.sources.items()},
            {
                name: frozenset((names[position], column) for position, column in cells)
                for name, cells in side.cells.items()
            },
        )

    def _union(self, parts: Sequence[Positioned]) -> Positioned:
        sources = {position: source for part in parts for position, source in part.sources.items()}
        absent: dict[str, Expr] = dict.fromkeys(sources, NULL)
        inputs = tuple(
            project(part.plan, copies(part.cells) | absent | copies(part.sources)) for part in parts
        )
        stacked = zip(*(part.cells.values() for part in parts), strict=True)
        cells = [frozenset(cell for own in column for cell in own) for column in stacked]
        return Positioned(op.Union(inputs=inputs), sources, dict(zip(parts[0].cells, cells, strict=True)))


def whole_table_measures(window: op.Window) -> list[op.Measure]:
    """Those that have the same value in every row."""
    return (
        [] if columns_of(*window.partition) else [measure for measure in window.measures if not measure.order]
    )


def copies(names: Mapping[str, object]) -> dict[str, Expr]:
    """The columns with these names, unchanged."""
    return {name: Column(name=name) for name in names}


def project(plan: op.Plan, columns: Mapping[str, Expr]) -> op.Project:
    """A projection to these columns."""
    return op.Project(
        input=plan, columns=tuple(op.Named(name=name, expr=expr) for name, expr in columns.items())
    )

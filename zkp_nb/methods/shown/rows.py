"""Decides whether an output shows rows of the data, as opposed to aggregates.

The plan is followed from its scans upwards. A column holds *cells* until a statistic such as a mean combines
several rows. So `df.head()`, `df.loc[df.pay.idxmax(), "name"]` and `df.groupby("name").pay.sum()` hold cells, and
`df.groupby("sex").pay.median()` does not. This guards against publishing rows by accident. Only an output rule
proves that no group is small.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Final

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import without_checks
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Literal, columns_of

_FEW_ROWS: Final = 100
"""A statistic of the first or the top rows of a table counts as cells, unless it covers more than this many."""


@dataclass(frozen=True)
class _Relation:
    """What is known of the result of an operator.

    Attributes:
        has_rows: it has a row for each of some source rows.
        is_picked: those are few, and were chosen by their position or for being extreme.
        cells: the columns that hold values of single source rows.
        places: the columns that number source rows.
        extremes: the columns that hold the least or greatest value of all source rows.
        picked: the columns that have values only in picked rows.
    """

    has_rows: bool = False
    is_picked: bool = False
    cells: frozenset[str] = frozenset()
    places: frozenset[str] = frozenset()
    extremes: frozenset[str] = frozenset()
    picked: frozenset[str] = frozenset()

    def picks(self, expr: Expr) -> bool:
        """Whether an expression singles out a few rows."""
        match without_checks(expr):
            case Column(name=name):
                return name in self.picked
            case Call(function="not" | "!="):
                return False
            case Call(function=">" | ">=", args=(_, Literal())):
                return False
            case Call(function="<" | "<=", args=(_, Literal(type="number", value=bound))) if (
                float(bound) > _FEW_ROWS
            ):
                return False
            case Call(function="=" | "not_distinct" | "in") as test if _reads([test], self.extremes):
                return True
            case Call(function="=" | "not_distinct" | "in" | "<" | "<=" | ">" | ">=") as test:
                return _reads([test], self.places)
            case Call(args=args):
                return any(map(self.picks, args))
        return False


def shows_rows(plan: op.Project, schemas: op.Schemas, identifies: Callable[[op.Aggregate], bool]) -> bool:
    """Whether the result has a row for each of some source rows, or the value of a single one.

    Args:
        identifies: whether the keys of a group-by tell most rows apart, as names do.
    """

    def step(operator: op.Plan, inputs: list[_Relation]) -> _Relation:
        match operator:
            case op.Scan():
                places = frozenset([operator.position] if operator.position else [])
                return _Relation(has_rows=True, cells=places.union(schemas[operator.table]), places=places)
            case op.Filter():
                return _pick(inputs[0], inputs[0].picks(operator.predicate))
            case op.Sort():
                return _pick(inputs[0], operator.limit is not None and operator.limit <= _FEW_ROWS)
            case op.Project():
                return _project(inputs[0], operator.columns)
            case op.Aggregate():
                return _aggregate(operator, inputs[0], identifies)
            case op.Window():
                return _window(operator, inputs[0])
            case op.Join():
                joined = _combine(inputs)
                kept = inputs[0] if operator.how in ("semi", "anti") else joined
                is_by_value = operator.how != "anti" and _reads([operator.on], joined.extremes)
                return _pick(kept, is_by_value)
            case op.Union():
                names = op.names_of(operator, schemas)
                parts = zip(inputs, operator.inputs, strict=True)
                return _combine(
                    [_rename(part, op.names_of(source, schemas), names) for part, source in parts]
                )
            case op.Predict():
                return replace(
                    inputs[0], cells=inputs[0].cells.union(output.name for output in operator.outputs)
                )
        return _Relation()

    result: _Relation = op.fold(plan, step)[plan]
    return result.has_rows or bool(result.cells)


def _reads(exprs: Iterable[Expr], names: frozenset[str]) -> bool:
    return bool(names) and not names.isdisjoint(columns_of(*map(without_checks, exprs)))


def _pick(relation: _Relation, picks: bool) -> _Relation:
    return replace(relation, is_picked=True) if picks and relation.has_rows else relation


def _project(relation: _Relation, columns: Sequence[op.Named]) -> _Relation:
    def readers(names: frozenset[str]) -> frozenset[str]:
        return frozenset(column.name for column in columns if _reads([column.expr], names))

    copies = [column for column in columns if isinstance(without_checks(column.expr), Column)]
    return replace(
        relation,
        cells=readers(relation.cells),
        places=readers(relation.places) - readers(relation.cells - relation.places),
        extremes=frozenset(column.name for column in copies if _reads([column.expr], relation.extremes)),
        picked=frozenset(
            column.name for column in columns if relation.has_rows and relation.picks(column.expr)
        ),
    )


def _rename(relation: _Relation, old: Sequence[str], new: Sequence[str]) -> _Relation:
    return _project(
        relation, [op.Named(name=name, expr=Column(name=own)) for own, name in zip(old, new, strict=True)]
    )


def _combine(parts: Sequence[_Relation]) -> _Relation:
    none = frozenset[str]()
    return _Relation(
        has_rows=any(part.has_rows for part in parts),
        is_picked=any(part.is_picked for part in parts),
        cells=none.union(*(part.cells for part in parts)),
        places=none.union(*(part.places for part in parts)),
        extremes=none.union(*(part.extremes for part in parts)),
        picked=none.union(*(part.picked for part in parts)),
    )


def _passes_cell(measure: op.Measure, relation: _Relation) -> bool:
    if measure.function == "count" or measure.arg is None or not _reads([measure.arg], relation.cells):
        return False
    takes_one = measure.function in ("first", "last", "lag")
    return takes_one or relation.is_picked or not relation.has_rows or relation.picks(measure.arg)


def _extremes(measures: Sequence[op.Measure], relation: _Relation) -> frozenset[str]:
    return frozenset(
        measure.name for measure in measures if relation.has_rows and measure.function in ("min", "max")
    )


def _aggregate(
    operator: op.Aggregate, relation: _Relation, identifies: Callable[[op.Aggregate], bool]
) -> _Relation:
    keys = [key.expr for key in operator.keys]
    if relation.has_rows and _reads(keys, relation.cells) and (relation.is_picked or identifies(operator)):
        names = frozenset(column.name for column in (*operator.keys, *operator.measures))
        return _Relation(has_rows=True, is_picked=relation.is_picked, cells=names)
    cells = frozenset(measure.name for measure in operator.measures if _passes_cell(measure, relation))
    if not relation.has_rows:
        cells |= _project(relation, operator.keys).cells
    return _Relation(cells=cells, extremes=_extremes(() if keys else operator.measures, relation))


def _window(operator: op.Window, relation: _Relation) -> _Relation:
    measures = operator.measures
    if not relation.has_rows:
        passed = [measure.name for measure in measures if _passes_cell(measure, relation)]
        return replace(relation, cells=relation.cells.union(passed))
    if operator.partition:
        return replace(relation, cells=relation.cells.union(measure.name for measure in measures))
    ranks = [measure.name for measure in measures if measure.function in ("row_number", "rank", "dense_rank")]
    return replace(
        relation,
        cells=relation.cells.union(measure.name for measure in measures),
        places=relation.places.union(ranks),
        extremes=relation.extremes | _extremes(measures, relation),
    )

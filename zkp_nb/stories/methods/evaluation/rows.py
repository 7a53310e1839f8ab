"""Decides whether an output shows rows of the data, as opposed to aggregates.

The plan is followed from its scans upwards. A column holds *cells* until a statistic such as a mean combines
several rows. So `df.head()`, `df.loc[df.pay.idxmax(), "name"]` and `df.groupby("name").pay.sum()` hold cells, and
`df.groupby("sex").pay.median()` does not. This guards against publishing rows by accident. Only an output rule
proves that no group is small.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Final

from zkp_nb.circuits.plans.shared.steps import separate
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import without_checks
from zkp_nb.formats.plan.expressions import (
    NULL,
    Call,
    Column,
    Expr,
    Literal,
    columns_of,
    distinct_nodes,
    substitute,
)
from zkp_nb.formats.plan.functions import FUNCTIONS, UNKNOWN
from zkp_nb.stories.methods.evaluation.identifiers import Identifiers, NoIdentifiers

_MAX_DISTINCT_KEYS: Final = 3
"""The distinct combinations of more columns are rows of the data."""

_FEW_ROWS: Final = 10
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
        names: the columns that hold identifying strings, of which even the least or greatest is a cell.
        numbering: the windows that number the rows of each group, by the name of that number.
        frequencies: the columns that count the rows of each group, by which a mode is chosen.
        keys: if it has only the first row of each of a few groups, as `unique` gives, the keys of those.
        common_tests: comparisons with one of `extremes` that many rows pass, such as `outcome == outcome.max()`.
    """

    has_rows: bool = False
    is_picked: bool = False
    cells: frozenset[str] = frozenset()
    places: frozenset[str] = frozenset()
    extremes: frozenset[str] = frozenset()
    picked: frozenset[str] = frozenset()
    names: frozenset[str] = frozenset()
    numbering: Mapping[str, op.Window] = field(default_factory=dict)
    frequencies: frozenset[str] = frozenset()
    keys: tuple[Expr, ...] = ()
    common_tests: frozenset[Expr] = frozenset()

    def holds_cells(self, expr: Expr) -> bool:
        """Whether an expression reads cells other than through `keys`."""
        return _reads([substitute(expr, dict.fromkeys(self.keys, NULL))], self.cells)

    def holds_names(self, expr: Expr) -> bool:
        """Whether an expression is one of `names`, or a string that is made from one."""
        match without_checks(expr):
            case Column(name=name):
                return name in self.names
            case Call(function=function, args=args) if (
                function in ("case", "coalesce") or FUNCTIONS.get(function, UNKNOWN).result == "text"
            ):
                return any(map(self.holds_names, args))
        return False

    def compares_with_extreme(self, expr: Expr) -> bool:
        """Whether an expression is a test that the least or the greatest value passes."""
        is_test = isinstance(expr, Call) and expr.function in ("=", "not_distinct", "in", "<=", ">=")
        return is_test and _reads([expr], self.extremes)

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
            case test if self.compares_with_extreme(test):
                return test not in self.common_tests
            case Call(function="=" | "in", args=(Column(name=name), *_)) if name in self.names:
                return True
            case Call(function="=" | "not_distinct" | "in" | "<" | "<=" | ">" | ">=") as test:
                return _reads([test], self.places) and not _reads([test], self.cells - self.places)
            case Call(function="case", args=(*_, otherwise)) if self.holds_cells(otherwise):
                return False  # It only corrects a few values.
            case Call(args=args):
                return any(map(self.picks, args))
        return False


def distinct_rows(rows: op.Project) -> op.Project:
    """The plan without its repeated rows."""
    columns = tuple(op.Named(name=column.name, expr=Column(name=column.name)) for column in rows.columns)
    return op.Project(input=op.Aggregate(input=rows, keys=columns), columns=columns)


def always_shows_rows(plan: op.Project, identifiers: Identifiers) -> bool:
    """Whether it shows rows even if no column tells people apart, and whichever of its tables is about people."""
    _, member = separate(plan, identifiers.schemas)  # Its conditions may read further tables.
    tables = {*op.tables_of(member.plan)}
    return all(shows_rows(plan, NoIdentifiers(identifiers), tables - {table}) for table in tables)


def shows_rows(plan: op.Project, identifiers: Identifiers, lookups: Container[str] = ()) -> bool:
    """Whether the result has a row for each of some source rows, or the value of a single one.

    Args:
        lookups: the tables whose rows do not count.
    """
    schemas = identifiers.schemas

    def step(operator: op.Plan, inputs: list[_Relation]) -> _Relation:
        if isinstance(operator, op.Project | op.Aggregate | op.Window):
            inputs = [_with_common_tests(inputs[0], operator, identifiers)]
        elif isinstance(operator, op.Filter):  # It counts the rows that pass all its tests together.
            inputs = [replace(inputs[0], common_tests=frozenset())]
        match operator:
            case op.Scan() if operator.table not in lookups:
                places = frozenset([operator.position] if operator.position else [])
                cells = places.union(schemas[operator.table])
                return _Relation(
                    has_rows=True, cells=cells, places=places, names=identifiers.names[operator.table]
                )
            case op.Filter():
                return _filter(inputs[0], operator, identifiers)
            case op.Sort():
                return _pick(inputs[0], operator.limit is not None and operator.limit <= _FEW_ROWS)
            case op.Project():
                return _project(inputs[0], operator.columns)
            case op.Aggregate():
                return _aggregate(operator, inputs[0], identifiers)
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
    return (result.has_rows and not result.keys) or bool(result.cells)


def _reads(exprs: Iterable[Expr], names: frozenset[str]) -> bool:
    return bool(names) and not names.isdisjoint(columns_of(*map(without_checks, exprs)))


def _with_common_tests(
    relation: _Relation, operator: op.Project | op.Aggregate | op.Window, identifiers: Identifiers
) -> _Relation:
    """The input of an operator, with those of its comparisons that have the form of a pick and keep many rows."""
    if not (relation.has_rows and relation.extremes):
        return relation
    nodes = distinct_nodes([without_checks(expr) for expr in op.expressions_of(operator)])
    common = set()
    for test in nodes:
        if isinstance(test, Call) and relation.compares_with_extreme(test):
            rows = op.Filter(input=operator.input, predicate=test)
            if identifiers.count_rows(rows) > _FEW_ROWS:
                common.add(test)
    return replace(relation, common_tests=frozenset(common))


def _pick(relation: _Relation, picks: bool) -> _Relation:
    return replace(relation, is_picked=True) if picks and relation.has_rows else relation


def _filter(relation: _Relation, operator: op.Filter, identifiers: Identifiers) -> _Relation:
    match operator.predicate:
        case Call(function="=", args=(Column(name=name), Literal(value="1"))) if name in relation.numbering:
            window = relation.numbering[name]
            keys = tuple(
                op.Named(name=f"key {place}", expr=expr) for place, expr in enumerate(window.partition)
            )
            if len(keys) > _MAX_DISTINCT_KEYS or relation.is_picked:
                return relation
            if not identifiers.identifies(op.Aggregate(input=window.input, keys=keys)):
                return replace(relation, keys=(*window.partition, *_group_statistics(window, relation)))
    # `year == year.max()` has the form of a pick, and keeps many rows.
    may_pick = relation.has_rows and relation.picks(operator.predicate)
    return _pick(relation, may_pick and identifiers.count_rows(operator) <= _FEW_ROWS)


def _group_statistics(window: op.Window, relation: _Relation) -> Iterator[Column]:
    """Yields the columns with a statistic of the window's groups, or of larger ones."""
    for operator in op.operators_of(window):
        if isinstance(operator, op.Window) and {*operator.partition} <= {*window.partition}:
            for measure in operator.measures:
                if not (measure.order or _passes_cell(measure, relation)):
                    yield Column(name=measure.name)


def _project(relation: _Relation, columns: Sequence[op.Named]) -> _Relation:
    def readers(names: frozenset[str]) -> frozenset[str]:
        return frozenset(column.name for column in columns if _reads([column.expr], names))

    copies = [column for column in columns if isinstance(without_checks(column.expr), Column)]
    return replace(
        relation,
        cells=frozenset(column.name for column in columns if relation.holds_cells(column.expr)),
        names=frozenset(column.name for column in columns if relation.holds_names(column.expr)),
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
    are_distinct = all(part.keys for part in parts if part.has_rows)
    return _Relation(
        keys=tuple(key for part in parts for key in part.keys) if are_distinct else (),
        frequencies=none.union(*(part.frequencies for part in parts)),
        names=none.union(*(part.names for part in parts)),
        numbering={name: window for part in parts for name, window in part.numbering.items()},
        has_rows=any(part.has_rows for part in parts),
        is_picked=any(part.is_picked for part in parts),
        cells=none.union(*(part.cells for part in parts)),
        places=none.union(*(part.places for part in parts)),
        extremes=none.union(*(part.extremes for part in parts)),
        picked=none.union(*(part.picked for part in parts)),
    )


def _passes_cell(measure: op.Measure, relation: _Relation) -> bool:
    if measure.function == "count" or measure.arg is None or not relation.holds_cells(measure.arg):
        return False
    if relation.holds_names(measure.arg):
        return True
    is_mode = _reads([key.expr for key in measure.order[:1]], relation.frequencies)
    takes_one = measure.function in ("first", "last", "lag") and not is_mode
    return takes_one or relation.is_picked or not relation.has_rows or relation.picks(measure.arg)


def _extremes(measures: Sequence[op.Measure], relation: _Relation) -> frozenset[str]:
    return frozenset(
        measure.name
        for measure in measures
        if relation.has_rows
        and measure.function in ("min", "max")
        and not _reads(measure.exprs, relation.frequencies)
    )


def _aggregate(operator: op.Aggregate, relation: _Relation, identifiers: Identifiers) -> _Relation:
    keys = [key.expr for key in operator.keys]
    if (
        relation.has_rows
        and any(map(relation.holds_cells, keys))
        and (relation.is_picked or identifiers.identifies(operator))
    ):
        names = frozenset(key.name for key in operator.keys).union(
            measure.name for measure in operator.measures
        )
        return _Relation(has_rows=True, is_picked=relation.is_picked, cells=names)
    cells = frozenset(measure.name for measure in operator.measures if _passes_cell(measure, relation))
    if not relation.has_rows:
        cells |= _project(relation, operator.keys).cells
    return _Relation(cells=cells, extremes=_extremes(() if keys else operator.measures, relation))


def _window(operator: op.Window, relation: _Relation) -> _Relation:
    measures = operator.measures
    ranks = [measure.name for measure in measures if measure.function in ("row_number", "rank", "dense_rank")]
    if relation.has_rows and not operator.partition:
        extremes = relation.extremes | _extremes(measures, relation)
        relation = replace(relation, places=relation.places.union(ranks), extremes=extremes)
    if relation.keys:
        passed = [measure.name for measure in measures if measure.arg and relation.holds_cells(measure.arg)]
        return replace(relation, cells=relation.cells.union(passed))
    if not relation.has_rows:
        passed = [measure.name for measure in measures if _passes_cell(measure, relation)]
        return replace(relation, cells=relation.cells.union(passed))
    if operator.partition:
        numbering = {measure.name: operator for measure in measures if measure.function == "row_number"}
        cells = relation.cells.union(measure.name for measure in measures)
        counts = [measure.name for measure in measures if measure.function == "count" and not measure.order]
        return replace(
            relation,
            cells=cells,
            numbering={**relation.numbering, **numbering},
            frequencies=relation.frequencies.union(counts),
        )
    passed = [measure.name for measure in measures if measure.order or _passes_cell(measure, relation)]
    return replace(relation, cells=relation.cells.union(ranks, passed))

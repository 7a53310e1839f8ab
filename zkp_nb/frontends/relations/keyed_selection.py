"""Rows that an iteration selects by `key == parameter`. They are a group, so no join with the iterations is needed."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from functools import partial
from typing import NamedTuple

from zkp_nb.formats.plan.expressions import (
    NULL,
    TRUE,
    Call,
    Column,
    Expr,
    all_of,
    call,
    columns_of,
    conjuncts,
    substitute,
)
from zkp_nb.formats.plan.operators import Measure, map_expressions
from zkp_nb.frontends.relations import deferred
from zkp_nb.frontends.relations.deferred import Groups, RowSet, Top, Where, define, stem_of
from zkp_nb.frontends.relations.dependent_join import is_within_limit
from zkp_nb.frontends.relations.parameters import parameters_in
from zkp_nb.frontends.relations.rows import FALSE, Rows, shared
from zkp_nb.frontends.symbolic import literal


class NotKeyed(Exception):
    """The rows or an expression depend on the iteration in another way."""


class _Equality(NamedTuple):
    """A term of the filter of `rows`, which compares a `key` of theirs with a function of the parameters."""

    rows: RowSet
    term: Call
    key: Expr
    wanted: Expr


class KeyedSelection:
    """Computes over `base`, each of whose rows stands in the iteration that has its keys. Filters become masks.

    Args:
        values: of the parameters, over the outer rows.
        base: rows without parameters, from which `rows` are selected.

    Raises:
        NotKeyed: here and in every method.
    """

    def __init__(self, outer: Rows, values: Mapping[str, Expr], rows: RowSet, base: RowSet) -> None:
        self._outer, self._values, self._rows, self._base = outer, values, rows, Rows(base)
        self._steps = rows.lineage[: rows.lineage.index(base)]
        # Of several equalities with one value, the first filter has the key, and the others are masks.
        self._equalities = [*{equality.wanted: equality for equality in self._find_equalities()}.values()]
        if not self._equalities:
            raise NotKeyed
        self._keys = [equality.key for equality in self._equalities]
        parameters = {Column(name=name): value for name, value in values.items()}
        self._wanted = [substitute(equality.wanted, parameters) for equality in self._equalities]
        self._masks: dict[RowSet, Expr] = {base: TRUE}
        self._moved = {(it.wanted, step): it.key for it in self._equalities for step in (base, *self._steps)}

    def _find_equalities(self) -> Iterator[_Equality]:
        for rows in self._steps:
            for term in conjuncts(rows.step.predicate) if isinstance(rows.step, Where) else ():
                if isinstance(term, Call) and term.function in ("=", "not_distinct"):
                    for key, wanted in (term.args, term.args[::-1]):
                        if set() < columns_of(wanted) <= self._values.keys() and self._is_key(key):
                            yield _Equality(rows, term, key, wanted)

    def _is_key(self, expr: Expr) -> bool:
        windows = (it for it in deferred.row_wise_definitions([expr]) if isinstance(it, deferred.Windowed))
        is_over_base = all(window.rows not in self._steps for window in windows)
        return is_over_base and bool(columns_of(expr)) and not parameters_in(self._values, [expr])

    @property
    def is_outer_group(self) -> bool:
        """Whether the outer rows come from a group-by of the base by these very keys."""
        step = self._outer.members.lineage[-1].step
        if not isinstance(step, Groups) or step.source is not self._base.members:
            return False
        return {(key.expr, Column(name=key.name)) for key in step.keys} == {
            *zip(self._keys, self._wanted, strict=True)
        }

    def scalar(
        self, stem: str, measure: Measure, reader: Rows | None = None, wanted: Sequence[Expr] = ()
    ) -> Expr:
        """A measure of the selected rows, over the outer rows or over others that want the given keys."""
        measure, wanted = self._conditional_measure(measure), wanted or self._wanted
        if reader is None and self.is_outer_group:
            return define(stem, deferred.Measured(self._outer.members.lineage[-1], measure))
        if (reader or self._outer).is_within(self._base) and [*wanted] == self._keys:
            return define(stem, deferred.Windowed(self._base.members, tuple(self._keys), measure))
        groups = self._base.group(self._keys)
        value = groups.lookup(
            define(stem, deferred.Measured(groups.members, measure)), groups.key, wanted, nulls_match=True
        )
        return call("coalesce", value, literal(0)) if measure.function == "count" else value

    def lookup(self, definition: deferred.LookedUp) -> Expr:
        """A lookup into the selected rows, whose `ours` are over the outer rows already."""
        value, *theirs = (self._move(expr, self._rows) for expr in (definition.value, *definition.theirs))
        present = map(not_null, theirs if definition.equality == "=" else ())
        rows = self._base.filter(all_of([*self._terms(), *present]))
        return rows.lookup(value, [*theirs, *self._keys], [*definition.ours, *self._wanted], nulls_match=True)

    def _terms(self) -> list[Expr]:
        """What a row with the wanted keys must meet. Under `=`, an iteration with a null key selects nothing."""
        known = self._outer_filters()
        pairs = zip(self._equalities, self._wanted, strict=True)
        nullable = (
            it.key for it, wanted in pairs if it.term.function == "=" and not_null(wanted) not in known
        )
        return [*map(not_null, nullable), *conjuncts(self._mask(self._rows))]

    def _outer_filters(self) -> list[Expr]:
        steps = (rows.step for rows in self._outer.members.lineage[:-1])
        return [
            term
            for step in steps
            for term in (conjuncts(step.predicate) if isinstance(step, Where) else [NULL])
        ]

    def _conditional_measure(self, original: Measure) -> Measure:
        measure: Measure = map_expressions(original, partial(self._move, rows=self._rows))
        if (mask := all_of(self._terms())) == TRUE:
            return measure
        if isinstance(measure.arg, Call) and measure.arg.function == "pair":
            arg = call("pair", *(call("case", mask, side, NULL) for side in measure.arg.args))
        else:
            arg = call("case", mask, measure.arg or literal(1), NULL)
        return measure.model_copy(update={"arg": arg})

    def _mask(self, rows: RowSet) -> Expr:
        """Whether a row of the base is among some selected rows of its iteration."""
        if rows not in self._masks:
            step = rows.step
            assert isinstance(step, Where | Top)
            if isinstance(step, Where):
                used = [equality.term for equality in self._equalities]
                terms = [
                    self._move(term, step.parent) for term in conjuncts(step.predicate) if term not in used
                ]
            else:
                number = Measure(name="", function="row_number", order=step.keys)
                place = self._window("row_number", deferred.Windowed(step.parent, (), number))
                terms = [is_within_limit(place, step.limit, step.offset)]
            self._masks[rows] = shared(all_of([*conjuncts(self._mask(step.parent)), *terms]), "is_selected")
        return self._masks[rows]

    def _has_keys(self, rows: RowSet) -> bool:
        return all(equality.rows in rows.lineage for equality in self._equalities)

    def _window(self, stem: str, window: deferred.Windowed) -> Expr:
        if window.rows not in self._steps or not self._has_keys(window.rows):
            raise NotKeyed
        move, mask = partial(self._move, rows=window.rows), self._mask(window.rows)
        partition = (*self._keys, *([] if mask == TRUE else [mask]), *map(move, window.partition))
        return define(
            stem, deferred.Windowed(self._base.members, partition, map_expressions(window.measure, move))
        )

    def _move(self, expr: Expr, rows: RowSet) -> Expr:
        """An expression over some selected rows, as one over the base."""
        if (expr, rows) not in self._moved:
            moved = expr
            if isinstance(expr, Column):
                moved = self._move_column(expr, rows)
            elif isinstance(expr, Call):
                args = [self._move(arg, rows) for arg in expr.args]
                if expr.function == "checked":
                    args[0] = self._where_evaluated(args[0], rows)
                moved = call(expr.function, *args)
            self._moved[expr, rows] = moved
        return self._moved[expr, rows]

    def _move_column(self, column: Column, rows: RowSet) -> Expr:
        move, stem = partial(self._move, rows=rows), stem_of(column, "value")
        if column.name in self._values and {*self._outer.key} <= {*self._wanted}:
            return self._outer.lookup(self._values[column.name], self._wanted, self._keys, nulls_match=True)
        match definition := deferred.definitions_in([column]).get(column.name):
            case deferred.Computed():
                return shared(move(definition.expr), stem)
            case deferred.Predicted():
                return define(stem, replace(definition, features=tuple(map(move, definition.features))))
            case deferred.Windowed() if definition.rows in self._steps:
                return self._window(stem, definition)
            case deferred.LookedUp() if not reads_parameters(definition, self._values):
                return define(stem, replace(definition, ours=tuple(map(move, definition.ours))))
            case _ if not parameters_in(self._values, [column]):
                return column
            case deferred.Measured(RowSet(Groups(source, ())), measure):
                other = keyed_selection(self._outer, self._values, source)
                return other.scalar(stem, measure, self._base, [move(it.wanted) for it in other._equalities])
        raise NotKeyed

    def _where_evaluated(self, condition: Expr, rows: RowSet) -> Expr:
        """The condition, which need not hold in rows that no iteration selects."""
        terms = conjuncts(self._mask(rows))
        if self._has_keys(rows):
            terms += [
                not_null(equality.key) for equality in self._equalities if equality.term.function == "="
            ]
            if not self.is_outer_group or not {*self._outer_filters()} <= {*map(not_null, self._wanted)}:
                visited = self._outer.group(self._wanted)
                terms.append(visited.lookup(TRUE, visited.key, self._keys, nulls_match=True))
        return (
            call("or", call("not", call("coalesce", all_of(terms), FALSE)), condition) if terms else condition
        )


def keyed_selection(outer: Rows, values: Mapping[str, Expr], rows: RowSet) -> KeyedSelection:
    """The rows as a group, if possible one of the outer rows' own group-by. Raises `NotKeyed`."""
    bases = [base for base in rows.lineage if not parameters_in(values, [], Rows(base))]
    if not bases:
        raise NotKeyed
    step = outer.members.lineage[-1].step
    if isinstance(step, Groups) and step.source in bases:
        selection = KeyedSelection(outer, values, rows, step.source)
        if selection.is_outer_group:
            return selection
    return KeyedSelection(outer, values, rows, bases[0])


def reads_parameters(lookup: deferred.LookedUp, values: Mapping[str, Expr]) -> bool:
    """Whether the table in which it looks depends on the iteration."""
    return bool(parameters_in(values, [lookup.value, *lookup.theirs], Rows(lookup.rows)))


def not_null(expr: Expr) -> Expr:
    """Whether it has a value."""
    return call("not", call("is_null", expr))

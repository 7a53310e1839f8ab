"""Ties the result of a plan to the committed output table."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import replace
from functools import cache
from typing import Final, NamedTuple

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.floats import compact, reals, scaled
from zkp_nb.circuits.plans.floats.emulation import emulate
from zkp_nb.circuits.plans.floats.relative import Deviation, rounding_reach, try_prove_relative_bound
from zkp_nb.circuits.plans.floats.results import (
    choose_compact_copy,
    choose_scaled,
    is_approximate,
    require_near,
)
from zkp_nb.circuits.plans.functions import difference
from zkp_nb.circuits.plans.integers import Integers, Places
from zkp_nb.circuits.plans.leaks import bit_leak
from zkp_nb.circuits.plans.placement import Placement
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.strings.labels import unify_encoding
from zkp_nb.circuits.plans.terms import LIMIT, ONE, ZERO, Term, overflow_error
from zkp_nb.circuits.plans.times import date_of_local_midnight
from zkp_nb.circuits.plans.values import Value, of_column, rebuild, terms_of, unify
from zkp_nb.circuits.programs.sources import Source, SourceColumn
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.util.arrays import np

_SPREAD: Final = 16
"""Values that are less than this many times the observed error apart may belong to either row."""


class _Tied(NamedTuple):
    """An output column.

    Attributes:
        ours, theirs: terms of the result and of the output that must be equal.
        inexact: the value, if it is compared with `shown` on the output's rows.
        operand: the same value, if the shortcut compares it.
    """

    column: SourceColumn
    ours: list[Term]
    theirs: list[Term]
    shown: Value
    inexact: Value | None = None
    operand: scaled.Operand | None = None


@contextmanager
def blame_column(name: str) -> Iterator[None]:
    """Attributes errors to this output column."""
    try:
        yield
    except StatementError as error:
        error.column = error.column or name
        raise


def require_output(placement: Placement, columns: Sequence[Value | None], output: Source) -> None:
    """Requires the live rows to be those of the output, in the placement's order.

    A column of a rounded type may differ from the exact result by its `rounding_reach`, and a calculated float by a
    tolerance. Nothing is required of a column whose value is None.
    """
    rows = placement.rows
    if len(columns) != len(output.columns):
        raise StatementFalse(f"The plan has {len(columns)} columns, and the table has {len(output.columns)}.")
    if rows.circuit.strict and any(column.type.rounded for column in output.columns):
        raise Unsupported("The output of a strict plan cannot have a rounded type.")
    if not output.extent.rows:
        rows.require_zero(ONE)
        return
    target, tied = Rows(rows.circuit.space(output.extent.rows)), list[_Tied]()
    is_whole = rows.count == target.count
    if is_whole and not placement.order.values and any(each and each.kind == "real" for each in columns):
        # Any order will do, and in this one the wide numbers need not be moved.
        placement.in_order |= compact.choose_compact(
            rows,
            lambda: True,
            bit_leak("the output has the row order of the input", "the output may have any row order"),
        )
    for value, column in zip(columns, output.columns, strict=True):
        if value is not None:
            with blame_column(column.name), rows.circuit.column_scope(column.name):
                tied.append(
                    _pair_column(rows, target, value, column, in_place=is_whole and placement.in_order)
                )
    ours, theirs = placement.copied_terms(target)
    ours += [term for each in tied for term in each.ours]
    theirs += [term for each in tied for term in each.theirs]
    inexact = {at: each.inexact for at, each in enumerate(tied) if each.inexact}
    places = cache(lambda: _match_rows(placement, target, [*zip(ours, theirs, strict=True)], tied))
    try:
        copies = placement.require_rows(target, ours, theirs, terms_of(inexact), places)
    except StatementFalse as error:
        error.column = _mismatched_column(placement, target, tied)
        raise
    for at, value in rebuild(inexact, copies).items():
        column, shown = tied[at].column, tied[at].shown
        with blame_column(column.name), rows.circuit.column_scope(column.name):
            if rows.circuit.strict and value.kind == "real":
                rows.circuit.strict.require_cells(target, value, shown, column)
                continue
            if operand := tied[at].operand:
                scaled.require_close(target, operand._replace(real=value), shown, column.name)
                continue
            if value.kind in ("real", "float64"):
                addends = reals.addends_of(rows, value) if value.approximation else []
                require_near(target, value, shown, column, addends)
                continue
            excess = difference(target, shown, value).flat()
            if column.type.rounded:
                _require_rounded(target, column, shown, value, excess)
            else:
                target.require_zero(excess)


def _require_rounded(target: Rows, column: SourceColumn, shown: Value, value: Value, excess: Term) -> None:
    """Requires an exact value to be near its rounded column. `excess` is their difference times the divisor."""
    reach = rounding_reach(target, of_column(column, target.space).unit)
    step = reach / shown.unit
    for side in (excess, -excess):
        target.require_nonnegative(value.divisor * step.numerator + side * step.denominator)
    if target.circuit.version > 1:
        sides = (
            reals.new_real(term, shown.unit, reals.EXACT) for term in (excess, shown.number * value.divisor)
        )
        try_prove_relative_bound(target, column, reach, Deviation(*sides))


def _pair_column(rows: Rows, target: Rows, value: Value, column: SourceColumn, *, in_place: bool) -> _Tied:
    shown = of_column(column, target.space)
    if rows.circuit.strict:
        if real := rows.circuit.strict.value_to_compare(rows, value, shown, column):
            return _Tied(column, [real.null], [shown.null], shown, real)
    elif column.number not in rows.circuit.copied and is_approximate(target, value, shown, column):
        if operand := choose_scaled(rows, target, value, shown):
            if not in_place:
                return _Tied(column, [operand.real.null], [shown.null], shown, operand.real, operand)
            # No term is moved, so a wide product needs no column of its own.
            scaled.require_close(target, operand, shown, column.name)
            return _Tied(column, [operand.real.null], [shown.null], shown)
        if not (in_place and choose_compact_copy(target, value, shown, column)):
            value = reals.to_fixed(rows, value)
        return _Tied(column, [value.null], [shown.null], shown, value)
    if rows.circuit.version > 1 and (value.kind, shown.kind) == ("zoned time", "time"):
        value = date_of_local_midnight(rows, value)
    value, shown = unify_encoding([rows, target], [value, shown])
    try:
        value, shown = unify(replace(value, literal=None), shown)
    except Unsupported as error:
        # A column of nulls is committed as integers, whatever kind of values it lacks.
        if not column.nullable or (rows.circuit.proving and rows.values(value.present).any()):
            raise Unsupported(
                f"Column {column.name!r} does not have the plan's type.", why=error.what
            ) from None
        rows.require_zero(value.present)
        value, shown = unify(Value("null", ZERO, ONE), shown)
    value = value.zero_nulls()
    is_cell = rows.circuit.version > 1 and shown.number.wire and shown.number.wire.dataset
    if is_cell and value.divisor == ONE:  # A multiple of the column's unit needs no rounding.
        rows.circuit.copied |= {column.number}
    if (column.type.rounded and column.number not in rows.circuit.copied) or value.divisor != ONE:
        return _Tied(column, [value.null], [shown.null], shown, value)
    if max(value.number.size, shown.number.size) >= LIMIT:
        raise overflow_error()
    if is_cell:
        # Its cells are the result's, whatever its type holds. Those of a converted string are not.
        rows.circuit.untyped.add((column.source.dataset, column.number))
    ours, theirs = ([each.null, each.number, *(each.rest or [ZERO])] for each in (value, shown))
    return _Tied(column, ours, theirs, shown)


def _joint_ranks(rows: Rows, target: Rows, pairs: Sequence[tuple[Term, Term]]) -> list[Places]:
    """The rank of each live row and of each output row by these terms; for the prover."""
    live = rows.mask
    both = [np.concatenate([rows.values(a)[live], target.values(b)]) for a, b in pairs]
    return np.split(integers.ranks(both, 2 * target.space.held), 2)


def _match_rows(
    placement: Placement, target: Rows, pairs: Sequence[tuple[Term, Term]], tied: Sequence[_Tied]
) -> Places:
    """The live row that each output row is."""
    rows = placement.rows
    live = np.flatnonzero(rows.mask)
    if len(live) != target.space.held:
        raise StatementFalse(f"The plan gives {len(live):,} rows, and the table has {target.count:,}.")
    if placement.order.values and not any(pair.inexact for pair in tied):
        # Most sorts are stable, or have no ties. That saves ranking every column of both tables.
        places = placement.order.sorted_rows(rows)
        if placement.has_rows_at(places, target, pairs):
            return places
    own, given = _joint_ranks(rows, target, pairs)
    if not np.array_equal(np.sort(own), np.sort(given)):
        raise StatementFalse("The table does not have the rows that the plan gives.")
    order = placement.order.ranks(rows)[live]
    ours: list[Integers] = [own]
    theirs: list[Integers] = [given]
    floats: list[tuple[Integers, Integers]] = []
    # Inexact values pair the rows only where the exact ones and the order leave a choice.
    if min(len(live) - len(np.unique(each)) for each in (own, order)):
        floats = [
            (
                np.nan_to_num(reals.nearest_floats(rows, pair.inexact)[live]),
                np.nan_to_num(emulate(target, pair.shown, "numpy")),
            )
            for pair in tied
            if pair.inexact
        ]
    for a, b in floats:
        for side, clusters in zip((ours, theirs), _cluster_labels(a, b), strict=True):
            side.append(clusters)
    if placement.order.values:
        ours.append(order)
    else:
        ours, theirs = ours + [a for a, _ in floats], theirs + [b for _, b in floats]
    places = np.empty(len(live), np.int64)
    places[np.lexsort(theirs[::-1])] = live[np.lexsort(ours[::-1])]
    return places


def _cluster_labels(a: Integers, b: Integers) -> list[Places]:
    """Cluster labels for two columns that are nearly the same multiset; nearby values share a label."""
    a, b = a / 64, b / 64  # so that differences do not overflow
    both = np.concatenate([a, b])
    order, labels = np.argsort(both), np.zeros(len(both), np.int64)
    labels[order[1:]] = np.cumsum(np.diff(both[order]) > _SPREAD * np.abs(np.sort(a) - np.sort(b)).max())
    return np.split(labels, 2)


def _mismatched_column(placement: Placement, target: Rows, tied: Sequence[_Tied]) -> str | None:
    """The first column that does not have the plan's values in any order."""
    rows = placement.rows
    if rows.mask.sum() != target.count:
        return None
    pairs: Mapping[str, list[tuple[Term, Term]]] = {
        shown.name: [
            *zip(*Placement(rows, placement.order, [(own, shown)]).copied_terms(target), strict=True)
        ]
        for own, shown in placement.copies
    } | {each.column.name: [*zip(each.ours, each.theirs, strict=True)] for each in tied}
    ranks = ((name, _joint_ranks(rows, target, terms)) for name, terms in pairs.items())
    return next(
        (name for name, (own, given) in ranks if not np.array_equal(np.sort(own), np.sort(given))), None
    )

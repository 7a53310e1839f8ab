"""A column as a change makes it: what stands between two steps, which no frame of the user's holds."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from decimal import Decimal
from fractions import Fraction
from math import lcm
from typing import Any

import numpy as np
import pyarrow as pa

from zkp_nb.circuits.columns.time_floor import Month, TimeUnit
from zkp_nb.circuits.columns.time_part import TimePart, column_with, parts
from zkp_nb.circuits.expressions.formula import Compare, Constant, Formula, IsNull, Predicate, col
from zkp_nb.circuits.expressions.literals import exact_number
from zkp_nb.circuits.expressions.resolved import holds, literals, parts_of, resolve
from zkp_nb.circuits.expressions.rounding import Scaled
from zkp_nb.circuits.expressions.values import document_of, member_of, present_of
from zkp_nb.circuits.gadgets.matching import active, known_in
from zkp_nb.circuits.programs.compare import Mask, hash_rows
from zkp_nb.circuits.programs.sources import data_of
from zkp_nb.circuits.windows.cummax import holding
from zkp_nb.circuits.windows.partitioned_fill import nearest_within
from zkp_nb.circuits.windows.partitioned_lag import Rows
from zkp_nb.circuits.windows.shifting import nearest
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells import vectors
from zkp_nb.formats.cells.columns import Column
from zkp_nb.formats.cells.encoding import Cells, wide_from_ints
from zkp_nb.formats.cells.types import MAX_SCALE, ColumnType
from zkp_nb.formats.cells.vectors import Words
from zkp_nb.proving.bound_table import BoundTable, source_of, uncommitted
from zkp_nb.proving.statements.columns.derive import calculate
from zkp_nb.proving.statements.columns.time_floor import started
from zkp_nb.proving.statements.windows.partitioned_cummax import so_far_within
from zkp_nb.table import Table
from zkp_nb.table.arrow import column_from_arrow
from zkp_nb.table.texts import with_more


def filled(table: BoundTable, name: str, value: object) -> Column:
    """The column with a constant in place of nulls."""
    return _put(table, name, [(IsNull(op="null", column=name), value)])


def clipped(table: BoundTable, name: str, low: object, high: object) -> Column:
    """The column with values cut off at bounds."""
    ends = [("<", low), (">", high)]
    return _put(table, name, [(_compare(name, op, end), end) for op, end in ends if end is not None])


def replaced(table: BoundTable, name: str, values: Mapping[Any, object], *, keep: bool) -> Column:
    """The column with values replaced by a dictionary; others are kept, or become null."""
    pairs = [(_compare(name, "==", old), new) for old, new in values.items()]
    if keep:
        return _put(table, name, pairs)
    found = [_where(table, test) for test, _ in pairs]
    return labelled(name, [new for _, new in pairs], np.select(found, range(len(found)), len(found)))


def binned(
    table: BoundTable, name: str, into: str, edges: Sequence[object], labels: Sequence[object], *, right: bool
) -> Column:
    """The label of the bin of each value of a column, null where it is null."""
    above = [_where(table, _compare(name, ">" if right else ">=", edge)) for edge in edges[1:-1]]
    places = np.sum(above, axis=0) if above else np.zeros(table.table.n_rows, np.int64)
    missing = _where(table, IsNull(op="null", column=name))
    return labelled(into, labels, np.where(missing, len(labels), places))


def divided(table: BoundTable, part: Scaled) -> Column:
    """The column scaled and rounded, ties to even as in numpy; or what a division leaves."""
    column = table.table.column(part.column)
    if column.type.kind not in ("int", "decimal") or column.type.wide:
        raise StatementError(f"Column {part.column!r} is not scaled here.")
    factor, add, divisor = (exact_number(each) for each in (part.multiply, part.add, part.divide))
    unit, power = 10 ** (column.type.scale or 0), Fraction(10) ** part.digits
    if part.rule == "remainder":
        if (divisor * unit).denominator != 1:
            raise StatementError(f"Column {part.column!r} has too few digits for this divisor.")
        return Column.of(part.into, column.type, (column.data[0] % int(divisor * unit),), column.null)
    factor, add = factor * power / divisor / unit, add * power / divisor
    whole = lcm(factor.denominator, add.denominator)
    # Python's own integers: a product may take more than 64 bits.
    doubled = 2 * (column.data[0].astype(object) * int(factor * whole) + int(add * whole))
    quotients = (doubled + {"down": 0, "up": 2 * whole - 1, "nearest": whole}[part.rule]) // (2 * whole)
    if part.rule == "nearest":
        quotients -= ((doubled + whole) % (2 * whole) == 0) & (quotients % 2 == 1)
    cells = np.array(quotients * 10 ** max(0, -part.digits), np.int64)
    if column.null is not None:
        cells[column.null] = 0
    type_ = ColumnType.decimal(part.digits) if part.digits > 0 else ColumnType.integer()
    return Column.of(part.into, type_, (cells,), column.null)


def shifted(table: BoundTable, name: str, into: str, periods: int) -> Column:
    """The value some rows before, or after where negative; null where there is none."""
    column = table.table.column(name)
    gap = np.zeros(table.table.n_rows, np.bool_)
    gap[slice(periods) if periods > 0 else slice(periods, None)] = True
    null = gap if column.null is None else np.roll(column.null, periods) | gap
    vectors = [np.roll(vector, periods, axis=0) for vector in column.data]
    for vector in vectors:
        vector[gap] = 0
    return Column.of(into, column.type, vectors, null, column.texts)


def shifted_within(table: BoundTable, by: Sequence[str], name: str, into: str, *, forward: bool) -> Column:
    """The value of the row before with the same key, or after; null where there is none, or the key is."""
    hashes, gap = _keys(table, by)
    places = vectors.neighbours(hashes)[0 if forward else 1]
    gap |= places == np.arange(len(places))
    column = table.table.column(name)
    null = gap if column.null is None else column.null[places] | gap
    cells = [vector[places] for vector in column.data]
    for vector in cells:
        vector[gap] = 0
    return Column.of(into, column.type, cells, null, column.texts)


def some_places_before(
    table: BoundTable, by: Sequence[str], place: str, name: str, into: str, periods: int
) -> Column:
    """The value of the row with the same key that is some places before; null where there is none."""
    column = table.table.column(name)
    rows = Rows([source_of(table).column(each) for each in (*by, place)], periods)
    missing, places = ~(rows.there & rows.found), rows.before
    null = missing if column.null is None else column.null[places] | missing
    cells = [vector[places] for vector in column.data]
    for vector in cells:
        vector[missing] = 0
    return Column.of(into, column.type, cells, null, column.texts)


def less(table: BoundTable, name: str, other: Column) -> Column:
    """The column less another one, in whose place the result stands."""
    columns = replace(table.table.column(name), name="x"), replace(other, name="y")
    both = uncommitted(Table(table.table.n_rows, columns), table.name, table)
    return calculate(source_of(both), other.name, (col("x") - col("y")).formula)


def filled_along(table: BoundTable, name: str, into: str, *, forward: bool, by: Sequence[str] = ()) -> Column:
    """The last value up to each row, or the first from it on; null where there is none.

    Args:
        by: key columns, if only rows with the same key are looked at; it is null where these are.
    """
    column, source = table.table.column(name), source_of(table)
    present = present_of(source.column(name))
    if by:
        keys = [source.column(each) for each in by]
        places, there = nearest_within(keys, present, forward=forward)
        there &= active(keys)
    else:
        places, there = nearest(present, forward=forward)
    vectors = [vector[places] for vector in column.data]
    for vector in vectors:
        vector[~there] = 0
    return Column.of(into, column.type, vectors, None if there.all() else ~there, column.texts)


def extreme_so_far(
    table: BoundTable, name: str, into: str, *, greatest: bool, by: Sequence[str] = ()
) -> Column:
    """The greatest value up to each row, or the least; null where the row's own value is.

    Args:
        by: key columns, if only rows with the same key are looked at; it is null where these are.
    """
    column, source = table.table.column(name), source_of(table)
    null = column.null
    if by:
        keys = [source.column(each) for each in by]
        cells, _ = so_far_within(keys, source.column(name), greatest=greatest)
        missing = ~active(keys)
        null = missing if null is None else null | missing
    else:
        cells = column.data[0][holding(source.column(name), greatest=greatest)]
    if null is not None:
        cells[null] = 0
    return Column.of(into, column.type, (cells,), null if null is not None and null.any() else None)


def without_sign(table: BoundTable, name: str, into: str) -> Column:
    """Each number without its sign."""
    column = table.table.column(name)
    if column.type.kind not in ("int", "decimal", "duration") or column.type.wide:
        raise StatementError(f"Column {name!r} has no sign.")
    return Column.of(into, column.type, (np.abs(column.data[0]),), column.null)


def start_of_time(
    table: BoundTable, name: str, into: str, unit: TimeUnit | Month, *, dates: bool = False
) -> Column:
    """Each time cut off at the start of a unit, as a time, or as a date; null where the time is."""
    type_, null = table.table.column(name).type, table.table.column(name).null
    dates = dates or type_.kind == "date"
    found = started(source_of(table), name, unit, dates=dates)
    if null is not None:
        found[null] = 0
    return Column.of(into, ColumnType("date") if dates else type_, (found,), null)


def part_of_time(table: BoundTable, name: str, into: str, part: TimePart, first: int = 0) -> Column:
    """The part of each time; null where the time is.

    Args:
        first: what is added, as polars calls a Monday 1.
    """
    column = column_with(part, source_of(table), name)
    null = table.table.column(name).null
    found = parts(column, part) + first
    if null is not None:
        found[null] = 0
    return Column.of(into, ColumnType.integer(), (found,), null)


def flagged(table: BoundTable, into: str, predicate: Predicate) -> Column:
    """Whether the predicate holds."""
    return Column.of(into, ColumnType("bool"), (_where(table, predicate),), None)


def known(
    table: BoundTable, by: Sequence[str], other: BoundTable, other_by: Sequence[str], into: str, *, anti: bool
) -> Column:
    """Whether another table has the key of each row, or, of `anti`, lacks it."""
    sides = ((table, by), (other, other_by))
    ours, theirs = ([source_of(side).column(name) for name in names] for side, names in sides)
    return Column.of(into, ColumnType("bool"), (known_in(ours, theirs) != anti,), None)


def chosen(
    table: BoundTable, into: str, cases: Sequence[tuple[Predicate, Formula]], otherwise: Formula
) -> Column:
    """The value of the first predicate that holds in each row."""
    tests = [_where(table, test) for test, _ in cases]
    places = np.argmax([*tests, np.ones(table.table.n_rows, np.bool_)], axis=0)
    values = [*(value for _, value in cases), otherwise]
    constants = [value.value for value in values if isinstance(value, Constant)]
    if len(constants) == len(values):
        return labelled(into, constants, places)
    made = [
        each if isinstance(each, Constant) else calculate(source_of(table), into, each) for each in values
    ]
    columns = [each for each in made if isinstance(each, Column)]
    type_ = _common_type(into, columns, constants)
    vectors = [np.zeros_like(vector) for vector in columns[0].data]
    null = np.zeros(len(places), np.bool_)
    for at, each in enumerate(made):
        where = places == at
        if isinstance(each, Column):
            factor = 10 ** ((type_.scale or 0) - (each.type.scale or 0))
            parts = [vector[where] if factor == 1 else vector[where] * factor for vector in each.data]
            null[where] = False if each.null is None else each.null[where]
        elif each.value is None:
            null[where] = True
            continue
        else:
            member = type_.encode_scalar(each.value)
            cells = parts_of(member)
            parts = [
                wide_from_ints([cell]) if vector.ndim == 2 else cell
                for vector, cell in zip(vectors, cells, strict=True)
            ]
        for vector, part in zip(vectors, parts, strict=True):
            vector[where] = part
    return Column.of(into, type_, vectors, null if null.any() else None)


def _common_type(name: str, columns: Sequence[Column], constants: Sequence[Any]) -> ColumnType:
    """One type for all: the columns' own, or that of numbers with as many digits as any has."""
    types = {each.type for each in columns}
    if types <= {ColumnType.integer(), *map(ColumnType.decimal, range(MAX_SCALE + 1))}:
        digits = [each.scale or 0 for each in types]
        digits += [-int(Decimal(str(each)).as_tuple().exponent) for each in constants if each is not None]
        return ColumnType.decimal(max(digits)) if max(digits) > 0 else ColumnType.integer()
    if len(types) > 1:
        raise StatementError(f"The values for column {name!r} are of different types.")
    return types.pop()


def summed(table: BoundTable, name: str, into: str, window: int | None, *, whole: bool) -> Column:
    """The sum of all rows so far, or of the last ones; null where they are fewer and it is of whole windows."""
    column = table.table.column(name)
    cells = column.data[0]
    if not column.type.numeric or cells.ndim != 1 or float(np.abs(cells.astype(np.float64)).sum()) >= 2.0**62:
        raise StatementError(f"Column {name!r} has no sums of 64 bits.")
    sums = np.cumsum(cells.astype(np.int64))
    if window is not None:
        sums[window:] -= sums[:-window].copy()
    null = np.arange(len(sums)) < window - 1 if window is not None and whole else None
    sums[null if null is not None else slice(0)] = 0
    type_ = ColumnType.decimal(column.type.scale) if column.type.scale else ColumnType.integer()
    return Column.of(into, type_, (sums,), null)


def summed_within(table: BoundTable, by: Sequence[str], name: str, into: str) -> Column:
    """The sum of the rows with the same key up to each; null where the key is."""
    column = summed(table, name, into, None, whole=False)
    cells = table.table.column(name).data[0].astype(np.int64)
    hashes, null = _keys(table, by)
    order = vectors.argsort(hashes)
    sums = np.cumsum(cells[order])
    first = np.flatnonzero(np.diff(hashes[order], prepend=~hashes[order[:1]]) != 0)
    before = np.repeat(sums[first] - cells[order][first], np.diff(first, append=len(order)))
    found = np.empty_like(sums)
    found[order] = sums - before
    found[null] = 0
    return Column.of(into, column.type, (found,), null if null.any() else None)


def numbered(table: BoundTable, by: Sequence[str], into: str) -> Column:
    """How many rows with the same key stand before each; null where the key is."""
    hashes, null = _keys(table, by)
    order, rows = vectors.argsort(hashes), np.arange(len(hashes))
    first = np.diff(hashes[order], prepend=~hashes[order[:1]]) != 0
    cells = np.empty_like(rows)
    cells[order] = rows - np.maximum.accumulate(np.where(first, rows, 0))
    cells[null] = 0
    return Column.of(into, ColumnType.integer(), (cells,), null if null.any() else None)


def coded(table: BoundTable, by: Sequence[str], into: str) -> Column:
    """A number for each different key, from 0 on as they first occur; null where the key is."""
    hashes, null = _keys(table, by)
    rows = np.flatnonzero(~null)
    first = np.sort(rows[vectors.groups(hashes[rows]).first])
    cells = np.zeros(len(hashes), np.int64)
    cells[rows] = vectors.places(hashes[first], hashes[rows])
    return Column.of(into, ColumnType.integer(), (cells,), null if null.any() else None)


def _keys(table: BoundTable, by: Sequence[str]) -> tuple[Words, Mask]:
    """What tells the keys of rows apart, and which have a null."""
    columns = [source_of(table).column(name) for name in by]
    return hash_rows([columns])[0], ~active(columns)


def _compare(name: str, op: Any, value: object) -> Predicate:
    return Compare(op=op, column=name, value=value)


def _where(table: BoundTable, test: Predicate) -> Mask:
    source = source_of(table)
    return holds(resolve(literals(test, source), source), table.table.n_rows)


def _put(table: BoundTable, name: str, changes: Sequence[tuple[Predicate, object]]) -> Column:
    """The column with constants, or nulls, where tests hold; a StatementError where its type has none such."""
    column = source_of(table).column(name)
    data = data_of(column)
    vectors = [vector.copy() for vector in data.data]
    null = np.zeros(table.table.n_rows, np.bool_) if data.null is None else data.null.copy()
    for test, value in changes:
        where = _where(table, test)
        cells = (
            (0,) * len(vectors) if value is None else parts_of(member_of(document_of(value, column), column))
        )
        for vector, cell in zip(vectors, cells, strict=True):
            vector[where] = wide_from_ints([cell]) if vector.ndim == 2 else cell
        null[where] = value is None
    more = (str(value) for _, value in changes if value is not None)
    texts = with_more(data.texts, more) if data.texts else ()
    return Column.of(name, data.type, vectors, null if null.any() else None, texts)


def labelled(name: str, labels: Sequence[object], places: Cells) -> Column:
    """The label of each place; null after the last one."""
    every: list[Any] = [*labels, None]
    try:
        values = pa.array(every).take(pa.array(places, pa.int64()))
    except (pa.ArrowException, TypeError, ValueError, OverflowError):
        raise StatementError(f"The values for column {name!r} are of different kinds.") from None
    return column_from_arrow(name, pa.chunked_array([values]))

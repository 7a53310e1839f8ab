"""Finds the first row of each key without numbering the rows (specification, lean circuits: first rows).

For the keys 7, 5, 7, one path leads through the pairs of key and row number: (4, 3), (5, 1), (7, 0), (7, 2). Its start
is no row. A row is the first of its key if the step to it changes the key.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import cache, partial

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.constraints import Nonnegative
from zkp_nb.circuits.plans.integers import Integers, Places
from zkp_nb.circuits.plans.keys import Key
from zkp_nb.circuits.plans.neighbours import differences
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import ONE, ZERO, Term, lift
from zkp_nb.circuits.programs.ranges import MAX_WIDTH
from zkp_nb.util.arrays import np


def is_first_of_key(rows: Rows, key: Key, *, from_end: bool) -> Term:
    """Returns the bit that no earlier live row has the same key; with `from_end`, no later one."""
    space, unit = rows.space, Rows(rows.circuit.space(1))
    rows.circuit.check_whole()
    parts = [part for part in key.order if part.constant is None] or [ZERO]
    tails = [part for part in key.rest if part.constant is None]
    position = rows.count - 1 - space.index if from_end else space.index
    terms = [*parts, position, *tails]

    @cache
    def path() -> Places:
        live = np.flatnonzero(rows.mask)
        live = live[::-1] if from_end else live
        return live[integers.stable_order([space.sort_values(part)[live] for part in parts], len(live))]

    def start_cell(number: int) -> Integers:
        if number == len(parts):
            return integers.full(1, rows.count)
        first_cell = int(space.values_at(terms[number], path()[:1]).sum())
        return integers.full(1, first_cell - 1 if number == 0 else first_cell)

    def end_cell(number: int) -> Integers:
        return space.values_at(terms[number], path()[-1:]) if len(path()) else start_cell(number)

    def step_cells(number: int) -> Integers:
        previous = np.arange(rows.count)
        previous[path()[1:]] = path()[:-1]
        cells = differences(space, terms[number], previous)
        cells[path()[:1]] = space.values_at(terms[number], path()[:1]) - start_cell(number)
        return cells

    steps, start, end = [], [], []
    for number, term in enumerate(terms):
        reach = term.high - term.low + 1
        steps.append(space.wire(-reach, reach, partial(step_cells, number)))
        # The start's position is beyond all rows, so the step from it must change the key.
        is_position = number == len(parts)
        start.append(lift(rows.count) if is_position else unit.space.wire(0, 0, partial(start_cell, number)))
        end.append(unit.space.wire(0, 0, partial(end_cell, number)))
    predecessor = [term - step for term, step in zip(terms, steps, strict=True)]
    rows.circuit.balance([rows.side(terms), unit.side(start)], [rows.side(predecessor), unit.side(end)])
    has_same_key = _require_ascent(rows, steps[: len(parts)], steps[len(parts)])
    for step in steps[len(parts) + 1 :]:
        rows.require_zero(has_same_key * step)
    if rows.live == ONE and len(parts) == 1:
        _bound_by_ends(unit, parts[0], least=start[0] + 1, greatest=end[0])
    return 1 - has_same_key


def _bound_by_ends(unit: Rows, key: Term, *, least: Term, greatest: Term) -> None:
    """Proves the interval of a key that ascends on all rows from its ends, if that saves its window's range check."""
    circuit, column = unit.circuit, key.wire
    if column is None or column not in circuit.replaceable_windows:
        return
    low, high = circuit.replaceable_windows[column]
    width = (high - low).bit_length()
    if width > MAX_WIDTH:
        return
    for distance in (least - low, high - greatest):
        circuit.add(Nonnegative(unit.count, ONE, distance, width))
    circuit.note_bounds(column, low, high)


def _require_ascent(rows: Rows, key_steps: Sequence[Term], position_step: Term) -> Term:
    """Requires the first step that is not 0 to be positive, and returns the bit that those of the key are 0."""
    if len(key_steps) > 1:
        return rows.prefix_ties([*key_steps, position_step], strict=True)[len(key_steps)]
    # The deciding step is then one product, which needs no column of its own.
    (key_step,) = key_steps
    has_same_key = rows.space.bit(lambda: rows.mask & (rows.values(key_step) == 0))
    rows.require_zero(has_same_key * key_step)
    rows.require_nonnegative(key_step + has_same_key * position_step - 1)
    return has_same_key

"""Edits of the cells and rows of a generated table."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from itertools import cycle
from random import Random

from zkp_nb.stories.methods.checks.self_check.cases import Edit
from zkp_nb.stories.methods.checks.self_check.columns import Domain
from zkp_nb.stories.methods.checks.self_check.variants import Variant


def putting(*wanted: object) -> Edit:
    """Puts these cells into some rows, as far as the column admits them."""

    def edit(table: Variant, column: Domain, random: Random) -> Variant:
        new = [*filter(column.admits, wanted)]
        if len(table.rows) < 2 * len(new):
            table = table.take([position % len(table.rows) for position in range(2 * len(new))])
        cells = table.cells(column.name)
        count = min(max(3 * len(new), len(cells) // 6), len(cells) // 2)
        for position, cell in zip(random.sample(range(len(cells)), count), cycle(new)):
            cells[position] = cell
        return table.with_cells(column.name, cells)

    return edit


def mapping(function: Callable[[float, Random], float]) -> Edit:
    """Applies a function to each number."""

    def edit(table: Variant, column: Domain, random: Random) -> Variant:
        cells = table.cells(column.name)
        for position, cell in enumerate(cells):
            if isinstance(cell, int | float) and column.admits(new := round(function(cell, random), 9)):
                cells[position] = new
        return table.with_cells(column.name, cells)

    return edit


def add_categories(table: Variant, column: Domain, random: Random) -> Variant:
    """Gives a few rows values that the dummy data lack."""
    known, cells = random.choice(column.values), table.cells(column.name)
    new: list[object] = []
    if column.kind == "string":
        new = ["A new one", "zz new", f" {known} ", str(known).swapcase()]
    elif column.kind == "number":
        new = [max(_numbers(column)) + 1]
    for cell in filter(column.admits, new):
        cells[random.randrange(len(cells))] = cell
    return table.with_cells(column.name, cells)


def _numbers(column: Domain) -> list[float]:
    return [cell for cell in column.values if isinstance(cell, int | float)]


def spread_times(table: Variant, column: Domain, random: Random) -> Variant:
    """Moves a few times by weeks or months."""
    cells = table.cells(column.name)
    for days in (-45, 100, 400):
        cells[random.randrange(len(cells))] = column.later(random.choice(column.values), days)
    return table.with_cells(column.name, cells)


def make_ties(table: Variant, column: Domain, random: Random) -> Variant:
    """Leaves only two values."""
    few = random.sample(column.values, min(len(column.values), 2))
    return table.with_cells(column.name, random.choices(few, k=len(table.rows)))


def redraw(table: Variant, column: Domain, random: Random) -> Variant:
    """Draws the column again from its own values."""
    if len(column.values) == len(table.rows):  # It may be a key.
        return table.with_cells(column.name, random.sample(column.values, len(table.rows)))
    values = [False, True] if column.kind == "bool" else column.values
    weights = [0.1 + random.random() ** 2 for _ in values]
    return table.with_cells(column.name, random.choices(values, weights, k=len(table.rows)))


def keep_few_rows(table: Variant, _: Domain, random: Random) -> Variant:
    """Keeps at most 12 rows."""
    return table.take(random.sample(range(len(table.rows)), min(len(table.rows), random.randint(3, 12))))


def repeat_rows(table: Variant, _: Domain, random: Random) -> Variant:
    """Draws twice as many rows."""
    return table.take(random.choices(range(len(table.rows)), k=2 * len(table.rows)))


def resizing_group(size: int, side: int) -> Edit:
    """Gives the first (0) or last (-1) category so many rows."""

    def edit(table: Variant, column: Domain, random: Random) -> Variant:
        cells = table.cells(column.name)
        members = [position for position, cell in enumerate(cells) if cell == column.values[side]]
        random.shuffle(members)
        return table.take(sorted([*{*range(len(cells))}.difference(members), *(members * size)[:size]]))

    return edit


def filling_group(group: Domain, side: int, pick: Callable[[Sequence[float]], object]) -> Edit:
    """Gives all rows of the first (0) or last (-1) category of `group` the same cell."""

    def edit(table: Variant, column: Domain, _: Random) -> Variant:
        new, pairs = (
            pick(_numbers(column)),
            zip(table.cells(group.name), table.cells(column.name), strict=True),
        )
        cells = [new if key == group.values[side] else cell for key, cell in pairs]
        return table.with_cells(column.name, cells) if column.admits(new) else table

    return edit

"""Generates the tables on which a method is most likely to differ from its script. They are the same in every run."""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import cycle, zip_longest
from random import Random
from typing import Final, TypeAlias

from zkp_nb.methods.checking.columns import Domain
from zkp_nb.methods.checking.constants import Constant, Constants
from zkp_nb.methods.checking.variants import Variant, column_names
from zkp_nb.methods.running.capture import ReadCall
from zkp_nb.methods.running.written import Frame

_VARIED: Final = ("number", "string", "time", "bool")
_MAX_ROWS: Final = 200
_MAX_GROUPS: Final = 12
"""A column with more values is not taken to divide the rows into groups."""

_Change: TypeAlias = Callable[[Variant, Domain, Random], Variant]


@dataclass(frozen=True)
class Case:
    """One change, to be made to each of some columns.

    Attributes:
        title: continues "a table with".
    """

    title: str
    change: _Change
    columns: Sequence[Domain]
    seed: int = 0

    def halves(self) -> list[Case]:
        """The same change in fewer columns, for when one of them breaks a condition and so hides the others."""
        half = len(self.columns) // 2
        return [replace(self, columns=part) for part in (self.columns[:half], self.columns[half:]) if half]


class Generator:
    """The cases for some sources.

    Args:
        read: for each source, the columns that the method reads. Those that the script names are varied too.
    """

    def __init__(
        self,
        dummies: Mapping[str, tuple[ReadCall, Frame]],
        read: Mapping[str, Collection[str]],
        constants: Constants,
    ) -> None:
        self._constants = constants
        self._samples: dict[str, Variant] = {}
        self._names = {name for _, frame in dummies.values() for name in column_names(frame)}
        self.columns: list[Domain] = []
        for source, (call, frame) in dummies.items():
            names = column_names(frame)
            used = [
                name for name in names if name in read.get(source, ()) or constants.mentions(name)
            ] or names[:1]
            sample = self._samples[source] = _sample(frame, used)
            self.columns += [Domain(source, name, sample.cells(name), call) for name in used if sample.rows]

    def tables(self, case: Case) -> dict[str, Variant]:
        """The table of each source."""
        tables, random = dict(self._samples), _random(f"{case.title} {case.seed}")
        for column in case.columns:
            tables[column.source] = case.change(tables[column.source], column, random)
        return tables

    def broad_cases(self) -> list[Case]:
        """Every kind of change, in all the columns that it suits."""
        numbers, strings, times = (self._of_kind(kind) for kind in ("number", "string", "time"))
        varied = self._of_kind(*_VARIED)
        groups = self._groups()
        one_per_source = [*{column.source: column for column in self.columns}.values()]
        broad = [
            Case("values at the script's thresholds", self._put_near_constants, numbers + times),
            Case("the script's strings as categories", self._put_near_constants, strings),
            Case("nulls", _putting(None), varied),
            Case("zeros", _putting(0), numbers),
            Case(
                "fractions", _mapping(lambda cell, random: cell + random.choice((0, 0.25, 0.5, 0.7))), numbers
            ),
            Case("new, rare categories", _add_categories, [*dict.fromkeys(strings + groups)]),
            Case("gaps in time", _spread_times, times),
            Case("ties", _make_ties, numbers + times),
            Case("other values", _redraw, varied),
            Case("few rows", _keep_few_rows, one_per_source),
            Case("repeated rows", _repeat_rows, one_per_source),
            Case("the script's constants", self._put_any_constants, varied),
            Case(
                "negative and large numbers",
                _mapping(lambda cell, random: cell * random.choice((1, 1, -1, 20))),
                numbers,
            ),
        ]
        return [case for case in broad if case.columns]

    def narrow_cases(self) -> Iterator[Case]:
        """Yields the cases that concern one column or one group, with their kinds in turns."""
        numbers, varied, groups = self._of_kind("number", "bool"), self._of_kind(*_VARIED), self._groups()
        limits = [size for size in self._constants.all if isinstance(size, int) and 2 < size <= _MAX_ROWS][:6]
        sizes = dict.fromkeys([1, *(limit + offset for limit in limits for offset in (0, -1, 1)), 2])
        narrow: list[Iterable[Case]] = [
            (
                Case("a missing category", _resizing_group(0, side), [column])
                for side in (0, -1)
                for column in groups
            ),
            (
                Case(f"a group of {size}", _resizing_group(size, 0), [column], size)
                for size in sizes
                for column in groups
            ),
            (
                Case(
                    f"a group of {word}",
                    _filling_group(group, side, pick),
                    [column for column in numbers if column.source == group.source and column is not group],
                )
                for side in (0, -1)
                for group in groups
                for word, pick in _GROUP_FILLS.items()
            ),
            (
                Case("one value in a column", self._fill_column, [column], seed)
                for seed in range(3)
                for column in varied
            ),
            (
                Case("values at the script's thresholds", self._put_near_constants, [column], 1)
                for column in varied
            ),
            (replace(case, seed=seed) for seed in (2, 3) for case in self.broad_cases()),
        ]
        in_turns = (case for turn in zip_longest(*narrow) for case in turn)
        yield from (case for case in in_turns if case and case.columns)

    def _groups(self) -> list[Domain]:
        return sorted(
            (column for column in self._of_kind(*_VARIED) if 1 < len(column.values) <= _MAX_GROUPS),
            key=lambda column: column.kind != "string",
        )

    def _of_kind(self, *kinds: str) -> list[Domain]:
        return [column for column in self.columns if column.kind in kinds]

    def _cells_around(self, column: Domain, constants: Sequence[Constant]) -> list[object]:
        cells = column.around(constant for constant in constants if constant not in self._names)
        return [*dict.fromkeys(filter(column.admits, cells))]

    def _put_near_constants(self, table: Variant, column: Domain, random: Random) -> Variant:
        cells = self._cells_around(column, self._constants.near(column.name))
        if column.kind == "string":
            cells = [cell for cell in cells if cell not in column.values][:_MAX_GROUPS]
        return _putting(*cells[:60])(table, column, random)

    def _put_any_constants(self, table: Variant, column: Domain, random: Random) -> Variant:
        cells = self._cells_around(column, self._constants.all)
        count = min(len(cells), _MAX_GROUPS if column.kind == "string" else 40)
        return _putting(*random.sample(cells, count))(table, column, random)

    def _fill_column(self, table: Variant, column: Domain, random: Random) -> Variant:
        """It takes a mean or a maximum across a threshold."""
        cells = (
            self._cells_around(column, self._constants.near(column.name))[:6]
            if column.kind != "string"
            else []
        )
        return table.with_cells(column.name, [random.choice(cells or column.values)] * len(table.rows))


_GROUP_FILLS: Final[Mapping[str, Callable[[Sequence[float]], object]]] = {
    "zeros": lambda values: type(values[0])(0), "high values": max, "nulls": lambda _: None,
}  # fmt: skip


def _random(seed: str) -> Random:
    return Random(seed)


def _sample(frame: Frame, columns: Sequence[str]) -> Variant:
    """A bounded number of rows that still has every category."""
    whole = Variant(frame, range(len(frame)))
    if len(frame) <= _MAX_ROWS:
        return whole
    rows = {*_random("sample").sample(whole.rows, _MAX_ROWS)}
    for name in columns:
        examples = {repr(cell): row for row, cell in enumerate(whole.cells(name))}
        rows.update(examples.values() if len(examples) <= 5 * _MAX_GROUPS else ())
    return whole.take(sorted(rows))


def _putting(*wanted: object) -> _Change:
    def change(table: Variant, column: Domain, random: Random) -> Variant:
        new = [*filter(column.admits, wanted)]
        if len(table.rows) < 2 * len(new):
            table = table.take([position % len(table.rows) for position in range(2 * len(new))])
        cells = table.cells(column.name)
        count = min(max(3 * len(new), len(cells) // 6), len(cells) // 2)
        for position, cell in zip(random.sample(range(len(cells)), count), cycle(new)):
            cells[position] = cell
        return table.with_cells(column.name, cells)

    return change


def _mapping(function: Callable[[float, Random], float]) -> _Change:
    def change(table: Variant, column: Domain, random: Random) -> Variant:
        cells = table.cells(column.name)
        for position, cell in enumerate(cells):
            if isinstance(cell, int | float) and column.admits(new := round(function(cell, random), 9)):
                cells[position] = new
        return table.with_cells(column.name, cells)

    return change


def _add_categories(table: Variant, column: Domain, random: Random) -> Variant:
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


def _spread_times(table: Variant, column: Domain, random: Random) -> Variant:
    cells = table.cells(column.name)
    for days in (-45, 100, 400):
        cells[random.randrange(len(cells))] = column.later(random.choice(column.values), days)
    return table.with_cells(column.name, cells)


def _make_ties(table: Variant, column: Domain, random: Random) -> Variant:
    few = random.sample(column.values, min(len(column.values), 2))
    return table.with_cells(column.name, random.choices(few, k=len(table.rows)))


def _redraw(table: Variant, column: Domain, random: Random) -> Variant:
    if len(column.values) == len(table.rows):  # It may be a key.
        return table.with_cells(column.name, random.sample(column.values, len(table.rows)))
    values = [False, True] if column.kind == "bool" else column.values
    weights = [0.1 + random.random() ** 2 for _ in values]
    return table.with_cells(column.name, random.choices(values, weights, k=len(table.rows)))


def _keep_few_rows(table: Variant, _: Domain, random: Random) -> Variant:
    return table.take(random.sample(range(len(table.rows)), min(len(table.rows), random.randint(3, 12))))


def _repeat_rows(table: Variant, _: Domain, random: Random) -> Variant:
    return table.take(random.choices(range(len(table.rows)), k=2 * len(table.rows)))


def _resizing_group(size: int, side: int) -> _Change:
    def change(table: Variant, column: Domain, random: Random) -> Variant:
        cells = table.cells(column.name)
        members = [position for position, cell in enumerate(cells) if cell == column.values[side]]
        random.shuffle(members)
        return table.take(sorted([*{*range(len(cells))}.difference(members), *(members * size)[:size]]))

    return change


def _filling_group(group: Domain, side: int, pick: Callable[[Sequence[float]], object]) -> _Change:
    def change(table: Variant, column: Domain, _: Random) -> Variant:
        new, pairs = (
            pick(_numbers(column)),
            zip(table.cells(group.name), table.cells(column.name), strict=True),
        )
        cells = [new if key == group.values[side] else cell for key, cell in pairs]
        return table.with_cells(column.name, cells) if column.admits(new) else table

    return change

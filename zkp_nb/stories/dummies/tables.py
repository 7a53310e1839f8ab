"""Invents the rows of several tables together, so that their keys join and stay distinct."""

from __future__ import annotations

import math
import re
from collections import Counter
from collections.abc import Collection, Hashable, Mapping, Sequence
from dataclasses import replace
from itertools import combinations, cycle, islice, product
from typing import Final, NamedTuple

from zkp_nb.stories.dummies.columns import MIN_PEOPLE, ColumnModel
from zkp_nb.stories.dummies.files import Cells, Sheet
from zkp_nb.stories.dummies.forms import RANDOM
from zkp_nb.stories.methods.checks.review.people import People

_MIN_ROWS: Final = 200
MAX_ROWS: Final = 100_000
_MAX_PERIODS: Final = 36
_MAX_SPARSENESS: Final = 4
"""Two columns with more possible pairs for each row are distinct by chance, as age and pay are."""

_KEY_HEADING: Final = re.compile(r"(?i:(?:^|[\W_])(?:id|key|code|no|nr|number)$)|[a-z]I[dD]$")


class Place(NamedTuple):
    """A column of a table."""

    table: str
    column: str


class TableModel:
    """A real table.

    Attributes:
        keys: the values that a dummy column takes if it identifies rows, here or in another table.
        key_pair: two columns that identify a row only together, the one with more values first; or none.
    """

    def __init__(self, sheet: Sheet, people: People) -> None:
        self._sheet = sheet
        self._person = "" if people.lists_groups else people.column
        self.has_people = bool((people.numbers >= 0).any()) and not people.lists_groups
        self.keys: dict[str, Cells] = {}
        numbers = people.numbers.tolist()
        self.columns = {
            name: ColumnModel(
                cells,
                numbers,
                names_people=name in people.names | people.name_parts,
                limit=sheet.limits.get(name, math.inf),
            )
            for name, cells in sheet.columns.items()
        }
        self.key_pair = self._find_key_pair()

    def _find_key_pair(self) -> tuple[str, ...]:
        rows = self._sheet.n_rows
        sizes = {name: len(column.counts) for name, column in self.columns.items() if not column.is_unique}
        # Keys stand before the values that they identify.
        for pair in sorted(combinations(sizes, 2), key=lambda pair: list(sizes).index(pair[1])):
            if not rows <= sizes[pair[0]] * sizes[pair[1]] <= _MAX_SPARSENESS * rows:
                continue
            if len(set(zip(*(self._sheet.columns[name] for name in pair), strict=True))) == rows:
                return tuple(sorted(pair, key=lambda name: -sizes[name]))
        return ()

    def needed_rows(self) -> int:
        """Enough for each category to pass as a large group."""
        return max(_MIN_ROWS, *(2 * MIN_PEOPLE * len(column.categories) for column in self.columns.values()))

    def share_classes(self, key: str, shared: Cells) -> None:
        """In a list of groups, a label that several large groups have, such as the type of a school, is a category."""
        is_large = [cell in shared for cell in self._sheet.columns[key]]
        for name, column in self.columns.items():
            if column.is_text and not column.names_people and 2 * len(column.counts) <= len(is_large):
                groups = Counter(
                    cell for cell, counts in zip(self._sheet.columns[name], is_large, strict=True) if counts
                )
                column.categories = sorted((cell for cell in column.counts if groups[cell] > 1), key=str)

    def invent(self, rows: int) -> Sheet:
        """The dummy table, with about so many rows unless its keys allow fewer."""
        period, periods = self._periods()
        repeats = len(periods)
        # The rows of one person are told apart by their periods.
        crossed = self._crossed_keys(rows) if repeats == 1 else {}
        rows = max(map(len, crossed.values()), default=rows)
        keys = {**self.keys}
        for name, column in self.columns.items():
            if name not in keys and column.counts and (name == self._person or _is_serial(name, column)):
                keys[name] = column.invent_keys(rows)
        rows = min([rows, *(len(values) for name, values in keys.items() if self.columns[name].is_unique)])
        people = rows if repeats == 1 else min(max(rows // repeats, 4 * MIN_PEOPLE), len(keys[self._person]))
        columns = {}
        for name, column in self.columns.items():
            # What is fixed for a real person, such as the name, is fixed for a dummy one.
            run = repeats if repeats > 1 and self._count_pairs(name) == self._count_pairs(self._person) else 1
            count = people * repeats // run
            # Empty cells share the middle rows, so that `dropna()` leaves most of the table.
            empty = column.empty_cells(count)[: count // 2]
            if name in crossed:
                # An inserted cell would shift this column against the other one.
                empty = list(dict.fromkeys(empty))
                cells = crossed[name]
                del cells[count // 2 : count // 2 + len(empty)]
            elif name == period:
                cells = periods * people
            elif name not in self.keys and _numbers_rows(self._sheet.columns[name]):
                kind: type = type(self._sheet.columns[name][0])
                cells = [*map(kind, range(count))]
            elif name in keys:
                values = keys[name] if name in self.keys else column.invent_keys(count)
                cells = [*islice(cycle(values), count)]
                if not (column.is_unique or column.names_people):
                    RANDOM.shuffle(cells)  # Two keys that cycle in step would lack most of their pairs.
            else:
                cells = column.draw(count - len(empty))
            cells[count // 2 : count // 2] = empty
            columns[name] = [cell for cell in cells[:count] for _ in range(run)]
        return replace(self._sheet, columns=columns)

    def _crossed_keys(self, rows: int) -> dict[str, Cells]:
        """The cells of `key_pair`. They have every pair of values once, so each row of another table finds one."""
        if not self.key_pair:
            return {}
        wide, narrow = self.key_pair
        inner = self.keys.get(narrow) or self.columns[narrow].distinct_values()
        outer = self.keys.get(wide) or self.columns[wide].distinct_values(max(rows // len(inner), 2))
        pairs = list(islice(product(outer, inner), MAX_ROWS))
        return {wide: [pair[0] for pair in pairs], narrow: [pair[1] for pair in pairs]}

    def _periods(self) -> tuple[str, Cells]:
        """The column that tells a person's rows apart, if there is one, and a value for each of those rows."""
        person = self.columns.get(self._person)
        if person is None or person.is_unique or not person.counts:
            return "", [None]
        for name, column in self.columns.items():
            if len(column.counts) <= _MAX_PERIODS and self._count_pairs(name) == self._sheet.n_rows:
                return name, [*dict.fromkeys(self.keys.get(name) or column.draw(len(column.counts)))]
        return "", [None, None]

    def _count_pairs(self, name: str) -> int:
        return len({*zip(self._sheet.columns[self._person], self._sheet.columns[name], strict=True)})


def _numbers_rows(cells: Cells) -> bool:
    return all(_key_text(cell) == str(row) for row, cell in enumerate(cells))


def _is_serial(name: str, column: ColumnModel) -> bool:
    is_id = bool(_KEY_HEADING.search(name)) or column.names_people
    return column.is_unique and not column.is_text and is_id


def _key_text(cell: Hashable) -> str:
    return str(cell).removesuffix(".0")


def link_keys(tables: Mapping[str, TableModel], rows: int) -> list[list[Place]]:
    """Gives the columns that join the same dummy values, and returns those groups of columns."""
    columns = {
        Place(table, name): column
        for table, model in tables.items()
        for name, column in model.columns.items()
    }
    paired = {Place(table, name) for table, model in tables.items() for name in model.key_pair}
    groups = {place: [place] for place in columns}
    for first, second in combinations(columns, 2):
        if (
            first.table != second.table
            and groups[first] is not groups[second]
            and _joins(first, second, columns, paired)
        ):
            merged = groups[first] + groups[second]
            groups |= dict.fromkeys(merged, merged)
    linked = [group for place, group in groups.items() if len(group) > 1 and place == group[0]]
    for group in linked:
        members = [columns[place] for place in group]
        widest = max(members, key=lambda column: len(column.counts))
        is_private = any(column.names_people for column in members)
        shared = [] if is_private else max((column.categories for column in members), key=len)
        if is_private or any(column.is_unique for column in members):
            values = shared + widest.invent_keys(min(len(widest.counts) - len(shared), 3) if shared else rows)
        else:
            fullest = max(members, key=lambda column: (len(column.categories), column.counts.total()))
            values = fullest.distinct_values()
        for place, column in zip(group, members, strict=True):
            table = tables[place.table]
            table.keys[place.column] = _typed_like(column, values)
            column.categories = _typed_like(column, shared)
            if column.is_unique and not table.has_people:
                table.share_classes(place.column, column.categories)
    return linked


def _joins(
    first: Place, second: Place, columns: Mapping[Place, ColumnModel], paired: Collection[Place]
) -> bool:
    pair = (columns[first], columns[second])
    # Small numbers are everywhere, so equal ones mean little without a heading.
    is_named = first.column.casefold() == second.column.casefold() or all(
        _KEY_HEADING.search(place.column) or columns[place].names_people for place in (first, second)
    )
    are_labels = all(not _key_text(next(iter(column.counts), 0)).isdecimal() for column in pair)
    is_key = (
        first in paired or second in paired or any(column.is_unique or column.names_people for column in pair)
    )
    if not ((is_named or are_labels) and is_key):
        return False
    ours, theirs = ({*map(_key_text, column.counts)} for column in pair)
    # The ids of ten teams are among those of a thousand people by chance.
    needed = min if are_labels or first.column == second.column != "id" else max
    return 2 * len(ours & theirs) > needed(len(ours), len(theirs))


def _typed_like(column: ColumnModel, values: Sequence[Hashable]) -> Cells:
    """A key can be text in a CSV file and a number in a workbook."""
    kind: type = type(next(iter(column.counts)))
    return [
        kind(_key_text(value))
        if kind is str or (kind in (int, float) and _key_text(value).isdecimal())
        else value
        for value in values
    ]

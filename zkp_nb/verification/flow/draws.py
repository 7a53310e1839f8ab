"""Rows that are drawn from one table, the *root*, by their numbers alone, as the parts of a split are.

`Draws` reads them from the conditions of `Rows`. For the first 8 places in a shuffle of 32 rows:

    shuffled(rowid, 32, 1) < 8      Part(0b11111111, Numbering(the whole root, its own order, the shuffle))
"""

from __future__ import annotations

from collections.abc import Callable, Hashable
from dataclasses import dataclass, field
from functools import cache, cached_property
from typing import Final

from zkp_nb.circuits.statement import Records
from zkp_nb.formats.plan.shuffles import Shuffle
from zkp_nb.verification.flow.influence import strata_of
from zkp_nb.verification.flow.row_sets import group_key_of, places_tested, places_where, shuffle_of
from zkp_nb.verification.flow.symbols import Kind, Rows, Symbol

_MAX_SIZE: Final = 10_000
"""Limits `Numbering.size`. Each split of a part multiplies it, so a few dozen steps could stall an audit."""


@dataclass(frozen=True)
class Numbering:
    """Gives the rows of a part the numbers 0, 1, 2, ... Without `order` or `choice`, it is the root's own order.

    Attributes:
        order: it counts the rows in the order of this numbering, and then applies the `shuffle`.
        choice: identifies a numbering that the prover chose.
        strata: the column of the root by which the shuffle is stratified.
    """

    domain: Part
    order: Numbering | None = None
    shuffle: Shuffle | None = None
    choice: Hashable = None
    strata: str | None = None

    @cached_property
    def size(self) -> int:
        """How many numberings a comparison or a hash of it visits."""
        return 1 + sum(inner.size for inner in (self.domain.numbering, self.order) if inner)


@dataclass(frozen=True)
class Part:
    """The rows whose numbers are the set bits of `mask`. Without a numbering, the whole root."""

    mask: int = field(repr=False)
    numbering: Numbering | None = None

    def __len__(self) -> int:
        return self.mask.bit_count()

    @property
    def start(self) -> int:
        """The lowest of its row numbers."""
        return (self.mask & -self.mask).bit_length() - 1

    @property
    def masks_by_numbering(self) -> dict[Numbering, int]:
        """Its mask and those of the parts that it was selected from."""
        return (
            {**self.numbering.domain.masks_by_numbering, self.numbering: self.mask} if self.numbering else {}
        )

    def is_within(self, other: Part) -> bool:
        own = self.masks_by_numbering
        return all(key in own and not own[key] & ~mask for key, mask in other.masks_by_numbering.items())

    def is_disjoint(self, other: Part) -> bool:
        own = self.masks_by_numbering
        return any(key in own and not own[key] & mask for key, mask in other.masks_by_numbering.items())

    def select(self, numbering: Numbering, mask: int) -> Part | None:
        """Those of its rows that have these numbers."""
        if numbering.size > _MAX_SIZE:
            return None
        if self == numbering.domain:
            mask &= (1 << len(self)) - 1
            return self if mask.bit_count() == len(self) else Part(mask, numbering)
        return Part(mask & self.mask, numbering) if self.numbering == numbering else None

    def numbering_in(self, order: Numbering) -> Numbering:
        """The numbering of its rows in an order."""
        if order.domain == self:
            return order
        return Numbering(self, order.order if order.order and not order.shuffle else order)


class Draws:
    """Tells which rows of a root some `Rows` are.

    Args:
        root: all rows of a source.
        column_name: returns the name of the root's column that a value is, or None.
    """

    def __init__(self, root: Rows, records: Records, column_name: Callable[[Symbol], str | None]) -> None:
        self._root, self._records, self._column_name = root, records, column_name
        self._whole = Part((1 << records[root.unit.table].n_rows) - 1)
        self.numbering_of = cache(self._numbering_of)
        """Returns the numbering that a value is; None unless it only counts, shuffles or splits drawn rows."""
        self._tested = cache(self._numbers_where)
        self._group_counts: dict[tuple[Symbol, int], int] = {}
        """The number of rows whose group has one of some places, by the place and the mask of those."""

    def note_count(self, rows: Rows, count: int) -> None:
        """Learns the number of some rows. No bound tells it if they are drawn by groups."""
        for place, mask in self._group_masks(rows).items():
            among = _rows_numbered_by(place)
            tests = {test for test in rows.conditions if places_tested(test) == place}
            domain = self.part_of(among)
            if domain and not rows.links and rows.conditions - tests == among.conditions:
                self._group_counts.setdefault((place, mask), count)
                self._group_counts.setdefault((place, self._whole.mask & ~mask), len(domain) - count)

    def _group_masks(self, rows: Rows) -> dict[Symbol, int]:
        """Returns, for each numbering of groups that some conditions test, the places that they keep."""
        masks: dict[Symbol, int] = {}
        for condition in rows.sorted_conditions:
            place = places_tested(condition)
            if not (place and group_key_of(place)):
                continue
            # A shuffle of more groups than rows would have places beyond the masks.
            if place.kind != "shuffled" or shuffle_of(place).rows <= len(self._whole):
                masks[place] = masks.get(place, -1) & places_where(condition, len(self._whole))
        return masks

    def _tests_of(self, rows: Rows) -> list[tuple[Numbering, int] | None]:
        """Returns the numbers that each condition keeps, or None for one that tests anything else."""
        masks = self._group_masks(rows)
        of_rows = (test for test in rows.sorted_conditions if places_tested(test) not in masks)
        return [*map(self._tested, of_rows), *map(self._numbers_of_groups, masks, masks.values())]

    def _numbers_of_groups(self, place: Symbol, mask: int) -> tuple[Numbering, int] | None:
        """Some groups and all others count as a chosen split in two, in which those with the place 0 come first."""
        first = mask if mask & 1 else self._whole.mask & ~mask
        count, domain = self._group_counts.get((place, first)), self.part_of(_rows_numbered_by(place))
        if count is None or domain is None:
            return None
        below = (1 << max(count, 0)) - 1
        return Numbering(domain, choice=(place, first)), below if mask == first else ~below

    def part_of(self, rows: Rows) -> Part | None:
        """Returns the part that some rows are, or None if anything but their numbers decides them."""
        is_drawn = not rows.links and all(self._tests_of(rows))
        part, is_exact = self._selected(rows)
        return part if is_drawn and is_exact else None

    def is_number(self, value: Symbol) -> bool:
        """Returns whether a value is the number of a row in a draw, plus a constant."""
        return self.numbering_of(_without_offset(value)[0]) is not None

    def part_around(self, rows: Rows) -> Part | None:
        """Returns the smallest part that is shown to hold some rows, or None if they are not the root's."""
        return self._selected(rows)[0]

    def _selected(self, rows: Rows) -> tuple[Part | None, bool]:
        """Applies the tests of row numbers, the outermost draw first. Also returns whether all of them fit."""
        if rows.unit != self._root.unit:
            return None, False
        part, is_exact = self._whole, True
        tests = filter(None, self._tests_of(rows))
        for numbering, mask in sorted(tests, key=lambda test: len(test[0].domain.masks_by_numbering)):
            selected = part.select(numbering, mask)
            is_exact &= selected is not None
            part = part if selected is None else selected
        return part, is_exact

    def _numbers_where(self, test: Symbol) -> tuple[Numbering, int] | None:
        """Returns the numbers for which a test is true, if it only compares one numbering with constants."""
        match test:
            case Symbol("and" | "not" | Kind.WITHOUT, terms):
                tested = [*filter(None, map(self._tested, terms))]
                if len(tested) < len(terms) or len({numbering for numbering, _ in tested}) != 1:
                    return None
                mask = -1
                for _, of_term in tested:
                    mask &= of_term
                return tested[0][0], mask if test.kind == "and" else ~mask
            case Symbol("=", (Symbol(Kind.PART) as split, index)) if numbering := self.numbering_of(split):
                sizes = [self._records[table].n_rows for table in split.table.split()]
                place = int(index.name)
                return numbering, (1 << sizes[place]) - 1 << sum(sizes[:place])
            case Symbol("<" | ">=", (value, bound)) if _is_whole_number(bound):
                number, offset = _without_offset(value)
                if numbering := self.numbering_of(number):
                    below = (1 << max(min(int(bound.name) - offset, len(numbering.domain)), 0)) - 1
                    return numbering, below if test.kind == "<" else ~below
        return None

    def _numbering_of(self, number: Symbol) -> Numbering | None:
        if number.kind == "shuffled":
            numbering = self._shuffled(number)
        elif number.kind in (Kind.POSITION, Kind.CHOSEN, Kind.PART, Kind.NUMBER) and number.rows:
            numbering = self._counted(number, number.rows)
        else:
            return None
        return numbering if numbering and numbering.size <= _MAX_SIZE else None

    def _counted(self, number: Symbol, rows: Rows) -> Numbering | None:
        domain = self.part_of(rows)
        if domain is None:
            return None
        match number:
            case Symbol(Kind.POSITION):
                return Numbering(domain)
            case Symbol(Kind.CHOSEN | Kind.PART, ()):
                return Numbering(domain, choice=number)
            case Symbol(Kind.NUMBER, (key,)) if order := self.numbering_of(key):
                return domain.numbering_in(order)
        return None

    def _shuffled(self, place: Symbol) -> Numbering | None:
        shuffle, strata = shuffle_of(place), strata_of(place)
        column = None
        if not shuffle.classes:
            order = self.numbering_of(place.args[0])
        elif strata and len(strata.order) == 1:
            order = self.numbering_of(Symbol(Kind.NUMBER, tuple(strata.order), rows=strata.rows))
            classes = self._classes_by_first_row(strata.classes, order) if shuffle.folds else strata.classes
            if (column := self._column_name(classes) if classes else None) is None:
                return None
        else:
            return None
        if order is None or shuffle.rows != len(order.domain):
            return None
        return Numbering(order.domain, order, shuffle, strata=column)

    def _classes_by_first_row(self, classes: Symbol, order: Numbering | None) -> Symbol | None:
        """Returns the label, if each class is known by the number of its first row, as folds take them."""
        match classes:
            case Symbol(Kind.STATISTIC, (number, Symbol(_, (label,)), Symbol(_, ())), "min", Rows() as rows):
                is_same = order and self.numbering_of(_without_offset(number)[0]) == order
                return label if order and is_same and self.part_of(rows) == order.domain else None
        return None


def _rows_numbered_by(place: Symbol) -> Rows:
    """Returns the rows whose groups a place numbers."""
    number = place.args[0] if place.kind == "shuffled" else place
    rows = number.args[0].rows
    assert rows
    return rows


def _is_whole_number(value: Symbol) -> bool:
    return value.kind == Kind.LITERAL and value.settings == "number" and value.name.isdecimal()


def _without_offset(value: Symbol) -> tuple[Symbol, int]:
    offset = 0
    while value.kind in ("+", "-") and len(value.args) == 2 and _is_whole_number(value.args[1]):
        offset += int(value.args[1].name) * (1 if value.kind == "+" else -1)
        value = value.args[0]
    return value, offset

"""Gadgets that relate rows by their keys: distinctness, lookups that may fail, and groups."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import cache, cached_property, partial
from typing import NamedTuple

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.circuit import MANY_ROWS, Circuit, Space
from zkp_nb.circuits.plans.constraints import Balance, Nonnegative, PublicRows
from zkp_nb.circuits.plans.integers import Integers, Places
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import ONE, ZERO, Term, lift
from zkp_nb.errors import StatementFalse
from zkp_nb.util.arrays import np


class Key(NamedTuple):
    """The key of each row.

    Attributes:
        order: the parts by which keys are told apart, the most significant first; at least one.
        rest: further parts that equal keys share: the tails of hashes.
    """

    order: tuple[Term, ...]
    rest: tuple[Term, ...] = ()

    @classmethod
    def of(cls, order: Sequence[Term], rest: Sequence[Term] = ()) -> Key:
        """A key of linear parts."""
        return cls(tuple(each.flat() for each in order) or (ZERO,), tuple(each.flat() for each in rest))

    @property
    def parts(self) -> tuple[Term, ...]:
        """All parts of the key."""
        return self.order + self.rest


def key_ranks(*sides: tuple[Rows, Key]) -> list[Places]:
    """The rank of each row's key among those of all sides, and -1 for rows that are not live; for the prover."""
    masks = [rows.mask for rows, _ in sides]
    parts = [
        integers.concat(
            [
                rows.space.sort_values(key.order[at])[mask]
                for (rows, key), mask in zip(sides, masks, strict=True)
            ]
        )
        for at in range(len(sides[0][1].order))
    ]
    ranks, side_ranks = integers.ranks(parts, len(parts[0])), []
    for mask in masks:
        own, count = np.full(len(mask), -1), int(mask.sum())
        own[mask], ranks = ranks[:count], ranks[count:]
        side_ranks.append(own)
    return side_ranks


def is_unique(rows: Rows, key: Key) -> bool:
    """Whether no two live rows have the same key, for the prover."""
    (ranks,) = key_ranks((rows, key))
    return int(ranks.max()) + 1 == int((ranks >= 0).sum())


def copy_terms(
    terms: Sequence[Term], source: Space, target: Space, places: Callable[[], Places]
) -> list[Term]:
    """Witness columns that hold the terms of other rows; constants stay as they are. The caller proves the copy."""

    def cells(term: Term) -> Integers:
        return integers.take(source.values(term), places())

    copies = {
        term: term if term.constant is not None else target.wire(term.low, term.high, partial(cells, term))
        for term in dict.fromkeys(terms)
    }
    return [copies[term].within(term.low, term.high) for term in terms]


def public_table(circuit: Circuit, table: Sequence[Sequence[int]]) -> tuple[Rows, list[Term]]:
    """A public table of at least one row, as witness columns for `look_up`. The prover keeps its order of rows."""
    listed = tuple(map(tuple, table))

    def column(rows: Rows, cells: Sequence[int]) -> Term:
        low, high = min(cells), max(cells)
        return lift(low) if low == high else rows.space.wire(low, high, lambda: np.array(cells, object))

    def make() -> tuple[Rows, list[Term]]:
        rows = Rows(circuit.space(len(listed)))
        columns = [column(rows, cells) for cells in zip(*listed, strict=True)]
        circuit.add(Balance((rows.side(columns),), PublicRows.of(listed)))
        return rows, columns

    return circuit.once(("constants", listed), make)


def use_counts(places: Callable[[], Places], source: Space) -> Term:
    """How often each row is looked up. It needs no constraint: a row that is not there cannot cancel."""
    return source.wire(0, 0, lambda: integers.sum_by(np.ones_like(places()), places(), source.rows))


def look_up(
    rows: Rows, key: Sequence[Term], source: Rows, source_key: Sequence[Term], terms: Sequence[Term],
    places: Callable[[], Places],
) -> list[Term]:  # fmt: skip
    """The terms of some live row of the source with the same key, for every live row."""
    copies, grounded = copy_terms(terms, source.space, rows.space, places), rows.circuit.grounded
    for term, copy in zip(terms, copies, strict=True) if rows.live == ONE else ():
        if (wire := term.wire) and wire in grounded and copy.wire:
            grounded[copy.wire] = grounded[wire]
    rows.circuit.balance(
        [rows.side([*key, *copies])], [source.side([*source_key, *terms], [use_counts(places, source.space)])]
    )
    return copies


class Lookup:
    """Like `look_up`, for terms that are asked for one after another. One balance proves them all, at the end."""

    def __init__(
        self,
        rows: Rows,
        key: Sequence[Term],
        source: Rows,
        source_key: Sequence[Term],
        places: Callable[[], Places],
    ) -> None:
        self._spaces, self._places = (source.space, rows.space), cache(places)
        self._found: dict[Term, Term] = {}
        self._is_closed = False

        def prove() -> None:
            self._is_closed = True
            theirs = source.side([*source_key, *self._found], [use_counts(self._places, source.space)])
            rows.circuit.balance([rows.side([*key, *self._found.values()])], [theirs])

        rows.circuit.defer(prove)

    def get(self, terms: Sequence[Term]) -> list[Term]:
        """The terms of the row that was found."""
        self._spaces[0].circuit.check_open(is_closed=self._is_closed)
        new = [each for each in dict.fromkeys(terms) if each.constant is None and each not in self._found]
        self._found.update(zip(new, copy_terms(new, *self._spaces, self._places), strict=True))
        return [self._found.get(each, each).within(each.low, each.high) for each in terms]


@dataclass(frozen=True)
class Chain:
    """Rows with distinct keys, each with the next key in ascending order.

    Attributes:
        after: the next key; after the last one, a bound above all keys.
        first: the least key or that bound, in the space of one row.
    """

    rows: Rows
    key: Key
    after: Sequence[Term]
    first: Sequence[Term]


def _sentinel_key(sign: int, *sides: tuple[Rows, Key]) -> list[Term]:
    """A key just above or below all these, in the space of one row. Any value is sound, and a near one is cheap."""
    leading, unit = [key.order[0] for _, key in sides], sides[0][0].circuit.space(1)

    def cells() -> Integers:
        if unit.circuit.held:  # All ranges of rows must use the same.
            return integers.full(1, high if sign > 0 else low)
        numbers = np.concatenate([rows.space.values(key.order[0])[rows.mask] for rows, key in sides])
        return integers.full(
            1, int(numbers.max() if sign > 0 else numbers.min()) + sign if len(numbers) else 0
        )

    low, high = min(0, *(each.low for each in leading)) - 1, max(0, *(each.high for each in leading)) + 1
    return [unit.wire(low, high, cells), *[ZERO] * (len(sides[0][1].order) - 1)]


def chain(rows: Rows, key: Key, *probes: tuple[Rows, Key]) -> Chain:
    """Requires the keys to be distinct.

    Args:
        probes: keys that will be looked for, which the upper bound must exceed too.
    """
    ends, unit = _sentinel_key(1, (rows, key), *probes), Rows(rows.circuit.space(1))

    def end(at: int) -> int:
        return int(unit.space.values(ends[at])[0])

    @cache
    def sorted_rows() -> Places:
        (ranks,) = key_ranks((rows, key))
        return np.append(integers.stable_order([ranks], len(ranks))[int((ranks < 0).sum()) :], -1)

    def next_keys(at: int) -> Integers:
        places = np.full(rows.count, -1)
        places[sorted_rows()[:-1]] = sorted_rows()[1:]
        successors = integers.take(rows.space.values(key.order[at]), places, end(at))
        return np.where(rows.mask, successors, 0)

    def first_key(at: int) -> Integers:
        return integers.take(rows.space.values(key.order[at]), sorted_rows()[:1], end(at))

    bounds = [(min(it.low, 0), max(it.high, top.high)) for it, top in zip(key.order, ends, strict=True)]
    after = [rows.space.wire(*bound, partial(next_keys, at)) for at, bound in enumerate(bounds)]
    first = [unit.space.wire(*bound, partial(first_key, at)) for at, bound in enumerate(bounds)]
    rows.circuit.balance([rows.side(key.order), unit.side(ends)], [rows.side(after), unit.side(first)])
    rows.require_order([next_ - own for next_, own in zip(after, key.order, strict=True)], strict=True)
    rows.note_key(key.order)
    return Chain(rows, key, after, first)


def match(rows: Rows, key: Key, build: Chain, terms: Sequence[Term]) -> tuple[Term, list[Term]]:
    """Whether the chain has the key of each live row; and the terms of that row, where it has.

    Each row looks up the two neighbouring keys of the chain that enclose its own.
    """
    source, unit, width = build.rows, Rows(rows.circuit.space(1)), len(key.order)

    @cache
    def places() -> Places:
        """The chain's row with the greatest key that is not greater; -1 if there is none, -2 on dead rows."""
        own, theirs = key_ranks((rows, key), (source, build.key))
        live = np.flatnonzero(theirs >= 0)
        live = live[np.argsort(theirs[live])]
        preceding = np.append(live, -1)[np.searchsorted(theirs[live], own, "right") - 1]
        return np.asarray(np.where(own < 0, -2, preceding))

    def neighbour(term: Term, before: Term) -> Term:
        def cells() -> Integers:
            numbers = integers.take(source.space.values(term), places(), int(unit.space.values(before)[0]))
            return np.where(places() == -2, 0, numbers)

        return rows.space.wire(min(term.low, before.low), max(term.high, before.high), cells)

    carried = [each for each in dict.fromkeys(terms) if each.constant is None]
    real = [*build.key.order, *build.after, *build.key.rest, ONE, *carried]
    before = [
        *_sentinel_key(-1, (rows, key), (source, build.key)),
        *build.first,
        *[ZERO] * (len(real) - 2 * width),
    ]
    neighbours = [neighbour(*pair) for pair in zip(real, before, strict=True)]
    below = unit.space.wire(0, 0, lambda: np.array([(places() == -1).sum()]))
    rows.circuit.balance(
        [rows.side(neighbours)],
        [source.side(real, [use_counts(places, source.space)]), unit.side(before, [below])],
    )
    lower, upper, others = neighbours[:width], neighbours[width : 2 * width], neighbours[2 * width :]
    hit = rows.require_order([own - each for own, each in zip(key.order, lower, strict=True)])
    rows.require_order([each - own for own, each in zip(key.order, upper, strict=True)], strict=True)
    for own, other in zip([*key.rest, ONE], others, strict=False):
        rows.require_zero(hit * (own - other))
    taken = dict(zip(carried, others[len(key.rest) + 1 :], strict=True))
    return hit, [taken.get(term, term).within(term.low, term.high) for term in terms]


class Groups:
    """The groups of rows with equal keys. Each is represented by one of its rows, so their number stays hidden.

    Args:
        key: None for one group of all rows, which exists even without rows.
        probes: see `chain`.
        count: the number of groups if it is public. The representatives are then copied to a space of that size.

    Attributes:
        heads: the representatives.
        head_key: the parts of their keys.
    """

    def __init__(
        self, rows: Rows, key: Key | None, *probes: tuple[Rows, Key], count: int | None = None
    ) -> None:
        self.rows, self.key, self._count = rows, key, count
        self.places = cache(self._places)
        self._totals: dict[Term, Term] = {}
        self._proven = 0
        self._members: Lookup | None = None
        self._copies: dict[Term, Term] = {}
        self._row_key = self.head_key = key.parts if key else (ZERO,)
        if key is None:
            self.heads = Rows(rows.circuit.space(1))
        else:
            self._place_heads(key)
            own = Key(tuple(self.head_terms(key.order)), tuple(self.head_terms(key.rest)))
            self.head_key = own.parts
            self._require_distinct(own, probes)
        self.size = self.total(ONE).within(int(key is not None), rows.count)
        if self._copies:
            self._require_members()

    def _place_heads(self, key: Key) -> None:
        rows = self.rows
        if self._count is None:
            self.heads = rows.subset(lambda: self.places() == np.arange(rows.count))
            return
        self.heads = Rows(rows.circuit.space(self._count))
        if rows.circuit.version == 1:
            self._members = Lookup(self.heads, [], rows, [], self._first_rows)
        else:
            copies = copy_terms(key.parts, rows.space, self.heads.space, self._first_rows)
            self._copies = dict(zip(key.parts, copies, strict=True))

    def _require_distinct(self, key: Key, probes: Sequence[tuple[Rows, Key]]) -> None:
        self.chain = chain(self.heads, key, *probes)

    def _require_members(self) -> None:
        # A group that is not empty has the key of some row, so the keys need no lookup in all the rows.
        self.rows.circuit.add(
            Nonnegative(self.heads.count, self.heads.live, self.size - 1, self.rows.count.bit_length())
        )

    @classmethod
    def of(cls, rows: Rows, key: Key | None, count: int | None = None) -> Groups:
        """The groups, shared with every other operator that has the same rows and key."""
        name = "groups", rows.count, rows.live, key, count
        return rows.circuit.once(name, lambda: cls(rows, key, count=count))

    @cached_property
    def _first_rows_and_group_ids(self) -> tuple[Places, Places]:
        """The first row of each group, and the number of each row's group or -1."""
        assert self.key
        (ranks,) = key_ranks((self.rows, self.key))
        numbers, firsts = np.unique(ranks, return_index=True)
        firsts = firsts[numbers >= 0]
        if self.rows.circuit.proving and self._count not in (None, len(firsts)):
            raise StatementFalse(f"The plan gives {len(firsts):,} rows, and the table has {self._count:,}.")
        return firsts, ranks

    def _first_rows(self) -> Places:
        return np.resize(self._first_rows_and_group_ids[0], self.heads.count)

    def _places(self) -> Places:
        """The representative of each row, or -1."""
        if self.key is None:
            return np.where(self.rows.mask, 0, -1)
        firsts, numbers = self._first_rows_and_group_ids
        return (
            integers.take(firsts, numbers, -1)
            if self._count is None
            else np.minimum(numbers, self._count - 1)
        )

    def head_terms(self, terms: Sequence[Term]) -> list[Term]:
        """Terms of one row of each group, on its representative."""
        if self.key is None or self._count is None:
            return [*terms]
        terms = [term.flat() for term in terms]
        copies = self._copies.copy()
        if others := [term for term in terms if term.constant is None and term not in copies]:
            self._members = self._members or Lookup(
                self.heads, self.head_key, self.rows, self._row_key, self._first_rows
            )
            copies.update(zip(others, self._members.get(others), strict=True))
        return [copies.get(term, term).within(term.low, term.high) for term in terms]

    def total(self, term: Term) -> Term:
        """The sum of a term over each group."""
        term, count = term.flat() if self.rows.circuit.version == 1 else term, self.rows.count
        if term == ZERO and self.rows.circuit.is_large(count):
            return ZERO
        if term not in self._totals:
            self.rows.circuit.defer(self.close)
            self._totals[term] = self.heads.space.wire(0, 0, partial(self._sums, term))
        return self._totals[term].within(min(term.low, 0) * count, max(term.high, 0) * count)

    def _sums(self, term: Term) -> Integers:
        space = self.rows.space
        if self.key is None and space.held > MANY_ROWS:
            return integers.full(1, space.total(term, self.rows.mask))
        return integers.sum_by(space.values(term), self.places(), self.heads.count)

    def broadcast(self, terms: Sequence[Term]) -> list[Term]:
        """Terms of the representatives, on every row of their groups."""
        return [*terms] if all(each.constant is not None for each in terms) else self._lookup.get(terms)

    @cached_property
    def _lookup(self) -> Lookup:
        return Lookup(self.rows, self._row_key, self.heads, self.head_key, self.places)

    def close(self) -> None:
        """Proves the sums that are not proven yet, with one balance. The circuit calls it at the end."""
        terms = [*self._totals][self._proven :]
        self._proven = len(self._totals)
        if terms:
            totals = [self._totals[each] for each in terms]
            self.rows.circuit.balance(
                [self.rows.side(self._row_key, terms)], [self.heads.side(self.head_key, totals)]
            )

"""Joins of any kind, on any condition.

Where the right keys are distinct, each left row looks up its partner, and the result stays in the left space.
Otherwise the pairs are listed in a space of their own. The strategy is the prover's public choice.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import replace
from enum import IntEnum
from functools import cache
from itertools import permutations
from typing import Final

from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.ascending_keys import require_distinct
from zkp_nb.circuits.plans.circuit import SMALL, Repetition, Subject
from zkp_nb.circuits.plans.integers import Places
from zkp_nb.circuits.plans.keys import Groups, Key, chain, copy_terms, is_unique, key_ranks, look_up, match
from zkp_nb.circuits.plans.leaks import Leak
from zkp_nb.circuits.plans.relation import Relation, null_unless, union
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.strings.labels import unify_encoding
from zkp_nb.circuits.plans.terms import LIMIT, ONE, ZERO, Term, all_bits, any_bit, overflow_error
from zkp_nb.circuits.plans.values import Value, key_of, need_reals, of_literal, rebuild, terms_of, unify
from zkp_nb.circuits.wording import quoted
from zkp_nb.formats.plan.expressions import NULL, Call, Expr, Unsupported, columns_of
from zkp_nb.srs import MAX_ROWS
from zkp_nb.util.arrays import np
from zkp_nb.util.memory import available_memory

_PAIR_BYTES: Final = 1_024
"""The least memory that proving takes for each listed pair: 32 columns of field elements."""


class Strategy(IntEnum):
    """How the left rows find their partners. Each is sound, and all but the first need distinct right keys."""

    PAIRS = 0
    MATCH = 1
    """A left row may have no partner."""
    TOTAL = 2
    """Every left row has a partner."""
    FOREIGN_KEY = 3
    """Like `TOTAL`, matched against the unfiltered right space. A partner counts only if it is live."""


_STRATEGY_REVEALS: Final = {
    Strategy.PAIRS: "keys may repeat",
    Strategy.MATCH: "the second key is unique, and a row may have no partner",
    Strategy.TOTAL: "the second key is unique, and every row has a partner",
    Strategy.FOREIGN_KEY: "the second key is unique in its whole table, and every row has a partner there",
}


def _non_null_key(rows: Rows, values: Sequence[Value]) -> tuple[Rows, Key]:
    """The rows on which none of the values is null, and the values as their key."""
    return rows.where(all_bits(value.present for value in values)), key_of(values, nulls=False)


class Equijoin:
    """Two relations with the equalities among some conditions as their keys.

    Attributes:
        rest: the other conditions.
        is_aligned: both keys are the row number of one space, so each row's partner lies in the same row.
    """

    def __init__(self, left: Relation, right: Relation, conditions: Sequence[Expr]) -> None:
        self.left, self.right = left, right
        self.rest: list[Expr] = []
        keys: list[list[Value]] = []
        self._key_exprs: list[tuple[Expr, Expr]] = []
        for condition in conditions:
            sides = _equality_sides(condition, left.columns, right.columns)
            pair = [left.value(sides[0]), right.value(sides[1])] if sides else []
            pair = [] if need_reals(*pair) else unify(*unify_encoding([left.rows, right.rows], pair))
            if sides and pair and all(each.divisor == ONE for each in pair):
                self._key_exprs.append(sides)
                is_null_safe = isinstance(condition, Call) and condition.function == "not_distinct"
                keys += _null_safe_keys(pair) if is_null_safe else [pair]
            else:
                self.rest.append(condition)
        space = left.rows.space
        self.is_aligned = len(keys) == 1 and all(
            (key.number, key.null) == (space.index, ZERO) for key in keys[0]
        )
        self.has_keys = bool(keys)
        self.probe, self.probe_key = _non_null_key(left.rows, [pair[0] for pair in keys])
        self.build, self.build_key = _non_null_key(right.rows, [pair[1] for pair in keys])

    def strategy(self) -> Strategy:
        """The strategy that the prover takes."""
        return Strategy(self.build.circuit.join_strategy(self.build.count, self._cheapest_strategy))

    @property
    def is_lookup(self) -> bool:
        """Whether the right keys are distinct whatever the data."""
        return self.is_aligned or self.build.is_key(self.build_key.order)

    def leak(self, strategy: int) -> Leak | None:
        """What the choice of a strategy reveals."""
        if self.is_aligned:
            return None
        if not self.has_keys:
            text = "a table whose rows are attached to every row of another has at most one row"
            return Leak(text) if strategy else None
        left, right = self._key_name(0), self._key_name(1)
        return Leak(f"in the join of {left} with {right}, {_STRATEGY_REVEALS[Strategy(strategy)]}")

    def _key_name(self, side: int) -> str:
        names = sorted(columns_of(*(pair[side] for pair in self._key_exprs)))
        return ", ".join(map(quoted, names)).replace("{", "{{").replace("}", "}}")

    def _cheapest_strategy(self) -> Strategy:
        if self.is_aligned:
            return Strategy.MATCH
        if not is_unique(self.build, self.build_key):
            return Strategy.PAIRS
        # The foreign key comes first, as it discloses nothing about the effect of a filter.
        for strategy in (Strategy.FOREIGN_KEY, Strategy.TOTAL):
            source = self._source(strategy)
            if strategy is Strategy.TOTAL and not source.is_key(self.build_key.order):
                continue
            if (
                is_unique(source, self.build_key)
                and (self._partner_indices(source)[self.probe.mask] >= 0).all()
            ):
                return strategy
        return Strategy.MATCH

    def _source(self, strategy: Strategy) -> Rows:
        return Rows(self.build.space) if strategy is Strategy.FOREIGN_KEY else self.build

    def _partner_indices(self, source: Rows) -> Places:
        own, theirs = key_ranks((self.probe, self.probe_key), (source, self.build_key))
        places = np.full(len(own) + len(theirs) + 1, -1)
        places[theirs[theirs >= 0]] = np.flatnonzero(theirs >= 0)
        return np.asarray(places[own])

    def look_up(self, strategy: Strategy, wanted: Collection[str]) -> Relation:
        """The left rows that have a partner, with its columns. Requires the right keys to be distinct."""
        values = self.right.select(wanted)
        hit, terms = self.partner(strategy, terms_of(values))
        return Relation(self.probe.where(hit), self.left.columns | rebuild(values, terms))

    def partner(self, strategy: Strategy, terms: Sequence[Term]) -> tuple[Term, list[Term]]:
        """The bit that a left row has a partner, and the partner's terms."""
        probe, source = (self.probe, self.probe_key), self._source(strategy)
        if self.is_aligned:
            return self.build.live, [*terms]
        if strategy is Strategy.MATCH:
            return match(*probe, chain(self.build, self.build_key, probe), terms)
        if any(each.size >= LIMIT for each in (*self.probe_key.order, *self.build_key.order)):
            raise overflow_error()  # A lookup compares modulo the prime.
        require_distinct(source, self.build_key)
        wanted = [self.build.live if strategy is Strategy.FOREIGN_KEY else ONE, *terms]
        places = cache(lambda: self._partner_indices(source))
        hit, *taken = look_up(self.probe, self.probe_key.parts, source, self.build_key.parts, wanted, places)
        if self.probe.circuit.is_lean and self.probe.live == ONE:
            self._note_looked_up_columns()
        return hit, taken

    def _note_looked_up_columns(self) -> None:
        """Notes that every left key is a right key, which can prove its type."""
        for ours, theirs in zip(self.probe_key.order, self.build_key.order, strict=True):
            if ours.wire and theirs.wire and ours.wire.dataset and theirs.wire.dataset:
                self.probe.circuit.looked_up.append((ours.wire, theirs.wire))

    def count_partners(self) -> tuple[Rows, Term]:
        """The left rows that have partners, and how many."""
        groups = Groups(self.build, self.build_key, (self.probe, self.probe_key))
        hit, (count,) = match(self.probe, self.probe_key, groups.chain, [groups.size])
        return self.probe.where(hit), count

    def pairs(self, wanted: Collection[str]) -> tuple[Relation, Term]:
        """All pairs of rows with equal keys, and the number of the left row of each."""
        matched, count = self.count_partners()
        left, right, circuit = self.left.select(wanted), self.right.select(wanted), self.probe.circuit
        bits = circuit.prefer(
            (self.probe.count + self.build.count).bit_length(),
            MAX_ROWS.bit_length(),
            lambda: _pair_space_log2(int(matched.values(count).sum())),
            _pairs_leak,
        )
        space = circuit.pair_space(1 << bits)

        @cache
        def places() -> tuple[Places, Places]:
            own, theirs = key_ranks((matched, self.probe_key), (self.build, self.build_key))
            order, counts = np.argsort(theirs, kind="stable"), matched.values(count)
            lefts = np.repeat(np.arange(matched.count), counts)
            offsets = np.arange(len(lefts)) - (np.cumsum(counts) - counts)[lefts]
            rights = order[np.searchsorted(theirs[order], own[lefts]) + offsets]
            padding = np.full(space.rows - len(lefts), -1)
            return np.append(lefts, padding), np.append(rights, padding)

        rows = Rows(space, space.bit(lambda: places()[0] >= 0))
        sent = [matched.space.index, *self.probe_key.parts, *terms_of(left)]
        copies = copy_terms(sent, matched.space, space, lambda: places()[0])
        circuit.balance([rows.side(copies)], [matched.side(sent, [count])])
        key = copies[1 : 1 + len(self.probe_key.parts)]
        wanted_terms = [self.build.space.index, *terms_of(right)]
        partner, *terms = look_up(
            rows, key, self.build, self.build_key.parts, wanted_terms, lambda: places()[1]
        )
        # Each left row is listed as often as it has partners, and no pair twice: so every pair is there.
        chain(rows, Key.of([copies[0] * self.build.count + partner]))
        return Relation(rows, rebuild(left, copies[1 + len(key) :]) | rebuild(right, terms)), copies[0]


def _null_safe_keys(pair: Sequence[Value]) -> list[list[Value]]:
    """Keys without nulls that are equal where two values are not distinct."""
    flags = [[Value("bool", each.null) for each in pair]] if any(each.null != ZERO for each in pair) else []
    return [[replace(each.zero_nulls(), null=ZERO) for each in pair], *flags]


def _pairs_leak(bits: int) -> Leak:
    low = (1 << bits - 1) + 1 if bits > _pair_space_log2(0) else None
    return Leak("the number of pairs of rows with equal keys in a join is {range}", low, 1 << bits)


def _pair_space_log2(pairs: int) -> int:
    """The base-2 logarithm of a space for that many pairs, which discloses their number only roughly."""
    bits = max(pairs - 1, 63).bit_length()
    if 1 << bits > MAX_ROWS:
        raise Unsupported(
            f"A join has more than {1 << MAX_ROWS.bit_length() - 1:,} pairs of rows with equal keys."
        )
    if _PAIR_BYTES << bits > available_memory():
        raise Unsupported(
            "A join has more pairs of rows with equal keys than a proof can list in the free memory."
        )
    return bits


def _equality_sides(
    condition: Expr, left: Collection[str], right: Collection[str]
) -> tuple[Expr, Expr] | None:
    """The left and the right expression of an equality between two relations."""
    if (
        isinstance(condition, Call)
        and condition.function in ("=", "not_distinct")
        and len(condition.args) == 2
    ):
        for a, b in (condition.args, condition.args[::-1]):
            if (
                (ours := columns_of(a))
                and (theirs := columns_of(b))
                and ours <= {*left}
                and theirs <= {*right}
            ):
                return a, b
    return None


def _apply_own_conditions(relation: Relation, conditions: Sequence[Expr]) -> tuple[Relation, list[Expr]]:
    """Applies the conditions that read only this relation, and returns the others."""
    own = [each for each in conditions if columns_of(each) <= relation.columns.keys()]
    return relation.where(relation.all_true(own)), [each for each in conditions if each not in own]


def inner_join(inputs: Sequence[Relation], conditions: Sequence[Expr], needed: Collection[str]) -> Relation:
    """The rows of the product of any number of relations for which all conditions are true."""
    relations = []
    for relation in inputs:
        relation, conditions = _apply_own_conditions(relation, conditions)
        relations.append(Relation(relation.rows, relation.columns))  # Equal inputs must be two objects.
    first_inputs = {id(relation): place for place, relation in enumerate(relations)}
    while len(relations) > 1:
        join, strategy = _next_join(relations, conditions)
        probing, looked_up = first_inputs[id(join.left)], first_inputs[id(join.right)]
        _note_repetition(join, strategy, is_converse=probing > looked_up)
        wanted = {*needed, *columns_of(*join.rest)}
        joined, conditions = _apply_own_conditions(
            join.look_up(strategy, wanted) if strategy else join.pairs(wanted)[0], join.rest
        )
        first_inputs[id(joined)] = min(probing, looked_up)
        relations = [
            joined,
            *(each for each in relations if each is not join.left and each is not join.right),
        ]
    return relations[0]


def _note_repetition(join: Equijoin, strategy: int, *, is_converse: bool) -> None:
    """Records whose rows a join may repeat. With `is_converse`, the right rows look up the left ones."""
    circuit = join.probe.circuit
    if not strategy:
        circuit.repetition = Repetition.BOTH_SIDES
    elif is_converse and not join.is_aligned:
        circuit.repetition = max(circuit.repetition, Repetition.ONE_SIDE)


def _next_join(relations: Sequence[Relation], conditions: Sequence[Expr]) -> tuple[Equijoin, Strategy]:
    """The two relations to join next, and how. Lookups of small tables come first."""
    joins = [Equijoin(left, right, conditions) for left, right in permutations(relations, 2)]
    joins = [each for each in joins if each.has_keys] or joins
    joins.sort(key=lambda join: (join.probe.count, join.build.count))

    def pick() -> int:
        return next(
            (len(Strategy) * at + how for at, each in enumerate(joins) if (how := each.strategy())), 0
        )

    def reveals(chosen: int) -> Leak | None:
        return joins[chosen // len(Strategy)].leak(chosen % len(Strategy))

    # Unless some keys are known to be distinct, the smallest table is taken for a lookup table.
    usual = min(joins, key=lambda join: (not join.is_lookup, join.build.count))
    default = len(Strategy) * joins.index(usual) + Strategy.MATCH
    chosen = relations[0].rows.circuit.prefer(
        default, len(Strategy) * len(joins), pick, reveals, Subject.JOIN, allows=usual.strategy
    )
    at, strategy = divmod(chosen, len(Strategy))
    return joins[at], Strategy(strategy)


def outer_join(
    how: str, left: Relation, right: Relation, conditions: Sequence[Expr], needed: Collection[str]
) -> Relation:
    """A `left`, `right`, `full`, `semi` or `anti` join."""
    if how == "right":
        return outer_join("left", right, left, conditions, needed)
    if how == "full":
        return _full_join(left, right, conditions, needed)
    right, own = _apply_own_conditions(right, conditions)
    join, converse = Equijoin(left, right, own), Equijoin(right, left, own)

    def pick() -> int:
        """A strategy; `len(Strategy)` is added if the right rows look up the left ones instead."""
        if strategy := join.strategy():
            return strategy
        is_cheap = how != "left" and not join.rest and right.rows.count <= SMALL
        return 0 if is_cheap or not (strategy := converse.strategy()) else len(Strategy) + strategy

    def reveals(chosen: int) -> Leak | None:
        return (join if chosen <= len(Strategy) else converse).leak(chosen % len(Strategy))

    usual = min(join, converse, key=lambda side: (not side.is_lookup, side.build.count))
    only_counts = how != "left" and not join.rest and not join.is_lookup
    default = 0 if only_counts else len(Strategy) * (usual is converse) + Strategy.MATCH
    chosen = left.rows.circuit.prefer(
        default,
        2 * len(Strategy),
        pick,
        reveals,
        Subject.JOIN,
        allows=lambda: only_counts or usual.strategy(),
    )
    is_converse, strategy = divmod(chosen, len(Strategy))
    if how == "left":
        _note_repetition(join, strategy, is_converse=bool(is_converse))
    if strategy and not is_converse:
        wanted = {*needed, *columns_of(*join.rest)}
        joined = _apply_own_conditions(join.look_up(Strategy(strategy), wanted), join.rest)[0]
        hit = joined.rows.live
        if how == "left":
            taken = {name: null_unless(hit, joined.columns[name]) for name in right.select(needed)}
            return Relation(left.rows, left.columns | taken)
    elif not strategy and how != "left" and not join.rest:
        hit = join.count_partners()[0].live
    else:
        wanted = {*(needed if how == "left" else ()), *columns_of(*join.rest)}
        if strategy:
            values = left.select(wanted)
            has_partner, (number, *terms) = converse.partner(
                Strategy(strategy), [left.rows.space.index, *terms_of(values)]
            )
            pairs = Relation(converse.probe.where(has_partner), right.columns | rebuild(values, terms))
        else:
            pairs, number = join.pairs(wanted)
        pairs = _apply_own_conditions(pairs, join.rest)[0]
        hit = _has_pair(left.rows, pairs.rows, number)
        if how == "left":
            return _with_unmatched(pairs, left.where(1 - hit), needed)
    return left.where(hit if how == "semi" else 1 - hit)


def _has_pair(rows: Rows, pairs: Rows, number: Term) -> Term:
    """The bit that some pair has the number of the row."""
    space = rows.space
    count = space.wire(
        0, pairs.count, lambda: integers.sum_by(pairs.values(ONE), pairs.values(number), space.rows)
    )
    rows.circuit.balance([pairs.side([number])], [Rows(space).side([space.index], [count])])
    return 1 - rows.is_zero(count)


def _full_join(
    left: Relation, right: Relation, conditions: Sequence[Expr], needed: Collection[str]
) -> Relation:
    join = Equijoin(left, right, conditions)
    if join.is_aligned and not join.rest:
        sides = [(each.rows.live, each.select(needed)) for each in (left, right)]
        columns = {name: null_unless(live, value) for live, own in sides for name, value in own.items()}
        return Relation(Rows(left.rows.space, any_bit(live for live, _ in sides)), columns)
    kept = outer_join("left", left, right, conditions, needed)
    return _with_unmatched(kept, outer_join("anti", right, left, conditions, needed), needed)


def _with_unmatched(matched: Relation, unmatched: Relation, needed: Collection[str]) -> Relation:
    columns = matched.select(needed)
    padded = {name: unmatched.columns.get(name, of_literal(NULL)) for name in columns}
    return union(Relation(matched.rows, columns), Relation(unmatched.rows, padded))

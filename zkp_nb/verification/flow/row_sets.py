"""What follows about two sets of rows from their conditions. False or None always means "not shown"."""

from __future__ import annotations

import struct
from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from datetime import date, datetime
from decimal import Decimal
from functools import cache, reduce
from itertools import combinations, product
from math import comb
from typing import Any, Final, TypeAlias

from zkp_nb.formats.plan.shuffles import Shuffle
from zkp_nb.verification.flow.operators import join_keys
from zkp_nb.verification.flow.symbols import NO, ONE, YES, Kind, Rows, Symbol, value_parts, walk, window_of

Outcomes: TypeAlias = frozenset[bool | None]
"""The truth values that a test may have. None is null."""

_ANY: Final[Outcomes] = frozenset({True, False, None})
_CONNECTIVES: Final = ("and", "or", "not", "coalesce", Kind.WITHOUT)
_OPPOSITES: Final = {"<": ">=", ">=": "<", ">": "<=", "<=": ">", "=": "!=", "!=": "="}
_SIGNS: Final = {"<": (-1,), "<=": (-1, 0), "=": (0,), "!=": (-1, 1), ">=": (0, 1), ">": (1,), "in": (0,)}
"""For each comparison with a literal, the signs of the difference for which it is true."""

# Limits on the work that a sender can cause. Beyond them, nothing is shown.
_MAX_WORK: Final = 200_000
_MAX_PAIRS: Final = 300
_MAX_DEPTH: Final = 50


def branches_of(rows: Rows) -> list[Rows]:
    """Returns the rows that a grouping, a union or another step has made these of; none for a source."""
    unit = rows.unit
    if unit.rows:
        return [unit.rows]
    return [part.rows for part in unit.args if part.kind == Kind.ROWS and part.rows]


def sources_of(rows: Rows) -> set[Symbol]:
    """Returns the sources that these rows are made of. Rows that were only looked up or summed up do not count."""

    def parts_of(symbol: Symbol) -> list[Symbol]:
        if symbol.rows is None:
            return []
        partners = (link.rows for link in _partner_links(symbol.rows))
        return [
            symbol.rows.unit,
            *(inner.symbol for inner in (*branches_of(symbol.rows), *partners) if inner),
        ]

    return {symbol for symbol in walk([rows.symbol], parts_of) if symbol.kind == Kind.SOURCE}


def own_sources(rows: Rows) -> set[Symbol]:
    """Returns the sources that these rows are made of, without any that was joined to them."""
    units = walk([rows.unit], lambda unit: [branch.unit for branch in branches_of(Rows(unit))])
    return {unit for unit in units if unit.kind == Kind.SOURCE}


def _partner_links(rows: Rows) -> list[Symbol]:
    return [link for link in rows.links if link.rows and link.rows.unit.kind != Kind.GROUPS]


def contains(whole: Rows, part: Rows) -> bool:
    """Whether every row of `part` is, or is made of, rows of `whole`."""

    @cache
    def is_within(inner: Rows, outer: Rows, depth: int) -> bool:
        if outer.unit == inner.unit:
            return outer.links == inner.links[: len(outer.links)] and outer.conditions <= inner.conditions
        if depth > _MAX_DEPTH:
            return False
        if outer.unit.kind == Kind.GROUPS and not outer.conditions and outer.unit.rows:
            return is_within(inner, outer.unit.rows, depth + 1)
        if any(link.rows and is_within(link.rows, outer, depth + 1) for link in _partner_links(inner)):
            return True
        branches = branches_of(inner)
        return bool(branches) and all(is_within(branch, outer, depth + 1) for branch in branches)

    return is_within(part, whole, 0)


def is_among(rows: Rows, whole: Rows) -> bool:
    """Whether some rows are the `whole`, less those that fail further conditions."""
    return (rows.unit, rows.links) == (whole.unit, whole.links) and whole.conditions <= rows.conditions


def are_disjoint(one: Rows, other: Rows) -> bool:
    """Whether no row is in both, nor are two of their rows made of the same one."""
    pairs = [(one, other)]
    seen = {*pairs}
    for first, second in pairs:
        if len(pairs) > _MAX_PAIRS:
            return False
        if first.unit == second.unit:
            if not _exclude_each_other(first, second):
                return False
        elif not sources_of(first).isdisjoint(sources_of(second)):
            # The later unit may be made of the earlier one.
            earlier, later = sorted((first, second), key=lambda rows: rows.unit.depth)
            if later.unit.kind not in (Kind.GROUPS, Kind.UNION):
                return False
            parts = [*branches_of(later), *(link.rows for link in _partner_links(later) if link.rows)]
            further = {(rows, earlier) for rows in parts} - seen
            pairs += further
            seen |= further
    return True


def made_of(rows: Rows) -> list[Rows]:
    """Returns these rows, and all that were stacked, grouped or joined to make them."""

    def parts_of(symbol: Symbol) -> list[Symbol]:
        if symbol.rows is None:
            return []
        partners = (link.rows for link in symbol.rows.links)
        return [inner.symbol for inner in (*branches_of(symbol.rows), *partners) if inner]

    return [symbol.rows for symbol in walk([rows.symbol], parts_of) if symbol.rows]


def may_repeat(rows: Rows) -> bool:
    """Whether the steps stack a row twice, join a table with itself, or make rows in a way that is not followed."""
    made = made_of(rows)
    pairs = sum(comb(len(branches_of(inner)), 2) for inner in made)
    return pairs > _MAX_PAIRS or any(map(_repeats_in_last_step, made))


def _repeats_in_last_step(rows: Rows) -> bool:
    if rows.unit.kind == Kind.STEP:
        return True
    seen = sources_of(Rows(rows.unit))
    for link in rows.links:
        if not is_keyed(link) or not link.rows or seen & sources_of(link.rows):
            return True
        seen |= sources_of(link.rows)
    return not all(are_disjoint(*pair) for pair in combinations(branches_of(rows), 2))


def copied_column(value: Symbol) -> Symbol | None:
    """Returns the column of a source that a value is, if each row has it from its own row or by a join on keys."""
    return _copies_in([value]).get(value)


def is_keyed(link: Symbol) -> bool:
    """Whether a join only compares unchanged columns of different sources, or the positions in two sources."""
    return _is_keyed(link, _copies_in(_keys_of(link)))


def _keys_of(link: Symbol) -> list[Symbol]:
    return [key for pair in join_keys(link.args[0]) for key in pair or ()]


def _copies_in(values: Iterable[Symbol]) -> dict[Symbol, Symbol]:
    """The source column of each of these values, and of their parts, that has one."""

    def parts_of(value: Symbol) -> Sequence[Symbol]:
        if value.kind == Kind.JOINED:
            return (value.args[0], *_keys_of(value.args[1]))
        return value_parts(value) if value.kind in (Kind.GROUP_KEY, Kind.STACKED) else ()

    copies: dict[Symbol, Symbol] = {}
    for value in walk(values, parts_of):
        if value.kind == Kind.COLUMN:
            copies[value] = value
        elif value.kind in (Kind.GROUP_KEY, Kind.STACKED) or (
            value.kind == Kind.JOINED and _is_keyed(value.args[1], copies)
        ):
            first, *others = map(copies.get, value_parts(value))
            if first and all(column and column.name == first.name for column in others):
                copies[value] = first
    return copies


def _is_keyed(link: Symbol, copies: Mapping[Symbol, Symbol]) -> bool:
    for pair in join_keys(link.args[0]):
        if pair is None:
            return False
        ours, theirs = (key if key.kind == Kind.POSITION else copies.get(key) for key in pair)
        if not (ours and theirs) or ours.kind != theirs.kind or ours.rows == theirs.rows:
            return False
    return True


def _exclude_each_other(one: Rows, other: Rows) -> bool:
    tests = [*(one.conditions ^ other.conditions)]
    logic = walk(tests, _operands)
    for given, tested in ((one, other), (other, one)):
        if not _may_hold(tested.conditions - given.conditions, logic, _implied_by(given, logic)):
            return True
    return any(not any(_may_hold(tests, logic, case) for case in cases) for cases in _cases_by_subject(logic))


def _operands(test: Symbol) -> Sequence[Symbol]:
    return test.args if test.kind in _CONNECTIVES else ()


def _implied_by(rows: Rows, logic: Iterable[Symbol]) -> dict[Symbol, bool | None]:
    """The outcomes of tests that all of these rows have."""
    known: dict[Symbol, bool | None] = dict.fromkeys(rows.conditions, True)
    for condition in rows.conditions:
        if condition.kind in _OPPOSITES:
            known[Symbol(_OPPOSITES[condition.kind], condition.args)] = False
    for test in logic:
        is_flag = test.kind == Kind.MATCHED or (test.kind == Kind.JOINED and test.args[0] == YES)
        if is_flag and _finds_itself(test.args[-1], rows):
            known[test] = True
    return known


def _finds_itself(link: Symbol, rows: Rows) -> bool:
    """Whether each of these rows has a partner, as each row of `test` has in `df.id.isin(test.id)`."""
    condition = link.args[0]
    match join_keys(condition), link.rows:
        case [(ours, theirs)], Rows() as right if not ours.is_nullable or condition.kind == "not_distinct":
            if theirs.kind == Kind.GROUP_KEY and not right.conditions and right.unit.rows:
                theirs, right = theirs.args[0], right.unit.rows
            return ours == theirs and right.unit == rows.unit and contains(right, rows)
    return False


def _may_hold(
    tests: Collection[Symbol], logic: Sequence[Symbol], known: Mapping[Symbol, bool | None]
) -> bool:
    """Whether all tests can be true, given the outcomes of some of their parts."""
    outcomes: dict[Symbol, Outcomes] = {YES: frozenset({True}), NO: frozenset({False})}
    for test in logic:
        if test in known:
            outcomes[test] = frozenset({known[test]})
        elif test.kind in _CONNECTIVES:
            outcomes[test] = _connect(test.kind, [outcomes[operand] for operand in test.args])
        else:
            outcomes.setdefault(test, _ANY)
    return all(True in outcomes[test] for test in tests)


def _connect(kind: str, operands: Sequence[Outcomes]) -> Outcomes:
    if kind == "not":
        return frozenset(None if value is None else not value for value in operands[0])
    if kind == Kind.WITHOUT:
        return frozenset(value is not True for value in _connect("and", [frozenset({True}), *operands]))

    def combine(first: bool | None, second: bool | None) -> bool | None:
        if kind == "coalesce":
            return second if first is None else first
        decisive = kind == "or"
        if decisive in (first, second):
            return decisive
        return None if None in (first, second) else not decisive

    return reduce(lambda left, right: frozenset(combine(*pair) for pair in product(left, right)), operands)


def _cases_by_subject(logic: Sequence[Symbol]) -> Iterator[list[dict[Symbol, bool | None]]]:
    """For each value that is compared with literals, the outcomes that these comparisons can have together."""
    comparisons = defaultdict[Symbol, list[Symbol]](list)
    for test in logic:
        if (
            test.kind in _SIGNS
            and len(test.args) > 1
            and all(arg.kind == Kind.LITERAL for arg in test.args[1:])
        ):
            comparisons[test.args[0]].append(test)
    work = 0
    for tests in comparisons.values():
        ranks = _ranks_of({literal for test in tests for literal in test.args[1:]}, tests)
        work += 2 * len(ranks) * (len(logic) + len(ranks))
        if ranks and work <= _MAX_WORK:
            # The literals have the odd places, and the values between them the even ones.
            cases: list[dict[Symbol, bool | None]] = [dict.fromkeys(tests)]
            for place in range(2 * len(ranks) + 1):
                cases.append({test: _compares(test, place, ranks) for test in tests})
            yield cases


def _compares(test: Symbol, place: int, ranks: Mapping[Symbol, int]) -> bool:
    differences = (place - 2 * ranks[literal] - 1 for literal in test.args[1:])
    return any((difference > 0) - (difference < 0) in _SIGNS[test.kind] for difference in differences)


def _ranks_of(literals: Collection[Symbol], tests: Iterable[Symbol]) -> dict[Symbol, int]:
    """The place of each literal in their order. It is empty if two may mean the same, or their order is not sure."""
    if len(literals) == 1 and all(symbol.settings != "null" for symbol in literals):
        return dict.fromkeys(literals, 0)
    only_equalities = all(test.kind in ("=", "!=", "in") for test in tests)
    keys = {symbol: _order_key(symbol, only_equalities=only_equalities) for symbol in literals}
    if (
        None in keys.values()
        or len({key[0] for key in keys.values() if key}) > 1
        or len({*keys.values()}) < len(keys)
    ):
        return {}
    return {symbol: rank for rank, symbol in enumerate(sorted(keys, key=lambda symbol: keys[symbol] or ()))}


def _order_key(symbol: Symbol, *, only_equalities: bool) -> tuple[object, Any] | None:
    """The family of a literal, and its value as coarsely as any column could hold it."""
    value = symbol.literal.as_python() if symbol.literal else None
    match value:
        case bool():
            return bool, value
        case int() | Decimal() if -(10**38) < value < 10**38:
            return float, struct.unpack("f", struct.pack("f", float(value)))[0]
        case datetime():
            return (datetime, value.tzinfo is None), value.replace(microsecond=0)
        case date():
            return date, value
        case str() if only_equalities and value[:1].isalpha():  # Other texts may be read as numbers or times.
            return str, value.casefold()
    return None


def shuffle_of(place: Symbol) -> Shuffle:
    """Returns the shuffle of a call of `shuffled`."""
    return Shuffle.of(*(arg.literal for arg in place.args[1:]))


def places_tested(condition: Symbol) -> Symbol | None:
    """Returns the row number or the place in a shuffle, if a condition only compares that with bounds.

    In a split by groups, several rows have one place; see `group_key_of`.
    """
    tests = [test for test in walk([condition], _operands) if test.kind not in ("and", "not", Kind.WITHOUT)]
    subjects = {test.args[0] if _is_bound(test) else None for test in tests}
    subject = subjects.pop() if len(subjects) == 1 else None
    numberings = ("shuffled", Kind.NUMBER, Kind.POSITION, Kind.CHOSEN)
    return subject if subject and (subject.kind in numberings or group_key_of(subject)) else None


def group_key_of(place: Symbol) -> Symbol | None:
    """Returns the key, if a value numbers the groups of one key from 0, or is a shuffle of such numbers.

    A group's number is its rank, or the least number of its rows.
    """
    if place.kind == "shuffled" and len(place.args) < 6:
        place = place.args[0]
    if place.kind != "-" or place.args[1:] != (ONE,):
        return None
    match place.args[0]:
        case Symbol(Kind.STATISTIC, (_, Symbol(_, ()), Symbol(_, (key,))), "dense_rank"):
            return None if key.kind in (Kind.DESCENDING, Kind.NULLS_FIRST) else key
        case Symbol(
            Kind.STATISTIC, (Symbol("+", (number, one)), Symbol(_, (key,)), Symbol(_, ())), "min"
        ) as least:
            is_numbered = one == ONE and number.kind in (Kind.NUMBER, Kind.POSITION, Kind.CHOSEN)
            return key if is_numbered and tuple(window_of(least).frame) == (None, None) else None
    return None


def _is_bound(test: Symbol) -> bool:
    return test.kind in ("<", ">=") and test.args[1].settings == "number" and test.args[1].name.isdecimal()


def places_where(condition: Symbol, count: int) -> int:
    """Returns the places below `count` for which a condition of `places_tested` is true, as the bits of a mask."""
    everything, masks = (1 << count) - 1, dict[Symbol, int]()
    for test in walk([condition], _operands):
        if _is_bound(test):
            mask = (1 << min(int(test.args[1].name), count)) - 1
        else:
            mask = reduce(int.__and__, (masks[operand] for operand in test.args), everything)
        masks[test] = mask if test.kind in ("<", "and") else everything & ~mask
    return masks[condition]


def drawn_rows(rows: Rows, whole: Rows, count: int) -> set[int] | None:
    """Returns the numbers of these rows in `whole`, which has `count` rows, if they were only drawn from it by number.

    Args:
        rows: their further conditions must test the numbers of `whole` in one order, which the caller compares.
    """
    numbers = {*range(count)}
    for condition in rows.conditions - whole.conditions:
        subject = places_tested(condition)
        if subject is None:
            return None
        bits = f"{places_where(condition, count):0{count}b}"[::-1]
        places: Sequence[int] = range(count)
        if subject.kind == "shuffled":
            shuffle = shuffle_of(subject)
            if shuffle.rows != count:
                return None
            places = shuffle.inverse_permutation()
        numbers = {number for number in numbers if bits[places[number]] == "1"}
    return numbers


def count_shared(one: Rows, other: Rows, whole: Rows, count: int) -> int | None:
    """Returns how many rows two draws from `whole` share, such as two samples with different seeds."""
    numberings = set()
    for condition in (one.conditions | other.conditions) - whole.conditions:
        subject = places_tested(condition)
        numberings.add(subject.args[0] if subject and subject.kind == "shuffled" else subject)
    numbering = numberings.pop() if len(numberings) == 1 else None
    if numbering is None or numbering.rows != whole or numbering.kind == "shuffled":
        return None
    if not (one.unit, one.links) == (other.unit, other.links) == (whole.unit, whole.links):
        return None
    first, second = drawn_rows(one, whole, count), drawn_rows(other, whole, count)
    return None if first is None or second is None else len(first & second)

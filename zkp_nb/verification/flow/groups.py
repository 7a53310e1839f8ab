"""Whether a split keeps groups whole: no value of some key has rows in two parts.

That holds if the parts exclude each other by conditions that have one outcome for each value of the key:

    shuffled(dense_rank() OVER (ORDER BY person) - 1, 80, 0) < 20       `GroupShuffleSplit`
    person IN (SELECT person FROM held)                                 a sample of the keys
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import combinations

from zkp_nb.verification.flow.operators import join_keys
from zkp_nb.verification.flow.row_sets import are_disjoint, group_key_of, places_tested
from zkp_nb.verification.flow.symbols import SINGLE, Kind, Rows, Symbol, value_parts, walk


def undivided_key(parts: Sequence[Rows]) -> Symbol | None:
    """Returns a key by whose values the parts were drawn, so that each value is in at most one of them."""
    if len({part.unit for part in parts}) != 1:
        return None
    for key in dict.fromkeys(_keys_drawn_by(parts[0])):
        if all(are_disjoint(*pair) for pair in combinations([_by_key(part, key) for part in parts], 2)):
            return key
    return None


def _keys_drawn_by(rows: Rows) -> Iterator[Symbol]:
    for condition in rows.sorted_conditions:
        if (place := places_tested(condition)) and (key := group_key_of(place)):
            yield key
        for part in walk([condition], value_parts):
            if part.kind in (Kind.MATCHED, Kind.JOINED) and (key := _lookup_key(part)):
                yield key


def _lookup_key(lookup: Symbol) -> Symbol | None:
    """Returns the one value by which a row finds its only partner."""
    link = lookup.args[-1]
    match join_keys(link.args[0]):
        case [(ours, _)] if link.name == SINGLE:
            return ours
    return None


def _by_key(rows: Rows, key: Symbol) -> Rows:
    """Returns the rows that meet those of the conditions which the key decides."""

    def operands(part: Symbol) -> Sequence[Symbol]:
        if part == key:
            return ()
        inner = _lookup_key(part) if part.kind in (Kind.MATCHED, Kind.JOINED) else group_key_of(part)
        return (inner,) if inner else part.args

    def is_decided(part: Symbol) -> bool:
        if part.kind in (Kind.MATCHED, Kind.JOINED):
            return part == key or _lookup_key(part) is not None
        return part == key or part.kind in (Kind.LITERAL, Kind.WITHOUT) or not isinstance(part.kind, Kind)

    decided = (test for test in rows.conditions if all(map(is_decided, walk([test], operands))))
    return replace(rows, conditions=frozenset(decided))

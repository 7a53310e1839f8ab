"""Ranks hashed and long strings, and in version 1 all, by comparing neighbours with an automaton."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cache, partial
from itertools import pairwise
from typing import Final

from zkp_nb.circuits.plans.integers import Places
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.strings.encodings import memory_of
from zkp_nb.circuits.plans.strings.lookups import Query, choose_size, int_column, look_up_all, pad
from zkp_nb.circuits.plans.strings.memory import MAX_BLOCKS, Strings, gather_to_live_rows
from zkp_nb.circuits.plans.strings.runs import Runs, Work
from zkp_nb.circuits.plans.strings.transducers import Automaton, Steps, Transition
from zkp_nb.circuits.plans.terms import ZERO, Term
from zkp_nb.circuits.plans.values import Value
from zkp_nb.util.arrays import np
from zkp_nb.util.prefixes import shared_length

_LESS: Final = Automaton(
    (0, *[1] * 256),
    (
        Transition(0, 1, 0, 1, 1, 1, 0, 0),
        *(Transition(0, group, 0, 1, 1, 1, more, 1) for group in (0, 1) for more in range(1, 257)),
    ),
)
"""Copies bytes, and at last writes a greater symbol than it reads: the string that it reads is the smaller one."""


def hashed_ranks(rows: Rows, values: Sequence[Value]) -> list[Term]:
    """See `order.ranks`."""
    circuit, memory = rows.circuit, memory_of(rows, *values)
    opened = [memory.open_strings(rows, each) for each in values]
    texts = cache(lambda: sorted({text for each in opened for text in each.texts()}))
    space = circuit.space(
        choose_size(circuit, 8, MAX_BLOCKS, lambda: len(texts()), "distinct strings that are ordered")
    )
    addresses = cache(lambda: memory.addresses(texts()))

    listed = Rows(space, space.bit(lambda: np.arange(space.rows) < len(texts())))
    followed = listed.subset(lambda: np.arange(space.rows) < len(texts()) - 1)
    own = int_column(space, lambda: pad(addresses(), space.rows))
    following = int_column(space, lambda: pad(addresses()[1:], space.rows))
    circuit.balance(
        [followed.side([space.index + 1, following])],
        [listed.where(1 - space.first(1)).side([space.index, own])],
    )
    work = cache(lambda: Work(_comparison_steps(texts()), addresses()[:-1], addresses()[1:]))
    Runs.of(memory).require(
        followed, _LESS, (own, following), (), work, lambda: np.arange(len(work().origins))
    )

    def places(strings: Strings) -> Places:
        numbers = {text: at for at, text in enumerate(texts())}
        return np.array([numbers[each] for each in strings.texts()], np.int64)[strings.places()]

    ranks, queries = [], []
    for source, value in zip(opened, values, strict=True):
        place = cache(partial(places, source))
        rank = int_column(
            rows.space,
            partial(gather_to_live_rows, source.rows, place, lambda: np.arange(space.rows)),
            space.rows,
        )
        queries.append(Query(source.rows.side([source.address, rank]), place))
        ranks.append((rank * value.present).flat() if value.null != ZERO else rank)
    look_up_all(queries, listed, [own, space.index], 4)
    return ranks


def _comparison_steps(texts: Sequence[bytes]) -> Steps:
    counts, transitions, symbols = list[int](), list[int](), list[int]()
    for less, greater in pairwise(texts):
        shared = shared_length(less, greater)
        last = less[shared] + 1 if shared < len(less) else 0
        counts.append(shared + 1)
        transitions += [*[0] * shared, 256 * bool(last) + greater[shared] + 1 - last]
        symbols += [*(each + 1 for each in less[:shared]), last]
    return Steps(*(np.array(each, np.int64) for each in (counts, transitions, symbols)))

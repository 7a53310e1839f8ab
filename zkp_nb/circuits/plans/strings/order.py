"""The order of strings, which is that of their UTF-8 bytes: ranks in a list that is proven to ascend."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from functools import cache, partial
from itertools import pairwise
from os.path import commonprefix
from typing import Final

from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.integers import Places
from zkp_nb.circuits.plans.leaks import either
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.strings.encodings import memory_of
from zkp_nb.circuits.plans.strings.lookups import Query, column, look_up_all, padded, rounded_size
from zkp_nb.circuits.plans.strings.memory import MAX_BLOCKS, Strings, on_live_rows
from zkp_nb.circuits.plans.strings.packed_order import packed_ranks
from zkp_nb.circuits.plans.strings.runs import Runs, Work
from zkp_nb.circuits.plans.strings.transducers import Automaton, Steps, Transition
from zkp_nb.circuits.plans.terms import ONE, ZERO, Term
from zkp_nb.circuits.plans.values import Value
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.util.arrays import np

_LESS: Final = Automaton(
    (0, *[1] * 256),
    (
        Transition(0, 1, 0, 1, 1, 1, 0, 0),
        *(Transition(0, group, 0, 1, 1, 1, more, 1) for group in (0, 1) for more in range(1, 257)),
    ),
)
"""Copies bytes, and at last writes a greater symbol than it reads: the string that it reads is the smaller one."""


MAX_SORTED_BLOCKS: Final = 4096
"""Blocks that the prover hashes only to prove the order of the output, which takes it about half a minute."""


@dataclass
class Budget:
    """How many more blocks the prover is ready to hash for a sort key."""

    blocks: int = MAX_BLOCKS

    @classmethod
    def of(cls, circuit: Circuit) -> Budget:
        """The budget of a circuit."""
        return circuit.once("budget", cls)

    def reach_output(self) -> None:
        """Notes that the result no longer depends on any order, so that one may stay unproven."""
        self.blocks = MAX_SORTED_BLOCKS


def sort_key(rows: Rows, value: Value) -> list[Value] | None:
    """The rank of each string, or None if the prover chooses not to prove their order, as it does beyond its budget."""

    def can(present: Rows) -> bool:
        memory, blocks = memory_of(rows, value), Budget.of(rows.circuit).blocks
        try:
            return memory.has_room(memory.texts_of(present, value)[0], blocks)
        except Unsupported:
            return False

    def make() -> list[Value] | None:
        present = rows.where(value.present)  # It may store a column, so the verifier must do this too.
        reveals = either(
            "the strings of {subject} are few enough to prove their order",
            "the strings of {subject} are too many to prove their order",
            value.number,
        )
        is_proven = rows.circuit.choose(2, lambda: int(can(present)), reveals)
        return [Value("number", ranks(rows, value)[0])] if is_proven else None

    if value.kind != "text":
        return None
    if value.null == ONE or all(each.constant is not None for each in value.terms):
        return [Value("number", ZERO)]
    return rows.once((sort_key, value.terms), make)


def as_ranks(rows: Rows, *values: Value) -> Sequence[Value]:
    """Strings as numbers in the same order. Values of other kinds stay as they are."""
    if any(each.kind != "text" for each in values):
        return values
    if any(each.null == ONE for each in values):
        return [Value("number", ZERO, each.null) for each in values]
    found = zip(ranks(rows, *values), values, strict=True)
    return [Value("number", rank, value.null, clean=True) for rank, value in found]


def ranks(rows: Rows, *values: Value) -> list[Term]:
    """Numbers that compare as the strings do, within and between the values; 0 for null."""
    if rows.circuit.version > 1 and any(value.words for value in values):
        return packed_ranks(rows, values)
    circuit, memory = rows.circuit, memory_of(rows, *values)
    opened = [memory.opened(rows, each) for each in values]
    texts = cache(lambda: sorted({text for each in opened for text in each.texts()}))
    space = circuit.space(
        rounded_size(circuit, 8, MAX_BLOCKS, lambda: len(texts()), "distinct strings that are ordered")
    )
    addresses = cache(lambda: memory.addresses(texts()))

    listed = Rows(space, space.bit(lambda: np.arange(space.rows) < len(texts())))
    followed = listed.subset(lambda: np.arange(space.rows) < len(texts()) - 1)
    own = column(space, lambda: padded(addresses(), space.rows))
    following = column(space, lambda: padded(addresses()[1:], space.rows))
    circuit.balance(
        [followed.side([space.index + 1, following])],
        [listed.where(1 - space.first(1)).side([space.index, own])],
    )
    work = cache(lambda: Work(_steps(texts()), addresses()[:-1], addresses()[1:]))
    Runs.of(memory).require(
        followed, _LESS, (own, following), (), work, lambda: np.arange(len(work().origins))
    )

    def places(strings: Strings) -> Places:
        numbers = {text: at for at, text in enumerate(texts())}
        return np.array([numbers[each] for each in strings.texts()], np.int64)[strings.places()]

    found, queries = [], []
    for each, value in zip(opened, values, strict=True):
        place = cache(partial(places, each))
        rank = column(
            rows.space, partial(on_live_rows, each.rows, place, lambda: np.arange(space.rows)), space.rows
        )
        queries.append(Query(each.rows.side([each.address, rank]), place))
        found.append((rank * value.present).flat() if value.null != ZERO else rank)
    look_up_all(queries, listed, [own, space.index], 4)
    return found


def _steps(texts: Sequence[bytes]) -> Steps:
    counts, transitions, symbols = list[int](), list[int](), list[int]()
    for less, greater in pairwise(texts):
        shared = len(commonprefix([less, greater]))  # noqa: RUF071 - these are no paths
        last = less[shared] + 1 if shared < len(less) else 0
        counts.append(shared + 1)
        transitions += [*[0] * shared, 256 * bool(last) + greater[shared] + 1 - last]
        symbols += [*(each + 1 for each in less[:shared]), last]
    return Steps(*(np.array(each, np.int64) for each in (counts, transitions, symbols)))

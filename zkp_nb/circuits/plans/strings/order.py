"""The order of strings, which is that of their UTF-8 bytes: ranks in a list that is proven to ascend."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final

from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.leaks import bit_leak
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import ONE, ZERO, Term
from zkp_nb.circuits.plans.values import Value
from zkp_nb.formats.plan.expressions import Unsupported

MAX_SORTED_BLOCKS: Final = 4096
"""Blocks that the prover hashes only to prove the order of the output, which takes it about half a minute."""


@dataclass
class Budget:
    """How many more blocks the prover is ready to hash for a sort key. None stands for all that fit."""

    blocks: int | None = None

    @classmethod
    def of(cls, circuit: Circuit) -> Budget:
        """The budget of a circuit."""
        return circuit.once("budget", cls)

    def limit_for_output(self) -> None:
        """Notes that the result no longer depends on any order, so that one may stay unproven."""
        self.blocks = MAX_SORTED_BLOCKS


def sort_key(rows: Rows, value: Value) -> list[Value] | None:
    """The rank of each string, or None if the prover chooses not to prove their order, as it does beyond its budget."""

    def fits(present: Rows) -> bool:
        from zkp_nb.circuits.plans.strings.encodings import memory_of  # As in `ranks`.
        from zkp_nb.circuits.plans.strings.memory import MAX_BLOCKS

        memory, blocks = memory_of(rows, value), Budget.of(rows.circuit).blocks
        try:
            return memory.has_room(
                memory.texts_of(present, value)[0], MAX_BLOCKS if blocks is None else blocks
            )
        except Unsupported:
            return False

    def make() -> list[Value] | None:
        present = rows.where(value.present)  # It may store a column, so the verifier must do this too.
        reveals = bit_leak(
            "the strings of {subject} are few enough to prove their order",
            "the strings of {subject} are too many to prove their order",
            value.number,
        )
        is_proven = rows.circuit.prefer(1, 2, lambda: int(fits(present)), reveals, allows=lambda: False)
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
    pairs = zip(ranks(rows, *values), values, strict=True)
    return [Value("number", rank, value.null, clean=True) for rank, value in pairs]


def ranks(rows: Rows, *values: Value) -> list[Term]:
    """Numbers that compare as the strings do, within and between the values; 0 for null."""
    # Plans that do not order strings are verified without these modules.
    from zkp_nb.circuits.plans.strings.long_strings import is_long

    is_short = any(value.words for value in values) and not any(is_long(rows, value) for value in values)
    if rows.circuit.version > 1 and is_short:
        from zkp_nb.circuits.plans.strings.packed_order import packed_ranks

        return packed_ranks(rows, values)
    from zkp_nb.circuits.plans.strings.hashed_order import hashed_ranks

    return hashed_ranks(rows, values)

"""Chains that link each row to the previous row with the same key.

Each row with a key points to an earlier row with the same key, or to the table of keys, which precedes all
rows and has each key once. Nothing is pointed to twice. So the pointers from any row lead to its key in the
table, and each key has a single chain, which holds all of its rows in order. In the other direction each row
points to the next one, and the table of keys follows all rows.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Final, NamedTuple, TypeAlias

from zkp_nb.circuits.gadgets.matching import not_null_bit
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.programs.expr import Expr
from zkp_nb.circuits.programs.sources import Cell, Source, SourceColumn, common_unit_factors
from zkp_nb.errors import StatementError
from zkp_nb.legacy.witness import no_witness

Terms: TypeAlias = list[tuple[Expr, Cell]]
SLOTS: Final = 4
"""The number of powers of a chain's `alpha` that are reserved for `ChainPayload`."""


class ChainPayload(NamedTuple):
    """What is passed along a chain besides the key: sums of terms, each with a power of `alpha` below
    `SLOTS`.

    Attributes:
        says: what each row with a key claims about the row that it points to.
        is_so, more: what that row states about itself.
        first: what the table of keys states; the first row of each key points to it.
        given: a column that is 1 where a row that is pointed to states this, and 0 where it states nothing;
            none if all rows state it.
    """

    says: Terms
    is_so: Terms
    first: Expr
    more: Expr | int = 0
    given: Expr | None = None


class Chains:
    """The chains of rows with equal keys.

    Args:
        keys: the key columns.
        forward: whether each row points to the previous one rather than the next.
    """

    def __init__(self, keys: Sequence[SourceColumn], *, forward: bool) -> None:
        self._keys, self._forward = keys, forward

    def compile(self, builder: Builder, known: Source, told: Callable[[Expr], ChainPayload]) -> Expr:
        """Constrains the rows of each key to form one chain, and passes the payload along it.

        Args:
            known: the table of keys. Another task must prove that its keys are distinct.
            told: returns the payload, given `alpha`.

        Returns:
            A bit that is 1 on the rows that another row points to.

        Raises:
            StatementError: the table of keys has other columns than the key.
        """
        if len(known.columns) != len(self._keys):
            raise StatementError("The table of keys has other columns than the key.")
        output = self._keys[0].source
        rows = output.extent.rows
        there = not_null_bit(builder, self._keys)
        named = builder.bit(output, "named", no_witness)
        gap = builder.number(output, (rows - 1).bit_length(), there, no_witness)
        index, delta = builder.index(output), builder.challenge("order/delta")
        other, end = (index - 1 - gap, -1) if self._forward else (index + 1 + gap, rows)
        family = builder.family()
        says, is_so, first, more, given = told(family.alpha)
        free = builder.powers(family.alpha, SLOTS + 1)[-1]
        units = zip(
            *(common_unit_factors(pair) for pair in zip(self._keys, known.columns, strict=True)), strict=True
        )
        key, same = (
            [(free * power, cell) for power, cell in builder.terms(columns, family.alpha, factors)]
            for columns, factors in zip((self._keys, known.columns), units, strict=True)
        )
        family.left(output, builder.operand("says", [*says, *key]) + delta * other, there)
        # No row points to a row without a key: no other row has the same null flags.
        value = builder.operand("is so", [*is_so, *key]) + more + delta * index
        if given is None:
            family.right(output, value, named)
        else:
            # The two lookups have no value in common. So each weight counts the occurrences of its value on the left
            # and is nonnegative, and the weights sum to 0 or 1.
            family.right(output, value, builder.assume_bit(given))
            family.right(
                output, builder.operand("key", key) + delta * index, builder.assume_bit(named - given)
            )
        family.right(known, builder.operand("keys", same) + first + delta * end)
        return named

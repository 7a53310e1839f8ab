"""Sizes, columns and lookups that the witness tables of strings share."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Sequence
from functools import partial
from typing import Final, NamedTuple, TypeAlias

from zkp_nb.circuits.plans.circuit import Circuit, Space
from zkp_nb.circuits.plans.constraints import Side, Zero
from zkp_nb.circuits.plans.integers import Integers, Places
from zkp_nb.circuits.plans.leaks import size_leak
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import ONE, Term
from zkp_nb.formats.cells.encoding import HASH_TAGS
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.util.arrays import np

GAP: Final = 2**32
"""Addresses that are skipped after each string. An address is `GAP * strings + symbols` of all that comes before."""

MAX_STEPS: Final = 2**23
"""The maximum number of transitions taken in one plan."""

Texts: TypeAlias = Callable[[], Sequence[bytes]]
"""Distinct strings, for the prover."""


class Query(NamedTuple):
    """One side of a lookup.

    Attributes:
        places: the table's row for each live row, for the prover.
    """

    side: Side
    places: Callable[[], Places]


def choose_size(circuit: Circuit, least: int, most: int, needed: Callable[[], int], counted: str) -> int:
    """A public size that the prover picks: `least` times a power of two, or from 1,024 on also 1.5 times that.

    A lean circuit has four sizes for each power of two, so that at most a fifth of a table is unused.

    Args:
        counted: what `needed` counts, as a plural noun.
    """
    powers = [least << shift for shift in range((most // least).bit_length())]
    sizes = sorted([*powers, *(3 * each // 2 for each in powers if 1024 <= each <= most * 2 // 3)])
    if circuit.is_lean:
        sizes = [*(power * quarters // 4 for power in powers[:-1] for quarters in (4, 5, 6, 7)), powers[-1]]

    def pick() -> int:
        if needed() > sizes[-1]:
            raise too_many_strings_error()
        return next(at for at, size in enumerate(sizes) if size >= needed())

    # Each caller's least size is meant for 8 strings.
    default = bisect_left(sizes, least * circuit.default_strings // 8)
    return sizes[
        circuit.prefer(default, len(sizes), pick, size_leak(f"the number of {counted} is {{range}}", sizes))
    ]


def block_count(length: int) -> int:
    """How many blocks of SHA-256 a string of that many bytes takes."""
    return (len(HASH_TAGS["text"]) + length + 8) // 64 + 1


def too_many_strings_error() -> Unsupported:
    """The error for strings that do not fit the witness tables."""
    return Unsupported(
        "The string functions of this step read or make more distinct strings than one proof can hold.",
        todo="Filter the rows first, or prove one column or one part of the rows at a time. "
        "Strings that are committed with a width take less room.",
    )


def int_column(space: Space, cells: Callable[[], Integers], high: int = 2**63 - 1) -> Term:
    """An unconstrained witness column whose honest cells fit 64 bits, so that it takes a quarter of the memory."""
    return space.term(space.circuit.allocate(space.rows, ColumnType.integer(), cells), 0, high)


def require_zero(space: Space, *terms: Term) -> None:
    """Requires the terms to be 0 on every row."""
    for term in terms:
        space.circuit.add(Zero(space.rows, ONE, (term,)))


def look_up_all(queries: Sequence[Query], table: Rows, key: Sequence[Term], together: int) -> None:
    """Requires the key of each live row of each query to be that of a live row of the table.

    Args:
        together: how many queries share one balance, which must fit one proof.
    """

    def uses(some: Sequence[Query]) -> Integers:
        return np.asarray(sum(np.bincount(each.places(), minlength=table.count) for each in some))

    for at in range(0, len(queries), together):
        some = queries[at : at + together]
        counts = int_column(table.space, partial(uses, some))
        table.circuit.balance([each.side for each in some], [table.side(key, [counts])])


def pad(cells: Integers, rows: int, filler: int | np.int64 = 0) -> Integers:
    """The cells, followed by as many fillers as make up the rows."""
    return np.concatenate([cells, np.full(rows - len(cells), filler, cells.dtype)])


def offsets_within_runs(counts: Places) -> Places:
    """0, 1, ..., count - 1 for each of the counts, one after another."""
    return np.arange(int(counts.sum())) - np.repeat(np.cumsum(counts) - counts, counts)

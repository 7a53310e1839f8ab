"""The generator `SmallRng` of Rust's crate rand 0.10 in plain Python, and the samples that polars draws from it."""

from __future__ import annotations

import struct
from array import array
from collections.abc import Sequence
from typing import Final

from zkp_nb.formats.plan.generators import Words

_WORD: Final = 2**32
_MASK: Final = 2**64 - 1
_LARGE_TABLE: Final = 500_000
_LARGE_SAMPLE: Final = 163
_TINY_SAMPLE: Final = 11


def xoshiro256(seed: int) -> Words:
    """The high halves of the outputs of xoshiro256++, whose state SplitMix64 expands from the seed."""
    state = []
    for step in range(1, 5):
        mixed = seed + step * 0x9E3779B97F4A7C15 & _MASK
        mixed = (mixed ^ mixed >> 30) * 0xBF58476D1CE4E5B9 & _MASK
        mixed = (mixed ^ mixed >> 27) * 0x94D049BB133111EB & _MASK
        state.append(mixed ^ mixed >> 31)
    a, b, c, d = state
    while True:
        total = a + d & _MASK
        yield ((total << 23 | total >> 41) + a & _MASK) >> 32
        c, d = c ^ a, d ^ b
        a, b, c = a ^ d, b ^ c, c ^ b << 17 & _MASK
        d = (d << 45 | d >> 19) & _MASK


def _below(words: Words, bound: int) -> int:
    """`random_range(..bound)`, by Canon's method: a second output may add a carry."""
    result, rest = divmod(next(words) * bound, _WORD)
    if rest > _WORD - bound:
        result += rest + (next(words) * bound >> 32) >= _WORD
    return result


def shuffle_rows(words: Words, rows: int) -> Sequence[int]:
    """`shuffle`, which takes as many indices from one random number as fit into 32 bits."""
    order, row = array("I", range(rows)), 1
    while row < rows:
        bound, end = 1, row
        while bound * (end + 1) < _WORD:
            bound, end = bound * (end + 1), end + 1
        chunk = _below(words, bound)
        for last in range(row, min(end, rows)):
            chunk, other = divmod(chunk, last + 1)
            order[last], order[other] = order[other], order[last]
        row = end
    return order


def sample_rows(words: Words, rows: int, size: int) -> Sequence[int]:
    """`index::sample`, which chooses among three algorithms by an estimate of their cost in float32."""
    is_large = rows >= _LARGE_TABLE
    if size >= _LARGE_SAMPLE:
        factor = _float32(330 / 9) if is_large else 270
        sample = _by_swaps if rows < _float32(factor * size) else _by_rejection
    else:
        slope, start = map(_float32, (8 / 45, 70 / 9) if is_large else (1.6, 10))
        limit = _float32(_float32(start + _float32(slope * size)) * size)
        sample = _by_swaps if size > _TINY_SAMPLE and rows < limit else _by_floyd
    return sample(words, rows, size)


def _float32(number: float) -> float:
    return float(struct.unpack("f", struct.pack("f", number))[0])


def _by_swaps(words: Words, rows: int, size: int) -> Sequence[int]:
    order = array("I", range(rows))
    for place in range(size):
        other = place + _below(words, rows - place)
        order[place], order[other] = order[other], order[place]
    return order[:size]


def _by_floyd(words: Words, rows: int, size: int) -> Sequence[int]:
    taken: list[int] = []
    for last in range(rows - size, rows):
        row = _below(words, last + 1)
        if row in taken:
            taken[taken.index(row)] = last
        taken.append(row)
    return taken


def _by_rejection(words: Words, rows: int, size: int) -> Sequence[int]:
    taken: dict[int, None] = {}
    while len(taken) < size:
        row, rest = divmod(next(words) * rows, _WORD)
        if rest >= _WORD % rows:
            taken[row] = None
    return [*taken]

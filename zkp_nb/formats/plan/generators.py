"""numpy's random generators in plain Python, and the orders of rows that numpy and scikit-learn draw from them."""

from __future__ import annotations

from array import array
from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import partial
from itertools import accumulate, pairwise, permutations
from random import Random
from typing import Final, TypeAlias

Words: TypeAlias = Iterator[int]
"""The 32-bit outputs of a generator."""

STATE_WORDS: Final = 624
_PCG_MULTIPLIER: Final = 0x2360ED051FC65DA44385DF649FCCF645


def mt19937(seed: int) -> Words:
    """`RandomState(seed)`, which uses `init_genrand`. `Random(seed)` would use `init_by_array`."""
    state = [seed]
    for index in range(1, STATE_WORDS):
        state.append((1812433253 * (state[-1] ^ state[-1] >> 30) + index) % 2**32)
    generator = Random(0)
    generator.setstate((3, (*state, STATE_WORDS), None))
    return iter(partial(generator.getrandbits, 32), None)


def pcg64(seed: int) -> Words:
    """`default_rng(seed)`, which expands the seed with `SeedSequence`."""
    hash_in, hash_out = _hasher(0x43B0D7E5, 0x931E8875), _hasher(0x8B51F9DD, 0x58F38DED)
    pool = [*map(hash_in, (seed, 0, 0, 0))]
    for source, target in permutations(range(4), 2):
        mixed = (0xCA01F9DD * pool[target] - 0x4973F715 * hash_in(pool[source])) % 2**32
        pool[target] = mixed ^ mixed >> 16
    start, stream = (
        sum(hash_out(word) << shift for word, shift in zip(pool, (64, 96, 0, 32), strict=True))
        for _ in range(2)
    )
    increment, mask = 2 * stream + 1, 2**128 - 1
    state = (start + increment) * _PCG_MULTIPLIER + increment
    while True:
        state = (state * _PCG_MULTIPLIER + increment) & mask
        folded = (state >> 64 ^ state) & 0xFFFFFFFFFFFFFFFF
        rotated = (folded << 64 | folded) >> (state >> 122)
        yield rotated & 0xFFFFFFFF
        yield rotated >> 32 & 0xFFFFFFFF


def _hasher(constant: int, multiplier: int) -> Callable[[int], int]:
    def hash_word(word: int) -> int:
        nonlocal constant
        word ^= constant
        constant = constant * multiplier % 2**32
        word = word * constant % 2**32
        return word ^ word >> 16

    return hash_word


def permute(words: Words | None, items: Iterable[int]) -> array[int]:
    """numpy's `permutation`. Without a generator, the items keep their order."""
    order = array("I", items)  # A list would take ten times the memory.
    last = len(order) - 1
    while words is not None and last > 0:
        mask = (1 << last.bit_length()) - 1
        half = mask >> 1
        for word in words:
            if (other := word & mask) <= last:
                order[last], order[other] = order[other], order[last]
                last -= 1
                if last == half:
                    break
    return order


def sample_rows(words: Words, rows: int, size: int) -> array[int]:
    """`Generator.choice(rows, size, replace=False)`: a partial shuffle for large samples, or Floyd's algorithm."""

    def random_below(bound: int) -> int:
        product = 0
        while bound > 1 and (product := next(words) * bound) % 2**32 < 2**32 % bound:
            pass
        return product >> 32

    if rows > 10_000 and size > rows // 50:
        order = array("I", range(rows))
    else:
        taken = dict[int, None]()
        for last in range(rows - size, rows):
            row = random_below(last + 1)
            taken[last if row in taken else row] = None
        order = array("I", taken)
    for last in reversed(range(len(order) - size, len(order))):
        other = random_below(last + 1)
        order[last], order[other] = order[other], order[last]
    return order[-size:]


def class_ranges(sizes: Sequence[int]) -> list[range]:
    """The positions of each class, in rows that are sorted by class."""
    return [range(*bounds) for bounds in pairwise(accumulate(sizes, initial=0))]


def stratified_split(words: Words | None, sizes: Sequence[int], test: int, train: int) -> array[int]:
    """The test rows and then the training rows of `StratifiedShuffleSplit`."""
    in_train = _apportion(words, sizes, train)
    in_test = _apportion(words, [size - taken for size, taken in zip(sizes, in_train, strict=True)], test)
    train_rows, test_rows = array("I"), array("I")
    for members, first, second in zip(class_ranges(sizes), in_train, in_test, strict=True):
        order = permute(words, members)
        train_rows += order[:first]
        test_rows += order[first : first + second]
    train_rows = permute(words, train_rows)
    return permute(words, test_rows) + train_rows


def _apportion(words: Words | None, sizes: Sequence[int], rows: int) -> list[int]:
    """The largest remainder method, with random ties. Floats decide what a tie is, as in scikit-learn."""
    total = sum(sizes)
    shares = [size / total * rows for size in sizes]
    counts, tied = [*map(int, shares)], dict[float, list[int]]()
    for index, share in enumerate(shares):
        tied.setdefault(share % 1, []).append(index)
    missing = rows - sum(counts)
    for remainder in sorted(tied, reverse=True):
        for index in permute(words, tied[remainder])[:missing] if missing > 0 else ():
            counts[index] += 1
            missing -= 1
    return counts


def rows_by_stratified_fold(words: Words | None, sizes: Sequence[int], folds: int) -> list[int]:
    """The rows of one fold of `StratifiedKFold` after another."""
    fold_of: list[int] = []
    for members in class_ranges(sizes):
        fold_of += permute(words, sorted(row % folds for row in members))
    return sorted(range(len(fold_of)), key=fold_of.__getitem__)

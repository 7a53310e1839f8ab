"""Vectors of exact integers for witnesses: int64 where that cannot overflow, otherwise Python integers.

Python integers are a hundred times slower, so they are the last resort. A long vector that repeats one of them, as a
total of the whole table does, is *uniform*: it stores that integer once, and is computed with once.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import reduce
from math import prod
from typing import Any, Final, TypeAlias

from zkp_nb.circuits.programs.witness import Words, words
from zkp_nb.formats.cells import vectors
from zkp_nb.formats.cells.encoding import FIELD_MODULUS, Cells, ints_to_field_bytes, row_blocks, to_ints
from zkp_nb.util.arrays import np, npt

Integers: TypeAlias = "npt.NDArray[Any]"
Places: TypeAlias = "npt.NDArray[np.int64]"

Product: TypeAlias = "tuple[int, Sequence[Integers]]"
"""A coefficient and its factors."""

_LIMIT: Final = 2**63
_MANY: Final = 4096
_ESTIMATED: Final = 2**108
"""Up to here, the rounding errors of a sum of products in floating point are small beside `_LIMIT`."""
_FLOAT_LIMIT: Final = 2**1000


def of_cells(cells: Cells) -> Integers:
    """Committed cells as integers, for `sum_of_products`: they may be of the type uint64."""
    if cells.ndim == 2:
        elements = np.ascontiguousarray(cells).view("<i8")
        first_words = elements[:, 0]
        lowest = np.ascontiguousarray(first_words)
        if np.count_nonzero(elements) == np.count_nonzero(lowest) and lowest.min(initial=0) >= 0:
            return lowest
        narrow = words(cells).view(np.int64)
        if np.array_equal(vectors.scale_to_field(narrow, 1), cells):
            return narrow
        # Strings repeat, and each distinct cell is converted once.
        first, of, _ = vectors.group_rows(vectors.hash_rows(0, len(cells), [(cells, 1)]))
        if not np.array_equal(cells[first].view(np.uint64)[of], cells.view(np.uint64)):
            first = of = np.arange(len(cells))
        return np.asarray(np.array(to_ints(cells[first]), object)[of])
    return cells if cells.dtype == np.uint64 else cells.astype(np.int64, copy=False)


def to_field(numbers: Integers) -> Cells:
    """Field elements of 32 bytes."""
    if _is_uniform(numbers):
        return np.repeat(to_field(numbers[:1]), len(numbers), axis=0)
    numbers = downcast(numbers)
    if numbers.dtype == object:
        return ints_to_field_bytes(numbers.tolist())
    return vectors.scale_to_field(numbers, 1)


def to_uint64(numbers: Integers) -> Words:
    """The integers modulo 2^64."""
    if numbers.dtype != object:
        return numbers.view(np.uint64)
    if _is_uniform(numbers):
        return np.full(len(numbers), numbers[0] % 2**64, np.uint64)
    return (numbers & 2**64 - 1).astype(np.uint64)


def to_floats(numbers: Integers) -> npt.NDArray[np.float64]:
    """The nearest floats."""
    return np.full(len(numbers), float(numbers[0])) if _is_uniform(numbers) else numbers.astype(np.float64)


def _is_uniform(numbers: Integers) -> bool:
    return numbers.dtype == object and numbers.strides == (0,) and len(numbers) > 1


def bit_slice(numbers: Integers, start: int, bits: int) -> Integers:
    """So many bits of each integer, from that place on. The integers must not be negative."""
    if _is_uniform(numbers):
        return full(len(numbers), numbers[0] >> start & 2**bits - 1)
    if numbers.dtype == object:
        return np.asarray((numbers >> start) & 2**bits - 1)
    return np.asarray((numbers >> min(start, 63)) & min(2**bits, _LIMIT) - 1)


def max_abs(numbers: Integers) -> int:
    """The greatest absolute value."""
    if _is_uniform(numbers):
        return int(abs(numbers[0]))
    return max(-int(numbers.min(initial=0)), int(numbers.max(initial=0)))


def downcast(numbers: Integers) -> Integers:
    """The same as int64, if they fit."""
    if numbers.dtype != object:
        return numbers.astype(np.int64, copy=False)
    try:
        narrow = numbers.astype(np.int64)
    except OverflowError:  # It stops at the first wide number.
        return numbers
    return numbers if narrow.min(initial=0) == -_LIMIT else narrow


def compacted(numbers: Integers) -> Integers:
    """A long vector in the narrowest type that holds it, for storage. Arithmetic needs it `widened`."""
    if numbers.dtype != np.int64 or len(numbers) <= _MANY:
        return numbers
    bits = max_abs(numbers).bit_length()
    for width in (8, 16, 32):
        if bits < width:
            return numbers.astype(f"int{width}")
    return numbers


def widened(numbers: Integers) -> Integers:
    """The inverse of `compacted`."""
    return numbers.astype(np.int64) if numbers.itemsize < 8 else numbers


def full(rows: int, value: int) -> Integers:
    """The same integer in each row."""
    if abs(value) < _LIMIT:
        return np.full(rows, value, np.int64)
    return np.broadcast_to(np.array([value], object), rows) if rows > _MANY else np.full(rows, value, object)


def add(a: Integers, b: Integers) -> Integers:
    """The sums, row by row."""
    return (
        a + b
        if _are_fixed_width(a, b) and max_abs(a) + max_abs(b) < _LIMIT
        else a.astype(object, copy=False) + b.astype(object, copy=False)
    )


def multiply(a: Integers, b: Integers) -> Integers:
    """The products, row by row."""
    return (
        a * b
        if _are_fixed_width(a, b) and max_abs(a) * max_abs(b) < _LIMIT
        else a.astype(object, copy=False) * b.astype(object, copy=False)
    )


def wrapping_sum(products: Sequence[Product], rows: int) -> Words:
    """The sum of products modulo 2^64, row by row."""
    total = np.zeros(rows, np.uint64)
    for coefficient, factors in products:
        scalar = np.uint64(coefficient % 2**64)
        columns = [*map(to_uint64, factors)] if scalar else []
        for block in row_blocks(rows):
            pieces = [column[block] for column in columns]
            start = pieces.pop() if scalar == 1 and pieces else scalar
            total[block] += prod(pieces, start=start)
    return total


def sum_of_products(products: Sequence[Product], rows: int) -> Integers:
    """The exact sum of products, row by row. Large products that cancel need no Python integers."""
    products = with_uniform_coefficients(products)
    if not any(factors for _, factors in products):
        return full(rows, sum(coefficient for coefficient, _ in products))
    if (narrow := narrow_sum(products, rows)) is not None:
        return narrow
    summands = []
    for coefficient, factors in products:
        signed = [factor.astype(object) if factor.dtype == np.uint64 else factor for factor in factors]
        scalar = [] if coefficient == 1 and signed else [full(1, coefficient)]
        summands.append(reduce(multiply, [*signed, *scalar]))
    return reduce(add, summands)


def narrow_sum(products: Sequence[Product], rows: int) -> Integers | None:
    """The same if it is sure to fit int64, and otherwise None. It makes no Python integers."""
    if any(factor.dtype == object for _, factors in products for factor in factors):
        return None
    bound = 0
    for coefficient, factors in products:
        bound += abs(coefficient) * prod(max(max_abs(factor), 1) for factor in factors)
    if bound >= _FLOAT_LIMIT or (bound >= _ESTIMATED and rows <= _MANY):
        return None
    if bound >= _LIMIT:
        estimate = np.zeros(rows)
        magnitudes = np.zeros(rows)
        for coefficient, factors in products:
            summand = prod(factors, start=float(coefficient))
            estimate += summand
            if bound >= _ESTIMATED:
                magnitudes += np.abs(summand)
        if bound >= _ESTIMATED:  # The greatest factors need not be in the same row.
            bound = 2 * max_abs(magnitudes) + 1
        operations = sum(2 * len(factors) + 2 for _, factors in products)
        if max_abs(estimate) + 1 + (bound * operations >> 52) >= _LIMIT:
            return None
    return wrapping_sum(products, rows).view(np.int64)


def total_of_products(products: Sequence[Product], rows: int) -> int:
    """The exact sum of products over all rows. A product of two words needs no Python integers."""
    total = 0
    for coefficient, factors in with_uniform_coefficients(products):
        *others, widest = sorted(factors, key=max_abs) or [full(rows, 1)]
        rest = sum_of_products([(1, others)], rows)
        if _are_fixed_width(widest, rest):
            total += coefficient * vectors.dot(widest, rest)
        else:
            total += coefficient * sum(multiply(widest, rest).tolist())
    return total


def with_uniform_coefficients(products: Sequence[Product]) -> list[Product]:
    """The same products, with each uniform factor moved into its coefficient."""
    moved: list[Product] = []
    for coefficient, factors in products:
        scalar = prod(factor[0] for factor in factors if _is_uniform(factor))
        moved.append((coefficient * scalar, [factor for factor in factors if not _is_uniform(factor)]))
    return moved


def _are_fixed_width(a: Integers, b: Integers) -> bool:
    return a.dtype != object and b.dtype != object


def take(numbers: Integers, places: Places, otherwise: int = 0) -> Integers:
    """The integers at these places, and `otherwise` where a place is negative."""
    if len(numbers) == 1 and len(places) > _MANY and not places.any():
        return full(len(places), int(numbers[0]))
    return np.concatenate([numbers, full(1, otherwise)])[np.where(places < 0, len(numbers), places)]


def concat(parts: Sequence[Integers]) -> Integers:
    """The vectors one after another. numpy would join int64 and uint64 as floats."""
    are_alike = len({part.dtype for part in parts}) == 1
    return np.concatenate(parts if are_alike else [part.astype(object) for part in parts])


def sum_by(numbers: Integers, places: Places, rows: int) -> Integers:
    """A vector of length `rows` with each `numbers[i]` added at index `places[i]`. Negative indices are skipped."""
    narrow = numbers.dtype != object and max_abs(numbers) * len(numbers) < _LIMIT
    if not narrow and numbers.dtype != object and len(numbers) > _MANY:
        sent = places >= 0
        return np.array(vectors.group_sums(places[sent], rows, numbers[sent]), object)
    sums, sent = np.zeros(rows, np.int64 if narrow else object), places >= 0
    np.add.at(sums, places[sent], numbers[sent].astype(sums.dtype))
    return sums


def ranks(parts: Sequence[Integers], rows: int) -> Places:
    """For each row, how many distinct rows come before it in lexicographic order."""
    combined = np.zeros(rows, np.int64)
    for part in parts:
        if part.dtype == object and rows and part.min() >= 0 and part.max() < 2**64:
            part = part.astype(np.uint64)
        own = _ranks(part)
        combined = _ranks(combined * rows + own) if combined.any() else own
    return combined


def stable_order(parts: Sequence[Integers], rows: int) -> Places:
    """The row numbers in the lexicographic order of the parts. Equal rows keep their order."""
    order = np.arange(rows)
    for part in reversed(parts):
        keys = part[order]
        if (keys[1:] >= keys[:-1]).all():
            continue
        if keys.dtype == np.int64:
            order = order[vectors.argsort(keys.view(np.uint64) ^ np.uint64(_LIMIT))]
        else:
            order = order[
                vectors.argsort(keys) if keys.dtype == np.uint64 else np.argsort(keys, kind="stable")
            ]
    return order


def distinct_rows(parts: Sequence[Integers], rows: int) -> tuple[Places, Places]:
    """Where each distinct row first occurs, in ascending order, and for each row its index among those places."""
    numbers = ranks(parts, rows)
    first_of_number = np.full(numbers.max(initial=-1) + 1, rows)
    np.minimum.at(first_of_number, numbers, np.arange(rows))
    firsts = np.sort(first_of_number)
    return firsts, np.searchsorted(firsts, first_of_number)[numbers]


def _ranks(numbers: Integers) -> Places:
    """Sorts only the distinct values."""
    if numbers.dtype == object:
        listed = numbers.tolist()
        rank_of = {number: rank for rank, number in enumerate(sorted({*listed}))}
        return np.fromiter(map(rank_of.__getitem__, listed), np.int64, len(listed))
    if numbers.dtype not in (np.int64, np.uint64) or len(numbers) < _MANY:
        return np.unique(numbers, return_inverse=True)[1]
    if (numbers[1:] > numbers[:-1]).all():
        return np.arange(len(numbers))
    first, of, _ = vectors.group_rows(numbers.view(np.uint64))
    group_ranks = np.empty(len(first), np.int64)
    group_ranks[stable_order([numbers[first]], len(first))] = np.arange(len(first))
    return group_ranks[of]


def inverses(numbers: Integers) -> Cells:
    """The inverses in the field, and 0 for 0."""
    numbers = downcast(numbers)
    if numbers.dtype != object:
        return vectors.vanishing_poly_inverses(numbers.view(np.uint64), True, [0])
    distinct, places = np.unique(numbers, return_inverse=True)
    return ints_to_field_bytes(pow(each, -1, FIELD_MODULUS) if each else 0 for each in distinct.tolist())[
        places
    ]

"""Pairs the rows of two tables, in any order."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, NamedTuple, TypeAlias

import numpy as np
import numpy.typing as npt
import pyarrow as pa

Codes: TypeAlias = npt.NDArray[np.int32]
"""A number from 0 up for each row of the signed table and then of the own one. It is equal where their values are."""

Positions: TypeAlias = npt.NDArray[np.intp]


class Pairs(NamedTuple):
    """The positions of some signed rows, and of the own row that belongs to each."""

    signed: Positions
    own: Positions


class RowMatching(NamedTuple):
    """What became of each row.

    Attributes:
        changed: rows that differ, and seem to be one record.
    """

    equal: Pairs
    changed: Pairs
    only_signed: Positions
    only_own: Positions


def codes_of(*parts: npt.NDArray[Any]) -> Codes:
    """Returns codes that are equal where all of these vectors are."""
    codes: Codes = pa.array(parts[0]).dictionary_encode().indices.to_numpy()
    for part in parts[1:]:
        if (part != part[:1]).any():
            codes = codes_of(codes.astype(np.int64) * len(codes) + codes_of(part))
    return codes


def match_rows(columns: Sequence[Codes], size: int) -> RowMatching:
    """Matches the rows of two tables that have the same columns, at least one.

    Whether all rows are equal is decided exactly. Which of the others are one changed record is a guess: they share
    a value that occurs once in each table, or else all their cells but one.

    Args:
        size: the number of signed rows.
    """
    total = len(columns[0])
    common = min(size, total - size)
    is_in_place = np.ones(common, np.bool_)
    for column in columns:
        is_in_place &= column[:common] == column[size : size + common]
    in_place = np.flatnonzero(is_in_place)
    rows = np.delete(np.arange(total), np.concatenate([in_place, in_place + size]))
    moved, rows = _pair(rows, codes_of(*(column[rows] for column in columns)), size)

    changed = []
    for column in columns:
        if len(rows) and _is_identifier(column, size):
            pairs, rows = _pair(rows, column[rows], size)
            changed.append(pairs)
    # A row's hash is the sum of those of its cells, so leaving one cell out takes one subtraction.
    factors = np.random.default_rng().integers(2**64, size=len(columns), dtype=np.uint64) | np.uint64(1)
    hashes = np.zeros(total, np.uint64)
    for column, factor in zip(columns, factors, strict=True):
        hashes[rows] += column[rows].astype(np.uint64) * factor
    for column, factor in zip(columns, factors, strict=True):
        pairs, rows = _pair(rows, codes_of(hashes[rows] - column[rows].astype(np.uint64) * factor), size)
        changed.append(pairs)
    equal = joined([Pairs(in_place, in_place), moved])
    return RowMatching(equal, joined(changed), rows[rows < size], rows[rows >= size] - size)


def joined(parts: Sequence[Pairs]) -> Pairs:
    """Returns all pairs, in the order of their signed rows."""
    signed = np.concatenate([part.signed for part in parts])
    own = np.concatenate([part.own for part in parts])
    order = np.argsort(signed, kind="stable")
    return Pairs(signed[order], own[order])


def _is_identifier(column: Codes, size: int) -> bool:
    return all(np.bincount(part).max(initial=0) <= 1 for part in (column[:size], column[size:]))


def _pair(rows: Positions, labels: Codes, size: int) -> tuple[Pairs, Positions]:
    """Pairs the n-th signed row of each label with its n-th own row, and returns the pairs and the remaining rows.

    Args:
        rows: ascending positions in both tables together.
    """
    counts = np.bincount(labels)
    signed_counts = np.bincount(labels[rows < size], minlength=len(counts))
    # In this order, each label has its signed rows and then its own rows.
    order = np.argsort(labels, kind="stable")
    label = labels[order]
    rank = np.arange(len(rows)) - (np.cumsum(counts) - counts)[label]
    places = np.flatnonzero(rank < np.minimum(signed_counts, counts - signed_counts)[label])
    signed, own = order[places], order[places + signed_counts[label[places]]]
    return Pairs(rows[signed], rows[own] - size), np.delete(rows, np.concatenate([signed, own]))

"""Pairs the rows of two tables, in any order and in time linear in their number."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from typing import NamedTuple, TypeAlias

import numpy as np
import numpy.typing as npt

from zkp_nb.signing.values import Texts

Codes: TypeAlias = npt.NDArray[np.int64]
"""A number for each row of both tables, which is equal where their values are."""


class RowMatching(NamedTuple):
    """The positions of the rows that have no equal in the other table.

    Attributes:
        changed: pairs of a signed row and an own row that seem to be one record.
    """

    only_signed: list[int]
    only_own: list[int]
    changed: list[tuple[int, int]]


def match_rows(signed: Sequence[Texts], own: Sequence[Texts]) -> RowMatching:
    """Matches the rows of two tables that have the same columns, at least one.

    Whether all rows are equal is decided exactly. Which of the others are one changed record is a guess: they share
    a value that occurs once in each table, or else all their cells but one.
    """
    size = len(signed[0])
    columns = [_codes_of([*left, *right]) for left, right in zip(signed, own, strict=True)]
    whole = columns[0]
    for column in columns[1:]:
        whole = _combined(whole, column)
    rows = np.arange(len(whole))
    _, rows = _pair(rows, whole, size)

    changed = []
    for column in columns:
        if len(rows) and _is_identifier(column, size):
            pairs, rows = _pair(rows, column[rows], size)
            changed += pairs
    # A row's hash is the sum of those of its cells, so leaving one cell out takes one subtraction.
    factors = np.random.default_rng().integers(2**64, size=len(columns), dtype=np.uint64) | np.uint64(1)
    hashes = np.zeros(len(whole), np.uint64)
    for column, factor in zip(columns, factors, strict=True):
        hashes += column.astype(np.uint64) * factor
    for column, factor in zip(columns, factors, strict=True):
        pairs, rows = _pair(rows, hashes[rows] - column[rows].astype(np.uint64) * factor, size)
        changed += pairs
    return RowMatching(
        rows[rows < size].tolist(),
        (rows[rows >= size] - size).tolist(),
        sorted((left, right - size) for left, right in changed),
    )


def _codes_of(values: Sequence[object]) -> Codes:
    numbers: dict[object, int] = {}
    return np.array([numbers.setdefault(value, len(numbers)) for value in values], np.int64)


def _combined(first: Codes, second: Codes) -> Codes:
    import pandas as pd

    codes, _ = pd.factorize(first * len(second) + second)
    return codes.astype(np.int64)


def _is_identifier(column: Codes, size: int) -> bool:
    return all(np.bincount(part).max(initial=0) <= 1 for part in (column[:size], column[size:]))


def _pair(
    rows: npt.NDArray[np.intp], labels: npt.NDArray[np.integer], size: int
) -> tuple[list[tuple[int, int]], npt.NDArray[np.intp]]:
    """Pairs each signed row with an own row of the same label, and returns the pairs and the remaining rows."""
    waiting: defaultdict[int, list[int]] = defaultdict(list)
    pairs = []
    remaining = []
    labelled = list(zip(rows.tolist(), labels.tolist(), strict=True))
    for row, label in reversed(labelled):
        if row < size:
            waiting[label].append(row)
    for row, label in labelled:
        if row < size:
            continue
        if waiting[label]:
            pairs.append((waiting[label].pop(), row))
        else:
            remaining.append(row)
    unpaired = [row for rows_of_label in waiting.values() for row in rows_of_label]
    return pairs, np.array(sorted(unpaired) + remaining, np.intp)

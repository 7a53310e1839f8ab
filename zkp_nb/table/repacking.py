"""Converts a column of strings between its two encodings: hashes, which are natural, and packed bytes."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from threading import Lock
from typing import Final
from weakref import WeakKeyDictionary

import numpy as np

from zkp_nb.errors import TableError
from zkp_nb.table import packed
from zkp_nb.table.cells import Cells
from zkp_nb.table.columns import Column
from zkp_nb.table.types import ColumnType
from zkp_nb.table.vectors import groups, known

TEXT: Final = ColumnType("text")

_LABELS: Final = 128
"""Up to this many distinct strings are more likely constants, which plans hash, than results of a function."""

_origins: Final[WeakKeyDictionary[Column, Column]] = WeakKeyDictionary()
"""Each packed column with the hashes that it was made from. A frame is read again for every claim about it."""

_lock: Final = Lock()


def as_hashed(column: Column) -> Column:
    """Packed strings as hashes. Any other column stays as it is."""
    if not column.type.words:
        return column
    with _lock:
        if column in _origins:
            return _origins[column]
    return Column.of(
        column.name, TEXT, packed.hashed(column.data[1:], column.null), column.null, column.texts
    )


def as_packed(column: Column, target: ColumnType) -> Column:
    """The strings of a column in a packed type.

    Raises:
        TableError: a string is too long, or only its hash is known.
    """
    column = as_hashed(column)
    with _lock:
        same = [
            each for each, origin in _origins.items() if origin.parts is column.parts and each.type == target
        ]
    found = replace(same[0], name=column.name) if same else _packed(column, target)
    with _lock:
        _origins[found] = column
    return found


def derived_type(column: Column, parents: Sequence[Column]) -> ColumnType:
    """The type for a new column of hashed strings that spares a plan over these columns from converting it."""
    texts = sorted((each for each in parents if each.type.kind == "text"), key=lambda each: each.type.words)
    if not texts or not texts[-1].type.words:
        return TEXT
    heads = column.data[0] if column.null is None else column.data[0][~column.null]
    for each in texts:
        if known(as_hashed(each).data[0], heads).all():
            return each.type
    return texts[-1].type if len(groups(heads).first) > _LABELS else TEXT


def _packed(column: Column, target: ColumnType) -> Column:
    width = packed.WORD * target.words
    present = slice(None) if column.null is None else ~column.null
    heads = column.data[0][present]
    first, places, _ = groups(heads)
    strings = column.strings(heads[first])
    texts = [strings.get(each, b"") for each in heads[first].tolist()]
    if max(map(len, texts), default=0) > width:
        raise TableError(
            f"Column {column.name!r} holds strings of more than {width} bytes in UTF-8.",
            todo=f"Declare a greater width, up to {packed.MAX_LENGTH}, or leave the declaration out.",
        )

    def on_rows(distinct: Cells) -> Cells:
        cells = np.zeros((len(column.data[0]), *distinct.shape[1:]), distinct.dtype)
        cells[present] = distinct[places]
        return cells

    cells = [*map(on_rows, packed.pack(texts, target.words))]
    # The strings were found by 64 bits of their hashes, and some may not have been found at all.
    if not all(map(np.array_equal, packed.hashed(cells[1:], column.null), column.data)):
        raise TableError(
            f"The strings of column {column.name!r} cannot be recovered from their hashes.",
            todo="Commit the frame that holds the strings, or leave the width out.",
        )
    return Column.of(column.name, target, cells, column.null, column.texts)

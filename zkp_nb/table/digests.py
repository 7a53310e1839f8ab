"""The digests by which a project recognizes its data. Vaults store them, so their definition must not change."""

from __future__ import annotations

import json
from collections.abc import Iterable, Sequence
from hashlib import sha256
from typing import Final
from weakref import WeakKeyDictionary

import numpy as np

from zkp_nb.formats.cells.columns import Column
from zkp_nb.formats.cells.encoding import Bytes
from zkp_nb.formats.cells.vectors import sha256_all, sha256_of
from zkp_nb.table.column_cache import same_values
from zkp_nb.table.natural import natural

_COLUMN_TAG: Final = b"zkp_nb/column/v1\x00"
_TABLE_TAG: Final = b"zkp_nb/table/v1\x00"

_LONG: Final = 1 << 16
"""Rows from which columns are compared with known ones, and hashed in parallel."""

_TOGETHER: Final = 16
"""Columns that are hashed at a time, since their natural forms may be copies."""

_digests: Final[WeakKeyDictionary[Column, bytes]] = WeakKeyDictionary()
"""Calculated once for each column: intermediate tables share their columns."""


def table_digest(n_rows: int, names: Sequence[str], digests: Sequence[bytes]) -> bytes:
    """The digest of a table, from those of its columns."""
    state = sha256(_TABLE_TAG + _u64(n_rows) + _u64(len(names)))
    for name, digest in zip(map(str.encode, names), digests, strict=True):
        state.update(_u64(len(name)) + name + digest)
    return state.digest()


def column_digests(columns: Sequence[Column]) -> tuple[bytes, ...]:
    """The digests of the columns of one table."""
    new = [each for each in columns if each not in _digests]
    if new and len(new[0].parts[0].cells) >= _LONG:
        known = [*filter(None, (each() for each in _digests.keyrefs()))]
        new = [each for each in new if not _is_known(each, known)]
        for start in range(0, len(new), _TOGETHER):
            some = new[start : start + _TOGETHER]
            _digests.update(zip(some, sha256_all([*map(_message, some)]), strict=True))
    else:
        _digests.update((each, sha256_of(_message(each))) for each in new)
    return tuple(_digests[each] for each in columns)


def _is_known(column: Column, known: Iterable[Column]) -> bool:
    """Takes the digest of another column with the same cells, if there is one: comparing is faster than hashing."""
    for other in known:
        if same_values(column, other):
            _digests[column] = _digests[other]
            return True
    return False


def _message(column: Column) -> list[Bytes]:
    """What is hashed for a column, in pieces."""
    column = natural(column)
    schema = {"type": column.type.to_json(), "nullable": column.nullable}
    # Sorted keys, no blanks: for the ASCII keys, integers and strings of a schema this is RFC 8785.
    header = json.dumps(schema, sort_keys=True, separators=(",", ":"), ensure_ascii=False).encode()
    pieces = [np.frombuffer(_COLUMN_TAG + _u64(len(header)) + header, np.uint8)]
    for part in column.parts:
        cells = part.cells.astype(part.cells.dtype.newbyteorder("<"), copy=False)
        pieces += np.frombuffer(_u64(cells.nbytes), np.uint8), cells.reshape(-1).view(np.uint8)
    return pieces


def _u64(number: int) -> bytes:
    return number.to_bytes(8, "big")

"""Chooses whether a new column of strings is packed or hashed (docs/supported.md, packed strings).

String functions and order are cheap on packed columns, and committing many distinct strings is cheap on hashed ones.
Columns that may be compared with each other get one type, because converting between the encodings proves SHA-256.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import Final, NamedTuple
from weakref import WeakKeyDictionary

import numpy as np

from zkp_nb.formats.cells import packed, vectors
from zkp_nb.formats.cells.encoding import row_blocks
from zkp_nb.formats.cells.types import TEXT
from zkp_nb.table import Column, ColumnType, Table
from zkp_nb.table.repacking import Dictionary, as_hashed, as_packed, can_pack, dictionary_of

MAX_DISTINCT: Final = 2**16
"""The most distinct values of a column that is packed for its own sake."""

_LONG_ROWS: Final = 2**14
"""The most rows of a table whose long strings are packed."""

_JOINED_ROWS: Final = 2**17
"""The most rows of any table beside it: a join would copy all the words to each of them."""

_LONG_WORDS: Final = 128
"""The most words of the long columns of one table. Each is a commitment in its record."""

_LABELS: Final = 128
"""Up to this many distinct strings are more likely constants than results of a function."""

_SAMPLE: Final = 64


class _Profile(NamedTuple):
    """What the choice needs to know of a column.

    Attributes:
        heads: of the hashes of its strings; distinct if these are few.
        sample: some of them, from all over the column.
        own_type: what it would get in a project without other columns.
    """

    heads: vectors.Words
    sample: vectors.Words
    own_type: ColumnType


_profiles: Final[WeakKeyDictionary[Column, _Profile]] = WeakKeyDictionary()


def with_default_encodings(
    table: Table, settled: Collection[str], parents: Sequence[Table], others: Sequence[Table]
) -> Table:
    """The table with its hashed strings packed where that is the default.

    Args:
        settled: the names of the columns that keep their types.
        parents: the tables that it derives from.
        others: the project's other tables, the newest first.
    """
    own = {column.name: column for column in table.columns}
    undecided = [column for column in table.columns if column.type == TEXT and column.name not in settled]
    if not undecided:
        return table
    inherited, unrelated = _string_columns(parents), _string_columns(others)
    siblings = [column for column in _string_columns([table]) if column.name in settled]
    is_small = table.n_rows <= _LONG_ROWS and all(
        other.n_rows <= _JOINED_ROWS for other in (*parents, *others)
    )
    # The widest first, so that the others can follow them.
    for column in sorted(
        undecided, key=lambda other: -(_cached_string_profile(other).own_type.length or 2 * packed.MAX_LENGTH)
    ):
        used = sum(other.type.words for other in siblings if other.type.words > packed.SHORT_WORDS)
        room = max(
            _LONG_WORDS - used if is_small else 0, packed.SHORT_WORDS, *(it.type.words for it in inherited)
        )
        for type_ in _candidate_types(column, inherited, [*siblings, *unrelated], is_small=is_small):
            if type_.words <= room and (encoded := _try_encode(column, type_)):
                own[column.name] = encoded
                break
        siblings.append(own[column.name])
    is_same = all(own[column.name] is column for column in undecided)
    return table if is_same else Table(table.n_rows, tuple(own.values()))


def _candidate_types(
    column: Column, inherited: Sequence[Column], others: Sequence[Column], *, is_small: bool
) -> list[ColumnType]:
    """Types in order of preference. The column may be too long for some of them."""
    hashed = [it for it in inherited if it.type == TEXT]
    types = [it.type for it in inherited if _values_mostly_overlap(column, it)]
    if any(_cached_string_profile(it).own_type != TEXT for it in hashed):
        # It may be a function of a column that is kept hashed, whose length it must not disclose.
        is_label = len(_cached_string_profile(column).heads) <= _LABELS
        widest = sorted((it.type for it in inherited if it.type.words), key=lambda type_: type_.words)[-1:]
        return types if is_label else [*types, *widest]
    types += [it.type for it in others if _values_mostly_overlap(column, it)]
    types += [it.type for it in others if it.name == column.name]
    if (own := _cached_string_profile(column).own_type) != TEXT or hashed or not (inherited or is_small):
        return [*dict.fromkeys([*types, own])]
    if not inherited:  # Half of the limit is left for functions that lengthen the strings.
        own = _narrowest_type(dictionary_of(column, MAX_DISTINCT), packed.MAX_LENGTH // 2)
        return [*dict.fromkeys([*types, own])]
    # However many strings a function of packed columns gives, packing them is cheaper than proving their hashes.
    return [*dict.fromkeys([*types, _narrowest_type(dictionary_of(column), packed.MAX_LENGTH)])]


def _try_encode(column: Column, type_: ColumnType) -> Column | None:
    """The column in that type; None if it does not fit, or if two of its strings would have one head."""
    if type_ == TEXT:
        return column
    dictionary = dictionary_of(column)
    if dictionary is None or not can_pack(column, type_):
        return None
    encoded = as_packed(column, type_)
    return None if vectors.count_duplicates(encoded.parts[0].at(dictionary.first)) else encoded


def _values_mostly_overlap(column: Column, other: Column) -> bool:
    """Whether about half of the values of one of them, or more, occur in the other."""
    ours, theirs = _cached_string_profile(column), _cached_string_profile(other)
    if len(ours.heads) > len(theirs.heads):
        ours, theirs = theirs, ours
    if len(theirs.heads) <= 1024:
        return 0 < len(ours.sample) <= 2 * len({*ours.sample.tolist()}.intersection(theirs.heads.tolist()))
    # A table of 16 bits rules out nearly all of a million heads, ten times faster than a search.
    may_occur = np.zeros(2**16, np.bool_)
    may_occur[ours.sample.astype(np.uint16)] = True
    pieces = (theirs.heads[block] for block in row_blocks(max(len(theirs.heads), 1)))
    candidates = np.concatenate([heads[may_occur.take(heads.astype(np.uint16))] for heads in pieces])
    return 0 < len(ours.sample) <= 2 * int(np.isin(ours.sample, candidates).sum())


def _string_columns(tables: Sequence[Table]) -> list[Column]:
    """Their string columns, except those whose cells would have to be fetched."""
    return [it for table in tables if not table.is_remote for it in table.columns if it.type.kind == "text"]


def _cached_string_profile(column: Column) -> _Profile:
    if column not in _profiles:
        hashed = as_hashed(column)
        dictionary = dictionary_of(hashed, MAX_DISTINCT)
        heads = hashed.data[0] if dictionary is None else dictionary.heads
        sample = vectors.distinct(heads[:: max(1, len(heads) // _SAMPLE)])
        _profiles[column] = _Profile(heads, sample[sample != 0], _narrowest_type(dictionary))
    return _profiles[column]


def _narrowest_type(dictionary: Dictionary | None, most: int = packed.SHORT_LENGTH) -> ColumnType:
    fits = dictionary is not None and dictionary.longest <= most
    return ColumnType.packed(dictionary.longest) if dictionary and fits else TEXT

"""Fast operations on long vectors, in the native module: sorting, matching, summing and hashing.

Keys are 64-bit words; cells are as in `Part`. The native module is imported on use, so verifying does not
need it.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from hashlib import sha256
from typing import TYPE_CHECKING, Any, NamedTuple, TypeAlias, TypeVar

from zkp_nb.errors import SetupError
from zkp_nb.util.arrays import np, npt
from zkp_nb.util.threads import map_in_threads

if TYPE_CHECKING:
    from types import ModuleType

Words: TypeAlias = "npt.NDArray[np.uint64]"
Limb: TypeAlias = "npt.NDArray[np.uint16] | Words"
"""Limbs of at most 16 bits, or of more."""
Places: TypeAlias = "npt.NDArray[np.int64]"
"""Row indices."""
Mask: TypeAlias = "npt.NDArray[np.bool_]"
Bytes: TypeAlias = "npt.NDArray[np.uint8]"
Element = TypeVar("Element", bound="np.generic")


class Groups(NamedTuple):
    """Rows of equal keys.

    Attributes:
        first: the first row of each group; groups are numbered as they first occur.
        of: the number of each row's group.
        sizes: how many rows each group has.
    """

    first: Places
    of: Places
    sizes: Places


def apply_mask(vector: npt.NDArray[Element], rows: Mask) -> npt.NDArray[Element]:
    """The elements that the mask selects; no copy if it selects all."""
    return vector if rows.all() else vector[rows]


def argsort(keys: Words) -> Places:
    """The row indices in ascending order of their keys. The sort is stable."""
    order: Places = _core().argsort(_contiguous(keys))
    return order


def gaps_to_next_key(keys: Words, low: int, end: int) -> Words:
    """For each key how far it is to the next in ascending order, and for the last one to `end`.

    Args:
        keys: modulo 2^64; none is below `low`, which may be negative.
    """
    gaps: Words = _core().distances(_contiguous(keys), low % 2**64, end % 2**64)
    return gaps


def split_limbs(numbers: Words, width: int, bits: int, padding: int) -> list[Limb]:
    """Splits each number of `width` bits into limbs of `bits` bits, least significant first.

    Args:
        padding: the number of zeros appended to each vector.
    """
    pieces: list[Limb] = _core().limbs(_contiguous(numbers), width, bits, padding)
    return pieces


def group_rows(keys: Words) -> Groups:
    """Groups the rows by key."""
    return Groups(*_core().groups(_contiguous(keys)))


def count_duplicates(keys: Words) -> int:
    """The number of rows whose key occurs in an earlier row."""
    count: int = _core().repeated(_contiguous(keys))
    return count


def bincount(numbers: Limb, size: int) -> npt.NDArray[np.int64]:
    """How often each number below `size` occurs."""
    counts: npt.NDArray[np.int64] = _core().tally(np.ascontiguousarray(numbers), size)
    return counts


def distinct(keys: Words) -> Words:
    """Each key once, in order of first occurrence."""
    return keys[group_rows(keys).first]


def equals_distinct(keys: Words, among: Words) -> bool:
    """Whether `keys` holds exactly the distinct values of `among`, each once."""
    return count_unmatched(distinct(among), keys) == (0, 0)


def contains(keys: Words, looked_up: Words) -> Mask:
    """Which of the looked-up keys are among the keys."""
    mask: Mask = _core().known(_contiguous(keys), _contiguous(looked_up))
    return mask


def first_indices(keys: Words, looked_up: Words) -> Places:
    """The first index in `keys` of each looked-up key; arbitrary for a key that is missing."""
    order = argsort(keys)
    indices: Places = order[np.searchsorted(keys[order], looked_up) % len(order)]
    return indices


def lookup_counts(keys: Words, looked_up: Words) -> Places:
    """How often each key is looked up, counted at its first occurrence. Missing keys are ignored."""
    counts: Places = _core().occurrences(_contiguous(keys), _contiguous(looked_up))
    return counts


def count_unmatched(left: Words, right: Words) -> tuple[int, int]:
    """How many rows of the left multiset the right one lacks, and the other way round."""
    lacking: tuple[int, int] = _core().surplus(_contiguous(left), _contiguous(right))
    return lacking


def selection_mask(parent: Words, child: Words) -> Mask | None:
    """A mask of the parent rows that form the child, preferring earlier duplicates; None if it has other rows."""
    keep: Mask | None = _core().chosen(_contiguous(parent), _contiguous(child))
    return keep


def hash_rows(key: int, rows: int, columns: Sequence[tuple[npt.NDArray[Any] | None, int]]) -> Words:
    """A keyed hash of each row.

    Args:
        key: 64 random bits.
        rows: their number.
        columns: cells and their factor, modulo 2^64; cells of 32 bytes are hashed as they are. Or None and the
            word that every row has.
    """
    hashes: Words = _core().hash_rows(key, rows, list(columns))
    return hashes


def sha256_all(messages: Sequence[Sequence[Bytes]]) -> list[bytes]:
    """The SHA-256 digests of long messages, each given in pieces."""
    sizes = [sum(map(len, pieces)) for pieces in messages]
    # A batch takes about twice as long as its longest message would alone.
    if sum(sizes) > 2 * max(sizes, default=0) and sha256_prefers_batches():
        digests: list[bytes] = _core().sha256_batch([*map(_merge_around_longest, messages)])
        return digests
    return map_in_threads(sha256_of, messages)


def sha256_prefers_batches() -> bool:
    """Whether the processor lacks SHA instructions, so that messages are hashed faster together."""
    return bool(_core().sha256_prefers_batches())


def sha256_of(pieces: Iterable[Bytes]) -> bytes:
    """The SHA-256 digest of one message."""
    state = sha256()
    for piece in pieces:
        state.update(piece.data)
    return state.digest()


def _merge_around_longest(pieces: Sequence[Bytes]) -> list[Bytes]:
    """The same message in three pieces. The longest one is not copied."""
    at, nothing = max(range(len(pieces)), key=lambda at: len(pieces[at])), np.empty(0, np.uint8)
    return [np.concatenate([nothing, *pieces[:at]]), pieces[at], np.concatenate([nothing, *pieces[at + 1 :]])]


def hash_values(
    tag: bytes, data: Bytes, offsets: npt.NDArray[Any], null: Mask | None = None
) -> tuple[Words, Bytes]:
    """Heads (n, uint64) and tails (n x 32, little-endian field elements) of n hashes, 0 where null.

    Args:
        tag: hashed before each value.
        data: the values one after another.
        offsets: n+1 of int32 or int64; value i is `data[offsets[i]:offsets[i+1]]`.
        null: the mask of missing values.
    """
    hashes: tuple[Words, Bytes] = _core().hash_values(tag, data, offsets, null)
    return hashes


def vanishing_poly_inverses(cells: Words, signed: bool, roots: Sequence[int]) -> Bytes:
    """Field inverses of prod (x - root), as (n, 32) little-endian cells; 0 where x is a root."""
    elements: Bytes = _core().inverses(_contiguous(cells), signed, list(roots))
    return elements


def dot(a: npt.NDArray[Any], b: npt.NDArray[Any]) -> int:
    """Exact sum of products of two vectors of at most 64 bits each."""
    low, high = _core().dot(a, b)
    return int(low + (high << 32))


def group_sums(of: Places, groups: int, cells: npt.NDArray[Any]) -> list[int]:
    """Exact sums of cells of at most 64 bits over each group.

    Args:
        of: the number of each row's group, below `groups`.
    """
    sums: list[int] = _core().group_sums(of, groups, np.ascontiguousarray(cells))
    return sums


def scale_to_field(cells: npt.NDArray[Any], factor: int) -> Bytes:
    """Cells times a factor that is not negative as field elements, (n, 32) little-endian."""
    bits = factor.to_bytes(-(-factor.bit_length() // 8), "little")
    elements: Bytes = _core().scaled(np.ascontiguousarray(cells), bits)
    return elements


def _contiguous(keys: Words) -> Words:
    return np.ascontiguousarray(keys)


def _core() -> ModuleType:
    from zkp_nb import _core

    if not hasattr(_core, "hash_values"):
        raise SetupError(
            "The native module is older than the rest of this package.",
            todo="Build it again: pip install -e . in a checkout.",
        )
    return _core

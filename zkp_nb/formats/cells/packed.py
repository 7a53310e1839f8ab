"""Packed strings: cells that hold the bytes themselves, so that a proof can read them (docs/specification/cells.md).

A byte `b` is the symbol `b + 1`, which fits a byte because UTF-8 has no 0xFF. Zeros follow the last symbol.
"""

from __future__ import annotations

from collections.abc import Sequence
from functools import cache
from hashlib import sha256
from typing import Final

from zkp_nb.formats.cells.encoding import HASH_TAGS, Bytes, Cells, row_blocks
from zkp_nb.formats.cells.vectors import hash_values
from zkp_nb.util.arrays import np

WORD: Final = 31
"""Symbols in one cell."""

SHORT_WORDS: Final = 8
SHORT_LENGTH: Final = SHORT_WORDS * WORD
"""Longer strings need version 6 of receipts and version 3 of plans."""

MAX_WORDS: Final = 64
MAX_LENGTH: Final = MAX_WORDS * WORD
"""Bytes of the longest packed string. Its head stays below 2^64."""

_TO_SYMBOLS: Final = bytes([*range(1, 256), 0])
_TO_BYTES: Final = bytes([255, *range(255)])


@cache
def pseudorandom_weight(position: int) -> int:
    """A pseudorandom number of 48 bits."""
    return int.from_bytes(sha256(b"zkp_nb/packed\0" + position.to_bytes(4, "big")).digest()[:6], "big")


@cache
def word_weights(word: int) -> tuple[int, tuple[int, ...]]:
    """A factor for a word, and one for each of its symbols. Later words share the latter, and so one lookup table."""
    if word < SHORT_WORDS:
        return 1, tuple(pseudorandom_weight(word * WORD + at) for at in range(WORD))
    factor = (pseudorandom_weight(word * WORD) >> 42) * MAX_WORDS + word  # Distinct for each word.
    return factor, tuple(pseudorandom_weight(SHORT_LENGTH + at) >> 15 for at in range(WORD))


@cache
def position_weight(position: int) -> int:
    """What a symbol at this position is multiplied by in the head."""
    factor, weights = word_weights(position // WORD)
    return factor * weights[position % WORD]


def words_needed(length: int) -> int:
    """How many words hold that many bytes; at least one."""
    return max(1, -(-length // WORD))


def pack_scalar(text: bytes, words: int, *, has_full_weights: bool = False) -> tuple[int, ...]:
    """The head and the words of one string that fits them. For the option, see `Value.has_full_weights`."""
    symbols, weigh = text.translate(_TO_SYMBOLS), pseudorandom_weight if has_full_weights else position_weight
    head = 1 + sum(weigh(at) * symbol for at, symbol in enumerate(symbols))
    return head, *(int.from_bytes(symbols[at * WORD : (at + 1) * WORD], "little") for at in range(words))


def unpack_scalar(words: Sequence[int]) -> bytes:
    """The string that these words hold."""
    return b"".join(each.to_bytes(WORD, "little") for each in words).rstrip(b"\0").translate(_TO_BYTES)


def symbols_of(texts: Sequence[bytes], width: int) -> Bytes:
    """A row of that many symbols for each string."""
    joined = b"".join([each.translate(_TO_SYMBOLS).ljust(width, b"\0") for each in texts])
    return np.frombuffer(joined, np.uint8).reshape(len(texts), width)


def pack(data: Bytes, lengths: Cells, words: int) -> list[Cells]:
    """The heads and the words of strings that fit them, and whose bytes lie one after another."""
    longest = int(lengths.max(initial=0))
    symbols, heads = np.zeros((len(lengths), longest), np.uint8), np.empty(len(lengths), np.uint64)
    symbols[np.arange(longest) < lengths[:, None]] = data + np.uint8(1)
    weights = np.array([*map(position_weight, range(longest))], np.uint64)
    for block in row_blocks(len(lengths)):
        heads[block] = 1 + np.einsum("ij,j->i", symbols[block], weights)
    cells = [np.zeros((len(lengths), WORD + 1), np.uint8) for _ in range(words)]
    for at, word in enumerate(cells):
        piece = symbols[:, at * WORD : (at + 1) * WORD]
        word[:, : piece.shape[1]] = piece
    return [heads, *cells]


def hash_packed(words: Sequence[Cells], null: Cells | None) -> tuple[Cells, Bytes]:
    """The heads and tails of the hashes of packed strings."""
    symbols = np.hstack([each[:, :WORD] for each in words])
    used = symbols != 0
    ends = np.append(0, np.cumsum(used.sum(axis=1), dtype=np.int64))
    return hash_values(HASH_TAGS["text"], symbols[used] - np.uint8(1), ends, null)

"""Looks values up in a Parquet Bloom filter (BloomFilter.md of the format). The browser has no library for xxHash."""

from __future__ import annotations

import struct
from typing import Final

BLOCK_BYTES: Final = 32

_SALTS: Final = (
    0x47B6137B,
    0x44974D91,
    0x8824AD5B,
    0xA2B7289D,
    0x705495C7,
    0x2DF1424B,
    0x9EFC4947,
    0x5C6BFB31,
)
_PRIME_1: Final = 0x9E3779B185EBCA87
_PRIME_2: Final = 0xC2B2AE3D27D4EB4F
_PRIME_3: Final = 0x165667B19E3779F9
_PRIME_4: Final = 0x85EBCA77C2B2AE63
_PRIME_5: Final = 0x27D4EB2F165667C5
_MASK_32: Final = 2**32 - 1
_MASK_64: Final = 2**64 - 1


def may_contain(bloom_filter: bytes, value: bytes) -> bool:
    """Whether a filter admits a value, which is given in Parquet's plain encoding without a length."""
    digest = xxh64(value)
    block = (digest >> 32) * (len(bloom_filter) // BLOCK_BYTES) >> 32
    words = struct.unpack_from("<8I", bloom_filter, block * BLOCK_BYTES)
    return all(
        word >> ((digest * salt & _MASK_32) >> 27) & 1 for word, salt in zip(words, _SALTS, strict=True)
    )


def xxh64(data: bytes) -> int:
    """Returns the hash XXH64 with the seed 0."""
    stripes_end = len(data) // 32 * 32
    words_end = len(data) // 8 * 8
    halves_end = len(data) // 4 * 4
    digest = (_hash_stripes(data[:stripes_end]) if stripes_end else _PRIME_5) + len(data)
    for (word,) in struct.iter_unpack("<Q", data[stripes_end:words_end]):
        digest = _rotate(digest ^ _round(0, word), 27) * _PRIME_1 + _PRIME_4
    for (half,) in struct.iter_unpack("<I", data[words_end:halves_end]):
        digest = _rotate(digest ^ half * _PRIME_1, 23) * _PRIME_2 + _PRIME_3
    for byte in data[halves_end:]:
        digest = _rotate(digest ^ byte * _PRIME_5, 11) * _PRIME_1
    digest &= _MASK_64
    digest = (digest ^ digest >> 33) * _PRIME_2 & _MASK_64
    digest = (digest ^ digest >> 29) * _PRIME_3 & _MASK_64
    return digest ^ digest >> 32


def _hash_stripes(data: bytes) -> int:
    lanes = [_PRIME_1 + _PRIME_2, _PRIME_2, 0, -_PRIME_1]
    for words in struct.iter_unpack("<4Q", data):
        lanes = [*map(_round, lanes, words)]
    digest = sum(map(_rotate, lanes, (1, 7, 12, 18)))
    for lane in lanes:
        digest = (digest ^ _round(0, lane)) * _PRIME_1 + _PRIME_4 & _MASK_64
    return digest


def _round(lane: int, word: int) -> int:
    return _rotate(lane + word * _PRIME_2, 31) * _PRIME_1 & _MASK_64


def _rotate(value: int, bits: int) -> int:
    value &= _MASK_64
    return (value << bits | value >> 64 - bits) & _MASK_64

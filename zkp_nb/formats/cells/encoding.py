"""Vectors of cells: field elements, float codes and string hashes; specified in docs/specification/cells.md."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from hashlib import sha256
from typing import Any, Final, TypeAlias

from zkp_nb.util.arrays import np, npt

Cells: TypeAlias = "npt.NDArray[Any]"
Bytes: TypeAlias = "npt.NDArray[np.uint8]"

FIELD_MODULUS: Final = 21888242871839275222246405745257275088548364400416034343698204186575808495617
"""Order r of BN254's groups: cells are integers modulo r."""

HASH_TAGS: Final = {
    kind: f"zkp_nb/{kind}\0".encode() for kind in ("text", "bytes", "list", "record", "value")
}
"""Prefixes that separate the hashes of one kind of values from those of others, and from any other use of SHA-256."""

_SIGN: Final = 1 << 63
_BLOCK: Final = 1 << 15


def to_signed(element: int) -> int:
    """The signed integer that a field element stands for: elements above r/2 are negative."""
    return element - FIELD_MODULUS if element > FIELD_MODULUS // 2 else element


def split_digest(digest: bytes) -> tuple[int, int]:
    """Head and tail of a digest: its first 8 and its next 23 bytes, big-endian."""
    return int.from_bytes(digest[:8], "big"), int.from_bytes(digest[8:31], "big")


def hash_scalar(kind: str, value: bytes) -> tuple[int, int]:
    """Cells (head, tail) of one text (as UTF-8) or byte string."""
    return split_digest(sha256(HASH_TAGS[kind] + value).digest())


def ints_to_field_bytes(values: Iterable[int]) -> Bytes:
    """Field elements of 32 bytes, little-endian, of signed integers."""
    joined = b"".join((value % FIELD_MODULUS).to_bytes(32, "little") for value in values)
    return np.frombuffer(joined, np.uint8).reshape(-1, 32).copy()


def to_ints(cells: Cells) -> list[int]:
    """Any vector of cells as signed Python integers."""
    if cells.ndim == 1:
        return [int(cell) for cell in cells.tolist()]
    raw = cells.tobytes()
    return [to_signed(int.from_bytes(raw[at : at + 32], "little")) for at in range(0, len(raw), 32)]


def big_endian_elements(cells: Cells) -> bytes:
    """Returns each cell as a field element of 32 bytes, with the most significant first."""
    if cells.ndim == 2:
        return cells[:, ::-1].tobytes()
    words = np.zeros((len(cells), 4), ">u8")
    words[:, 3] = cells.astype(np.uint64)
    if cells.dtype.kind == "i" and (is_negative := cells < 0).any():
        # The element is the modulus plus the cell, and the last word already holds the cell modulo 2^64.
        modulus = np.frombuffer(FIELD_MODULUS.to_bytes(32, "big"), ">u8")
        words[is_negative, :3] = modulus[:3]
        words[is_negative, 3] += modulus[3]
        must_borrow = cells.astype(np.int64, copy=False) < -int(modulus[3])
        words[must_borrow, 2] -= 1  # That word of the modulus is not 0.
    return words.tobytes()


def float_codes(values: npt.NDArray[np.float64]) -> npt.NDArray[np.uint64]:
    """Order-preserving codes: sign bit flipped for positive numbers, all bits for negative ones.

    The usual trick for sorting floats by radix (Herf, 2001). -0.0 becomes 0.0 first.
    """
    bits = np.ascontiguousarray(values + 0.0).view(np.uint64)
    return np.where(bits & _SIGN, ~bits, bits | _SIGN)


def row_blocks(rows: int) -> Iterator[slice]:
    """Slices that cover all rows, small enough for intermediate results to stay in the CPU cache."""
    return (slice(at, min(at + _BLOCK, rows)) for at in range(0, rows, _BLOCK))


def float_values(codes: npt.NDArray[np.uint64]) -> npt.NDArray[np.float64]:
    """The inverse of `float_codes`."""
    return np.where(codes & _SIGN, codes ^ _SIGN, ~codes).view(np.float64)


FLOAT_MAX_SCALE: Final = 15
"""The most decimal places at which floats are treated as the decimals that they print as."""


def exact_scaled_int_bound(scale: int) -> int:
    """Bound on |m| of floats m / 10^scale: 2^53 for whole numbers, else 15 digits, which a float keeps."""
    return 10**15 if scale else 2**53


def have_scale(values: npt.NDArray[np.float64], scale: int) -> bool:
    """Whether every value is an exact decimal of that scale.

    Exact means: |m| of the scaled integer m is below `exact_scaled_int_bound`, and m / 10^scale is the same float
    again; then m is the only such integer.
    """
    factor = 10.0**scale

    def is_exact(chunk: npt.NDArray[np.float64]) -> bool:
        scaled = np.rint(chunk * factor)
        return bool(
            (np.abs(scaled) < exact_scaled_int_bound(scale)).all() and (scaled / factor == chunk).all()
        )

    with np.errstate(invalid="ignore", over="ignore"):
        return all(is_exact(values[block]) for block in row_blocks(len(values)))


def scale_to_ints_in_place(values: npt.NDArray[np.float64], scale: int) -> npt.NDArray[np.int64]:
    """`values * 10**scale`, computed in place. The values must satisfy `have_scale`."""
    factor, cells = 10.0**scale, values.view(np.int64)
    for block in row_blocks(len(values)):
        cells[block] = np.rint(values[block] * factor)
    return cells

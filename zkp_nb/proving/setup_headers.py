"""What the two kinds of setup file say in their first bytes (specification: ceremonies).

The engine checks the files. Rely on a header only if its file has passed that check.
"""

from __future__ import annotations

from pathlib import Path
from typing import Final, NamedTuple

_BASES_MAGIC: Final = b"zkp-grid-bas/1\0\0"
_LANES: Final = slice(16, 20)
_KEY_LENGTH: Final = slice(20, 24)
HEADER_BYTES: Final = 2**17
"""More than the header with the largest verification key."""


class BasesHeader(NamedTuple):
    """The lanes that a file holds of the deepest grid, its verification key, and the bytes before its points."""

    lanes: int
    key: bytes
    size: int


def holds_bases(file: Path) -> bool:
    """Whether it is a file of bases, and not a ceremony's powers."""
    return _header(file).startswith(_BASES_MAGIC)


def held_lanes(file: Path) -> int:
    """How many lanes of the deepest grid a file of either kind provides."""
    return int.from_bytes(_header(file)[_LANES])


def key_of_bases(file: Path) -> bytes:
    """The verification key in a file of bases."""
    header = _header(file)
    return header[_KEY_LENGTH.stop :][: int.from_bytes(header[_KEY_LENGTH])]


def parse_bases_header(header: bytes) -> BasesHeader | None:
    """Reads the first `HEADER_BYTES` of a file of bases; None if it is no such file."""
    if not header.startswith(_BASES_MAGIC):
        return None
    key = header[_KEY_LENGTH.stop :][: int.from_bytes(header[_KEY_LENGTH])]
    return BasesHeader(int.from_bytes(header[_LANES]), key, _KEY_LENGTH.stop + len(key))


def _header(file: Path) -> bytes:
    with file.open("rb") as stream:
        return stream.read(HEADER_BYTES)

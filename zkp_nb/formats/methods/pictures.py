"""A picture that an author publishes as their own, without a proof (docs/specification/shown-results.md)."""

from __future__ import annotations

import base64
import binascii
import struct
from collections.abc import Iterator
from functools import cached_property
from typing import Annotated, Final, NamedTuple, Self

from pydantic import Field, model_validator

from zkp_nb.errors import MethodError
from zkp_nb.formats.documents import Frozen

MAX_PICTURES: Final = 100
MAX_PICTURE_BYTES: Final = 2 * 1024 * 1024
MAX_TOTAL_BYTES: Final = 6 * 1024 * 1024
MAX_PIXELS: Final = 25_000_000
"""A small file can unpack to a huge bitmap in the reader's browser."""

PICTURE_SCHEME: Final = "picture:"
"""Markdown refers to a picture of its notebook by this prefix and a number from 0."""

_PNG: Final = b"\x89PNG\r\n\x1a\n"
_JPEG: Final = b"\xff\xd8"
_DRAWN_CHUNKS: Final = (b"IHDR", b"PLTE", b"tRNS", b"gAMA", b"cHRM", b"sRGB", b"IDAT", b"IEND")
_FRAME_MARKERS: Final = (0xC0, 0xC1, 0xC2)
_SCAN_MARKER: Final = 0xDA
_END_MARKER: Final = 0xD9
_ADOBE_MARKER: Final = 0xEE
"""Its segment says how the colours are coded. All other application segments hold metadata."""


class Bitmap(NamedTuple):
    """A file with only what a browser needs to draw it."""

    media_type: str
    width: int
    height: int
    content: bytes


class Picture(Frozen):
    """A PNG or JPEG file without metadata, in base64."""

    data: Annotated[str, Field(max_length=MAX_PICTURE_BYTES * 4 // 3 + 4, repr=False)]

    @classmethod
    def of(cls, content: bytes) -> Picture:
        """The picture in a file. Raises `MethodError` if it has another type, or is too large."""
        return cls(data=base64.b64encode(read_bitmap(content).content).decode())

    @cached_property
    def bitmap(self) -> Bitmap:
        """Its type, its size and its file."""
        try:
            return read_bitmap(base64.b64decode(self.data, validate=True))
        except binascii.Error:
            raise MethodError("A picture of the method is not in base64.") from None

    @model_validator(mode="after")
    def _check(self) -> Self:
        if base64.b64encode(self.bitmap.content).decode() != self.data:
            raise MethodError("A picture of the method has metadata or other hidden content.")
        return self


def read_bitmap(content: bytes) -> Bitmap:
    """Removes the metadata of a file, such as the place of a photograph. Raises as `Picture.of`."""
    try:
        if content.startswith(_PNG):
            bitmap = _read_png(content)
        elif content.startswith(_JPEG):
            bitmap = _read_jpeg(content)
        else:
            raise MethodError("It is no PNG or JPEG file.", todo="Convert it to one.")
    except struct.error, IndexError, ValueError:
        raise MethodError("The picture is damaged.", todo="Save it again.") from None
    if len(bitmap.content) > MAX_PICTURE_BYTES or not 0 < bitmap.width * bitmap.height <= MAX_PIXELS:
        raise MethodError(
            f"A picture has at most {MAX_PICTURE_BYTES >> 20} MiB and {MAX_PIXELS:,} pixels.",
            todo="Make it smaller.",
        )
    return bitmap


def _read_png(content: bytes) -> Bitmap:
    chunks = []
    start = len(_PNG)
    kind = b""
    while kind != b"IEND":
        length, kind = struct.unpack_from(">I4s", content, start)
        end = start + 12 + length
        if kind in _DRAWN_CHUNKS:
            chunks.append(content[start:end])
        start = end
    first, width, height = struct.unpack_from(">4sII", chunks[0], 4)
    if first != b"IHDR":
        raise ValueError("The header is missing.")
    return Bitmap("image/png", width, height, _PNG + b"".join(chunks))


def _read_jpeg(content: bytes) -> Bitmap:
    kept = [_JPEG]
    width = height = 0
    for marker, segment in _jpeg_segments(content):
        if marker in _FRAME_MARKERS:
            height, width = struct.unpack_from(">HH", segment, 5)
        if marker < 0xE0 or marker == _ADOBE_MARKER:
            kept.append(segment)
    return Bitmap("image/jpeg", width, height, b"".join(kept))


def _jpeg_segments(content: bytes) -> Iterator[tuple[int, bytes]]:
    """Yields each marker with its segment, up to the end of the image. A scan includes its compressed data."""
    start = len(_JPEG)
    while True:
        prefix, marker = content[start : start + 2]
        if prefix != 0xFF:
            raise ValueError("A marker is missing.")
        if marker == _END_MARKER:
            yield marker, content[start : start + 2]
            return
        (length,) = struct.unpack_from(">H", content, start + 2)
        end = start + 2 + length
        if marker == _SCAN_MARKER:
            end = content.index(b"\xff", end)
            # In the data, 0xFF is followed by 0 or by a restart marker.
            while content[end + 1] == 0 or 0xD0 <= content[end + 1] <= 0xD7:
                end = content.index(b"\xff", end + 2)
        yield marker, content[start:end]
        start = end

"""The content of a text file as UTF-8: decompressed, decoded, without a byte-order mark."""

from __future__ import annotations

import codecs
import lzma
import re
import zipfile
from pathlib import Path
from typing import Final

import pyarrow as pa

from zkp_nb.errors import TableError
from zkp_nb.table.readers.options import Reading

_ARROW_CODECS: Final = {"gz": "gzip", "bz2": "bz2", "zst": "zstd", "lz4": "lz4"}
COMPRESSIONS: Final = (*_ARROW_CODECS, "xz", "zip")

# UTF-32 first: its little-endian mark begins with that of UTF-16.
_MARKS: Final = (
    (codecs.BOM_UTF32_LE, "utf-32"),
    (codecs.BOM_UTF32_BE, "utf-32"),
    (codecs.BOM_UTF16_LE, "utf-16"),
    (codecs.BOM_UTF16_BE, "utf-16"),
)
_BINARY: Final = {
    b"PK\x03\x04": "xlsx",
    b"\xd0\xcf\x11\xe0": "xls",
    b"PAR1\x15": "parquet",
    b"\x1f\x8b": "csv.gz",
}

_LETTERS: Final = "À-ÏÑ-ÖØ-Üß-ïñ-öø-üœŒ"
_NOT_WESTERN: Final = re.compile(
    rf"[^\x00-\x7f{_LETTERS}€£¥¢§©®™°±²³µ·×½¼¾ªº¡¿«»‘’“”„…•–—´\xa0]"
    rf"|[{_LETTERS}]{{4}}"  # a word of Cyrillic, Greek, Hebrew or Arabic
    r"|(?<![A-Za-z\x80-\uffff])(?!\xa0|°)[^\x00-\x7f]{2,}(?![A-Za-z\x80-\uffff])"  # a short one, or Chinese
    r"|[A-Za-z][³¿¾¼¥£][A-Za-z]"  # Polish or Slovak
    r"|[ÂÃ][\x80-\xbf]|â€"  # UTF-8 in a part of the file
)
"""What text in another code page turns into when it is decoded as Windows-1252."""


def utf8_content(reading: Reading) -> bytes:
    """All text of the file.

    Raises:
        TableError: its encoding is not the declared one, or cannot be told.
    """
    file = reading.file
    data = decompressed_content(reading)
    for magic, suffix in _BINARY.items():
        if data.startswith(magic):
            raise TableError(
                f"The file {file.name!r} is not text.",
                why=f"It begins like a .{suffix} file.",
                todo=f"Rename it so that it ends in .{suffix}.",
            )
    encoding = file.encoding or _unicode_form(data)
    if encoding is None and data.isascii():
        return data
    try:
        return data.decode(encoding or "utf-8").removeprefix("\ufeff").encode()
    except UnicodeError as error:
        line = data.count(b"\n", 0, getattr(error, "start", 0)) + 1
    if encoding is None and not data.startswith(codecs.BOM_UTF8):
        text = data.decode("cp1252", errors="replace")
        if not _NOT_WESTERN.search(text):
            reading.notes.append(
                "The text is not UTF-8 and was read as Windows-1252 (Western European). "
                f"Name another encoding like this: {file.option('encoding', 'cp1250')}."
            )
            return text.encode()
    raise TableError(
        f"The text in {file.name!r} is not {encoding or 'UTF-8'}.",
        why=f"Line {line:,} cannot be decoded, and the file does not say which encoding it has.",
        todo=f"Name it like this: {file.option('encoding', 'cp1252')} "
        "(Central European is cp1250, Cyrillic cp1251, Chinese gb18030, Japanese cp932).",
    )


def _unicode_form(data: bytes) -> str | None:
    """UTF-16 or UTF-32, by the byte-order mark or by the zero bytes that ASCII characters have in UTF-16."""
    for mark, encoding in _MARKS:
        if data.startswith(mark):
            return encoding
    for zeros, others, encoding in ((1, 0, "utf-16-le"), (0, 1, "utf-16-be")):
        half = data[zeros:256:2]
        if 2 * half.count(0) > len(half) > 4 * data[others:256:2].count(0):
            return encoding
    return None


def decompressed_content(reading: Reading) -> bytes:
    """The bytes of the file, unpacked if its suffix names a compression."""
    path = Path(reading.file)
    suffix = path.suffix.lower()[1:]
    if suffix in _ARROW_CODECS:
        with pa.input_stream(path, compression=_ARROW_CODECS[suffix]) as stream:  # type: ignore[arg-type]
            return bytes(stream.read())
    if suffix == "xz":
        return lzma.decompress(path.read_bytes())
    if suffix != "zip":
        return path.read_bytes()
    with zipfile.ZipFile(path) as archive:
        names = [name for name in archive.namelist() if not name.endswith("/") and "__MACOSX/" not in name]
        if len(names) != 1 or archive.getinfo(names[0]).flag_bits & 1:
            raise TableError(
                f"The archive {path.name!r} does not hold exactly one unencrypted file.",
                todo="Unpack it first.",
            )
        return archive.read(names[0])

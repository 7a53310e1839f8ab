"""The content of a text file as UTF-8: decompressed, decoded, without a byte-order mark."""

from __future__ import annotations

import lzma
import re
import zipfile
from json import detect_encoding
from pathlib import Path
from typing import Final

import pyarrow as pa

from zkp_nb.errors import TableError
from zkp_nb.table.readers.options import Reading
from zkp_nb.table.readers.stored_encoding import guess_encoding
from zkp_nb.util.reasons import Reason

_ARROW_CODECS: Final = {"gz": "gzip", "bz2": "bz2", "zst": "zstd", "lz4": "lz4"}
COMPRESSIONS: Final = (*_ARROW_CODECS, "xz", "zip")

_BINARY: Final = {
    b"PK\x03\x04": "xlsx",
    b"\xd0\xcf\x11\xe0": "xls",
    b"PAR1\x15": "parquet",
    b"\x1f\x8b": "csv.gz",
}

_ZERO_IN_FIRST_LINE: Final = re.compile(rb"[^\n\x00]*+\n?\x00")


def utf8_content(reading: Reading) -> bytes:
    """All text of the file.

    Raises:
        TableError: it is not in the given encoding, or else in UTF-8 or the form of Unicode that it begins with.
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
    encoding = file.encoding or (guess_encoding if reading.expected.is_stored else detect_encoding)(data)
    if encoding == "cp1252" and not file.encoding:
        note = "The text is not UTF-8, and was read as Windows-1252."
        reading.notes.append(Reason(note, code="assumed-encoding"))
    # UTF-16 with Cyrillic or Greek letters can be valid UTF-8 too.
    if encoding == "utf-8" and not reading.expected.is_stored and _ZERO_IN_FIRST_LINE.match(data):
        raise TableError(
            f"The text in {file.name!r} is not UTF-8.",
            why="Its first line has a zero byte, as UTF-16 has.",
            todo=f"Save it as UTF-8, or add {file.option('encoding', 'utf-16-le')} "
            f"or {file.option('encoding', 'utf-16-be')}.",
        )
    if encoding == "utf-8" and data.isascii():
        return data
    try:
        return data.decode(encoding).removeprefix("\ufeff").encode()
    except UnicodeError as error:
        line = data.count(b"\n", 0, getattr(error, "start", 0)) + 1
    raise TableError(
        f"The text in {file.name!r} is not {encoding.upper().removesuffix('-SIG')}.",
        why=f"Line {line:,} cannot be decoded.",
        todo=f"Save it as UTF-8, or name its encoding like this: {file.option('encoding', 'cp1252')} "
        "(that is Western European; Central European is cp1250, Cyrillic cp1251, Chinese gb18030, Japanese cp932).",
    )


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

"""Refuses a handover whose compressed data are far larger than its signed tables, before they are parsed.

A record has no size in bytes, and an honest file may have columns, rows and sheets that the method does not read.
So the limit allows for ordinary compression, and besides that for very long cells.
"""

from __future__ import annotations

import lzma
import os
import zipfile
from contextlib import suppress
from pathlib import Path
from typing import Final

import pyarrow as pa

from zkp_nb.formats.bundles import FILES, Bundle, BundleError
from zkp_nb.formats.methods.document import Method
from zkp_nb.proving.project.signed_files import signed_tables
from zkp_nb.table.files import data_file

_VARIABLE: Final = "ZKP_NB_HANDOVER_MARGIN_MB"
_MARGIN_MB: Final = 16
_ORDINARY_RATIO: Final = 32
_BYTES_PER_CELL: Final = 1024
_MEGABYTE: Final = 1024 * 1024
_CODECS: Final = {b"\x1f\x8b": "gzip", b"BZh": "bz2", b"\x28\xb5\x2f\xfd": "zstd", b"\x04\x22\x4d\x18": "lz4"}
"""By their first bytes, since some readers ignore a file's suffix."""


def check_unpacked_size(bundle: Bundle, folder: Path, method: Method) -> None:
    """Raises `BundleError` if the files that were extracted into `folder` expand beyond the limit."""
    cells = _count_signed_cells(bundle, folder, method)
    limit = _margin() + _ORDINARY_RATIO * bundle.packed_size(FILES) + _BYTES_PER_CELL * cells
    remaining = limit
    for path in filter(Path.is_file, folder.rglob("*")):
        remaining -= max(path.stat().st_size, unpacked_size(path, remaining))
        if remaining < 0:
            raise BundleError(
                f"The data in {bundle.name} are far larger than what the custodian signed.",
                why=f"They unpack to over {limit // _MEGABYTE:,} MB, and the signed tables have {cells:,} cells.",
                todo=f"Ask for the handover again. If you trust this one, set {_VARIABLE} to the megabytes to allow.",
            )


def unpacked_size(path: Path, limit: int) -> int:
    """Returns the bytes that a compressed file holds, counted until they pass the limit; 0 for other files."""
    with path.open("rb") as file:
        start = file.read(8)
    size = 0
    # The table's reader reports a damaged file.
    with suppress(OSError, EOFError, ValueError, NotImplementedError, lzma.LZMAError, zipfile.BadZipFile):
        if start.startswith(b"PAR1"):
            return _parquet_size(path)
        if start.startswith(b"PK"):  # also a workbook
            with zipfile.ZipFile(path) as archive:
                return sum(member.file_size for member in archive.infolist())
        if (stream := _open_compressed(path, start)) is not None:
            with stream:
                while size <= limit and (chunk := stream.read(_MEGABYTE)):
                    size += len(chunk)
    return size


def _open_compressed(path: Path, start: bytes) -> lzma.LZMAFile | pa.NativeFile | None:
    if start.startswith(b"\xfd7zXZ"):
        return lzma.LZMAFile(path)
    for magic, codec in _CODECS.items():
        if start.startswith(magic):
            return pa.input_stream(path, compression=codec)  # type: ignore[arg-type]
    return None


def _parquet_size(path: Path) -> int:
    from pyarrow.parquet import read_metadata

    metadata = read_metadata(path)
    groups = map(metadata.row_group, range(metadata.num_row_groups))
    # Repeated values take almost no bytes even without compression, so each row counts as one number more.
    return sum(group.total_byte_size + 8 * group.num_rows for group in groups)


def _count_signed_cells(bundle: Bundle, folder: Path, method: Method) -> int:
    """Counts only tables that a custodian of the agreement handed over, so nobody else can raise the limit."""
    custodians = {key for source in method.sources.values() for key in source.signed_by}
    cells = {}
    for table in bundle.manifest.tables:
        for signed in signed_tables(data_file(folder / table)):
            record = signed.record
            for statement in signed.receipt.handovers:
                if statement.key in custodians and statement.dataset == record.id:
                    statement.check({record.id: record})
                    cells[record.id] = record.n_rows * len(record.data_columns)
    return sum(cells.values())


def _margin() -> int:
    megabytes = os.environ.get(_VARIABLE) or str(_MARGIN_MB)
    if not megabytes.isdecimal():
        raise BundleError(f"{_VARIABLE} is not a whole number.", todo="Give megabytes, such as 500.")
    return int(megabytes) * _MEGABYTE

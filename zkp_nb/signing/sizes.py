"""Refuses a handover whose compressed data are far larger than its signed tables, before they are parsed.

A record has no size in bytes, and an honest file may have columns, rows and sheets that the method does not read.
So the limit allows for ordinary compression, and besides that for very long cells.
"""

from __future__ import annotations

import os
from pathlib import Path
from typing import Final

from zkp_nb.formats.bundles import FILES, Bundle, BundleError
from zkp_nb.formats.methods.document import Method
from zkp_nb.proving.project.signed_files import signed_tables
from zkp_nb.table.files import data_file
from zkp_nb.verification.loading.sizes import unpacked_size

_VARIABLE: Final = "ZKP_NB_HANDOVER_MARGIN_MB"
_MARGIN_MB: Final = 16
_ORDINARY_RATIO: Final = 32
_BYTES_PER_CELL: Final = 1024
_MEGABYTE: Final = 1024 * 1024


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

"""Writes the files of a method from the published values."""

from __future__ import annotations

from contextlib import suppress
from datetime import date, datetime
from decimal import Decimal
from io import BytesIO
from pathlib import Path
from typing import Any

import pandas as pd
import pyarrow as pa
from pandas.io.common import get_handle  # type: ignore[import-not-found]
from pyarrow import feather, parquet

from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.files import FileTable, OutputFile
from zkp_nb.methods.published import check_published_file
from zkp_nb.verification.output_files.check import check_output_file, needs_data_library
from zkp_nb.verification.output_files.grid import Grid, Published
from zkp_nb.verification.output_files.text import text_bytes
from zkp_nb.verification.output_files.workbook import TIME_FORMAT, sheet_cells


def files_of(method: Method) -> list[OutputFile]:
    """The files that it records, and `out/NAME.csv` for each other output."""
    recorded = {table.output for file in method.files for table in file.tables}
    return [*method.files] + [
        OutputFile(path=f"out/{name}.csv", format="csv", tables=(FileTable(output=name),))
        for name in method.outputs
        if name not in recorded
    ]


def path_in(folder: Path, file: OutputFile) -> Path:
    """Where a file goes. Raises `MethodError` if a link leads out of the folder."""
    if not (folder / file.path).resolve().is_relative_to(folder.resolve()):
        raise MethodError(f"{file.path} leads out of this folder.", todo="Remove the symbolic link.")
    return folder / file.path


def write_output_file(path: Path, file: OutputFile, published: Published, *, keep: bool = False) -> bool:
    """Writes a file, and checks it as an audit will. Returns whether it wrote.

    Args:
        keep: leave a file that is there already, if an audit accepts it.

    Raises:
        ZkpError: it cannot be written, or cannot hold the values.
    """
    if keep:
        with suppress(ZkpError):
            _check(path, file, published)
            return False
    encoders = {"excel": _workbook_bytes, "parquet": _arrow_bytes, "arrow": _arrow_bytes}
    data = encoders[file.format](file, published) if file.format in encoders else text_bytes(file, published)
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        compression = {"method": "gzip", "mtime": 0} if path.suffix == ".gz" else "infer"
        with get_handle(path, "wb", compression=compression, is_text=False) as handles:
            handles.handle.write(data)
    except (OSError, ImportError) as error:
        raise ZkpError(
            f"{path} cannot be written.",
            why=f"{error}.",
            todo="Check the folder, and close the file if it is open.",
        ) from None
    _check(path, file, published)
    return True


def _check(path: Path, file: OutputFile, published: Published) -> None:
    if needs_data_library(file):
        check_published_file(path, *published[file.tables[0].output])
    else:
        check_output_file(path, file, published)


def _workbook_bytes(file: OutputFile, published: Published) -> bytes:
    from openpyxl import Workbook  # Slow to import.

    book, data = Workbook(), BytesIO()
    book.remove(book.worksheets[0])
    for table in file.tables:
        sheet = book.create_sheet(table.sheet)
        for place, value in sheet_cells(Grid(table, published, file.library)).items():
            sheet[place] = value
            if isinstance(value, str):
                sheet[place].data_type = "s"  # Otherwise a leading = would make it a formula.
            elif isinstance(value, datetime):
                sheet[place].number_format = TIME_FORMAT
    book.save(data)
    return data.getvalue()


def _arrow_bytes(file: OutputFile, published: Published) -> bytes:
    (table,) = file.tables
    record, rows = published[table.output]
    grid = Grid(table.model_copy(update={"index": (), "row_numbers": False}), published, "polars")
    arrays = {}
    array: Any
    unit: Any
    for number, (column, cells) in enumerate(zip(record.columns, grid.columns, strict=True)):
        texts, unit = [row[number] for row in rows], column.type.get("unit")
        match column.type["kind"]:
            case "text":
                array = pa.array(texts, pa.string())
            case "date":
                array = pa.array([text and date.fromisoformat(text) for text in texts], pa.date32())
            case "timestamp":
                array = pa.array(texts, pa.string()).cast(pa.timestamp(unit, column.type.get("zone")))
            case "duration":
                array = pa.array([text and pd.Timedelta(text) for text in texts], pa.duration(unit))
            case _ if any(isinstance(cell, Decimal) for cell in cells):
                array = pa.array([text and Decimal(text) for text in texts])
            case kind:
                array = pa.array(
                    cells, pa.bool_() if kind == "bool" else None if any(texts) else pa.float64()
                )
        arrays[column.name] = array
    values, data = pa.table(arrays), BytesIO()
    if table.index:
        frame = values.to_pandas().set_index([*arrays][-len(table.index) :])
        values = pa.Table.from_pandas(frame, schema=values.schema, preserve_index=True)
    (parquet.write_table if file.format == "parquet" else feather.write_feather)(values, data)
    return data.getvalue()

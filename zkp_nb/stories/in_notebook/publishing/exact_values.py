"""Publishes code without its method so that it still passes one: with the exact values of its own plan."""

from __future__ import annotations

import sys
from collections.abc import Callable
from contextlib import suppress
from functools import partial
from io import BytesIO
from pathlib import Path

import pandas as pd
import polars as pl
import pyarrow as pa

from zkp_nb.errors import MethodError, StatementError, TableError
from zkp_nb.proving.evaluation.plans import evaluate_plan
from zkp_nb.proving.project.outputs import OutputStep
from zkp_nb.table.frames import as_frame


def prefer_exact_values(step: OutputStep, frame: object, file: Path) -> None:
    """Has the step proven strictly if it can be. Numbers that floating point changed are corrected in the file too."""
    plan, tables = step.own_plan()
    if step.try_strict(frame):
        return
    table = as_frame(frame)
    if not isinstance(table, pd.DataFrame | pl.DataFrame) or not (encode := _encoder_of(table, file)):
        return
    with suppress(StatementError, MethodError):
        result = evaluate_plan(plan, tables).table
        if result.num_rows == len(table) and step.try_strict(corrected := _with_numbers_of(result, table)):
            try:
                file.write_bytes(encode(corrected))
            except OSError as error:
                raise TableError(
                    f"{file} cannot be written.", why=f"{error.strerror}.", todo="Close it if it is open."
                ) from None
            note = f"{file.name} was rewritten with exact values. The code's differed only in float rounding."
            print(f"Note: {note}", file=sys.stderr)


def _encoder_of(
    table: pd.DataFrame | pl.DataFrame, file: Path
) -> Callable[[pd.DataFrame | pl.DataFrame], bytes] | None:
    """The way of writing that gives exactly this file, if it is a usual one."""
    encoders = (
        partial(_encode, is_csv=file.suffix.lower() == ".csv", index=index) for index in (False, True, None)
    )
    with suppress(OSError, ValueError, pa.ArrowException, pl.exceptions.PolarsError):
        written = file.read_bytes()
        return next((encode for encode in encoders if encode(table) == written), None)
    return None


def _encode(table: pd.DataFrame | pl.DataFrame, *, is_csv: bool, index: bool | None) -> bytes:
    data = BytesIO()
    if isinstance(table, pl.DataFrame):
        (table.write_csv if is_csv else table.write_parquet)(data)
    elif is_csv:
        table.to_csv(data, index=bool(index))
    else:
        table.to_parquet(data, index=index)
    return data.getvalue()


def _with_numbers_of(result: pa.Table, table: pd.DataFrame | pl.DataFrame) -> pd.DataFrame | pl.DataFrame:
    """A copy of the table with the result's integers and floats. Its index is the result's last columns."""
    corrected = table.clone() if isinstance(table, pl.DataFrame) else table.copy()
    for number, dtype in enumerate(table.dtypes):
        cells, family = result.column(number).to_pylist(), str(dtype).lower()
        if family.startswith("float"):
            cells = [None if cell is None else float(cell) for cell in cells]
        elif "int" not in family or not all(type(cell) is int for cell in cells):
            continue
        if isinstance(corrected, pl.DataFrame):
            corrected.replace_column(number, pl.Series(corrected.columns[number], cells))
        else:
            corrected.isetitem(number, pd.Series(cells).array)
    return corrected

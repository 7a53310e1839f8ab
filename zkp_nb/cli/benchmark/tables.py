"""The tables of `zkp bench` that have columns of many types. They are the same on every run."""

from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

import numpy as np
import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq

from zkp_nb.errors import ZkpError
from zkp_nb.util.version import install_command

SEED: Final = 20130704

_LINEITEM_ROWS: Final = 5_900_000
"""A little less than the rows of lineitem per unit of the scale factor."""


def mixed(rows: int, seed: int = SEED) -> pd.DataFrame:
    """Ten columns of ten kinds."""
    draw = np.random.default_rng(seed)
    when = pd.Timestamp("2013-01-01") + pd.to_timedelta(draw.integers(0, 31_536_000, rows), unit="s")
    return pd.DataFrame(
        {
            "int64": draw.integers(-(2**62), 2**62, rows),
            "int32": draw.integers(0, 2**31, rows).astype(np.int32),
            "int8": draw.integers(-128, 128, rows).astype(np.int8),
            "bool": draw.random(rows) < 0.5,
            "price": draw.integers(0, 10**6, rows) / 100,
            "float": draw.normal(size=rows),
            "time": when,
            "text": draw.integers(0, rows, rows).astype(str),
            "category": pd.Categorical(draw.choice(list("abcde"), rows)),
            "nulls": np.where(draw.random(rows) < 0.1, np.nan, draw.integers(0, 1000, rows)),
        }
    )


def wide(rows: int) -> pd.DataFrame:
    """Thirty columns: those of `mixed`, and twice more with other values and numbered names."""
    more = (mixed(rows, SEED + number).add_suffix(f"_{number}") for number in (2, 3))
    return pd.concat([mixed(rows), *more], axis=1)


def lineitem(rows: int) -> pa.Table:
    """The first rows of TPC-H's lineitem, at about the smallest scale factor that has so many.

    Raises:
        ZkpError: the generator is not installed, or it failed.
    """
    tool = shutil.which("tpchgen-cli", path=Path(sys.executable).parent) or shutil.which("tpchgen-cli")
    if tool is None:
        raise ZkpError(
            "The TPC-H generator is not installed.", todo=f"Install it: {install_command('bench')}"
        )
    scale = max(0.01, rows / _LINEITEM_ROWS)
    with TemporaryDirectory(prefix="zkp-bench-") as folder:
        command = [tool, "parquet", "-s", f"{scale:.4f}", "--tables=lineitem", f"--output-dir={folder}"]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        if done.returncode:
            raise ZkpError("The TPC-H generator failed.", why=done.stderr.strip()[-300:])
        return pq.read_table(Path(folder, "lineitem.parquet")).slice(0, rows)


def lineitem_frame(rows: int) -> pd.DataFrame:
    """The same as DuckDB's `.df()` returns it: decimals as floats, and dates as timestamps."""
    table = lineitem(rows)
    columns = {}
    for name, column in zip(table.column_names, table.columns, strict=True):
        if pa.types.is_decimal(column.type):
            # By way of text, which gives the nearest float.
            column = column.cast(pa.string()).cast(pa.float64())
        elif pa.types.is_date(column.type):
            column = column.cast(pa.timestamp("us"))
        columns[name] = column
    frame: pd.DataFrame = pa.Table.from_arrays([*columns.values()], [*columns]).to_pandas()
    return frame

"""What test_parquet_files.py shares with other tests."""

import datetime
from decimal import Decimal

import numpy as np
import pandas as pd
import polars as pl

from tests.verification.loading.conftest import (
    ROWS,
)

WRITERS = {
    "pandas": lambda frame, path: frame.to_parquet(path),
    "nullable": lambda frame, path: frame.convert_dtypes().to_parquet(path),
    "arrow dtypes": lambda frame, path: frame.convert_dtypes(dtype_backend="pyarrow").to_parquet(path),
    "categories": lambda frame, path: frame.astype({"town": "category", "ill": "category"}).to_parquet(path),
    "polars": lambda frame, path: pl.from_pandas(frame).write_parquet(path),
    "enum": lambda frame, path: (
        pl.from_pandas(frame).cast({"town": pl.Enum(["Ulm", "Köln", "Bonn"])}).write_parquet(path)
    ),
    "groups": lambda frame, path: frame.to_parquet(path, row_group_size=5, data_page_version="2.0"),
}

UNUSUAL = pd.DataFrame(
    {
        "small": ROWS.astype("uint8"),
        "huge": np.uint64(2**63) + ROWS.astype("uint64"),
        "single": (ROWS / 4).astype("float32"),
        "price": [Decimal(int(row) - 9) / 100 for row in ROWS],
        "day": [datetime.date(1960 + row, 1, 2) for row in ROWS],
        "clock": [datetime.time(row, 30) for row in ROWS],
        "second": pd.date_range("2024-01-01", periods=len(ROWS), freq="h", unit="s"),
        "wait": pd.to_timedelta(ROWS, "min"),
        "blob": [bytes([255, row]) for row in ROWS],
        "long": [f"{row}é" * 200 for row in ROWS],
        "tags": [[int(row), 1] for row in ROWS],
        "place": [{"x": int(row), "y": [1]} for row in ROWS],
        "nothing": None,
    }
)

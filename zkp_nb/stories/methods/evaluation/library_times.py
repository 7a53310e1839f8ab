"""Reads times with the installed library that a dialect of `read_time` imitates."""

from __future__ import annotations

import re
import string
import warnings
from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime, timedelta
from typing import Final, TypeAlias

import pandas as pd

from zkp_nb.circuits.plans.values import EPOCH
from zkp_nb.util.lazy_polars import pl

Times: TypeAlias = dict[str, int]
"""The microseconds since `EPOCH` that a library reads, by string."""

_DUCKDB_KEYWORDS: Final = {"epoch": 0, "infinity": 2**63, "-infinity": -(2**63)}
_UNPADDED: Final = {"%k": "%H", "%l": "%I"}


def library_times(texts: Sequence[str], time_format: str, dialect: str) -> Times:
    """The times that the library reads in strings for which `read_time` gives null."""
    if not texts:
        return {}
    plain_format = re.sub("%.", lambda match: _UNPADDED.get(match[0], match[0]), time_format)
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")  # A warning may quote a cell.
        times = _READERS[dialect]([*texts], plain_format)
    return {text: time for text, time in zip(texts, times, strict=True) if time is not None}


def _read_by_python(texts: list[str], time_format: str) -> list[int | None]:
    times = {}
    for text in texts:
        with suppress(ValueError):
            times[text] = (datetime.strptime(text, time_format) - EPOCH) // timedelta(microseconds=1)
    return [times.get(text) for text in texts]


def _read_by_pandas(texts: list[str], time_format: str) -> list[int | None]:
    times = pd.to_datetime(pd.Series(texts), format=time_format, errors="coerce")
    counts = times.to_numpy("datetime64[us]").astype("int64").tolist()
    return [count if is_read else None for count, is_read in zip(counts, times.notna(), strict=True)]


def _read_by_polars(texts: list[str], time_format: str) -> list[int | None]:
    times = pl.Series(texts).str.to_datetime(time_format, strict=False)
    return times.dt.epoch().to_list()


def _read_by_duckdb(texts: list[str], time_format: str) -> list[int | None]:
    """Only its keywords, which are all that `read_time` misses. The prover must not import DuckDB."""
    return [_DUCKDB_KEYWORDS.get(text.strip(string.whitespace).lower()) for text in texts]


_READERS: Final = {
    "python": _read_by_python,
    "pandas": _read_by_pandas,
    "polars": _read_by_polars,
    "duckdb": _read_by_duckdb,
}

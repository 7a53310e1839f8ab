"""The pandas and polars calls that read tables from files and write them to files."""

from __future__ import annotations

import os
import sys
from dataclasses import dataclass
from types import FrameType
from typing import Any, Final

from zkp_nb.formats.methods.table_calls import TABLE_WRITERS, TRACKED_READERS
from zkp_nb.table.exports import is_of

FUNCTIONS: Final = TRACKED_READERS | TABLE_WRITERS
UNSEEN: Final = object()


@dataclass(frozen=True)
class FileCall:
    """A call that reads or writes a table.

    Attributes:
        function: its name.
        path: the path of the file.
        written: the table that is written; None for a read, and `UNSEEN` if only the file was seen.
    """

    function: str
    path: str
    written: Any = None


@dataclass(frozen=True)
class Target:
    """A file that a statement may write in native code, which no event shows.

    Attributes:
        before: its `state_of` before the statement.
        rows: the code that gives the rows of a DuckDB query; empty if another library writes it.
    """

    path: str
    before: object
    rows: str = ""


def file_call(frame: FrameType) -> FileCall | None:
    """The file call that this stack frame starts, if any."""
    code = frame.f_code
    if code.co_name not in FUNCTIONS:
        return None
    if str(frame.f_globals.get("__name__")).partition(".")[0] not in ("pandas", "polars"):
        return None
    given = [frame.f_locals.get(name) for name in code.co_varnames[:2]]
    written, path = (None, given[0]) if code.co_name in TRACKED_READERS else given
    if not isinstance(path, (str, os.PathLike)):
        return None
    if code.co_name in TABLE_WRITERS and not (
        is_of(written, "pandas", "DataFrame", "Series") or _is_of_polars(written)
    ):
        return None
    return FileCall(code.co_name, os.fspath(path), written)


def read_again(call: FileCall) -> Any:
    """Reads back the file that a lazy polars query has just written, since its rows were never in memory."""
    polars = sys.modules["polars"]
    if call.function == "sink_csv":
        return polars.read_csv(call.path, try_parse_dates=True)
    return (polars.read_ipc if call.function == "sink_ipc" else polars.read_parquet)(call.path)


def _is_of_polars(value: object) -> bool:
    return is_of(value, "polars", "DataFrame", "LazyFrame")

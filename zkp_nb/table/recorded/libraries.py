"""Reads a source with the library that its script uses, so that no second parser has to agree with it."""

from __future__ import annotations

import sqlite3
import warnings
from collections.abc import Collection, Hashable, Sequence
from contextlib import closing, suppress
from pathlib import Path
from pkgutil import resolve_name
from typing import TYPE_CHECKING, Any, TypeAlias, cast

import pandas as pd
import pyarrow as pa

from zkp_nb.circuits.wording import listed
from zkp_nb.errors import TableError, ZkpError
from zkp_nb.formats.methods.reading import SourceReading
from zkp_nb.table.exports import is_of
from zkp_nb.table.recorded.options import library_arguments
from zkp_nb.table.sources.patterns import is_pattern, matching_files
from zkp_nb.util.shared_work import shared_by
from zkp_nb.util.stamps import stamp_of

if TYPE_CHECKING:  # A pandas job does not import polars.
    import polars as pl

Frame: TypeAlias = "pd.DataFrame | pl.DataFrame"


def read_source(reading: SourceReading, path: Path, needed: Collection[str] = ()) -> Frame:
    """The frame in a local file, or in the files of a pattern.

    Args:
        needed: the columns that all files must have.

    Raises:
        TableError, MethodError: the file or the options cannot be read.
    """
    frame = read_shared_source(reading, path, needed)
    return frame.copy(deep=False) if isinstance(frame, pd.DataFrame) else frame.clone()


def _state_of(reading: SourceReading, path: Path, needed: Collection[str] = ()) -> Hashable:
    path = path.absolute()
    files = list(matching_files(path).values()) if is_pattern(path) else [path]
    if not all(file.is_file() for file in files):
        return object()
    # SQLite keeps the latest changes in a file beside the database.
    stamps = tuple((file, stamp_of(file), stamp_of(f"{file}-wal")) for file in files)
    options = reading.model_dump_json(include={"reader", "options"})
    return stamps, options, frozenset(needed if files[1:] else ())


@shared_by(_state_of, limit=16)
def read_shared_source(reading: SourceReading, path: Path, needed: Collection[str] = ()) -> Frame:
    """As `read_source`. One command gets the same frame for an unchanged file, and must not change it."""
    path = path.absolute()  # No library takes that for an address.
    files = [*matching_files(path).values()] if is_pattern(path) else [path]
    if not files[0].exists():
        raise TableError(f"There is no file {path}.", todo="Check the path.")
    # A scan of a pattern has one schema and one row limit for all files.
    is_scan = reading.reader.startswith("polars.scan")
    frames = [_read_file(reading, file) for file in ([path] if is_scan else files)]
    for file, frame in zip(files, frames, strict=False):
        if odd := ({*frame.columns} ^ {*frames[0].columns}) & {*needed}:
            raise TableError(
                f"Only one of {files[0].name} and {file.name} has the column {min(odd)!r}.",
                todo="Correct the file, or use a pattern that leaves it out.",
            )
    return concatenate(frames)


def concatenate(frames: Sequence[Any]) -> Frame:
    """The rows of some frames of one library."""
    whole: Frame = frames[0]
    if len(frames) > 1 and is_of(whole, "polars", "DataFrame"):
        import polars as pl

        whole = pl.concat(frames, how="diagonal_relaxed")
    elif len(frames) > 1:
        whole = pd.concat(frames, ignore_index=True)
    return whole


def frame_in(result: object) -> Frame | None:
    """The frame that a reader gave, in whatever form."""
    if is_of(result, "polars", "LazyFrame"):
        return _collect(cast("pl.LazyFrame", result))
    result = result[0] if isinstance(result, tuple) else result
    result = result.to_pandas() if isinstance(result, pa.Table) else result
    is_frame = isinstance(result, pd.DataFrame) or is_of(result, "polars", "DataFrame")
    return cast("Frame", result) if is_frame else None


def _collect(scan: pl.LazyFrame) -> pl.DataFrame:
    """A scan may fail only in columns that the script never collects. Those are left out."""
    import polars as pl

    with suppress(pl.exceptions.ComputeError):
        return scan.collect()
    columns = []
    for number in range(len(scan.collect_schema())):
        with suppress(pl.exceptions.ComputeError):
            columns.append(scan.select(pl.nth(number)).collect().to_series())
    return pl.DataFrame(columns) if columns else scan.collect()


def sheet_names(path: Path, engine: Any = None) -> list[int | str]:
    """Those of a workbook."""
    with pd.ExcelFile(path, engine=engine) as workbook:
        return workbook.sheet_names


def _read_file(reading: SourceReading, path: Path) -> Frame:
    if reading.is_by_headings:
        # It imports calamine, which most scripts do not need.
        from zkp_nb.table.recorded.by_headings.frame import read_by_headings

        return read_by_headings(path, reading.heading_rules())
    try:
        # Warnings and errors of the libraries quote cells.
        with warnings.catch_warnings(action="ignore"):
            frame = frame_in(_call_reader(reading, path))
    except ZkpError, MemoryError:
        raise
    except ImportError as error:
        raise TableError(
            f"`{reading.reader}` needs a package that is missing.",
            why=str(error),
            todo="Install it with pip.",
        ) from None
    except Exception as error:  # noqa: BLE001 - each reader has errors of its own
        raise TableError(
            f"{path.name} cannot be read ({type(error).__name__}).",
            why=f"{reading.sentence()}.",
            todo="Make that call in Python to see why. Then correct the file, or the script and its method.",
        ) from None
    if frame is None:
        raise TableError(
            f"`{reading.reader}` gives no single table here.", todo="Read each table with a call of its own."
        )
    return frame


def _call_reader(reading: SourceReading, path: Path) -> Any:
    arguments = library_arguments(reading)
    if (sheets := arguments.pop("all_sheets", None)) and sheets != sheet_names(path, arguments.get("engine")):
        raise TableError(
            f"The method takes every sheet of {path.name}, and these must be {listed(map(repr, sheets))}.",
            todo="Correct the workbook, or make the method on dummy data with its sheets.",
        )
    if reading.reader != "pandas.read_sql":
        return resolve_name(reading.reader)(str(path), **arguments)
    names = arguments.pop("table"), *arguments.pop("columns", ())
    # SQLite takes an unknown name in double quotes for a string.
    table, *columns = ("`{}`".format(name.replace("`", "``")) for name in names)
    with closing(sqlite3.connect(f"{path.as_uri()}?mode=ro", uri=True)) as database:
        return pd.read_sql(f"SELECT {', '.join(columns) or '*'} FROM {table}", database, **arguments)

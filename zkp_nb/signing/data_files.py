"""The data files that go into a handover."""

from __future__ import annotations

import os
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from urllib.parse import quote

import pyarrow as pa

from zkp_nb.errors import TableError
from zkp_nb.formats.bundles import name_fault
from zkp_nb.table import DataFile
from zkp_nb.table.frames import as_frame, is_pandas
from zkp_nb.table.index import index_columns
from zkp_nb.table.recorded.names import fixed_folder
from zkp_nb.table.sources.patterns import is_pattern, matching_files
from zkp_nb.util.addresses import scheme_of


def file_of(table: object, name: str | None, folder: Path) -> str | os.PathLike[str]:
    """The table if it is a file. A frame is saved as Parquet in the folder."""
    if isinstance(table, str | os.PathLike):
        return table
    import polars as pl  # The handover of a file does without it.

    # Somebody else chose the name of the source.
    frame, path = as_frame(table), folder / f"{quote(name or 'table', safe=' ')}.parquet"
    folder.mkdir(parents=True, exist_ok=True)
    try:
        if isinstance(frame, pl.DataFrame):
            frame.write_parquet(path)
        elif is_pandas(frame):
            frame.to_parquet(path, index=bool(index_columns(frame)))
        else:
            raise TableError(
                "Only a file, or a pandas or polars frame, can be handed over.", todo="Convert it first."
            )
    except (
        pa.ArrowException,
        pl.exceptions.PolarsError,
        ValueError,
        OverflowError,
    ):  # Their messages quote cells.
        raise TableError(
            "The frame cannot be saved as Parquet.",
            todo="Give each column a name of its own and a single type.",
        ) from None
    return path


@contextmanager
def restored_on_failure(folder: Path, spare: Path) -> Iterator[Path]:
    """Yields the folder of saved frames. If a new frame is refused, the signed one must stay, for its slips."""
    if folder.exists():
        shutil.copytree(folder, spare)
    try:
        yield folder
    except BaseException:
        if spare.exists():
            shutil.copytree(spare, folder, dirs_exist_ok=True)
        raise


def relative_path(file: DataFile) -> str:
    """The name or pattern of a file within the folder of its signed files."""
    return Path(file).relative_to(fixed_folder(Path(file))).as_posix()


def enclosed_files(file: DataFile) -> dict[str, Path]:
    """All files of a table, by their paths within that folder. Raises `TableError` if they cannot be sent."""
    if scheme_of(file):
        raise TableError(
            "A handover file holds only local data.", todo="Download the table, or pass it as a frame."
        )
    path = Path(file).absolute()
    paths = []
    for match in matching_files(path).values() if is_pattern(path) else [path]:
        inner = (part for part in sorted(match.rglob("*")) if part.is_file())
        visible = [
            part for part in inner if not any(name.startswith(".") for name in part.relative_to(match).parts)
        ]
        paths += visible if match.is_dir() else [match]
    files = {part.relative_to(fixed_folder(path)).as_posix(): part for part in paths}
    if fault := name_fault(files):
        raise TableError(f"{file.name} cannot be sent.", why=f"{fault}.", todo="Rename it.")
    return files

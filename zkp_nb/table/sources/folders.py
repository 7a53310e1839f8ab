"""Which files of a folder belong to its table, by its writer's markers (docs/specification/table-formats.md)."""

from __future__ import annotations

import re
from contextlib import suppress
from pathlib import Path
from typing import Final, NamedTuple
from urllib.parse import unquote

from zkp_nb.errors import TableError
from zkp_nb.table.sources.spark import STREAM_LOG, databricks_files, stream_files
from zkp_nb.table.sources.stores import Store
from zkp_nb.util.addresses import is_iceberg_metadata

# Spark's rule: a name that begins with an underscore may still be a partition's.
_HIDDEN: Final = r"\.|_[^/=]*(?:/|$)"
_VISIBLE_FOLDERS: Final = rf"(?:(?!{_HIDDEN})[^/]*/)*"
_HIDDEN_PATH: Final = re.compile(rf"(?:^|/)(?:{_HIDDEN})")

_NAME_IT: Final = "Name the folder of that table itself."
_EXPORT_IT: Final = "Export it to Parquet with the engine that wrote it."
_TABLE_MARKERS: Final = (
    ("_delta_log/", "a Delta table", _NAME_IT),
    (r"metadata/[^/]*\.metadata\.json", "an Iceberg table", _NAME_IT),
    (f"(?<=/){STREAM_LOG}/", "a Spark streaming table", _NAME_IT),
    (r"\.hoodie(?:/|_partition_metadata)", "a Hudi table", _EXPORT_IT),
    # Write ids are padded to seven digits. Longer ones count only with a suffix, since they may be dates.
    (
        r"(?:base|(?:delete_)?delta_\d{7,})_(?:\d{7}|\d{7,}_v\d+)/|delta_\d{7,}_\d{7,}_\d{4}/|_orc_acid_version",
        "a transactional Hive table",
        _EXPORT_IT,
    ),
)
# Tasks may publish their files while `_temporary` is empty. Other staging folders often outlast a job, without data.
_UNFINISHED: Final = re.compile(
    rf"{_VISIBLE_FOLDERS}(?:(_temporary)/|[^/]*(\._COPYING_)$"
    r"|(\.spark-staging|\.hive-staging|__magic).*/[^/._][^/]*$)"
)
# Partitions, Delta's own folders and random prefixes, and Iceberg's data folder with its hashes.
_INNER_FOLDER: Final = re.compile(r"(.+)/([^/]+=[^/]*|_change_data|_delta_log|\w\w|data|[01]{4}|[01]{8})")


class FolderFiles(NamedTuple):
    """The data files of a folder.

    Attributes:
        stamps: of the committed ones, in the order of their paths.
        n_skipped: the number of those that were never committed, or were removed later.
    """

    stamps: dict[str, str]
    n_skipped: int = 0


def committed_files(store: Store, name: str) -> FolderFiles:
    """The files that a folder's writers have committed; for a single file, itself.

    Raises:
        TableError: there are none, or its markers do not show which they are.
    """
    if not store.is_folder:
        return FolderFiles(store.stamps())
    stamps = {path.removeprefix(f"{store.root}/"): stamp for path, stamp in sorted(store.stamps().items())}
    for pattern, table, todo in _TABLE_MARKERS:
        if any(map(re.compile(f"{_VISIBLE_FOLDERS}(?:{pattern})").match, stamps)):
            raise TableError(
                f"The folder {name!r} holds files of {table}.",
                why="They may hold rows that were deleted, or never committed.",
                todo=todo,
            )
    visible = {path for path in stamps if path.rpartition("/")[2] and not _HIDDEN_PATH.search(path)}
    if store.has_folder(f"{store.root}/{STREAM_LOG}"):
        committed = stream_files(store, name, visible)
    elif unfinished := next(filter(None, map(_UNFINISHED.match, stamps)), None):
        raise _unfinished_write(name, "".join(unfinished.groups("")))
    else:
        in_view = (path for path in stamps if not _HIDDEN_PATH.search(path.rpartition("/")[0]))
        committed = databricks_files(store, name, visible, in_view)
    if visible and not committed:
        raise TableError(
            f"Spark has committed none of the files in the folder {name!r}.",
            todo="Wait for the job that writes it, or run that again.",
        )
    if not committed:
        raise TableError(f"{name!r} is a folder without Parquet files.", todo="Name a data file.")
    return FolderFiles(
        {f"{store.root}/{path}": stamps[path] for path in sorted(committed)}, len(visible - committed)
    )


def _unfinished_write(name: str, marker: str) -> TableError:
    return TableError(
        f"A Spark, Hive or Hadoop job has not finished writing the folder {name!r}.",
        why=f"It has left {marker}, so the folder may hold only a part of its rows.",
        todo=f"Wait for the job, or run it again. If you know that the folder is complete, remove {marker}.",
    )


def folder_format(store: Store, folder: str) -> str | None:
    """Delta, Iceberg or Spark streaming; None if a folder has no log."""
    if store.has_folder(f"{folder}/_delta_log"):
        return "Delta"
    if any(map(is_iceberg_metadata, store.names(f"{folder}/metadata"))):
        return "Iceberg"
    return "Spark streaming" if store.has_folder(f"{folder}/{STREAM_LOG}") else None


def check_parents(store: Store, name: str) -> None:
    """Refuses a folder whose files are committed by a folder above it.

    Raises:
        TableError: it is one.
    """
    # A link may lead into a table, or out of one.
    for folder in {store.root, store.root if store.scheme else Path(store.location).as_posix()}:
        with suppress(PermissionError):
            while (match := _INNER_FOLDER.fullmatch(folder)) and "/../" not in f"{folder}/":
                folder = match[1]
                if table_format := folder_format(store, folder):
                    raise TableError(
                        f"The folder {name!r} is a part of a table in the {table_format} format.",
                        why="Its Parquet files may hold rows that were deleted, or never committed.",
                        todo="Name the whole table, and prove the part with a filter.",
                    )
                if "=" in match[2] and store.has_folder(f"{folder}/_temporary"):
                    raise _unfinished_write(name, "_temporary in the table's folder")


def partition_values(name: str, path: str) -> dict[str, str]:
    """What the folders named key=value in a file's path say.

    Raises:
        TableError: they give one key two values, or have an escape that is not UTF-8.
    """
    values: dict[str, str] = {}
    for pair in re.findall("([^/=]+)=([^/]*)/", path):
        try:
            key, value = (unquote(part, errors="strict") for part in pair)
        except UnicodeDecodeError:
            raise TableError(
                f"The name of a subfolder of {name!r} has an escape that is not UTF-8.",
                todo="Rename the subfolder, with the character itself in place of its escape: é for %E9.",
            ) from None
        if values.setdefault(key, value) != value:
            raise TableError(
                f"The subfolders of {name!r} give a file two values of column {key!r}.",
                todo="Move the inner folder out of the outer one, or rename its key.",
            )
    return values

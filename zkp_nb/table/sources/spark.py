"""The commit logs that Spark keeps in a Parquet folder. All paths are relative to that folder."""

from __future__ import annotations

import re
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from typing import Final, Literal
from urllib.parse import unquote

from pydantic import BaseModel, ValidationError

from zkp_nb.errors import TableError
from zkp_nb.table.sources.stores import READ_THREADS, Store

STREAM_LOG: Final = "_spark_metadata"

_BATCH: Final = re.compile(r"(\d+)(\.compact)?")
# In both, the groups are a folder and the id of a job.
_JOB_MARKER: Final = re.compile(r"(.*/|)_(?:started|committed)_((?:vacuum)?\d+)")
_JOB_FILE: Final = re.compile(r"(.*/|)[^/]*-tid-(\d+)-[^/]*")


class _StreamEntry(BaseModel):
    path: str
    action: Literal["add", "delete"]


class _JobCommit(BaseModel):
    added: list[str]
    removed: list[str]


def stream_files(store: Store, name: str, files: set[str]) -> set[str]:
    """The files that a streaming job lists in its last compacted batch and all later ones.

    Raises:
        TableError: the log is damaged, or a batch or a file is missing.
    """
    matches = [*filter(None, map(_BATCH.fullmatch, store.names(f"{store.root}/{STREAM_LOG}")))]
    compacted = {int(match[1]): match[0] for match in matches if match[2]}
    batches = {int(match[1]): match[0] for match in matches} | compacted
    entries: list[_StreamEntry] = []
    for number in range(max(compacted, default=0), max(batches, default=-1) + 1):
        if number not in batches:
            raise _broken_log(name, f"Batch {number} is missing from {STREAM_LOG}.")
        lines = store.read_bytes(f"{store.root}/{STREAM_LOG}/{batches[number]}").splitlines()
        if lines[:1] != [b"v1"]:
            raise _broken_log(name, f"Batch {number} in {STREAM_LOG} does not begin with the version v1.")
        try:
            entries.extend(map(_StreamEntry.model_validate_json, filter(bytes.strip, lines[1:])))
        except ValidationError:
            raise _broken_log(name, f"Batch {number} in {STREAM_LOG} is damaged.") from None
    deleted = {entry.path for entry in entries if entry.action == "delete"}
    return {_own_file(name, entry.path, files) for entry in entries if entry.path not in deleted}


def _own_file(name: str, uri: str, files: set[str]) -> str:
    """The log has absolute URIs, but the folder may be a copy. Spark makes each file's name unique."""
    parts = unquote(uri).split("/")
    for start in range(len(parts)):
        if (path := "/".join(parts[start:])) in files:
            return path
    raise _broken_log(name, f"{STREAM_LOG} lists the file {parts[-1]!r}, which is missing.")


def databricks_files(store: Store, name: str, files: set[str], paths: Iterable[str]) -> set[str]:
    """The files that the markers `_started_ID` and `_committed_ID` among `paths` leave visible.

    A file whose job has no marker is committed, since VACUUM removes old markers.

    Raises:
        TableError: a marker is damaged, a file is missing, or a job has committed only some of its folders.
    """
    markers = [*filter(None, map(_JOB_MARKER.fullmatch, paths))]
    started = {marker.groups() for marker in markers if marker[0].startswith(f"{marker[1]}_started")}
    ends = [marker for marker in markers if marker[0].startswith(f"{marker[1]}_committed")]
    with ThreadPoolExecutor(READ_THREADS) as threads:
        contents = threads.map(partial(_read_commit, store, name), (marker[0] for marker in ends))
        commits = {marker.groups(): commit for marker, commit in zip(ends, contents, strict=True) if commit}
    if truncated := {marker.groups() for marker in ends} - commits.keys() - started:
        raise _broken_log(name, f"The marker _committed_{min(truncated)[1]} is empty.")
    added = {folder + file for (folder, _), commit in commits.items() for file in commit.added}
    removed = {folder + file for (folder, _), commit in commits.items() for file in commit.removed}
    if missing := added - removed - files:
        file = min(missing).rpartition("/")[2]
        raise _broken_log(name, f"A _committed marker lists the file {file!r}, which is missing.")
    jobs = {path: match.groups() for path in files - removed if (match := _JOB_FILE.fullmatch(path))}
    pending = (started - commits.keys()) & {*jobs.values()}
    if torn := {job for _, job in pending} & {job for _, job in commits}:
        raise _broken_log(name, f"Only some of the folders that a job wrote have _committed_{min(torn)}.")
    marked = {path for path, job in jobs.items() if job in started or job in commits}
    return files - removed - (marked - added)


def _read_commit(store: Store, name: str, path: str) -> _JobCommit | None:
    """None for an empty marker, which is still being written."""
    content = store.read_bytes(f"{store.root}/{path}")
    try:
        return _JobCommit.model_validate_json(content) if content else None
    except ValidationError:
        raise _broken_log(name, f"The marker {path.rpartition('/')[2]} is damaged.") from None


def _broken_log(name: str, why: str) -> TableError:
    return TableError(
        f"The files that Spark has committed to the folder {name!r} cannot be determined.",
        why=why,
        todo="Wait for the job that writes it, restore the folder, or write the table to a new one.",
    )

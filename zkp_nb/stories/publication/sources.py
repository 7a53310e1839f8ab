"""The author's data files, from the review to the proof."""

from __future__ import annotations

import hashlib
import shutil
import time
from collections.abc import Mapping, Sequence
from pathlib import Path

from zkp_nb.errors import TableError
from zkp_nb.formats.methods.document import Method
from zkp_nb.proving.checked_setups import file_digest
from zkp_nb.proving.project.source_files import read_checked_source
from zkp_nb.signing.data_files import enclosed_files, relative_path
from zkp_nb.signing.files.findings import DataRefused, Finding
from zkp_nb.signing.files.located import LocatedTable
from zkp_nb.signing.files.unread_columns import unread_columns
from zkp_nb.signing.source_values import SourceValues
from zkp_nb.stories.custody.inspection import Inspection
from zkp_nb.table.files import data_file


def inspect_sources(
    method: Method, sources: Mapping[str, Path]
) -> tuple[dict[str, Sequence[Finding]], dict[str, SourceValues]]:
    """Returns, by source, the findings that a handover would ask the author to accept, and the values.

    Raises:
        DataRefused: a file has a fault that cannot be accepted.
    """
    inspection = Inspection(method)
    for name, path in sources.items():
        if not method.sources[name].prepared:
            inspection.add(data_file(path), name)
    try:
        inspection.conclude(lambda _: [])
    except DataRefused as refusal:
        if not all(finding.kind for finding in refusal.findings):
            raise
    findings: dict[str, Sequence[Finding]] = dict.fromkeys(sources, ())
    values = {}
    for name, path in sources.items():
        if name in inspection.sources:
            findings[name] = inspection.sources[name].findings
            table = inspection.sources[name].table
        else:
            table = read_checked_source(data_file(path), method, name)
        values[name] = SourceValues.of(path, table.cells)
    return findings, values


def unread_columns_of(method: Method, name: str, path: Path) -> list[str]:
    """Returns the columns in the file of a source that the notebook never loads."""
    if method.sources[name].prepared:
        return []
    file = data_file(path)
    read = read_checked_source(file, method, name)
    return unread_columns(LocatedTable(file, read.reading, read.frame))


def digest_of(source: Path) -> str:
    """A digest of a file, or of all files of a pattern or a folder."""
    digest = hashlib.sha256()
    for name, path in enclosed_files(data_file(source)).items():
        digest.update(f"{name}{file_digest(path)}".encode())
    return digest.hexdigest()


def refuse_written_since(source: Path, started: float) -> None:
    """A digest that is taken after a run is of the reviewed data only if nothing wrote to them meanwhile."""
    paths = enclosed_files(data_file(source)).values()
    if any(started < path.stat().st_mtime <= time.time() for path in paths):
        raise TableError(
            f"{source.name} was changed while the notebook ran.",
            todo="Publish again when no program is writing to it.",
        )


def copy_source(source: Path, reviewed_digest: str, folder: Path) -> Path:
    """Returns a copy in the folder, which has the reviewed bytes whatever then happens to the file.

    Raises:
        TableError: the file is no longer the one that was reviewed.
    """
    todo = "Run the notebook again, and then publish it."
    file = data_file(source)
    try:
        for name, path in enclosed_files(file).items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(path, folder / name)
    except OSError as error:
        raise TableError(f"{source.name} cannot be copied.", why=f"{error.strerror}.", todo=todo) from None
    copy = folder / relative_path(file)
    if digest_of(copy) != reviewed_digest:
        raise TableError(f"{source.name} has changed since you saw what would become public.", todo=todo)
    return copy

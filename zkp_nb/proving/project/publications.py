"""What a project remembers of its publications. All of it is private.

publications/REFERENCE/publication.json   a `PublicationRecord`
publications/REFERENCE/first-folder       where the project was at that time
publications/REFERENCE/method.method
publications/REFERENCE/footprint.npz      which rows are behind each figure
publications/REFERENCE/choices.json       its code cells, and what the author left out
publications/REFERENCE/withdrawn          an empty file, once the author has withdrawn it
publications/REFERENCE/ID.opening         one for each source
prepared/ID.parquet                       the rows of a prepared source
setups/ID.bases                           a trusted setup for drafts
"""

from __future__ import annotations

import os
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Final

from pydantic import ValidationError

from zkp_nb.formats.bundles import METHOD
from zkp_nb.formats.documents import Frozen
from zkp_nb.formats.methods.prepared import PreparedStep
from zkp_nb.proving.project.places import is_found, located_path, plain_path, stored_path
from zkp_nb.util.files import write_private

_RECORD_FILE: Final = "publication.json"
_FIRST_FOLDER_FILE: Final = "first-folder"


class PublishedSource(Frozen):
    """The dataset behind a source of a publication.

    Attributes:
        dataset: its id.
        file: its data file, pattern or folder. That of prepared rows is relative to the project's folder.
        file_digest: the digest of these files when they were published; "" for prepared rows.
    """

    dataset: str
    file: str
    file_digest: str = ""
    prepared: PreparedStep | None = None


class PublicationRecord(Frozen):
    """One publication. Its file has the paths from the project's folder, and reading makes them absolute.

    Attributes:
        reference: that of its method. Unlike the agreement id, it confirms nothing.
        time: by the author's clock. It only orders the publications.
        notebook, result: the absolute paths of these files.
        link: the address of its verdict, or "".
        has_fresh_ids: no other publication may share its datasets.
        sources: by their names in its method.
    """

    reference: str
    title: str
    time: str
    notebook: str
    result: str
    link: str
    is_draft: bool
    has_fresh_ids: bool
    sources: dict[str, PublishedSource]

    def method_path(self, project: Path) -> Path:
        """The file of its method."""
        return self._folder(project) / METHOD

    def footprint_path(self, project: Path) -> Path:
        """The file with which later publications are compared."""
        return self._folder(project) / "footprint.npz"

    def choices_path(self, project: Path) -> Path:
        """The file with its code cells, and with what the author left out."""
        return self._folder(project) / "choices.json"

    def withdrawal_path(self, project: Path) -> Path:
        """The file that exists once the author has withdrawn it from this project."""
        return self._folder(project) / "withdrawn"

    def opening_path(self, project: Path, source: str) -> Path:
        """The opening of a source, which also says how its file is read."""
        return self._folder(project) / f"{self.sources[source].dataset[:12]}.opening"

    def save(self, project: Path) -> None:
        """Lists it in the project. Call it last, once its other files are there."""
        stored = self._with_paths(lambda path: stored_path(project, path))
        write_private(self._folder(project) / _FIRST_FOLDER_FILE, os.fsencode(plain_path(project)))
        write_private(self._folder(project) / _RECORD_FILE, stored.model_dump_json(indent=2))

    def _located(self, project: Path) -> PublicationRecord:
        """Returns the record of a file, with the paths that its files have now."""
        try:
            first_folder = Path(os.fsdecode((self._folder(project) / _FIRST_FOLDER_FILE).read_bytes()))
        except OSError:
            first_folder = Path(self.notebook).parent / ".zkp"  # the usual place

        def locate(path: str) -> str:
            # Releases up to 0.3.0 stored absolute paths.
            if os.path.isabs(path) and not is_found(Path(path)):
                moved = located_path(project, stored_path(first_folder, path), first_folder)
                return str(moved) if is_found(moved) else path
            return str(located_path(project, path, first_folder))

        return self._with_paths(locate)

    def _with_paths(self, convert: Callable[[str], str]) -> PublicationRecord:
        sources = dict(self.sources)
        for name, source in self.sources.items():
            if not source.prepared:
                sources[name] = source.model_copy(update={"file": convert(source.file)})
        paths = {"notebook": convert(self.notebook), "result": convert(self.result)}
        return self.model_copy(update={**paths, "sources": sources})

    def _folder(self, project: Path) -> Path:
        return project / "publications" / self.reference


def read_publications(project: Path) -> list[PublicationRecord]:
    """The publications of the project in a folder, the oldest first. A damaged record is skipped."""
    records = []
    for path in project.glob(f"publications/*/{_RECORD_FILE}"):
        with suppress(OSError, ValidationError):
            records.append(PublicationRecord.model_validate_json(path.read_bytes())._located(project))
    return sorted(records, key=lambda record: record.time)


def prepared_rows_file(dataset_id: str) -> str:
    """The place of a prepared source's rows within a project."""
    return f"prepared/{dataset_id}.parquet"


def draft_setups_folder(project: Path) -> Path:
    """Where a project keeps the setups of its drafts. A cache could be emptied, and the ids would then be lost."""
    return project / "setups"

"""Checks the data files of a trail: one that the reader names, or all in the folder of a delivery."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from dataclasses import replace
from pathlib import Path
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.errors import ReceiptError, ZkpError
from zkp_nb.formats.trails import DATA_SUFFIX, SETUP_FILE, TRAIL_FILE, TrailManifest
from zkp_nb.util.files import is_apple_double
from zkp_nb.verification.auditing.findings import Finding, Unconfirmed
from zkp_nb.verification.openings import SUFFIX as OPENING_SUFFIX
from zkp_nb.verification.openings import AnyOpening, Opening
from zkp_nb.verification.reservations import UNCHECKED_FILES
from zkp_nb.verification.trails.files import compare_file
from zkp_nb.verification.trails.verdict import CheckedFile, TrailAudit
from zkp_nb.verification.verdict import Verifier

_SYSTEM_FILES: Final = frozenset({".ds_store", ".gitignore", "desktop.ini", "thumbs.db"})
_DOCUMENTS: Final = frozenset({".md", ".pdf"})
"""The suffixes of a covering note, which no library loads as a table."""

_VIEWED: Final = _DOCUMENTS | {".html", OPENING_SUFFIX}
"""The suffixes of the files of which Jupyter keeps a copy when they are opened."""

_MAX_NAMED: Final = 8


def files_of(manifest: TrailManifest) -> list[str]:
    """Returns the names of all files that may belong to a delivery."""
    own = (file.name + suffix for file in manifest.files for suffix in (DATA_SUFFIX, OPENING_SUFFIX))
    return [TRAIL_FILE, SETUP_FILE, *own]


def other_files(folder: Path, own: Collection[str]) -> list[Path]:
    """Returns the files and folders beside a delivery's own, apart from those that systems leave behind.

    Raises:
        ReceiptError: the folder cannot be listed.
    """
    try:
        return [path for path in sorted(folder.iterdir()) if not _is_expected(path, own)]
    except OSError as error:
        raise ReceiptError(f"The folder {folder} cannot be read.", why=f"{error.strerror}.") from None


def _is_expected(path: Path, own: Collection[str]) -> bool:
    """A folder under a harmless name could hold data, which a library finds if it is given the whole delivery."""
    if not path.is_dir():
        return path.name in own or path.name.lower() in _SYSTEM_FILES or is_apple_double(path)
    if path.name == ".ipynb_checkpoints":
        return all(copy.is_file() and copy.suffix.lower() in _VIEWED for copy in path.iterdir())
    return path.name in own and path.suffix == DATA_SUFFIX  # Its shards are compared with the frame.


def is_document(path: Path) -> bool:
    """Whether it is a covering note, such as a README."""
    return path.is_file() and path.suffix.lower() in _DOCUMENTS


def with_folder(trail: TrailAudit, folder: Path, verifier: Verifier = "auto") -> TrailAudit:
    """Adds the checks that each file of a delivery holds its frame, and that no other data lie beside them."""
    if trail.status == "failed":
        return trail
    manifest = trail.chain.last
    for delivered in manifest.files:
        file, opening = (folder / (delivered.name + suffix) for suffix in (DATA_SUFFIX, OPENING_SUFFIX))
        if missing := [fence(path.name) for path in (file, opening) if not path.exists()]:
            detail = f"The delivery lacks {listed(missing)}. Ask for the whole folder."
            trail = trail.with_findings(Finding("file", False, detail))
        else:
            trail = _with_comparison(trail, file, opening, delivered.dataset, verifier)
    return trail.with_findings(*_on_other_files(other_files(folder, files_of(manifest))))


def with_file(trail: TrailAudit, file: Path, opening: AnyOpening, verifier: Verifier = "auto") -> TrailAudit:
    """Adds the check that a data file holds a frame of the trail."""
    if trail.status == "failed":
        return trail
    return _with_comparison(trail, file, opening, _frame_for(trail.chain.last, file, opening), verifier)


def _frame_for(manifest: TrailManifest, file: Path, opening: AnyOpening) -> str:
    """A file under the name of a delivered frame must be that one. For any other, its opening decides."""
    for delivered in manifest.files:
        if delivered.name.casefold() == file.name.partition(".")[0].casefold():
            return delivered.dataset
    try:
        opened = Opening.read(opening).dataset
    except ZkpError:  # The comparison reports it.
        opened = ""
    return opened if opened in manifest.frames else manifest.frames[0]


def _with_comparison(
    trail: TrailAudit, file: Path, opening: AnyOpening, dataset: str, verifier: Verifier
) -> TrailAudit:
    chain, frame = trail.chain, fence(trail.trace.names[dataset])
    comparison = compare_file(
        file,
        opening,
        trail.trace.records[dataset],
        trail.verification_key,
        sealed_by=(chain.last.author or "") if chain.is_under_signers_setup else None,
        known_names={column.name for record in trail.trace.records.values() for column in record.columns},
        verifier=verifier,
    )
    if comparison.outcome == "unchecked":
        missing = Unconfirmed(f"the file {file.name}", comparison.remedy)
        detail = f"{fence(file.name)} was not checked. {comparison.cause}"
        return trail.with_findings(
            Finding("file", False, detail, unconfirmed=missing, reservation=UNCHECKED_FILES)
        )
    if comparison.outcome == "differs":
        detail = f"{fence(file.name)} is not shown to be {frame}. {comparison.cause}"
        return trail.with_findings(Finding("file", False, detail))
    checked = CheckedFile(file.name, dataset, comparison.loads_in_order)
    lead = f"{fence(file.name)}: " if len(chain.last.files) > 1 else ""
    return replace(trail, files=(*trail.files, checked)).with_findings(
        Finding("file", True, f"{fence(file.name)} holds {frame}."),
        *(Finding("unchecked", True, lead + note) for note in comparison.notes),
    )


def _on_other_files(paths: list[Path]) -> Iterator[Finding]:
    documents = [fence(path.name) for path in paths if is_document(path)]
    others = [fence(path.name) for path in paths if not is_document(path)]
    if documents:
        yield Finding(
            "unchecked", True, f"The verdict does not cover {listed(first_few(documents, _MAX_NAMED))}."
        )
    if others:
        detail = f"The folder also holds {listed(first_few(others, _MAX_NAMED))}, which no proof covers."
        missing = Unconfirmed(
            "the other files", "Move the other files out of the folder, and do not rely on them."
        )
        yield Finding("file", False, detail, unconfirmed=missing, reservation=UNCHECKED_FILES)

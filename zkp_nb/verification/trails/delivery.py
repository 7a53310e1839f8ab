"""Checks the data files of a trail: one that the reader names, or all in the folder of a delivery."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.errors import ReceiptError, ZkpError
from zkp_nb.formats.damaged_files import damage_of
from zkp_nb.formats.file_names import normal_name
from zkp_nb.formats.trails import DATA_SUFFIX, MAX_ATTACHMENT_BYTES, Attachment, TrailManifest
from zkp_nb.util.files import beginning
from zkp_nb.verification.auditing.findings import Finding, Unconfirmed
from zkp_nb.verification.openings import SUFFIX as OPENING_SUFFIX
from zkp_nb.verification.openings import AnyOpening, Opening
from zkp_nb.verification.reservations import UNCHECKED_FILES
from zkp_nb.verification.trails.chain import ASK_AGAIN
from zkp_nb.verification.trails.files import compare_file
from zkp_nb.verification.trails.folders import entries_of, files_of, is_document, other_files
from zkp_nb.verification.trails.verdict import CheckedFile, TrailAudit
from zkp_nb.verification.verdict import Verifier

_MAX_NAMED: Final = 8


def with_folder(trail: TrailAudit, folder: Path, verifier: Verifier = "auto") -> TrailAudit:
    """Adds the checks that each file of a delivery holds its frame, and that no other data lie beside them."""
    if trail.status == "failed":
        return trail
    manifest = trail.chain.last
    try:
        entries = entries_of(folder)
    except ReceiptError as error:
        return trail.with_findings(Finding("file", False, str(error)))
    for delivered in manifest.files:
        names = [normal_name(delivered.name + suffix) for suffix in (DATA_SUFFIX, OPENING_SUFFIX)]
        if fault := _absence(names, entries):
            trail = trail.with_findings(Finding("file", False, fault))
        else:
            file, opening = (entries[name] for name in names)
            trail = _with_comparison(trail, file, opening, delivered.dataset, verifier)
    attached = [normal_name(attachment.name) for attachment in manifest.attachments]
    others = other_files(entries, [*files_of(manifest), *attached])
    return trail.with_findings(*_on_attachments(manifest, entries), *_on_other_files(others))


def _absence(names: Sequence[str], entries: Mapping[str, Path]) -> str:
    """Returns that some files are missing, or have not arrived whole; "" if they have."""
    if missing := [fence(name) for name in names if name not in entries]:
        return f"The delivery lacks {listed(missing)}. Ask for the whole folder."
    return next(filter(None, (damage_of(entries[name]) for name in names)), "")


def _on_attachments(manifest: TrailManifest, entries: Mapping[str, Path]) -> Iterator[Finding]:
    for attachment in manifest.attachments:
        name = normal_name(attachment.name)
        if name not in entries or not holds_attachment(entries[name], attachment):
            changed = f"{fence(name)} is not the file that the author has sealed. {ASK_AGAIN}"
            yield Finding("file", False, _absence([name], entries) or changed)
    if manifest.attachments:
        names = listed(fence(attachment.name) for attachment in manifest.attachments)
        action = "sealed" if manifest.author else "attached"
        yield Finding(
            "unchecked", True, f"The author has {action} {names}. That is their word, and is not proven."
        )


def holds_attachment(file: Path, attachment: Attachment) -> bool:
    """Whether a file is the one that the author has attached."""
    if not file.is_file():
        return False
    # Converted line endings may double a text.
    content = beginning(file, 2 * MAX_ATTACHMENT_BYTES, "The file")
    return len(content) <= 2 * MAX_ATTACHMENT_BYTES and Attachment.of(attachment.name, content) == attachment


def with_file(trail: TrailAudit, file: Path, opening: AnyOpening, verifier: Verifier = "auto") -> TrailAudit:
    """Adds the check that a data file holds a frame of the trail."""
    if trail.status == "failed":
        return trail
    return _with_comparison(trail, file, opening, _frame_for(trail.chain.last, file, opening), verifier)


def _frame_for(manifest: TrailManifest, file: Path, opening: AnyOpening) -> str:
    """A file under the name of a delivered frame must be that one. For any other, its opening decides."""
    for delivered in manifest.files:
        if normal_name(delivered.name).casefold() == normal_name(file.name).partition(".")[0].casefold():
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
    name = normal_name(file.name)
    sealed = {normal_name(delivered.name + DATA_SUFFIX): delivered for delivered in chain.last.files}.get(
        name
    )
    sealed = sealed if sealed and sealed.columns else None
    comparison = compare_file(
        file,
        opening,
        trail.trace.records[dataset],
        trail.verification_key,
        sealed_by=(chain.last.author or "") if chain.is_under_signers_setup else None,
        delivered=sealed,
        known_names=_taken_names(trail, dataset, are_names_sealed=sealed is not None),
        verifier=verifier,
    )
    if comparison.outcome == "unchecked":
        missing = Unconfirmed(f"the file {name}", comparison.remedy)
        detail = f"{fence(name)} was not checked. {comparison.cause}"
        return trail.with_findings(
            Finding("file", False, detail, unconfirmed=missing, reservation=UNCHECKED_FILES)
        )
    if comparison.outcome == "differs":
        detail = f"{fence(name)} is not shown to be {frame}. {comparison.cause}"
        return trail.with_findings(Finding("file", False, detail))
    checked = CheckedFile(name, dataset, comparison.loads_in_order)
    lead = f"{fence(name)}: " if len(chain.last.files) > 1 else ""
    return replace(trail, files=(*trail.files, checked)).with_findings(
        Finding("file", True, f"{fence(name)} holds {frame}."),
        *(Finding("unchecked", True, lead + note) for note in comparison.notes),
    )


def _taken_names(trail: TrailAudit, dataset: str, *, are_names_sealed: bool) -> set[str]:
    """Returns the names that a frame's file must not give to a hidden column.

    A dummy may be hidden in the part where its category is rare, and named in another. The author's seal then gives
    it the same name in both files. It never gets the name of a source's column, which a reader takes for signed.
    """

    def names_in(tables: Iterable[str]) -> set[str]:
        return {column.name for table in tables for column in trail.trace.records[table].columns}

    taken = names_in(trail.trace.records)
    if not are_names_sealed or trail.course is None:
        return taken
    reserved = names_in([dataset, *(source.id for source in trail.course.sources)])
    return (taken - names_in(trail.chain.last.frames)) | reserved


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

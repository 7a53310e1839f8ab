"""Compares a publication with the earlier ones of its project, withdrawn ones included: readers keep their copies."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager, suppress
from dataclasses import replace
from pathlib import Path

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of
from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.proving.project.folders import is_project
from zkp_nb.proving.project.publications import PublicationRecord, read_publications
from zkp_nb.stories.methods.checks.cumulative.comparing import cumulative_findings
from zkp_nb.stories.methods.checks.cumulative.footprint import Footprint
from zkp_nb.stories.methods.checks.review import Review
from zkp_nb.stories.publication.editions import (
    EditionRequest,
    newest_edition,
    own_publications,
    plan_edition,
    replaceable_publication,
)
from zkp_nb.stories.publication.registers import Registers
from zkp_nb.util.locks import file_lock


def publishing_lock(project: Path) -> AbstractContextManager[None]:
    """The lock to hold from the last comparison until the footprint is kept, or two publications miss each other."""
    return file_lock(project / "publications" / "review")


def published_footprints(project: Path) -> Iterator[tuple[PublicationRecord, Footprint]]:
    """Yields each publication that has a footprint, with that."""
    for record in read_publications(project):
        if footprint := Footprint.read(record.footprint_path(project)):
            yield record, footprint


def earlier_footprints(project: Path) -> Iterator[tuple[str, Footprint]]:
    """Yields each publication's footprint, with the words that name it."""
    return ((name_of(record), footprint) for record, footprint in published_footprints(project))


def uncompared_warnings(project: Path, datasets: Collection[str]) -> Iterator[str]:
    """Yields a warning for each publication of these datasets whose footprint is lost."""
    for record in read_publications(project):
        is_related = any(source.dataset in datasets for source in record.sources.values())
        if is_related and Footprint.read(record.footprint_path(project)) is None:
            yield f"It was not compared with {name_of(record)}, since the project has no usable record of its figures."


def uncompared_editions(notebook: Path, registers: Registers, request: EditionRequest | None) -> list[str]:
    """Returns a warning if the project lacks a footprint of the story, or of another on its data in its site."""
    references = []
    for method in own_publications(notebook, registers.project):
        references += [method.reference, *(earlier.reference for earlier in method.replaces)]
    # Publishing reports what is wrong with the request or the register. Only an edition may ask a server.
    with suppress(ZkpError):
        known = replaceable_publication(notebook, registers) if registers.site else None
        if request:
            known = plan_edition(request, notebook, registers).previous
        if known:
            references += story_references(known, registers)
    if registers.site:
        sources = (
            source for record in read_publications(registers.project) for source in record.sources.values()
        )
        with suppress(ZkpError):
            references += registers.of_site(registers.site.address).register.resting_on(
                {source.dataset for source in sources}
            )
    return lacking_footprints(registers.project, references)


def lost_answer_warnings(notebook: Path, project: Path, kept_datasets: Collection[str]) -> Iterator[str]:
    """Yields a warning for each filed answer that an edition with only these datasets would take down."""
    filed = [method for method in own_publications(notebook, project) if method.ledger]
    if not filed:
        return
    editions = {filed[0].reference, *(earlier.reference for earlier in filed[0].replaces)}
    still_there = {source.dataset for source in filed[0].sources.values()}
    for record in read_publications(project):
        datasets = {source.dataset for source in record.sources.values()}
        if datasets.issubset(kept_datasets) or not datasets <= still_there:
            continue
        with suppress(ZkpError):
            if Method.read(record.method_path(project)).about in editions:
                yield f"As an edition, it takes down the answer {fence(record.title)}, whose dataset it does not keep."


def story_references(known: Method, registers: Registers) -> list[str]:
    """Returns the references of all editions and answers of a story."""
    newest = newest_edition(known, registers)
    answers = registers.of(newest).story(newest).answers if newest.ledger else ()
    editions = [newest.reference, *(earlier.reference for earlier in newest.replaces)]
    return editions + [answer.reference for answer in answers]


def lacking_footprints(project: Path, references: Collection[str]) -> list[str]:
    """Returns a warning if the project lacks the footprint of any of these publications."""
    records = (record for record in read_publications(project) if record.reference in references)
    kept = {record.reference for record in records if Footprint.read(record.footprint_path(project))}
    count = len(set(references) - kept)
    if not count:
        return []
    return [
        f"It cannot be compared with {count_of(count, 'earlier publication')} of this story or its data, since your "
        "project has no record of those figures. A small difference between two figures can tell about one person. "
        "To compare them, restore a later backup with `zkp key restore FILE`."
    ]


def with_earlier_findings(review: Review, footprint: Footprint, project: Path) -> Review:
    """The review of an article, with what its figures tell together with those published before."""
    findings = cumulative_findings(footprint, earlier_footprints(project), is_strict=False)
    advice = (replace(finding, _is_advisory=True) for finding in findings)
    return replace(review, findings=(*review.findings, *advice))


@contextmanager
def reviewing_again(review: Review, footprint: Footprint, project: Path) -> Iterator[None]:
    """Holds the lock while an article is published. Raises `MethodError` for a finding that its review lacks."""
    with ExitStack() as stack:
        # A new project must start in an empty folder. One that cannot be written has its own warning.
        if is_project(project):
            with suppress(OSError):
                stack.enter_context(publishing_lock(project))
        seen = set(map(str, review.findings))
        findings = cumulative_findings(footprint, earlier_footprints(project), is_strict=False)
        if unseen := [str(finding) for finding in findings if str(finding) not in seen]:
            raise MethodError(
                "Nothing was published, because the project has published other figures since the review.",
                why=" ".join(unseen),
                todo="Review it again.",
            )
        yield


def name_of(record: PublicationRecord) -> str:
    """Returns the words that name a publication in a finding."""
    return f"{fence(record.title)} of {record.time[:10]}"

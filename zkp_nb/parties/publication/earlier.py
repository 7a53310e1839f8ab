"""Compares a publication with the earlier ones of its project, withdrawn ones included: readers keep their copies."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager, suppress
from dataclasses import replace
from pathlib import Path

from zkp_nb.circuits.naming import fence
from zkp_nb.methods.checks.cumulative.comparing import cumulative_findings
from zkp_nb.methods.checks.cumulative.footprint import Footprint
from zkp_nb.methods.checks.review import Review
from zkp_nb.proving.project.folders import is_project
from zkp_nb.proving.project.publications import PublicationRecord, read_publications
from zkp_nb.util.locks import file_lock


def publishing_lock(project: Path) -> AbstractContextManager[None]:
    """The lock to hold from the last comparison until the footprint is kept, or two publications miss each other."""
    return file_lock(project / "publications" / "review")


def earlier_footprints(project: Path) -> Iterator[tuple[str, Footprint]]:
    """Yields each publication's footprint, with the words that name it."""
    for record in read_publications(project):
        if footprint := Footprint.read(record.footprint_path(project)):
            yield _name_of(record), footprint


def uncompared_warnings(project: Path, datasets: Collection[str]) -> Iterator[str]:
    """Yields a warning for each publication of these datasets whose footprint is lost."""
    for record in read_publications(project):
        is_related = any(source.dataset in datasets for source in record.sources.values())
        if is_related and Footprint.read(record.footprint_path(project)) is None:
            yield f"It was not compared with {_name_of(record)}, since the project has no usable record of its figures."


def with_earlier_findings(review: Review, footprint: Footprint, project: Path) -> Review:
    """The review of an article, with what its figures tell together with those published before.

    These findings are warnings that stop no program, since an update of the data must stay publishable.
    """
    findings = cumulative_findings(footprint, earlier_footprints(project), is_strict=False)
    advice = (replace(finding, _is_advisory=True) for finding in findings)
    return replace(review, findings=(*review.findings, *advice))


@contextmanager
def reviewing_again(review: Review, footprint: Footprint, project: Path) -> Iterator[list[str]]:
    """Holds the lock while an article is published, and yields a note for each finding that its review lacks."""
    with ExitStack() as stack:
        # A new project must start in an empty folder. One that cannot be written has its own warning.
        if is_project(project):
            with suppress(OSError):
                stack.enter_context(publishing_lock(project))
        seen = set(map(str, review.findings))
        findings = cumulative_findings(footprint, earlier_footprints(project), is_strict=False)
        yield [
            f"Warning, new since the review: {finding}" for finding in findings if str(finding) not in seen
        ]


def _name_of(record: PublicationRecord) -> str:
    return f"{fence(record.title)} of {record.time[:10]}"

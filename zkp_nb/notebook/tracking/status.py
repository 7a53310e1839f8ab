"""What `%zkp_track status` says: the counts, and a line with a remedy for each frame that is not proven exactly."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, first_few, listed
from zkp_nb.errors import LedgerError, ZkpError
from zkp_nb.notebook.noting import placed
from zkp_nb.proving.project.read_back import why_new_source
from zkp_nb.proving.project.weakness import why_weak
from zkp_nb.util.interruption import impatiently
from zkp_nb.util.text import printable
from zkp_nb.views.graph import HOW_TO_REQUEST
from zkp_nb.views.trail_summary import TrailLink, counts_text

if TYPE_CHECKING:
    from zkp_nb.notebook.tracking.background import Worker
    from zkp_nb.notebook.tracking.versions import State, Version
    from zkp_nb.proving.project import Project

_MAX_LISTED: Final = 10


@dataclass(frozen=True, repr=False)
class TrackingStatus:
    """What tracking has done so far."""

    on: bool
    counts: Mapping[State, int]
    troubles: tuple[str, ...]
    weak: int = 0
    """How many of the proven steps are not exact. The text counts them apart."""
    logs_steps: bool = True

    def __repr__(self) -> str:
        counts = {str(state): count for state, count in self.counts.items()}
        done = counts_text(counts | {"proven": counts.get("proven", 0) - self.weak, "weak": self.weak})
        if self.on and not self.logs_steps:
            done = "no step is logged. Prove an output with df.zkp.publish(PATH)"
        lines = [f"Tracking is {'on' if self.on else 'off'}: {done or 'no frame seen yet'}."]
        return "\n".join([*lines, *map(printable, self.troubles)])


def worker_lines(worker: Worker) -> Iterator[str]:
    """Yields what keeps steps from the ledger."""
    if outage := worker.outage:
        yield f"{outage.what} The pending steps are logged when it is back."
    if worker.unwritten:
        yield "%zkp_track wait tries again what could not be written."
    yield from worker.unlogged
    if worker.skipped_looks:
        results = count_of(worker.skipped_looks, "displayed result")
        yield f"Not logged: {results} with single rows, or about a few people. To log one, call .zkp.prove() on it."


def version_lines(versions: Sequence[Version], project: Project | None) -> Iterator[str]:
    """Yields a line for each version that is failed, weak, asserted or deferred, or that is a new source."""
    for version in versions:
        if version.state == "failed":
            yield f"{version.name}: {version.trouble}"
        elif version.grade in ("weak", "asserted"):
            yield str(_link(version, project))
        elif version.state == "committed" and version.dataset and project:
            yield from _new_source_lines(project, version.dataset.id)
            if version.note and version.note.is_doubtful:
                yield f"{fence(version.dataset.name)} begins a trail. {version.note.source_text}"
    deferred = [version for version in versions if version.state == "deferred"]
    for version in deferred[:_MAX_LISTED]:
        yield f"{version.name}: deferred. {version.trouble}"
    if deferred:
        yield HOW_TO_REQUEST


def unlogged_error(failed: Sequence[Version]) -> ZkpError:
    """Returns the error with which a wait ends if some versions have failed."""
    names = listed(first_few([fence(version.name) for version in failed], _MAX_LISTED))
    return ZkpError(
        printable(f"Tracking could not log {names}."),
        why=printable(failed[0].trouble),
        todo="Mend the cause, and run the cells again. %zkp_track status lists every frame.",
    )


def _new_source_lines(project: Project, dataset_id: str) -> list[str]:
    """The note on a source that resembles a saved frame. Only such a source makes it ask the ledger, and briefly."""
    with suppress(LedgerError), impatiently():
        if note := why_new_source(project.workspace, dataset_id):
            return [note]
    return []


def _link(version: Version, project: Project | None) -> TrailLink:
    receipt = version.receipt
    assert receipt
    assert version.dataset
    grade = version.grade
    place = placed(version.note).place if version.note else ""
    if version.flaw is not None:
        return replace(version.flaw, place=place)
    if project is None:  # The session has closed it.
        return TrailLink(
            version.dataset.name, grade, place, " ".join(receipt.weaknesses) or receipt.reason, ""
        )
    reason = why_weak(project.workspace, receipt)
    return TrailLink(version.dataset.name, grade, place, reason.cause, reason.rewrite)

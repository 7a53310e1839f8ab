"""Decides which trail may hold the class sizes of a stratified split. With its seed, they give each row's label."""

from __future__ import annotations

from collections.abc import Collection, Iterator
from contextlib import suppress
from functools import cache
from typing import TYPE_CHECKING, Final, cast

from zkp_nb.errors import TableError, ZkpError
from zkp_nb.formats.plan.shuffles import Shuffle, shuffles_of
from zkp_nb.formats.receipt import ReceiptFile
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.notebook import session
from zkp_nb.notebook.reporting import needed_entries
from zkp_nb.notebook.shell import variables
from zkp_nb.notebook.tracking.versions import is_followed
from zkp_nb.verification.flow.strata import show_all_labels
from zkp_nb.verification.provenance import Trace
from zkp_nb.verification.trails.verdict import TrailAudit

if TYPE_CHECKING:
    from zkp_nb.circuits.plans.statement import PlanStatement
    from zkp_nb.proving.project.withheld_steps import WithheldStep

KEEP_WITH_FILES: Final = (
    "The trail has the seed and the class sizes of a stratified split, which give each row's label. "
    "The files show those labels anyway, so pass on the folder only as a whole."
)


def stratified_steps(trace: Trace) -> Iterator[tuple[PlanStatement, Shuffle]]:
    """Yields each stratified shuffle in a trace, after its step."""
    for step in trace.order.changes:
        if step.statement and step.kind == "plan":
            statement = cast("PlanStatement", step.statement)
            yield from ((statement, shuffle) for shuffle in shuffles_of(statement.plan) if shuffle.classes)


def prove_stratified_steps(frames: Collection[DatasetRecord], *, quiet: bool) -> dict[str, ReceiptFile]:
    """Returns the exact receipts of the withheld steps behind some frames, by the ids of their results.

    There are none if the row counts show already that the frames lack rows of a split.
    """
    # The planner is slow to import.
    from zkp_nb.proving.project.withheld_steps import prove_withheld_steps, withheld_step

    steps: dict[str, WithheldStep] = {}
    with session.watched(quiet) as progress:
        project = session.project()

        @cache
        def load_frames() -> None:
            for held in filter(is_followed, [*variables().values()]):
                with suppress(TableError):
                    project.dataset(held)

        def exact_inputs(table: str) -> list[str] | None:
            step = withheld_step(project.workspace, table, load_frames)
            if step is None:
                return None
            steps[table] = step
            return [*step.tables.values()]

        needed_entries(project.ledger, [frame.id for frame in frames], other_step=exact_inputs)
        totals = 1  # Its bits are the numbers of rows that some of the frames have together.
        for frame in frames:
            totals |= totals << frame.n_rows
        counts = [count for step in steps.values() for count in step.stratified_counts]
        if not (counts and all(totals >> count & 1 for count in counts)):
            return {}
        return prove_withheld_steps(project.workspace, project.folder, steps, progress)


def shows_labels_of(trail: TrailAudit, files: Collection[str], results: Collection[str]) -> bool:
    """Returns whether some files hold the label of every row of the stratified steps to some results. All are ids."""
    return all(
        trail.course is not None and show_all_labels(trail.course.relations, [*files], result, shuffle)
        for statement, shuffle in stratified_steps(trail.trace)
        for result in statement.outputs
        if result in results
    )


def check_inherited_sizes(trail: TrailAudit, files: Collection[str], results: Collection[str]) -> None:
    """Refuses to pass on a colleague's class sizes without their labels or the user's consent.

    Args:
        files: the ids of the frames that are delivered with the trail.
        results: the ids of the tables that colleagues have made.
    """
    with session.lock:
        has_consent = "class-sizes" in session.project().workspace.gate.policy.publish
    if not (has_consent or shows_labels_of(trail, files, results)):
        raise ZkpError(
            "Nothing was written. The trail that you received has the seed and the class sizes of a stratified split.",
            why="They give the label of each of its rows, also of those that you do not pass on.",
            todo='Deliver the labels of all its parts too. To accept it, add "class-sizes" to publish= of '
            "zkp.set_disclosure, or to ZKP_NB_PUBLISH.",
        )

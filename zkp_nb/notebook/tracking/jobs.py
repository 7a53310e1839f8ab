"""A job: all that is needed to prove the step to one version of a frame. `JobProof` does that."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import count
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

if TYPE_CHECKING:
    from zkp_nb.errors import ZkpError
    from zkp_nb.notebook.tracking.deliveries import HeldDelivery
    from zkp_nb.notebook.tracking.snapshots import Snapshot
    from zkp_nb.notebook.tracking.versions import Version
    from zkp_nb.proving.claim import Claim
    from zkp_nb.proving.disclosure.written import Written
    from zkp_nb.proving.planner.sources import Layout
    from zkp_nb.proving.project.committed_tables import VariableAt
    from zkp_nb.proving.project.queries import Query
    from zkp_nb.proving.vault.recipes import Recipe
    from zkp_nb.proving.vault.step_notes import StepNote
    from zkp_nb.table import Table
    from zkp_nb.util.reasons import Reason


class FileRead(NamedTuple):
    """A table that a cell read from a file, and that went into a step before any variable held it.

    Attributes:
        selected: as in `Read`.
    """

    cell: int
    site: str
    layout: Layout
    version: Version
    selected: tuple[str, ...] = ()


@dataclass(frozen=True, eq=False)
class Request:
    """What the user has asked for by `prove()`, `deliver` or their like. The first three are as in `Project.prove`.

    Attributes:
        query: that of `zkp.sql`, which takes the place of the code.
        is_derived: its code has read frames, even if none of them is committed.
        is_code_known: false in plain Python without tracking.
    """

    name: str | None
    claims: Sequence[Claim] = ()
    parents: Sequence[object] = field(default=(), repr=False)
    query: Query | None = field(default=None, repr=False)
    is_derived: bool = False
    is_code_known: bool = True


@dataclass(frozen=True, eq=False)
class CapturedStep:
    """What a cell did to make a frame, as it was when the cell ended. No later cell changes it.

    Attributes:
        frame: a copy, or a `Borrowed` frame. A request is proven at once, so it has the frame itself.
        expression: gives the frame after the code up to `variable`; empty if the code is not to be translated.
        parents: the versions that it was made from, the newest first; none for a source.
        held: the same, by the variables that held them.
        written: the literals of its code, without `frames`; None leaves them to the project.
        read_frames: the variables of `Written.frames`.
        recipe: all that went into it.
        folder: that of the project.
        running_cell: see `cell_until_now`.
        delivery: that of the file of which it is the unchanged content, if tracking saw the call that read it.
        doubt: why its parents are suspected or unknown. The step is then asserted, unless its code proves it exactly.
        table: the frame's cells. While they are alive, rereading the frame only compares it with them.
        is_displayed: no variable holds it.
        original: the user's frame while it is alive, which is only compared by identity.
        request: None if tracking has found the step.
    """

    frame: Any = field(repr=False)
    variable: VariableAt
    expression: str = field(repr=False)
    code: str = field(repr=False)
    parents: tuple[Version, ...]
    held: Mapping[VariableAt, Version]
    written: Written | None
    recipe: Recipe = field(repr=False)
    folder: Path
    running_cell: str = field(repr=False)
    rows: int = 0
    columns: frozenset[str] = frozenset()
    files: Sequence[FileRead] = field(default=(), repr=False)
    read_frames: Sequence[str] = ()
    note: StepNote | None = field(default=None, repr=False)
    delivery: HeldDelivery | None = None
    doubt: Reason | None = None
    table: Table | None = field(default=None, repr=False)
    is_displayed: bool = False
    original: Callable[[], object] = field(default=lambda: None, repr=False)
    request: Request | None = None


@dataclass(eq=False)
class Job:
    """A version to commit and prove, and its place in the schedule.

    Attributes:
        snapshot: the session at the end of its cell; None for a source, which needs none.
        sizes: the bytes of each copy that it keeps alive, by the `id` of that copy. Jobs may share one.
        after: further versions that it waits for.
        is_retry: an earlier job of its version was still pending. It runs only if that one is not exact.
        seconds: its estimated cost, once it has been postponed for that.
        spent: what its earlier attempts used of `Schedule.time_limit`.
        is_requested: somebody waits for it, so no budget applies.
        is_look: it is about a few people; None until that is examined.
        is_needed: the user asked for its frame or a descendant, so it is logged even if it is a look.
        refusal: it names a few people, and its last attempt lacked a request or consent.
        number: keeps its place in the schedule if it is retried.
    """

    version: Version
    step: CapturedStep
    snapshot: Snapshot | None = None
    sizes: Mapping[int, int] = field(default_factory=dict)
    after: Sequence[Version] = ()
    is_retry: bool = False
    seconds: float = 0
    spent: float = 0
    is_requested: bool = False
    is_look: bool | None = None
    is_needed: bool = False
    refusal: ZkpError | None = None
    number: int = field(default_factory=count().__next__)

    @property
    def provides(self) -> tuple[object, ...]:
        """What later jobs may wait for. Versions of one name are numbered in the order in which they are logged."""
        return self.version, (self.version.name, self.version.optional)

    @property
    def needs(self) -> tuple[object, ...]:
        """It waits for the earlier jobs that provide one of these."""
        return *self.step.parents, *self.after, *self.provides

    def describe_version(self) -> None:
        """Lets the version stand for this job's step."""
        version, step = self.version, self.step
        version.parents, version.code, version.note = step.parents, step.code, step.note
        version.constants = step.written.values if step.written else frozenset()
        version.recipe = step.recipe
        version.state, version.trouble, version.is_reported = "pending", "", False
        version.flaw, version.is_flawless = None, False
        version.explained.clear()
        if (frame := step.original()) is not None:
            version.explained[id(frame)] = frame
        self.is_retry = False


def bytes_held_by(jobs: Iterable[Job]) -> int:
    """Returns how much memory some jobs keep alive."""
    return sum(sizes_held_by(jobs).values())


def sizes_held_by(jobs: Iterable[Job]) -> dict[int, int]:
    """Returns the `sizes` of some jobs together."""
    return {copy: size for job in jobs for copy, size in job.sizes.items()}

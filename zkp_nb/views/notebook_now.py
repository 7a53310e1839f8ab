"""The state of a notebook, from which its cards, its graph and the status bar are all drawn.

The ledger says what is proven of each frame. This state adds what only the session knows: which frames the cells give
now, and which of them are out of date.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, NamedTuple

from zkp_nb.util.graphs import reachable

if TYPE_CHECKING:
    from zkp_nb.proving.vault.step_notes import StepNote


class Outdated(NamedTuple):
    """Why a frame is out of date, in sentences that name the cell to run again, and the id of that cell."""

    cause: str
    cell_id: str


@dataclass(frozen=True)
class NotebookNow:
    """A notebook at one moment. Its frames are given by their `node_id`.

    Attributes:
        frames: those that its cells give now; None if it is not known which are its own.
        of_this_run: those that this session has made or met again.
        of_earlier_runs: those that only earlier sessions have made, and that no cell has replaced.
        replaced: recent ones that later runs of their cells have replaced.
        is_replaced: tells that of any frame, however old.
        why_discarded: if no cell gives a frame any more, what to say of a frame that comes from it.
        outdated: those that tracking has found to be out of date.
        signed_since: the drafts whose values have been signed since, with what to say of them and their descendants.
        names: the variable of each source. Its record has that of the first notebook that read it.
        placed: gives the note of a frame the cell that it has in this notebook.
    """

    path: str = ""
    frames: Collection[str] | None = None
    of_this_run: Collection[str] = ()
    of_earlier_runs: Collection[str] = ()
    replaced: Collection[str] = ()
    is_replaced: Callable[[str], bool] = lambda frame: False
    why_discarded: Callable[[str], Outdated | None] = lambda frame: None
    outdated: Mapping[str, Outdated] = field(default_factory=dict)
    signed_since: Mapping[str, Outdated] = field(default_factory=dict)
    names: Mapping[str, str] = field(default_factory=dict)
    placed: Callable[[str, StepNote], StepNote] = lambda frame, note: note

    def outdated_among(self, parents: Mapping[str, Sequence[str]]) -> dict[str, Outdated]:
        """Returns the notebook's frames that are out of date, given the parents of some and of their ancestors."""
        outdated = {frame: why for frame, why in self.outdated.items() if frame in parents}
        if not (self.signed_since or self.of_earlier_runs):
            return outdated
        children: dict[str, list[str]] = {}
        for frame, own_parents in parents.items():
            for parent in own_parents:
                children.setdefault(parent, []).append(frame)
        discarded = {frame: why for frame in parents if (why := self.why_discarded(frame))}
        present = {*(self.frames or ()), *self.of_earlier_runs}.difference(discarded)
        for causes, affected in ((self.signed_since, present), (discarded, self.of_earlier_runs)):
            for start in filter(parents.__contains__, causes):
                for frame in reachable([start], lambda key: children.get(key, ())):
                    if frame in affected:
                        outdated.setdefault(frame, causes[start])
        return outdated

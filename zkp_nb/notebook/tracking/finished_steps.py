"""Remembers the steps of the frames that outlive a `zkp.track()` block, for a later `prove()` or `deliver`."""

from __future__ import annotations

import weakref
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, Final, NamedTuple

from zkp_nb.errors import TableError
from zkp_nb.notebook import session
from zkp_nb.notebook.tracking.versions import Version
from zkp_nb.table import from_frame

if TYPE_CHECKING:
    from zkp_nb.receipt import Dataset, Receipt


class FinishedStep(NamedTuple):
    """The logged step of a frame, with the content and the project for which it holds."""

    dataset: Dataset
    receipt: Receipt
    digest: bytes
    folder: Path
    ledger_id: str


_steps: Final[dict[int, FinishedStep]] = {}
"""By the `id` of each frame, while it is alive."""


def remember_steps(versions: Iterable[Version]) -> None:
    """Keeps the logged steps of some versions for as long as their frames are alive."""
    folder = session.kept_folder()
    for version in versions:
        if version.dataset is None or version.receipt is None or version.state == "committed":
            continue
        step = FinishedStep(
            version.dataset, version.receipt, version.digest, folder, version.receipt.ledger_id
        )
        for frame_id, frame in [*version.explained.items()]:
            if frame_id not in _steps:
                weakref.finalize(frame, _steps.pop, frame_id, None)
            _steps[frame_id] = step


def finished_step(frame: object) -> FinishedStep | None:
    """Returns the step that made this very frame in the session's project, if it has not changed since."""
    step = _steps.get(id(frame))
    project = session.opened_project()
    if (
        step is None
        or project is None
        or (project.folder, project.ledger_id) != (step.folder, step.ledger_id)
    ):
        return None
    with suppress(TableError):
        # The digest of a frame without rows ends with random bytes.
        if step.digest.startswith(from_frame(frame).digest):
            return step
    return None

"""Proves the row order of each frame that a cell saves, since another notebook may read the file and split it.

A filter puts that proof off until a later step reads the order. The other notebook could not make it, because it lacks
the tables that the frame came from.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path
from typing import Final

from zkp_nb.errors import ZkpError
from zkp_nb.frontends.python.files import called_name, statements_of
from zkp_nb.notebook import session
from zkp_nb.notebook.tracking.jobs import Job
from zkp_nb.notebook.tracking.versions import Version, with_ancestors
from zkp_nb.progress import Progress
from zkp_nb.proving.project.step import prove_row_order

LARGE_ROWS: Final = 2**16
"""From this size on, a second proof of a step costs a noticeable time."""

_SAVES: Final = re.compile(
    r"to_(csv|excel|feather|hdf|json|orc|parquet|pickle|sql|stata)|write_\w+|save_to_disk|dump"
)


def saved_names(cell: str) -> list[str]:
    """The variables that a cell's calls for writing files mention, as in `df.to_csv(...)` or `dump(df, ...)`."""
    nodes = (node for statement in statements_of(cell) for node in ast.walk(statement))
    calls = (node for node in nodes if _SAVES.fullmatch(called_name(node)))
    return [node.id for call in calls for node in ast.walk(call) if isinstance(node, ast.Name)]


class SavedFrames:
    """The saved versions whose order is still to be looked at, each with its project's folder. Both threads use it."""

    def __init__(self) -> None:
        self._waiting: dict[Version, Path] = {}

    def add(self, versions: Iterable[Version], folder: Path) -> None:
        """Notes that a cell has saved some versions."""
        self._waiting.update(dict.fromkeys(versions, folder))

    def awaits_order(self, job: Job, queued: Iterable[Job]) -> bool:
        """Whether a large frame that comes from a job's large frame is saved already, as under Run All.

        A small one is often a summary, whose order does not depend on the job's.
        """
        saved = (it.version for it in queued if it.step.rows >= LARGE_ROWS and it.version in self._waiting)
        return job.step.rows >= LARGE_ROWS and job.version in with_ancestors(saved)

    def clear(self) -> None:
        """Forgets them all."""
        self._waiting.clear()

    def prove_orders(self, progress: Progress | None) -> bool:
        """Proves the orders of those whose steps are logged. Returns whether there were any."""
        ready = [version for version in [*self._waiting] if version.state not in ("pending", "deferred")]
        for version in ready:
            # A version waits until its proof is logged, so a thread that finds none has nothing to wait for.
            with session.lock:
                try:
                    if (folder := self._waiting.get(version)) and version.dataset:
                        # Without this proof a later split is weak, and its card says what to do.
                        with suppress(ZkpError):
                            prove_row_order(session.project_in(folder).workspace, version.dataset, progress)
                finally:
                    self._waiting.pop(version, None)
        return bool(ready)

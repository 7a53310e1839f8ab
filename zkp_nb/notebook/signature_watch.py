"""Finds out within seconds that a signer's reply was adopted, which a terminal or another kernel does."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Final

from zkp_nb.notebook.polling import Poller
from zkp_nb.proving.project.signatures import signatures_revision

_PAUSE: Final = 1.0
"""Seconds between two looks at the folder."""


class SignatureWatch:
    """Looks at a project's signatures again and again, in a thread of its own.

    Args:
        changed: called when they have changed.
    """

    def __init__(self, changed: Callable[[], None]) -> None:
        self._changed = changed
        self._poller = Poller("zkp-signature-watch", _PAUSE)
        self._revision: object = None

    def start(self, project: Path) -> None:
        """Begins to look, unless it has begun or the project has never asked for a signature."""
        if not self._poller.has_started and (project / "signatures").is_dir():
            self._revision = signatures_revision(project)
            self._poller.start(lambda: self._look(project))

    def close(self) -> None:
        """Stops looking."""
        self._poller.close()

    def _look(self, project: Path) -> None:
        revision = signatures_revision(project)
        if revision != self._revision:
            self._revision = revision
            self._changed()

"""The part of IPython's shell that tracking needs, for a script: its variables, its history and execution events."""

from __future__ import annotations

from collections.abc import Callable
from types import SimpleNamespace
from typing import Any

from zkp_nb.notebook.tracking.versions import is_followed


class ScriptShell:
    """A script as a notebook with one statement in each cell.

    Attributes:
        user_ns: all variables that are visible at the script's current position.
    """

    def __init__(self) -> None:
        self.user_ns: dict[str, Any] = {}
        self.events = self
        self.history_manager = SimpleNamespace(input_hist_parsed=[])
        self._hooks: dict[str, list[Callable[..., None]]] = {"pre_run_cell": [], "post_run_cell": []}
        self._has_frames = False

    def register(self, event: str, hook: Callable[..., None]) -> None:
        """Registers a hook for an event before or after execution."""
        self._hooks.setdefault(event, []).append(hook)

    def unregister(self, event: str, hook: Callable[..., None]) -> None:
        """Removes a hook."""
        self._hooks[event].remove(hook)

    def transform_cell(self, code: str) -> str:
        """Returns the code unchanged: a script has no magics."""
        return code

    def ran(self, code: str, variables: dict[str, Any]) -> None:
        """Records the code that ran and the current variables."""
        self.user_ns = variables  # one atomic assignment: another thread may be reading
        # Before the first frame there is nothing to follow.
        self._has_frames = self._has_frames or any(map(is_followed, variables.values()))
        info = SimpleNamespace(transformed_cell=code, raw_cell=code)
        self._tell("pre_run_cell", info)
        if self._has_frames:
            self._tell("post_run_cell", SimpleNamespace(info=info))

    def _tell(self, event: str, about: object) -> None:
        for hook in [*self._hooks[event]]:
            hook(about)

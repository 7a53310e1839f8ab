"""The part of IPython's shell that tracking needs, for a script: its variables, its history and execution events."""

from __future__ import annotations

from collections.abc import Callable
from types import SimpleNamespace
from typing import Any

from zkp_nb.notebook.versions import is_followed


class ScriptShell:
    """A script as a notebook with one statement in each cell.

    Attributes:
        user_ns: all variables that can be seen where the script is.
    """

    def __init__(self) -> None:
        self.user_ns: dict[str, Any] = {}
        self.events = self
        self.history_manager = SimpleNamespace(input_hist_parsed=[])
        self._hooks: dict[str, list[Callable[..., None]]] = {"pre_run_cell": [], "post_run_cell": []}
        self._has_frames = False

    def register(self, event: str, hook: Callable[..., None]) -> None:
        """Has a function called when something is about to run, or has run."""
        self._hooks.setdefault(event, []).append(hook)

    def unregister(self, event: str, hook: Callable[..., None]) -> None:
        """Has it called no more."""
        self._hooks[event].remove(hook)

    def transform_cell(self, code: str) -> str:
        """Plain Python stays what it is."""
        return code

    def ran(self, code: str, variables: dict[str, Any]) -> None:
        """Takes in what ran, and the variables as they are now."""
        self.user_ns = variables  # at once: another thread may be reading
        # Before the first frame there is nothing to follow.
        self._has_frames = self._has_frames or any(map(is_followed, variables.values()))
        info = SimpleNamespace(transformed_cell=code, raw_cell=code)
        self._tell("pre_run_cell", info)
        if self._has_frames:
            self._tell("post_run_cell", SimpleNamespace(info=info))

    def _tell(self, event: str, about: object) -> None:
        for hook in [*self._hooks[event]]:
            hook(about)

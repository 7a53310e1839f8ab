"""Keeps the output of a graph up to date. A notebook saves outputs, and not what a live widget shows."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from typing import Any
from uuid import uuid4

from zkp_nb.errors import ZkpError
from zkp_nb.views.cards import Bundle
from zkp_nb.views.graph import Graph


class SavedGraph:
    """Displays a graph in a kernel, and replaces that output when tracking has finished a change to it.

    Args:
        bundle: gives the output for a state of the graph.
    """

    def __init__(self, shell: Any, read: Callable[[], Graph], bundle: Callable[[Graph], Bundle]) -> None:
        self._publisher, self._read, self._bundle = shell.display_pub, read, bundle
        self._transient = {"display_id": uuid4().hex}
        self._shown = bundle(read())
        self._events = shell.events
        self._publisher.publish(self._shown, transient=self._transient)

    def update(self) -> None:
        """Replaces the output, unless a node is still pending or nothing has changed."""
        with suppress(ZkpError):  # the project was closed; the last picture stays
            graph = self._read()
            if any(node.state == "pending" and not node.is_deferred for node in graph.nodes):
                return
            if (bundle := self._bundle(graph)) != self._shown:
                self._shown = bundle
                self._events.register("post_run_cell", self._confirm)  # IPython ignores a duplicate
                self._publish()

    def _confirm(self, _: object) -> None:
        """Repeats the last update from a cell: nbconvert and papermill ignore those that arrive between cells."""
        self._events.unregister("post_run_cell", self._confirm)
        self._publish()

    def _publish(self) -> None:
        self._publisher.publish(self._shown, transient=self._transient, update=True)

"""The kernel's end of the extension's marks and of its dialog for publishing.

on opening:     {"command": "on" | "off" | "publish" | ""}, which a magic asks of the page
page to kernel: {"id", "name", "content", "edited"} to mark the notebook, and {} to stop;
                {"dialog": "cancel"} to stop its action, and {"dialog": "closed"}
kernel to page: the marks of `zkp_nb.stories.publication.serving`, and {"dialog": ...} with the updates of an action

A page without the extension closes the comm at once. `stand_ins` then play its part in the kernel.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from functools import cached_property
from pathlib import Path
from typing import Any, Final, Protocol

from zkp_nb.errors import ZkpError
from zkp_nb.stories.in_notebook.marks.background import BackgroundMarker
from zkp_nb.stories.in_notebook.marks.frames import frame_files, session_folder
from zkp_nb.util.modules import imported

TARGET: Final = "zkp_nb.marks"


class StandIn(Protocol):
    """Shows in a cell what the extension would show."""

    def receive(self, data: Mapping[str, Any], /) -> None:
        """Takes every message for the page, in any thread."""

    def close(self) -> None:
        """Ends it, since another takes its role."""


class _PageLink:
    def __init__(self) -> None:
        self.stand_ins: dict[str, StandIn] = {}
        self._comm: Any = None

    @cached_property
    def marker(self) -> BackgroundMarker:
        return BackgroundMarker(session_folder(), self.send)

    def open(self, command: str = "", on_refusal: Callable[[], None] | None = None) -> None:
        from comm import create_comm

        # An earlier comm stays open, since its refusal may be waiting behind the cells of Run All.
        # This one is opened last, because another thread can handle the page's answer.
        self._comm = comm = create_comm(target_name=TARGET, primary=False)
        comm.on_msg(lambda message: self._receive(message["content"]["data"]))
        comm.on_close(lambda _: self._on_close(comm, on_refusal))
        comm.open({"command": command})

    def send(self, data: dict[str, object]) -> None:
        if comm := self._comm:
            comm.send(data)
        for stand_in in list(self.stand_ins.values()):
            stand_in.receive(data)

    def _on_close(self, comm: object, on_refusal: Callable[[], None] | None) -> None:
        if self._comm is comm:
            self._comm = None
        if on_refusal:
            on_refusal()

    def _receive(self, request: Mapping[str, Any]) -> None:
        if request.get("dialog") == "cancel":
            self.marker.cancel()
        elif request.get("dialog") == "closed":
            self.marker.end_dialog()
        else:
            self.mark(request)

    def mark(self, request: Mapping[str, Any]) -> None:
        if not request:
            self.marker.stop_marks()
            return
        try:
            frames = {variable: str(path) for variable, path in frame_files().items()}
        except ZkpError as error:
            self.send({"id": request["id"], "error": str(error), "isFinal": True})
            return
        self.marker.submit({**request, "path": str(notebook_path(request["name"])), "frames": frames})


page: Final = _PageLink()


def notebook_path(name: str) -> Path:
    """The path of the kernel's notebook. A kernel starts in its folder, and a cell may have left it."""
    ipython = imported("IPython")
    assert ipython
    return Path(ipython.get_ipython().starting_dir, Path(name).name)

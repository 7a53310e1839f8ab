"""The kernel's end of the extension's marks and of its dialog for publishing.

on opening:     {"command": "on" | "off" | "publish" | ""}, which a magic asks of the page
page to kernel: {"id", "name", "content", "edited"} to mark the notebook, and {} to stop
kernel to page: the answers of `zkp_nb.methods.marks.serving`, and {"dialog": ...} from `dialog`

A page without the extension closes the comm at once. `stand_ins` then play its part in the kernel.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any, Final, Protocol

from zkp_nb.errors import ZkpError
from zkp_nb.notebook.marks.background import BackgroundMarker
from zkp_nb.notebook.marks.frames import frame_files, session_folder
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
        self._marker: BackgroundMarker | None = None

    def open(self, command: str = "", on_refusal: Callable[[], None] | None = None) -> None:
        from comm import create_comm

        # An earlier comm stays open, since its refusal may be waiting behind the cells of Run All.
        # This one is opened last, because another thread can handle the page's answer.
        self._comm = comm = create_comm(target_name=TARGET, primary=False)
        comm.on_msg(lambda message: self.mark(message["content"]["data"]))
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

    def mark(self, request: Mapping[str, Any]) -> None:
        if not request:
            if self._marker:
                self._marker.close()
            self._marker = None
            return
        try:
            frames = {variable: str(path) for variable, path in frame_files().items()}
        except ZkpError as error:
            self.send({"id": request["id"], "error": str(error), "isFinal": True})
            return
        self._marker = self._marker or BackgroundMarker(session_folder(), self.send)
        self._marker.submit({**request, "path": str(notebook_path(request["name"])), "frames": frames})


page: Final = _PageLink()


def notebook_path(name: str) -> Path:
    """The path of the kernel's notebook. A kernel starts in its folder, and a cell may have left it."""
    ipython = imported("IPython")
    assert ipython
    return Path(ipython.get_ipython().starting_dir, Path(name).name)

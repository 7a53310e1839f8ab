"""The kernel's end of the extension's marks and of its dialog for publishing.

on opening:     {"command": "on" | "off" | "publish" | ""}, which a magic asks of the page
page to kernel: {"id", "name", "content", "edited"} to mark the notebook, and {} to stop
kernel to page: the answers of `zkp_nb.methods.marks.serving`, and {"dialog": ...} from `dialog`
"""

from __future__ import annotations

from pathlib import Path
from typing import Any, Final

from zkp_nb.errors import ZkpError
from zkp_nb.notebook.marks.background import BackgroundMarker
from zkp_nb.notebook.marks.frames import frame_files, session_folder
from zkp_nb.util.modules import imported

TARGET: Final = "zkp_nb.marks"


class _PageLink:
    def __init__(self) -> None:
        self._comm: Any = None
        self._marker: BackgroundMarker | None = None

    def open(self, command: str = "") -> None:
        from comm import create_comm

        if self._comm is not None:
            self._comm.close()
        self._comm = create_comm(target_name=TARGET, data={"command": command})
        self._comm.on_msg(self._on_message)

    def send(self, data: dict[str, object]) -> None:
        self._comm.send(data)

    def _on_message(self, message: dict[str, Any]) -> None:
        request = message["content"]["data"]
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

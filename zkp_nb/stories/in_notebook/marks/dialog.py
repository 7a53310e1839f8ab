"""The kernel's part of the dialog for publishing. The process of the marks does the work, so the kernel stays free."""

from __future__ import annotations

import json
from functools import cache
from typing import TYPE_CHECKING, Any

from zkp_nb.errors import ZkpError
from zkp_nb.notebook import session
from zkp_nb.proving.project import project_folder
from zkp_nb.stories.in_notebook.marks.comm import notebook_path, page
from zkp_nb.stories.in_notebook.marks.frames import frame_files, save_variables
from zkp_nb.util.connection import Connection

if TYPE_CHECKING:
    from zkp_nb.stories.publication.dialog import Dialog

_is_in_kernel = False
"""Where the last review was made. The other actions follow it."""


def answer(action: str, options: str) -> None:
    """Starts one of the dialog's actions with options in JSON. Its progress and its outcome are sent to the page."""
    global _is_in_kernel
    arguments = json.loads(options)
    try:
        connection = session.open_connection()
        if action == "review":
            arguments["notebook"] = str(notebook_path(arguments.pop("name")))
            arguments["frames"] = {variable: str(path) for variable, path in frame_files().items()}
            _is_in_kernel = bool(connection.dask_client or connection.custom_prover)
    except ZkpError as error:
        _send({"error": str(error)})
        return
    if _is_in_kernel:
        _act_in_kernel(action, arguments, connection)
        return
    server = {name: getattr(connection, name) for name in ("server", "token", "prover", "fallbacks")}
    project = str(project_folder().absolute())
    page.marker.act({"action": action, "arguments": arguments, "connection": server, "project": project})


def _act_in_kernel(action: str, arguments: dict[str, Any], connection: Connection) -> None:
    """A prover that the session has made cannot be sent to another process. The page interrupts it like a cell."""
    from zkp_nb.stories.publication.dialog import Session  # It imports the compiler.

    _send({"blocksKernel": True})
    with session.lock:  # The compiler changes the working directory, which tracking relies on.
        _dialog().act(action, arguments, Session(connection, project_folder(), save_variables, _send))


@cache
def _dialog() -> Dialog:
    from zkp_nb.stories.publication.dialog import Dialog

    return Dialog()


def _send(update: dict[str, object]) -> None:
    page.send({"dialog": update})

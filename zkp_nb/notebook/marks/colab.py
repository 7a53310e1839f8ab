"""Google Colab, whose kernel has no file of the notebook, and whose files the user cannot open in a browser."""

from __future__ import annotations

import json
from importlib import import_module
from pathlib import Path, PurePosixPath
from typing import Any, Final

from zkp_nb.errors import ZkpError

_PATIENCE_SECONDS: Final = 60


def is_colab(shell: Any) -> bool:
    """Whether the shell is that of a Colab kernel."""
    return type(shell).__module__.startswith("google.colab.")


def open_notebook() -> tuple[str, bytes]:
    """Asks the page for its notebook, and returns a file name and the JSON."""
    messages = import_module("google.colab._message")
    try:
        notebook = messages.blocking_request("get_ipynb", timeout_sec=_PATIENCE_SECONDS)["ipynb"]
    except (messages.MessageError, KeyError, TypeError):  # Without an answer in time, it returns None.
        raise ZkpError(
            "Colab did not hand over this notebook.",
            todo="Keep its tab open, and try again. Or download it, upload that file, and add --notebook FILE.ipynb.",
        ) from None
    title = notebook.get("metadata", {}).get("colab", {}).get("name", "")
    stem = PurePosixPath(title).name.removesuffix(".ipynb") or "notebook"
    return f"{stem}.ipynb", json.dumps(notebook).encode()


def download(path: Path) -> None:
    """Has the browser save a file."""
    import_module("google.colab.files").download(str(path))

"""Google Colab, whose kernel has no file of the notebook, and whose files the user cannot open in a browser."""

from __future__ import annotations

import json
from contextlib import suppress
from importlib import import_module
from pathlib import Path, PurePosixPath
from typing import Any, Final
from urllib.parse import unquote

import httpx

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
    except messages.MessageError, KeyError, TypeError:  # Without an answer in time, it returns None.
        raise ZkpError(
            "Colab did not hand over this notebook.",
            todo="Keep its tab open, and try again. Or download it, upload that file, and add --notebook FILE.ipynb.",
        ) from None
    # Only an older notebook has a title in its metadata, and renaming it does not change that.
    title = _session_title() or notebook.get("metadata", {}).get("colab", {}).get("name", "")
    stem = PurePosixPath(title).name.removesuffix(".ipynb") or "notebook"
    return f"{stem}.ipynb", json.dumps(notebook).encode()


def _session_title() -> str:
    """Returns the name under which Colab's Jupyter server lists this kernel's notebook, or "" if it does not say."""
    with suppress(ImportError, OSError, RuntimeError, ValueError, LookupError, TypeError, httpx.HTTPError):
        connection_file = import_module("ipykernel").get_connection_file()
        for server in import_module("jupyter_server.serverapp").list_running_servers():
            headers = {"Authorization": f"token {server['token']}"} if server.get("token") else {}
            reply = httpx.get(f"{server['url']}api/sessions", headers=headers, timeout=5, trust_env=False)
            for session in reply.raise_for_status().json():
                if session["kernel"]["id"] in connection_file:
                    return unquote(session["name"])
    return ""


def download(path: Path) -> None:
    """Has the browser save a file."""
    import_module("google.colab.files").download(str(path))

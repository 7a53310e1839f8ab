"""What a kernel can tell about the program that shows its notebook."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Any

from zkp_nb.errors import ZkpError


def has_extension(shell: Any) -> bool:
    """Whether the running cell comes from JupyterLab or Notebook, with the extension installed.

    A page cannot be asked, because its answer would wait for the end of the cell.
    """
    request = getattr(shell, "parent_header", None) or {}
    if "deletedCells" not in request.get("metadata", {}):  # Only these two send it.
        return False
    from jupyter_core.paths import jupyter_path

    return any(map(os.path.isdir, jupyter_path("labextensions", "zkp-nb")))


def saved_notebook(shell: Any, given: str | None) -> Path:
    """The file that the user names, or else the one that VS Code or Jupyter has opened."""
    if given:
        return Path(given).expanduser()
    for name in (shell.user_ns.get("__vsc_ipynb_file__"), os.environ.get("JPY_SESSION_NAME")):
        for path in (Path(name), Path(shell.starting_dir, Path(name).name)) if name else ():
            if path.suffix == ".ipynb" and path.is_file():
                return path
    raise ZkpError("The file of this notebook is not known.", todo="Save it, and add --notebook FILE.ipynb.")

"""What a kernel can tell about the program that shows its notebook."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Any

from zkp_nb.errors import ZkpError
from zkp_nb.util.modules import imported


def may_have_extension(shell: Any) -> bool:
    """Whether the running cell comes from JupyterLab or Notebook.

    Only the page knows whether it has the extension, since the server may have other packages than the kernel. Its
    answer waits for the end of the cell.
    """
    request = getattr(shell, "parent_header", None) or {}
    is_jupyter = "deletedCells" in request.get("metadata", {})  # Only these two send it.
    return is_jupyter and imported("comm") is not None


def find_notebook(shell: Any, given: str | None) -> Path:
    """The file that the user names, or else the notebook that VS Code or Jupyter has opened."""
    if given:
        return Path(given).expanduser()
    for known in (shell.user_ns.get("__vsc_ipynb_file__"), os.environ.get("JPY_SESSION_NAME")):
        for path in (Path(known), Path(shell.starting_dir, Path(known).name)) if known else ():
            if path.suffix == ".ipynb" and path.is_file():
                return path
    raise ZkpError("The file of this notebook is not known.", todo="Save it, and add --notebook FILE.ipynb.")

"""Finds and creates the folder of a project."""

from __future__ import annotations

import os
from contextlib import suppress
from pathlib import Path
from typing import Final

from zkp_nb.errors import VaultError
from zkp_nb.proving.vault.vault import FILE_NAME
from zkp_nb.storage.sqlite import make_private_folder

LEDGER_FILE: Final = "ledger.sqlite"


_kept: dict[str, Path] = {}
"""For a relative name of the project's folder, what it meant when a notebook first used it."""


def project_folder(folder: str | Path | None = None) -> Path:
    """The folder itself, else `$ZKP_NB_PROJECT`, else `.zkp` of the working directory; but see `keep_folder`."""
    return Path(folder or _kept.get(_usual_name()) or _usual_name()).absolute()


def keep_folder() -> Path:
    """Returns the project's folder, and lets it stay the same when the working directory changes."""
    return _kept.setdefault(_usual_name(), project_folder())


def release_folder() -> None:
    """Undoes `keep_folder`."""
    _kept.clear()


def _usual_name() -> str:
    return os.environ.get("ZKP_NB_PROJECT") or ".zkp"


def is_project(folder: Path) -> bool:
    """Whether a project exists in the folder; nothing is created."""
    return (folder / FILE_NAME).exists()


def create_folder(folder: Path) -> None:
    """Creates the folder of a new project. It must be empty, or git might commit the private key with other files."""
    with suppress(OSError):  # the vault's own error says more
        others = folder.exists() and any(path.name != ".gitignore" for path in folder.iterdir())
        if others and not is_project(folder):  # another process may have created it just now
            raise VaultError(
                f"A project cannot be created in {folder}, which holds other files.",
                why="Its folder holds private keys, and is for it alone.",
                todo=f"Name a new folder, such as {folder / '.zkp'}.",
            )
        make_private_folder(folder)

"""Keeps secret files out of a git repository that they lie in, now or later."""

from __future__ import annotations

import os
import re
import subprocess
from contextlib import suppress
from pathlib import Path
from typing import Final

from zkp_nb.util.files import data_folder

_PATIENCE_SECONDS: Final = 10


def keep_from_git(path: Path) -> None:
    """Lists a secret file in the `.gitignore` beside it. Call it before the file is written.

    It does so outside a repository too, since one may be created later. A delivery gets none, as its reader checks
    every file in it. A failure is ignored, since the file itself matters more.
    """
    folder = Path(os.path.abspath(path.parent))
    with suppress(OSError):
        if folder == Path(os.path.abspath(data_folder())) and not folder.exists():
            _add_rule(folder, "*")
        elif not (_is_delivery(folder) or _is_ignored(folder, path.name)):
            _add_rule(folder, "/" + re.sub(r"[\\*?\[ ]", r"\\\g<0>", path.name))


def keep_kind_from_git(folder: Path, suffix: str) -> None:
    """As `keep_from_git`, for all files in a folder with a suffix. One rule serves, and it holds no file's name."""
    folder = Path(os.path.abspath(folder))
    with suppress(OSError):
        if _is_in_repository(folder) and not _is_ignored(folder, f"any{suffix}"):
            _add_rule(folder, f"*{suffix}")


def would_commit(path: Path) -> bool:
    """Returns whether git tracks a file, or `git add .` would add it. One file of a folder or a pattern suffices."""
    path = Path(os.path.realpath(path))  # Of a link, git stores only the name of its target.
    folder = next(parent for parent in (path, *path.parents) if parent.is_dir())
    pathspec = f":({'literal' if path.exists() else 'glob'}){path.relative_to(folder).as_posix()}"
    return bool(_ask_git(folder, "ls-files", "--cached", "--others", "--exclude-standard", "--", pathspec))


def _is_delivery(folder: Path) -> bool:
    """Whether a folder has only what `zkp.deliver` writes. An author's working folder may have a trail too."""
    if not (folder / "trail.html").exists():
        return False
    return all(path.suffix in (".html", ".parquet", ".opening", ".bases") for path in folder.iterdir())


def _is_in_repository(folder: Path) -> bool:
    return any(os.path.lexists(parent / ".git") for parent in (folder, *folder.parents))


def _is_ignored(folder: Path, name: str) -> bool:
    return bool(_ask_git(folder, "check-ignore", "--no-index", "--", f"./{name}"))


def _add_rule(folder: Path, rule: str) -> None:
    folder.mkdir(parents=True, exist_ok=True)
    file = folder / ".gitignore"
    rules = file.read_bytes() if file.exists() else b""
    line = os.fsencode(rule)
    if {line, b"*"}.isdisjoint(rules.splitlines()):
        is_last_line_open = rules and not rules.endswith(b"\n")
        with file.open("ab") as output:
            output.write((b"\n" if is_last_line_open else b"") + line + b"\n")


def _ask_git(folder: Path, *arguments: str) -> bytes:
    """Returns what git prints, which is nothing outside a repository or without git."""
    if not _is_in_repository(folder):
        return b""
    # A repository's configuration may name any program as its monitor.
    command = ["git", "-c", "core.fsmonitor=false", *arguments]
    try:
        done = subprocess.run(
            command,
            cwd=folder,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            timeout=_PATIENCE_SECONDS,
            check=False,
        )
    except OSError, subprocess.TimeoutExpired:
        return b""
    return done.stdout

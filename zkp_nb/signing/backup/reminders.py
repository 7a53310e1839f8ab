"""What an author must keep: a backup, and the files that no backup holds."""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator
from contextlib import suppress
from pathlib import Path
from typing import Final

from zkp_nb.proving.project import project_folder
from zkp_nb.proving.project.publications import read_publications
from zkp_nb.proving.project.signatures import read_signatures
from zkp_nb.util.commands import shell_command
from zkp_nb.util.files import path_from

_MARKER: Final = "backed-up"


def backup_advice(project: Path) -> str:
    """Returns the sentence that tells an author to back a project up; "" once it has a backup."""
    if (project / _MARKER).exists():
        return ""
    options = () if project.absolute() == project_folder() else ("--project", path_from(Path.cwd(), project))
    command = shell_command("zkp", "key", "backup", "backup.age", *options)
    return f"Corrections, withdrawals and answers need your key and your project, so back them up: {command}"


def note_backup(project: Path) -> None:
    """Ends the advice for a project."""
    with suppress(OSError):  # A project that cannot be written can still be backed up.
        (project / _MARKER).touch(0o600)


def data_files(project: Path) -> tuple[Path, ...]:
    """Returns the files, folders and patterns outside a project from which its published or signed tables were read."""
    names = [source.file for record in read_publications(project) for source in record.sources.values()]
    names += (signature.file for signature in read_signatures(project))
    paths = dict.fromkeys(Path(os.path.abspath(project / name)) for name in names)
    return tuple(path for path in paths if not path.is_relative_to(os.path.abspath(project)))


def file_lines(paths: Iterable[Path]) -> Iterator[str]:
    """Yields a line of a list for each file, with its path from the working directory if it lies below that."""
    for path in paths:
        yield f"  - {path.relative_to(Path.cwd()) if path.is_relative_to(Path.cwd()) else path}"

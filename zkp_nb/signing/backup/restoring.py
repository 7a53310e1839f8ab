"""Restores a backup. It only adds files, each atomically, so the same call finishes what an interrupted one began."""

from __future__ import annotations

import os
from collections.abc import Iterator, Mapping
from contextlib import nullcontext
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Final

from zkp_nb.ledger.keys import read_signer
from zkp_nb.proving.project import is_project, project_folder
from zkp_nb.proving.project.places import is_found
from zkp_nb.signing.backup.archive import BackupError, given_passphrase, read_archive
from zkp_nb.signing.backup.conflicts import check_project, check_signing_key, is_present, warnings_after
from zkp_nb.signing.backup.members import ENCRYPTION_KEY, SIGNING_KEY, VAULT, place_of
from zkp_nb.signing.backup.reminders import data_files, file_lines, note_backup
from zkp_nb.signing.encryption import identity_path, read_identities
from zkp_nb.storage.sqlite import make_private_folder
from zkp_nb.util.encoding import decode_text
from zkp_nb.util.files import write_private
from zkp_nb.util.git import keep_from_git
from zkp_nb.util.locks import file_lock
from zkp_nb.util.scratch import confidential_folder
from zkp_nb.util.text import printable

_CHUNK_BYTES: Final = 1024 * 1024


@dataclass(frozen=True, repr=False)
class RestoredBackup:
    """The outcome of `restore_backup`.

    Attributes:
        project: the folder of the project; None if the backup has none.
        key: the public half of its signing key, or "".
        written: the files that this machine lacked.
        missing_files: the data files that editions and answers need, and that are not in their places.
        notes: what was left as it was, and what will not work.
    """

    project: Path | None
    key: str
    written: tuple[Path, ...]
    missing_files: tuple[Path, ...]
    notes: tuple[str, ...]

    def __repr__(self) -> str:
        return "\n".join(map(printable, self.lines()))

    def lines(self) -> Iterator[str]:
        """Yields what was restored, and what is still needed."""
        if not self.written:
            yield "Nothing was changed, since this machine has every file of the backup."
        elif self.project:
            yield f"Restored your keys and the project {self.project}."
        else:
            yield "Restored your keys. The backup has no project."
        if self.key:
            yield f"You sign as {self.key}"
        yield from self.notes
        if self.missing_files:
            yield "For editions and answers, put your notebooks and these data files back:"
            yield from file_lines(self.missing_files)


def restore_backup(
    path: str | os.PathLike[str],
    *,
    passphrase: str | None = None,
    identity: str | os.PathLike[str] | None = None,
    project: str | os.PathLike[str] | None = None,
) -> RestoredBackup:
    """Brings back the keys and the project of `write_backup`, on any machine and under any path.

    It adds only what is missing, and never replaces a key or newer work. After an interruption, call it again.

    Args:
        passphrase: by default `$ZKP_NB_PASSPHRASE`. Nobody is asked for one.
        identity: for a backup that was made `to` a key, the file with its private half; by default your own.
        project: the folder for the project; by default `.zkp` in the working directory.

    Raises:
        ZkpError: the backup cannot be opened, or this machine has another signing key, or another project in that
            folder. Nothing is written then.

    Examples:
        >>> backup = zkp.write_backup("desk.age", passphrase="four made up words")
        >>> zkp.restore_backup(backup, passphrase="four made up words", project="restored").key
        'author@example.org+...'
    """
    folder = project_folder(Path(project) if project else None)
    try:
        with confidential_folder() as scratch:
            key_file = Path(identity) if identity else identity_path()
            files = read_archive(Path(path), given_passphrase(passphrase), key_file, scratch)
            return _restore(files, folder)
    except OSError as error:
        raise BackupError(
            f"The restore of {path} is not finished.",
            why=f"{error.strerror}: {error.filename}." if error.filename else f"{error.strerror}.",
            todo="Check that file and the room on the disk, and restore again. Nothing was replaced.",
        ) from None


def _restore(files: Mapping[str, Path], project: Path) -> RestoredBackup:
    check_signing_key(files)
    check_project(files, project)
    lacking_identities = _lacking_identities(files)
    has_project = VAULT in files
    notes = []
    if has_project and is_project(project):
        notes.append("The project was there already and may be newer, so each of its files stays as it was.")

    written = []
    if lacking_identities:
        _add_identities(lacking_identities)
        written.append(identity_path())
        notes.append(f"The backup's encryption key was added to yours, in {identity_path()}.")
    if has_project:
        make_private_folder(project)
    for member, file in files.items():
        if _add_member(member, file, project):
            written.append(place_of(member, project))
    if has_project:
        note_backup(project)

    notes += warnings_after(files, project)
    key = str(read_signer(files[SIGNING_KEY]).key) if SIGNING_KEY in files else ""
    missing = tuple(file for file in data_files(project) if not is_found(file))
    return RestoredBackup(project if has_project else None, key, tuple(written), missing, tuple(notes))


def _add_member(member: str, file: Path, project: Path) -> bool:
    """Writes a member unless this machine has it, and returns whether it did."""
    place = place_of(member, project)
    is_key = member in (SIGNING_KEY, ENCRYPTION_KEY)
    if is_key:
        keep_from_git(place)
    with file_lock(place) if is_key else nullcontext():  # Another process may be creating a key.
        if is_present(member, project):
            return False
        with file.open("rb") as source:
            write_private(place, iter(partial(source.read, _CHUNK_BYTES), b""))
    return True


def _lacking_identities(files: Mapping[str, Path]) -> list[str]:
    """Returns the backup's private encryption keys that the user's own file lacks, if they have one."""
    if ENCRYPTION_KEY not in files or not os.path.lexists(identity_path()):
        return []
    own = {str(identity) for identity in read_identities(identity_path())}
    return [str(identity) for identity in read_identities(files[ENCRYPTION_KEY]) if str(identity) not in own]


def _add_identities(identities: list[str]) -> None:
    """Appends keys to the user's file. Its first key stays the one that they give out, and all of them decrypt."""
    path = identity_path().resolve()
    with file_lock(path):
        lines = [*decode_text(path.read_bytes()).splitlines(), *identities]
        write_private(path, "\n".join(lines) + "\n")

"""Writes a backup of the user's keys and project."""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

from pyrage import x25519

from zkp_nb.formats.bundles import is_encrypted
from zkp_nb.ledger.keys import own_signer
from zkp_nb.proving.project import is_project, project_folder
from zkp_nb.signing.backup.archive import PASSPHRASE_VARIABLE, BackupError, given_passphrase, write_archive
from zkp_nb.signing.backup.members import ENCRYPTION_KEY, SIGNING_KEY, own_files
from zkp_nb.signing.backup.reminders import data_files, file_lines, note_backup
from zkp_nb.signing.encryption import identity_path, parse_recipients, read_identities
from zkp_nb.util.commands import shell_command
from zkp_nb.util.scratch import confidential_folder
from zkp_nb.util.text import printable


@dataclass(frozen=True, repr=False)
class Backup:
    """The outcome of `write_backup`. It can be passed wherever its path can.

    Attributes:
        project: the folder that it holds; None if there was no project.
        key: the public half of its signing key, or "".
        data_files: the files, folders and patterns that it does not hold, and that editions and answers need.
    """

    path: Path
    project: Path | None
    key: str
    data_files: tuple[Path, ...]

    def __fspath__(self) -> str:
        return str(self.path)

    def __repr__(self) -> str:
        return "\n".join(map(printable, self.lines()))

    def lines(self) -> Iterator[str]:
        """Yields what it holds, and what to keep beside it."""
        if self.project:
            yield f"Wrote {self.path}, with your keys and the project {self.project}."
        else:
            yield f"Wrote {self.path}, with your keys. There is no project here; if you have one, add --project."
        if not self.key:
            yield "It has no signing key, since this account has none."
        if self.data_files:
            yield "It does not hold your notebooks or these data files, so keep them beside it, unchanged:"
            yield from file_lines(self.data_files)
        command = shell_command("zkp", "key", "restore", self.path.name)
        yield f"Keep it away from this machine. To restore it, run: {command}"


def write_backup(
    path: str | os.PathLike[str],
    *,
    passphrase: str | None = None,
    to: str | Sequence[str] = (),
    project: str | os.PathLike[str] | None = None,
    replace: bool = False,
) -> Backup:
    """Writes your keys and your project into one encrypted file, and returns it with the data files that it lacks.

    Whoever can open the file can publish and sign as you, and read the prepared rows in your project.

    Args:
        passphrase: by default `$ZKP_NB_PASSPHRASE`. Nobody is asked for one.
        to: a colleague's `encryption_key`, or several keys, in place of a passphrase.
        project: the folder of your project; by default `.zkp` in the working directory, if that is one.
        replace: replace an earlier backup of that name.

    Raises:
        ZkpError: there is nothing to back up, no passphrase or key is given, or a file cannot be read or written.

    Examples:
        >>> backup = zkp.write_backup("desk.age", passphrase="four made up words")
        >>> [file.name for file in backup.data_files]
        ['staff.csv']
    """
    target = Path(path)
    folder = project_folder(Path(project) if project else None)
    check_target(target, folder, replace=replace)
    secret = _choose_secret(passphrase, to)
    if project and not is_project(folder):
        raise BackupError(
            f"There is no project in {folder}.", todo="Name its folder, which is usually `.zkp`."
        )
    included = folder if is_project(folder) else None
    signer = own_signer()  # A damaged key must not replace a good copy of it.
    try:
        files = own_files(included)
        if not (included or SIGNING_KEY in files or ENCRYPTION_KEY in files):
            raise BackupError(
                f"There is nothing to back up: you have no key, and there is no project in {folder}.",
                todo="To bring them back from a backup, run `zkp key restore FILE`.",
            )
        with confidential_folder() as scratch:
            write_archive(target, files, secret, scratch)
    except OSError as error:
        raise BackupError(
            f"The backup {target} was not written.",
            why=f"{error.strerror}: {error.filename}." if error.filename else f"{error.strerror}.",
            todo="Check that file, and that the backup's folder and the temporary folder have room.",
        ) from None
    if included:
        note_backup(included)
    return Backup(target, included, str(signer.key) if signer else "", data_files(folder))


def check_target(target: Path, project: Path, *, replace: bool) -> None:
    """Raises `BackupError` unless a backup may be written there."""
    if not target.parent.is_dir() or target.resolve().is_relative_to(project.resolve()):
        raise BackupError(
            f"{target} cannot be written.", todo="Name a file in a folder that exists, outside the project."
        )
    if target.exists() and not is_encrypted(target):
        raise BackupError(f"{target} exists, and is no backup.", todo="Choose another name.")
    if target.exists() and not replace:  # It may be the only copy of a key that this machine lacks.
        raise BackupError(
            f"{target} exists already.",
            todo="Choose another name, or add --replace (replace=True in Python).",
        )


def _choose_secret(passphrase: str | None, to: str | Sequence[str]) -> str | list[x25519.Recipient]:
    recipients = parse_recipients(to, "colleague")
    if recipients and passphrase:
        raise BackupError("A backup has a passphrase or recipients, but not both.", todo="Leave one out.")
    if recipients:
        identities = read_identities(identity_path()) if identity_path().exists() else []
        own_keys = {str(identity.to_public()) for identity in identities}
        if own_keys.issuperset(map(str, recipients)):
            raise BackupError(
                "That is your own key, which would be lost with this machine.",
                todo="Give a colleague's key, or use a passphrase.",
            )
        return recipients
    if secret := given_passphrase(passphrase):
        return secret
    raise BackupError(
        "A backup needs a passphrase or a colleague's key.",
        todo=f"Set {PASSPHRASE_VARIABLE} or add --to KEY (passphrase= or to= in Python).",
    )

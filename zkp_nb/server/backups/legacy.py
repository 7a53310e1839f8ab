"""Backups of release 0.1.0: `base/TIME/` from pg_basebackup and `wal/`, in a folder or a bucket."""

from __future__ import annotations

import re
import tempfile
from collections.abc import Mapping
from contextlib import suppress
from datetime import datetime, timedelta
from pathlib import Path

from zkp_nb.server.backups.archive import WAL_NAME, Backup, parse_lsn, quote
from zkp_nb.server.backups.config import Location
from zkp_nb.server.backups.programs import ProgramFailed, Rclone, find, run


class LegacyArchive:
    """An `Archive` that is only read."""

    def __init__(self, location: Location) -> None:
        self._rclone = Rclone(location)

    @property
    def variables(self) -> Mapping[str, str]:
        """The configuration of rclone."""
        return self._rclone.variables

    def backups(self) -> list[Backup]:
        """All complete backups, oldest first. The manifest was uploaded last, and the time is rounded down."""
        found = (re.fullmatch(r"([-\dT:]+Z)/backup_manifest", each) for each in self._rclone.files("base"))
        return [self._describe(match[1]) for match in found if match]

    def _describe(self, label: str) -> Backup:
        finished = datetime.fromisoformat(label) + timedelta(seconds=1)
        with suppress(ProgramFailed):  # `fetch` reports a damaged manifest
            manifest = self._rclone.run("cat", f"{self._rclone.root}/base/{label}/backup_manifest")
            if end := re.search(r'"Timeline": (\d+),.*"End-LSN": "([0-9A-F]+/[0-9A-F]+)"', manifest):
                return Backup(label, "full", finished, int(end[1]), end_lsn=parse_lsn(end[2]))
        return Backup(label, "full", finished)

    def fetch(self, backup: Backup, folder: Path) -> None:
        """Put the backup's files into an empty folder, and verify their checksums."""
        with tempfile.TemporaryDirectory(dir=folder.parent) as packed:
            self._rclone.run("copy", f"{self._rclone.root}/base/{backup.label}", packed)
            run(find("tar"), "-xzf", f"{packed}/base.tar.gz", "-C", folder)
            run(find("tar"), "-xzf", f"{packed}/pg_wal.tar.gz", "-C", folder / "pg_wal")
            version = (folder / "PG_VERSION").read_text().strip()
            run(find("pg_verifybackup", version), "--quiet", "-m", f"{packed}/backup_manifest", folder)

    def restore_command(self) -> str:
        """A shell command that copies the WAL file %f to %p. It exits with 1 only if there is no such file."""
        source = quote(f"{self._rclone.root}/wal")
        copy = (
            f'{quote(find("rclone"))} copyto --quiet --ignore-times --error-on-no-transfer {source}/%f "%p"'
        )
        # rclone's 3 and 4 mean "not found", and 9 "nothing was copied".
        return f"{copy}; case $? in 0) ;; 3|4|9) exit 1;; *) exit 2;; esac"

    def wal_files(self) -> set[str]:
        """The names of all WAL segments and timeline histories."""
        return set(filter(WAL_NAME.fullmatch, self._rclone.files("wal")))

    def read_history(self, name: str) -> str:
        """The text of a timeline's history file."""
        return self._rclone.run("cat", f"{self._rclone.root}/wal/{name}")

    def segment_bytes(self) -> int:
        """PostgreSQL's default, which that release used."""
        return 16 * 2**20

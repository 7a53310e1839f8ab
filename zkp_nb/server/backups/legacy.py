"""Backups of release 0.1.0: `base/TIME/` from pg_basebackup and `wal/`, in a folder or a bucket."""

from __future__ import annotations

import re
import tempfile
from collections.abc import Mapping
from datetime import datetime, timedelta
from pathlib import Path

from zkp_nb.server.backups.archive import Backup, quote
from zkp_nb.server.backups.config import Location
from zkp_nb.server.backups.programs import Rclone, find, run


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
        return [
            Backup(each[1], "full", datetime.fromisoformat(each[1]) + timedelta(seconds=1))
            for each in found
            if each
        ]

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

    def newest_segment(self, timeline: int | None) -> str:
        """The name of the last WAL segment of a timeline, or of the newest; "" where there is none."""
        name = re.compile("[0-9A-F]{24}" if timeline is None else f"{timeline:08X}[0-9A-F]{{16}}")
        return max(filter(name.fullmatch, self._rclone.files("wal")), default="")

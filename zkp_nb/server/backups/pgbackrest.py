"""pgBackRest: its configuration, and its repositories as archives."""

from __future__ import annotations

import json
import os
import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import Any, Final
from urllib.parse import urlsplit

from zkp_nb.server.backups.archive import Backup, quote
from zkp_nb.server.backups.config import BackupError, Bucket, Location
from zkp_nb.server.backups.programs import find, run

STANZA: Final = "ledger"

# Status codes of `pgbackrest info`.
_OK: Final = 0
_NO_STANZA: Final = 1
_NO_BACKUP: Final = 2


def archive_parameters(config: Path) -> dict[str, str | int]:
    """PostgreSQL's parameters for continuous archiving with the configuration file `config`."""
    return {
        "archive_mode": "on",
        "archive_timeout": 60,
        "archive_command": f"pgbackrest --config={quote(config)} --stanza={STANZA} archive-push %p",
    }


@dataclass(frozen=True)
class Server:
    """The PostgreSQL server on this machine."""

    data: Path
    socket_folder: Path
    port: int = 5432
    database: str = "zkp_ledger"


def configure(
    config: Path, locations: Sequence[tuple[Location, int]], server: Server | None = None
) -> list[Repository]:
    """Write pgBackRest's configuration, readable by its owner alone.

    Args:
        config: the file. Locks go beside it.
        locations: where backups are kept, and for how many days.
        server: what is backed up.
    """
    options: dict[str, object] = {
        "lock-path": config.parent / "pgbackrest-locks",
        "spool-path": config.parent / "pgbackrest-spool",
        "log-level-file": "off",
        "log-level-console": "off",
        "log-level-stderr": "warn",
        "log-timestamp": "n",
        "compress-type": "zst",
        "start-fast": "y",
    }
    for number, (location, days) in enumerate(locations, 1):
        kept = {"bundle": "y", "retention-full-type": "time", "retention-full": days}
        options |= {f"repo{number}-{key}": value for key, value in (_storage(location) | kept).items()}
    stanza: dict[str, object] = {}
    if server is not None:
        stanza = {
            "pg1-path": server.data,
            "pg1-socket-path": server.socket_folder,
            "pg1-port": server.port,
            "pg1-user": "postgres",
        }
    lines = []
    for section, its in (("global", options), (STANZA, stanza)):
        lines += [f"[{section}]", *(f"{key}={value}" for key, value in its.items())]
    if broken := [line.partition("=")[0] for line in lines if not line.isprintable()]:
        raise BackupError(f"The value for pgBackRest's {broken[0]} has a line break or control character.")
    partial = config.with_name(f"{config.name}.new")
    partial.unlink(missing_ok=True)
    with open(os.open(partial, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600), "w", encoding="utf-8") as file:
        file.write("\n".join(lines) + "\n")
    partial.replace(config)
    return [Repository(config, number, location) for number, (location, _) in enumerate(locations, 1)]


def _storage(location: Location) -> dict[str, object]:
    if not isinstance(location, Bucket):
        return {"path": location / "pgbackrest"}
    address = urlsplit(location.endpoint)
    if address.scheme != "https":
        raise BackupError(
            "pgBackRest reaches S3 only over TLS.",
            todo="Use an https:// endpoint, and [backup] s3_authority if its certificate is your own.",
        )
    options: dict[str, object] = {
        "type": "s3",
        "path": "/" + f"{location.prefix}/pgbackrest".lstrip("/"),
        "s3-bucket": location.name,
        "s3-endpoint": address.hostname,
        "s3-region": location.region,
        "s3-uri-style": "path",
        "s3-key-type": "shared",
        "s3-key": location.access_key,
        "s3-key-secret": location.secret_key,
        "storage-port": address.port or 443,
    }
    return options if location.authority is None else options | {"storage-ca-file": location.authority}


@dataclass(frozen=True)
class Repository:
    """One repository of a configuration file; an `Archive`."""

    config: Path
    number: int
    location: Location

    @property
    def variables(self) -> Mapping[str, str]:
        """None: all is in the file."""
        return {}

    def create(self) -> None:
        """Prepare all repositories of the file for the server. Does nothing where that was done."""
        run(*self._words(), "stanza-create")

    def take(self, kind: str) -> Backup:
        """Make a "full" or "incr" backup, then delete what the retention period no longer needs."""
        self._run("backup", f"--type={kind}")
        return self.backups()[-1]

    def check_owner(self, system: int) -> None:
        """Raise a `BackupError` if it holds backups of a database with another system identifier."""
        if any(each["system-id"] != system % 2**64 for each in self._info()["db"][-1:]):
            raise BackupError(
                f"{self.location} holds the backups of another database.",
                todo="Restore that one with scripts/disaster-recovery.sh, or name another folder or bucket.",
            )

    def exists(self) -> bool:
        """Whether a server has ever archived to it."""
        return bool(self._info()["status"]["code"] != _NO_STANZA)

    def backups(self) -> list[Backup]:
        """All complete backups, oldest first."""
        return [
            Backup(
                each["label"],
                each["type"],
                datetime.fromtimestamp(each["timestamp"]["stop"] + 1, UTC),  # it is rounded down
                int(each["archive"]["stop"][:8], 16),
            )
            for each in self._info()["backup"]
        ]

    def fetch(self, backup: Backup, folder: Path) -> None:
        """Put the backup's files into an empty folder, and verify their checksums."""
        self._run("restore", f"--set={backup.label}", f"--pg1-path={folder}", "--type=none")

    def restore_command(self) -> str:
        """A shell command that copies the WAL file %f to %p. It exits with 1 only if there is no such file."""
        words = " ".join(map(quote, self._words()))
        return f'{words} --repo={self.number} --pg1-path="$(pwd -P)" archive-get %f "%p"'

    def newest_segment(self, timeline: int | None) -> str:
        """The name of the last WAL segment of a timeline, or of the newest; "" where there is none."""
        archives = self._info()["archive"]
        if not archives or timeline is None:
            return (archives[-1]["max"] or "") if archives else ""
        files = self._run("repo-ls", "--recurse", f"archive/{STANZA}/{archives[-1]['id']}")
        return max(re.findall(rf"/({timeline:08X}[0-9A-F]{{16}})-", files), default="")

    def _info(self) -> dict[str, Any]:
        found: dict[str, Any] = json.loads(self._run("info", "--output=json"))[0]
        if found["status"]["code"] not in (_OK, _NO_STANZA, _NO_BACKUP):  # `info` itself exits with 0
            said = " ".join(found["repo"][0]["status"]["message"].split())[:500]
            raise BackupError(f"The backups in {self.location} cannot be read.", why=f"pgBackRest: {said}")
        return found

    def _run(self, *words: str) -> str:
        return run(*self._words(), f"--repo={self.number}", *words)

    def _words(self) -> list[str]:
        return [find("pgbackrest"), f"--config={self.config}", f"--stanza={STANZA}"]

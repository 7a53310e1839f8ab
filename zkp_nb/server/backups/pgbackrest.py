"""pgBackRest: its configuration, and its repositories as archives."""

from __future__ import annotations

import json
import re
import subprocess
import tempfile
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from typing import Any, Final
from urllib.parse import urlsplit

from zkp_nb.server.backups.archive import Backup, parse_lsn, quote, segment_start
from zkp_nb.server.backups.config import BackupError, Bucket, Location
from zkp_nb.server.backups.encryption import NotEncrypted, wrong_passphrase
from zkp_nb.server.backups.programs import environment, find, run
from zkp_nb.util.files import write_private

STANZA: Final = "ledger"

# Status codes of `pgbackrest info`.
_OK: Final = 0
_NO_STANZA: Final = 1
_NO_BACKUP: Final = 2

_EXIT_VERSION_NOT_SUPPORTED: Final = 46


class AnotherDatabase(BackupError):
    """A repository holds the backups of another database."""


class UnsupportedVersion(BackupError):
    """pgBackRest does not know this version of PostgreSQL."""


def check_version(data: Path) -> None:
    """Raise `UnsupportedVersion` unless pgBackRest knows the PostgreSQL of a data folder, which may be in use.

    pgBackRest itself is asked, because a table of versions would not cover future ones.
    """
    program = find("pgbackrest")
    with tempfile.TemporaryDirectory(prefix="zkp-") as scratch:
        config = Path(scratch, "pgbackrest.conf")
        configure(config, [(Path(scratch), 1)], Server(data, Path(scratch)))
        words = [program, f"--config={config}", f"--stanza={STANZA}", "--no-online", "stanza-create"]
        ended = subprocess.run(words, env=environment(), capture_output=True, check=False)
    if ended.returncode == _EXIT_VERSION_NOT_SUPPORTED:
        version = (data / "PG_VERSION").read_text().strip()
        raise UnsupportedVersion(
            f"{run(program, 'version').strip()} cannot back up PostgreSQL {version}.",
            todo="Install a newer pgBackRest, such as that of apt.postgresql.org. For a new cluster, you can instead"
            " take both from one distribution: `apt-get install postgresql pgbackrest`.",
        )


def archive_parameters(config: Path) -> dict[str, str | int]:
    """PostgreSQL's parameters for continuous archiving with the configuration file `config`.

    The script is that of `archiving`. pgBackRest makes no backup unless the command contains its name.
    """
    return {
        "archive_mode": "on",
        "archive_timeout": 60,
        "archive_command": f"sh {quote(f'{config}.archive')} pgbackrest %p",
    }


@dataclass(frozen=True)
class Server:
    """The PostgreSQL server on this machine."""

    data: Path
    socket_folder: Path
    port: int = 5432
    database: str = "zkp_ledger"


def configure(
    config: Path,
    locations: Sequence[tuple[Location, int]],
    server: Server | None = None,
    passphrase: str | None = None,
) -> None:
    """Write pgBackRest's configuration, readable by its owner alone.

    Args:
        config: the file. Locks go beside it.
        locations: where backups are kept, and for how many days.
        server: what is backed up.
        passphrase: with which the backups and the WAL are encrypted.
    """
    options: dict[str, object] = {
        "lock-path": f"{config}.locks",
        "spool-path": config.parent / "pgbackrest-spool",
        "log-level-file": "off",
        "log-level-console": "off",
        "log-level-stderr": "warn",
        "log-timestamp": "n",
        "compress-type": "zst",
        "start-fast": "y",
        "job-retry-interval": 1,  # else each damaged file costs half a minute
    }
    cipher = {} if passphrase is None else {"cipher-type": "aes-256-cbc", "cipher-pass": passphrase}
    for number, (location, days) in enumerate(locations, 1):
        kept = {"bundle": "y", "retention-full-type": "time", "retention-full": days} | cipher
        if isinstance(location, Bucket):
            options["io-timeout"] = location.timeout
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
    write_private(config, "\n".join(lines) + "\n")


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
    """The only repository of a configuration file; an `Archive`."""

    config: Path
    location: Location
    encrypted: bool = False

    @property
    def variables(self) -> Mapping[str, str]:
        """None: all is in the file."""
        return {}

    def create(self) -> None:
        """Prepare it for the server."""
        self._run("stanza-create")

    def take(self, kind: str) -> Backup:
        """Make a "full" or "incr" backup, then delete what the retention period no longer needs."""
        self._run("backup", f"--type={kind}")
        return self.backups()[-1]

    def check_owner(self, system: int) -> bool:
        """Whether it is prepared for the database with this system identifier.

        Raises:
            AnotherDatabase: it is prepared for another.
        """
        owners = [database["system-id"] for database in self._info()["db"][-1:]]
        if owners and owners != [system % 2**64]:
            raise AnotherDatabase(
                f"{self.location} holds the backups of another database.",
                todo="Restore that one with scripts/disaster-recovery.sh, or name another folder or bucket.",
            )
        return bool(owners)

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
                each["archive"]["start"],
                parse_lsn(each["lsn"]["stop"]),
            )
            for each in self._info()["backup"]
        ]

    def fetch(self, backup: Backup, folder: Path) -> None:
        """Put the backup's files into an empty folder, and verify their checksums."""
        self._run("restore", f"--set={backup.label}", f"--pg1-path={folder}", "--type=none")

    def restore_command(self) -> str:
        """A shell command that copies the WAL file %f to %p. It exits with 1 only if there is no such file."""
        words = " ".join(map(quote, self._words()))
        return f'{words} --pg1-path="$(pwd -P)" archive-get %f "%p"'

    def read_history(self, name: str) -> str:
        """The text of a timeline's history file."""
        return self._run("repo-get", f"{self._wal_folder()}/{name}")

    def segment_bytes(self) -> int:
        """The largest size that fits where the backups began: pgBackRest does not report it."""
        starts = {backup["archive"]["start"]: backup["lsn"]["start"] for backup in self._info()["backup"]}
        size = 1 << 30
        while any(segment_start(segment, size) > parse_lsn(lsn) for segment, lsn in starts.items()):
            size //= 2
        return size

    def wal_files(self) -> set[str]:
        """The names of all WAL segments and timeline histories."""
        files = self._run("repo-ls", "--recurse", self._wal_folder())
        names = re.findall(
            r"\b(?:([0-9A-F]{24})-[0-9a-f]{40}(?:\.\w+)?|([0-9A-F]{8}\.history))$", files, re.M
        )
        return {segment or history for segment, history in names}

    def get_wal(self, file: Path) -> None:
        """Fetch the WAL file with the name of `file`."""
        self._run("archive-get", file.name, str(file))

    def push_wal(self, file: Path) -> None:
        """Archive a WAL file."""
        self._run("archive-push", str(file))

    def _wal_folder(self) -> str:
        """That of the current database. An upgrade of PostgreSQL begins another, with timeline 1."""
        return "/".join(["archive", STANZA, *(archive["id"] for archive in self._info()["archive"][-1:])])

    def _info(self) -> dict[str, Any]:
        found: dict[str, Any] = json.loads(self._run("info", "--output=json"), strict=False)[0]
        if found["status"]["code"] in (_OK, _NO_STANZA, _NO_BACKUP):  # `info` itself exits with 0
            return found
        message = " ".join(found["repo"][0]["status"]["message"].split())
        if self.encrypted and "cipher header invalid" in message:
            raise NotEncrypted(self.location)
        # A wrong key gives noise, which fails to unpad or to parse. "Salted__" begins an encrypted file.
        if re.search("unable to flush|FormatError" if self.encrypted else "Salted__", message):
            raise wrong_passphrase(self.location, given=self.encrypted)
        raise BackupError(
            f"The backups in {self.location} cannot be read.", why=f"pgBackRest: {message[:500]}"
        )

    def _run(self, *words: str) -> str:
        return run(*self._words(), *words)

    def _words(self) -> list[str]:
        return [find("pgbackrest"), f"--config={self.config}", f"--stanza={STANZA}"]

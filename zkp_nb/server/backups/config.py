"""The `[backup]` settings without the rest of a node's, and the places that they name."""

from __future__ import annotations

import os
import re
import tomllib
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path
from urllib.parse import urlsplit

from cronsim import CronSim, CronSimError
from pydantic import ValidationError

from zkp_nb.errors import LedgerError, ZkpError
from zkp_nb.server.settings import BackupSection, SettingsError


class BackupError(ZkpError):
    """A backup cannot be made, verified or restored."""


class Fenced(LedgerError):
    """A database that may lack entries refuses new ones until it is resumed, so a retry is of no use."""

    def __init__(self, what: str) -> None:
        why = "It was restored from a backup, or promoted after etcd was lost, and may lack signed entries."
        super().__init__(what, why=why, todo="See `zkp backups resume --help`.")


class Damaged(BackupError):
    """One backup cannot be used, but an older one may be whole."""


@dataclass(frozen=True)
class Bucket:
    """A folder in an S3 bucket. Endpoint and keys are always explicit, so no client searches for credentials."""

    endpoint: str
    name: str
    prefix: str
    region: str
    authority: Path | None
    access_key: str = field(repr=False)
    secret_key: str = field(repr=False)
    timeout: int = 30

    def __str__(self) -> str:
        return f"s3://{self.name}/{self.prefix}".removesuffix("/")


Location = Path | Bucket


def load(path: Path | None) -> BackupSection:
    """Read `[backup]` from a settings file and the environment. A database server has none of a node's secrets.

    Raises:
        SettingsError: a key is unknown or a value malformed.
    """
    try:
        values = {} if path is None else dict(tomllib.loads(path.read_text("utf-8-sig")).get("backup", {}))
    except (ValueError, TypeError) as error:
        raise SettingsError(f"The settings file {path} is not TOML.", why=f"{error}.") from None
    prefix = "ZKP_LEDGER_BACKUP__"
    variables = {name: value for name, value in os.environ.items() if value}
    values |= {
        name.removeprefix(prefix).lower(): value
        for name, value in variables.items()
        if name.startswith(prefix)
    }
    values |= {name.lower(): variables[name] for name in ("S3_ENDPOINT", "S3_BUCKET") if name in variables}
    try:
        return BackupSection(**values)
    except ValidationError as error:
        first = error.errors(include_input=False)[0]
        raise SettingsError(
            f"The setting [backup] {first['loc'][0]} cannot be used.", why=f"The check says: {first['msg']}."
        ) from None


def next_run(schedule: str, after: datetime) -> datetime:
    """The first time after `after` that a crontab line names, in UTC.

    Raises:
        SettingsError: it is no crontab line, or names no time.
    """
    try:
        return next(CronSim(schedule, after.astimezone(UTC)))
    except (CronSimError, StopIteration) as error:
        raise SettingsError(
            f"The backup schedule {schedule!r} cannot be used.",
            why=f"{str(error) or 'It names no time'}.",
            todo='Write five fields as in crontab, such as "0 2 * * *".',
        ) from None


def configured_bucket(backup: BackupSection) -> Bucket | None:
    """The bucket that backups are copied to; None where the settings name none."""
    if backup.s3_endpoint and not backup.s3_bucket:
        raise SettingsError("[backup] s3_endpoint is set, but no bucket.", todo="Set S3_BUCKET.")
    return _bucket(backup.s3_bucket, backup) if backup.s3_bucket else None


def parse_location(text: str, backup: BackupSection) -> Location:
    """A folder, or `s3://BUCKET[/FOLDER]` on the configured endpoint."""
    if text.startswith("s3://"):
        return _bucket(text.removeprefix("s3://"), backup)
    if not Path(text).is_dir():
        raise BackupError(f"There is no folder {text}.", todo="Name a backup folder, or s3://BUCKET.")
    return Path(text).absolute()


def parse_time(text: str) -> datetime:
    """A time in ISO 8601. It must have a zone: a guess could be hours off."""
    try:
        time = datetime.fromisoformat(text)
    except ValueError:
        time = None
    if time is None or time.tzinfo is None:
        raise BackupError(
            f"{text!r} is not a time with a time zone.", todo="Write it like 2027-01-31T14:05:00Z."
        )
    return time.astimezone(UTC)


def _bucket(path: str, backup: BackupSection) -> Bucket:
    name, _, prefix = path.strip("/").partition("/")
    if not re.fullmatch(r"[A-Za-z0-9._-]+", name):
        raise SettingsError(f"{name!r} is not the name of a bucket.", todo="Write BUCKET or BUCKET/FOLDER.")
    if not re.fullmatch(r"https?://[^/:\s]+(:\d{1,5})?/?", backup.s3_endpoint):
        raise SettingsError(
            "The S3 endpoint is missing or malformed.",
            todo="Set S3_ENDPOINT to an address like https://s3.example.org.",
        )
    keys = [os.environ.get(each, "") for each in ("S3_ACCESS_KEY", "S3_SECRET_KEY")]
    if not all(keys):
        raise SettingsError(
            f"The keys for {urlsplit(backup.s3_endpoint).hostname} are missing.",
            todo="Set the environment variables S3_ACCESS_KEY and S3_SECRET_KEY.",
        )
    authority = None if backup.s3_authority is None else backup.s3_authority.absolute()
    endpoint, timeout = backup.s3_endpoint.rstrip("/"), backup.s3_timeout_seconds
    return Bucket(endpoint, name, prefix, backup.s3_region, authority, keys[0], keys[1], timeout)

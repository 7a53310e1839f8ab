"""What a restore needs from a store of PostgreSQL backups."""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from itertools import pairwise
from pathlib import Path
from typing import Final, Protocol, TypeVar

from zkp_nb.server.backups.config import Damaged

_Result = TypeVar("_Result")

WAL_NAME: Final = re.compile(r"[0-9A-F]{24}|[0-9A-F]{8}\.history")


@dataclass(frozen=True)
class Backup:
    """One complete backup. Its earliest restore point is `finished`; `timeline` is 0 if unknown."""

    label: str
    kind: str
    finished: datetime
    timeline: int = 0
    first_segment: str = ""
    end_lsn: int = 0


class Archive(Protocol):
    """Base backups and the WAL since."""

    @property
    def variables(self) -> Mapping[str, str]:
        """The environment of `restore_command`."""

    def backups(self) -> list[Backup]:
        """All complete backups, oldest first."""

    def fetch(self, backup: Backup, folder: Path) -> None:
        """Put the backup's files into an empty folder, and verify their checksums."""

    def restore_command(self) -> str:
        """A shell command that copies the WAL file %f to %p. It exits with 1 only if there is no such file."""

    def wal_files(self) -> set[str]:
        """The names of all WAL segments and timeline histories."""

    def read_history(self, name: str) -> str:
        """The text of a timeline's history file."""

    def segment_bytes(self) -> int:
        """The size of a WAL segment, or an upper bound."""


def parse_lsn(text: str) -> int:
    """A position in the WAL, which PostgreSQL writes like 1/2A000028."""
    high, low = text.split("/")
    return int(high, 16) << 32 | int(low, 16)


def segment_start(name: str, segment_bytes: int) -> int:
    """The position at which a WAL segment begins."""
    return (int(name[8:16], 16) << 32) + int(name[16:], 16) * segment_bytes


def first_whole(
    backups: Sequence[Backup], attempt: Callable[[Backup], _Result], warn: Callable[[str], object]
) -> _Result:
    """The result for the newest of `backups`, given oldest first, for which `attempt` does not raise `Damaged`."""
    for backup, older in pairwise(reversed(backups)):
        try:
            return attempt(backup)
        except Damaged as error:
            warn(f"{error} Falling back to the older backup {older.label}.")
    return attempt(backups[0])


def quote(word: str | Path) -> str:
    """One word of a command that PostgreSQL gives to the shell."""
    return shlex.quote(str(word)).replace("%", "%%")

"""Reads what each branch of an archive has signed, and chooses the branch to restore."""

from __future__ import annotations

import tempfile
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from pathlib import Path

from zkp_nb.errors import ZkpError
from zkp_nb.server.backups import logs
from zkp_nb.server.backups.archive import Archive, Backup, first_whole
from zkp_nb.server.backups.config import BackupError
from zkp_nb.server.backups.database import database_logs, fence
from zkp_nb.server.backups.replay import Target, replayed
from zkp_nb.server.backups.timelines import Branch


@dataclass(frozen=True)
class Tip:
    """The database at the end of a branch.

    Attributes:
        entries: how many its logs have published.
        heads: the newest checkpoint of each log.
        published: checkpoints that readers may hold. A replaced primary can have newer ones, which nobody saw.
        error: why it cannot be read.
    """

    branch: Branch
    entries: int = 0
    heads: list[bytes] = field(default_factory=list)
    published: list[bytes] = field(default_factory=list)
    is_fenced: bool = False
    error: ZkpError | None = None

    def supersedes(self, other: Tip) -> bool:
        """Whether it was allowed to sign after the other was left: by a failover, or by `resume`."""
        return not (self.is_fenced or self.error) and self.branch.timeline > other.branch.timeline

    def __str__(self) -> str:
        if self.error is not None:
            return (
                f"Timeline {self.branch.timeline} cannot be read. {self.error.what} {self.error.why}".strip()
            )
        return f"Timeline {self.branch.timeline} has {self.entries:,} entries."


def read_tip(
    archive: Archive,
    backups: Sequence[Backup],
    branch: Branch,
    target: Target,
    scratch: Path,
    database: str,
) -> Tip:
    """Replay a whole branch in a folder below `scratch`."""

    def read(backup: Backup) -> Tip:
        whole = Target(more_wal=target.more_wal)
        with (
            tempfile.TemporaryDirectory(dir=scratch) as folder,
            replayed(archive, backup, branch, Path(folder, "data"), whole, database) as session,
        ):
            lacking = fence(session)
            with database_logs(session) as stored:
                heads = logs.heads(stored)
            with database_logs(session, only_published=True) as stored:
                entries = sum(log.reader.size() for log in stored)
                published = logs.heads(log for log in stored if log.reader.size())
        return Tip(branch, entries, heads, [*published, *(lacking or ())], lacking is not None)

    usable = list(filter(branch.includes, backups))
    named = [backup for backup in usable if backup.label == target.backup and target.time is None]
    if not usable:
        return Tip(branch, error=BackupError("No backup leads to it."))
    try:
        return first_whole(named or usable, read, lambda _: None)
    except ZkpError as error:
        return Tip(branch, error=error)


def choose_tips(tips: Sequence[Tip], target: Target) -> list[Tip]:
    """The branches on which to look for the target, in that order.

    Raises:
        BackupError: everything is wanted, and a branch that may have the longest logs cannot be read.
    """
    if target.timeline is not None:
        return [tip for tip in tips if tip.branch.timeline == target.timeline]
    unreadable = [tip for tip in tips if tip.error]
    longest = max(tips, key=lambda tip: (not tip.error, tip.entries, not tip.is_fenced, tip.branch.timeline))
    if target.time is not None:  # damage after that time is a usual reason for naming it
        if unreadable and (longest.error or longest.is_fenced):
            return sorted(unreadable, key=lambda tip: tip.branch.timeline)
        return sorted([*unreadable, longest], key=lambda tip: tip.branch.timeline)
    for tip in unreadable:
        if tip.error and not longest.supersedes(tip):
            instead = f"To do without that timeline, add --timeline {longest.branch.timeline}."
            raise BackupError(
                "A timeline that may hold the newest entries cannot be restored.",
                why=" ".join(map(str, tips)),
                todo=f"{tip.error.todo} {'' if longest.error else instead}".strip(),
            )
    return [longest]


def required_checkpoints(
    tips: Sequence[Tip], chosen: Tip, target: Target, warn: Callable[[str], object]
) -> list[bytes]:
    """The checkpoints that a copy of the chosen branch must contain, or else never sign again."""
    notes = list(chosen.heads)
    for tip in tips:
        if tip.error:
            warn(f"{tip} Entries that only it holds may be missing.")
        elif target.timeline is not None and chosen.supersedes(tip):
            warn(f"{tip} Any that timeline {target.timeline} lacks are given up.")
        else:
            notes += tip.published
    return notes

"""The tree of PostgreSQL timelines in an archive.

A failover or a restore begins a timeline. A restore may begin it in the middle of an older one, so the newest timeline
need not hold the newest entries.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from zkp_nb.server.backups.archive import WAL_NAME, Archive, Backup, parse_lsn, segment_start
from zkp_nb.server.backups.config import BackupError


@dataclass(frozen=True)
class Branch:
    """A timeline, and the parts of its ancestors that lead to it.

    Attributes:
        switch_points: the WAL position at which it leaves each ancestor.
        last_segment: the newest archived one, which a complete replay must reach; "" if there is none.
        next_timeline: a number that the archive has not used.
    """

    timeline: int
    switch_points: Mapping[int, int]
    last_segment: str
    next_timeline: int

    def includes(self, backup: Backup) -> bool:
        """Whether a replay can begin with the backup. One of an unknown timeline is worth a try."""
        if backup.timeline in (0, self.timeline):
            return True
        return backup.end_lsn <= self.switch_points.get(backup.timeline, -1)


class Timelines:
    """One listing of an archive, which may be growing, and of the `pg_wal` of a lost server."""

    def __init__(self, archive: Archive, more_wal: Path | None = None) -> None:
        self.backups = archive.backups()
        self._archive, self._archived = archive, archive.wal_files()
        self._segment_bytes = archive.segment_bytes()
        self._last_segments = {int(name[:8], 16): name for name in sorted(self._archived) if "." not in name}
        files = more_wal.iterdir() if more_wal else ()
        self._unarchived = {file.name: file for file in files if WAL_NAME.fullmatch(file.name)}
        self._lost_timeline = max((int(name[:8], 16) for name in self._unarchived), default=0)
        backed_up = (backup.timeline for backup in self.backups)
        self._numbers = {*self._last_segments, *backed_up, self._lost_timeline} - {0} or {1}
        self._next_timeline = max(self._numbers | {int(name[:8], 16) for name in self._archived}) + 1

    def branch(self, timeline: int) -> Branch:
        """The branch that ends with a timeline. Raises `BackupError` if there is none."""
        if timeline not in self._numbers:
            known = ", ".join(map(str, sorted(self._numbers)))
            raise BackupError(f"The backups have no timeline {timeline}.", todo=f"Name one of {known}.")
        switch_points = self._read_switch_points(timeline)
        whole = [timeline, *(older for older, lsn in switch_points.items() if self._end_lsn(older) <= lsn)]
        last_segment = max(self._last_segments.get(number, "") for number in whole)
        return Branch(timeline, switch_points, last_segment, self._next_timeline)

    def tips(self) -> list[Branch]:
        """The branches with WAL that no newer one replays, newest first. Usually there is one."""
        tips: list[Branch] = []
        for timeline in sorted(self._numbers, reverse=True):
            end = self._end_lsn(timeline)
            is_continued = any(end <= tip.switch_points.get(timeline, -1) for tip in tips)
            if not is_continued or timeline == self._lost_timeline:
                tips.append(self.branch(timeline))
        return tips

    def _end_lsn(self, timeline: int) -> int:
        ends = [backup.end_lsn for backup in self.backups if backup.timeline == timeline]
        if segment := self._last_segments.get(timeline):
            ends.append(segment_start(segment, self._segment_bytes) + self._segment_bytes)
        return max(ends, default=0)

    def _read_switch_points(self, timeline: int) -> dict[int, int]:
        name, history = f"{timeline:08X}.history", ""
        if name in self._archived:
            history = self._archive.read_history(name)
        elif name in self._unarchived:
            history = self._unarchived[name].read_text(errors="replace")
        switch_points: dict[int, int] = {}
        for ancestor, lsn in reversed(re.findall(r"^(\d+)\t([0-9A-F]+/[0-9A-F]+)", history, re.M)):
            # A restore to a time also lists the ancestors that it stopped short of.
            switch_points[int(ancestor)] = min([parse_lsn(lsn), *switch_points.values()])
        return switch_points

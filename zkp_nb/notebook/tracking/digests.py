"""Hashes the frames of a session after each cell, but only those that may have changed."""

from __future__ import annotations

import os
import weakref
from collections.abc import Mapping
from typing import Any

from zkp_nb.errors import ZkpError
from zkp_nb.notebook.tracking.change_detection import Held, Span, exposed_arrays, writes_past
from zkp_nb.table import Table, from_frame
from zkp_nb.util.reasons import Reason


class Digests:
    """The digests of the frames that variables hold.

    Attributes:
        tables: those of the current scan. A job keeps its table, so that the worker finds the columns in the cache.
        troubles: why a variable is not tracked.
    """

    def __init__(self) -> None:
        self._held: dict[int, Held] = {}
        self._empty: dict[int, tuple[weakref.ref[Any], bytes]] = {}
        self._exposed: set[Span] = set()
        self._bare = False  # some code writes to memory directly, so addresses do not show every change
        self.tables: dict[bytes, Table] = {}
        self.troubles: dict[str, str] = {}

    def note_code(self, code: str) -> None:
        """Takes account of a cell that may write to a frame's memory directly."""
        if not self._bare and writes_past(code):
            self._bare = True
            self._held.clear()

    def forget(self) -> None:
        """Drops all that keeps the memory of frames alive."""
        self._held.clear()
        self.tables.clear()

    def held(self, frame: object) -> Held | None:
        """What the last `of_variables` found of a frame, if it saw it."""
        return self._held.get(id(frame))

    def of_variables(
        self, frames: Mapping[str, object], namespace: dict[str, Any]
    ) -> dict[str, bytes | None]:
        """The digest of each frame's content; None where it cannot be committed."""
        # A cell may have written to an array and then dropped it.
        exposed_now = exposed_arrays(namespace)
        exposed = self._exposed | exposed_now
        held: dict[int, Held] = {}
        for frame in frames.values():
            known = held.get(id(frame)) or self._held.get(id(frame))
            if known is None or not known.same(frame, exposed):
                known = Held(frame, *self.of_frame(frame), by_address=not self._bare)
            held[id(frame)] = known
        self._held, self._exposed = held, exposed_now
        self.troubles = {name: why for name, frame in frames.items() if (why := held[id(frame)].trouble)}
        return {name: held[id(frame)].digest for name, frame in frames.items()}

    def afresh(self, frame: object) -> tuple[bytes | None, str]:
        """As `of_frame`, between two scans. The next one hashes the frame again if it has changed unnoticed."""
        digest, trouble = self.of_frame(frame)
        self.tables.clear()
        if (known := self.held(frame)) is not None and known.digest != digest:
            del self._held[id(frame)]
        return digest, trouble

    def of_frame(self, frame: object) -> tuple[bytes | None, str]:
        """The digest of a frame's content, or None and the reason why it cannot be hashed."""
        try:
            table = from_frame(frame)
            digest = table.digest if table.n_rows else table.digest + self._identity(frame)
            self.tables[digest] = table
            return digest, ""
        except ZkpError as error:
            return None, not_tracked(f"{error.what} {error.todo}".strip())
        except Exception as error:  # noqa: BLE001 - one odd frame must not hide the others
            return None, f"not tracked ({type(error).__name__})."

    def _identity(self, frame: object) -> bytes:
        """Tells a frame without rows from all others. Its `id` alone may be used again."""
        if id(frame) not in self._empty or self._empty[id(frame)][0]() is not frame:
            self._empty[id(frame)] = weakref.ref(frame), os.urandom(16)
        return self._empty[id(frame)][1]


def not_tracked(why: str) -> Reason:
    """The words for a frame that has no version."""
    return Reason(f"not tracked. {why}", code="not-tracked", subject=why)

"""A script that runs under a method. Only its files are watched, not its code."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field
from pathlib import Path
from typing import Final

from zkp_nb.formats.methods.document import Method
from zkp_nb.stories.methods.proving.sources import MethodSources
from zkp_nb.stories.methods.running.capture import Capture, Captured
from zkp_nb.stories.methods.running.reads import calls_by_source, merge_patterns


@dataclass(frozen=True)
class PlainRun:
    """The method, and the frames that the script has read and written so far.

    Attributes:
        published: the files that it has published by the method itself.
    """

    method: Method
    frames: Captured = field(repr=False)
    published: set[Path] = field(default_factory=set)

    def sources(self) -> MethodSources:
        """The tables that it has read."""
        read = merge_patterns(self.frames.read, self.method)
        calls = calls_by_source(read, self.method)
        frames = {name: read[call] for name, call in calls.items()}
        return MethodSources(self.method, frames, {name: call.path for name, call in calls.items()})


CURRENT_RUN: Final = ContextVar[PlainRun | None]("plain_run", default=None)


@contextmanager
def plain_run(method: Method) -> Iterator[PlainRun]:
    """Captures the files of the code inside it, where `df.zkp.publish` also uses this method."""
    capture = Capture(files=method.files)
    run = PlainRun(method, capture.frames)
    token = CURRENT_RUN.set(run)
    try:
        with capture.installed():
            yield run
    finally:
        CURRENT_RUN.reset(token)

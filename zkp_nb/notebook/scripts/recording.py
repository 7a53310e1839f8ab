"""Runs a script under tracking, and notes the files that it reads and writes."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Generic, TypeVar

from zkp_nb.frontends.python.script import Script
from zkp_nb.notebook.scripts.files import FileCall
from zkp_nb.notebook.scripts.outputs import Input, Output
from zkp_nb.notebook.scripts.running import run_script
from zkp_nb.notebook.scripts.shell import ScriptShell
from zkp_nb.notebook.scripts.tracer import Follower
from zkp_nb.notebook.shell import follow_script
from zkp_nb.notebook.tracking.tracker import Tracker, TrackingStatus, tracker
from zkp_nb.verification.disclosure.report import Disclosure

Note = TypeVar("Note")


@dataclass(frozen=True)
class Followed:
    """A script that ran.

    Attributes:
        code: its exit code.
        inputs: the tables that it read.
        outputs: the tables that it wrote.
        tracking: how many steps are proven.
        trouble: why tracking was incomplete, if it was.
        disclosed: what the receipts of all its steps make public, also of steps that led to no file.
    """

    code: int
    inputs: tuple[Input, ...] = ()
    outputs: tuple[Output, ...] = ()
    tracking: TrackingStatus | None = None
    trouble: str = ""
    disclosed: Disclosure = field(default=Disclosure(()), repr=False)


@dataclass(frozen=True)
class Ran(Generic[Note]):
    """A script that has ended, whose tracking is still on. `code` and `trouble` are as in `Followed`."""

    code: int
    tracking: Tracker
    read: dict[Path, Note]
    written: dict[Path, Note]
    trouble: str


def follow(script: Script, note: Callable[[Tracker, object, bool], Note], *, logs_steps: bool) -> Ran[Note]:
    """Runs a script as Python would.

    Args:
        note: what to keep of a file's frame, given whether it was read. It is called while a variable holds it.
        logs_steps: as in `Tracker.start`.
    """
    shell = ScriptShell()
    follow_script(shell)
    tracking = tracker(shell)
    tracking.start(logs_steps=logs_steps)
    read: dict[Path, Note] = {}
    written: dict[Path, Note] = {}

    def on_file(call: FileCall, frame: object) -> None:
        files = read if call.written is None else written
        files[_place(call.path)] = note(tracking, frame, call.written is None)

    def on_event(event: str, arguments: tuple[Any, ...]) -> None:
        if event == "os.rename":  # a complete file is renamed to its final name
            before, after = map(_place, arguments[:2])
            if before in written:
                written[after] = written.pop(before)

    sys.addaudithook(on_event)
    follower = Follower(
        script.folder if script.is_module else Path(script.path).resolve().parent, shell, on_file
    )
    code = run_script(script, follower)
    return Ran(code, tracking, read, written, follower.trouble)


def receipt_place(file: Path, script: Script, out: Path | None) -> Path:
    """The path prefix of a file's receipts: the file itself, or its mirror in `out`."""
    here = script.folder
    # A SQL file writes its results into `out`.
    if out is None or (script.is_query and file.is_relative_to(_place(here / out))):
        return file
    return out / (file.relative_to(here) if file.is_relative_to(here) else file.name)


def _place(path: Any) -> Path:
    """A normalized path, so that spellings such as `data/../out.csv` compare equal."""
    return Path(os.path.abspath(os.fsdecode(path)))

"""Runs a script under tracking, and notes the files that it reads and writes."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Final, Generic, TypeVar

from zkp_nb.formats.trails import TRAIL_FILE
from zkp_nb.frontends.python.script import Script
from zkp_nb.notebook.scripts.blocks import tracking_script
from zkp_nb.notebook.scripts.files import UNSEEN, FileCall
from zkp_nb.notebook.scripts.outputs import Input, Output
from zkp_nb.notebook.scripts.paths import is_table_file
from zkp_nb.notebook.scripts.running import run_script
from zkp_nb.notebook.tracking.tracker import Tracker, TrackingStatus
from zkp_nb.notebook.trails import SavedTrail
from zkp_nb.proving.project import project_folder
from zkp_nb.verification.disclosure.report import Disclosure

Note = TypeVar("Note")

_WRITING: Final = os.O_WRONLY | os.O_RDWR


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
        delivery: the folder of all its tables, if one was asked for and written.
    """

    code: int
    inputs: tuple[Input, ...] = ()
    outputs: tuple[Output, ...] = ()
    tracking: TrackingStatus | None = None
    trouble: str = ""
    disclosed: Disclosure = field(default=Disclosure(()), repr=False)
    delivery: SavedTrail | None = field(default=None, repr=False)


@dataclass(frozen=True)
class Ran(Generic[Note]):
    """A script that has ended, whose tracking is still on. `code` and `trouble` are as in `Followed`.

    Attributes:
        unseen: the other tables that it wrote, whose frames were not seen.
    """

    code: int
    tracking: Tracker
    read: dict[Path, Note]
    written: dict[Path, Note]
    trouble: str
    unseen: Sequence[Path]


@contextmanager
def follow(
    script: Script, note: Callable[[Tracker, object, bool], Note], *, logs_steps: bool
) -> Iterator[Ran[Note]]:
    """Runs a script as Python would, and yields what it did. Its tracking ends with the block.

    Args:
        note: what to keep of a file's frame, given whether it was read. It is called while a variable holds it.
        logs_steps: as in `Tracker.start`.
    """
    read: dict[Path, Note] = {}
    written: dict[Path, Note] = {}
    unseen: dict[Path, None] = {}
    is_running = True

    def on_file(call: FileCall, frame: object) -> None:
        if call.written is UNSEEN:
            unseen[_place(call.path)] = None
        else:
            files = read if call.written is None else written
            files[_place(call.path)] = note(tracking, frame, call.written is None)

    def on_event(event: str, arguments: tuple[Any, ...]) -> None:
        if not is_running:
            return
        if event == "os.rename":  # a complete file is renamed to its final name
            before, after = map(_place, arguments[:2])
            if before in written:
                written[after] = written.pop(before)
            elif is_table_file(str(after)) and before in opened:
                unseen[after] = None
        elif event == "open" and isinstance(arguments[0], str | os.PathLike) and arguments[2] & _WRITING:
            opened.add(file := _place(arguments[0]))
            if is_table_file(str(file)):
                unseen[file] = None

    opened = set[Path]()
    sys.addaudithook(on_event)
    with tracking_script(on_file, logs_steps=logs_steps) as (tracking, follower):
        code = run_script(script, follower)
        is_running = False
        others = [file for file in unseen if file not in written and _is_loose_table(file)]
        yield Ran(code, tracking, read, written, follower.trouble, [] if follower.is_lost else others)


def _is_loose_table(file: Path) -> bool:
    """Whether a file is still there, and belongs neither to a delivery nor to the project."""
    return (
        file.exists()
        and not (file.parent / TRAIL_FILE).exists()
        and not file.is_relative_to(project_folder())
    )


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

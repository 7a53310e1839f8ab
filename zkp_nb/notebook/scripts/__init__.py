"""Tracks Python scripts like notebooks: `zkp run pipeline.py`."""

from __future__ import annotations

import os
import sys
from collections.abc import Sequence
from dataclasses import dataclass, field, fields
from pathlib import Path
from typing import Any

from zkp_nb.notebook.scripts.files import FileCall
from zkp_nb.notebook.scripts.outputs import Input, Output, saved
from zkp_nb.notebook.scripts.running import INTERRUPTED, run_script
from zkp_nb.notebook.scripts.shell import ScriptShell
from zkp_nb.notebook.scripts.tracer import Follower
from zkp_nb.notebook.shell import follow_script
from zkp_nb.notebook.tracking import TrackingStatus, tracker
from zkp_nb.notebook.versions import Version
from zkp_nb.progress import progress_bar
from zkp_nb.verification.disclosure.report import Disclosure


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


def run(
    script: str,
    arguments: Sequence[str] = (),
    *,
    module: bool = False,
    out: Path | None = None,
    quiet: bool = False,
) -> Followed:
    """Runs a script as Python would, proves every step, and saves the receipts of the tables that it wrote.

    Args:
        module: `script` is the name of a module, as `python -m` takes it.
        out: folder for the receipts, which mirrors the tables' paths in the working directory; by default they are
            saved next to their tables.
        quiet: no progress bar.

    Raises:
        ZkpError: there is no such script.
    """
    here, out = Path.cwd(), out and out.absolute()
    shell = ScriptShell()
    follow_script(shell)
    tracking = tracker(shell)
    tracking.start()
    read: dict[Path, Version | str] = {}
    written: dict[Path, Version | str] = {}

    def on_file(call: FileCall, frame: object) -> None:
        files = read if call.written is None else written
        files[_place(call.path)] = tracking.version_of(frame)

    def on_event(event: str, arguments: tuple[Any, ...]) -> None:
        if event == "os.rename":  # a complete file is renamed to its final name
            before, after = map(_place, arguments[:2])
            if before in written:
                written[after] = written.pop(before)

    sys.addaudithook(on_event)
    follower = Follower(here if module else Path(script).resolve().parent, shell, on_file)
    code = run_script(script, arguments, follower, module=module)
    if code == INTERRUPTED:
        tracking.stop()
        return Followed(code)
    with progress_bar(quiet) as progress:
        tracking.wait(progress)
    made = {each.dataset.id: each for each in tracking.versions() if each.dataset is not None}
    committed = ((file, each.dataset) for file, each in read.items() if isinstance(each, Version))
    inputs = (Input(file, each.name, each.id) for file, each in committed if each is not None)
    places = {
        file: file
        if out is None
        else out / (file.relative_to(here) if file.is_relative_to(here) else file.name)
        for file in written
    }
    outputs = (saved(file, found, made, places[file]) for file, found in written.items())
    disclosed = _merged([each.receipt.disclosed for each in tracking.versions() if each.receipt])
    done = Followed(code, tuple(inputs), tuple(outputs), tracking.status(), follower.trouble, disclosed)
    tracking.stop()
    return done


def _merged(several: Sequence[Disclosure]) -> Disclosure:
    """All that they disclose, each item once."""

    def items(name: str) -> tuple[Any, ...]:
        return tuple({repr(item): item for each in several for item in getattr(each, name)}.values())

    return Disclosure(**{each.name: items(each.name) for each in fields(Disclosure)})


def _place(path: Any) -> Path:
    """A normalized path, so that spellings such as `data/../out.csv` compare equal."""
    return Path(os.path.abspath(os.fsdecode(path)))

"""Records the refusals of the guard, also those that the script handles, and those in its child processes.

    try:
        rate = look_up(currency)    # refused, but not in the author's own run
    except OSError:
        rate = 1

From here on, the run is not the author's. Each process therefore leaves an empty file, named after the kind of the
refusal, in a folder that the worker empties after each statement. A fork inherits the audit hook that does so. A new
Python process gets it from a `sitecustomize` module.

The operating system tells nobody what it refuses. So a call whose refusals cannot be seen is recorded as if it had one.
"""

from __future__ import annotations

import builtins
import os
import socket
import sys
import traceback
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from tempfile import mkdtemp
from types import FrameType, SimpleNamespace
from typing import Final, Literal, TypeAlias

from zkp_nb.stories.compiler.conventions.cut_points import CUT
from zkp_nb.stories.compiler.conventions.statement_marks import MARKS
from zkp_nb.stories.methods.running.overlay import bypassed
from zkp_nb.util.effects import EFFECT_EVENTS, NETWORK_EVENTS, PROGRAM_EVENTS, changed_files

Refusal: TypeAlias = Literal["network", "program", "file", "native"]

CAUSES: Final[dict[Refusal, str]] = {
    "network": "uses the network, which is closed to the run that checks your notebook",
    "program": "starts a program, which cannot work in the run that checks your notebook",
    "file": "changes a file, which the run that checks your notebook may not do",
    "native": "calls native code, which the run that checks your notebook keeps from the network and your files",
}
"""Each continues "This step". Of several kinds, the first is reported."""

_CHILD: Final = "child"
"""The name of the file which says that the script has used another process."""

_OWN_MODULES: Final = ("ctypes", __name__, f"{__package__}.guard")

_SITE_CUSTOMIZE: Final = """import sys
sys.path.remove({folder!r})
from {module} import watch_child
watch_child({log!r}, {scratch!r})
own = sys.modules.pop("sitecustomize")
try:
    import sitecustomize
except ImportError:
    sys.modules["sitecustomize"] = own
"""

_folders: list[Path] = []
"""The folder of the records, in a process that is guarded."""


def start_recording(scratch: Path) -> None:
    """Makes the folder of the records, and has each Python process that starts from now on write to it."""
    with bypassed():
        log = mkdtemp(dir=scratch)
        folder = mkdtemp(dir=scratch)
        code = _SITE_CUSTOMIZE.format(folder=folder, module=__name__, log=log, scratch=str(scratch))
        Path(folder, "sitecustomize.py").write_text(code, "utf-8")
    _folders.append(Path(log))
    os.environ["PYTHONPATH"] = os.pathsep.join(filter(None, [folder, os.environ.get("PYTHONPATH")]))


def record_refusal(kind: Refusal) -> None:
    """Records a refusal, in any process of the worker."""
    _record(kind)


def record_child() -> None:
    """Records that the script uses another process."""
    _record(_CHILD)


def take_records() -> tuple[Refusal | None, bool]:
    """Returns a refusal since the last call, if there was one, and whether the script has started a process."""
    names = []
    with bypassed():
        for folder in _folders:
            for name in os.listdir(folder):
                names.append(name)
                with suppress(OSError):  # On Windows, a child may have it open.
                    os.unlink(folder / name)
    refusal = next((kind for kind in CAUSES if kind in names), None)
    return refusal, _CHILD in names


def record_unseen(event: str, arguments: tuple[object, ...], is_local: Callable[[str], bool]) -> None:
    """Records an audit event after which only the operating system would refuse."""
    if event == "socket.__new__":
        # Some libraries find out whether they have IPv6 as they are imported.
        if arguments[1] in (socket.AF_INET, socket.AF_INET6) and not is_importing():
            record_refusal("network")
    elif event == "ctypes.dlsym":
        caller = next(frame for frame in _stack() if frame.f_globals.get("__name__") not in _OWN_MODULES)
        if is_local(caller.f_code.co_filename):
            record_refusal("native")


def is_importing() -> bool:
    """Whether the running code is that of an import."""
    return any(frame.f_code.co_filename.startswith("<frozen importlib") for frame in _stack())


def watch_child(log: str, scratch: str) -> None:
    """Prepares a new Python process that the script has started. It only records, and refuses nothing."""
    _folders.append(Path(log))
    sys.dont_write_bytecode = True
    record_child()
    # A library such as joblib sends the script's functions here as they were marked.
    marks = SimpleNamespace(function=_first, argument=_first, summary=getattr)
    vars(builtins).update({MARKS: marks, CUT: _first})

    def is_outside(path: str) -> bool:
        real_path = Path(os.path.realpath(path))
        return not (real_path.is_relative_to(scratch) or real_path.is_relative_to("/dev/shm"))

    def watch(event: str, arguments: tuple[object, ...]) -> None:
        if event in NETWORK_EVENTS:
            address = arguments[-1]
            is_to_peer = event == "socket.sendmsg" and address is None
            if not is_to_peer and (not isinstance(address, str) or is_outside(address)):
                record_refusal("network")
        elif event not in EFFECT_EVENTS:
            record_unseen(event, arguments, lambda file: file.endswith(".ipynb"))
        elif event in PROGRAM_EVENTS:
            if not is_importing():
                record_refusal("program")
        elif any(map(is_outside, changed_files(event, arguments))) and not is_importing():
            record_refusal("file")

    sys.addaudithook(watch)


def _record(name: str) -> None:
    for folder in _folders:
        with bypassed(), suppress(FileNotFoundError):  # A child may outlive the worker.
            os.close(os.open(folder / name, os.O_CREAT | os.O_WRONLY))


def _stack() -> list[FrameType]:
    return [frame for frame, _ in traceback.walk_stack(sys._getframe(1))]


def _first(value: object, *_: object) -> object:
    return value

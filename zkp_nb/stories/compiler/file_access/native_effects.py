"""Keeps the library code that the compiler really runs from changing or sending anything.

A call on constants runs natively, in the caller's process, and may reach a file: `Path.unlink` can be given to `map`,
and click opens the file of an option. What it writes to an open file is discarded, and any other effect is refused.
"""

from __future__ import annotations

import builtins
import io
import os
import sys
import traceback
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import cache
from pathlib import Path
from typing import Final
from unittest.mock import patch

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.stories.compiler.objects.values import Value
from zkp_nb.stories.compiler.session import SESSION, current
from zkp_nb.util.effects import EFFECT_EVENTS, NETWORK_EVENTS, PROGRAM_EVENTS, changed_files

_real_open: Final[Callable[..., Value]] = io.open


@contextmanager
def without_native_effects() -> Iterator[None]:
    """Guards the session that runs inside it. Other threads and the rest of zkp_nb stay free."""
    _install_hook()
    with patch.object(builtins, "open", _open), patch.object(io, "open", _open):
        yield


@cache
def _install_hook() -> None:
    sys.addaudithook(_refuse_effect)


def _refuse_effect(event: str, arguments: tuple[object, ...]) -> None:
    if event not in EFFECT_EVENTS or not _is_for_script():
        return
    if event in NETWORK_EVENTS or event in PROGRAM_EVENTS or changed_files(event, arguments):
        raise Unsupported("This call changes a file or sends something, so it is not run.")


def _open(file: Value, mode: str = "r", *args: Value, **options: Value) -> Value:
    is_writing = isinstance(file, str | os.PathLike) and not set(mode).isdisjoint("wax+")
    if not (is_writing and _is_for_script()):
        return _real_open(file, mode, *args, **options)
    current().disk.changed_files.add(Path(os.path.abspath(file)))
    sink = _real_open(os.devnull, mode.replace("x", "w"), *args, **options)
    binary: Value = getattr(sink, "buffer", sink)
    raw: Value = getattr(binary, "raw", binary)
    raw.name = os.fspath(file)  # A table that is written to it gets this name.
    return sink


def _is_for_script() -> bool:
    """Whether the compiler made the current call, and not a reader of tables or a module that is being imported."""
    if SESSION.get(None) is None:
        return False
    for frame, _ in traceback.walk_stack(sys._getframe()):
        module = str(frame.f_globals.get("__name__"))
        if module != __name__ and module.startswith(("zkp_nb.", "importlib.")):
            return module.startswith("zkp_nb.stories.compiler.")
    return False

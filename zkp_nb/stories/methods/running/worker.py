"""The process behind `Worker`. It answers each pickled `Request` on its input with a `Run`."""

from __future__ import annotations

import dis
import faulthandler
import os
import pickle
import random
import runpy
import site
import sys
import sysconfig
import time
import traceback
from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from dataclasses import replace
from functools import cache, partial
from importlib.machinery import ModuleSpec
from importlib.util import find_spec
from io import StringIO
from pathlib import Path
from types import FrameType, ModuleType
from typing import Final, TypeAlias
from unittest.mock import patch

import numpy as np
from pandas.errors import IntCastingNaNError, MergeError
from polars.exceptions import ColumnNotFoundError

from zkp_nb.frontends.python.script import Location, Script, notebook_names, read_source
from zkp_nb.stories.methods.running.capture import Capture
from zkp_nb.stories.methods.running.checkpoints import Checkpoints, Resumed
from zkp_nb.stories.methods.running.confinement import Confinement
from zkp_nb.stories.methods.running.guard import Guard
from zkp_nb.stories.methods.running.libraries import fresh_state, prepare_libraries
from zkp_nb.stories.methods.running.overlay import Overlay, bypassed
from zkp_nb.stories.methods.running.prefixes import stamp_named_files
from zkp_nb.stories.methods.running.refusals import start_recording
from zkp_nb.stories.methods.running.reports import write_variables
from zkp_nb.stories.methods.running.runs import Failure, Request, Run
from zkp_nb.stories.methods.running.showing import only_shows
from zkp_nb.stories.methods.running.shown_capture import ShownCapture, display
from zkp_nb.stories.methods.running.shown_records import ShownRun
from zkp_nb.stories.methods.running.skipping import compile_skipping, skipping_refusals
from zkp_nb.stories.methods.running.sorting import stable_sorts
from zkp_nb.util.installed import is_installed

_LIBRARIES: Final = tuple(
    os.path.join(folder, "")
    for folder in (sysconfig.get_path("stdlib"), site.getusersitepackages(), Path(__file__).parents[3])
)
_MEANINGFUL: Final = (
    LookupError,
    AssertionError,
    SystemExit,
    IntCastingNaNError,
    MergeError,
    ColumnNotFoundError,
)
"""Also from a library, these say that the script has no result for the data, as when a label is missing."""

_Tracer: TypeAlias = Callable[[FrameType, str, object], "_Tracer | None"]
_source = cache(read_source)


def serve(scratch: Path, confinement: Confinement) -> None:
    """Answers requests until the input ends."""
    requests, answers = os.fdopen(os.dup(0), "rb"), os.fdopen(os.dup(1), "wb")
    # The script's own output is discarded, but not the reason why this process dies.
    errors = os.fdopen(os.dup(2), "w", buffering=1, encoding="utf-8", errors="replace")
    faulthandler.enable(errors, all_threads=False)
    sys.stderr = errors
    overlay = Overlay(scratch, is_confined=confinement.files)
    overlay.install()
    prepare_libraries(overlay, confinement)
    start_recording(scratch)
    Guard(overlay, confinement, _is_local).install()
    for descriptor in range(3):
        os.dup2(os.open(os.devnull, os.O_RDWR), descriptor)
    checkpoints = Checkpoints(overlay, [requests, answers])
    while requests.peek(1):
        request = pickle.load(requests)
        answer = checkpoints.delegate(request)
        try:
            answer = answer or _answer(request, overlay, checkpoints)
        finally:
            checkpoints.finish(answer or b"")
        answers.write(answer)
        answers.flush()


def _answer(request: Request, overlay: Overlay, checkpoints: Checkpoints) -> bytes:
    script, start, failure = request.script, time.process_time(), None
    capture, modules = Capture(request.replacements, overlay.original, request.files), {*sys.modules}
    overlay.reset(script.folder)
    _forget_sources()
    if request.series:
        overlay.watch(_is_users_data)
        random.seed()
        np.random.seed()
    files = [] if script.is_module else [os.path.abspath(script.folder / script.path)]
    on_cell = partial(_reach_cell, overlay, checkpoints)
    shown = request.shown and ShownCapture(
        script.folder,
        request.shown,
        overlay,
        _is_local,
        partial(_failure, script=script),
        on_cell,
    )
    with (
        fresh_state(),
        stable_sorts(shown.note_tie if shown and request.shown and request.shown.is_repeat else None),
        capture.installed(),
        skipping_refusals(_is_local, partial(_failure, script=script)) as skipped,
        shown.installed() if shown else nullcontext(),
        patch.object(sys, "stdin", StringIO("".join(f"{answer}\n" for answer in script.answers))),
        _watch(request) as reached,
    ):
        try:
            write_variables(request.files, _execute(script, files, shown, checkpoints), script.folder)
        except BaseException as error:  # noqa: BLE001 - whatever ends a script
            failure = _failure(error, script)
    request = checkpoints.request
    if skipped and not (failure and failure.is_error):
        # It explains a missing result, and does not count against the others.
        failure = replace(skipped[0], origin="accident", is_error=False, is_explicit=False)
    for name in sorted(sys.modules.keys() - modules):
        if _is_local(file := str(getattr(sys.modules[name], "__dict__", {}).get("__file__"))):
            files.append(file)
            del sys.modules[name]  # Its state must not outlive the run.
    run = Run(
        capture.frames, failure, frozenset(reached),
        tuple(_source(Path(file), script.folder).code for file in files if _is_local(file)),
        time.process_time() - start, shown.run if shown else ShownRun(), tuple(skipped),
        {script.folder / file.path: overlay.mirror(script.folder / file.path) for file in request.files},
        overlay.seen,
    )  # fmt: skip
    try:
        return pickle.dumps(run)
    except pickle.PicklingError, AttributeError, TypeError:
        return pickle.dumps(
            Run(failure=Failure("writes a table that holds objects of its own classes", "process"))
        )


def _reach_cell(overlay: Overlay, checkpoints: Checkpoints, cell: int, source: str) -> None:
    checkpoints.reach(cell)
    if overlay.seen:
        with bypassed():
            stamp_named_files(source, overlay.original("."), overlay.seen)


def _forget_sources() -> None:
    _source.cache_clear()
    _location.cache_clear()


def _execute(
    script: Script, files: list[str], shown: ShownCapture | None, checkpoints: Checkpoints
) -> dict[str, object]:
    """Runs the script as `__main__`, and returns its variables. The file of a module is added to `files`."""
    path = Path(os.path.abspath(script.folder / script.path))
    first = script.folder if script.is_module or script.is_copy else path.resolve().parent
    main, runner = ModuleType("__main__"), sys.modules["__main__"]
    with patch.multiple(sys, argv=[script.path, *script.arguments], path=[str(first), *sys.path]):
        if script.is_module:
            if (spec := find_spec(script.path)) and spec.origin:
                files += [spec.origin, os.path.join(os.path.dirname(spec.origin), "__main__.py")]
            return runpy.run_module(script.path, run_name="__main__", alter_sys=True)
        if not script.is_copy:  # A notebook has none in Jupyter, and the copy's path would mislead it.
            main.__file__ = str(path)
        if path.suffix == ".ipynb":
            # Without it, each child of `multiprocessing` would run the notebook's JSON as a script.
            main.__spec__ = ModuleSpec("__main__", None)
            vars(main).update(notebook_names(), **{"display": display} if shown else {})
        sys.modules["__main__"] = main
        try:
            if shown:
                _run_cells(shown, str(path), vars(main), checkpoints)
            else:
                exec(compile_skipping(_source(path, script.folder).code, str(path)), vars(main))  # noqa: S102
        finally:
            sys.modules["__main__"] = runner
    return vars(main)


def _run_cells(
    shown: ShownCapture, file: str, variables: dict[str, object], checkpoints: Checkpoints
) -> None:
    """Runs the marked code. The fork of a checkpoint goes on with the code of a later request."""
    first_cell = 0
    while True:
        try:
            exec(shown.compile(file, first_cell), variables)  # noqa: S102
        except Resumed as resumed:
            first_cell = resumed.cell
        else:
            return
        assert checkpoints.request.shown
        shown.follow(checkpoints.request.shown)
        _forget_sources()


def _is_library(file: str) -> bool:
    return file.startswith(_LIBRARIES) or "site-packages" in file or "dist-packages" in file


def _is_users_data(file: str) -> bool:
    """Whether a change of a file can change a run. The request stands for the notebook."""
    return not (_is_library(file) or file.startswith(("/proc/", "/sys/")) or file.endswith(".ipynb"))


@cache
def _is_local(file: str) -> bool:
    """Whether a file holds the user's own code."""
    if _is_library(file) or not (file.endswith((".py", ".ipynb")) and os.path.isfile(file)):
        return False
    with bypassed():  # It lists folders that the script does not depend on.
        return not is_installed(file)


@cache
def _location(file: str, line: int, folder: Path) -> Location:
    return _source(Path(os.path.abspath(file)), folder).location(line)


def _failure(error: BaseException, script: Script) -> Failure:
    lines = [(frame.f_code.co_filename, line) for frame, line in traceback.walk_tb(error.__traceback__)]
    stack = tuple(_location(file, line, script.folder) for file, line in lines if _is_local(file))
    if isinstance(error, SystemExit):
        return Failure(
            f"exits with {error.code!r}" if error.code else "exits",
            "script",
            stack,
            bool(error.code),
            is_explicit=True,
        )
    message = str(error).strip().partition("\n")[0][:200]
    is_own = _is_local(lines[-1][0]) or isinstance(error, _MEANINGFUL)
    is_own &= not isinstance(error, UnicodeEncodeError)  # A file's encoding may lack a generated letter.
    if own := [(file, line) for file, line in lines if _is_local(file)]:
        file, line = own[-1]
        is_own = is_own and not only_shows(_source(Path(os.path.abspath(file)), script.folder).code, line)
    return Failure(
        f"raises {type(error).__name__}({message})",
        "script" if is_own else "accident",
        stack,
        is_explicit=_is_raised_by_script(error),
        error_type=type(error).__name__,
    )


def _is_raised_by_script(error: BaseException) -> bool:
    trace = error.__traceback__
    while trace and trace.tb_next:
        trace = trace.tb_next
    if trace is None or not _is_local(trace.tb_frame.f_code.co_filename):
        return False
    return dis.opname[trace.tb_frame.f_code.co_code[trace.tb_lasti]] == "RAISE_VARARGS"


@contextmanager
def _watch(request: Request) -> Iterator[set[Location]]:
    """Collects the watched lines that run."""
    reached: set[Location] = set()

    def trace(frame: FrameType, event: str, _: object) -> _Tracer | None:
        file = frame.f_code.co_filename
        if (
            event == "line"
            and (line := _location(file, frame.f_lineno, request.script.folder)) in request.watched
        ):
            reached.add(line)
        return trace if _is_local(file) else None

    sys.settrace(trace if request.watched else None)
    try:
        yield reached
    finally:
        sys.settrace(None)

"""Sees the files that a cell reads through the user's own modules, whose code tracking cannot wrap.

Python's tracing hook reports the calls of pandas' and polars' readers. It slows other calls down, so it is on only
during a cell that may reach a reading call in such a module, and never beside a debugger.
"""

from __future__ import annotations

import ast
import sys
from collections.abc import Iterator, Mapping
from contextlib import suppress
from functools import partial
from importlib.util import find_spec
from pathlib import Path
from types import FrameType
from typing import Any, Final

from zkp_nb.formats.methods.table_calls import TRACKED_READERS
from zkp_nb.frontends.python.files import called_name
from zkp_nb.frontends.python.own_modules import functions_called, is_own_file, statements_in_file
from zkp_nb.frontends.python.slicing import analyzed_statements
from zkp_nb.notebook.code.step_code import reading_calls
from zkp_nb.notebook.shell import run_files, variables
from zkp_nb.notebook.tracking import reads

_LIBRARIES: Final = ("pandas", "polars")


def begin(cell: str, namespace: Mapping[str, Any]) -> None:
    """Starts to watch, if a cell that is about to run needs it."""
    if sys.gettrace() is None and any(any(reading_calls(node)) for node in _code_of_modules(cell, namespace)):
        sys.settrace(_called)


def begin_in_running_cell(cell: str) -> None:
    """Starts to watch the rest of the cell that turns tracking on, whose calls could not be wrapped."""
    nodes = [statement.node for statement in analyzed_statements(cell)]
    if sys.gettrace() is None and any(any(reading_calls(node)) for node in nodes):
        sys.settrace(_called_by_any_code)
    else:
        with suppress(Exception):  # tracking must not break the user's cell
            begin(cell, variables())


def end() -> None:
    """Stops watching."""
    if sys.gettrace() in (_called, _called_by_any_code):
        sys.settrace(None)


def _code_of_modules(cell: str, namespace: Mapping[str, Any]) -> Iterator[ast.AST]:
    """Yields the code of the user's that a cell calls, imports or runs."""
    nodes = [statement.node for statement in analyzed_statements(cell)]
    yield from (function.node for function in functions_called(nodes, namespace))
    files = [str(file.path) for file in run_files() if file.path.suffix == ".py"]
    for node in nodes:
        if isinstance(node, ast.Import):
            files += filter(None, (_file_of(alias.name) for alias in node.names))
        elif isinstance(node, ast.ImportFrom):
            files += filter(None, [_file_of(node.module or "")])
    for file in files:
        yield from statements_in_file(file)


def _file_of(module: str) -> str:
    """The file of a module of the user's; "" for any other. Nothing is imported."""
    package, *inner = module.split(".")
    with suppress(ImportError, ValueError):
        if spec := find_spec(package):
            folders = spec.submodule_search_locations or ()
            file = f"{Path(next(iter(folders)), *inner)}.py" if inner and folders else spec.origin or ""
            return file if file.endswith(".py") and is_own_file(file) else ""
    return ""


def _called(frame: FrameType, event: str, value: object, *, watches_cells: bool = False) -> Any:
    """Python calls this for every call of a function, so it must reject the others quickly."""
    if frame.f_code.co_name not in TRACKED_READERS or not (
        site := _site_of(frame, watches_cells=watches_cells)
    ):
        return None
    seen = reads.watching(site)
    reads.noting_argument(frame.f_locals.get(frame.f_code.co_varnames[0]))
    frame.f_trace_lines = False

    def happened(frame: FrameType, event: str, value: object) -> Any:
        if event == "return":
            with suppress(Exception):  # It would be raised in the user's code.
                seen(value)
        return happened

    return happened


_called_by_any_code: Final = partial(_called, watches_cells=True)


def _site_of(reader: FrameType, *, watches_cells: bool) -> str:
    """The code of the call in a module of the user's that has started a reader; "" if it was called elsewhere."""
    if not _is_in_library(reader):
        return ""
    caller = reader.f_back
    while caller is not None and _is_in_library(caller):
        if caller.f_code.co_name in TRACKED_READERS:
            return ""
        caller = caller.f_back
    if caller is None:
        return ""
    is_in_cell = caller.f_globals is variables()
    if not (watches_cells if is_in_cell else is_own_file(caller.f_code.co_filename)):
        return ""
    for statement in statements_in_file(caller.f_code.co_filename):
        for call in reading_calls(statement):
            if (
                call.lineno <= caller.f_lineno <= (call.end_lineno or 0)
                and called_name(call) == reader.f_code.co_name
            ):
                return ast.unparse(call)
    return ""


def _is_in_library(frame: FrameType) -> bool:
    return str(frame.f_globals.get("__name__")).partition(".")[0] in _LIBRARIES

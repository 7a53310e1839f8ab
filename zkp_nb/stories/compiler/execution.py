"""Runs a script on stand-ins, and leaves the process as it was."""

from __future__ import annotations

import builtins
import decimal
import os
import sys
import warnings
from collections.abc import Iterator
from contextlib import ExitStack, chdir, contextmanager, suppress
from importlib import invalidate_caches
from importlib.machinery import ModuleSpec
from inspect import getsource
from pathlib import Path
from typing import Final, NoReturn
from unittest.mock import patch

from zkp_nb.frontends.categories import Spreads
from zkp_nb.frontends.symbolic import CONTEXT
from zkp_nb.stories.compiler import hooks
from zkp_nb.stories.compiler.context import CompilerContext
from zkp_nb.stories.compiler.control_flow import flow
from zkp_nb.stories.compiler.control_flow.exceptions import exit_script
from zkp_nb.stories.compiler.control_flow.flow import Join
from zkp_nb.stories.compiler.file_access.files import open_file, print_text
from zkp_nb.stories.compiler.file_access.native_effects import without_native_effects
from zkp_nb.stories.compiler.file_access.public_polars import with_shadows
from zkp_nb.stories.compiler.libraries import substitutes
from zkp_nb.stories.compiler.libraries.environment import ask, from_environment
from zkp_nb.stories.compiler.libraries.imports import compile_code, find_local, run_module
from zkp_nb.stories.compiler.libraries.modules import display
from zkp_nb.stories.compiler.objects.values import HOOKS, Value
from zkp_nb.stories.compiler.schema.hooks import observing_schemas
from zkp_nb.stories.compiler.session import SESSION, Session, Stop, current
from zkp_nb.stories.compiler.shown.hooks import observing_builtins
from zkp_nb.stories.compiler.shown.log import LOG, Log
from zkp_nb.stories.compiler.variables import write_variables

_RECURSION_LIMIT: Final = 6_000
"""Each block of the script takes several frames."""


@contextmanager
def executed(session: Session, spreads: Spreads) -> Iterator[None]:
    """Runs the script of a session. Its stand-ins can be used inside the block."""
    script, context = session.script, CompilerContext(spreads)
    context.types = session.types
    context.is_checked_by_run = script.mode.may_guess
    with ExitStack() as stack:
        stack.callback(SESSION.reset, SESSION.set(session))
        stack.callback(CONTEXT.reset, CONTEXT.set(context))
        stack.callback(sys.setrecursionlimit, sys.getrecursionlimit())
        stack.callback(_forget_modules, session, sys.modules["__main__"])
        stack.enter_context(chdir(script.folder))
        stack.enter_context(warnings.catch_warnings(action="ignore"))
        stack.enter_context(patch.object(sys, "argv", [script.path, *script.arguments]))
        sys.setrecursionlimit(max(sys.getrecursionlimit(), _RECURSION_LIMIT))
        invalidate_caches()
        session.code.builtins = _builtins()
        session.code.substitutes = _substitutes()
        if script.shown.is_on:
            session.headers.counts_shown = True
            stack.callback(LOG.reset, LOG.set(Log()))
            session.code.builtins = session.code.builtins | observing_builtins()
            session.code.builtins[HOOKS] = observing_schemas(session.code.builtins[HOOKS])
        if script.public:
            session.code.builtins = session.code.builtins | {
                HOOKS: with_shadows(session.code.builtins[HOOKS])
            }
        with suppress(Stop), decimal.localcontext(), without_native_effects():
            with flow.entered(end := Join("script", [context.state, session.environment.variables])):
                flow.run_path(end, _run_main)
            if not end.parked:
                session.stop(
                    "The script fails on any data.",
                    "Check that it runs in plain Python.",
                    code="script-fails",
                )
            flow.resume(end)
            write_variables()
        yield


def _run_main() -> None:
    session, script = current(), current().script
    if not script.is_module:
        path = Path(os.path.abspath(script.path))
        session.code.search_path.append(str(script.folder if script.is_copy else path.resolve().parent))
        run_module("__main__", ModuleSpec("__main__", None, origin=str(path)))
        return
    session.code.search_path.append(str(script.folder))
    spec = find_local(script.path)
    if spec and spec.submodule_search_locations is not None:
        spec = find_local(f"{script.path}.__main__")
    if spec is None:
        session.stop(
            f"There is no module {script.path} in this folder.", "Run the command where its source is."
        )
    run_module("__main__", spec)


def _forget_modules(session: Session, main: Value) -> None:
    for name, module in session.code.modules.items():
        if sys.modules.get(name) is module:
            del sys.modules[name]
    sys.modules["__main__"] = main


def _builtins() -> dict[str, Value]:
    return {
        **vars(builtins),
        **dict.fromkeys(("display", "help", "breakpoint"), lambda *_, **__: None),
        **dict.fromkeys(("exit", "quit"), exit_script),
        **dict.fromkeys(("eval", "exec"), _refuse_code),
        **{name: lambda *_, name=name: from_environment(name) for name in ("id", "hash", "dir")},
        "get_ipython": lambda: display("get_ipython"),
        "globals": lambda: next(current().frames(with_libraries=True)).f_globals,
        "locals": lambda: current().variables(with_globals=False),
        "input": ask,
        "print": print_text,
        "open": open_file,
        HOOKS: observing_schemas(hooks),
    }


def _refuse_code(*_: Value) -> NoReturn:
    current().stop(
        "`eval` and `exec` are not supported.", "Write the code in the script, or use a dictionary."
    )


def _substitutes() -> dict[str, Value]:
    variables: dict[str, Value] = {"__builtins__": current().code.builtins, "__name__": "substitutes"}
    exec(compile_code(getsource(substitutes), substitutes.__file__)[0], variables)  # noqa: S102 - our own file
    return {name[1:]: value for name, value in variables.items() if name.startswith("_") and callable(value)}

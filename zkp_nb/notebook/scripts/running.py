"""Runs a script as `python pipeline.py` does, or a module as `python -m package.module`.

It runs as the module `__main__`, with its folder, or the working directory, first on `sys.path`.
"""

from __future__ import annotations

import linecache
import os
import sys
from collections.abc import Callable
from contextlib import nullcontext
from importlib.machinery import ModuleSpec
from importlib.util import find_spec
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING, Final

from zkp_nb.errors import ZkpError
from zkp_nb.frontends.python.script import Script, SourceText, notebook_names, read_source

if TYPE_CHECKING:
    from zkp_nb.notebook.scripts.tracer import Follower

INTERRUPTED: Final = 130
"""Exit code after Ctrl-C."""


def run_script(script: Script, follower: Follower | None = None) -> int:
    """Runs the script and returns Python's exit code. Exceptions are printed as Python prints them.

    Args:
        script: a Python file, a module, or a notebook, whose cells then are one script.
        follower: follows it from its first line. Without one, a notebook runs as it is compiled: without magics.

    Raises:
        ZkpError: it cannot be read.
    """
    name = script.path
    main = ModuleType("__main__")
    if script.is_module:
        _first_on_path(os.getcwd())
        spec = _found(name)
        name = path = str(spec.origin)
        vars(main).update(
            __spec__=spec, __package__=spec.parent, __loader__=spec.loader, __cached__=spec.cached
        )
    else:
        path = os.path.abspath(name)
        _first_on_path(os.path.dirname(os.path.realpath(path)))
    vars(main).update(__file__=path, __builtins__=__builtins__)
    try:
        text: bytes | str = Path(path).read_bytes()
    except OSError as error:
        raise ZkpError(f"{name} cannot be read.", why=f"{error.strerror}.", todo="Check the path.") from None
    if path.endswith(".ipynb"):
        # Without it, each child of `multiprocessing` would run the notebook's JSON as a script.
        main.__spec__ = ModuleSpec("__main__", None)
        text = _notebook_code(read_source(Path(path), script.folder), main, runs_magics=follower is not None)
        linecache.cache[path] = len(text), None, text.splitlines(keepends=True), path
    sys.modules["__main__"] = main
    sys.argv = [name, *script.arguments]
    try:
        code = compile(text, path, "exec", dont_inherit=True)
        if follower:
            follower.adopt(path, vars(main))
        with follower.following() if follower else nullcontext():
            exec(code, vars(main))  # noqa: S102 - this is what was asked for
    except SystemExit as end:
        return _exit_code(end)
    except BaseException as error:  # noqa: BLE001 - whatever ends a script
        _show(error, path)
        return INTERRUPTED if isinstance(error, KeyboardInterrupt) else 1
    finally:
        sys.stdout.flush()
    return 0


def _first_on_path(folder: str) -> None:
    if not sys.flags.safe_path:
        sys.path[0] = folder


def _found(module: str) -> ModuleSpec:
    """What `python -m` runs: the module, or `__main__` of the package. The packages around it are imported."""
    try:
        spec = find_spec(module)
        if spec is not None and spec.submodule_search_locations is not None:
            spec = find_spec(f"{module}.__main__")
        why = f"It is not found from {os.getcwd()}."
    except Exception as error:  # noqa: BLE001 - packages are code of their own
        spec, why = None, f"{type(error).__name__}: {error}."
    if spec is None or not spec.has_location:
        raise ZkpError(
            f"There is no module {module} that can be run.",
            why=why,
            todo=f"Check what python -m {module} says here.",
        )
    return spec


def _notebook_code(source: SourceText, main: ModuleType, *, runs_magics: bool) -> str:
    """The code of a notebook's cells. `main` gets the names that a notebook has without an import."""
    os.environ["MPLBACKEND"] = "agg"  # `plt.show()` must not wait for a window to close.
    if not runs_magics:
        source.refuse_unknown_magics()
        vars(main).update(notebook_names())
        return source.code
    from IPython.core.interactiveshell import InteractiveShell
    from IPython.display import display
    from traitlets.config import Config

    config = Config()
    config.HistoryManager.enabled = False
    shell = InteractiveShell.instance(config=config, user_module=main, user_ns=vars(main))
    vars(main).update(get_ipython=lambda: shell, display=display)
    # This shell has no event loop and no place to show a plot.
    shell.magics_manager.magics["line"]["matplotlib"] = lambda _: None
    code: Callable[[str], str] = shell.transform_cell
    return "\n\n".join(map(code, source.cells))


def _exit_code(end: SystemExit) -> int:
    if end.code is None or isinstance(end.code, int):
        return end.code or 0
    print(end.code, file=sys.stderr)
    return 1


def _show(error: BaseException, path: str) -> None:
    """Prints a traceback of the script, without the runner's own frames."""
    trace = error.__traceback__
    while trace is not None and trace.tb_frame.f_code.co_filename != path:
        trace = trace.tb_next
    sys.excepthook(type(error), error.with_traceback(trace), trace)

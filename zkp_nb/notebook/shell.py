"""The code and variables of this session, whether it runs in IPython, in marimo or as a script."""

from __future__ import annotations

import ast
import linecache
import os
import re
import sys
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from contextlib import contextmanager
from contextvars import Context, ContextVar
from dataclasses import dataclass, field
from datetime import UTC, datetime
from functools import lru_cache
from itertools import dropwhile, islice
from traceback import walk_stack
from types import FrameType, SimpleNamespace
from typing import Any, Final, NamedTuple

from zkp_nb.frontends.python.files import moved_line, one_per_line, statements_of
from zkp_nb.notebook.code.hidden_code import RunFile, assigning_output, with_output_names, with_run_files
from zkp_nb.notebook.code.marimo import cells_of
from zkp_nb.proving.project.committed_tables import VARIABLE_SCOPE, VariableScope
from zkp_nb.proving.project.folders import project_folder
from zkp_nb.proving.project.places import stored_path
from zkp_nb.util.modules import imported

_STRING: Final = r"""('(?:[^'\\\n]|\\.)*'|"(?:[^"\\\n]|\\.)*")"""
_TIMED_CELL: Final = re.compile(rf"get_ipython\(\)\.run_cell_magic\('time', '', {_STRING}\)\s*")
_TIMED_LINE: Final = re.compile(rf"get_ipython\(\)\.run_line_magic\('time', {_STRING}\)$", re.MULTILINE)


class CellRun(NamedTuple):
    """One run of a cell: the number that the notebook shows beside it, its id in the file, and when it began."""

    number: int | None = None
    cell_id: str = ""
    time: str = ""
    has_failed: bool = False


@dataclass
class _LatestCell:
    is_running: bool = False
    run_files: Sequence[RunFile] = ()
    outputs: Mapping[str, int] = field(default_factory=dict)


@dataclass
class _Page:
    """What the front end has said of its notebook.

    Attributes:
        cells: the ids of its code cells, from the top; None if it has said nothing.
        code: by those ids, if it has sent their code too. A cell that runs updates its own.
        earlier_cells, earlier_paths: all that it has had since this kernel started.
        corrections: see `corrections`.
    """

    path: str = ""
    cells: tuple[str, ...] | None = None
    code: dict[str, str] = field(default_factory=dict)
    earlier_cells: frozenset[str] = frozenset()
    earlier_paths: frozenset[str] = frozenset()
    corrections: int = 0


@dataclass(eq=False)
class ScriptShell:
    """Stands for IPython's shell in tracked Python code, which is a notebook with one statement in each cell.

    Attributes:
        user_ns: the variables that were visible after the last statement.
        tracker: its own `Tracker`.
        name_frame: gives a variable to a frame that the running statement hands to zkp_nb, under a keyword or none.
    """

    cells: list[str] = field(default_factory=list)
    user_ns: dict[str, Any] = field(default_factory=dict, repr=False)
    tracker: Any = None
    name_frame: Callable[[object, str], None] = lambda frame, keyword: None


_stored_path: Final = lru_cache(maxsize=8)(stored_path)

_latest = _LatestCell()
_page = _Page()
_cells: list[str] = []
_runs: dict[int, CellRun] = {}
"""By position in `cells`, from 1."""
_numbers: dict[str, int | None] = {}
"""The latest number of each cell, by its id."""
_script: Final = ContextVar[ScriptShell | None]("script", default=None)
"""It takes the notebook's place in one thread, so that several threads can be tracked at once."""
_last_cell: Final = ContextVar[str | None]("last_cell", default=None)


def watch_cells(shell: Any) -> None:
    """Remembers the code of each cell from now on: a front end may keep it out of IPython's own history."""
    global _latest, _page
    if shell_of(shell) is not shell:
        return
    _latest, _page = _LatestCell(), _Page()
    _latest.is_running = cell_frame() is not None
    _cells[:] = shell.history_manager.input_hist_parsed
    _runs.clear()
    _numbers.clear()
    _runs.update((number + 1, CellRun(number)) for number in range(1, len(_cells)))
    if _latest.is_running and len(_cells) in _runs:
        request = getattr(shell, "parent_header", None) or {}
        _note_run(len(_cells), len(_cells) - 1, request.get("metadata", {}).get("cellId"))
    _cells.extend(_silent_cell(shell.user_ns))
    shell.events.register("pre_run_cell", _remember)
    shell.events.register("post_run_cell", _note_end)


def _silent_cell(namespace: Mapping[str, object]) -> list[str]:
    """The running cell, if it is that of `ipython FILE.ipy`. IPython neither stores nor announces it."""
    frames = [frame for frame, _ in walk_stack(sys._getframe())]
    running = [frame for frame in frames if is_cell(frame, namespace)]
    if len(running) != 1 or not any(frame.f_code.co_name == "safe_execfile_ipy" for frame in frames):
        return []
    return ["".join(linecache.getlines(running[0].f_code.co_filename))]


@contextmanager
def as_notebook(script: ScriptShell) -> Iterator[None]:
    """Takes a script for the notebook of this thread."""
    outer_script, outer_scope = _script.get(), VARIABLE_SCOPE.get()
    _script.set(script)
    VARIABLE_SCOPE.set(VariableScope())
    try:
        yield
    finally:
        # A token would not do: a fixture or a generator may end in another context than it began in.
        _script.set(outer_script)
        VARIABLE_SCOPE.set(outer_scope)


def context_of_session() -> Context:
    """Returns the context for a thread that works for this thread's notebook or script. It has nothing else."""
    context = Context()
    context.run(_script.set, _script.get())
    context.run(VARIABLE_SCOPE.set, VARIABLE_SCOPE.get())
    return context


def current_script() -> ScriptShell | None:
    """Returns the script that is tracked in this thread, if any."""
    return _script.get()


def shell_of(shell: Any) -> Any:
    """What knows the code and the variables of this session: a script, if one is followed, else IPython's shell."""
    return _script.get() or shell


def cells() -> list[str]:
    """The code of every cell that ran, oldest first, with one statement on each line."""
    code = [*map(one_per_line, _typed_cells())]
    last = _last_cell.get()
    return code if last is None else [*code[:-1], last]


@contextmanager
def with_last_cell(code: str) -> Iterator[None]:
    """Lets `cells` end with other code than that of the running cell, in this thread alone."""
    token = _last_cell.set(code)
    try:
        yield
    finally:
        _last_cell.reset(token)


def cell_run(position: int) -> CellRun:
    """Returns the run of the cell at a position in `cells`, which counts from 1 as in `VariableAt`."""
    return CellRun() if _script.get() else _runs.get(position, CellRun())


def cell_runs() -> dict[int, CellRun]:
    """Returns all runs by their positions. Any thread may ask."""
    return {} if _script.get() else _runs.copy()


def hear_of_notebook(name: str, cell_ids: Sequence[str], sources: Sequence[str] = ()) -> None:
    """Takes the notebook's file name and cells from the front end. A kernel knows only the name that it began with."""
    global _page
    started_as = os.environ.get("JPY_SESSION_NAME", "")
    folder = os.path.dirname(started_as) if os.path.isabs(started_as) else current_shell().starting_dir
    _page = _Page(
        os.path.join(folder, os.path.basename(name)),
        tuple(cell_ids),
        _with_code_that_ran(dict(zip(cell_ids, map(_as_python, sources), strict=False))),
        _page.earlier_cells.union(cell_ids),
        _page.earlier_paths | {notebook_path()},
        _page.corrections,
    )


@lru_cache(maxsize=4096)
def _as_python(source: str) -> str:
    """Returns a cell as it would be in `cells`, or as it is if IPython cannot read it."""
    try:
        return untimed(current_shell().input_transformer_manager.transform_cell(source))
    except SyntaxError, ValueError, RuntimeError:
        return source


def _with_code_that_ran(code: dict[str, str]) -> dict[str, str]:
    """Adds to each edited cell the code of its last run, whose frames stay until it runs again."""
    last_runs = {run.cell_id: position for position, run in cell_runs().items() if run.cell_id in code}
    for cell_id, position in last_runs.items():
        ran, edited = untimed(_cells[position - 1]), code[cell_id]
        if ran != edited and statements_of(ran):
            code[cell_id] = f"{ran}\n{edited}" if statements_of(edited) else ran
    return code


def cell_order() -> Sequence[str]:
    """Returns the ids of the notebook's code cells from the top; none if the front end has not sent them."""
    return () if _script.get() else _page.cells or ()


def code_of_cells() -> Mapping[str, str]:
    """Returns the code of the notebook's cells by their ids, from the top; empty if the front end has not sent it."""
    return {} if _script.get() else _page.code


def notebook_cells() -> frozenset[str] | None:
    """Returns the ids of the code cells that the notebook has or has had in this session; None if that is unknown."""
    return None if _page.cells is None else _page.earlier_cells.union(_numbers.copy())


def deleted_cells() -> frozenset[str]:
    """Returns the ids of the code cells that were deleted during this session."""
    return _page.earlier_cells.difference(_page.cells or ())


def corrections() -> int:
    """Returns how many runs were of a cell that had run before, or that stands above one that had."""
    return _page.corrections


def notebook_paths() -> frozenset[str]:
    """Returns every `notebook_path` that this session has had."""
    return _page.earlier_paths | {notebook_path()}


def latest_number(cell_id: str) -> int | None:
    """Returns the number of the last run of a cell; None if it has not run in this session."""
    return _numbers.get(cell_id)


def notebook_path() -> str:
    """Returns the path of this session's notebook or script from the project's folder; empty if it is not known."""
    names = variables()
    known = names.get("__vsc_ipynb_file__") or _page.path or names.get("__file__")
    known = known or os.environ.get("JPY_SESSION_NAME")
    if not (isinstance(known, str) and known.endswith((".ipynb", ".py", ".ipy"))):
        return ""
    return _stored_path(project_folder(), known) if os.path.isabs(known) else known


def running_line(frame: FrameType, instruction: int | None = None) -> int:
    """The line of the last of `cells` that a frame is at, or that has one of its instructions."""
    line, column = position_of(frame, instruction)
    line += sum(file.added for file in _latest.run_files if file.line <= line)
    return moved_line(next(reversed(_typed_cells()), ""), line, column)


def position_of(frame: FrameType, instruction: int | None = None) -> tuple[int, int]:
    """The line and the column of an instruction of a frame; by default of the running one."""
    index = max(frame.f_lasti if instruction is None else instruction, 0) // 2
    line, _, column, _ = next(islice(frame.f_code.co_positions(), index, None))
    return line or frame.f_lineno, column or 0


def _typed_cells() -> list[str]:
    if script := _script.get():
        return [*map(untimed, script.cells)]
    shell = current_shell()
    return list(
        map(untimed, _cells or (shell.history_manager.input_hist_parsed if shell is not None else ()))
    )


@lru_cache(maxsize=4096)
def untimed(cell: str) -> str:
    """A transformed cell with the code of `%%time` and `%time` in place of these magics, which run it once."""
    if not (_TIMED_CELL.match(cell) or _TIMED_LINE.search(cell)) or not statements_of(cell):
        return cell
    if timed := _TIMED_CELL.fullmatch(cell):
        return untimed(current_shell().transform_cell(ast.literal_eval(timed[1])))
    plain = _TIMED_LINE.sub(lambda timed: ast.literal_eval(timed[1]), cell)
    return plain if statements_of(plain) else cell


def script_arguments() -> list[str]:
    """The command-line arguments of the script being followed; empty in a notebook."""
    return sys.argv[1:] if _script.get() else []


def variables() -> Mapping[str, Any]:
    """The global variables of the notebook or script."""
    shell = current_shell()
    return vars(sys.modules["__main__"]) if shell is None else shell.user_ns


def is_cell(frame: FrameType, variables: Mapping[str, Any] | None) -> bool:
    """Whether a frame of the interpreter runs a cell itself, and no function that it calls."""
    if frame.f_globals is not variables or not frame.f_code.co_name.startswith(("<module>", "<cell line")):
        return False
    # The body of `%%time` is the cell. The statement of `%time` is one line of the cell around it.
    return not is_timed(frame) or bool(frame.f_back and frame.f_back.f_locals.get("cell"))


def is_in_cell() -> bool:
    """Whether a cell has begun and not ended. While it awaits something, the kernel may handle a widget's messages."""
    return _latest.is_running


def cell_frame() -> FrameType | None:
    """The frame of the cell that this thread is running, if any. A file of `%run` is a part of that cell."""
    namespace = getattr(current_shell(), "user_ns", None)
    innermost = None
    for frame, _ in walk_stack(sys._getframe()):
        if innermost is None and is_cell(frame, namespace):
            if not _latest.run_files:
                return frame
            innermost = frame
        elif frame.f_code.co_name in ("safe_execfile", "safe_execfile_ipy"):
            innermost = None
    return innermost


def run_files() -> Sequence[RunFile]:
    """The files whose code is a part of the last of `cells`."""
    return () if _script.get() else _latest.run_files


def outputs_read() -> Mapping[str, int]:
    """For each output such as `_` that the last of `cells` reads, the position of the cell that displayed it."""
    return {} if _script.get() else _latest.outputs


def is_timed(frame: FrameType) -> bool:
    """Whether a frame runs the code of `%%time` or `%time`."""
    return frame.f_code.co_filename.startswith("<timed ")


def current_shell() -> Any:
    """The IPython shell or its stand-in; None in plain Python."""
    ipython = imported("IPython")
    return shell_of(None if ipython is None else ipython.get_ipython()) or _marimo()


def _marimo() -> Any:
    """Stands for a shell in a marimo notebook, whose file has the code of its cells."""
    marimo = imported("marimo")
    if marimo is None or not marimo.running_in_notebook():
        return None
    main = vars(sys.modules["__main__"])
    cells = cells_of("".join(linecache.getlines(main.get("__file__") or "")))
    return SimpleNamespace(user_ns=main, history_manager=SimpleNamespace(input_hist_parsed=cells))


def _remember(info: Any) -> None:
    global _latest
    if _script.get():  # Tracked code has run a cell, which is one statement of that code.
        return
    shell = current_shell()
    cell = getattr(info, "transformed_cell", None) or shell.transform_cell(info.raw_cell)
    cell, files = with_run_files(cell)
    cell, names = with_output_names(cell)
    _latest = _LatestCell(True, files, _name_outputs(names, shell.user_ns))
    _cells.append(cell)
    if info.store_history:
        cell_id = getattr(info, "cell_id", None)
        _note_run(len(_cells), shell.displayhook.prompt_count, cell_id)
        if cell_id in _page.code:
            _page.code[cell_id] = _as_python(info.raw_cell)
    elif any(is_cell(frame, shell.user_ns) for frame, _ in walk_stack(None)):
        # A magic such as %%capture runs its body as another cell.
        _runs[len(_cells)] = cell_run(len(_cells) - 1)


def _note_run(position: int, number: int, cell_id: str | None) -> None:
    _runs[position] = CellRun(number, cell_id or "", datetime.now(UTC).isoformat(timespec="milliseconds"))
    if cell_id:
        below = dropwhile(lambda other: other != cell_id, _page.cells or ())
        _page.corrections += any(other in _numbers for other in (cell_id, *below))
        _numbers[cell_id] = number


def _note_end(result: object) -> None:
    if getattr(result, "error_in_exec", None) is not None and len(_cells) in _runs:
        _runs[len(_cells)] = _runs[len(_cells)]._replace(has_failed=True)
    _latest.is_running = cell_frame() is not None  # A magic such as %%capture runs its body as another cell.


def _name_outputs(names: Collection[str], namespace: Mapping[str, Any]) -> dict[str, int]:
    """Lets the cells that displayed some outputs assign them, and returns the positions of those cells."""
    displayed = namespace.get("_oh") or {}
    positions = {}
    for name in names:
        numbers = [number for number, value in displayed.items() if value is namespace.get(name)]
        runs = (position for position, run in reversed(_runs.items()) if run.number in numbers[-1:])
        if position := next(runs, 0):
            positions[name] = position
            _cells[position - 1] = assigning_output(one_per_line(untimed(_cells[position - 1])), name)
    return positions

"""Traces a running script, and passes each statement to tracking as if it were a notebook cell.

Python's tracing hook reports each line, also inside functions, without modifying the script. Functions
outside the script's folder are not traced: a call to one counts as one step. Also not traced are functions
that a library calls with a frame (as `apply` does for each group), other threads, and loop iterations after
the first few.
"""

from __future__ import annotations

import ast
import inspect
import os
import re
import sys
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from itertools import chain, count
from keyword import iskeyword
from pathlib import Path
from types import FrameType
from typing import Any, Final

from zkp_nb.errors import ZkpError
from zkp_nb.notebook import session
from zkp_nb.notebook.code.literals import ARGUMENT, RUN_TIME
from zkp_nb.notebook.scripts.cell_synthesis import cell, expression, is_constant, place
from zkp_nb.notebook.scripts.files import FUNCTIONS, FileCall, file_call, read_again
from zkp_nb.notebook.scripts.runs import Run, own_names, shared_names
from zkp_nb.notebook.scripts.shell import ScriptShell
from zkp_nb.notebook.scripts.source import Source, Sources, given, within
from zkp_nb.notebook.shell import position_of
from zkp_nb.notebook.tracking.versions import is_followed
from zkp_nb.table.exports import is_of

MAX_TURNS: Final = 64
"""The maximum number of times that a statement is traced, over all iterations and calls."""

_PAUSING: Final = inspect.CO_GENERATOR | inspect.CO_COROUTINE | inspect.CO_ASYNC_GENERATOR
_COMPREHENSIONS: Final = ("<listcomp>", "<genexpr>")

MAX_IDLE: Final = 100_000
"""After this many skipped lines of a loop, line tracing is turned off."""

_Trace = Callable[[FrameType, str, Any], Any]


class Follower:
    """Follows what runs in a `with` block.

    Args:
        folder: where the script is.
        on_file: called for each table that was read from a file or written to one, while the shell has a variable for
            it.

    Attributes:
        trouble: why the rest of the script was not followed; empty where all was.
    """

    def __init__(self, folder: Path, shell: ScriptShell, on_file: Callable[[FileCall, object], None]) -> None:
        self._shell = shell
        self._on_file = on_file
        self._sources = Sources(folder)
        self._stack: list[Run] = []
        self._times: Counter[ast.AST | None] = Counter()
        self._often = set[ast.AST | None]()
        self._in_library = False
        self._missed = False  # whether any code ran untracked
        self._idle = 0  # lines skipped since then
        self.trouble = ""

    def __enter__(self) -> Follower:
        try:
            session.project()
        except ZkpError as error:  # the script runs all the same
            self.trouble = f"Nothing was followed. {error}"
            return self
        if sys.platform != "win32":  # a forked process has no proving thread
            os.register_at_fork(after_in_child=lambda: sys.settrace(None))
        sys.settrace(self._called)
        return self

    def __exit__(self, *_: object) -> None:
        if sys.gettrace() != self._called and not self.trouble:
            self.trouble = (
                "Not all was followed: a debugger, or another tool, took Python's tracing for itself."
            )
        sys.settrace(None)

    def _lost(self, frame: FrameType, error: Exception) -> None:
        """Stops tracking after an internal error, which must not affect the script."""
        self.trouble = f"Nothing was followed from line {frame.f_lineno} on ({type(error).__name__})."
        sys.settrace(None)

    # -- what runs ----------------------------------------------------------------------------

    def _called(self, frame: FrameType, event: str, value: Any) -> _Trace | None:
        """Python calls this on every function call, so it must reject irrelevant ones quickly."""
        code = frame.f_code
        if self._in_library or (code.co_filename in self._sources.foreign and code.co_name not in FUNCTIONS):
            return None
        try:
            source = self._sources.of(code.co_filename)
            if source is None:
                call = file_call(frame)
                return None if call is None else self._until_done(call, frame)
            run = self._begun(frame, source)
            return None if run is None else self._through(run)
        except Exception as error:  # noqa: BLE001
            self._lost(frame, error)
            return None

    def _through(self, run: Run) -> _Trace:
        def happened(frame: FrameType, event: str, value: Any) -> _Trace | None:
            try:
                if event in ("line", "opcode"):
                    now = run.lines.get(frame.f_lineno)
                    # Only the column tells statements on one line apart, so there each instruction is traced.
                    shared = run.source.shared.get(frame.f_lineno)
                    frame.f_trace_opcodes = bool(shared) and now not in self._often
                    if shared:
                        at = position_of(frame)
                        now = next((it for it in shared[::-1] if (it.lineno, it.col_offset) <= at), shared[0])
                    if now is not run.statement:
                        self._go_on(run, now)
                elif event == "exception":
                    run.failed, run.returned = True, None
                elif event == "return":
                    self._end(run, value)
            except Exception as error:  # noqa: BLE001
                self._lost(frame, error)
                return None
            return happened

        return happened

    def _begun(self, frame: FrameType, source: Source) -> Run | None:
        """The `Run` for a file or function that starts; None if it is not traced."""
        code = frame.f_code
        if code.co_name == "<module>":
            self._stack.append(Run(frame, source, self._sources, source.statements(None)))
            return self._stack[-1]
        function = source.function(code)
        if function is None or code.co_flags & _PAUSING:
            return None
        self._times[function] += 1
        if self._times[function] > MAX_TURNS + 1:
            return None
        above = self._stack[-1] if self._stack else None
        if above is not None:
            above.frame.f_trace_lines = True
        site = self._site(frame.f_back)
        if self._times[function] > MAX_TURNS:
            if above is not None and site is not None:
                above.gave(site, None)
            return None
        arguments: Mapping[str, ast.expr] = {}
        names: Mapping[str, str] = {}
        if above is not None and site is not None and site not in above.source.repeated:
            arguments = given(function, site)
            names = shared_names(function, site, arguments, above)
        elif any(map(is_followed, frame.f_locals.values())):
            return None
        names = own_names(function.name, [*code.co_varnames, *code.co_cellvars], self._variables(), names)
        run = Run(frame, source, self._sources, source.statements(function), site, names)
        said = self._said(run, arguments)
        self._stack.append(run)
        if said:
            self._ran(said)
        return run

    def _said(self, run: Run, arguments: Mapping[str, ast.expr]) -> str:
        """Code that assigns the function's arguments to its parameters."""
        made: dict[str, str] = {}
        constants = []
        for name, value in dict(run.frame.f_locals).items():
            called = run.called(name)
            if is_constant(value):
                # Without an argument it came through a wrapper, is a default of the function, or a library passed it.
                given = arguments.get(name) or self._passed_above(name, value)
                source = (
                    f"{run.frame.f_code.co_name}()"
                    if given is None
                    else ast.unparse(expression(given, self._stack[-1].names, self._stack[-1].results))
                )
                constants.append(f"{called} = {value!r}{RUN_TIME}{source}{ARGUMENT if given else ''}")
            elif name in arguments:
                above = self._stack[-1]
                made[called] = ast.unparse(expression(arguments[name], above.names, above.results))
        lines = [f"{name} = {each}" for name, each in made.items() if name != each]
        if len(lines) > 1 and any(re.search(rf"\b{name}\b", each) for name in made for each in made.values()):
            lines = [f"{', '.join(made)} = {', '.join(made.values())}"]  # all at once, as in `a, b = b, a`
        return "\n".join([*lines, *constants])

    def _passed_above(self, name: str, value: object) -> ast.expr | None:
        """The literal argument with this value in a call that is still running, such as that of a decorator."""
        for statement in (run.statement for run in self._stack if run.statement is not None):
            for call in (each for each in within(statement) if isinstance(each, ast.Call)):
                for argument in (*call.args, *(each.value for each in call.keywords if each.arg == name)):
                    if isinstance(argument, ast.Constant) and repr(argument.value) == repr(value):
                        return argument
        return None

    def _go_on(self, run: Run, statement: ast.stmt | None) -> None:
        """Finishes the current statement and starts the next."""
        if statement in self._often:
            if run.statement is not None:
                self._finish(run)
            self._missed = True
            self._idle += 1
            # Line tracing makes a long loop slow, so it stops until the next relevant call.
            run.frame.f_trace_lines = self._idle < MAX_IDLE
            return
        self._finish(run)
        run.statement = statement
        if self._missed:
            self._look()
        if statement is not None:
            self._times[statement] += 1
            if self._times[statement] >= MAX_TURNS:
                self._often.add(statement)

    def _finish(self, run: Run) -> None:
        """Passes the finished statement to tracking."""
        if run.returned is not None:  # only the ends of `with` and `try` follow
            return
        statement, run.statement = run.statement, None
        if run.failed:
            self._ran("")
        elif isinstance(statement, ast.Return):
            run.returned = expression(statement.value, run.names, run.results)
            return
        elif statement is not None and (code := cell(statement, run.names, run.results, run.values)):
            self._ran(code)
        run.failed = False
        run.results = {}
        run.kept = {}

    def _end(self, run: Run, value: Any) -> None:
        failed = run.failed
        self._finish(run)
        at = self._stack.index(run)
        if at and run.site is not None and not failed:
            above = self._stack[at - 1]
            result = run.returned or (ast.Constant(None) if value is None else None)
            if run.site not in above.source.repeated:
                above.kept |= run.variables
            elif is_followed(value):  # each iteration returns a different value
                said = "" if result is None else ast.unparse(result)
                result = self._hold(above, [run.frame.f_code.co_name], said, value)
            above.gave(run.site, result)
        del self._stack[at:]

    def _site(self, caller: FrameType | None) -> ast.Call | None:
        """The call of the running statement that a frame of the interpreter is in."""
        above = self._stack[-1] if self._stack else None
        if caller is None or above is None or above.statement is None:
            return None
        if caller is not above.frame and caller.f_code.co_name not in _COMPREHENSIONS:
            return None
        if self._sources.of(caller.f_code.co_filename) is not above.source:
            return None
        found = above.source.call(caller)
        return found if any(each is found for each in within(above.statement)) else None

    # -- variables ----------------------------------------------------------------------------

    def _ran(self, code: str) -> None:
        self._shell.ran(code, self._variables())

    def _look(self) -> None:
        """Reports the changes made by untracked code, as a cell without code."""
        self._missed, self._idle = False, 0
        self._ran("")

    def _variables(self) -> dict[str, Any]:
        """All visible variables, by their names in the notebook."""
        found: dict[str, Any] = {}
        for run in self._stack:
            found |= {name: each for name, each in run.frame.f_globals.items() if not name.startswith("__")}
        for run in self._stack:
            found |= run.variables
        return found

    def _hold(self, run: Run, names: Sequence[str], code: str, value: object) -> ast.Name:
        """A variable for a frame that has none, until the running statement is done."""
        plain = [re.sub(r"\W+", "_", name).strip("_") for name in names]
        plain = [name if name.isidentifier() and not iskeyword(name) else f"data_{name}" for name in plain]
        taken = self._variables()
        names_left = chain(plain, (f"{plain[-1]}_{number}" for number in count(2)))
        free = next(name for name in names_left if name not in taken)
        run.kept[free] = value
        self._ran(f"{free} = {code}" if code else "")
        return ast.Name(free, ast.Load())

    # -- files --------------------------------------------------------------------------------

    def _until_done(self, call: FileCall, frame: FrameType) -> _Trace | None:
        """Waits for the end of a call that reads or writes a file."""
        if not self._stack:
            return None
        self._stack[-1].frame.f_trace_lines = True
        caller = frame.f_back
        while caller is not None and self._sources.of(caller.f_code.co_filename) is None:
            caller = caller.f_back
        site = self._site(caller)
        if site is None or call.function != getattr(site.func, "attr", getattr(site.func, "id", "")):
            site = None
        failed = False

        def happened(frame: FrameType, event: str, value: Any) -> _Trace | None:
            nonlocal failed
            if event == "return":
                self._in_library = False
                try:
                    if not failed:
                        self._done(call, site, value)
                except Exception as error:  # noqa: BLE001
                    self.trouble = f"Nobody looked at {call.path} ({type(error).__name__})."
                return None
            failed = event == "exception"
            return happened

        self._in_library = True
        return happened

    def _done(self, call: FileCall, site: ast.Call | None, value: Any) -> None:
        """Passes a table that was read or written to tracking. Without a variable, it is named after the file."""
        run = self._stack[-1]
        file = Path(call.path).name
        names = [file.partition(".")[0], file]
        if call.written is None:
            frame = value.collect() if is_of(value, "polars", "LazyFrame") else value
            self._times[site] += 1
            if site is None or not is_followed(frame):
                return
            if self._times[site] > MAX_TURNS:
                run.gave(site, None)
                return
            others = {each: known for each, known in run.results.items() if each != place(site)}
            said = ast.unparse(expression(site, run.names, others))
            run.gave(site, self._hold(run, names, said, frame))
        else:
            if self._missed:
                self._look()
            frame, said = call.written, ""
            if site is not None and isinstance(site.func, ast.Attribute):
                said = ast.unparse(expression(site.func.value, run.names, run.results))
            if is_of(frame, "polars", "LazyFrame"):
                frame, said = read_again(call), said and f"{said}.collect()"
            followed = (each for name, each in self._variables().items() if not name.startswith("_"))
            if not any(each is frame for each in followed):
                self._hold(run, names, said, frame)
        self._on_file(call, frame)

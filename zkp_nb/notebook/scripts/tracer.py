"""Traces running Python code, and passes each statement to tracking as if it were a notebook cell.

Python's monitoring reports each line, also inside functions, without modifying the code. The functions of libraries are
not traced: a call to one counts as one step. Also not traced are functions that a library calls with a frame (as
`apply` does for each group), generators, other threads, and loop iterations after the first few.
"""

from __future__ import annotations

import ast
import inspect
import linecache
import re
from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from functools import lru_cache
from types import CodeType, FrameType, FunctionType
from typing import Any, Final

from zkp_nb.errors import ZkpError
from zkp_nb.frontends.python.slicing import written_by
from zkp_nb.notebook import session
from zkp_nb.notebook.code.literals import ARGUMENT, RUN_TIME
from zkp_nb.notebook.scripts import monitoring
from zkp_nb.notebook.scripts.cell_synthesis import (
    cell,
    expression,
    is_constant,
    item_of_loop,
    place,
    runs_as_one,
)
from zkp_nb.notebook.scripts.files import FUNCTIONS, FileCall, file_call, read_again
from zkp_nb.notebook.scripts.native_files import NativeFiles
from zkp_nb.notebook.scripts.notebook import Notebook, names_for
from zkp_nb.notebook.scripts.runs import Loop, Run, own_names, shared_names
from zkp_nb.notebook.scripts.source import Function, Source, Sources, given, stored, within
from zkp_nb.notebook.shell import ScriptShell, position_of
from zkp_nb.notebook.tracking.reads import Read
from zkp_nb.notebook.tracking.tracker import can_have_version
from zkp_nb.notebook.tracking.versions import is_followed
from zkp_nb.notebook.unnamed import frame_given_by
from zkp_nb.table.exports import is_of

MAX_TURNS: Final = 64
"""The maximum number of times that a statement is traced, over all iterations and calls."""

_PLAIN_CALL_TURNS: Final = 8
"""A call that touches no frame, and returns a constant, counts as so many turns."""

_PAUSING: Final = inspect.CO_GENERATOR | inspect.CO_COROUTINE | inspect.CO_ASYNC_GENERATOR
_COMPREHENSIONS: Final = ("<listcomp>", "<genexpr>")

_MAX_IDLE: Final = 100
"""After so many events in a row that tell nothing, their places are switched off until the next traced statement."""

_MAX_IDLE_AMONG_THREADS: Final = 20_000
"""The same while other threads are tracked too, which may need those places."""

_DECORATORS: Final = "zkp_nb.notebook.scripts.blocks"


class Follower:
    """The tracer of one thread; see `monitoring.Listener`.

    Args:
        on_file: called for each table that was read from a file or written to one, while the shell has a variable for
            it.

    Attributes:
        is_lost: it follows nothing any more.
    """

    def __init__(self, shell: ScriptShell, on_file: Callable[[FileCall, object], None]) -> None:
        self._on_file = on_file
        self._sources = Sources()
        self._stack: list[Run] = []
        self._notebook = Notebook(shell, self._stack)
        self._native = NativeFiles(self._notebook, on_file)
        self._times: Counter[ast.AST | None] = Counter()
        self._often = set[ast.AST | None]()
        self._library: tuple[FrameType, FileCall, ast.Call | None] | None = None  # the running read or write
        self._missed = False  # whether any code ran untracked
        self._idle = 0
        self._switched_off = set[CodeType]()
        self.is_lost = False
        self._entry_call: ast.Call | None = None
        self._trouble = ""
        shell.name_frame = self._name_frame

    @property
    def trouble(self) -> str:
        """What was not followed, and why; empty where all was."""
        return self._trouble or self._native.trouble

    @contextmanager
    def following(self) -> Iterator[None]:
        """Follows the functions and modules that begin to run in this thread. If it cannot, they run all the same."""
        with ExitStack() as stack:
            try:
                session.project()
                stack.enter_context(monitoring.listening(self))
            except ZkpError as error:
                self._trouble, self.is_lost = f"Nothing was followed. {error}", True
            yield
        self._stack.clear()

    def adopt(self, file: str, members: Mapping[str, Any]) -> None:
        """See `Sources.adopt`."""
        self._sources.adopt(file, members)

    def expect(self, function: object, caller: FrameType | None) -> None:
        """Prepares for a function that a frame is about to call. The literals of that call count as written."""
        if type(function) is FunctionType:
            self.adopt(function.__code__.co_filename, function.__globals__)
            self._require_source(function.__code__.co_filename)
        if caller is not None and not self._stack:
            with self._guarded(caller):
                source = self._sources.of(caller.f_code.co_filename)
                self._entry_call = source.call(caller) if source else None

    @contextmanager
    def in_block(self, frame: FrameType) -> Iterator[None]:
        """Follows the rest of a `with` block of a running frame, unless that frame is followed already."""
        run = None
        with self._guarded(frame):
            if not (self.is_lost or any(other.frame is frame for other in self._stack)):
                run = self._begin_block(frame)
        try:
            yield
        finally:
            if run in self._stack and run is not None:
                with self._guarded(frame):
                    self._end(run, None)

    def _begin_block(self, frame: FrameType) -> Run | None:
        code = frame.f_code
        self.adopt(code.co_filename, frame.f_globals)
        source = self._sources.of(code.co_filename)
        if source is None or not self._require_source(code.co_filename):
            return None
        function = source.function(code)
        lines = source.statements(function)
        block = lines.get(frame.f_lineno)
        body: Sequence[ast.stmt] = (function or source.tree).body
        if isinstance(block, ast.With):
            lines = {line: statement for line, statement in lines.items() if statement is not block}
            body = block.body
        local_names = [*code.co_varnames, *code.co_cellvars] if function else []
        names = own_names(code.co_name, local_names, self._notebook.variables(), {})
        run = Run(frame, source, self._sources, lines, own=names, is_entry=True)
        self._push(run)
        self._notebook.introduce(run, body, function, frame.f_lineno)
        if function and (constants := self._constant_parameters(run, function)):
            self._notebook.add_cell(constants)
        return run

    def _require_source(self, file: str) -> bool:
        if not linecache.getlines(file):
            self._trouble = f"The code of {file} cannot be read, so it was not followed. Put it into a file."
            return False
        return True

    @contextmanager
    def _guarded(self, frame: FrameType) -> Iterator[None]:
        """Stops following after an internal error, which must not affect the user's code."""
        try:
            yield
        except Exception as error:  # noqa: BLE001
            self._trouble = f"Nothing was followed from line {frame.f_lineno} on ({type(error).__name__})."
            self.is_lost = True

    # -- what runs ----------------------------------------------------------------------------

    def may_follow(self, code: CodeType) -> bool:
        """See `monitoring.Listener`."""
        return code.co_name in FUNCTIONS or self._sources.has(code.co_filename)

    def started(self, frame: FrameType) -> bool:
        """See `monitoring.Listener`."""
        if self._library or self.is_lost:
            return True
        with self._guarded(frame):
            if (source := self._sources.of(frame.f_code.co_filename)) is None:
                self._begin_file_call(frame)
            elif not self._may_begin(frame.f_code, source):
                return self._is_still_wanted(frame)
            else:
                self._begin(frame, source)
        return True

    def moved(self, frame: FrameType) -> bool:
        """See `monitoring.Listener`."""
        if (run := self._run_of(frame)) is None:
            return self._is_still_wanted(frame)
        now = run.lines.get(frame.f_lineno)
        if shared := run.source.shared.get(frame.f_lineno):  # Only the column tells these statements apart.
            at = position_of(frame)
            now = next((it for it in shared[::-1] if (it.lineno, it.col_offset) <= at), shared[0])
        if now is run.statement:
            return self._is_still_wanted(frame)
        with self._guarded(frame):
            self._go_on(run, now)
        return run.statement is now or self._is_still_wanted(frame)

    def raised(self, frame: FrameType) -> bool:
        """See `monitoring.Listener`."""
        run = self._run_of(frame)
        if run is None or run.statement is None:
            return self._is_still_wanted(frame)
        run.failed, run.returned = True, None
        return True

    def ended(self, frame: FrameType, value: Any, *, failed: bool) -> bool:
        """See `monitoring.Listener`."""
        if self._library and self._library[0] is frame:
            (_, call, site), self._library = self._library, None
            try:
                if not failed:
                    self._done(call, site, value)
            except Exception as error:  # noqa: BLE001
                self._trouble = f"Nobody looked at {call.path} ({type(error).__name__})."
        elif (run := self._run_of(frame)) is not None:
            run.failed |= failed
            with self._guarded(frame):
                self._end(run, value)
        elif frame.f_code.co_name not in FUNCTIONS:
            return self._is_still_wanted(frame)
        return True

    def _run_of(self, frame: FrameType) -> Run | None:
        if not self.is_lost:
            for run in reversed(self._stack):
                if run.frame is frame:
                    return run
        return None

    def _is_still_wanted(self, frame: FrameType) -> bool:
        """Counts an event that tells nothing, and returns False once there have been too many."""
        self._idle += 1
        if self._idle < (_MAX_IDLE if monitoring.is_alone() else _MAX_IDLE_AMONG_THREADS):
            return True
        self._switched_off.add(frame.f_code)
        return False

    def _watch(self, run: Run) -> None:
        """Asks for the events of a run, also where they were switched off."""
        code = run.frame.f_code
        has_semicolons = not run.source.shared.keys().isdisjoint(run.lines)
        events = monitoring.INSTRUCTIONS if has_semicolons else monitoring.LINES
        monitoring.watch(code, events, again=code in self._switched_off)
        self._switched_off.discard(code)

    def _push(self, run: Run) -> None:
        self._stack.append(run)
        self._watch(run)

    def _is_entry(self) -> bool:
        """Whether no traced code is running. A fixture may have opened the block, and then have yielded."""
        frame = self._stack[-1].frame if self._stack else None
        return frame is None or (bool(frame.f_code.co_flags & _PAUSING) and frame.f_back is None)

    def _may_begin(self, code: CodeType, source: Source) -> bool:
        """Counts a call, and returns False if no further call of that code is traced."""
        if code.co_name == "<module>":
            return True
        function = source.function(code)
        if function is None or (code.co_flags & _PAUSING and self._stack):
            return False
        self._times[function] += 1
        return self._times[function] <= MAX_TURNS + 1

    def _begin(self, frame: FrameType, source: Source) -> None:
        """Starts the `Run` of a file or a function, if it is traced."""
        code = frame.f_code
        if (function := source.function(code)) is None:
            self._notebook.note_module(frame.f_globals)
            self._push(Run(frame, source, self._sources, source.statements(None)))
            return
        is_entry = self._is_entry()
        above = None if is_entry else self._stack[-1]
        site = self._site(frame.f_back)
        if self._times[function] > MAX_TURNS:
            if above is not None and site is not None:
                above.gave(site, None)
            return
        arguments: Mapping[str, ast.expr] = {}
        names: Mapping[str, str] = {}
        if above is not None and site is not None and site not in above.source.repeated:
            arguments = given(function, site)
            names = shared_names(function, site, arguments, above)
        elif not is_entry and any(map(is_followed, frame.f_locals.values())):
            return
        names = own_names(
            function.name, [*code.co_varnames, *code.co_cellvars], self._notebook.variables(), names
        )
        run = Run(frame, source, self._sources, source.statements(function), site, names, is_entry=is_entry)
        said = self._said(run, arguments)
        self._push(run)
        if is_entry or self._times[function] == 1:
            self._notebook.introduce(run, function.body, function, 0)
        if said:
            self._notebook.add_cell(said)

    def _constant_parameters(self, run: Run, function: Function) -> str:
        """Code for the constants that the function around a block was given, and has kept."""
        parameters = {node.arg for node in ast.walk(function.args) if isinstance(node, ast.arg)}
        kept = {run.called(name) for name in parameters - stored(function)}
        self._entry_call = None
        if (caller := run.frame.f_back) and (source := self._sources.of(caller.f_code.co_filename)):
            self._entry_call = source.call(caller)
        lines = self._said(run, {}).split("\n")
        return "\n".join(line for line in lines if line.partition(" ")[0] in kept)

    def _said(self, run: Run, arguments: Mapping[str, ast.expr]) -> str:
        """Code that assigns the function's arguments to its parameters."""
        made: dict[str, str] = {}
        constants = []
        for name, value in dict(run.frame.f_locals).items():
            called = run.called(name)
            if is_constant(value):
                # Without an argument it came through a wrapper, is a default of the function, or a library passed it.
                given = arguments.get(name) or self._passed_above(name, value)
                source = f"{run.frame.f_code.co_name}()"
                if isinstance(given, ast.Constant):
                    source = ast.unparse(given)
                elif given is not None:
                    source = ast.unparse(expression(given, self._stack[-1].names, self._stack[-1].results))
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
        running = (run.statement for run in self._stack if run.statement is not None)
        calls = [node for statement in running for node in within(statement) if isinstance(node, ast.Call)]
        for call in filter(None, (*calls, self._entry_call)):
            for argument in (*call.args, *(each.value for each in call.keywords if each.arg == name)):
                if isinstance(argument, ast.Constant) and repr(argument.value) == repr(value):
                    return argument
        return None

    def _go_on(self, run: Run, statement: ast.stmt | None) -> None:
        """Finishes the current statement and starts the next, unless that has been traced often enough."""
        if statement in self._often:
            if run.statement is not None:
                self._finish(run, statement)
            self._missed = True
            return
        self._finish(run, statement)
        run.statement, self._idle = statement, 0
        if run.frame.f_code in self._switched_off:
            self._watch(run)
        if self._missed:
            self._missed = False
            self._notebook.add_cell("")  # A cell without code reports what the untraced code has changed.
        if statement is not None:
            self._times[statement] += 1
            if self._times[statement] >= MAX_TURNS:
                self._often.add(statement)
            self._notebook.before(run, statement)
            self._native.prepare(run, statement)

    def _finish(self, run: Run, following: ast.stmt | None = None) -> None:
        """Passes the finished statement to tracking."""
        if run.returned is not None:  # only the ends of `with` and `try` follow
            return
        statement, run.statement = run.statement, None
        targets, run.targets = run.targets, []
        run.touches_frames |= bool(targets)
        if run.failed:
            self._notebook.add_cell("")
        else:
            for target in targets:
                self._native.note_written(run, target)
            if isinstance(statement, ast.Return):
                run.returned = expression(statement.value, run.names, run.results)
                return
            if statement is not None and (code := self._code_of(run, statement, following)):
                self._notebook.add_cell(code)
        run.failed, run.previous = False, statement or run.previous
        run.results = {}
        run.kept = {}

    def _code_of(self, run: Run, statement: ast.stmt, following: ast.stmt | None) -> str:
        """The cell for a statement that has run. For the head of a loop, it is that of one iteration."""
        names, values = run.names, run.values
        if isinstance(statement, ast.For) and not runs_as_one(statement):
            if not _is_inside(following, statement.body):
                run.loops.pop(statement, None)
                return ""
            if statement in run.loops and _is_inside(run.previous, statement.body):
                run.loops[statement].iteration += 1
            else:
                run.loops[statement] = Loop(expression(statement.iter, names, run.results), run.kept)
            items = [values.get(name) for name in written_by(statement.target)]
            if not (all(map(is_constant, items)) or any(map(is_followed, items))):
                loop = run.loops[statement]
                return item_of_loop(statement, loop.items, loop.iteration, names)
        return cell(statement, names, run.results, values)

    def _end(self, run: Run, value: Any) -> None:
        failed = run.failed
        self._finish(run)
        at = self._stack.index(run)
        if run.is_entry and not failed:
            if self._missed:
                self._notebook.add_cell("")
            self._notebook.hold_result(run, run.returned, value)
        if at and run.site is not None and not failed:
            above = self._stack[at - 1]
            result = run.returned or (ast.Constant(None) if value is None else None)
            if run.site not in above.source.repeated:
                above.kept |= run.variables
            elif is_followed(value):  # each iteration returns a different value
                said = "" if result is None else ast.unparse(result)
                result = self._notebook.hold(above, [run.frame.f_code.co_name], said, value)
            above.gave(run.site, result)
        if not (run.is_entry or run.touches_frames) and is_constant(value):
            self._count_plain_call(run)
        del self._stack[at:]
        if self._stack and self._stack[-1].frame.f_code in self._switched_off:
            self._watch(self._stack[-1])

    def _count_plain_call(self, run: Run) -> None:
        function = run.source.function(run.frame.f_code)
        if function and self._times[function] < MAX_TURNS:
            self._times[function] = min(self._times[function] + _PLAIN_CALL_TURNS - 1, MAX_TURNS)

    def _name_frame(self, frame: object, keyword: str) -> None:
        """See `ScriptShell.name_frame`."""
        run = self._stack[-1] if self._stack and monitoring.current_listener() is self else None
        if (
            run
            and run.statement
            and can_have_version(frame)
            and (node := frame_given_by(run.statement, keyword))
        ):
            code = ast.unparse(expression(node, run.names, run.results))
            self._notebook.hold(run, [keyword or "data"], code, frame)

    def _site(self, caller: FrameType | None) -> ast.Call | None:
        """The call of the running statement that a frame of the interpreter is in."""
        above = self._stack[-1] if self._stack else None
        while caller is not None and caller.f_globals.get("__name__") == _DECORATORS:
            caller = caller.f_back
        if caller is None or above is None or above.statement is None:
            return None
        if caller is not above.frame and caller.f_code.co_name not in _COMPREHENSIONS:
            return None
        if self._sources.of(caller.f_code.co_filename) is not above.source:
            return None
        found = above.source.call(caller)
        return found if found in _nodes_of(above.statement) else None

    # -- files --------------------------------------------------------------------------------

    def _begin_file_call(self, frame: FrameType) -> None:
        """Waits for the end of a library's call, if it reads or writes a file."""
        if not self._stack or (call := file_call(frame)) is None:
            return
        caller = frame.f_back
        while caller is not None and self._sources.of(caller.f_code.co_filename) is None:
            caller = caller.f_back
        site = self._site(caller)
        if site is None or call.function != getattr(site.func, "attr", getattr(site.func, "id", "")):
            site = None
        self._library = frame, call, site
        monitoring.watch(frame.f_code, monitoring.ENDS)

    def _done(self, call: FileCall, site: ast.Call | None, value: Any) -> None:
        """Passes a table that was read or written to tracking. Without a variable, it is named after the file."""
        run = self._stack[-1]
        names = names_for(call.path)
        run.targets = [target for target in run.targets if target.path != call.path]
        if call.written is None:
            frame = Read("", 1, value).load()
            self._times[site] += 1
            if site is None or not is_followed(frame):
                return
            if self._times[site] > MAX_TURNS:
                run.gave(site, None)
                return
            others = {each: known for each, known in run.results.items() if each != place(site)}
            said = ast.unparse(expression(site, run.names, others))
            run.gave(site, self._notebook.hold(run, names, said, frame, Read.of(said, 1, frame, call.path)))
        else:
            if self._missed:
                self._notebook.add_cell("")
            frame, said = call.written, ""
            if site is not None and isinstance(site.func, ast.Attribute):
                said = ast.unparse(expression(site.func.value, run.names, run.results))
            if is_of(frame, "polars", "LazyFrame"):
                frame, said = read_again(call), said and f"{said}.collect()"
            followed = (each for name, each in self._notebook.variables().items() if not name.startswith("_"))
            if not any(each is frame for each in followed):
                self._notebook.hold(run, names, said, frame)
        self._on_file(call, frame)


@lru_cache(maxsize=4096)
def _nodes_of(statement: ast.stmt) -> frozenset[ast.AST]:
    return frozenset(within(statement))


def _is_inside(statement: ast.stmt | None, block: Sequence[ast.stmt]) -> bool:
    return statement is not None and block[0].lineno <= statement.lineno <= (block[-1].end_lineno or 0)

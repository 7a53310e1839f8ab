"""The notebook that traced code is turned into: its cells, and the variables that are visible after each."""

from __future__ import annotations

import ast
import re
from collections.abc import Collection, Mapping, Sequence
from functools import lru_cache
from itertools import chain, count
from keyword import iskeyword
from pathlib import Path
from typing import Any, Final

from zkp_nb.frontends.python.slicing import edited_by, loaded_by
from zkp_nb.notebook.scripts.cell_synthesis import cell
from zkp_nb.notebook.scripts.outside import definitions_of, statements_before
from zkp_nb.notebook.scripts.runs import Run
from zkp_nb.notebook.scripts.source import Function
from zkp_nb.notebook.shell import ScriptShell
from zkp_nb.notebook.tracking.reads import Read
from zkp_nb.notebook.tracking.scanning import frames_of
from zkp_nb.notebook.tracking.tracker import can_have_version

_MAX_RESULTS: Final = 64
"""A longer container that a function returns is not searched for frames."""

_IN_A_QUERY: Final = re.compile(r'(?:@|\b(?:from|join)\s+"?)(\w+)', re.IGNORECASE)


class Notebook:
    """Writes the cells of one script.

    Args:
        stack: what is running, which the tracer keeps up to date.

    Attributes:
        query_files: the variables that stand for the files which queries have read.
    """

    def __init__(self, shell: ScriptShell, stack: Sequence[Run]) -> None:
        self._shell, self._stack = shell, stack
        self._modules: dict[int, bool] = {}  # by the id of their globals: whether their top level was traced
        self._replayed = set[ast.stmt]()
        self._unused: dict[str, int] = {}  # the ids of the frames from outside that no traced code names
        self.query_files: dict[str, object] = {}

    def note_module(self, members: Mapping[str, Any]) -> None:
        """Notes that a module, given by its globals, is traced from its first line."""
        self._modules[id(members)] = True

    def add_cell(self, code: str, files: Sequence[Read] = ()) -> None:
        """Passes code that has run, and the files that it has read, to tracking."""
        self._shell.user_ns = self.variables()  # one atomic assignment: another thread may be reading
        self._shell.cells.append(code)
        if self._shell.tracker.after_statement(files):
            for run in self._stack:
                run.touches_frames = True

    def variables(self) -> dict[str, Any]:
        """All visible variables, by their names in the notebook."""
        found = dict(self.query_files)
        for members in {id(run.frame.f_globals): run.frame.f_globals for run in self._stack}.values():
            found |= {name: value for name, value in members.copy().items() if name[:2] != "__"}
        for run in self._stack:
            found |= run.variables
        for name, frame_id in self._unused.items():
            if id(found.get(name)) == frame_id:
                del found[name]
        return found

    def hold(
        self, run: Run, names: Sequence[str], code: str, value: object, read: Read | None = None
    ) -> ast.Name:
        """A variable for a frame that has none, until the running statement is done."""
        plain = [re.sub(r"\W+", "_", name).strip("_") for name in names]
        plain = [name if name.isidentifier() and not iskeyword(name) else f"data_{name}" for name in plain]
        taken = self.variables()
        names_left = chain(plain, (f"{plain[-1]}_{number}" for number in count(2)))
        free = next(name for name in names_left if name not in taken)
        run.kept[free] = value
        self.add_cell(f"{free} = {code}" if code else "", [read] if read else [])
        return ast.Name(free, ast.Load())

    def hold_result(self, run: Run, returned: ast.expr | None, value: Any) -> None:
        """Gives a step to each frame that leaves the tracked code, as in `return df[df.age >= 18]`."""
        if returned is None:
            return
        if can_have_version(value):
            if not any(held is value for held in self.variables().values()):
                self.hold(run, [run.frame.f_code.co_name], ast.unparse(returned), value)
        elif type(value) in (tuple, list, dict) and len(value) <= _MAX_RESULTS:
            members = [*value.values()] if isinstance(value, dict) else value
            written: Sequence[ast.expr] = getattr(returned, "elts", None) or getattr(returned, "values", ())
            if len(written) != len(members):
                places = () if isinstance(value, dict) else range(len(members))
                written = [ast.Subscript(returned, ast.Constant(place)) for place in places]
            for part, member in zip(written, members, strict=False):
                self.hold_result(run, part, member)

    def introduce(self, run: Run, body: Sequence[ast.stmt], function: Function | None, line: int) -> None:
        """Gives the notebook what some code takes from outside the tracked code, except its frames; see `before`.

        Args:
            line: where a block begins; 0 for a whole function.
        """
        members = run.frame.f_globals
        is_traced_module = self._modules.get(id(members), False)
        if is_traced_module and not run.is_entry:
            return
        outside = {} if is_traced_module else dict(members)
        if run.is_entry:
            outside |= run.values
        frames, names = frames_of(outside), run.names
        if id(members) not in self._modules or run.is_entry:
            self._modules.setdefault(id(members), False)
            known = self._shell.user_ns
            new = {names.get(name, name): frame for name, frame in frames.items()}
            self._unused |= {name: id(frame) for name, frame in new.items() if known.get(name) is not frame}
        read = set[str]().union(*map(_names_in, body))
        own, read = definitions_of(read, [*statements_before(function, line)] if function else [], frames)
        top_level = run.source.tree.body if function else [*statements_before(run.source.tree, line)]
        global_names = read.difference(run.own) if function else read
        shared, _ = definitions_of(global_names, [] if is_traced_module else top_level, frames)
        lines = [
            cell(statement, names if statement in own else {}, {}, {})
            for statement in (*shared, *own)
            if statement not in self._replayed
        ]
        self._replayed.update(shared)
        if code := "\n".join(filter(None, lines)):
            self.add_cell(code)
        # A function may read a frame that no statement names.
        self._take_frames(run, set[str]().union(*map(loaded_by, (*shared, *own))))

    def before(self, run: Run, statement: ast.stmt) -> None:
        """Makes sources of the frames from outside that a statement names.

        Nothing is committed earlier, so the code may first choose its server or what it discloses.
        """
        if self._unused:
            self._take_frames(run, _names_in(statement))

    def _take_frames(self, run: Run, wanted: Collection[str]) -> None:
        names, lines = run.names, []
        for name, value in (run.frame.f_globals | run.values).items():
            called = names.get(name, name)
            if self._unused.get(called) == id(value) and name.partition(".")[0] in wanted:
                del self._unused[called]
                lines.append(f"{called} = ...")
        if lines:
            self.add_cell("\n".join(lines))


def names_for(path: str) -> list[str]:
    """The variable names that a file suggests, the best first."""
    file = Path(path).name
    return [file.partition(".")[0], file]


@lru_cache(maxsize=4096)
def _names_in(statement: ast.stmt) -> set[str]:
    """The variables that a statement reads or edits, also in a string such as `FROM sales` or `age > @least`."""
    texts = (node.value for node in ast.walk(statement) if isinstance(node, ast.Constant))
    in_queries = {name for text in texts if isinstance(text, str) for name in _IN_A_QUERY.findall(text)}
    return loaded_by(statement) | edited_by(statement) | in_queries

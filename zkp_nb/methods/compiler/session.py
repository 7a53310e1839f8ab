"""The state of one run of a script on stand-ins."""

from __future__ import annotations

import sys
from collections.abc import Iterable, Iterator, Mapping
from contextvars import ContextVar
from dataclasses import dataclass, field, replace
from itertools import count
from pathlib import Path
from types import FrameType, ModuleType
from typing import TYPE_CHECKING, Final, Literal, NamedTuple, NoReturn, TypeAlias

from zkp_nb.formats.plan.expressions import TRUE, Call, Expr
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.relations.rows import FALSE
from zkp_nb.frontends.symbolic import TypeUses, Unknown
from zkp_nb.methods.compilation import Problem
from zkp_nb.methods.compiler.guards import Guard, Test, negate
from zkp_nb.methods.compiler.notes import Origins
from zkp_nb.methods.compiler.schema.headers import HeaderWatch
from zkp_nb.methods.compiler.values import HOOKS, Foreign, Value
from zkp_nb.methods.script import Location, Script, SourceText

if TYPE_CHECKING:
    from zkp_nb.methods.compiler.flow import Join
    from zkp_nb.methods.compiler.held_tables import Holding
    from zkp_nb.methods.compiler.layouts import Layout
    from zkp_nb.methods.compiler.merging import Alias
    from zkp_nb.methods.compiler.sources import DummyFiles
    from zkp_nb.methods.compiler.twins import Watch


MAX_OPERATIONS: Final = 30_000
SiteKind: TypeAlias = Literal["columns", "labels", "loop", "branch", "while"]


class Site(NamedTuple):
    """A line at which a method may restrict its data; see `restrictions`."""

    kind: SiteKind
    location: Location


class Stop(BaseException):
    """The script cannot be compiled any further. Its problem has been recorded."""


class Failure(NamedTuple):
    """A path on which the script raises.

    Attributes:
        guard: the data that a condition of the method must exclude, beyond those of earlier failures.
        is_explicit: the script fails on purpose, as with `assert`.
    """

    path: Guard
    location: Location
    guard: Guard
    is_explicit: bool = False


@dataclass(eq=False)
class Session:
    """One run.

    Attributes:
        path: the data on which the script gets to the current statement.
        stack: where paths will meet again, the outermost first.
        texts: the script's files, by their names in code objects.
        written: the table in each file. It is part of the script's state, so branches apply to it.
        shown: what the running statement has shown, if that is an output. Branches and loops apply to it.
        layouts: of the tables in `written`, by the same keys.
        assignments: where each name was last given a value of the data.
        tested_files: where the script asked whether they exist.
        changed_files: those that it has opened for writing.
        parameters: the names of the columns that stand for the values of a loop.
        is_in_library: a stand-in is running, so a function of the script is its callback.
        is_on_scalars: the running stand-in was given no table.
        callbacks: how often stand-ins have called the script.
        merges_callbacks: the paths of a row function are merged by the compiler, since it has too many to list.
        needs_loop: a callback has done what only the body of a loop can; see `applying`.
        answers: to `input`. All runs of a compilation share them, and `questions` counts those of this one.
        environment: the variables that the script has set; with `changes_environment` there may be others.
        has_placeholders: they stand for the labels of pivots; see `passes`.
        handled: the exceptions whose `except` clauses are running.
        folders: those that the script has made.
        search_path: what the script sees as `sys.path`.
        substitutes: the functions of that module, compiled.
        restrictions: the sites at which this run restricts the data. `sites` has all that it came to.
        sides: the branches on the data that are running. `sides_at` has those around each line that may be a problem.
        library_names: by their ids, members of libraries with their names.
        unsupported_members: the dotted names that the script took from unknown libraries.
        compiled_libraries: those that this run compiles like local modules. Their `library_files` are not among
            `texts`, so a location is always a line of the script.
        shadows: see `public_polars`.
        skipped: by their lines, the top-level statements that this run skips, each with its problem.
        skipped_to: the last line that it has skipped.
        shell_command: the problem of one that has run, after which no file is known.
        doubts: the causes of those that made a value unknown. The `assumed` ones are only noted; see `doubts`.
        holdings: see `held_tables`.
        unfinished_line: that of the running top-level statement, if shown results are outputs.
    """

    script: Script
    files: DummyFiles
    path: Guard = True
    stack: list[Join] = field(default_factory=list)
    failures: list[Failure] = field(default_factory=list)
    modules: dict[str, ModuleType] = field(default_factory=dict)
    texts: dict[str, SourceText] = field(default_factory=dict)
    written: dict[Path, Value] = field(default_factory=dict)
    shown: list[object] = field(default_factory=list)
    layouts: dict[Path, Layout] = field(default_factory=dict)
    assignments: dict[str, Location] = field(default_factory=dict)
    write_locations: dict[Path, Location] = field(default_factory=dict)
    tested_files: dict[Path, Location] = field(default_factory=dict)
    changed_files: set[Path] = field(default_factory=set)
    aliases: list[Alias] = field(default_factory=list)
    watches: list[Watch] = field(default_factory=list)
    parameters: set[str] = field(default_factory=set)
    is_in_library: bool = False
    is_on_scalars: bool = False
    types: TypeUses = field(default_factory=TypeUses)
    headers: HeaderWatch = field(default_factory=HeaderWatch)
    operations: int = 0
    callbacks: int = 0
    needs_loop: bool = False
    merges_callbacks: bool = False
    answers: list[str] = field(default_factory=list)
    questions: int = 0
    environment: dict[str, Value] = field(default_factory=dict)
    changes_environment: bool = False
    has_placeholders: bool = False
    handled: list[Value] = field(default_factory=list)
    folders: set[Path] = field(default_factory=set)
    search_path: list[Value] = field(default_factory=list)
    builtins: dict[str, Value] = field(default_factory=dict)
    substitutes: dict[str, Value] = field(default_factory=dict)
    library_names: dict[int, tuple[str, Value]] = field(default_factory=dict)
    unsupported_members: set[str] = field(default_factory=set)
    compiled_libraries: frozenset[str] = frozenset()
    library_files: set[str] = field(default_factory=set)
    shadows: dict[int, tuple[Value, Value]] = field(default_factory=dict)
    skipped: Mapping[int, Problem] = field(default_factory=dict)
    skipped_to: int = 0
    shell_command: Problem | None = None
    doubts: set[str] = field(default_factory=set)
    assumed: frozenset[str] = frozenset()
    holdings: list[Holding] = field(default_factory=list)
    unfinished_line: int = 0
    restrictions: frozenset[Site] = frozenset()
    sites: set[Site] = field(default_factory=set)
    sides: list[Site] = field(default_factory=list)
    sides_at: dict[Location, set[Site]] = field(default_factory=dict)
    assumptions: list[str] = field(default_factory=list)
    problems: list[Problem] = field(default_factory=list)
    constants: set[object] = field(default_factory=set)
    branches: set[Location] = field(default_factory=set)
    fallible: set[Location] = field(default_factory=set)
    origins: Origins = field(default_factory=Origins)
    causes: dict[str, tuple[Problem, ...]] = field(default_factory=dict)
    _tests: dict[Expr, Test] = field(default_factory=dict)
    _numbers: Iterator[int] = field(default_factory=count)

    def frames(self, *, with_libraries: bool = False) -> Iterator[FrameType]:
        """The running frames of the script, the innermost first."""
        frame: FrameType | None = sys._getframe(1)
        while frame is not None:
            file = frame.f_code.co_filename
            if file in self.texts or (with_libraries and file in self.library_files):
                yield frame
            frame = frame.f_back

    def variables(self, *, with_globals: bool = True) -> dict[str, Value]:
        """Those that the running line can read. A block has all those of its function, a lambda only some."""
        variables: dict[str, Value] = {}
        for frame in self.frames(with_libraries=True):
            variables = {
                name: value for name, value in frame.f_locals.items() if HOOKS not in name
            } | variables
            if frame.f_code.co_name != "<lambda>":
                return frame.f_globals | variables if with_globals or not variables else variables
        return variables

    def name_value(self, name: str, value: Value) -> None:
        """Notes what the script calls a value. The variables of substitutes are not the script's."""
        frame: FrameType | None = sys._getframe(1)
        while frame and HOOKS not in frame.f_builtins:
            frame = frame.f_back
        if frame and frame.f_code.co_filename in self.texts:
            self.assignments[name] = self.location()
            self.origins.add_name(name, value, self.assignments[name])

    def location(self, line: int | None = None) -> Location:
        """The line that is running, or another of its file."""
        for frame in self.frames():
            return self.texts[frame.f_code.co_filename].location(line or frame.f_lineno)
        return Location(self.script.path, 1)

    def location_of(self, error: BaseException) -> Location:
        """The line of the script that raised."""
        location, trace = self.location(), error.__traceback__
        while trace is not None:
            if text := self.texts.get(trace.tb_frame.f_code.co_filename):
                location = text.location(trace.tb_lineno)
            trace = trace.tb_next
        return location

    def reason(self, cause: str, rewrite: str = "") -> str:
        """The key in `causes` of a problem at this line. Stand-ins pass it on as the reason of an unknown value."""
        return cause if cause in self.causes else self._register([Problem(self.location(), cause, rewrite)])

    def reason_for(self, problem: Problem) -> str:
        """The key of a problem at any line."""
        return self._register([problem])

    def joint_reason(self, unknowns: Iterable[Unknown]) -> str:
        """The key of the problems of several values."""
        reasons = [*dict.fromkeys(self.reason(unknown.reason) for unknown in unknowns)]
        problems = (problem for reason in reasons for problem in self.causes[reason])
        return reasons[0] if len(reasons) == 1 else self._register(problems)

    def _register(self, problems: Iterable[Problem]) -> str:
        self.note_sides()
        reason = f"Problem {len(self.causes)}."
        self.causes[reason] = tuple(dict.fromkeys(problems))
        return reason

    def unknown(self, cause: str, rewrite: str = "") -> Foreign:
        """A value that has no translation. It is a problem only for the outputs that depend on it."""
        return Foreign(self.reason(cause, rewrite))

    def stop(self, cause: str, rewrite: str = "") -> NoReturn:
        """Ends the run, for a problem whose effects cannot be contained."""
        self.problems += self.causes[self.reason(cause, rewrite)]
        raise Stop

    def require_known_files(self) -> None:
        """Ends the run if a shell command may have changed files."""
        if self.shell_command:
            self.stop(self.reason_for(self.shell_command))

    def note_sides(self) -> None:
        """Notes the branches around the running line."""
        if self.sides:
            self.sides_at.setdefault(self.location(), set()).update(self.sides)

    def count_operation(self, weight: int = 1) -> None:
        """Ends a run that would take too long."""
        self.operations += weight
        if self.operations > MAX_OPERATIONS:
            self.stop(
                f"The script has made {MAX_OPERATIONS:,} operations on the data, and each round of a loop adds more.",
                "Move a bootstrap or a permutation test to another script, or replace the loop by a group-by.",
            )

    def guard_of(self, condition: Col) -> Guard:
        """The guard of a truth value. Null counts as false."""
        col = c.definite(replace(condition, masked=False))
        if col.expr in (TRUE, FALSE):
            return col.expr == TRUE
        if isinstance(col.expr, Call) and col.expr.function == "not":
            return negate(self.guard_of(c.negated(col)))
        if not c.is_known(col):  # Opaque values compare equal, though they may differ.
            return Test(next(self._numbers), col, is_unknown=True).decide()
        return self._tests.setdefault(col.expr, Test(next(self._numbers), col)).decide()

    def is_test(self, expr: Expr) -> bool:
        """Whether it has been made a guard, and so is never null."""
        return expr in self._tests

    def unknown_guard(self, unknown: Unknown, *, is_failure: bool = False) -> Guard:
        """A new guard that may or may not hold."""
        col = c.present(c.opaque(self.reason(unknown.reason), "bool"))
        return Test(next(self._numbers), col, is_unknown=True, is_failure=is_failure).decide()


SESSION: Final = ContextVar[Session]("compilation")
current: Final = SESSION.get

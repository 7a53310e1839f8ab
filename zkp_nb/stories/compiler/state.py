"""The parts of a `Session`: one record for each concern."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING, Literal, NamedTuple, TypeAlias

from zkp_nb.formats.plan.operators import Project
from zkp_nb.frontends.python.script import Location, SourceText
from zkp_nb.stories.compiler.compilation import Problem
from zkp_nb.stories.compiler.control_flow.guards import Guard
from zkp_nb.stories.compiler.notes import Origins
from zkp_nb.stories.compiler.objects.values import Value

if TYPE_CHECKING:
    from zkp_nb.stories.compiler.control_flow.flow import Join
    from zkp_nb.stories.compiler.control_flow.merging import Alias
    from zkp_nb.stories.compiler.file_access.layouts import Layout
    from zkp_nb.stories.compiler.objects.held_tables import Holding, StoredSeries
    from zkp_nb.stories.compiler.objects.twins import Watch
    from zkp_nb.stories.compiler.prepared.unknown_parts import Reach

SiteKind: TypeAlias = Literal["columns", "labels", "loop", "branch", "while"]


class Site(NamedTuple):
    """A line at which a method may restrict its data; see `restrictions`."""

    kind: SiteKind
    location: Location


class Failure(NamedTuple):
    """A path on which the script raises.

    Attributes:
        guard: the data that a condition of the method must exclude, beyond those of earlier failures.
        is_explicit: the script fails on purpose, as with `assert`.
        is_restriction: it is no error, but excludes the data that `restrictions` rules out.
    """

    path: Guard
    location: Location
    guard: Guard
    is_explicit: bool = False
    is_restriction: bool = False


@dataclass(eq=False)
class Control:
    """Where the script is among its branches and loops; see `flow`.

    Attributes:
        path: the data on which the script gets to the current statement.
        stack: where paths will meet again, the outermost first.
        handled: the exceptions whose `except` clauses are running.
        parameters: the names of the columns that stand for the values of a loop.
    """

    path: Guard = True
    stack: list[Join] = field(default_factory=list)
    failures: list[Failure] = field(default_factory=list)
    handled: list[Value] = field(default_factory=list)
    parameters: set[str] = field(default_factory=set)

    def checkpoint(self) -> Callable[[], None]:
        """A function that restores the present path and failures, and so drops the conditions of an attempt."""
        path = self.path
        failures = [*self.failures]

        def restore() -> None:
            self.path = path
            self.failures[:] = failures

        return restore


@dataclass(eq=False)
class LoadedCode:
    """The script's modules, and what they run with.

    Attributes:
        texts: the script's files, by their names in code objects.
        search_path: what the script sees as `sys.path`.
        substitutes: the functions of that module, compiled.
    """

    modules: dict[str, ModuleType] = field(default_factory=dict)
    texts: dict[str, SourceText] = field(default_factory=dict)
    search_path: list[Value] = field(default_factory=list)
    builtins: dict[str, Value] = field(default_factory=dict)
    substitutes: dict[str, Value] = field(default_factory=dict)


@dataclass(eq=False)
class Libraries:
    """What the script takes from libraries.

    Attributes:
        compiled: those that this run compiles like local modules. Their `files` are not among `LoadedCode.texts`,
            so a location is always a line of the script.
        names: by their ids, members of libraries with their names.
    """

    compiled: frozenset[str] = frozenset()
    files: set[str] = field(default_factory=set)
    names: dict[int, tuple[str, Value]] = field(default_factory=dict)


@dataclass(eq=False)
class StandInCalls:
    """The calls between the script and the stand-ins.

    Attributes:
        is_in_library: a stand-in is running, so a function of the script is its callback.
        is_on_scalars: the running stand-in was given no table.
        callbacks: how often stand-ins have called the script.
        merges_callbacks: the compiler merges the paths of a callback, which the stand-in would otherwise list.
        needs_loop: a callback has done what only the body of a loop can; see `applying`.
    """

    is_in_library: bool = False
    is_on_scalars: bool = False
    callbacks: int = 0
    merges_callbacks: bool = False
    needs_loop: bool = False


@dataclass(eq=False)
class Disk:
    """What the script would have done to the file system.

    Attributes:
        written: the table in each file. It is part of the script's state, so branches apply to it.
        layouts: of the tables in `written`, by the same keys.
        tested_files: where the script asked whether they exist.
        changed_files: those that it has opened for writing.
        folders: those that it has made.
    """

    written: dict[Path, Value] = field(default_factory=dict)
    layouts: dict[Path, Layout] = field(default_factory=dict)
    write_locations: dict[Path, Location] = field(default_factory=dict)
    tested_files: dict[Path, Location] = field(default_factory=dict)
    changed_files: set[Path] = field(default_factory=set)
    folders: set[Path] = field(default_factory=set)


@dataclass(eq=False)
class EnvironmentState:
    """The script's standard input and environment variables.

    Attributes:
        answers: to `input`. All runs of a compilation share them, and `questions` counts those of this one.
        variables: those that the script has set.
        may_have_others: code that is not compiled may have set more.
    """

    answers: list[str] = field(default_factory=list)
    questions: int = 0
    variables: dict[str, Value] = field(default_factory=dict)
    may_have_others: bool = False


@dataclass(eq=False)
class Links:
    """Objects that must change together.

    Attributes:
        aliases: see `merging`.
        watches: see `twins`.
        holdings: see `held_tables`.
        stored_series: see `held_tables`.
        shadows: see `public_polars`.
    """

    aliases: list[Alias] = field(default_factory=list)
    watches: list[Watch] = field(default_factory=list)
    holdings: list[Holding] = field(default_factory=list)
    stored_series: list[StoredSeries] = field(default_factory=list)
    shadows: dict[int, tuple[Value, Value]] = field(default_factory=dict)


@dataclass(eq=False)
class Conditions:
    """Work on the script's failures, which is done once although each is a condition of many outputs.

    Attributes:
        plans: The plan that checks each sequence of guards.
        reaches: What each guard depends on.
    """

    plans: dict[tuple[Guard, ...], Project] = field(default_factory=dict)
    reaches: dict[Guard, Reach] = field(default_factory=dict)


@dataclass(eq=False)
class Skipping:
    """See `shown.skipping`.

    Attributes:
        statements: by their lines, the top-level statements that this run skips, each with its problem.
        last_line: the last that it has skipped.
        shell_command: the problem of one that has run, after which no file is known.
        unfinished_line: that of the running top-level statement, if shown results are outputs.
        is_too_slow: the run has stopped because that statement took too long.
        last_cell: The run leaves out the cells below this one.
    """

    statements: Mapping[int, Problem] = field(default_factory=dict)
    last_line: int = 0
    shell_command: Problem | None = None
    unfinished_line: int = 0
    is_too_slow: bool = False
    last_cell: int | None = None


@dataclass(eq=False)
class Doubts:
    """See `doubts`.

    Attributes:
        assumed: the causes of those that this run only notes.
        causes: of those that made a value unknown.
    """

    assumed: frozenset[str] = frozenset()
    causes: set[str] = field(default_factory=set)


@dataclass(eq=False)
class Restrictions:
    """See `restrictions`.

    Attributes:
        applied: the sites at which this run restricts the data. `sites` has all that it came to.
        sides: the branches on the data that are running. `sides_at` has those around each line that may be a problem.
    """

    applied: frozenset[Site] = frozenset()
    sites: set[Site] = field(default_factory=set)
    sides: list[Site] = field(default_factory=list)
    sides_at: dict[Location, set[Site]] = field(default_factory=dict)


@dataclass(eq=False)
class Observations:
    """What a run notes for the report and the self-check; see `Compilation`.

    Attributes:
        assignments: where each name was last given a value of the data.
    """

    assumptions: list[str] = field(default_factory=list)
    unset_variables: set[str] = field(default_factory=set)
    constants: set[object] = field(default_factory=set)
    branches: set[Location] = field(default_factory=set)
    fallible: set[Location] = field(default_factory=set)
    assignments: dict[str, Location] = field(default_factory=dict)
    origins: Origins = field(default_factory=Origins)

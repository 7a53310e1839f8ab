"""The state of one run of a script on stand-ins."""

from __future__ import annotations

import sys
from collections.abc import Iterable, Iterator
from contextvars import ContextVar
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from itertools import count
from types import FrameType
from typing import TYPE_CHECKING, Final, NoReturn

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import TRUE, Call, Expr
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.python.script import Location, Script
from zkp_nb.frontends.relations.rows import FALSE
from zkp_nb.frontends.symbolic import TypeUses, Unknown
from zkp_nb.proving.planner.rewriting import Pruning
from zkp_nb.stories.compiler import state
from zkp_nb.stories.compiler.allowance import WORK_OF_OPERATOR, Allowance
from zkp_nb.stories.compiler.compilation import Problem, ProblemCode
from zkp_nb.stories.compiler.control_flow.guards import Guard, Test, negate
from zkp_nb.stories.compiler.objects.values import HOOKS, Foreign, Value
from zkp_nb.stories.compiler.schema.headers import HeaderWatch

if TYPE_CHECKING:
    from zkp_nb.stories.compiler.file_access.sources import SourceFiles
    from zkp_nb.stories.compiler.prepared.cutting import Cutter
    from zkp_nb.stories.compiler.prepared.derivations import Derivations


MAX_OPERATIONS: Final = 30_000


class Stop(BaseException):
    """The script cannot be compiled any further. Its problem has been recorded."""


@dataclass(eq=False)
class Session:
    """One run.

    Attributes:
        has_placeholders: they stand for the labels of pivots; see `pivot_templates`.
        cutter: set if the method may have prepared data.
        shown: what the running statement has shown, if that is an output. Branches and loops apply to it.
        causes: the problems behind each `reason` of an unknown value.
    """

    script: Script
    files: SourceFiles
    allowance: Allowance
    has_placeholders: bool = False
    cutter: Cutter | None = None

    control: state.Control = field(default_factory=state.Control)
    code: state.LoadedCode = field(default_factory=state.LoadedCode)
    libraries: state.Libraries = field(default_factory=state.Libraries)
    calls: state.StandInCalls = field(default_factory=state.StandInCalls)
    disk: state.Disk = field(default_factory=state.Disk)
    environment: state.EnvironmentState = field(default_factory=state.EnvironmentState)
    links: state.Links = field(default_factory=state.Links)
    skipping: state.Skipping = field(default_factory=state.Skipping)
    doubts: state.Doubts = field(default_factory=state.Doubts)
    restrictions: state.Restrictions = field(default_factory=state.Restrictions)
    conditions: state.Conditions = field(default_factory=state.Conditions)
    notes: state.Observations = field(default_factory=state.Observations)
    types: TypeUses = field(default_factory=TypeUses)
    headers: HeaderWatch = field(default_factory=HeaderWatch)

    shown: list[object] = field(default_factory=list)
    operations: int = 0
    problems: list[Problem] = field(default_factory=list)
    causes: dict[str, tuple[Problem, ...]] = field(default_factory=dict)
    _tests: dict[Expr, Test] = field(default_factory=dict)
    _numbers: Iterator[int] = field(default_factory=count)

    def frames(self, *, with_libraries: bool = False) -> Iterator[FrameType]:
        """The running frames of the script, the innermost first."""
        frame: FrameType | None = sys._getframe(1)
        while frame is not None:
            file = frame.f_code.co_filename
            if file in self.code.texts or (with_libraries and file in self.libraries.files):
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
        if frame and frame.f_code.co_filename in self.code.texts:
            self.notes.assignments[name] = self.location()
            self.notes.origins.add_name(name, value, self.notes.assignments[name])

    def location(self, line: int | None = None) -> Location:
        """The line that is running, or another of its file."""
        for frame in self.frames():
            return self.code.texts[frame.f_code.co_filename].location(line or frame.f_lineno)
        return Location(self.script.path, 1)

    def location_of(self, error: BaseException) -> Location:
        """The line of the script that raised."""
        location, trace = self.location(), error.__traceback__
        while trace is not None:
            if text := self.code.texts.get(trace.tb_frame.f_code.co_filename):
                location = text.location(trace.tb_lineno)
            trace = trace.tb_next
        return location

    def reason(self, cause: str, rewrite: str = "", *, code: ProblemCode = "") -> str:
        """The key in `causes` of a problem at this line. Stand-ins pass it on as the reason of an unknown value."""
        if cause in self.causes:
            return cause
        return self._register([Problem(self.location(), cause, rewrite, code)])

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

    def unknown(self, cause: str, rewrite: str = "", *, code: ProblemCode = "") -> Foreign:
        """A value that has no translation. It is a problem only for the outputs that depend on it."""
        return Foreign(self.reason(cause, rewrite, code=code))

    def stop(self, cause: str, rewrite: str = "", *, code: ProblemCode = "") -> NoReturn:
        """Ends the run, for a problem whose effects cannot be contained."""
        self.problems += self.causes[self.reason(cause, rewrite, code=code)]
        raise Stop

    def require_known_files(self) -> None:
        """Ends the run if a shell command may have changed files."""
        if self.skipping.shell_command:
            self.stop(self.reason_for(self.skipping.shell_command))

    @property
    def derivations(self) -> Derivations | None:
        """The steps behind its values, if lost results may have input tables in their place."""
        return self.cutter.derivations if self.cutter else None

    def note_sides(self) -> None:
        """Notes the branches around the running line."""
        if self.restrictions.sides:
            self.restrictions.sides_at.setdefault(self.location(), set()).update(self.restrictions.sides)

    def count_operation(self, weight: int = 1) -> None:
        """Ends a run that would take too long."""
        self.operations += weight
        if self.operations > MAX_OPERATIONS:
            self.stop(
                f"The script has made {MAX_OPERATIONS:,} operations on the data, and each round of a loop adds more.",
                "Move a bootstrap or a permutation test to another script, or replace the loop by a group-by.",
            )

    def prune(self, plan: op.Project) -> op.Project:
        """The plan without what its columns do not need. The plans of one run share most of their operators."""
        self._pruning.schemas = self.files.schemas
        needed = self._pruning.prune(plan, [column.name for column in plan.columns])
        assert isinstance(needed, op.Project)
        return needed

    @cached_property
    def _pruning(self) -> Pruning:
        return Pruning({}, partial(self.allowance.spend, WORK_OF_OPERATOR))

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

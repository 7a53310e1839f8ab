"""The outcome of running a script once on stand-ins."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

from zkp_nb.formats.plan import operators as op
from zkp_nb.frontends.categories import Spread
from zkp_nb.frontends.python.script import Location
from zkp_nb.stories.compiler.compilation import CompiledResult, Problem
from zkp_nb.stories.compiler.outputs import Draft
from zkp_nb.stories.compiler.session import Session


@dataclass(frozen=True)
class Run:
    """The session of a finished run, and the outputs that it has drafted.

    Attributes:
        spread_statements: for each spread, the top-level statements that make it, if shown results are outputs.
    """

    session: Session
    spreads: Sequence[Spread]
    drafts: Mapping[Path, Draft]
    variables: tuple[str, ...]
    shown: Sequence[CompiledResult] = ()
    spread_statements: Sequence[Sequence[Location]] = ()
    last_asserting_cell: int = 0

    @property
    def spread_cells(self) -> list[int]:
        """The cell that first makes each spread."""
        return [statements[0].cell for statements in self.spread_statements]

    @property
    def problems(self) -> list[Problem]:
        """Without those of reports, which a method can leave out."""
        tables = [
            draft for path, draft in self.drafts.items() if not self.session.disk.layouts[path].is_optional
        ]
        # A restriction for one shown result could fail the handover of all.
        drafts = tables if tables or self.shown else self.drafts.values()
        return [*self.session.problems, *(problem for draft in drafts for problem in draft.problems)]

    @property
    def all_problems(self) -> list[Problem]:
        """The problems that refuse the script, and the problems of its shown results."""
        shown = [problem for compiled in self.shown for problem in (*compiled.problems, *compiled.omitted)]
        for compiled in self.shown:
            shown += compiled.replacement.problems if compiled.replacement else ()
        drafts = [self.drafts[path] for compiled in self.shown for path in compiled.outputs]
        return [*self.problems, *shown, *(problem for draft in drafts for problem in draft.problems)]

    @property
    def lacks_values(self) -> bool:
        """Whether values from a plain run could give it more results."""
        has_problems = bool(self.all_problems) or any(draft.problems for draft in self.drafts.values())
        is_skipping = bool(self.session.skipping.statements)
        return has_problems or is_skipping or bool(self.session.cutter and self.session.cutter.needs_survey)

    @property
    def written(self) -> set[Path]:
        """The outputs that belong to no shown result."""
        return self.drafts.keys() - {path for compiled in self.shown for path in compiled.outputs}

    @property
    def blocking_doubts(self) -> set[str]:
        """The causes of the doubts that may end the run, or cost a written table or all results."""
        doubts = self.session.doubts.causes
        fatal = [problem for path in self.written for problem in self.drafts[path].problems]
        if not self.whole_outputs:
            fatal += self.all_problems
        named = doubts & {problem.cause for problem in (*fatal, *self.problems)}
        # An unknown value can also lead to a problem that does not name its cause.
        return doubts if fatal and not named else named

    @property
    def whole_outputs(self) -> set[Path]:
        """Those that compile, without input tables, and without texts that lack a line."""
        partial = [compiled for compiled in self.shown if compiled.omitted or compiled.replacement]
        return {*filter(self.plan_of, self.drafts)}.difference(*(compiled.outputs for compiled in partial))

    def last_cell_behind(self, path: Path) -> int | None:
        """The last cell that can affect a result of an author's notebook. None for any other output."""
        cells = [(own.changed_at or own.site.statement).cell for own in self.shown if path in own.outputs]
        if not (self.session.script.mode.may_guess and cells):
            return None
        # An `assert` is a condition of the results above it too.
        return max(*cells, self.last_asserting_cell)

    def spreads_behind(self, path: Path) -> set[int] | None:
        """Returns the spreads in the statements that an author's output depends on. None if these are not known."""
        if not self.session.cutter:
            return None
        dependence = self.session.cutter.dependence
        own = [statement for shown in self.shown if path in shown.outputs for statement in shown.statements]
        behind = dependence.behind_statements(own) if own else dependence.behind_file(path)
        if behind is None:
            return None
        behind |= dependence.behind_checks(self.session.control.failures)
        return {number for number, made in enumerate(self.spread_statements) if behind.intersection(made)}

    def plan_of(self, path: Path) -> op.Project | None:
        """The plan of an output, unless a problem refuses the output or the script."""
        is_valid = self.shown or not self.session.problems
        return self.drafts[path].plan if path in self.drafts and is_valid else None

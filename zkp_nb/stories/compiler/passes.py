"""The runs of one compilation.

One run is enough unless the script needs `restrictions`, or has `prepared` data, or spreads values into
columns (`pivot_templates`).
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from functools import cache, partial
from pathlib import Path
from typing import Final

from pydantic import ValidationError

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.notebook import TablePart
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Literal, Unsupported, columns_of
from zkp_nb.formats.plan.guards import with_guards
from zkp_nb.frontends.categories import Spreads
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.python.script import Location, Script, read_source
from zkp_nb.frontends.symbolic import Emptied, TypeUses
from zkp_nb.proving.planner.templates import canonical_plan
from zkp_nb.stories.compiler.advice import with_advice
from zkp_nb.stories.compiler.allowance import Allowance, TooSlow, slow_output
from zkp_nb.stories.compiler.compilation import Compilation, CompiledOutput, CompiledResult, Problem
from zkp_nb.stories.compiler.control_flow.guards import TooManyPaths
from zkp_nb.stories.compiler.execution import executed
from zkp_nb.stories.compiler.file_access.sources import SourceFiles, compile_with_sources
from zkp_nb.stories.compiler.libraries.pure_libraries import libraries_to_compile, with_library_cause
from zkp_nb.stories.compiler.outputs import Draft, draft_outputs
from zkp_nb.stories.compiler.pivot_templates import PivotTemplates, Probe
from zkp_nb.stories.compiler.prepared.cutting import Cutter
from zkp_nb.stories.compiler.prepared.plain_values import Preparation
from zkp_nb.stories.compiler.restriction_search import least_restricted
from zkp_nb.stories.compiler.run import Run
from zkp_nb.stories.compiler.schema.empty_columns import EmptyColumns
from zkp_nb.stories.compiler.session import MAX_OPERATIONS, Session
from zkp_nb.stories.compiler.shown.log import LOG
from zkp_nb.stories.compiler.shown.results import draft_shown, without_dummy_texts
from zkp_nb.stories.compiler.state import Doubts, EnvironmentState, Libraries, Restrictions, Site, Skipping
from zkp_nb.stories.compiler.variables import computed_variables
from zkp_nb.util.files import path_from
from zkp_nb.util.interruption import uninterruptible

_MAX_SKIPPED: Final = 5
"""Statements that a compilation may skip. Each takes another run."""

_MAX_SKIPPED_BY_AUTHOR: Final = 100
"""In an author's notebook, no statement may cost the results that do not depend on it."""


def compile_script(
    script: Script, *, splits_patterns: bool | None = None, _preparation: Preparation | None = None
) -> Compilation:
    """The templates of a Python script or a notebook. No file is written, except in the folder of a preparation.

    Raises:
        ZkpError: the script cannot be read.
    """
    if not script.is_module:
        read_source(script.folder / script.path, script.folder)
    return compile_with_sources(
        script, partial(compile_on, preparation=_preparation), splits_patterns=splits_patterns
    )


def compile_on(script: Script, files: SourceFiles, preparation: Preparation | None = None) -> Compilation:
    """As `compile_script`. The sources keep the names that they have in `files`."""
    allowance = Allowance(is_limited=preparation is not None)
    with allowance.watching():
        return _Passes(script, files, preparation, allowance).compilation()


class _Passes:
    def __init__(
        self, script: Script, files: SourceFiles, preparation: Preparation | None, allowance: Allowance
    ) -> None:
        self._allowance = allowance
        self._script, self._files = script, files
        self._preparation = preparation
        self._is_survey = False
        self._too_slow: dict[int, Problem] = {}
        self._answers = [*script.answers]
        self._canonical = cache(lambda plan: canonical_plan(plan, files.schemas))
        self._libraries = frozenset[str]()
        self._guards: dict[Path, list[op.Plan]] = {}
        self._skipped: dict[int, Problem] = {}
        self._library_problems: list[Problem] = []
        self._assumed: frozenset[str] = frozenset()
        self._first = self._best_run()
        if (
            preparation
            and preparation.request is None
            and (self._first.lacks_values or preparation.tries_steps)
        ):
            self._prepare(preparation)
        if preparation and self._first.session.cutter:
            preparation.last_changes = self._first.session.cutter.last_changes
        self._restrictions = self._first.session.restrictions.applied
        self._guard_against_empty_columns()
        settings = self._restrictions, self._assumed, self._libraries
        rerun = partial(self._run, self._restrictions)
        self._templates = PivotTemplates(self._first, rerun, self._canonical, settings)

    def compilation(self) -> Compilation:
        session = self._first.session
        outputs = tuple(map(self._output, self._first.drafts))
        shown = self._first.shown
        if shown and self._first.spreads:
            shown = [*without_dummy_texts(shown, self._templates.general.shown)]
        outputs = tuple(replace(output, problems=self._explained(output.problems)) for output in outputs)
        shown = [self._explained_result(result) for result in shown]
        code = "\n".join([*(text.code for text in session.code.texts.values()), *self._script.arguments])
        sources = {
            name: session.headers.describe(name, file, code) for name, file in self._files.files.items()
        }
        return Compilation(
            sources, outputs, self._explained(session.problems), frozenset(session.notes.constants),
            frozenset(session.notes.branches), frozenset(session.notes.fallible),
            tuple(dict.fromkeys(self._assumptions())), tuple(self._answers), self._first.variables,
            shown=tuple(shown),
            typed_columns=frozenset(session.types.families),
            exactly_typed_columns=frozenset(session.types.exact),
            _unset_variables=frozenset(session.notes.unset_variables),
        )  # fmt: skip

    def _best_run(self) -> Run:
        while True:
            self._skipped = {**self._too_slow}
            best = self._with_libraries(self._past_stops(least_restricted(self._run)))
            doubts = best.blocking_doubts
            if not doubts:
                return best
            self._assumed |= doubts

    def _prepare(self, preparation: Preparation) -> None:
        """Surveys the unknown values, gets them from a plain run, and compiles again; see `prepared`."""
        skipped = self._skipped
        self._is_survey = True
        survey = self._past_stops(self._run(self._first.session.restrictions.applied))
        self._is_survey = False
        assert survey.session.cutter
        preparation.request = survey.session.cutter.request()
        if preparation.request.points or skipped:
            preparation.values = preparation.run_plain(preparation.request)
            prepared = self._best_run()
            if len(prepared.whole_outputs) >= len(self._first.whole_outputs):
                self._first = prepared
                return
        preparation.values = None
        self._skipped = skipped

    def _explained(self, problems: Sequence[Problem]) -> tuple[Problem, ...]:
        advised = (with_advice(problem, self._script) for problem in problems)
        return tuple(with_library_cause(problem, self._library_problems) for problem in advised)

    def _explained_result(self, compiled: CompiledResult) -> CompiledResult:
        replacement = compiled.replacement
        if replacement:
            replacement = replacement._replace(problems=self._explained(replacement.problems))
        problems = self._explained(compiled.problems)
        return replace(
            compiled, problems=problems, omitted=self._explained(compiled.omitted), replacement=replacement
        )

    def _past_stops(self, best: Run) -> Run:
        """The run that skips the statements at which the compiler gave up, where that is safe."""
        for _ in range(_MAX_SKIPPED_BY_AUTHOR if self._preparation else _MAX_SKIPPED):
            line = best.session.skipping.unfinished_line
            problems = best.session.problems
            if not (line and problems):
                break
            self._skipped = {**self._skipped, line: problems[-1]}
            is_slow = best.session.skipping.is_too_slow or best.session.operations > MAX_OPERATIONS
            if is_slow and self._preparation:
                self._too_slow[line] = problems[-1]
            trial = least_restricted(self._run)
            if trial.session.skipping.unfinished_line == line:
                break
            best = trial
        self._skipped = {**best.session.skipping.statements}
        return best

    def _with_libraries(self, best: Run) -> Run:
        """The run that also compiles the pure-Python libraries that caused problems, if that gives more outputs."""
        trial = best
        while more := libraries_to_compile(trial.session, trial.all_problems):
            self._libraries |= more
            trial = least_restricted(self._run)
            if trial.whole_outputs > best.whole_outputs:
                best = trial
        own = {*best.all_problems}
        self._library_problems = [problem for problem in trial.all_problems if problem not in own]
        self._libraries = best.session.libraries.compiled
        return best

    def _guard_against_empty_columns(self) -> None:
        """See `schema.empty_columns`."""
        asked = self._first.session.types.texts
        if not asked or self._script.mode.may_guess:  # An author's method gets no other data.
            return
        columns = EmptyColumns(self._plans_if_empty, frozenset(asked), self._files)
        for path, names in columns.release_harmless(self._first.written).items():
            self._first.session.notes.assumptions.append(
                f"{self._first.drafts[path].location}: If {listed(map(fence, names), 'or')} is wholly empty, pandas "
                "reads it as numbers, but the method still treats it as text. The script may then give further rows or "
                "columns, or other figures. Select the columns by name to avoid that."
            )
        self._guards = columns.guards()
        self._first = replace(self._first, drafts=self._with_guards(self._first.drafts))

    def _plans_if_empty(self, emptied: Emptied) -> dict[Path, op.Project]:
        run = self._run(self._restrictions, emptied=emptied) if emptied.names else self._first
        plans = {}
        for path in run.drafts:
            if plan := run.plan_of(path):
                with suppress(ZkpError):  # `_compiled` reports a plan that is not valid.
                    plans[path] = self._canonical(plan)
        return plans

    def _with_guards(self, drafts: Mapping[Path, Draft]) -> dict[Path, Draft]:
        guarded = {**drafts}
        for path, draft in drafts.items():
            if draft.plan and self._guards.get(path):
                guarded[path] = replace(draft, plan=with_guards(draft.plan, self._guards[path]))
        return guarded

    @uninterruptible  # Its statements and outputs have allowances of their own.
    def _run(
        self,
        restrictions: frozenset[Site],
        is_written: Callable[[object], bool] | None = None,
        probe: Probe | None = None,
        *,
        emptied: Emptied | None = None,
    ) -> Run:
        session = Session(
            self._script,
            self._files,
            self._allowance,
            environment=EnvironmentState(answers=self._answers),
            has_placeholders=is_written is not None,
            cutter=Cutter(self._preparation, is_survey=self._is_survey) if self._preparation else None,
            restrictions=Restrictions(applied=restrictions),
            libraries=Libraries(compiled=self._libraries),
            skipping=Skipping(statements=self._skipped, last_cell=probe.last_cell if probe else None),
            doubts=Doubts(assumed=self._assumed),
            types=TypeUses(emptied=emptied or Emptied()),
        )

        spread_statements: dict[int, list[Location]] = {}

        def note_spread(number: int) -> None:
            if self._script.shown.is_on:
                spread_statements.setdefault(number, []).append(LOG.get().statement)

        def values_of(_: int | None, plan: op.Project) -> list[Literal]:
            exprs = (expr for operator in op.operators_of(plan) for expr in op.expressions_of(operator))
            if columns_of(*exprs) & session.control.parameters:
                raise Unsupported(
                    "Values become columns inside a loop over the data.",
                    todo="Pivot once, with the loop's key in the index.",
                )
            return self._files.distinct_values(self._canonical(plan))

        spreads = Spreads(values_of, is_written, probe.pivots if probe else None, note_spread)
        try:
            with executed(session, spreads):
                if self._is_survey:  # It only lists the cut points.
                    return Run(session, spreads.all, {}, ())
                wanted = probe.outputs if probe else None
                shown, drafts = draft_shown(wanted) if self._script.shown.is_on else ([], draft_outputs())
                variables = tuple(computed_variables())
                statements = list(spread_statements.values())
                asserting = LOG.get().last_asserting_cell if shown else 0
                return Run(
                    session, spreads.all, self._with_guards(drafts), variables, shown, statements, asserting
                )
        except TooManyPaths as error:
            cause = "The tests of the data up to here have too many combinations."
            rewrite = "List the columns or values by name, or filter a table instead of a list."
            session.problems.append(Problem(session.location_of(error), cause, rewrite))
            session.operations += MAX_OPERATIONS // 4  # Counts against the budgets for further runs.
            return Run(session, spreads.all, {}, ())

    def _output(self, path: Path) -> CompiledOutput:
        session, draft = self._first.session, self._first.drafts[path]
        layout = session.disk.layouts[path]
        try:
            output = self._allowance.run(partial(self._compiled, path))
        except TooSlow:
            output = CompiledOutput(path, draft.location, None, (slow_output(draft.location),))
        output = replace(output, report=layout.file if layout.is_optional else None)
        if not (output.template and draft.plan):
            return output
        if layout.is_renumbered:
            session.notes.assumptions.append(
                f"{draft.location}: The unnamed integer index is not part of the output, whose rows count from 0. "
                "If it holds data, name it with `rename_axis`."
            )
        try:
            if not isinstance(draft.table, DataFrame):
                raise Unsupported("The value is no frame or series.", todo="Make a frame of it.")
            plan = output.template.plan
            file = layout.record(draft.table, draft.plan, plan, self._script.folder)
            output = replace(output, file=file)
            if layout.places and any(column.name not in layout.places for column in plan.columns):
                raise Unsupported("The keys of the JSON are the columns of a pivot.", todo="Use `to_json`.")
            if layout.ignored:
                raise Unsupported(
                    f"A method cannot write with this `{layout.ignored[0]}`.", todo="Leave it out."
                )
        except ZkpError as error:
            # The default format of dates could show what the script hides.
            if output.report or any("_format" in name for name in layout.ignored):
                return replace(
                    output, template=None, problems=(Problem(draft.location, error.what, error.todo),)
                )
            session.notes.assumptions.append(
                f"{draft.location}: {error.what} The method uses its default instead."
            )
        return output

    def _compiled(self, path: Path) -> CompiledOutput:
        draft = self._first.drafts[path]
        if draft.plan is None:
            return CompiledOutput(path, draft.location, None, draft.problems)
        try:
            run, plan, template = self._templates.template_of(path, draft.plan)
            template.check()
        except ZkpError as error:
            problem = Problem(draft.location, error.what, error.todo)
        except ValidationError:
            problem = Problem(draft.location, "The table depends on too many pivots.", "Use a group-by.")
        else:
            annotated = run.session.notes.origins.annotate(
                template, plan, self._canonical(plan), draft.location
            )
            return CompiledOutput(
                path,
                draft.location,
                annotated,
                lists_rare_category=path in self._templates.with_rare_categories,
            )
        return CompiledOutput(path, draft.location, None, (problem,))

    def _assumptions(self) -> Iterator[str]:
        session, sources = self._first.session, {file.path for file in self._files.files.values()}
        yield from session.notes.assumptions
        columns = {name for file in self._files.files.values() for name in file.columns}
        if coded := sorted(columns & (session.types.labelled - session.types.exact)):
            yield (
                f"If the real file spells all codes of {listed(map(fence, coded), 'or')} like `9.0`, a code that "
                "`replace` gives no label is shown as `9`, unlike in pandas. Give every code a label to avoid that."
            )
        for compiled in self._first.shown:
            has_table = any(isinstance(part, TablePart) for part in compiled.result.parts)
            for problem in self._explained(compiled.omitted):
                yield f"A {'column' if has_table else 'line'} of {compiled.result.name} is not confirmed. {problem}"
        for library in sorted(self._libraries):
            yield f"The method holds the steps of the library `{library}`, as it is installed here."
        for path, location in session.disk.tested_files.items():
            if path not in sources | session.disk.folders:
                name, state = (
                    path_from(self._script.folder, path),
                    "does" if path.exists() else "does not",
                )
                yield f"{location} asks whether {name} exists. The method takes it that it {state}."

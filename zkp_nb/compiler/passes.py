"""The runs of one compilation.

One run is enough unless the script needs `restrictions`, or spreads values into columns. For the latter, a run with
placeholders for the labels shows whether it treats all categories alike. If it does not, the method requires
those of the dummy data.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Hashable, Iterator, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cache, cached_property, partial
from pathlib import Path
from typing import Final

from pydantic import ValidationError

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.compiler.advice import with_advice
from zkp_nb.compiler.allowance import WORK_OF_OPERATOR, Allowance, TooSlow, slow_output
from zkp_nb.compiler.compilation import Compilation, CompiledOutput, CompiledResult, Problem
from zkp_nb.compiler.control_flow.guards import TooManyPaths
from zkp_nb.compiler.execution import executed
from zkp_nb.compiler.file_access.sources import SourceFiles, compile_with_sources
from zkp_nb.compiler.libraries.pure_libraries import libraries_to_compile, with_library_cause
from zkp_nb.compiler.outputs import Draft, draft_outputs
from zkp_nb.compiler.prepared.cutting import Cutter
from zkp_nb.compiler.prepared.plain_values import Preparation
from zkp_nb.compiler.probing import relevant_pivots
from zkp_nb.compiler.restriction_search import least_restricted
from zkp_nb.compiler.schema.empty_columns import EmptyColumns
from zkp_nb.compiler.session import MAX_OPERATIONS, Session
from zkp_nb.compiler.shown.log import LOG
from zkp_nb.compiler.shown.results import draft_shown, without_dummy_texts
from zkp_nb.compiler.source.script import Script, read_source
from zkp_nb.compiler.state import Doubts, EnvironmentState, Libraries, Restrictions, Site, Skipping
from zkp_nb.compiler.variables import computed_variables
from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Literal, Unsupported, columns_of
from zkp_nb.formats.plan.guards import with_guards
from zkp_nb.frontends.categories import PLACEHOLDER, Spread, Spreads
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.symbolic import Emptied, TypeUses
from zkp_nb.proving.planner.templates import canonical_plan, general_template, listing_template
from zkp_nb.util.files import path_from
from zkp_nb.util.interruption import uninterruptible
from zkp_nb.util.shared_work import shared_by

_MAX_PROBING: Final = 2 * MAX_OPERATIONS
"""Operations of the runs that find the spreads which an output ignores. Beyond that, all are taken to matter."""

_MAX_SKIPPED: Final = 5
"""Statements that a compilation may skip. Each takes another run."""

_MAX_SKIPPED_BY_AUTHOR: Final = 100
"""In an author's notebook, no statement may cost the results that do not depend on it."""

_MAX_PROBED_PIVOTS: Final = 1_000
"""The most pivots in all probing runs together. A pivot takes much longer than most other operations."""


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


@dataclass(frozen=True)
class _Run:
    session: Session
    spreads: Sequence[Spread]
    drafts: Mapping[Path, Draft]
    variables: tuple[str, ...]
    shown: Sequence[CompiledResult] = ()
    spread_cells: Sequence[int] = ()
    last_asserting_cell: int = 0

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
        """Those that compile, without texts that lack a line."""
        partial_texts = {path for compiled in self.shown if compiled.omitted for path in compiled.outputs}
        return {*filter(self.plan_of, self.drafts)} - partial_texts

    def last_cell_behind(self, path: Path) -> int | None:
        """The last cell that can affect a result of an author's notebook. None for any other output."""
        cells = [(own.changed_at or own.site.statement).cell for own in self.shown if path in own.outputs]
        if not (self.session.script.shown.is_own_data and cells):
            return None
        # An `assert` is a condition of the results above it too.
        return max(*cells, self.last_asserting_cell)

    def plan_of(self, path: Path) -> op.Project | None:
        is_valid = self.shown or not self.session.problems
        return self.drafts[path].plan if path in self.drafts and is_valid else None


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
        if preparation and preparation.request is None and self._first.lacks_values:
            self._prepare(preparation)
        if preparation and self._first.session.cutter:
            preparation.last_changes = self._first.session.cutter.last_changes
            preparation.tables_behind = self._first.session.cutter.aggregates.by_cell
        self._restrictions = self._first.session.restrictions.applied
        self._guard_against_empty_columns()
        self._with_rare_categories: set[Path] = set()
        self._probes: dict[frozenset[int], _Run] = {}

    def compilation(self) -> Compilation:
        session = self._first.session
        outputs = tuple(map(self._output, self._first.drafts))
        shown = self._first.shown
        if shown and self._first.spreads:
            shown = [*without_dummy_texts(shown, self._general.shown)]
        outputs = tuple(replace(output, problems=self._explained(output.problems)) for output in outputs)
        shown = [
            replace(
                result, problems=self._explained(result.problems), omitted=self._explained(result.omitted)
            )
            for result in shown
        ]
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

    def _best_run(self) -> _Run:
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

    def _past_stops(self, best: _Run) -> _Run:
        """The run that skips the statements at which the compiler gave up, where that is safe."""
        if self._script.shown.is_version_3:
            return best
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

    def _with_libraries(self, best: _Run) -> _Run:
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
        if not asked or self._script.shown.is_own_data:  # An author's method gets no other data.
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
        only: frozenset[int] | None = None,
        *,
        emptied: Emptied | None = None,
    ) -> _Run:
        is_probe = only is not None
        session = Session(
            self._script,
            self._files,
            self._allowance,
            environment=EnvironmentState(answers=self._answers),
            has_placeholders=is_written is not None,
            cutter=Cutter(self._preparation, is_survey=self._is_survey) if self._preparation else None,
            restrictions=Restrictions(applied=restrictions),
            libraries=Libraries(compiled=self._libraries),
            skipping=Skipping(
                statements=self._skipped, last_cell=self._last_probed_cell if is_probe else None
            ),
            doubts=Doubts(assumed=self._assumed),
            types=TypeUses(emptied=emptied or Emptied()),
        )

        spread_cells: dict[int, int] = {}

        def values_of(number: int | None, plan: op.Project) -> list[Literal]:
            if number is not None and self._script.shown.is_on:
                spread_cells[number] = LOG.get().statement.cell
            exprs = (expr for operator in op.operators_of(plan) for expr in op.expressions_of(operator))
            if columns_of(*exprs) & session.control.parameters:
                raise Unsupported(
                    "Values become columns inside a loop over the data.",
                    todo="Pivot once, with the loop's key in the index.",
                )
            return self._files.distinct_values(self._canonical(plan))

        spreads = Spreads(values_of, is_written, only)
        try:
            with executed(session, spreads):
                if self._is_survey:  # It only lists the cut points.
                    return _Run(session, spreads.all, {}, ())
                wanted = self._listing_outputs if is_probe else None
                shown, drafts = draft_shown(wanted) if self._script.shown.is_on else ([], draft_outputs())
                variables = tuple(computed_variables())
                cells = list(spread_cells.values())
                asserting = LOG.get().last_asserting_cell if shown else 0
                return _Run(
                    session, spreads.all, self._with_guards(drafts), variables, shown, cells, asserting
                )
        except TooManyPaths as error:
            cause = "The tests of the data up to here have too many combinations."
            rewrite = "List the columns or values by name, or filter a table instead of a list."
            session.problems.append(Problem(session.location_of(error), cause, rewrite))
            session.operations += MAX_OPERATIONS // 4  # Counts against the budgets for further runs.
            return _Run(session, spreads.all, {}, ())

    @cached_property
    def _general(self) -> _Run:
        constants = {*self._first.session.notes.constants, *self._script.arguments}
        texts = [str(constant) for constant in constants]
        words = {*texts, *(word for text in texts for word in re.findall(r"[^\W_]+", text))}
        return self._run(self._restrictions, lambda label: label in constants or str(label) in words)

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
            self._check_plan(draft.plan)
            run, plan, template = self._template(path, draft.plan)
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
                path, draft.location, annotated, lists_rare_category=path in self._with_rare_categories
            )
        return CompiledOutput(path, draft.location, None, (problem,))

    def _template(self, path: Path, plan: op.Project) -> tuple[_Run, op.Project, Template]:
        schemas, listing = self._files.schemas, Template(plan=self._canonical(plan))
        if general := self._generalized.get(path):
            return self._general, *general
        numbers = relevant_pivots(len(self._first.spreads), partial(self._ignored_by, path, listing.plan))
        spreads = [self._first.spreads[number] for number in numbers]
        if not all(spread.is_ordered for spread in spreads):
            raise Unsupported(
                "The script takes the columns of a pivot or transpose one by one, and their order is not known.",
                todo="Select them by name first.",
            )
        self._first.session.notes.assumptions.extend(
            f"The method sorts the columns that `unstack` makes of {fence(spread.name)}. pandas may not, if a filter "
            "or an empty key drops a whole category. If their order matters, select them by name."
            for spread in spreads
            if spread.is_unstacked
        )
        is_shown = any(path in result.outputs for result in self._first.shown)
        # Unlike dummy data, an author's data lack no category.
        if is_shown and not self._script.is_copy and any(map(self._has_rare_category, spreads)):
            self._with_rare_categories.add(path)
        return self._first, plan, listing_template(plan, spreads, schemas)

    @cached_property
    @uninterruptible
    def _generalized(self) -> dict[Path, tuple[op.Project, Template]]:
        """For each output that treats all categories alike, its plan in the general run and its template."""
        templates = {}
        for path, draft in self._first.drafts.items():
            if not (draft.plan and self._first.spreads and (general := self._general.plan_of(path))):
                continue
            # `_output` reports a plan that has no template.
            with suppress(ZkpError, ValidationError, TooSlow):
                template = self._allowance.run(partial(self._general_template, draft.plan, general))
                if template and not self._must_list_order(path, general):
                    templates[path] = general, template
        return templates

    def _general_template(self, plan: op.Project, general: op.Project) -> Template | None:
        self._check_plan(plan)
        listing = Template(plan=self._canonical(plan))
        return general_template(general, self._general.spreads, listing, self._files.schemas)

    def _check_plan(self, plan: op.Project) -> None:
        """Raises `ZkpError` if it is not valid, and `TooSlow` if it is too large."""
        operators = op.names_by_operator(plan, self._files.schemas)
        self._allowance.spend(WORK_OF_OPERATOR * len(operators))

    @cached_property
    def _listing_outputs(self) -> set[Path]:
        """The outputs that must list their categories. Only they need probes."""
        return {path for path, draft in self._first.drafts.items() if draft.plan} - self._generalized.keys()

    @cached_property
    def _last_probed_cell(self) -> int | None:
        cells = [self._first.last_cell_behind(path) for path in self._listing_outputs]
        return None if None in cells else max(filter(None, cells), default=None)

    def _must_list_order(self, path: Path, general: op.Project) -> bool:
        """Whether an output has columns in the script's own order. A template for any categories sorts them."""
        options = self._script.shown
        names = " ".join(column.name for column in general.columns)
        numbers = {int(match["rule"]) for match in PLACEHOLDER.finditer(names)}
        spreads = [self._general.spreads[number] for number in numbers]
        if options.is_version_3 or not any(spread.has_own_order for spread in spreads):
            return False
        if not all(spread.is_ordered for spread in self._first.spreads):
            return False
        # Other data must have all listed categories, or the output fails. Only a shown result can be left out then.
        is_shown = any(path in result.outputs for result in self._first.shown)
        return options.is_own_data or (is_shown and not any(map(self._has_rare_category, spreads)))

    def _has_rare_category(self, spread: Spread) -> bool:
        return spread.has_empty_category or self._files.has_rare_value(self._canonical(spread.rows))

    def _ignored_by(self, path: Path, plan: op.Project, numbers: frozenset[int]) -> set[int]:
        """As `_ignored_among`. An author's result needs no run for the pivots below it, or after an edit there."""
        cell = self._first.last_cell_behind(path)
        if cell is None:
            return self._ignored_among(path, plan, numbers)
        below = self._pivots_below(cell, numbers)
        if below == numbers:
            return below
        return below | self._ignored_above(cell, path, plan, numbers)

    def _pivots_below(self, cell: int | None, numbers: frozenset[int]) -> set[int]:
        return {number for number in numbers if cell is not None and self._first.spread_cells[number] > cell}

    def _key_above(self, cell: int, path: Path, plan: op.Project, numbers: frozenset[int]) -> Hashable:
        """All that decides what a run does up to the end of a cell."""
        first = self._first
        code = tuple(text.cells[:cell] or text.code for text in first.session.code.texts.values())
        spreads = zip(first.spreads, first.spread_cells, strict=False)
        values = tuple(tuple(spread.values) for spread, own in spreads if own <= cell)
        above = numbers - self._pivots_below(cell, numbers)
        return code, values, self._restrictions, self._assumed, self._libraries, path, plan, above

    @shared_by(_key_above)
    def _ignored_above(self, cell: int, path: Path, plan: op.Project, numbers: frozenset[int]) -> set[int]:
        # The results of all cells share one probe.
        probed = numbers - self._pivots_below(self._last_probed_cell, numbers)
        return self._ignored_among(path, plan, probed) - self._pivots_below(cell, numbers)

    def _ignored_among(self, path: Path, plan: op.Project, numbers: frozenset[int]) -> set[int]:
        """The spreads among these that an output ignores, as far as one run with placeholders for them shows."""
        spreads = self._first.spreads
        if numbers not in self._probes:
            spent = sum(run.session.operations for run in self._probes.values())
            is_ordered = all(spreads[number].is_ordered for number in numbers)
            probed_pivots = len(spreads) * (len(self._probes) + 1)
            if (spent > _MAX_PROBING and is_ordered) or probed_pivots > _MAX_PROBED_PIVOTS:
                return set()
            self._probes[numbers] = self._run(self._restrictions, lambda _: False, numbers)
        probe = self._probes[numbers]
        probed_plan = probe.plan_of(path)
        if probed_plan is None or self._canonical(probed_plan) != plan:
            return set()
        # Placeholders can make the script skip or repeat a pivot, and later numbers then mean other pivots.
        aligned = set()
        for number, (first, probed) in enumerate(zip(spreads, probe.spreads, strict=False)):
            if self._canonical(first.rows) != self._canonical(probed.rows):
                break
            aligned.add(number)
        return aligned & numbers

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
            for problem in self._explained(compiled.omitted):
                yield f"A line of {compiled.result.name} is not confirmed. {problem}"
        for library in sorted(self._libraries):
            yield f"The method holds the steps of the library `{library}`, as it is installed here."
        for path, location in session.disk.tested_files.items():
            if path not in sources | session.disk.folders:
                name, state = (
                    path_from(self._script.folder, path),
                    "does" if path.exists() else "does not",
                )
                yield f"{location} asks whether {name} exists. The method takes it that it {state}."

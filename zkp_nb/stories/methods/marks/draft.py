"""A compiled notebook on its way to a method. Each check leaves some of its results out."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from typing import Final

from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.gaps import ABOUT_PEOPLE, LISTS_ROWS, NAMES_VALUES
from zkp_nb.formats.methods.notebook import Status
from zkp_nb.formats.plan import operators as op
from zkp_nb.frontends.python.document import Document
from zkp_nb.frontends.python.script import Script, _FinerColumn
from zkp_nb.stories.compiler.compilation import CompiledResult, ShownSite
from zkp_nb.stories.compiler.conventions.cut_points import CutPoint
from zkp_nb.stories.compiler.prepared.tables import HIDDEN_LABEL
from zkp_nb.stories.methods.assembly.cells import removed_cells
from zkp_nb.stories.methods.checks.rehearsal import CircuitSize
from zkp_nb.stories.methods.checks.report import CheckReport
from zkp_nb.stories.methods.checks.review.people import EACH_ROW, NO_PEOPLE
from zkp_nb.stories.methods.checks.review.reviewing import Review, Reviewer, traced_evaluation
from zkp_nb.stories.methods.checks.review.row_counts import RowCounts
from zkp_nb.stories.methods.checks.self_check.charts.comparison import Sighting
from zkp_nb.stories.methods.evaluation.outputs import Evaluation
from zkp_nb.stories.methods.making.draft import MakingOptions
from zkp_nb.stories.methods.making.shown import ShownDraft
from zkp_nb.stories.methods.marks.analysis import Analysis
from zkp_nb.stories.methods.marks.compiling import CompiledNotebook
from zkp_nb.stories.methods.marks.editing import Editing
from zkp_nb.stories.methods.marks.mark import State
from zkp_nb.stories.methods.marks.outcomes import Outcome
from zkp_nb.stories.methods.marks.own_content import OwnContent, is_kept
from zkp_nb.stories.methods.marks.prepared import prepared_files
from zkp_nb.stories.methods.marks.untyped_text import TypedWords
from zkp_nb.stories.methods.proving.circuits import RehearsedWork
from zkp_nb.stories.methods.running.drawings.records import Drawing
from zkp_nb.table import Table
from zkp_nb.table.recorded.names import source_name

LEFT_OUT_AS: Final[dict[State, tuple[Status, str]]] = {
    "different": ("unconfirmed", "Its compiled steps did not give what the notebook showed."),
    "unconfirmed": ("unconfirmed", "It could not be compared with the notebook."),
    "pending": ("unconfirmed", "Its cell had not been run."),
    "withheld": ("withheld", ""),
}
"""The status and the reason in the method. Unlike the detail of a mark, a reason is public."""

_HIDDEN_LABELS: Final = "It shows the column names of prepared data, which may be values of the data."


class NotebookDraft(ShownDraft):
    """The results of a compiled notebook, and what is known of each.

    Attributes:
        document: the notebook as the author wrote it. `script` is its analysis.
        preparation: None if the method is for other data too.
        person: who counts as a person, as the author has said.
        prepared: the prepared sources.
        outcomes: what the checks have found so far, by the name of a result.
        sightings, drawn_lines: the charts of the plain run by the name of their result, and its reference lines.
        remarks: what the comparison says about a result that passes it, by its name.
        finer_columns: those that need more decimals than they were compiled with, by the name of their result.
        unrepeated: the prepared sources for which a second run gave other values.
        unproven: the results that were compiled, but have no figures or no circuit on the data.
        whole_inputs: the results whose input tables have no value that the notebook does not show.
        circuits: the sizes of the circuits that prove the results.
        rehearsed: the work on those that their proof can take over.
        reviewer, review: of the results that were left at the last review.
        row_counts: of the steps of those results.
    """

    def __init__(
        self,
        script: Script,
        document: Document,
        analysis: Analysis,
        compiled: CompiledNotebook,
        options: MakingOptions,
        person: Sequence[str],
        editing: Editing,
    ) -> None:
        compilation = compiled.compilation
        super().__init__(replace(script, answers=compilation.answers), compilation, options)
        self.document = document
        self.analysis = analysis
        self.compiled = compiled
        self.person = person
        self.editing = editing
        self.preparation = compiled.preparation
        self.prepared = prepared_files(self.compilation)
        self.unrepeated: set[str] = set()
        self.unproven = {*self.selection.unprovable}
        self.whole_inputs: set[str] = set()
        self.circuits: Collection[CircuitSize] = ()
        self.rehearsed = RehearsedWork()
        self.reviewer: Reviewer | None = None
        self.review = Review()
        self.row_counts = RowCounts()
        self.sightings: Mapping[str, Sequence[Sighting]] = {}
        self.drawn_lines: Mapping[ShownSite, Sequence[Drawing]] = {}
        self.remarks: dict[str, str] = {}
        self.finer_columns: Mapping[str, Sequence[_FinerColumn]] = {}
        self.removed_cells = removed_cells(script)
        for name, problem in self.selection.problems.items():
            # A reason is public, and here the cause may quote a real category or a path.
            self.selection.leave_out(
                name, "unconfirmed", f"{problem.location}: This step cannot be compiled."
            )
        self.outcomes: dict[str, Outcome] = {}
        for result in (own.result for own in self.selection.all_results):
            if result.status == "withheld":
                self._withhold(result.name, ABOUT_PEOPLE if self._is_aggregate(result.name) else LISTS_ROWS)
            # Fixed text is compared with no run, so a placeholder in it would be published.
            if any(isinstance(part, str) and HIDDEN_LABEL in part for part in result.parts):
                self.record({result.name: Outcome("withheld", _HIDDEN_LABELS, reason=NAMES_VALUES)})
        self._typed: tuple[Method, TypedWords] | None = None

    def _evaluate(self, method: Method) -> Evaluation:
        """Every method of this draft shares one evaluation, which keeps its witnesses for the review."""
        earlier = self._evaluation or traced_evaluation(method, self.selection.tables)
        if self.editing.kept:
            earlier.kept = self.editing.kept.evaluated
        return earlier.for_method(method)

    def counted_evaluation(self) -> Evaluation:
        """The evaluation of all that is proven: the results that are left, and their row counts."""
        evaluation = self.evaluation()
        return evaluation.for_method(self.row_counts.added_to(evaluation.method))

    def prepared_behind(self, compiled: CompiledResult) -> list[str]:
        """The prepared sources that a result read when it was compiled, even if it has been left out since."""
        own = next(
            (other for other in self.compilation.shown if other.result.name == compiled.result.name), compiled
        )
        templates = (output.template for output in self.compilation.outputs if output.path in own.outputs)
        read = {source for template in templates if template for source in template.sources}
        return [name for name in self.prepared if name in read]

    def person_in(self, sources: Collection[str], unread: Mapping[str, Table] | None = None) -> list[str]:
        """The values of `--person` without those that name a column of only some other table of the notebook."""
        tables = {name: self.selection.tables[name].table for name in sources} | dict(unread or {})
        own = {text for name, table in tables.items() for text in _person_texts(name, table.names)}
        files = {source_name(file.path): file for file in self.compilation._unread} | dict(
            self.compilation.sources
        )
        known = {text for name, file in files.items() for text in _person_texts(name, file.columns)}
        return [text for text in self.person if text in own or text not in known]

    def typed_words(self) -> TypedWords:
        """The author's own words, given the results that are left. Raises as `evaluation`."""
        method = self.evaluation().method
        if self._typed is None or self._typed[0] is not method:
            self._typed = (
                method,
                TypedWords([self.document, self.analysis.document], self.compilation, method),
            )
        return self._typed[1]

    def kept_outputs(self) -> OwnContent:
        """The outputs that the author keeps as their own words, given the results that have proofs so far."""
        content = OwnContent()
        for number, cell in self.document.code_cells.items():
            if is_kept(cell) and self.script.mode.allows_unproven and number not in self.removed_cells:
                own = [
                    compiled
                    for compiled in self.selection.all_results
                    if compiled.site.statement.cell == number
                ]
                content.keep_output(
                    number, cell, {compiled.result.kind for compiled in own if compiled.outputs}
                )
        return content

    def wanted_values(self) -> dict[str, CutPoint]:
        """The variables that only the author's kernel can supply, each with the point of its last change."""
        has_losses = self.selection.problems or self.unrepeated
        if not (self.preparation and has_losses):
            return {}
        unrepeated = {self.compilation.sources[name].path for name in self.unrepeated}
        return {
            variable: CutPoint(change.line, variable=variable)
            for variable, change in self.preparation.last_changes.items()
            if change.is_missing or change.origins & unrepeated
        }

    def wanted_decimals(self) -> tuple[_FinerColumn, ...]:
        """The columns that need more decimals, in the results that are left."""
        names = [compiled.result.name for compiled in self.selection.all_results if compiled.outputs]
        return tuple(dict.fromkeys(column for name in names for column in self.finer_columns.get(name, ())))

    def record(self, outcomes: Mapping[str, Outcome]) -> None:
        """Keeps the outcomes of some results, and leaves out those that cannot be published."""
        self.outcomes |= outcomes
        for name, outcome in outcomes.items():
            if outcome.state == "withheld":
                self._withhold(name, outcome.reason)
            elif outcome.state in LEFT_OUT_AS:
                self.selection.leave_out(name, *LEFT_OUT_AS[outcome.state])

    def _is_aggregate(self, name: str) -> bool:
        """Whether a result was compiled to a table of totals, such as one for each person."""
        paths = [
            path for shown in self.compilation.shown if shown.result.name == name for path in shown.outputs
        ]
        templates = (output.template for output in self.compilation.outputs if output.path in paths)
        return any(_ends_in_totals(template.plan) for template in templates if template)

    def _withhold(self, name: str, reason: str) -> None:
        """A method for any data has no reason, since that may hold only for these files."""
        self.selection.leave_out(name, "withheld", reason if self.script.mode.may_guess else "")

    def reject(self, report: CheckReport, reason: str) -> None:
        """See `ShownDraft`. What earlier checks have said of such a result no longer holds."""
        earlier = {*self.selection.details}
        super().reject(report, reason)
        self.unproven |= self.selection.details.keys() - earlier
        for name in self.selection.details:
            if name in self.outcomes and self.outcomes[name].state not in LEFT_OUT_AS:
                del self.outcomes[name]


def _person_texts(source: str, columns: Iterable[str]) -> list[str]:
    """The values of `--person` that apply to a table."""
    choices = [*columns, EACH_ROW, NO_PEOPLE]
    return [*choices, *(f"{source}={choice}" for choice in choices)]


def _ends_in_totals(plan: op.Plan) -> bool:
    while isinstance(plan, op.Project | op.Filter | op.Sort | op.Window):
        plan = plan.input
    return isinstance(plan, op.Aggregate) and bool(plan.keys and plan.measures)

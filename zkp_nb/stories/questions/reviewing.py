"""Computes the answer to a question, and reviews it with everything that was published about the same rows."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import MethodError, ProvingInterrupted, ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.left_out import outputs_by_result
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import without_checks
from zkp_nb.proving.evaluation.plans import Tables, instantiate_outputs
from zkp_nb.stories.methods.checks.cumulative.cells import cell_risks
from zkp_nb.stories.methods.checks.cumulative.comparing import cumulative_findings
from zkp_nb.stories.methods.checks.cumulative.footprint import TESTS, Footprint
from zkp_nb.stories.methods.checks.cumulative.recording import Recorder
from zkp_nb.stories.methods.checks.cumulative.splits import FOREIGN, Split, Sum
from zkp_nb.stories.methods.checks.review import Review, ReviewFinding
from zkp_nb.stories.methods.checks.review.findings import unreviewed_finding
from zkp_nb.stories.methods.checks.review.origins import CONSTANT
from zkp_nb.stories.methods.checks.review.people import People
from zkp_nb.stories.methods.checks.review.reviewing import Reviewer, traced_evaluation
from zkp_nb.stories.methods.checks.review.steps import Tracer
from zkp_nb.stories.methods.evaluation.outputs import Evaluation
from zkp_nb.stories.questions.allowed import needed_consents
from zkp_nb.stories.questions.coverage import Gap, risk_findings
from zkp_nb.stories.questions.first_aggregates import (
    causes_beyond_counts,
    first_aggregates,
    implied_table,
    orders_by_appearance,
    shown_table,
)
from zkp_nb.stories.questions.limits import MAX_GROUPS, check_limit, check_size
from zkp_nb.stories.questions.splitting import Splitter, evaluated_splitters
from zkp_nb.stories.questions.terms import Terms, Vocabulary
from zkp_nb.verification.disclosure.small_groups import FEW_ROWS

MAX_TRIALS: Final = 600


class Comparison(NamedTuple):
    """An answer among the earlier publications.

    Attributes:
        footprint: what the project keeps if the answer is published now. Only a covered answer keeps its splits.
    """

    findings: tuple[ReviewFinding, ...]
    is_covered: bool
    footprint: Footprint


class ReviewedQuestion(NamedTuple):
    """The figures of an answer, with the findings that need no other publication.

    Attributes:
        gap: why no cells can cover it, if that is so.
    """

    evaluation: Evaluation
    review: Review
    footprint: Footprint
    gap: Gap | None

    def compared_with(self, earlier: Iterable[tuple[str, Footprint]]) -> Comparison:
        """Returns all its findings.

        Args:
            earlier: the footprints of other publications, each with the words that name it.
        """
        earlier = list(earlier)
        if self.gap:
            is_covered = False
            of_cells = [self.gap.finding()]
        else:
            risks = cell_risks(self.footprint, (footprint for _, footprint in earlier))
            is_covered = risks.is_covered
            is_alone = bool(risks.small and cell_risks(self.footprint, ()).small)
            of_cells = list(risk_findings(risks, is_alone=is_alone))
        combined = cumulative_findings(self.footprint, earlier, is_strict=True)
        footprint = self.footprint if is_covered else replace(self.footprint, splits=())
        return Comparison((*of_cells, *self.review.findings, *combined), is_covered, footprint)


def review_question(
    question: Method, article: Method, tables: Tables, people: Mapping[str, People]
) -> ReviewedQuestion:
    """Reviews a question that is within the limits. Nothing is proven.

    Raises:
        MethodError: it has no answer on these tables, or it is too large for them.
    """
    terms = Terms({name: bound.table.names for name, bound in tables.items()})
    plans = _plans_by_result(question, tables)
    results: dict[op.Aggregate, str] = {}
    for result, plan in plans:
        for aggregate in first_aggregates(plan, terms):
            results.setdefault(aggregate, result)
    recorder = Recorder(question, tables, people)
    # The first aggregates come first, since they bound the number of groups that the later steps get.
    of_steps = list(_review_first_aggregates(question, tables, people, results, recorder))
    evaluation = traced_evaluation(question, tables)
    reviewer = Reviewer(evaluation, list(question.outputs), people)
    review = reviewer.review()
    for finding in review.findings:
        if finding.kind in ("condition", "single-people"):
            raise _no_answer(finding.sentence)
    recorder.add_sources(reviewer.tracer)
    for result, outputs in outputs_by_result(question).items():
        for output in outputs:
            check_limit(len(review.results[output].cells), MAX_GROUPS, "rows in its answer")
            if figures := reviewer.figures_of(output):
                recorder.add_output(result, figures, reviewer.tracer)

    splitting = _Splitting(tables, people, terms, Vocabulary(article), recorder, reviewer.tracer)
    causes = []
    if needed_consents(question, article, {name: bound.record for name, bound in tables.items()}):
        causes.append("it has steps that needed your consent")
    for aggregate, result in results.items():
        causes += (f"{fence(result)} {cause}" for cause in causes_beyond_counts(aggregate))
        if cause := splitting.add(aggregate, result):
            causes.append(cause)
    for result, plan in plans:
        if orders_by_appearance(plan, terms, tables):
            causes.append(f"{fence(result)} has groups whose order can follow that of the file")
    causes += (_amount_cause(total) for split in splitting.splits for total in split.amounts())
    footprint = replace(recorder.footprint(), splits=splitting.splits)
    gap = None
    if causes and (count := footprint.count_people()):
        gap = Gap(causes[0], count)
    findings = {finding.name: finding for finding in reversed((*review.findings, *of_steps))}
    return ReviewedQuestion(
        evaluation, replace(review, findings=tuple(reversed(findings.values()))), footprint, gap
    )


def _amount_cause(total: Sum) -> str:
    """No size of a cell protects a sum. Whoever knows each age can tell from the total age of the ill who they are."""
    if not total.columns:
        return "a join gives some people several rows"
    return f"it adds up {fence(total.columns[0].rpartition(FOREIGN)[2])}, and is no count or share"


class _Splitting:
    """Collects the splits of the first aggregates, and records their trials for the comparison with other figures."""

    def __init__(
        self,
        tables: Tables,
        people: Mapping[str, People],
        terms: Terms,
        vocabulary: Vocabulary,
        recorder: Recorder,
        tracer: Tracer,
    ) -> None:
        self._tables = tables
        self._terms = terms
        self._vocabulary = vocabulary
        self._recorder = recorder
        self._tracer = tracer
        rows = {name: tracer.source_rows(name, len(people[name].numbers)) for name in people}
        self._numbers = {name: origins.sets for name, origins in rows.items() if origins is not CONSTANT}
        self._trial_count = 0
        self.splits: list[Split] = []

    def add(self, aggregate: op.Aggregate, result: str) -> str:
        """Splits its rows. Returns why no cells can cover it, or "" if they may."""
        try:
            splitters = evaluated_splitters(aggregate, self._terms, self._vocabulary, self._tables)
        except ProvingInterrupted:
            raise
        except ZkpError:
            return f"the rows of {fence(result)} cannot be split into cells"
        for splitter in splitters:
            for source in splitter.sources:
                if source in self._numbers:
                    self.splits.append(splitter.split(source, len(self._numbers[source])))
                    self._record_trials(splitter, source, result)
        for splitter in splitters:
            if columns := splitter.combined_columns():
                return f"{fence(result)} combines {listed(map(fence, columns))} in one test, group or sum"
        return ""

    def _record_trials(self, splitter: Splitter, source: str, result: str) -> None:
        trials = dict.fromkeys(splitter.trials(source))
        self._trial_count += len(trials)
        check_limit(self._trial_count, MAX_TRIALS, "combinations of aggregates and conditions")
        for column in dict.fromkeys(trial.column for trial in trials):
            self._recorder.add_sources(self._tracer, TESTS + column)
        for trial in trials:
            for rows in splitter.rows_of(trial, source):
                self._recorder.add_rows(
                    self._numbers[source][rows], self._tracer, TESTS + trial.column, result
                )


def _plans_by_result(question: Method, tables: Tables) -> Sequence[tuple[str, op.Plan]]:
    """The plan of each output, with its categories filled in and without its checks."""
    plans = {}
    for output, plan in instantiate_outputs(question.outputs, tables).items():
        if isinstance(plan, ZkpError):
            raise _no_answer(plan.what)
        plans[output] = plan
    check_size(list(plans.values()))
    results = outputs_by_result(question)
    return [(result, without_checks(plans[output])) for result in results for output in results[result]]


def _review_first_aggregates(
    question: Method,
    tables: Tables,
    people: Mapping[str, People],
    results: Mapping[op.Aggregate, str],
    recorder: Recorder,
) -> Iterator[ReviewFinding]:
    """Yields the findings on the first aggregates, and records them with the figures that they imply."""
    shown = {}
    implied = {}
    owners = {}
    for number, (aggregate, result) in enumerate(results.items(), 1):
        name = f"{result}, step {number}"
        shown[name] = Template(plan=shown_table(aggregate))
        implied[f"{name}, implied"] = Template(plan=implied_table(aggregate))
        owners[name] = owners[f"{name}, implied"] = result
    method = question.model_copy(update={"outputs": shown | implied, "notebook": None, "files": ()})
    evaluation = traced_evaluation(method, tables)
    evaluated = evaluation.evaluated(method.outputs)
    for name in shown:
        if not isinstance(step := evaluated[name], ZkpError):
            check_limit(len(step.result.cells), MAX_GROUPS, "groups")
    reviewer = Reviewer(evaluation, list(shown), people)
    for finding in reviewer.review().findings:
        kind = "unreviewed" if finding.kind == "condition" else finding.kind
        yield replace(finding, kind=kind, result=owners[finding.result], others=())
    for name, result in owners.items():
        figures = reviewer.figures_of(name) if name in shown else reviewer.trace(evaluated[name])
        if figures is None:
            yield unreviewed_finding(result, (), is_suspect=False)
        else:
            # A small group has its own finding. Recorded as known, it would hide a later one.
            recorder.add_output(result, figures, reviewer.tracer, figures.people >= FEW_ROWS)


def _no_answer(why: str) -> MethodError:
    return MethodError("The question cannot be answered.", why=why, todo="Decline it.")

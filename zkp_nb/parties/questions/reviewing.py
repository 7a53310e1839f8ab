"""Computes the answer to a question, and reviews it with everything that was published about the same rows."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from typing import Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.left_out import outputs_by_result
from zkp_nb.formats.methods.template import Template
from zkp_nb.methods.checks.cumulative.comparing import cumulative_findings
from zkp_nb.methods.checks.cumulative.footprint import Footprint
from zkp_nb.methods.checks.cumulative.recording import TESTS, Recorder
from zkp_nb.methods.checks.review import Review, ReviewFinding
from zkp_nb.methods.checks.review.figures import Figures
from zkp_nb.methods.checks.review.findings import unreviewed_finding
from zkp_nb.methods.checks.review.people import People
from zkp_nb.methods.checks.review.reviewing import Reviewer, traced_evaluation
from zkp_nb.methods.evaluation.outputs import Evaluation
from zkp_nb.parties.questions.limits import MAX_GROUPS, check_limit, check_size
from zkp_nb.parties.questions.probes import Probe, probes_of
from zkp_nb.parties.questions.terms import Terms
from zkp_nb.proving.evaluation.plans import Tables, instantiate_outputs
from zkp_nb.verification.disclosure.small_groups import FEW_ROWS

MAX_PROBES: Final = 120


class ReviewedQuestion(NamedTuple):
    """The figures of an answer with all findings, and what the project keeps of them."""

    evaluation: Evaluation
    review: Review
    footprint: Footprint


class _NamedProbe(NamedTuple):
    result: str
    probe: Probe


def review_question(
    question: Method, tables: Tables, people: Mapping[str, People], earlier: Iterable[tuple[str, Footprint]]
) -> ReviewedQuestion:
    """Reviews a question that is within the limits. Nothing is proven.

    Raises:
        MethodError: it has no answer on these tables, or it is too large for them.
    """
    probes = _named_probes(question, tables)
    recorder = Recorder(question, tables, people)
    # The probes come first, since they bound the number of groups that the later steps get.
    of_steps = list(_review_probes(question, tables, people, probes, recorder))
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
    footprint = recorder.footprint()
    findings = {finding.name: finding for finding in reversed((*review.findings, *of_steps))}
    combined = cumulative_findings(footprint, earlier, is_strict=True)
    every = (*reversed(findings.values()), *combined)
    return ReviewedQuestion(evaluation, replace(review, findings=every), footprint)


def _named_probes(question: Method, tables: Tables) -> dict[str, _NamedProbe]:
    plans = {}
    for output, plan in instantiate_outputs(question.outputs, tables).items():
        if isinstance(plan, ZkpError):
            raise _no_answer(plan.what)
        plans[output] = plan
    check_size(list(plans.values()))
    terms = Terms({name: bound.table.names for name, bound in tables.items()})
    results: dict[Probe, str] = {}
    for result, outputs in outputs_by_result(question).items():
        for probe in (probe for output in outputs for probe in probes_of(plans[output], terms)):
            results.setdefault(probe, result)
    check_limit(len(results), MAX_PROBES, "combinations of aggregates and conditions")
    numbered = enumerate(sorted(results, key=lambda probe: not probe.is_step), 1)
    return {
        f"{results[probe]}, step {number}": _NamedProbe(results[probe], probe) for number, probe in numbered
    }


def _review_probes(
    question: Method,
    tables: Tables,
    people: Mapping[str, People],
    probes: Mapping[str, _NamedProbe],
    recorder: Recorder,
) -> Iterator[ReviewFinding]:
    """Yields the findings on the first aggregates, and records all probes."""
    outputs = {name: Template(plan=own.probe.plan) for name, own in probes.items()}
    method = question.model_copy(update={"outputs": outputs, "notebook": None, "files": ()})
    evaluation = traced_evaluation(method, tables)
    evaluated = evaluation.evaluated(outputs)
    steps = [name for name, own in probes.items() if own.probe.is_step]
    for name in steps:
        if not isinstance(step := evaluated[name], ZkpError):
            check_limit(len(step.result.cells), MAX_GROUPS, "groups")
    reviewer = Reviewer(evaluation, steps, people)
    for finding in reviewer.review().findings:
        kind = "unreviewed" if finding.kind == "condition" else finding.kind
        yield replace(finding, kind=kind, result=probes[finding.result].result, others=())
    for name, (result, probe) in probes.items():
        figures = reviewer.figures_of(name) if probe.is_step else reviewer.trace(evaluated[name])
        if figures is None:
            yield unreviewed_finding(result, (), is_suspect=False)
        elif probe.finds_exceptions:
            if figures.result.cells and _is_about_people(probe, people):
                sentence = f"{fence(result)} adds up a range in which all but one or two values are equal."
                yield ReviewFinding("small-group", result, sentence)
        elif probe.tested:
            recorder.add_sources(reviewer.tracer, TESTS + probe.tested)
            recorder.add_output(result, figures, reviewer.tracer, family=TESTS + probe.tested)
        else:
            # A small group has its own finding. Recorded as known, it would hide a later one.
            recorder.add_output(result, figures, reviewer.tracer, figures.people >= FEW_ROWS)
            if probe.is_step and _has_figure_of_nobody(figures) and _is_about_people(probe, people):
                sentence = (
                    f"{fence(result)} has a figure about nobody, which tells something about everyone else."
                )
                yield ReviewFinding("small-group", result, sentence)


def _has_figure_of_nobody(figures: Figures) -> bool:
    """Whether a first aggregate has no rows, or a measure to which nobody of any group contributes."""
    is_empty = (figures.is_blank | figures.is_of_nobody).all(axis=0)
    return bool(is_empty.any() or not figures.row_people.any())


def _is_about_people(probe: Probe, people: Mapping[str, People]) -> bool:
    return any((people[table].numbers >= 0).any() for table in Template(plan=probe.plan).sources)


def _no_answer(why: str) -> MethodError:
    return MethodError("The question cannot be answered.", why=why, todo="Decline it.")

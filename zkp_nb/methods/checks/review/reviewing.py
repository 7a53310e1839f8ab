"""Evaluates a method's outputs once, and collects the findings on them."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import StatementError, ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.left_out import outputs_by_result
from zkp_nb.methods.checks.review.differences import close_pairs
from zkp_nb.methods.checks.review.figures import Figures, SmallFigure, trace_figures
from zkp_nb.methods.checks.review.findings import (
    ReviewFinding,
    difference_finding,
    figure_findings,
    listing_finding,
    unreviewed_finding,
)
from zkp_nb.methods.checks.review.people import People, find_people
from zkp_nb.methods.checks.review.steps import Tracer
from zkp_nb.methods.checks.review.witness import TracedLowering
from zkp_nb.methods.evaluation.library_checks import library_errors
from zkp_nb.methods.evaluation.rows import distinct_rows
from zkp_nb.proving.evaluation.plans import (
    ConditionFailed,
    Evaluator,
    LoweredPlan,
    Result,
    Tables,
    bind_frames,
    instantiate_outputs,
    read_plans,
    result_of,
)
from zkp_nb.util.shared_work import sharing_work
from zkp_nb.verification.disclosure.small_groups import FEW_ROWS


@dataclass(frozen=True)
class Review:
    """The review of a method on some tables.

    Attributes:
        assumptions: a sentence for each source on who counts as a person.
        results: of the outputs that the tables decide.
    """

    findings: tuple[ReviewFinding, ...] = ()
    assumptions: tuple[str, ...] = ()
    results: Mapping[str, Result] = field(default_factory=dict, repr=False)
    small_figures: tuple[SmallFigure, ...] = field(default=(), repr=False)


class Evaluated(NamedTuple):
    """A plan's result. `figures` is None if its people cannot be counted."""

    result: Result
    figures: Figures | None
    lowering: Evaluator


@sharing_work()
def review_method(
    method: Method, frames: Mapping[str, object], *, person: str | Iterable[str] = ()
) -> Review:
    """Reviews the results that read these sources, which should have all their columns.

    Raises:
        MethodError: `person` names no column.
    """
    return reviewer_of(method, frames, person).review()


def reviewer_of(method: Method, frames: Mapping[str, object], person: str | Iterable[str]) -> Reviewer:
    """Evaluates the outputs that read these sources."""
    tables = bind_frames(frames)
    names = [name for name, template in method.outputs.items() if tables.keys() & template.sources]
    return Reviewer(method, names, tables, people_in(method, tables, person))


def people_in(method: Method, tables: Tables, person: str | Iterable[str]) -> dict[str, People]:
    """The people of a method's sources, which must have no padding."""
    lookups = method.rule.lookups if method.rule else ()
    return find_people({name: bound.table for name, bound in tables.items()}, person, lookups)


class Reviewer:
    """One evaluation of some outputs. One that needs a further table is in neither attribute.

    Attributes:
        errors: why an output has no result. A caller may add to them before the review.
    """

    def __init__(
        self, method: Method, outputs: Sequence[str], tables: Tables, people: Mapping[str, People]
    ) -> None:
        self._method = method
        self._outputs = outputs
        self._people = people
        self._threshold = method.rule.threshold + 1 if method.rule else FEW_ROWS
        self._tracer = Tracer(people)
        templates = {name: method.outputs[name] for name in outputs if not self._missing_sources([name])}
        instances = instantiate_outputs(templates, tables)
        self.errors = {name: plan for name, plan in instances.items() if isinstance(plan, ZkpError)}
        plans = {(name, ""): plan for name, plan in instances.items() if not isinstance(plan, ZkpError)}
        # The categories of a pivot are published as the names of its columns.
        plans |= {
            (name, rule.name): distinct_rows(rule.rows)
            for name, _ in plans
            for rule in templates[name].categories
        }
        readings = read_plans(
            plans, tables, self._read, lowering=TracedLowering, hides_groups=hides_groups(method, tables)
        )
        self.evaluated: dict[str, Evaluated] = {}
        self._headings: dict[str, list[Figures | None]] = {}
        for (name, rule), reading in readings.items():
            if rule:
                figures = None if isinstance(reading, ZkpError) else reading.figures
                self._headings.setdefault(name, []).append(figures)
            elif isinstance(reading, ZkpError):
                self.errors[name] = reading
            else:
                self.evaluated[name] = reading
        provable = {name: plans[name, ""] for name in self.evaluated}
        self.errors |= library_errors(method, provable, tables)

    def review(self) -> Review:
        """The findings, in the order of the results."""
        evaluated = {name: own for name, own in self.evaluated.items() if name not in self.errors}
        traced = {name: own.figures for name, own in evaluated.items() if own.figures}
        sets = self._tracer.sets
        rounds_counts = self._method.rule and self._method.rule.base > 1
        pairs = close_pairs(traced, sets, self._threshold, compares_counts=not rounds_counts)
        shown = self._method.notebook.results() if self._method.notebook else ()
        suspects = {result.name for result in shown if result.needs_review}

        findings: list[ReviewFinding] = []
        earlier: dict[str, list[str]] = {}
        for result, all_outputs in outputs_by_result(self._method).items():
            outputs = [name for name in all_outputs if name in self._outputs]
            own = [*self._own_findings(result, outputs, traced, is_suspect=result in suspects)]
            findings += own
            kinds = {finding.kind for finding in own}
            if kinds & {"single-people", "condition"}:
                continue
            # A total differs from its parts by any figure about one person.
            compared = earlier if "small-group" in kinds else earlier | {result: outputs}
            others = [
                other
                for other, theirs in compared.items()
                if any(frozenset([first, second]) in pairs for first in outputs for second in theirs)
            ]
            if others:
                findings.append(difference_finding(result, others))
            earlier[result] = outputs
        return Review(
            tuple(findings),
            tuple(people.sentence for people in self._people.values()),
            {name: own.result for name, own in evaluated.items()},
            tuple(figure for name, figures in traced.items() for figure in figures.small_figures(name, sets)),
        )

    def _read(self, lowered: LoweredPlan) -> Evaluated:
        result = result_of(lowered)
        try:
            figures = trace_figures(self._tracer, lowered, result)
        except (StatementError, RecursionError):
            figures = None
        return Evaluated(result, figures, lowered.lowering)

    def _missing_sources(self, outputs: Iterable[str]) -> list[str]:
        sources = (source for name in outputs for source in self._method.outputs[name].sources)
        return [source for source in dict.fromkeys(sources) if source not in self._people]

    def _own_findings(
        self, result: str, outputs: Sequence[str], traced: Mapping[str, Figures], *, is_suspect: bool
    ) -> Iterator[ReviewFinding]:
        if failed := next((name for name in outputs if name in self.errors), None):
            error = self.errors[failed]
            cause = (
                error.describe(self._method.outputs[failed])
                if isinstance(error, ConditionFailed)
                else error.what
            )
            yield ReviewFinding(
                "condition", result, f"{fence(result)} cannot be proven on these data. {cause}"
            )
            return
        tables = [traced[name] for name in outputs if name in traced]
        headings = [figures for name in outputs for figures in self._headings.get(name, ())]
        if listing := listing_finding(result, [*tables, *filter(None, headings)], is_suspect=is_suspect):
            yield listing
        elif len(tables) < len(outputs) or not all(headings):
            yield unreviewed_finding(result, self._missing_sources(outputs), is_suspect=is_suspect)
        else:
            yield from figure_findings(result, tables, self._threshold, self._empty_cells(outputs, traced))

    def _empty_cells(self, outputs: Sequence[str], traced: Mapping[str, Figures]) -> Iterator[str]:
        """Yields their places. An output rule has its own terms for them."""
        for name in outputs:
            template = self._method.outputs[name]
            if template.categories and not self._method.rule:
                fixed_columns = {column.name for column in template.plan.columns}
                yield from traced[name].places(traced[name].empty_cells(fixed_columns))


def hides_groups(method: Method, tables: Tables) -> bool:
    """Whether the proofs will hide the number of groups, which changes the sizes of their tables."""
    return bool(method.rule) or any(table.record.is_padded for table in tables.values())

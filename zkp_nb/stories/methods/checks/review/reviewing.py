"""Collects the findings on the evaluated outputs of a method."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cache, partial
from itertools import filterfalse, product

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import StatementError, ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.left_out import outputs_by_result
from zkp_nb.proving.evaluation.plans import (
    ConditionFailed,
    Result,
    Tables,
    bind_frames,
)
from zkp_nb.stories.methods.checks.review.differences import (
    Subtraction,
    close_figures,
    close_totals,
    shifted_totals,
    small_remainders,
)
from zkp_nb.stories.methods.checks.review.figures import Figures, SmallFigure, trace_figures
from zkp_nb.stories.methods.checks.review.findings import (
    ReviewFinding,
    difference_finding,
    figure_findings,
    inference_finding,
    listing_finding,
    remainder_finding,
    unreviewed_finding,
)
from zkp_nb.stories.methods.checks.review.inferences import Inferences
from zkp_nb.stories.methods.checks.review.people import People, find_people
from zkp_nb.stories.methods.checks.review.row_sets import EMPTY
from zkp_nb.stories.methods.checks.review.steps import Tracer
from zkp_nb.stories.methods.checks.review.subjects import counts_empty_cells, with_subject, with_subtractions
from zkp_nb.stories.methods.checks.review.witness import TracedLowering
from zkp_nb.stories.methods.evaluation.library_checks import library_errors
from zkp_nb.stories.methods.evaluation.outputs import Evaluated, Evaluation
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
    _people: Mapping[str, People] = field(default_factory=dict, repr=False)


@sharing_work()
def review_method(
    method: Method, frames: Mapping[str, object], *, person: str | Iterable[str] = ()
) -> Review:
    """Reviews the results that read these sources, which should have all their columns.

    Raises:
        MethodError: `person` names no column.
    """
    tables = bind_frames(frames)
    outputs = [name for name, template in method.outputs.items() if tables.keys() & template.sources]
    return Reviewer(traced_evaluation(method, tables), outputs, people_in(method, tables, person)).review()


def traced_evaluation(method: Method, tables: Tables) -> Evaluation:
    """An evaluation that can be reviewed. The tables should have all their columns."""
    return Evaluation(method, {}, tables, TracedLowering)


def people_in(method: Method, tables: Tables, person: str | Iterable[str]) -> dict[str, People]:
    """The people of a method's sources, which must have no padding."""
    lookups = method.rule.lookups if method.rule else ()
    return find_people({name: bound.table for name, bound in tables.items()}, person, lookups)


class Reviewer:
    """Traces some outputs of a `traced_evaluation`. One that needs a further table is in neither attribute.

    Attributes:
        evaluated: the outputs that have a result.
        errors: why an output has none. A caller may add to them before the review.
    """

    def __init__(self, evaluation: Evaluation, outputs: Sequence[str], people: Mapping[str, People]) -> None:
        method = self._method = evaluation.method
        self._outputs = [name for name in outputs if name != method.row_counts]
        self._people = people
        self._tables = evaluation.tables
        self._threshold = method.rule.threshold + 1 if method.rule else FEW_ROWS
        self._tracer = Tracer(people)
        self.evaluated: dict[str, Evaluated] = {}
        self.errors: dict[str, ZkpError] = {}
        self._figures: dict[str, Figures | None] = {}
        self._headings: dict[str, list[Figures | None]] = {}
        decided = [name for name in outputs if not self._missing_sources([name])]
        for name, evaluated in evaluation.evaluated(decided).items():
            if isinstance(evaluated, ZkpError):
                self.errors[name] = evaluated
                continue
            self.evaluated[name] = evaluated
            self._figures[name] = self.trace(evaluated)
            self._headings[name] = [self.trace(heading) for heading in evaluation.headings(name)]
        # An agreement's row counts are rounded, so they matter only beside a blank.
        self._row_counts = self._figures.pop(method.row_counts, None)
        plans = {name: own.result.plan for name, own in self.evaluated.items() if own.result.plan}
        self.errors |= library_errors(method, plans, evaluation.tables)

    def review(self) -> Review:
        """The findings, in the order of the results."""
        evaluated = {name: own for name, own in self.evaluated.items() if name not in self.errors}
        traced = {name: figures for name in evaluated if (figures := self._figures.get(name))}
        sets = self._tracer.sets
        rounds_counts = self._method.rule and self._method.rule.base > 1
        find_pairs = partial(close_figures, traced, sets, self._threshold, compares_counts=not rounds_counts)
        all_close = find_pairs()
        pairs = self._without_empty_cells(all_close)
        further_pairs = close_totals(traced, sets, self._threshold)
        if sets.originals is not None:
            further_pairs.update(find_pairs(across_readings=True).keys() - all_close.keys())
        all_pairs = further_pairs.union(pairs)
        shifted = shifted_totals(traced, sets, self._threshold)
        # An output rule proves its own condition on overlaps.
        remainders = {} if self._method.rule else small_remainders(traced, sets, self._threshold)
        inferences = Inferences(traced, sets, self._threshold, has_rule=bool(self._method.rule))
        shown = self._method.notebook.results() if self._method.notebook else ()
        suspects = {result.name for result in shown if result.needs_review}

        findings: list[ReviewFinding] = []
        earlier: dict[str, list[str]] = {}
        results = outputs_by_result(self._method)
        for result, all_outputs in results.items():
            outputs = [name for name in all_outputs if name in self._outputs]
            own = [*self._own_findings(result, outputs, traced, is_suspect=result in suspects)]
            if self._lists_groups(outputs):
                own = [replace(finding, _is_advisory=True) for finding in own]
            findings += own
            kinds = {finding.kind for finding in own}
            if kinds & {"single-people", "condition"}:
                continue
            if "small-group" not in kinds:
                findings += self._inferred_findings(result, outputs, traced, inferences)
            # A total differs from its parts by any figure about one person.
            compared = earlier if "small-group" in kinds else earlier | {result: outputs}
            others = _paired_results(outputs, compared, all_pairs)
            # The total that has the extreme gets the finding, even if the plain one comes later.
            rescaled = [
                other
                for other, theirs in results.items()
                if other not in others and not shifted.isdisjoint(product(outputs, theirs))
            ]
            if others or rescaled:
                is_advisory = self._lists_groups(outputs) or not _paired_results(outputs, compared, pairs)
                finding = difference_finding(result, others + rescaled, is_advisory=is_advisory)
                # The other differences do not say whom they reveal.
                if not (rescaled or _paired_results(outputs, compared, further_pairs)):
                    theirs = [name for other in others for name in compared[other]]
                    paired = (pairs.get(frozenset(pair), ()) for pair in product(outputs, theirs))
                    finding = with_subtractions(finding, set().union(*paired), sets)
                findings.append(finding)
            elif others := _paired_results(outputs, compared, remainders):
                theirs = [name for other in others for name in compared[other]]
                paired = (remainders.get(frozenset(pair), ()) for pair in product(outputs, theirs))
                finding = remainder_finding(result, others, self._threshold)
                finding = replace(finding, _is_advisory=self._lists_groups(outputs))
                findings.append(with_subtractions(finding, set().union(*paired), sets))
            earlier[result] = outputs
        return Review(
            tuple(findings),
            tuple(people.sentence for people in self._people.values()),
            {name: own.result for name, own in evaluated.items()},
            tuple(figure for name, figures in traced.items() for figure in figures.small_figures(name, sets)),
            self._people,
        )

    @property
    def tracer(self) -> Tracer:
        """The tracer of all its outputs."""
        return self._tracer

    @property
    def people(self) -> Mapping[str, People]:
        """The people of each source."""
        return self._people

    def figures_of(self, output: str) -> Figures | None:
        """None if the people behind an output cannot be counted."""
        return self._figures.get(output)

    def trace(self, evaluated: Evaluated | ZkpError) -> Figures | None:
        """None if the people behind a result cannot be counted."""
        if isinstance(evaluated, ZkpError):
            return None
        assert evaluated.lowered
        try:
            return trace_figures(self._tracer, evaluated.lowered, evaluated.result)
        except StatementError, RecursionError:
            return None

    def _without_empty_cells(
        self, pairs: Mapping[frozenset[str], set[Subtraction]]
    ) -> dict[frozenset[str], set[Subtraction]]:
        """The pairs whose difference tells more than that a cell is empty."""
        tables = {name: table for name, table in self._tables.items() if name in self._people}
        is_harmless = cache(partial(counts_empty_cells, tracer=self._tracer, tables=tables))
        telling = {pair: set(filterfalse(is_harmless, subtractions)) for pair, subtractions in pairs.items()}
        return {pair: subtractions for pair, subtractions in telling.items() if subtractions}

    def _missing_sources(self, outputs: Iterable[str]) -> list[str]:
        sources = (source for name in outputs for source in self._method.outputs[name].sources)
        return [source for source in dict.fromkeys(sources) if source not in self._people]

    def _lists_groups(self, outputs: Iterable[str]) -> bool:
        """Whether the only people in their sources are those in charge of places or classes."""
        sources = {source for name in outputs for source in self._method.outputs[name].sources}
        people = [self._people[source] for source in sources & self._people.keys()]
        about_people = [own for own in people if (own.numbers >= 0).any()]
        return bool(about_people) and all(own.lists_groups for own in about_people)

    def _inferred_findings(
        self, result: str, outputs: Sequence[str], traced: Mapping[str, Figures], inferences: Inferences
    ) -> Iterator[ReviewFinding]:
        inferred = [
            (traced[name], inference)
            for name in outputs
            if name in traced
            for inference in inferences.of_output(name, self._counted_sources(name))
        ]
        if inferred:
            yield inference_finding(result, inferred)

    def _counted_sources(self, output: str) -> Iterator[int]:
        """Yields the rows of each source and step whose size a reader can compare with the output's counts."""
        if self._row_counts:
            yield from (rows for rows in self._row_counts.origins.sets[0].tolist() if rows != EMPTY)
        if self._method.rule and self._method.rule.base > 1:
            return
        for source in self._method.outputs[output].sources:
            is_padded = self._tables[source].table.n_rows > len(self._people[source].numbers)
            if not is_padded and (rows := self._tracer.all_rows(source)) != EMPTY:
                yield rows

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
        shown = [*tables, *filter(None, headings)]
        if listing := listing_finding(
            result, shown, is_suspect=is_suspect, lists_groups=self._lists_groups(outputs)
        ):
            yield listing
        elif len(tables) < len(outputs) or not all(headings):
            yield unreviewed_finding(result, self._missing_sources(outputs), is_suspect=is_suspect)
        else:
            for finding in figure_findings(
                result, tables, self._threshold, self._empty_cells(outputs, traced)
            ):
                yield with_subject(finding, tables, self._tracer.sets, self._threshold)

    def _empty_cells(self, outputs: Sequence[str], traced: Mapping[str, Figures]) -> Iterator[str]:
        """Yields their places. An output rule has its own terms for them."""
        for name in outputs:
            template = self._method.outputs[name]
            if template.categories and not self._method.rule:
                fixed_columns = {column.name for column in template.plan.columns}
                yield from traced[name].places(traced[name].empty_cells(fixed_columns))


def _paired_results(
    outputs: Sequence[str], results: Mapping[str, Sequence[str]], pairs: Collection[frozenset[str]]
) -> list[str]:
    """The results with an output that forms one of the pairs with one of these outputs."""
    return [
        result
        for result, theirs in results.items()
        if any(frozenset([first, second]) in pairs for first in outputs for second in theirs)
    ]

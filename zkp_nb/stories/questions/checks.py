"""The purpose of an answer: the checks that a received question passes on the author's data.

A question is answered whole or not at all, so these checks leave no result out. They raise, or add a warning.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Final, NamedTuple

import numpy as np

from zkp_nb.errors import MethodError
from zkp_nb.progress import Progress
from zkp_nb.proving.evaluation.plans import Tables, bind_frames
from zkp_nb.signing.setups import UsableSetup, setup_of_datasets
from zkp_nb.signing.source_values import SourceValues
from zkp_nb.srs import MAX_SMALL_ROWS
from zkp_nb.stories.methods.checks.cumulative.footprint import Footprint
from zkp_nb.stories.methods.checks.rehearsal import CircuitSize, rehearse_answer, rehearse_figures, report_on
from zkp_nb.stories.methods.checks.review import ReviewFinding
from zkp_nb.stories.methods.checks.review.people import People, find_people
from zkp_nb.stories.methods.evaluation.outputs import Evaluation
from zkp_nb.stories.methods.making.draft import Draft
from zkp_nb.stories.methods.making.pipeline import Purpose
from zkp_nb.stories.publication.earlier import (
    lacking_footprints,
    name_of,
    published_footprints,
    story_references,
    uncompared_warnings,
)
from zkp_nb.stories.publication.registers import Registers
from zkp_nb.stories.publication.sources import inspect_sources
from zkp_nb.stories.questions.coverage import deviation_findings
from zkp_nb.stories.questions.receiving import ReceivedQuestion
from zkp_nb.stories.questions.released import released_footprints
from zkp_nb.stories.questions.reviewing import Comparison, ReviewedQuestion, review_question
from zkp_nb.stories.questions.story_cells import with_story_splits


class AnswerDraft(Draft):
    """A question with its data, and what each check has found. The mappings are by the names of its sources.

    Attributes:
        reviewed: the part of the review that no other publication changes.
        comparison: with the project's earlier figures.
        uncompared: warnings of the earlier figures that are missing.
        deviations: findings on what the proofs would tell beyond the figures.
        setup_rows: of the largest table that the proofs commit.
    """

    reviewed: ReviewedQuestion
    comparison: Comparison
    uncompared: Sequence[str]
    deviations: Sequence[ReviewFinding]
    setup: UsableSetup
    setup_rows: int

    def __init__(self, question: ReceivedQuestion, moved: Sequence[Path]) -> None:
        method = question.method
        read = {name: question.read_source(name, moved) for name in method.sources}
        self.question = question
        self.digests = {name: digest for name, (_, digest, _) in read.items()}
        self.file_findings, self.values = inspect_sources(
            method, {name: file for name, (file, _, _) in read.items()}
        )
        self.tables = bind_frames({name: table for name, (_, _, table) in read.items()})
        self.people = _people_of(question, self.tables)

    def evaluation(self) -> Evaluation:
        """See `Draft`. The privacy review makes it."""
        return self.reviewed.evaluation


class QuestionSource(NamedTuple):
    """A received question, and any data files that are no longer in their place."""

    question: ReceivedQuestion
    moved: Sequence[Path]

    def draft_for(self, purpose: Purpose[AnswerDraft], progress: Progress | None) -> AnswerDraft:
        """See `Source`. The asker has compiled it."""
        if progress:
            progress("Reading the data", 0, 0)
        return AnswerDraft(self.question, self.moved)


def check_privacy(draft: AnswerDraft, progress: Progress | None) -> None:
    """Computes the answer, and reviews it by itself."""
    if progress:
        progress("Computing and reviewing the answer", 0, 0)
    question = draft.question
    draft.reviewed = review_question(question.method, question.article, draft.tables, draft.people)


def check_earlier_figures(draft: AnswerDraft, progress: Progress | None) -> None:
    """Compares the answer with all that the project has published."""
    draft.comparison, draft.uncompared = compare_with_earlier(draft.reviewed, draft.question, draft.values)


def check_setup(draft: AnswerDraft, progress: Progress | None) -> None:
    """Finds the article's trusted setup. Raises `ZkpError` if it is missing or too small."""
    question = draft.question
    srs_id = next(iter(question.records.values())).srs_id
    draft.setup = setup_of_datasets(srs_id, question.article, question.project, draft.setup_rows)


def check_provable(draft: AnswerDraft, progress: Progress | None) -> None:
    """Builds the circuits with withheld choices, as the proof will. Raises `MethodError` if a figure has none."""
    evaluation = draft.evaluation()
    circuits = rehearse_answer(evaluation)
    if differences := (*rehearse_figures(evaluation).differences, *report_on(circuits).differences):
        raise MethodError(
            "The answer cannot be proven.", why=next(differences[0].lines()), todo="Decline it."
        )
    sizes = {name: size for name, size in circuits.items() if isinstance(size, CircuitSize)}
    draft.deviations = list(deviation_findings(evaluation.method, sizes))
    source_rows = (bound.table.n_rows for bound in evaluation.tables.values())
    draft.setup_rows = max(MAX_SMALL_ROWS, *source_rows, *(size.rows for size in sizes.values()))


ANSWER: Final = Purpose[AnswerDraft](
    "answer", checks=(check_privacy, check_earlier_figures, check_provable, check_setup)
)


def compare_with_earlier(
    reviewed: ReviewedQuestion, question: ReceivedQuestion, values: Mapping[str, SourceValues]
) -> tuple[Comparison, list[str]]:
    """Compares an answer with what the project has published, and warns of what it cannot compare."""
    project = question.project
    datasets = {source.dataset for source in question.method.sources.values()}
    digests = {name: source.digest for name, source in values.items()}
    earlier = []
    for record, footprint in published_footprints(project):
        if reviewed.gap is None:
            footprint = with_story_splits(footprint, record, project, reviewed.evaluation.tables, digests)
        earlier.append((name_of(record), footprint))
    warnings = list(uncompared_warnings(project, datasets))
    if question.article.ledger and not warnings:  # The project may be older than the register.
        references = story_references(question.article, Registers(project, question.site))
        warnings += lacking_footprints(project, references)
    for title, released in released_footprints(
        project, reviewed.evaluation, reviewed.review._people, digests
    ):
        if released:
            earlier.append((title, released))
        else:
            warnings.append(
                f"It was not compared with {title}, which cannot be computed again from these data."
            )
    return reviewed.compared_with(earlier), warnings


def _people_of(question: ReceivedQuestion, tables: Tables) -> dict[str, People]:
    """The people as the article's review had them, which knew the author's choices and the prepared rows' origin."""
    footprint = Footprint.read(question.record.footprint_path(question.project))
    sources = {name: bound.table for name, bound in tables.items()}
    if footprint is None:
        return find_people(sources)
    known = {name: footprint.sources[name] for name in sources}
    people = find_people(
        sources, [f"{name}={own.person_column}" for name, own in known.items() if own.person_column]
    )
    # A tracer needs numbers below the count of the rows that it has.
    distinct = np.unique(np.concatenate([[-1], *(own.rows.people for own in known.values())]))
    return {
        name: replace(
            people[name], numbers=np.searchsorted(distinct, own.rows.people) - 1, sentence=own.assumption
        )
        for name, own in known.items()
    }

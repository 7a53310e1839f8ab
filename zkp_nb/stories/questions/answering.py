"""Reviews the answer to a received question, and publishes it as an article is published."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from pathlib import Path

from zkp_nb.errors import MethodError
from zkp_nb.formats.bundles import bundle_path
from zkp_nb.progress import Progress
from zkp_nb.signing.files.findings import Finding
from zkp_nb.signing.setups import UsableSetup
from zkp_nb.signing.source_values import SourceValues
from zkp_nb.stories.methods.checks.cumulative.footprint import Footprint
from zkp_nb.stories.methods.checks.review import Review
from zkp_nb.stories.methods.evaluation.published import published_tables, published_values
from zkp_nb.stories.methods.making.pipeline import make
from zkp_nb.stories.publication.destinations import FileOnly
from zkp_nb.stories.publication.disclosure import named_people_warnings
from zkp_nb.stories.publication.earlier import (
    publishing_lock,
)
from zkp_nb.stories.publication.published import Published
from zkp_nb.stories.publication.registers import Registers
from zkp_nb.stories.publication.reviewed import Reviewed, Terms, publish_reviewed
from zkp_nb.stories.questions.checks import ANSWER, QuestionSource, compare_with_earlier
from zkp_nb.stories.questions.coverage import GUARANTEE
from zkp_nb.stories.questions.free_text import unseen_text_sentences
from zkp_nb.stories.questions.receiving import ReceivedQuestion
from zkp_nb.stories.questions.reviewing import ReviewedQuestion
from zkp_nb.util.connection import current_connection
from zkp_nb.util.shared_work import sharing_work
from zkp_nb.verification.register.wording import ending_clause
from zkp_nb.verification.shown_cells import ShownNotebook, notebook_with
from zkp_nb.verification.shown_text import passage_lines


@dataclass(frozen=True, repr=False)
class Answer:
    """An answer that is ready to be published. The mappings are by the names of the sources.

    Attributes:
        shown: the figures as readers would get them.
        warnings: what the author accepts by publishing.
        reviewed: the part of the review that no other publication changes.
        is_covered: it follows from the counts of cells.
        has_deviations: its proofs tell more than its figures, as the warnings say.
        setup_rows: of the largest table that the proofs commit.
    """

    question: ReceivedQuestion
    shown: ShownNotebook
    review: Review
    warnings: Sequence[str]
    reviewed: ReviewedQuestion
    is_covered: bool
    has_deviations: bool
    file_findings: Mapping[str, Sequence[Finding]]
    values: Mapping[str, SourceValues]
    digests: Mapping[str, str]
    setup: UsableSetup
    setup_rows: int

    @property
    def review_sentence(self) -> str:
        """The outcome of the privacy review, without its findings."""
        outcome = "see the warnings" if self.warnings else "no finding"
        sentences = [f"Privacy review, with all that your project has published about these data: {outcome}."]
        if self.is_covered and self.reviewed.footprint.splits and not self.warnings:
            sentences.append(GUARANTEE)
        return " ".join([*sentences, *dict.fromkeys(self.review.assumptions)])

    @property
    def destination(self) -> str:
        """A sentence on who gets it."""
        if site := self.question.site:
            return f"It is written into the site {site.folder}, where everyone sees it below the article."
        if ledger := self.question.article.ledger:
            return f"It is filed at {ledger.address}, where everyone sees it below the article."
        return "It is written to a file, which you pass on yourself."

    @property
    def unseen_text(self) -> list[str]:
        """Sentences with the asker's text that is published, and is not among the figures."""
        return unseen_text_sentences(self.question.method, self._figure_lines())

    def _figure_lines(self) -> Iterator[str]:
        for passage in self.shown.passages():
            yield from passage_lines(passage, "Preview", with_name=True)

    def lines(self) -> Iterator[str]:
        """Yields the figures and the review, with the warnings last."""
        yield "The answer:"
        yield from self._figure_lines()
        yield from self.unseen_text
        yield self.review_sentence
        yield self.destination
        yield from (f"! {sentence}" for sentence in self.warnings)


@sharing_work()
def review_answer(
    question: ReceivedQuestion,
    allowed: Collection[str] = (),
    moved: Sequence[Path] = (),
    progress: Progress | None = None,
) -> Answer:
    """Computes and reviews the answer. Nothing is signed, written or sent.

    Args:
        allowed: the items of `question.consents` that the author has allowed.
        moved: data files that are no longer in their place.

    Raises:
        ZkpError: an item is not allowed, a data file is missing or changed, or the question has no answer.
    """
    if refused := [item for item in question.consents if item not in allowed]:
        raise MethodError("The question needs your consent.", why=refused[0], todo="Allow it, or decline.")
    method = question.method
    _require_current(question)
    draft = make(QuestionSource(question, moved), ANSWER, progress)
    review = replace(draft.reviewed.review, findings=(*draft.comparison.findings, *draft.deviations))
    published = {name: published_values(result, name) for name, result in review.results.items()}
    warnings = [
        *(finding.summary() for findings in draft.file_findings.values() for finding in findings),
        *map(str, review.findings),
        *named_people_warnings(method, draft.tables, draft.people),
        *draft.uncompared,
    ]
    return Answer(
        question,
        notebook_with(method, published_tables(method, published), published, question.records),
        review,
        warnings,
        draft.reviewed,
        draft.comparison.is_covered,
        bool(draft.deviations),
        draft.file_findings,
        draft.values,
        draft.digests,
        draft.setup,
        draft.setup_rows,
    )


@sharing_work()
def publish_answer(answer: Answer, out: Path | None = None, progress: Progress | None = None) -> Published:
    """Publishes what the author has reviewed, and so accepts its warnings.

    Args:
        out: the result; by default beside the question, as in `night.answer.result`.

    Raises:
        MethodError: something that was published since the review gives a new warning.
    """
    question = answer.question
    article = question.article
    target = bundle_path(out or question.path.with_suffix(".answer.result"), "result")
    # The author has not been told that any server sees the rows.
    connection = replace(current_connection(), prover="local", custom_prover=None)
    registers = Registers(question.project, question.site)
    destination = registers.of(article) if article.ledger else FileOnly()
    destination.check_private([target])
    terms = Terms(
        key=article._author_key,
        organisation=article.organisation,
        period=article.period,
        destination=destination,
        ledger=article.ledger,
        connection=connection if destination.is_server else replace(connection, server=""),
        target=target,
        setup=answer.setup,
        setup_rows=answer.setup_rows,
        article=article,
    )
    with publishing_lock(question.project):
        reviewed = Reviewed(
            method=question.method,
            origin=question.path,
            project=question.project,
            digests=answer.digests,
            values=answer.values,
            datasets=question.datasets,
            file_findings=answer.file_findings,
            review=answer.review,
            footprint=_review_again(answer),
            is_fresh=question.record.has_fresh_ids,
            accepts_deviations=answer.has_deviations,
        )
        return publish_reviewed(reviewed, terms, progress)


def _review_again(answer: Answer) -> Footprint:
    """Returns the footprint to keep. Raises `MethodError` if there is a warning that the author has not seen."""
    comparison, uncompared = compare_with_earlier(answer.reviewed, answer.question, answer.values)
    for warning in (*map(str, comparison.findings), *uncompared):
        if warning not in answer.warnings:
            raise MethodError(
                "The answer was not published, because your project has published other figures since its review.",
                why=warning,
                todo="Open the question again, and decide with the new review.",
            )
    return comparison.footprint


def _require_current(question: ReceivedQuestion) -> None:
    article = question.article
    state = Registers(question.project, question.site).of(article).state(article) if article.ledger else None
    if state and not state.result:
        ending = ending_clause(state, is_authors=True) or "it has no result"
        raise MethodError(
            "The article is not current, so no reader could confirm an answer.",
            why=f"The register says that {ending}.",
            todo="Have the question asked about the newest edition.",
        )

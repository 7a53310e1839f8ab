"""Reviews the answer to a received question, and publishes it as an article is published."""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import ExitStack
from dataclasses import dataclass, replace
from pathlib import Path

import numpy as np

from zkp_nb.errors import MethodError
from zkp_nb.formats.bundles import bundle_path
from zkp_nb.formats.methods.document import Method
from zkp_nb.ledger.keys import required_signer
from zkp_nb.methods.checks.cumulative.footprint import Footprint
from zkp_nb.methods.checks.rehearsal import rehearse
from zkp_nb.methods.checks.report import CheckReport
from zkp_nb.methods.checks.review import Review
from zkp_nb.methods.checks.review.people import People, find_people
from zkp_nb.methods.checks.sizing.evaluated import proof_sizes
from zkp_nb.methods.evaluation.outputs import Evaluation
from zkp_nb.methods.evaluation.published import published_tables, published_values
from zkp_nb.parties.custody.files.findings import Finding
from zkp_nb.parties.publication.disclosure import named_people_warnings
from zkp_nb.parties.publication.earlier import (
    earlier_footprints,
    lacking_footprints,
    publishing_lock,
    story_references,
    uncompared_warnings,
)
from zkp_nb.parties.publication.publishing import Published, ReviewedFiles, prove_and_file
from zkp_nb.parties.publication.registers import Registers
from zkp_nb.parties.publication.setups import UsableSetup, setup_of_datasets, using_setup
from zkp_nb.parties.publication.sources import SourceValues, copy_source, inspect_sources
from zkp_nb.parties.questions.coverage import GUARANTEE
from zkp_nb.parties.questions.free_text import unseen_text_sentences
from zkp_nb.parties.questions.receiving import ReceivedQuestion
from zkp_nb.parties.questions.released import released_footprints
from zkp_nb.parties.questions.reviewing import Comparison, ReviewedQuestion, review_question
from zkp_nb.progress import Progress
from zkp_nb.proving.evaluation.plans import Tables, bind_frames, unwrap
from zkp_nb.srs import MAX_SMALL_ROWS
from zkp_nb.util.connection import current_connection, using_connection
from zkp_nb.util.scratch import confidential_folder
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
        is_covered: the guarantee for answers holds for it.
        setup_rows: of the largest table that the proofs commit.
    """

    question: ReceivedQuestion
    shown: ShownNotebook
    review: Review
    warnings: Sequence[str]
    reviewed: ReviewedQuestion
    is_covered: bool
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
    _report(progress, "Reading the data")
    read = {name: question.read_source(name, moved) for name in method.sources}
    file_findings, values = inspect_sources(method, {name: file for name, (file, _, _) in read.items()})
    tables = bind_frames({name: table for name, (_, _, table) in read.items()})
    _report(progress, "Computing and reviewing the answer")
    people = _people_of(question, tables)
    reviewed = review_question(method, question.article, tables, people)
    evaluation = reviewed.evaluation
    comparison, uncompared = _compare(reviewed, question, values)
    review = replace(reviewed.review, findings=comparison.findings)
    rows = _setup_rows(evaluation)
    srs_id = next(iter(question.records.values())).srs_id
    setup = setup_of_datasets(srs_id, question.article, question.project, rows)
    if differences := rehearse(evaluation, CheckReport()).differences:
        raise MethodError(
            "The answer cannot be proven.", why=next(differences[0].lines()), todo="Decline it."
        )
    published = {name: published_values(result, name) for name, result in review.results.items()}
    warnings = [
        *(finding.summary() for findings in file_findings.values() for finding in findings),
        *map(str, review.findings),
        *named_people_warnings(method, tables, people),
        *uncompared,
    ]
    return Answer(
        question,
        notebook_with(method, published_tables(method, published), published, question.records),
        review,
        warnings,
        reviewed,
        comparison.is_covered,
        file_findings,
        values,
        {name: digest for name, (_, digest, _) in read.items()},
        setup,
        rows,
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
    if question.site:
        question.site.check_holds_none([target])
    with ExitStack() as stack:
        stack.enter_context(publishing_lock(question.project))
        footprint = _review_again(answer)
        scratch = stack.enter_context(confidential_folder())
        stack.enter_context(
            using_connection(
                connection if article.ledger and not question.site else replace(connection, server="")
            )
        )
        copies = {
            name: copy_source(Path(own.file), answer.digests[name], scratch / str(number))
            for number, (name, own) in enumerate(answer.values.items())
        }
        stack.enter_context(using_setup(answer.setup, answer.setup_rows, progress))
        method = answer_method(question.method, article)
        files = ReviewedFiles(
            origin=question.path,
            project=question.project,
            copies=copies,
            digests=answer.digests,
            values=answer.values,
            datasets=question.datasets,
            file_findings=answer.file_findings,
            review=answer.review,
            footprint=footprint,
            is_fresh=question.record.has_fresh_ids,
            site=question.site,
        )
        return prove_and_file(method, files, answer.setup, target, "", progress, article)


def answer_method(question: Method, article: Method) -> Method:
    """The question with the key, the setup and the ledger of its article."""
    method = question.with_custodians(dict.fromkeys(question.sources, (article._author_key,)))
    method = method.with_handover_terms(article.organisation, article.period, named=True).with_new_nonce()
    method = method._with_fields(setup=article.setup, ledger=article.ledger)
    return method.with_approval(required_signer()) if method.ledger else method


def _compare(
    reviewed: ReviewedQuestion, question: ReceivedQuestion, values: Mapping[str, SourceValues]
) -> tuple[Comparison, list[str]]:
    """Compares an answer with what the project has published, and warns of what it cannot compare."""
    project = question.project
    datasets = {source.dataset for source in question.method.sources.values()}
    digests = {name: source.digest for name, source in values.items()}
    earlier = list(earlier_footprints(project))
    warnings = list(uncompared_warnings(project, datasets))
    if question.article.ledger and not warnings:  # The project may be older than the register.
        references = story_references(question.article, Registers(project, question.site))
        warnings += lacking_footprints(project, references)
    for title, footprint in released_footprints(
        project, reviewed.evaluation, reviewed.review._people, digests
    ):
        if footprint:
            earlier.append((title, footprint))
        else:
            warnings.append(
                f"It was not compared with {title}, which cannot be computed again from these data."
            )
    return reviewed.compared_with(earlier), warnings


def _review_again(answer: Answer) -> Footprint:
    """Returns the footprint to keep. Raises `MethodError` if there is a warning that the author has not seen."""
    comparison, uncompared = _compare(answer.reviewed, answer.question, answer.values)
    for warning in (*map(str, comparison.findings), *uncompared):
        if warning not in answer.warnings:
            raise MethodError(
                "The answer was not published, because your project has published other figures since its review.",
                why=warning,
                todo="Open the question again, and decide with the new review.",
            )
    return comparison.footprint


def _require_current(question: ReceivedQuestion) -> None:
    state = Registers(question.project, question.site).state(question.article)
    if state and not state.result:
        ending = ending_clause(state, is_authors=True) or "it has no result"
        raise MethodError(
            "The article is not current, so no reader could confirm an answer.",
            why=f"The register says that {ending}.",
            todo="Have the question asked about the newest edition.",
        )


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


def _setup_rows(evaluation: Evaluation) -> int:
    outputs = evaluation.evaluated(evaluation.method.outputs).values()
    sizes = (max(proof_sizes(evaluation.method, unwrap(output), evaluation.tables)) for output in outputs)
    return max(MAX_SMALL_ROWS, *sizes, *(bound.table.n_rows for bound in evaluation.tables.values()))


def _report(progress: Progress | None, stage: str) -> None:
    if progress:
        progress(stage, 0, 0)

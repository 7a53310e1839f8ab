"""Finds out what publishing a notebook would make public. Nothing is signed, written or sent."""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property, partial
from math import ceil
from pathlib import Path
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.left_out import outputs_by_result
from zkp_nb.frontends.python.document import read_document
from zkp_nb.frontends.python.script import ShownOptions
from zkp_nb.progress import Progress
from zkp_nb.proving.disclosure.policy import Policy
from zkp_nb.proving.project import is_project, project_folder
from zkp_nb.proving.project.publications import read_publications
from zkp_nb.proving.project.signatures import read_signatures
from zkp_nb.proving.public_setup import bytes_to_download
from zkp_nb.signing.author import default_author
from zkp_nb.signing.files.findings import Finding
from zkp_nb.signing.setups import SetupChoice
from zkp_nb.signing.source_values import SourceValues
from zkp_nb.srs import MAX_SMALL_ROWS
from zkp_nb.stories.methods.assembly.assembling import ScriptRefused
from zkp_nb.stories.methods.checks.cumulative.footprint import Footprint
from zkp_nb.stories.methods.checks.rehearsal import CircuitSize, rehearse_for_proof
from zkp_nb.stories.methods.checks.review import Review
from zkp_nb.stories.methods.checks.review.warnings import warning_sentences
from zkp_nb.stories.methods.evaluation.outputs import Evaluation
from zkp_nb.stories.methods.making.pipeline import make
from zkp_nb.stories.methods.marks.finishing import MarkedNotebook
from zkp_nb.stories.methods.marks.mark import tally
from zkp_nb.stories.methods.marks.marking import Editing, KernelValues, mark_notebook
from zkp_nb.stories.methods.marks.purposes import PUBLICATION, unattended, without_row_counts
from zkp_nb.stories.publication.checks import ARTICLE, ArticleSource
from zkp_nb.stories.publication.choices import (
    ROW_COUNTS,
    Choices,
    changed_results,
    earlier_choices,
    previous_publication,
    results_with_new_steps,
    retracted_results,
)
from zkp_nb.stories.publication.datasets import DatasetPlan, plan_datasets
from zkp_nb.stories.publication.disclosure import disclosed_sentences
from zkp_nb.stories.publication.earlier import lost_answer_warnings, uncompared_editions
from zkp_nb.stories.publication.editions import EditionRequest
from zkp_nb.stories.publication.registers import Registers
from zkp_nb.stories.sites.choice import Site, SiteRequest, chosen_site
from zkp_nb.util.connection import Connection, current_connection, using_connection
from zkp_nb.util.git import would_commit
from zkp_nb.util.shared_work import sharing_work

LINKING: Final = (
    "Your project keeps each id. A kept id links publications and receipts: "
    "anyone can see that they rest on the same data."
)
_PERMANENT: Final = (
    "That address is permanent, since the proofs name it, and it must not redirect. "
    "You can withdraw the figures, but the text and steps stay."
)


@dataclass(frozen=True, repr=False)
class Publication:
    """A notebook that is ready to be published.

    Attributes:
        file_findings: on the file of each source. Publishing accepts them, and readers are told.
        digests: of the file of each source, as it was reviewed.
        setup_rows: of the largest table that the proofs commit.
        mark_again: `mark_notebook` with the same notebook and options.
        values: what was read from each source.
        given_project: the folder of the author's project, if they named one.
        site: the one in which it will be filed. No server is then used.
        uncompared: warnings of earlier editions whose figures the review lacks.
        content_warnings: on the steps and the kept outputs.
        choices: what is left out of it.
        previous: the last publication of the notebook, or the one that it replaces.
        kept_out: what is left out only because that publication left it out.
        undecided: new results, any of which may be one that was left out of a cell that has changed since.
    """

    notebook: Path
    marked: MarkedNotebook
    method: Method
    review: Review
    footprint: Footprint
    file_findings: Mapping[str, Sequence[Finding]]
    digests: Mapping[str, str]
    setup_rows: int
    connection: Connection
    author: str
    mark_again: Callable[..., MarkedNotebook]
    values: Mapping[str, SourceValues]
    given_project: Path | None
    site: Site | None = None
    uncompared: Sequence[str] = ()
    content_warnings: Sequence[str] = ()
    choices: Choices = field(default_factory=Choices)
    previous: Method | None = None
    kept_out: Sequence[str] = ()
    undecided: Sequence[str] = ()

    def in_site(self, site: Site) -> Publication:
        """The publication for a site, which takes the place of any server."""
        return replace(self, site=site, connection=_without_server(self.connection))

    @property
    def project(self) -> Path:
        """The folder of the author's project."""
        return project_of(self.notebook, self.given_project)

    def dataset_plan(self, setup: SetupChoice, *, fresh_id: bool = False) -> DatasetPlan:
        """Which sources would keep their ids, as the project stands now."""
        is_remote = bool(self.server) and self.connection.prover == "remote"
        return plan_datasets(
            self.method,
            self.values,
            self.project,
            setup,
            self.setup_rows,
            is_remote=is_remote,
            fresh_id=fresh_id,
        )

    @property
    def signed_setup(self) -> SetupChoice | None:
        """The choice under which the most sources carry a signature; None if no choice gives one."""
        if not read_signatures(self.project):
            return None
        public, draft = (len(self.dataset_plan(choice).signatures) for choice in ("public", "draft"))
        if not (public or draft):
            return None
        return "public" if public >= draft else "draft"

    def usual_setup(self, *, fresh_id: bool = False) -> SetupChoice:
        """The choice for an author who makes none. It downloads nothing."""
        signed_setup = None if fresh_id else self.signed_setup
        return signed_setup or ("draft" if self.download_bytes else "public")

    @property
    def largest_table_rows(self) -> int:
        """The rows of the largest source or witness table."""
        return _largest_table_rows(self.marked)

    def signature_sentences(self, setup: SetupChoice | None = None, *, fresh_id: bool = False) -> list[str]:
        """Who has signed the sources, and then why a signature is lost. Empty if the project has none."""
        if not read_signatures(self.project):
            return []
        plan = self.dataset_plan(setup or self.usual_setup(fresh_id=fresh_id), fresh_id=fresh_id)
        return [*plan.signature_sentences(), *plan.loss_sentences()]

    def answer_warnings(self, setup: SetupChoice | None = None, *, fresh_id: bool = False) -> list[str]:
        """The answers that it would take down as an edition, since it does not keep their datasets."""
        if not read_publications(self.project):
            return []
        plan = self.dataset_plan(setup or self.usual_setup(fresh_id=fresh_id), fresh_id=fresh_id)
        kept = [dataset.record.id for dataset in plan.kept.values()]
        return list(lost_answer_warnings(self.notebook, self.project, kept))

    def dataset_sentences(self, setup: SetupChoice | None = None, *, fresh_id: bool = False) -> list[str]:
        """What happens to the id of each source, under the chosen setup or else under both."""
        if setup := setup or (None if fresh_id else self.signed_setup):
            sentences = list(self.dataset_plan(setup, fresh_id=fresh_id).sentences())
        else:
            public = list(self.dataset_plan("public", fresh_id=fresh_id).sentences())
            draft = list(self.dataset_plan("draft", fresh_id=fresh_id).sentences())
            sentences = [sentence for sentence in public if sentence in draft]
            sentences += (
                f"With the public setup, {sentence}" for sentence in public if sentence not in draft
            )
            sentences += (f"In a draft, {sentence}" for sentence in draft if sentence not in public)
        return sentences

    @property
    def server(self) -> str:
        """The address of the ledger that will file it, or ""."""
        return self.connection.server

    @property
    def disclosed(self) -> list[str]:
        """What becomes public."""
        return list(disclosed_sentences(self.method, self.marked))

    @cached_property
    def findings(self) -> list[str]:
        """The warnings on the data and the figures. Where the author can be asked, each needs its own yes."""
        sentences = [finding.summary() for findings in self.file_findings.values() for finding in findings]
        sentences += warning_sentences(self.review.findings)
        sentences += self.content_warnings
        sentences += self.uncompared
        return sentences

    @cached_property
    def warnings(self) -> list[str]:
        """What the author accepts by publishing."""
        sentences = list(self.findings)
        if self.server:
            sentences.append(
                f"It is filed at {self.server}. You can withdraw its figures, but its text and steps stay there."
            )
        if self.server and self.connection.prover == "remote":
            sentences.append("That server makes the proofs, so it sees the rows.")
        return sentences

    @cached_property
    def git_notes(self) -> list[str]:
        """A note for each data file that git would commit. It is no warning, since the repository may be private."""
        return [
            f"Git tracks {fence(path.name)}, or `git add .` would add it. If its rows are confidential, "
            "list it in `.gitignore`, and remove it from the repository."
            for path in self.marked.data_files
            if would_commit(path)
        ]

    @cached_property
    def download_bytes(self) -> int:
        """The size of the public setup; 0 if it is installed."""
        return bytes_to_download(self.setup_rows)

    @property
    def setup_offer(self) -> str:
        """The choice between the public setup and a draft."""
        megabytes = ceil(self.download_bytes / 1e6)
        cost = f"It is a download of {megabytes:,} MB." if megabytes else "It is installed."
        return (
            f"With the public trusted setup, readers can be sure that you did not forge the proofs. {cost} "
            "Without it, the result is marked as a draft."
        )

    @property
    def is_earlier_served(self) -> bool:
        """Whether a site or a register serves the figures of the previous publication."""
        return self.previous is not None and self.previous.ledger is not None

    @property
    def removed_results(self) -> list[str]:
        """The results that are served with the previous publication, and that its author may want off the web."""
        if not (self.previous and self.is_earlier_served):
            return []
        return retracted_results(self.previous, self.method, self.project)

    @property
    def undecided_sentence(self) -> str:
        """Why the author must decide on the `undecided` results."""
        return (
            "You left a result out of your last publication, and its cell has changed. "
            f"It may now be {listed(self.undecided, 'or')}."
        )

    def check_decided(self) -> None:
        """Raises `MethodError` if a result that was left out may be published again."""
        if self.undecided:
            raise MethodError(
                f"Nothing was published. {self.undecided_sentence}",
                todo=f"Add --without {self.undecided[0]} or --include {self.undecided[0]} (without= or include= in "
                "Python), for each result that is named.",
            )

    def edition_sentences(self) -> Iterator[str]:
        """Yields how its results differ from those of the previous publication."""
        if self.kept_out:
            yield f"As in your last publication, this is left out: {listed(self.kept_out)}."
        if self.previous and (added := changed_results(self.previous, self.method).added):
            yield f"Compared with your last publication, it adds {listed(added)}."

    def lines(self, setup: SetupChoice | None = None, *, fresh_id: bool = False) -> Iterator[str]:
        """Yields the review as text, with the warnings last."""
        marks = self.marked.marks
        yield from (str(mark) for mark in marks if mark.state not in ("confirmable", "constant"))
        yield from (f"Cell {mark.cell}, line {mark.line}: {mark.told}" for mark in marks if mark.told)
        yield from self.marked.cautions
        yield from self.marked.own_content.dropped
        yield f"Results: {tally(marks)}."
        yield from self.edition_sentences()
        if self.kept_out:
            yield f"To publish one of them, add --include {self.kept_out[0]}."
        if self.undecided:
            yield f"{self.undecided_sentence} Publishing needs --without or --include for each."
        yield "This becomes public:"
        yield from (f"  - {sentence}" for sentence in self.disclosed)
        yield "Datasets:"
        yield from (f"  - {sentence}" for sentence in self.dataset_sentences(setup, fresh_id=fresh_id))
        if not fresh_id:
            yield f"  - {LINKING} --fresh-id avoids that."
        yield from self.signature_sentences(setup, fresh_id=fresh_id)
        if self.site:
            yield f"It is written into the site {self.site.folder}, for the address {self.site.address}/. {_PERMANENT}"
        yield from dict.fromkeys(self.review.assumptions)
        yield from self.git_notes
        yield from self.answer_warnings(setup, fresh_id=fresh_id)
        yield from (f"! {sentence}" for sentence in self.warnings)


@sharing_work()
def prepare(
    notebook: Path,
    *,
    content: bytes | None = None,
    frames: Mapping[str, Path] | None = None,
    title: str | None = None,
    public: Sequence[str] = (),
    shown: ShownOptions | None = None,
    person: Sequence[str] = (),
    connection: Connection | None = None,
    progress: Progress | None = None,
    kernel_values: KernelValues | None = None,
    is_attended: bool = True,
    project: Path | None = None,
    row_counts: bool = True,
    editing: Editing | None = None,
    site: SiteRequest | None = None,
    edition: EditionRequest | None = None,
    include: Collection[str] = (),
    choices: Choices | None = None,
) -> Publication:
    """Runs a notebook again on its real files, and reviews its results.

    Args:
        project: the folder of the author's project; see `Publication.project`.
        is_attended: the author will be asked about the findings of the review.
        row_counts: also count the rows that each step leaves.
        site: by default the one that the project remembers for the notebook.
        edition: what it will replace, so that the review can warn of editions that it lacks.
        include: what to publish although the previous publication left it out.
        choices: those that count in place of the previous publication's. They are empty if the caller has shown the
            author the earlier ones, and passes them all.
        connection: by default that of the environment. The other arguments are those of `mark_notebook`.

    Raises:
        ZkpError: no result can be confirmed, or a data file cannot be signed.
    """
    chosen = chosen_site(site or SiteRequest(), notebook, project_of(notebook, project))
    connection = connection or current_connection()
    if chosen:
        connection = _without_server(connection)
    registers = Registers(project_of(notebook, project), chosen)
    with using_connection(connection):
        previous = previous_publication(notebook, registers, edition)

    shown = shown or ShownOptions(is_on=True)
    asked_out = {*shown.without, *([] if row_counts else [ROW_COUNTS])}
    cells = tuple(cell.source for cell in read_document(notebook, content).code_cells.values())
    recorded = earlier_choices(previous, registers.project) if previous else Choices()
    earlier = recorded if choices is None else choices
    if kept_out := earlier.moved_to(cells):
        shown = shown._replace(kept_out=kept_out, included=(*include, *shown.with_rows))
        row_counts = row_counts and not shown.leaves_out(ROW_COUNTS)

    mark = partial(
        mark_notebook,
        notebook,
        content=content,
        frames=frames,
        name=title,
        public=public,
        shown=shown,
        person=person,
    )
    purpose = PUBLICATION if is_attended else unattended(PUBLICATION)
    if not row_counts or Policy.from_environment().pads_sources:  # Padding hides the numbers of rows.
        purpose = without_row_counts(purpose)
    started = time.time()
    marked = mark(purpose, progress=progress, kernel_values=kernel_values, editing=editing)
    names = dict.fromkeys(result.name for result in marked.marks)
    left_out = [*filter(shown.leaves_out, names), *([] if row_counts else [ROW_COUNTS])]
    source = ArticleSource(notebook, marked, required_method(notebook, marked), started, registers, edition)
    with using_connection(connection):
        draft = make(source, ARTICLE, progress)
    assert marked.footprint
    findings = draft.review.findings
    flagged = {name for finding in findings for name in (finding.result, *finding.others)}
    results = outputs_by_result(draft.method)
    # A finding without a result concerns them all.
    flagged_names = tuple(name for name in results if name in flagged or "" in flagged)
    absent = recorded.absent_from(cells)
    undecided = []
    if earlier.unplaced_in(cells):
        new = results_with_new_steps(draft.method, previous) if previous else list(results)
        undecided = [name for name in new if name in names and name not in (*include, *shown.with_rows)]
    return Publication(
        notebook=notebook,
        marked=marked,
        method=draft.method,
        review=draft.review,
        footprint=marked.footprint,
        digests=draft.digests,
        file_findings=draft.file_findings,
        setup_rows=max(MAX_SMALL_ROWS, _largest_table_rows(marked)),
        connection=connection,
        author=default_author(),
        mark_again=mark,
        values=draft.values,
        given_project=project,
        site=chosen,
        uncompared=draft.uncompared,
        content_warnings=draft.content_warnings,
        choices=Choices(cells=cells, left_out=tuple(left_out), absent=absent, flagged=flagged_names),
        previous=previous,
        kept_out=[name for name in left_out if name not in asked_out],
        undecided=undecided,
    )


def _without_server(connection: Connection) -> Connection:
    return replace(connection, server="", fallbacks=(), prover="local")


def with_uncompared(publication: Publication) -> Publication:
    """Warns anew of earlier publications whose figures the project lacks, after the author has named another site."""
    registers = Registers(publication.project, publication.site)
    with using_connection(publication.connection):
        return replace(publication, uncompared=uncompared_editions(publication.notebook, registers, None))


def with_exact_size(publication: Publication) -> Publication:
    """Builds the circuits, which the proof takes over. Marks build those of new results apart from the others."""
    marked = publication.marked
    if marked.rehearsed.results:
        return publication
    circuits, rehearsed = rehearse_for_proof(Evaluation(publication.method, {}, marked.tables))
    rows = (circuit.rows for circuit in circuits.values() if isinstance(circuit, CircuitSize))
    return replace(
        publication,
        marked=replace(marked, rehearsed=rehearsed),
        setup_rows=max([publication.setup_rows, *rows]),
    )


def project_of(notebook: Path, given: Path | None) -> Path:
    """The folder of an author's project. By default it is beside the notebook, where its kernel has it."""
    folder = project_folder(given)
    if given or os.environ.get("ZKP_NB_PROJECT"):
        return folder
    beside = notebook.absolute().parent / folder.name
    return folder if is_project(folder) and not is_project(beside) else beside


def required_method(notebook: Path, marked: MarkedNotebook) -> Method:
    """The method of the marks. Raises `ScriptRefused`, which lists them, if there is none."""
    if marked.method is None:
        raise ScriptRefused(
            f"{notebook.name} has no result that can be confirmed.",
            [*marked.lines()],
            todo="Show an aggregate of a data file, run all cells, and save the notebook.",
        )
    return marked.method


def _largest_table_rows(marked: MarkedNotebook) -> int:
    """The real data give the exact size, which `agree` can only estimate."""
    sources = (bound.table.n_rows for bound in marked.tables.values())
    return max([*sources, *(circuit.rows for circuit in marked.circuits)])

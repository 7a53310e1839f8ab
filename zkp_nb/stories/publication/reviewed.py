"""Turns a method that its author has reviewed into a result for readers. Articles and answers take the same steps."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import ExitStack, closing
from dataclasses import dataclass, field, replace
from functools import partial
from pathlib import Path
from typing import cast

from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.editions import EarlierEdition
from zkp_nb.formats.methods.ledger import MethodLedger
from zkp_nb.formats.methods.setup import MethodSetup
from zkp_nb.ledger.keys import required_signer
from zkp_nb.progress import Progress
from zkp_nb.proving import Prover
from zkp_nb.proving.project import Project
from zkp_nb.proving.project.kept_datasets import KeptDataset
from zkp_nb.proving.project.publications import read_publications
from zkp_nb.proving.project.source_files import read_checked_source
from zkp_nb.signing.backup.reminders import backup_advice
from zkp_nb.signing.committing import commit_tables
from zkp_nb.signing.files.findings import Finding
from zkp_nb.signing.setups import SetupChoice, UsableSetup, new_setup, using_setup
from zkp_nb.signing.source_values import SourceValues
from zkp_nb.srs import srs_id_of
from zkp_nb.stories.custody.inspection import InspectedSource
from zkp_nb.stories.methods.checks.cumulative.footprint import Footprint
from zkp_nb.stories.methods.checks.review import Review
from zkp_nb.stories.methods.proving.circuits import RehearsedWork
from zkp_nb.stories.methods.proving.outputs import ProvingOptions
from zkp_nb.stories.publication.datasets import with_dataset_ids
from zkp_nb.stories.publication.destinations import Destination, ProvenResult
from zkp_nb.stories.publication.keeping import Keeper
from zkp_nb.stories.publication.published import Published
from zkp_nb.stories.publication.sources import copy_source
from zkp_nb.stories.publication.vouching import accept_findings, vouch_for
from zkp_nb.stories.result import open_proving_project, prove_own_result
from zkp_nb.table.files import data_file
from zkp_nb.util.connection import Connection, using_connection
from zkp_nb.util.scratch import confidential_folder
from zkp_nb.verification.auditing.conclusions import is_authors_draft
from zkp_nb.verification.register.wording import verdict_link


@dataclass(frozen=True, repr=False)
class Reviewed:
    """A method and its data as the author reviewed them. The mappings are by the names of its sources.

    Attributes:
        origin: the notebook or the question.
        digests: of the file of each source.
        datasets: those that the sources have already.
        is_fresh: no other article may share its datasets.
        accepts_deviations: the review has said what its proofs tell beyond its figures.
    """

    method: Method
    origin: Path
    project: Path
    digests: Mapping[str, str]
    values: Mapping[str, SourceValues]
    datasets: Mapping[str, KeptDataset]
    file_findings: Mapping[str, Sequence[Finding]]
    review: Review
    footprint: Footprint
    is_fresh: bool
    rehearsed: RehearsedWork = field(default_factory=RehearsedWork)
    accepts_deviations: bool = False


@dataclass(frozen=True, repr=False)
class Terms:
    """By whom, where and under which setup a method is published.

    Attributes:
        key: the author's public key.
        ledger: how the method names its destination.
        target: the path of the result.
        setup: one that the author has, or else the kind of setup to make or install.
        setup_rows: of the largest table that the proofs commit.
        replaces, link: if it is a later edition, the earlier ones and the link of the first.
        article: if it is an answer, the method that it is about.
    """

    key: str
    organisation: str
    period: str
    destination: Destination
    ledger: MethodLedger | None
    connection: Connection
    target: Path
    setup: UsableSetup | SetupChoice
    setup_rows: int
    replaces: tuple[EarlierEdition, ...] = ()
    link: str = ""
    article: Method | None = None


def publish_reviewed(reviewed: Reviewed, terms: Terms, progress: Progress | None) -> Published:
    """Commits, signs, proves, keeps and files a method. The caller holds the project's `publishing_lock`.

    All of it happens in one temporary project, so that no receipt carries anything else of the author's.
    """
    destination = terms.destination
    # It is asked first, since a prover without a setup would take the publication's for good.
    prover = cast("Prover | None", terms.connection.custom_prover)
    provers_setup = srs_id_of(prover.verification_key()) if prover else None
    with ExitStack() as stack:
        scratch = stack.enter_context(confidential_folder())
        sources = _read_sources(reviewed, scratch)
        setup = terms.setup
        if not isinstance(setup, UsableSetup):
            setup = new_setup(setup, terms.setup_rows, scratch, progress)
        description = stack.enter_context(using_setup(setup, terms.setup_rows, progress))
        method = _with_terms(reviewed.method, terms, description)
        notes: list[str] = []
        connection = terms.connection
        if provers_setup not in (None, setup.srs_id):
            notes.append("The session's prover has another trusted setup, so this process made the proofs.")
            connection = replace(connection, custom_prover=None)
        stack.enter_context(using_connection(connection))
        project = stack.enter_context(closing(open_proving_project(scratch / "project", method)))

        # Commit, so that the method can name its datasets. That makes it final.
        datasets = _commit_sources(project, sources, reviewed.datasets, progress)
        method = with_dataset_ids(method, datasets)
        link = terms.link or verdict_link(method)
        if method.ledger:
            method = method.with_approval(required_signer())
        records = [dataset.record for dataset in datasets.values()]
        notes += stack.enter_context(destination.receiving(method, link, project, records))

        # Sign each source as its only custodian.
        decision = accept_findings(method, reviewed.review)
        openings = vouch_for(project, sources, datasets, decision, destination, progress)
        keeper = Keeper(reviewed.project, method, reviewed.values, datasets, is_fresh=reviewed.is_fresh)
        keeper.keep_datasets(setup, is_logged=destination.is_server)

        # Prove, and check the result as a reader would.
        frames = {name: source.table.frame for name, source in sources.items()}
        proven = scratch / terms.target.name
        options = ProvingOptions(
            progress=progress,
            review=decision.analysts_warnings(),
            rehearsed=reviewed.rehearsed,
            accepts_deviations=reviewed.accepts_deviations,
        )
        audit = prove_own_result(project, method, frames, proven, options, terms.article)

        result = ProvenResult(method, proven.read_bytes(), audit, link, reviewed.origin, terms.target)
        keep = partial(
            keeper.keep_publication,
            reviewed.origin,
            terms.target,
            reviewed.digests,
            openings,
            link,
            reviewed.footprint,
        )
        delivery = destination.deliver(result, keep)
    is_first = len(read_publications(reviewed.project)) == 1
    return Published(
        terms.target,
        delivery.page,
        method,
        is_authors_draft(method),
        (*notes, *delivery.notes, *keeper.notes),
        link,
        terms.article,
        site=destination.folder,
        _origin=reviewed.origin,
        _backup_advice=backup_advice(reviewed.project) if is_first else "",
    )


def _read_sources(reviewed: Reviewed, scratch: Path) -> dict[str, InspectedSource]:
    """Reads a private copy of each file, so that no program can change it. Raises as `copy_source`."""
    sources = {}
    for number, (name, values) in enumerate(reviewed.values.items()):
        copy = data_file(copy_source(Path(values.file), reviewed.digests[name], scratch / str(number)))
        table = read_checked_source(copy, reviewed.method, name)
        sources[name] = InspectedSource(copy, table, table.cells, list(reviewed.file_findings[name]))
    return sources


def _with_terms(method: Method, terms: Terms, setup: MethodSetup) -> Method:
    """Returns the agreement of an author who is also its only custodian. An answer has the setup of its article."""
    method = method.with_custodians(dict.fromkeys(method.sources, (terms.key,)))
    method = method.with_handover_terms(terms.organisation, terms.period, named=True).with_new_nonce()
    named_setup = terms.article.setup if terms.article else setup
    return method._with_fields(setup=named_setup, ledger=terms.ledger, replaces=terms.replaces)


def _commit_sources(
    project: Project,
    sources: Mapping[str, InspectedSource],
    kept: Mapping[str, KeptDataset],
    progress: Progress | None,
) -> Mapping[str, KeptDataset]:
    if kept.keys() == sources.keys():
        return kept
    return commit_tables(project, {name: source.table for name, source in sources.items()}, kept, progress)

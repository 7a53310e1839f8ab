"""Publishes what an author has reviewed.

`publish` settles the terms of an article: its setup, its datasets, its key and its ledger. `prove_and_file` then
commits, signs, proves and writes it, and does the same for an answer.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import ExitStack, closing, contextmanager, suppress
from dataclasses import dataclass, replace
from datetime import date
from functools import partial
from pathlib import Path
from typing import TypeVar, cast

from zkp_nb.errors import ProvingInterrupted, ZkpError
from zkp_nb.formats.bundles import bundle_path
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.editions import EarlierEdition
from zkp_nb.formats.methods.ledger import MethodLedger
from zkp_nb.formats.records import DatasetEntry
from zkp_nb.ledger import Ledger
from zkp_nb.ledger.keys import key_path, required_signer
from zkp_nb.methods.checks.cumulative.footprint import Footprint
from zkp_nb.methods.checks.review import Review
from zkp_nb.parties.backup.reminders import backup_advice
from zkp_nb.parties.custody.committing import commit_tables
from zkp_nb.parties.custody.driver import sign_reviewed
from zkp_nb.parties.custody.files.findings import Finding
from zkp_nb.parties.custody.handover import Handover
from zkp_nb.parties.filing import filed_state
from zkp_nb.parties.handover import analysts_review
from zkp_nb.parties.proposals import approved_ledger
from zkp_nb.parties.publication.author import ensure_key
from zkp_nb.parties.publication.datasets import DatasetPlan, with_dataset_ids, with_datasets
from zkp_nb.parties.publication.earlier import reviewing_again
from zkp_nb.parties.publication.editions import EditionRequest, plan_edition
from zkp_nb.parties.publication.keeping import Keeper
from zkp_nb.parties.publication.preparing import Publication
from zkp_nb.parties.publication.published import Published as Published
from zkp_nb.parties.publication.published import withdrawal_advice
from zkp_nb.parties.publication.registers import Registers
from zkp_nb.parties.publication.result_files import page_beside, replacing_result
from zkp_nb.parties.publication.setups import SetupChoice, UsableSetup, check_choice, new_setup, using_setup
from zkp_nb.parties.publication.sources import SourceValues, copy_source
from zkp_nb.parties.register import file_agreement, file_result
from zkp_nb.parties.result import open_proving_project, prove_signed_files
from zkp_nb.parties.sites.choice import Site, forget_site
from zkp_nb.parties.sites.updating import file_in_site
from zkp_nb.progress import Progress
from zkp_nb.proving import Prover
from zkp_nb.proving.project import Project
from zkp_nb.proving.project.kept_datasets import KeptDataset
from zkp_nb.proving.project.publications import read_publications
from zkp_nb.proving.project.source_files import read_checked_source
from zkp_nb.srs import srs_id_of
from zkp_nb.table.files import data_file
from zkp_nb.util.connection import current_connection, using_connection
from zkp_nb.util.scratch import confidential_folder
from zkp_nb.util.shared_work import sharing_work
from zkp_nb.verification.auditing import Audit
from zkp_nb.verification.auditing.conclusions import is_authors_draft
from zkp_nb.verification.register.rules import AgreementState
from zkp_nb.verification.register.wording import verdict_link
from zkp_nb.views.page.result_page import write_result_page

_Value = TypeVar("_Value")


@dataclass(frozen=True, repr=False)
class ReviewedFiles:
    """The data of a method as its author reviewed them. The mappings are by the names of its sources.

    Attributes:
        origin: the notebook or the question.
        copies: of the data files, in a temporary folder.
        datasets: those that the sources have already.
        is_fresh: no other article may share its datasets.
        site: the one in which the method is filed.
    """

    origin: Path
    project: Path
    copies: Mapping[str, Path]
    digests: Mapping[str, str]
    values: Mapping[str, SourceValues]
    datasets: Mapping[str, KeptDataset]
    file_findings: Mapping[str, Sequence[Finding]]
    review: Review
    footprint: Footprint
    is_fresh: bool
    site: Site | None = None


@sharing_work()
def publish(
    publication: Publication,
    *,
    by: str | None = None,
    setup: SetupChoice = "draft",
    organisation: str = "",
    period: str = "",
    out: Path | None = None,
    fresh_id: bool = False,
    edition: EditionRequest | None = None,
    progress: Progress | None = None,
) -> Published:
    """Publishes what the author has reviewed, and so accepts its warnings.

    Args:
        by: the author's public name.
        organisation, period: under which a register lists it; by default those of its signatures, or else the
            author and today.
        out: the result; by default beside the notebook. The page has the same name with `.html` added.
        fresh_id: give each source a new id, which no other publication shares.
        edition: replace an earlier publication at its link. Without it, this is a separate publication.
    """
    author = (by or "").strip() or publication.author
    target = bundle_path(out or publication.notebook.with_suffix(".result"), "result")
    check_choice(setup)
    registers = Registers(publication.project, publication.site)
    site_ledger = _site_ledger(publication, registers, author, target)
    with using_connection(publication.connection):
        earlier = plan_edition(edition, publication.notebook, registers) if edition else None
    if earlier and author == publication.author:
        organisation = organisation or earlier.previous.organisation
    plan = publication.dataset_plan(setup, fresh_id=fresh_id)
    signed_organisation, signed_period = plan.signed_terms
    # It is asked first, since a prover without a setup would take the publication's for good.
    prover = cast("Prover | None", publication.connection.custom_prover)
    provers_setup = srs_id_of(prover.verification_key()) if prover else None
    with ExitStack() as stack:
        scratch = stack.enter_context(confidential_folder())
        stack.enter_context(using_connection(replace(publication.connection, custom_prover=None)))
        copies = {
            name: copy_source(path, publication.digests[name], scratch / str(number))
            for number, (name, path) in enumerate(publication.marked.sources.items())
        }
        files = _by_public_name(copies, plan)
        chosen = plan.setup or new_setup(setup, publication.setup_rows, scratch, progress)
        description = stack.enter_context(using_setup(chosen, publication.setup_rows, progress))
        method = with_datasets(publication.method, plan).with_setup(description)
        method = _with_terms(
            method,
            author,
            organisation or signed_organisation or author,
            period or signed_period or date.today().isoformat(),
            site_ledger or publication.server,
            earlier.replaces if earlier else (),
        )
        notes = []
        if provers_setup == chosen.srs_id:
            stack.enter_context(using_connection(publication.connection))
        elif provers_setup:
            notes.append("The session's prover has another trusted setup, so this process made the proofs.")
        notes += stack.enter_context(
            reviewing_again(publication.review, publication.footprint, publication.project)
        )
        reviewed = ReviewedFiles(
            origin=publication.notebook,
            project=publication.project,
            copies=files,
            digests=_by_public_name(publication.digests, plan),
            values=_by_public_name(publication.values, plan),
            datasets=_by_public_name(plan.kept, plan),
            file_findings=_by_public_name(publication.file_findings, plan),
            review=publication.review,
            footprint=replace(
                publication.footprint, sources=_by_public_name(publication.footprint.sources, plan)
            ),
            is_fresh=fresh_id,
            site=publication.site,
        )
        link = earlier.link if earlier else ""
        published = prove_and_file(method, reviewed, chosen, target, link, progress)
    return replace(published, notes=(*notes, *published.notes), marks=tuple(publication.marked.marks))


def prove_and_file(
    method: Method,
    files: ReviewedFiles,
    setup: UsableSetup,
    target: Path,
    link: str,
    progress: Progress | None,
    article: Method | None = None,
) -> Published:
    """Commits, signs, proves, keeps and files an author's method, under its setup and the current connection.

    All of it happens in one temporary project, so that no receipt carries anything else of the author's.

    Args:
        link: that of its first edition, if it is a later one.
        article: if the method is an answer, the method that it is about.
    """
    with ExitStack() as stack:
        scratch = stack.enter_context(confidential_folder())
        project = stack.enter_context(closing(open_proving_project(scratch / "project", method)))

        # Commit, so that the method can name its datasets. That makes it final.
        datasets = _commit_sources(project, method, files, progress)
        method = with_dataset_ids(method, datasets)
        link = link or verdict_link(method)
        notes = []
        if method.ledger:
            method = method.with_approval(required_signer())
        if method.ledger and not files.site:
            notes += file_agreement(method, None)
            stack.enter_context(_telling_what_is_filed(method, link))
            _log_on_server(project, datasets.values())

        # Sign each source as its only custodian.
        signed, review = _sign_sources(project, method, files, datasets, progress)
        keeper = Keeper(files.project, method, files.values, signed, is_fresh=files.is_fresh)
        keeper.keep_datasets(setup)

        # Prove, and check the result as a reader would.
        proven = scratch / target.name
        checked = prove_signed_files(
            project, method, files.copies.values(), review, proven, progress, article
        )

        # Filing makes the figures public, so their footprint is kept first. A file that fails must leave no record.
        keep = partial(keeper.keep_publication, files.origin, target, files.digests, link, files.footprint)
        if method.ledger is None:
            with replacing_result(target, proven.read_bytes()) as result:
                has_page = write_result_page(page_beside(result), result, method.agreement_id, checked)
            page = page_beside(target) if has_page else None
            keep()
        else:
            keep()
            _file(proven, target, checked, files, stack, link)
            page = _write_page(target, method, checked, notes)
        if not (article or files.site):
            with suppress(OSError, ZkpError):  # It is published, so nothing may fail any more.
                forget_site(files.origin, files.project)
    return Published(
        target,
        page,
        method,
        is_authors_draft(method),
        (*notes, *keeper.notes),
        link,
        article,
        site=files.site.folder if files.site else None,
        _origin=files.origin,
        _backup_advice=backup_advice(files.project) if len(read_publications(files.project)) == 1 else "",
    )


def _file(
    proven: Path, target: Path, checked: Audit, files: ReviewedFiles, stack: ExitStack, link: str
) -> None:
    """Files a result, and writes it with its register's history. An earlier page beside it is deleted."""
    method = checked.method
    assert method
    content = proven.read_bytes()
    if files.site:
        with _telling_of_interruption(files.site):
            content = file_in_site(files.site, content, checked, None if method.about else files.origin)
        stack.enter_context(_telling_what_is_filed(method, link))
    with replacing_result(target, content):
        pass
    if not files.site:
        file_result(target)


@contextmanager
def _telling_of_interruption(site: Site) -> Iterator[None]:
    try:
        yield
    except KeyboardInterrupt as error:
        error.add_note(
            f"It may be in the site already. Look at the list in {site.folder} before you upload that."
        )
        raise


def _site_ledger(
    publication: Publication, registers: Registers, author: str, target: Path
) -> MethodLedger | None:
    """Returns how the method names its site, if it has one. A folder that cannot be updated is refused now."""
    site = publication.site
    if site is None:
        return None
    private_files = (publication.notebook, publication.project, key_path(), target)
    site.check_holds_none([*private_files, *publication.marked.data_files])
    ensure_key(author)
    register = registers.of_site(site.address)
    register.check_clock()
    return register.ledger


def _commit_sources(
    project: Project, method: Method, files: ReviewedFiles, progress: Progress | None
) -> Mapping[str, KeptDataset]:
    if files.datasets.keys() == files.copies.keys():
        return files.datasets
    tables = {name: read_checked_source(data_file(path), method, name) for name, path in files.copies.items()}
    return commit_tables(project, tables, files.datasets, progress)


def _log_on_server(project: Project, datasets: Iterable[KeptDataset]) -> None:
    """Logs the records where the author's later proofs look for them, unless the project does that itself."""
    connection = current_connection()
    if not (connection.server and isinstance(project.ledger, Ledger)):
        return
    from zkp_nb.ledger.remote import RemoteLedger  # The HTTP client takes long to import.

    entries = [DatasetEntry(record=dataset.record) for dataset in datasets]
    key = project._prover.verification_key
    with closing(RemoteLedger(connection.server, connection.token or None, verification_key=key)) as ledger:
        ledger.extend(entries, verifier=project.workspace.recorder.verify)


def _write_page(result: Path, method: Method, checked: Audit, notes: list[str]) -> Path | None:
    """Writes the page of a filed result, and returns its path. It is public anyway, so a failure adds a note."""
    try:
        return write_result_page(page_beside(result), result, method.agreement_id, checked)
    except (ZkpError, OSError) as error:
        notes.append(f"Warning: it is published, but its page was not written. {error}")
        return None


@contextmanager
def _telling_what_is_filed(method: Method, link: str) -> Iterator[None]:
    """Adds the link and the way to withdraw to any error. Even a request that fails may have filed the figures."""
    try:
        yield
    except BaseException as error:
        notice = (
            f"Its text and steps are filed, and so may be its figures: see {link} {withdrawal_advice(method)}"
        )
        if isinstance(error, ZkpError) and not isinstance(error, ProvingInterrupted):
            error.todo = f"{error.todo} {notice}".lstrip()
        else:
            error.add_note(notice)
        raise


def _by_public_name(by_source: Mapping[str, _Value], plan: DatasetPlan) -> dict[str, _Value]:
    return {plan.public_name(name): value for name, value in by_source.items()}


def _with_terms(
    method: Method,
    author: str,
    organisation: str,
    period: str,
    register: MethodLedger | str,
    replaces: tuple[EarlierEdition, ...] = (),
) -> Method:
    """The agreement of an author who is also its only custodian. It needs no file, since the setup is at hand.

    Args:
        register: a site, the address of a server, or "".
    """
    key = ensure_key(author)
    method = method.with_custodians(dict.fromkeys(method.sources, (key,)))
    method = method.with_handover_terms(organisation, period, named=True).with_new_nonce()
    is_site = isinstance(register, MethodLedger)
    ledger = register if is_site else approved_ledger(str(register) or None, None, organisation, period)
    return method._with_fields(ledger=ledger, replaces=replaces)


def _sign_sources(
    project: Project,
    method: Method,
    files: ReviewedFiles,
    datasets: Mapping[str, KeptDataset],
    progress: Progress | None,
) -> tuple[dict[str, Handover], list[str] | None]:
    """Returns the signed table of each source, and the review for proving."""
    sources = {name: data_file(path) for name, path in files.copies.items()}
    outcome = sign_reviewed(
        project,
        sources,
        method,
        progress,
        file_findings=files.file_findings,
        review=files.review,
        kept=datasets,
        filed=AgreementState() if method._site else filed_state(method),
    )
    assert outcome.preview
    signed = {name: handover for name, (handover,) in zip(sources, outcome.signed, strict=True)}
    return signed, analysts_review(outcome.preview)

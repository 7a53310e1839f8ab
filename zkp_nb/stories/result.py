"""The third step: runs the method of some handovers, and puts its outputs and receipts into one public file."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, ExitStack, closing, nullcontext
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.errors import MethodError, ZkpError
from zkp_nb.formats.bundles import (
    ARTICLE,
    FILES,
    MAX_READ_BYTES,
    METHOD,
    REVIEW,
    SEAL,
    SETUP,
    Bundle,
    bundle_path,
    write_bundle,
)
from zkp_nb.formats.handovers import HandoverStatement
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.seals import needs_seal, seal_of
from zkp_nb.ledger.keys import required_signer
from zkp_nb.progress import Progress, with_progress_bar
from zkp_nb.proving.evaluation.plans import Tables
from zkp_nb.proving.local import LocalProver
from zkp_nb.proving.project import Project
from zkp_nb.proving.setup_headers import holds_bases
from zkp_nb.signing.encryption import open_encrypted
from zkp_nb.signing.signed_tables import adopt_file
from zkp_nb.signing.sizes import check_unpacked_size
from zkp_nb.stories.filing import filed_state
from zkp_nb.stories.methods.proving.circuits import MIN_OUTPUTS
from zkp_nb.stories.methods.proving.outputs import ProvingOptions, prove_outputs
from zkp_nb.stories.methods.proving.resuming import FinishedReceipts
from zkp_nb.stories.methods.proving.sources import adopted_frames, handed_over_part, save_unread_sources
from zkp_nb.stories.register import file_result
from zkp_nb.stories.result_files import page_beside
from zkp_nb.stories.setups import under_setup
from zkp_nb.util.connection import current_connection, using_connection
from zkp_nb.util.scratch import confidential_folder
from zkp_nb.util.shared_work import sharing_work
from zkp_nb.util.text import printable
from zkp_nb.verification.auditing import Audit, audit
from zkp_nb.verification.disclosure.report import Disclosure
from zkp_nb.verification.published import PublishedTable
from zkp_nb.verification.register.rules import statement_ids
from zkp_nb.verification.register.standing import without_standing
from zkp_nb.verification.result_check import check_result
from zkp_nb.verification.shown_cells import ShownNotebook

_WOULD_FAIL: Final = "The result would fail its check."


@dataclass(frozen=True)
class ResultFile:
    """The outcome of `prove_result`. It can be passed wherever its path can.

    Attributes:
        path: the file for readers: the method, its outputs and their receipts.
        tables: the published values, by the names of the outputs.
        statements: the handovers of the sources.
        disclosed: all that the receipts make public.
    """

    path: Path
    method: Method = field(repr=False)
    tables: Mapping[str, PublishedTable] = field(repr=False)
    statements: tuple[HandoverStatement, ...] = field(repr=False)
    disclosed: Disclosure = field(repr=False)
    _shown: ShownNotebook | None = field(default=None, repr=False)
    _comparison: Sequence[str] = field(default=(), repr=False)
    _page: Path | None = field(default=None, repr=False)

    def __fspath__(self) -> str:
        return str(self.path)


@with_progress_bar
@sharing_work()
def prove_result(
    handover: str | os.PathLike[str], *others: str | os.PathLike[str], out: str | os.PathLike[str] | None = None,
    progress: Progress | None = None, script: str | os.PathLike[str] | None = None,
    announce: Callable[[str], object] | None = None,
) -> ResultFile:  # fmt: skip
    """Proves the agreed outputs from the custodians' handovers, and returns the file for readers.

    No code of the other parties is run. The data are unpacked into a temporary project, which is then deleted.
    An encrypted handover is opened with the private half of your `encryption_key`.
    If the agreement names a ledger, the result is filed there. If the page `OUT.html` exists, it is written again.
    Finished proofs wait in the folder `OUT.partial`, so the same call resumes after an interruption.

    Args:
        handover, others: the files of `make_handover`, which together hold each source once.
        out: the file; by default the method's title with `.result`.
        progress: is called with a stage, the work done and its total. If it is left out, a bar is shown.
        announce: such as `print`. Before long proofs, it is told roughly how much time and memory they take.
        script: the agreed script or notebook, which is then RUN on the signed tables first. Nothing is proven if
            one of its figures differs from the method's. It needs its files here, and dummy files will do.

    Raises:
        ZkpError: a handover is missing or invalid, or an output cannot be proven. No file is written then.

    Examples:
        >>> [*zkp.prove_result("payroll.handover").tables]
        ['total']
    """
    with ExitStack() as stack:
        scratch = stack.enter_context(confidential_folder())
        bundles = [
            stack.enter_context(open_encrypted(path, "handover", scratch)) for path in (handover, *others)
        ]
        method = _common_method(bundles)
        target = bundle_path(out or method.file_stem, "result")
        filed = filed_state(method)
        setup = bundles[0].extract(SETUP, scratch)
        stack.enter_context(under_setup(setup, method, progress, bundles[0].name))
        project = stack.enter_context(closing(open_proving_project(scratch / "project", method)))
        statements = _adopt_sources(project, method, _unpacked_tables(bundles, method, scratch))
        # The bases of a ceremony may have to be computed first, which needs a progress bar.
        if holds_bases(setup):
            stack.enter_context(_loading_bases(project))
        if filed:
            filed.check_current(statement_ids(statements))
        frames = {name: frame for name, (_, frame) in adopted_frames(project.workspace, method).items()}
        comparison = (
            _compare_script(script, handed_over_part(project, method), frames, progress) if script else []
        )
        options = ProvingOptions(progress=progress, review=_review_in(bundles), announce=announce)
        result = _write_result(project, method, frames, target, options)
    try:
        if filed:
            file_result(target)
    finally:  # Filing adds the ledger's history to the result, which is replaced even if that fails.
        page = _renew_page(target, method)
    return replace(result, _comparison=comparison, _page=page)


def _renew_page(result: Path, method: Method) -> Path | None:
    """Writes the page beside a result again, if there is one, and returns its path. A failure is only a warning."""
    page = page_beside(result)
    if not page.exists():
        return None
    from zkp_nb.views.page.result_page import write_result_page  # Proving alone needs no pages.

    try:
        return write_result_page(page, result, method.agreement_id)
    except (ZkpError, OSError) as error:
        warning = f"Warning: {page} still shows the earlier result, so do not give it to readers. {error}"
        print(printable(warning), file=sys.stderr)
        return None


@sharing_work()
def prove_own_result(
    project: Project,
    method: Method,
    frames: Mapping[str, object],
    target: Path,
    options: ProvingOptions,
    article: Method | None = None,
) -> Audit:
    """As `prove_result`, for an author who has just signed these frames in this project. Nothing is filed.

    It does not resume: the receipts of an earlier attempt carry handovers for another agreement.

    Args:
        target: a temporary file, since it is written before it is checked.
        article: if the method is an answer, the method that it is about.

    Returns:
        The check of the file by a reader who has no id, without its standing at a ledger.
    """
    with confidential_folder() as scratch:
        members, _ = _prove_members(project, method, frames, scratch, options, article)
        if needs_seal(method, article):
            members[SEAL] = seal_of(members, required_signer())
        write_bundle(target, "result", members)
    checked = without_standing(check_result(target, online=False))
    if failures := [finding for finding in checked.failures if finding.status == "failed"]:
        raise MethodError(_WOULD_FAIL, why=failures[0].detail)
    return checked


def _write_result(
    project: Project,
    method: Method,
    frames: Mapping[str, object],
    target: Path,
    options: ProvingOptions,
) -> ResultFile:
    """Proves the outputs from the adopted sources, audits them, and writes the file."""
    finished = FinishedReceipts(target)
    with confidential_folder() as scratch:
        members, disclosed = _prove_members(
            project, method, frames, scratch, replace(options, finished=finished)
        )
        checked = audit(scratch / FILES, {"method": {"file": method, "id": method.agreement_id}})
        checked = without_standing(checked)
        if not checked.failures:
            write_bundle(target, "result", members)
    finished.remove()
    if checked.failures:
        raise MethodError(_WOULD_FAIL, why=checked.failures[0].detail)
    tables = {table.name: table for table in checked.trace.published.values()}
    statements = tuple(checked.handovers.values())
    return ResultFile(target, method, tables, statements, disclosed, checked._shown)


def _prove_members(
    project: Project,
    method: Method,
    frames: Mapping[str, object],
    scratch: Path,
    options: ProvingOptions,
    article: Method | None = None,
) -> tuple[dict[str, Path | bytes], Disclosure]:
    """Proves what the handovers cover, and returns the members of the result, with all that they make public."""
    covered = handed_over_part(project, method)
    proven = prove_outputs(project, covered, frames, scratch / FILES, options, _review_outputs)
    members: dict[str, Path | bytes] = {METHOD: method.to_bytes()}
    if article:
        members[ARTICLE] = article.to_bytes()
    for path in (*proven.paths, *save_unread_sources(project, covered, scratch / FILES)):
        members[path.relative_to(scratch).as_posix()] = path
    return members, proven.disclosed


def _loading_bases(project: Project) -> AbstractContextManager[None]:
    if not isinstance(project._prover, LocalProver):
        return nullcontext()
    rows = max(table.record.n_rows for table in project.workspace.tables.adopted())
    return project._prover._loading_bases(rows)


def open_proving_project(folder: Path, method: Method) -> Project:
    """Opens a temporary project for the proofs of a method.

    A server's log takes no shared proof, and a register needs only the finished result. So the project of a large
    method has a ledger of its own.
    """
    connection = current_connection()
    if method.ledger and len(method._result_outputs) >= MIN_OUTPUTS and connection.prover != "remote":
        connection = replace(connection, server="")
    with using_connection(connection):
        return Project.open(folder)


def _compare_script(
    script: str | os.PathLike[str], method: Method, frames: Mapping[str, object], progress: Progress | None
) -> list[str]:
    from zkp_nb.stories.methods.marks.agreed_script import compare_script  # Proving alone needs no compiler.

    if progress:
        progress("Comparing the script", 0, 0)
    return compare_script(method, os.fspath(script), frames)


def _review_outputs(method: Method, tables: Tables) -> list[str]:
    from zkp_nb.stories.methods.making.releases import release_warnings  # Most handovers bring their review.

    return release_warnings(method, tables)


def _review_in(bundles: Sequence[Bundle]) -> list[str] | None:
    """The findings that the custodians have not accepted; None unless they reviewed every figure."""
    if not all(REVIEW in bundle.names for bundle in bundles):
        return None
    texts = (bundle.read(REVIEW, MAX_READ_BYTES).decode(errors="replace") for bundle in bundles)
    return [*dict.fromkeys(printable(line) for text in texts for line in text.splitlines())]


def _common_method(bundles: Sequence[Bundle]) -> Method:
    first, *others = map(Method.in_bundle, bundles)
    if any(method.id != first.id for method in others):
        raise MethodError(
            "The handovers are for different agreements.", todo="All custodians must use the same file."
        )
    return first


def _unpacked_tables(bundles: Sequence[Bundle], method: Method, scratch: Path) -> Iterator[Path]:
    for number, bundle in enumerate(bundles):
        folder = bundle.extract(FILES, scratch / str(number))
        check_unpacked_size(bundle, folder, method)
        yield from (folder / table for table in bundle.manifest.tables)


def _adopt_sources(project: Project, method: Method, files: Iterable[Path]) -> list[HandoverStatement]:
    statements = {}
    for file in files:
        for dataset, receipt in adopt_file(project, file):
            statements[dataset.id] = receipt.handovers_of(dataset.id)
    adopted = project.workspace.tables.adopted()
    if odd := [fence(name) for name in method.sources if len(adopted.named(name)) != 1]:
        raise MethodError(
            f"The handovers do not hold exactly one table for {listed(odd)}.",
            todo="Give the latest handover of each custodian, all in one command. If a table is not to be handed over, "
            "agree again, with --without NAME for each result that uses it.",
        )
    return [statement for own in statements.values() for statement in own]

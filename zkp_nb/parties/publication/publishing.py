"""Agrees, hands over and proves for an author, and writes the result with its page."""

from __future__ import annotations

import shlex
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import dataclass, replace
from datetime import date
from pathlib import Path
from typing import Literal, TypeAlias, cast

from zkp_nb.errors import MethodError, SetupError
from zkp_nb.formats.bundles import bundle_path
from zkp_nb.formats.methods.document import Method
from zkp_nb.parties.agreement import agree
from zkp_nb.parties.custody.driver import Examination, HandoverOptions
from zkp_nb.parties.handover import HandoverFile, write_handover
from zkp_nb.parties.publication.author import ensure_key
from zkp_nb.parties.publication.preparing import Publication
from zkp_nb.parties.publication.sources import copy_source
from zkp_nb.parties.result import prove_result
from zkp_nb.progress import Progress
from zkp_nb.proving import Prover
from zkp_nb.proving.public_setup import install_public
from zkp_nb.util.connection import using_connection
from zkp_nb.util.files import data_folder, write_private
from zkp_nb.util.scratch import confidential_folder
from zkp_nb.verification.agreed_setup import require_setup
from zkp_nb.verification.register.wording import verdict_link
from zkp_nb.views.page.result_page import write_result_page

SetupChoice: TypeAlias = Literal["public", "draft"]


@dataclass(frozen=True, repr=False)
class Published:
    """The files of a published notebook.

    Attributes:
        page: holds the result, and checks it when it is opened.
        notes: what the ledger said when the agreement was filed, and why a custom prover was not used.
    """

    result: Path
    page: Path
    method: Method
    is_draft: bool
    notes: tuple[str, ...] = ()

    @property
    def link(self) -> str:
        """The address of its verdict; "" if no ledger has filed it."""
        return verdict_link(self.method)

    def lines(self) -> Iterator[str]:
        """Yields what was written, and what to give readers."""
        yield f"Wrote {self.result}, and the page {self.page}, which checks it in a reader's browser."
        yield from self.notes
        if self.is_draft:
            yield "It is a draft, because you made its trusted setup. Publish with the public setup to convince others."
        if self.link:
            kept = shlex.quote(str(_kept_path(self.method)))
            yield f"To withdraw it, run: zkp handover --method {kept} --withdraw REASON --unpublish"
            yield f"Give readers this link: {self.link}"
        else:
            command = shlex.join(["zkp", "check", self.result.name, "--method", self.method.agreement_id])
            yield f"Give readers the page. To check the result with their own program, they run: {command}"


def publish(
    publication: Publication,
    *,
    by: str | None = None,
    setup: SetupChoice = "draft",
    organisation: str = "",
    period: str = "",
    out: Path | None = None,
    progress: Progress | None = None,
) -> Published:
    """Publishes what the author has reviewed, and so accepts its warnings.

    Args:
        by: the author's public name.
        organisation, period: under which a register lists it; by default the author and today.
        out: the result; by default beside the notebook. The page has the same name with `.html` added.
    """
    author = (by or "").strip() or publication.author
    target = bundle_path(out or publication.notebook.with_suffix(".result"), "result")
    if setup not in ("public", "draft"):
        raise MethodError(f"There is no setup {setup!r}.", todo='Choose "public" or "draft".')
    with ExitStack() as stack:
        scratch = stack.enter_context(confidential_folder())
        stack.enter_context(using_connection(replace(publication.connection, custom_prover=None)))
        files = {
            name: copy_source(path, publication.digests[name], scratch / str(number))
            for number, (name, path) in enumerate(publication.marked.sources.items())
        }
        if setup == "public":
            _install_public_setup(publication.setup_rows, progress)
        key = ensure_key(author)
        signed = publication.method.with_custodians(dict.fromkeys(files, (key,)))
        agreement = agree(
            signed._with_fields(author_vouches=True),
            by=author,
            custodians=key,
            organisation=organisation or author,
            period=period or date.today().isoformat(),
            setup="public" if setup == "public" else None,
            rows=publication.setup_rows,
            ledger=publication.server or None,
            out=scratch / "notebook",
            progress=progress,
        )
        if publication.server:
            write_private(_kept_path(agreement.method), agreement.method.to_bytes())
        notes = agreement.notes
        if prover := cast("Prover | None", publication.connection.custom_prover):
            try:
                require_setup(agreement.method, prover.verification_key())
                stack.enter_context(using_connection(publication.connection))
            except SetupError:
                notes += ("The session's prover has another trusted setup, so this process made the proofs.",)
        handover = write_handover(
            files,
            agreement,
            _handover_options(publication),
            progress,
            outputs_only=False,
            out=scratch / "notebook",
            project=scratch / "project",
            to=(),
        )
        assert isinstance(handover, HandoverFile)
        prove_result(handover, out=target, progress=progress)
    page = write_result_page(target.with_name(f"{target.name}.html"), target, agreement.id)
    return Published(target, page, agreement.method, setup == "draft", notes)


def _handover_options(publication: Publication) -> HandoverOptions:
    accepted = [finding.name for findings in publication.file_findings.values() for finding in findings]
    accepted += (finding.name for finding in publication.review.findings)
    examined = Examination(publication.file_findings, publication.review)
    return HandoverOptions(accept=accepted, person=publication.marked.person, examined=examined)


def _install_public_setup(rows: int, progress: Progress | None) -> None:
    try:
        install_public(rows, None, None, progress)
    except SetupError as error:
        raise SetupError(
            "The public setup cannot be installed, so nothing was published.",
            why=f"{error.what} {error.why}".strip(),
            todo="Try again, name another mirror in ZKP_NB_PTAU_MIRROR, or publish a draft.",
        ) from None


def _kept_path(method: Method) -> Path:
    """A withdrawal needs the method, also after a later result has replaced this one's file."""
    return data_folder() / "publications" / f"{method.reference}.method"

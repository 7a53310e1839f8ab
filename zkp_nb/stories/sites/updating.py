"""Files a result or a withdrawal in a site. Each update reads the folder first, and changes it in one step."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from pathlib import Path

from zkp_nb.errors import LedgerError
from zkp_nb.formats.bundles import with_history
from zkp_nb.formats.documents import sha256_hex
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.register import HandoverEvent, RegisterError, WithdrawalEvent
from zkp_nb.ledger.filings import check_answer, check_edition, result_events
from zkp_nb.ledger.keys import required_signer
from zkp_nb.stories.sites.choice import Site, remember_site
from zkp_nb.stories.sites.files import site_files
from zkp_nb.stories.sites.log import REGISTER
from zkp_nb.stories.sites.register import SiteRegister, result_name
from zkp_nb.util.files import data_folder, write_atomically
from zkp_nb.util.locks import file_lock
from zkp_nb.util.swapping import change_files, reserving
from zkp_nb.verification.auditing import Audit
from zkp_nb.verification.register.rules import agreement_event, edition_event
from zkp_nb.views.page.site_pages import forwarding_page


def file_in_site(site: Site, result: bytes, audit: Audit, notebook: Path | None) -> bytes:
    """Adds a finished publication to a site, and returns its result with the site's history.

    Args:
        audit: the result's offline check without an id.
        notebook: the one for which the project remembers this site.

    Raises:
        LedgerError: the site is as it was.
    """
    method = audit.method
    assert method
    content = with_history(result, None)
    with _locked(site) as register:
        _check_place(register, method)
        stored_method = method.to_bytes()
        agreement = agreement_event(method, method.approvals[-1], sha256_hex(stored_method))
        handovers = [HandoverEvent(statement=statement) for statement in audit.handovers.values()]
        register.append({method.reference: [agreement, *handovers]})
        signature = edition_event(method).signed_by(required_signer()).signature if method.replaces else ""
        register.append(result_events(method, audit, sha256_hex(content), signature))
        entry = register.state(method.reference).result
        assert entry
        register.changes |= {f"{method.reference}/method": stored_method, result_name(entry): content}
        _write(register, method.reference, {method.reference: audit}, notebook)
        return with_history(content, register.log.history(method.reference).canonical())


def withdraw_from_site(site: Site, methods: Iterable[Method], reason: str) -> None:
    """Withdraws editions and answers of one story, and deletes their results and figures."""
    signer = required_signer()
    references = [method.reference for method in methods]
    with _locked(site) as register:
        for reference in references:
            statements = register.state(reference).handovers.values()
            events = [WithdrawalEvent.sign(signer, statement, reason) for statement in statements]
            register.append({reference: events})
        _write(register, references[0], {})


def delete_results(site: Site, editions: Sequence[Method]) -> None:
    """Deletes the results of some replaced editions of one story. Their entries stay in the log."""
    with _locked(site) as register:
        for edition in editions:
            if entry := register.state(edition.reference).last_result:
                register.changes[result_name(entry)] = None
        _write(register, editions[0].reference, {})


@contextmanager
def _locked(site: Site) -> Iterator[SiteRegister]:
    try:
        # The first lock is for the user's records of sites, and the second holds against other users.
        with file_lock(data_folder() / "sites" / "update"), reserving(site.folder / REGISTER):
            yield SiteRegister(site)
    except OSError as error:
        raise LedgerError(
            f"The site in {site.folder} cannot be updated, and is as it was.",
            why=f"{error.strerror or 'One of its files cannot be copied'}.",
            todo="Make room there, or the folder writable, and try again.",
        ) from None


def _check_place(register: SiteRegister, method: Method) -> None:
    """Another process may have replaced or withdrawn the story while this one was proving."""
    register.check_clock()
    if method.ledger != register.ledger:
        raise RegisterError("The publication does not name this site.")
    if method.replaces:
        state = register.state(method.replaces[-1].reference)
        check_edition(method, register.method(state), state)
    if method.about:
        state = register.state(method.about)
        check_answer(method, register.method(state), state)


def _write(
    register: SiteRegister, reference: str, audits: Mapping[str, Audit], notebook: Path | None = None
) -> None:
    site = register.site
    files = site_files(register, register.story_of(reference), audits)
    with suppress(OSError):  # A project that cannot be written has its own warning.
        remember_site(site, notebook)
    change_files(site.folder / REGISTER, register.changes | files, site.private_folders[0])
    register.remember_head()
    if not any(site.folder.glob("index.*")):
        with suppress(OSError):  # No link needs it.
            write_atomically(site.folder / "index.html", forwarding_page("Stories", f"{REGISTER}/"))

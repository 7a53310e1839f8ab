"""Fetches the edition that a result replaces, checks it, and adds what changed to the audit.

The register is not believed. The new method names the earlier one by a hash, and the earlier figures count only with
their proofs. A register can still withhold them, and the reader is then told.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import TypeAlias

from zkp_nb.errors import LedgerError, ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.register import HandoverEvent, RegisterError, ResultEvent
from zkp_nb.verification.auditing import Audit, Finding
from zkp_nb.verification.editions.changes import Changes
from zkp_nb.verification.register.rules import AgreementState, check_next_edition, verified_state
from zkp_nb.verification.register.standing import Fetch, ask_ledger, values_digest, without_standing

Download: TypeAlias = Callable[[str, str], tuple[int, bytes]]
"""A function like `fetching.fetch_file`."""

CheckOffline: TypeAlias = Callable[[bytes, str], Audit]
"""Checks a result against an id, and asks no ledger."""


def with_changes(audit: Audit, check: CheckOffline, download: Download | None = None) -> Audit:
    """Adds the changes of an edition whose ledger has answered, or fails it if it misstates its predecessor."""
    method = audit.method
    standing = audit.standing
    if not (method and method.ledger and method.replaces and standing and standing.is_online):
        return audit
    if audit.status == "failed" or standing.state == "unlisted":
        return audit
    if download is None:
        from zkp_nb.verification.register.fetching import fetch_file  # The browser's Python has no sockets.

        download = fetch_file
    try:
        previous = fetch_method(method.ledger.address, method.replaces[-1].reference, download)
        # Anyone can write the address in the earlier method, so only the confirmed one is asked.
        history = ask_ledger(previous, history_fetch(download, method.ledger.address))
    except LedgerError as error:
        return replace(audit, changes=Changes(gap=f"The previous edition cannot be fetched. {error.what}"))
    try:
        check_next_edition(method, previous)
        state = verified_state(history, previous)
        if state.successor != method.reference:
            raise RegisterError("Its ledger does not list it as the successor of the edition that it names.")
    except ZkpError as error:
        failure = Finding("ledger", False, f"This is no valid edition. {error.what}")
        return replace(audit, findings=(*audit.findings, failure))

    from zkp_nb.verification.editions.comparing import Edition, compare_editions  # Few results need it.

    try:
        content = fetch_result(method.ledger.address, state, download)
        earlier = Edition.of(_audit_filed(content, previous, state, check))
        gap = ""
    except ZkpError as error:
        earlier = Edition(previous, _signed_datasets(state))
        gap = error.what
    return replace(audit, changes=compare_editions(earlier, Edition.of(audit), gap))


def fetch_method(address: str, reference: str, download: Download) -> Method:
    """Raises `LedgerError` unless the register gives the method with that reference."""
    status, content = download(address, f"{reference}/method")
    if status != 200:
        raise LedgerError(f"The register answers with the HTTP status {status}.")
    try:
        method = Method.from_bytes(content, "in the register")
    except ZkpError as error:
        raise LedgerError("The register gives an unreadable method.", why=str(error)) from None
    if method.reference != reference or method.ledger is None:
        raise LedgerError("The register gives another method.")
    return method


def fetch_state(address: str, method: Method, download: Download) -> AgreementState:
    """What the register at an address says about a method now, if that has the signature of the method's ledger."""
    return verified_state(ask_ledger(method, history_fetch(download, address)), method)


def fetch_result(
    address: str, state: AgreementState, download: Download, position: int | None = None
) -> bytes:
    """A result of an agreement, by default its last. Raises `LedgerError` if the register does not give it."""
    if state.last_result is None:
        raise LedgerError("The register has no result of it.")
    entry = state.last_result.position if position is None else position
    status, content = download(address, f"{state.reference}/{entry}.result")
    if status in (401, 403, 410):
        raise LedgerError("That edition's result is off the register's public pages.")
    if status != 200:
        raise LedgerError(f"The register answers with the HTTP status {status}.")
    return content


def history_fetch(download: Download, address: str) -> Fetch:
    """Asks this address for histories, whichever one a method names. Their signatures show who answered."""
    return lambda _, reference, challenge: download(address, f"{reference}/history?challenge={challenge}")


def _audit_filed(content: bytes, method: Method, state: AgreementState, check: CheckOffline) -> Audit:
    audit = without_standing(check(content, method.agreement_id))
    filed = state.last_result.event if state.last_result else None
    if not (audit.ok and isinstance(filed, ResultEvent) and filed.values == values_digest(audit)):
        raise LedgerError("The previous edition's result does not pass its check.")
    return audit


def _signed_datasets(state: AgreementState) -> dict[str, str]:
    """The last dataset of each source, even if it is withdrawn."""
    return {
        source: event.statement.dataset
        for source, chain in state.chains.items()
        for event in chain
        if isinstance(event, HandoverEvent)
    }

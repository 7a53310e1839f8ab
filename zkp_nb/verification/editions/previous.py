"""Fetches the edition that a result replaces, checks it, and adds what changed to the audit.

The register is not believed. The new method names the earlier one by a hash, and the earlier figures count only with
their proofs. A register can still withhold them, and the reader is then told.

The first edition is compared too, by its method alone. Otherwise a trivial edition would hide the one before it.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import TypeAlias

from zkp_nb.errors import LedgerError, ZkpError
from zkp_nb.formats.history import History
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.register import EditionEvent, RegisterError, ResultEvent
from zkp_nb.verification.auditing import Audit, Finding
from zkp_nb.verification.editions.changes import Changes
from zkp_nb.verification.register.downloads import Download, fetch_method, fetch_result
from zkp_nb.verification.register.rules import AgreementState, check_later_edition, check_next_edition
from zkp_nb.verification.register.standing import (
    accept_history,
    ask_ledger,
    history_fetch,
    values_digest,
    without_standing,
)
from zkp_nb.verification.register.wording import withdrawal_sentence

CheckOffline: TypeAlias = Callable[[bytes, str], Audit]
"""Checks a result against an id, and asks no ledger."""


class _Withheld(LedgerError):
    """The register does not give an earlier edition. Unlike a contradiction, that proves nothing."""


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
        changes = _since_previous(audit, check, download)
        if len(method.replaces) > 1:
            changes = replace(changes, since_first=_since_first(audit, download))
    except LedgerError as error:
        failure = Finding("ledger", False, f"This is no valid edition. {error.what}")
        return replace(audit, findings=(*audit.findings, failure))
    return replace(audit, changes=changes)


def _since_previous(audit: Audit, check: CheckOffline, download: Download) -> Changes:
    from zkp_nb.verification.editions.comparing import Edition, compare_editions  # Few results need it.

    method = audit.method
    assert method
    assert method.ledger
    try:
        previous, state = _fetch_replaced(audit, len(method.replaces) - 1, download)
    except _Withheld as error:
        return Changes(gap=f"The previous edition cannot be fetched. {error.what}")
    try:
        if len(state.earlier_results) > 1:
            raise LedgerError("The previous edition has had several results.")
        content = fetch_result(method.ledger.address, state, download)
        earlier = Edition.of(_audit_filed(content, previous, state, check))
        gap = ""
    except ZkpError as error:
        earlier = Edition.without_result(previous)
        gap = error.what
    changes = compare_editions(earlier, Edition.of(audit), gap)
    return replace(changes, withdrawal=withdrawal_sentence(state, len(method.replaces)))


def _since_first(audit: Audit, download: Download) -> Changes:
    from zkp_nb.verification.editions.comparing import Edition, compare_editions

    assert audit.method
    try:
        first, state = _fetch_replaced(audit, 0, download)
    except _Withheld as error:
        return Changes(gap=error.what)
    changes = compare_editions(Edition.without_result(first), Edition.of(audit))
    return replace(changes, withdrawal=withdrawal_sentence(state, 1))


def _fetch_replaced(audit: Audit, place: int, download: Download) -> tuple[Method, AgreementState]:
    """The edition at a place of `method.replaces`. Raises `RegisterError` unless it ended as that list says."""
    method = audit.method
    assert method
    assert method.ledger
    listed = method.replaces[place]
    try:
        earlier = fetch_method(method.ledger.address, listed.reference, download)
    except LedgerError as error:
        raise _Withheld(error.what) from None
    is_previous = place == len(method.replaces) - 1
    (check_next_edition if is_previous else check_later_edition)(method, earlier)
    try:
        # Anyone can write the address in the earlier method, so only the confirmed one is asked.
        history = ask_ledger(earlier, history_fetch(download, method.ledger.address))
    except LedgerError as error:
        raise _Withheld(error.what) from None
    try:
        state = AgreementState(accept_history(history, earlier).entries)
    except ZkpError as error:
        raise RegisterError(error.what) from None
    successor = method.reference if is_previous else method.replaces[place + 1].reference
    ending = state.replacement.event if state.replacement else None
    if ending is None and method._site and _precedes(history, audit):
        raise _Withheld("The site serves a stale copy of its history.")
    if not isinstance(ending, EditionEvent) or (ending.successor, ending.reason) != (
        successor,
        listed.reason,
    ):
        raise RegisterError(
            f"Its ledger lists another successor of edition {place + 1}, another reason, or none."
        )
    return earlier, state


def _precedes(history: History, audit: Audit) -> bool:
    """Whether a history is from before the audited edition was filed, and so cannot know of it."""
    own = audit.standing.history if audit.standing else None
    return own is not None and bool(own.entries) and history.time <= own.entries[0].time


def fetch_state(address: str, method: Method, download: Download) -> AgreementState:
    """What the register at an address says about a method now, if that has the signature of the method's ledger."""
    answer = ask_ledger(method, history_fetch(download, address))
    return AgreementState(accept_history(answer, method).entries)


def _audit_filed(content: bytes, method: Method, state: AgreementState, check: CheckOffline) -> Audit:
    audit = without_standing(check(content, method.agreement_id))
    filed = state.last_result.event if state.last_result else None
    if not (not audit.failures and isinstance(filed, ResultEvent) and filed.values == values_digest(audit)):
        raise LedgerError("The previous edition's result does not pass its check.")
    return audit

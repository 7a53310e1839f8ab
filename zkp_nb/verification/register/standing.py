"""Completes the audit of a result whose agreement names a ledger.

1. The history that came with the result, if any, must be valid. A newer one that the reader remembers replaces it.
2. If everything else is confirmed, the ledger is asked. Its answer must be valid, dated now, and extend that history.
3. In the newer of the two, the current result must have this result's handovers and values.
4. If it is an answer, its article must have a current result too, or a newest edition on the answer's datasets.

A static site signs a history only when it changes. Its answer therefore has no challenge and may be old, and its host
may serve a stale copy. The known history then decides, and only a contradiction fails the check.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Collection
from dataclasses import replace
from typing import Final, TypeAlias

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import LedgerError, ZkpError
from zkp_nb.formats.canonical import canonical_json
from zkp_nb.formats.documents import sha256_hex, utc_now
from zkp_nb.formats.history import History, is_later
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.left_out import narrowed, unaccepted_by
from zkp_nb.formats.note import VerifierKey
from zkp_nb.formats.register import HandoverEvent, RegisterError, WithdrawalEvent
from zkp_nb.verification.auditing.findings import Audit, Finding, Standing, Unconfirmed
from zkp_nb.verification.auditing.versions import split_version
from zkp_nb.verification.register.downloads import Download, fetch_method
from zkp_nb.verification.register.remembered import (
    is_newer,
    remember_history,
    remembered_history,
    remembered_path,
)
from zkp_nb.verification.register.rules import (
    AgreementState,
    check_next_edition,
    statement_ids,
    verified_state,
)
from zkp_nb.verification.register.wording import ending_clause, minute_text, verdict_link

Fetch: TypeAlias = Callable[[str, str, str], tuple[int, bytes]]
"""A function like `fetching.fetch_history`."""

_CHECK_CLOCK: Final = "Check this device's clock. If it is right, tell the ledger's operator."
_REWRITTEN: Final = "The site's folder was rewritten."


class _PrivateLedger(LedgerError):
    """The ledger answers only those with a token."""


def values_digest(audit: Audit) -> str:
    """A digest of the published tables. It ignores the order of rows, which the proofs fix where it matters.

    The digest is public and would confirm a guessed figure, so it skips what the public pages must not show.
    """
    hidden: set[str] = set()
    if audit.method and (unaccepted := unaccepted_by(audit.handovers.values())):
        public = narrowed(audit.method, {**unaccepted, **audit.left_out}).outputs
        hidden = {table for name, table in audit.method_tables.items() if name not in public}
    tables = sorted(
        [
            split_version(table.name)[0],
            sha256_hex(canonical_json([*table.columns])),
            *sorted(sha256_hex(canonical_json([*row])) for row in table.values),
        ]
        for table in audit.trace.published.values()
        if table.id not in hidden
    )
    return sha256_hex(canonical_json([*map(list, tables)]))


def without_standing(audit: Audit) -> Audit:
    """The audit of the proofs alone, as the analyst and the ledger need it before the result is filed."""
    findings = tuple(finding for finding in audit.findings if finding.rule != "ledger")
    return replace(audit, findings=findings, standing=None)


def with_standing(
    audit: Audit,
    carried: bytes | None,
    online: bool | None = None,
    fetch: Fetch | None = None,
    download: Download | None = None,
) -> Audit:
    """Adds whether the result is current. `carried` is the history that came with it."""
    audit = _with_own_standing(audit, carried, online, fetch)
    if audit._article and audit.standing and audit.checks_status == "confirmed":
        return _with_article_standing(audit, audit._article, audit.standing, fetch, download)
    return audit


def _current_history(method: Method, fetch: Fetch | None) -> History:
    answer = ask_ledger(method, fetch)
    history = accept_history(answer, method)
    if not _is_timely(answer, method):
        raise RegisterError("Its history is out of date.")
    return history


def _newest_state(
    article: Method, state: AgreementState, fetch: Fetch | None, download: Download | None
) -> AgreementState:
    """Follows the editions that have replaced an article, and returns the state of the last."""
    assert article.ledger
    if download is None:
        from zkp_nb.verification.register.fetching import fetch_file  # The browser's Python has no sockets.

        download = fetch_file
    edition = article
    while state.successor:
        successor = fetch_method(article.ledger.address, state.successor, download)
        check_next_edition(successor, edition)
        # An edition may name another address, and only the confirmed one is asked.
        state = AgreementState(
            _current_history(successor, fetch or history_fetch(download, article.ledger.address)).entries
        )
        edition = successor
    return state


def history_fetch(download: Download, address: str) -> Fetch:
    """Asks this address for histories, whichever one a method names. Their signatures show who answered."""
    return lambda _, reference, challenge: download(address, f"{reference}/history?challenge={challenge}")


def _with_article_standing(
    audit: Audit, article: Method, own: Standing, fetch: Fetch | None, download: Download | None
) -> Audit:
    """An answer is current while its article is, or the newest edition has its datasets.

    Offline, only a history that the reader remembers can tell.
    """
    assert audit.method
    history = remembered_history(article)
    try:
        if own.is_online:
            history = _current_history(article, fetch)
            state = AgreementState(history.entries)
            datasets = [source.dataset for source in audit.method.sources.values()]
            if not state.withdrawal and _newest_state(article, state, fetch, download).stands_on(datasets):
                return audit
    except ZkpError as error:
        verdict = f"Not confirmed: the ledger does not show that the article is current. {error.what}"
        return _not_confirmed(
            audit, replace(own, state="unknown", verdict=verdict), "Check the article itself."
        )
    if history is None or (state := AgreementState(history.entries)).result:
        if own.is_online:
            return audit
        # The date of the answer's own history says nothing about the article.
        doubt = "Its article may have been replaced or withdrawn even before that time."
        standing = replace(own, verdict=f"{own.verdict} {doubt}", why_offline=f"{own.why_offline} {doubt}")
        return replace(audit, standing=standing)
    ending = ending_clause(state, is_authors=True) or "the ledger does not list it"
    standing = replace(
        own,
        state="withdrawn" if state.withdrawal else "superseded" if state.successor else "unlisted",
        verdict=f"Not confirmed: it is about an article that is not current, since {ending}.",
    )
    return _not_confirmed(audit, standing, f"See the article at {article.page}")


def _with_own_standing(
    audit: Audit, carried: bytes | None, online: bool | None, fetch: Fetch | None
) -> Audit:
    audit = without_standing(audit)
    method = audit.method
    assert method
    if audit.status == "failed":
        return audit
    history = None
    try:
        if carried is not None:
            history = History.parse(carried)
        state = verified_state(history, method) if history else None
    except ZkpError as error:
        return _with(audit, Finding("ledger", False, f"The history in the result is invalid. {error}"))

    if audit.checks_status == "confirmed":
        remembered = remembered_history(method)
        if remembered and (history is None or is_newer(remembered, history)):
            history = remembered
            state = AgreementState(remembered.entries)
        elif remembered and history and not history.extends(remembered):
            detail = (
                "The ledger signed two histories that contradict each other. "
                f"Keep the result and {remembered_path(method)} as evidence."
            )
            return _with(
                audit, Finding("ledger", False, f"{_REWRITTEN} {detail}" if method._site else detail)
            )
        elif history:
            remember_history(method, history)

    why_offline = "The ledger was not asked."
    # Until the reader has confirmed the agreement, its address is only the sender's word.
    if online is not False and audit.checks_status == "confirmed":
        try:
            answer = ask_ledger(method, fetch)
        except _PrivateLedger:
            # Unlike an outage, this lasts. A fallback would confirm a corrected result for ever.
            verdict = (
                "Not confirmed: the ledger is private, and does not tell you whether the result is current."
            )
            next_step = (
                "Ask its operator for a token, and set ZKP_NB_SERVER and ZKP_NB_TOKEN. "
                "Or use `zkp check --offline`, which cannot show a later correction."
            )
            if method._site:
                verdict = "Not confirmed: the site's host refuses to say whether the result is current."
                next_step = "Check it in its page, or with `--offline`, which cannot show a later correction."
            return _not_confirmed(audit, Standing("unknown", verdict, history), next_step)
        except LedgerError as error:
            why_offline = str(error)
        else:
            return _judge_answer(audit, method, answer, history)
        # What is already known against the result says more than the ledger's silence.
        if state is None or state.has_result(statement_ids(audit.handovers.values()), values_digest(audit)):
            verdict = f"Not confirmed: the result may since have been corrected or withdrawn. {why_offline}"
            next_step = (
                "Try again when the ledger answers, or add `--offline`, which cannot show a later correction."
            )
            return _not_confirmed(audit, Standing("unknown", verdict, history), next_step)
    if history is None or state is None:
        verdict = f"Not confirmed: the result carries no history from its ledger. {why_offline}"
        return _not_confirmed(audit, Standing("unknown", verdict), f"Get the result from {_page(audit)}")
    if is_later(history.time, utc_now()):
        verdict = "Not confirmed: the ledger's history is dated in the future."
        return _not_confirmed(audit, Standing("unknown", verdict, history), _CHECK_CLOCK)
    return _judge(audit, history, state, why_offline)


def ask_ledger(method: Method, fetch: Fetch | None) -> History:
    """Raises `LedgerError` unless the ledger signed an answer to this very question."""
    assert method.ledger
    if fetch is None:
        from zkp_nb.verification.register.fetching import (
            fetch_history,
        )  # The browser's Python has no sockets.

        fetch = fetch_history
    challenge = os.urandom(16).hex()  # A static host ignores it, but its caches do not.
    status, body = fetch(method.ledger.address, method.reference, challenge)
    if status in (401, 403):
        raise _PrivateLedger("The ledger is private.")
    if status != 200:
        raise LedgerError(f"The ledger answers with the HTTP status {status}.")
    try:
        answer = History.parse(body)
        answer.check_signature(VerifierKey.parse(method.ledger.key))
    except LedgerError:
        raise LedgerError("The server's answer is no history from the agreed ledger.") from None
    if (answer.agreement, answer.challenge) != (method.reference, "" if method._site else challenge):
        raise LedgerError("The server repeats its answer to another question.")
    return answer


def accept_history(answer: History, method: Method) -> History:
    """Verifies and remembers a ledger's answer, and returns it, or the remembered history if the answer is stale.

    Raises:
        ZkpError: it is invalid, or contradicts an earlier one.
    """
    verified_state(answer, method)
    known = remembered_history(method)
    if known and _is_stale(answer, known, method):
        return known
    if known and not answer.extends(known):
        what = (
            f"The ledger's answer lacks entries that it signed earlier, as {remembered_path(method)} proves."
        )
        raise RegisterError(f"{_REWRITTEN} {what}" if method._site else what)
    if _is_timely(answer, method):
        remember_history(method, answer)
    return answer


def _is_timely(answer: History, method: Method) -> bool:
    return not is_later(answer.time, utc_now()) if method._site else answer.is_dated_now()


def _is_stale(answer: History, known: History, method: Method) -> bool:
    """Whether it is what a site served before the known history. A later date would deny the missing entries."""
    missing = known.entries[len(answer.entries) :]
    return bool(method._site and missing) and known.extends(answer) and answer.time <= missing[0].time


def _judge_answer(audit: Audit, method: Method, answer: History, known: History | None) -> Audit:
    newest = known if known and _is_stale(answer, known, method) else answer
    try:
        verified_state(answer, method)
        if known and not newest.extends(known):
            raise RegisterError("It lacks entries that the same ledger signed in an earlier history.")
    except ZkpError as error:
        fault = _REWRITTEN if method._site else "The ledger signed a false history."
        detail = f"{fault} {error.what} The JSON output has it as evidence."
        return _with(audit, Finding("ledger", False, detail), Standing("unknown", detail, answer, True))
    if not _is_timely(answer, method):
        verdict = f"Not confirmed: the ledger dates its answer {minute_text(answer.time)}, which is not now."
        return _not_confirmed(audit, Standing("unknown", verdict, answer), _CHECK_CLOCK)
    remember_history(method, newest)
    judged = _judge(audit, newest, AgreementState(newest.entries), "")
    if method._site and judged.standing:
        return replace(judged, standing=replace(judged.standing, _site_note=_site_note(answer, newest)))
    return judged


def _site_note(answer: History, newest: History) -> str:
    if newest is answer:
        return (
            f"The site's history of this story is dated {minute_text(answer.time)}. "
            "The author runs the site, and could hold back a later correction."
        )
    return (
        f"The site serves a stale copy of {minute_text(answer.time)}, perhaps from its host's cache. "
        f"This verdict uses the newer history of {minute_text(newest.time)}, which you already had."
    )


def _judge(audit: Audit, history: History, state: AgreementState, why_offline: str) -> Audit:
    handovers = statement_ids(audit.handovers.values())
    is_online = not why_offline
    when = minute_text(history.time)
    if state.has_result(handovers, values_digest(audit)):
        if audit.checks_status != "confirmed":  # The sender may have chosen the ledger's key.
            return replace(audit, standing=Standing("unknown", "", history))
        verdict = "Confirmed."
        if not is_online:
            verdict = f"Confirmed as of {when}; a later correction would not show. {why_offline}"
        detail = f"The ledger listed this as the current result on {when}. See {_page(audit)}"
        standing = Standing("current", verdict, history, is_online, why_offline=why_offline)
        return _with(audit, Finding("ledger", True, detail), standing)
    if state.successor:
        next_step = f"Get the newest edition from {_link(audit)}"
    elif state.result:
        next_step = f"Get the current result, filed on {state.result.time[:10]}, from {_page(audit)}"
    else:
        next_step = f"There is no current result. Look for one later on {_page(audit)}"
    assert audit.method
    standing = _why_not_current(state, handovers, is_authors=audit.method.author_vouches)
    return _not_confirmed(audit, replace(standing, history=history, is_online=is_online), next_step)


def _why_not_current(state: AgreementState, handovers: Collection[str], *, is_authors: bool) -> Standing:
    if is_authors and (ending := ending_clause(state, is_authors=True)):
        return Standing("withdrawn" if state.withdrawal else "superseded", f"Not confirmed: {ending}.")
    for entry in state.entries:
        event = entry.event
        when = f"the data on {entry.time[:10]}, with the reason"
        if isinstance(event, HandoverEvent) and event.statement.corrects in handovers:
            reason = fence(event.statement.reason)
            return Standing("corrected", f"Not confirmed: the custodian corrected {when} {reason}.")
        if isinstance(event, WithdrawalEvent) and event.withdraws in handovers:
            return Standing(
                "withdrawn", f"Not confirmed: the custodian withdrew {when} {fence(event.reason)}."
            )
    return Standing("unlisted", "Not confirmed: the ledger does not list this result.")


def _page(audit: Audit) -> str:
    assert audit.method
    return audit.method.page if audit.checks_status == "confirmed" else "the agreement's page."


def _link(audit: Audit) -> str:
    assert audit.method
    return verdict_link(audit.method) if audit.checks_status == "confirmed" else "the publication's link."


def _not_confirmed(audit: Audit, standing: Standing, next_step: str) -> Audit:
    missing = Unconfirmed("that the result is current", next_step)
    return _with(audit, Finding("ledger", False, standing.verdict, unconfirmed=missing), standing)


def _with(audit: Audit, finding: Finding, standing: Standing | None = None) -> Audit:
    if standing and audit.method and audit.checks_status == "confirmed":
        standing = replace(standing, page=audit.method.page)
    return replace(audit, findings=(*audit.findings, finding), standing=standing)

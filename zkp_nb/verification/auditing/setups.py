"""Checks that the reader trusts the setup of the proofs."""

from __future__ import annotations

import base64
from collections.abc import Iterable
from dataclasses import replace
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.util.reason_kinds import join_sentences
from zkp_nb.util.reasons import Reason, as_reason
from zkp_nb.verification.agreed_setup import accepts_setup
from zkp_nb.verification.auditing.conclusions import is_authors_draft
from zkp_nb.verification.auditing.findings import Audit, Finding, Unconfirmed
from zkp_nb.verification.auditing.policy import PUBLIC, MethodRule, Trusted
from zkp_nb.verification.own_setups import Entry, is_own_work
from zkp_nb.verification.reservations import draft
from zkp_nb.verification.trust import TRUSTED, Trust, setup_trust
from zkp_nb.verification.verdict import Verifier

DEVELOPMENT: Final = "This is a development setup: its maker could forge every proof."
_BY_POLICY: Final = "setup-in-policy"
_POLICY_SETUP: Final = Reason("The policy trusts this setup.", code=_BY_POLICY)
_POLICY_CONTRIBUTION: Final = Reason(
    "The setup includes a contribution that the policy trusts.", code=_BY_POLICY
)
_ASK_FOR_ANOTHER: Final = "Ask for receipts made after `zkp setup public`, or after a ceremony with you."


def request_for_id(subject: str, method: Method) -> Unconfirmed:
    """Tells a reader where to get the agreement id."""
    advice = "Get the agreement id from a party that approved the method, and not from the sender."
    if method.author_vouches:
        advice = (
            "Get the result's id from a party that you trust, and not from the sender. "
            "If an author published alone, use the id on a page that you know to be theirs."
        )
    if method.about:
        advice = "Get the article's id from a page that you know to be its author's. A question's id is not enough."
    return Unconfirmed(subject, advice, "zkp check RESULT --method ID")


def check_setup(
    setup: str, key: str | None, named: Trusted, verifier: Verifier, agreed: MethodRule | None
) -> Finding:
    """A policy that names setups or contributions replaces the reader's own list, so all readers agree."""

    def finding(ok: bool, reason: str, missing: Unconfirmed | None = None, for_others: str = "") -> Finding:
        aside = f"Its id is {setup}."
        detail = Reason(reason, aside=aside, code=as_reason(reason).code)
        return Finding(
            "setup",
            ok,
            detail,
            unconfirmed=missing,
            for_others=for_others and Reason(for_others, aside=aside),
        )

    required = agreed.file.setup if agreed else None
    if setup in named.setups and not required:
        return finding(True, _POLICY_SETUP)
    if key is None:
        return finding(False, "No receipt carries the setup's verification key, so its makers are unknown.")
    try:
        trust = setup_trust(base64.b64decode(key), verifier)
    except ZkpError as error:
        return finding(False, f"The setup is invalid. {error}")
    if agreed and not accepts_setup(agreed.file, trust):
        return finding(
            False, "This is not the setup that the method names, so the sender may be able to forge."
        )
    if setup in named.setups:
        return finding(True, _POLICY_SETUP)
    if any(contribution.id in named.contributions for contribution in trust.contributions):
        return finding(True, _POLICY_CONTRIBUTION)
    if (named.setups or named.contributions) and not (trust.origin == "ptau" and PUBLIC in named.setups):
        reason = "The policy trusts neither this setup nor any contribution to it."
        return finding(False, join_sentences([DEVELOPMENT, reason]) if trust.origin == "dev" else reason)
    # If the method names a development setup, it is an author's, and its result is at best a draft.
    if trust.origin == "dev" and not required:
        return finding(False, DEVELOPMENT, unconfirmed_setup(trust))
    if trust.origin == "ptau":
        return finding(True, str(trust))
    if required and agreed and agreed.confirms_setup and not trust.known:
        id_name = "result's id" if agreed.file.author_vouches else "agreement id"
        reliance = f"So take the {id_name} only from a party that you trust, and that took part in the setup."
        return finding(True, f"{required.sentence()} {reliance}")
    opinion = f"The report's writer {'trusts a' if trust.known else 'has confirmed no'} contribution to it."
    for_others = (
        f"The setup says that it was made by {_makers(trust) if trust.contributions else 'others'}. {opinion}"
    )
    if agreed and required and not trust.known:
        reason = f"{required.sentence()} The sender could have made it under any name."
        return finding(False, reason, request_for_id("the setup", agreed.file), for_others)
    return finding(trust.origin in TRUSTED, str(trust), unconfirmed_setup(trust), for_others)


def with_draft(
    finding: Finding,
    setup: str,
    key: str | None,
    verifier: Verifier,
    agreed: MethodRule | None,
    entries: Iterable[Entry],
) -> Finding:
    """Adds the reservation `draft` to the finding on a valid setup, if its maker could have forged the proofs."""
    if finding.status == "failed" or key is None or as_reason(finding.detail).code == _BY_POLICY:
        return finding
    # An author's id confirms the setup that they made alone, but not that they cannot forge.
    is_authors = agreed is not None and is_authors_draft(agreed.file)
    if finding.ok and not is_authors:
        return finding
    trust = setup_trust(base64.b64decode(key), verifier)
    is_own = is_own_work(setup, entries, trust)
    if trust.known and not is_own:
        return finding
    return replace(finding, reservation=draft(is_own=is_own))


def as_for_others(audit: Audit) -> Audit:
    """Returns the audit as a reader gets it, to whom the writer's own setup is a stranger's."""
    missing = Unconfirmed("the setup", _ASK_FOR_ANOTHER)
    findings = (
        replace(finding, ok=False, unconfirmed=missing, reservation=draft(is_own=False))
        if finding.reservation and finding.reservation.is_own
        else finding
        for finding in audit.findings
    )
    return replace(audit, findings=tuple(findings))


def unconfirmed_setup(trust: Trust) -> Unconfirmed | None:
    """What a reader must do before relying on this setup, if anything."""
    if trust.origin in TRUSTED:
        return None
    if not trust.contributions:
        return Unconfirmed("the setup", _ASK_FOR_ANOTHER)
    # The ids are not shown: one that is copied from the result would confirm nothing.
    return Unconfirmed(
        "the setup",
        f"If you trust {_makers(trust, 'or')}, ask them for the id of their contribution to the setup.",
        "zkp ceremony trust ID --name NAME",
    )


def _makers(trust: Trust, conjunction: str = "and") -> str:
    return listed(first_few([fence(maker.name) for maker in trust.contributions], 4), conjunction)

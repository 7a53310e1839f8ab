"""Draws who signed an author's tables. It stands in view, below the verdict."""

from __future__ import annotations

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.formats.methods.explanation.shown_results import without_ticks
from zkp_nb.verification.auditing import Audit
from zkp_nb.verification.auditing.signed_data import SCOPE, DatasetSignature
from zkp_nb.views.markup import Content, element, prose


def signatures_view(audit: Audit, *, can_ask: bool) -> Content:
    """Returns the statements of the signers whom the reader knows, and how to confirm the others.

    Args:
        can_ask: the page has a script for the button that asks the signers' sites.
    """
    signed = audit._signed
    if not signed.signatures or audit.status == "failed":
        return None
    statements = [_statement(signature) for signature in signed.signatures if signature.is_known]
    if signed.signed_results:
        statements.append(element("p", SCOPE, class_="zkp-quiet"))
    domains = signed.claimed_domains
    if can_ask and domains:
        request = _request(domains)
    else:
        request = element("p", prose(signed.unknown_signers)) if signed.unknown_signers else None
    return element("section", statements, request, class_="zkp-signatures", aria_label="Who signed the data")


def _statement(signature: DatasetSignature) -> Content:
    if signature.withdrawal:
        return element("p", prose(signature.sentence))
    words = element("q", without_ticks(signature.statement.text), dir="auto")
    return element("p", prose(f"{signature.subject}: "), words)


def _request(domains: list[str]) -> Content:
    """The author could have chosen the domains, so the reader sees them before anything is contacted."""
    names = listed(map(fence, domains))
    button = element("button", f"Ask {listed(domains)}", type="button", data_signer_domains=" ".join(domains))
    return [
        element(
            "p", prose(f"The author says that {names} inspected and signed the data. That is not confirmed.")
        ),
        element(
            "p",
            button,
            element("small", " Your browser then contacts that site, which learns of your visit."),
        ),
    ]

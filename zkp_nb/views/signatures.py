"""Draws who signed an author's tables. It stands in view, below the verdict."""

from __future__ import annotations

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.formats.methods.explanation.shown_results import without_ticks
from zkp_nb.verification.auditing import Audit
from zkp_nb.verification.auditing.signed_data import SCOPE, DatasetSignature
from zkp_nb.views.markup import Content, element, prose


def signatures_view(audit: Audit, *, can_ask: bool, is_said: bool = False) -> Content:
    """Returns the statements of the signers whom the reader knows, and how to confirm the others.

    Args:
        can_ask: the page has a script for the button that asks the signers' sites.
        is_said: the verdict already names those whom the author claims as signers.
    """
    signed = audit._signed
    if not signed.signatures or audit.status == "failed":
        return None
    statements = [_statement(signature) for signature in signed.signatures if signature.is_known]
    if statements:
        statements += (
            element("p", prose(without_ticks(text)), class_="zkp-warning") for text in signed.differences
        )
    if signed.signed_results:
        statements.append(element("p", SCOPE, class_="zkp-quiet"))
    domains = signed.claimed_domains
    asked = list(dict.fromkeys(signature.domain for signature in signed.signatures if signature.domain))
    request: Content = None
    if can_ask and domains:
        request = _request(domains, is_said=is_said)
    elif signed.unknown_signers:
        request = element("p", prose(signed.unknown_signers))
    if can_ask and asked:
        request = [request, element("p", _button(f"Ask {listed(asked)} again", asked))]
    return element("section", statements, request, class_="zkp-signatures", aria_label="Who signed the data")


def _statement(signature: DatasetSignature) -> Content:
    if signature.withdrawal:
        return element("p", prose(signature.sentence))
    words = element("q", without_ticks(signature.statement.text), dir="auto")
    return element("p", prose(f"{signature.subject}: "), words, f" {signature.comparison}")


def _request(domains: list[str], *, is_said: bool) -> Content:
    """The author could have chosen the domains, so the reader sees them before anything is contacted."""
    names = listed(map(fence, domains))
    claim = f"The author says that {names} inspected and signed the data. That is not confirmed."
    return [
        None if is_said else element("p", prose(claim)),
        element(
            "p",
            _button(f"Ask {listed(domains)}", domains),
            element("small", " That site learns of your visit."),
        ),
    ]


def _button(label: str, domains: list[str]) -> Content:
    return element("button", label, type="button", data_signer_domains=" ".join(domains))

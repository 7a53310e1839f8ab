"""Tells a newspaper's reader in a few sentences what is proven about an author's story, and what is not."""

from __future__ import annotations

from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.formats.methods.questions import writer_of
from zkp_nb.verification.auditing import Audit
from zkp_nb.verification.auditing.conclusions import is_authors_draft, is_draft, is_publication
from zkp_nb.verification.prepared import prepared_results
from zkp_nb.views.markup import Content, element, prose

_MAX_NAMES: Final = 4

_COMPUTED: Final = (
    "the marked figures were calculated from the author's private data, by the steps listed under each"
)
_DRAFT: Final = "nobody independent is known to have set up the proofs, so the author could have forged them"
_NO_TRUTH: Final = "No proof shows that the data are true or complete"


def claim_view(audit: Audit) -> Content:
    """Returns what the author claims, for a page that has checked nothing yet; nothing for other results."""
    method = audit.method
    if method is None or not is_publication(method):
        return None
    proofs = f"The author says that {_COMPUTED}, and encloses proofs that your browser has not checked yet."
    statements = [statement for source in method.sources.values() for statement in source.signatures]
    data = f"{_NO_TRUTH}: only the author vouches for that."
    if statements:
        signers = _names([statement.domain or statement.key_name for statement in statements])
        data = f"{_NO_TRUTH}. The author says that {signers} inspected them, which is not confirmed."
    if is_authors_draft(method):
        until = " until its signer confirms it" if statements else ""
        proofs += f" It is a draft{until}: {_DRAFT}."
    return _view(audit, proofs, data)


def proven_view(audit: Audit) -> Content:
    """Returns what a passed check of an author's story shows; nothing for any other audit."""
    if not is_publication(audit.method) or audit._conclusion.verdict not in ("confirmed", "draft"):
        return None
    proofs = f"The check has shown that {_COMPUTED}."
    if is_draft(audit):
        proofs = (
            f"The proofs say that {_COMPUTED}. They pass the check, but it is a draft: {_DRAFT}. "
            "So you still have only the author's word."
        )
    signed = audit._signed
    if not signed.signed_results:
        return _view(audit, proofs, f"{_NO_TRUTH}: only the author vouches for that.")
    rest = "" if signed.is_complete else " for some results, and the author for the others"
    return _view(audit, proofs, f"{_NO_TRUTH}: that is the word of {_names(list(signed.shares))}{rest}.")


def _view(audit: Audit, proofs: str, data: str) -> Content:
    assert audit.method
    if prepared_results(audit.method):
        proofs += " Figures from “prepared data” also rest on a step that has no proof."
    text = f"The headline and the text are the {writer_of(audit.method)}'s own words, which no proof covers."
    return element(
        "div", element("p", proofs), element("p", prose(f"{data} {text}")), class_="zkp-plain-words"
    )


def _names(names: list[str]) -> str:
    return listed(first_few([fence(name) for name in dict.fromkeys(names)], _MAX_NAMES))

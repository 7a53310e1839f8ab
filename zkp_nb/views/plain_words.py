"""Tells a newspaper's reader what is proven about an author's story: in one calm line, and in a folded explanation.

The word "draft" does not appear, since readers take it for unfinished. Each line says what is missing instead.
"""

from __future__ import annotations

from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.questions import writer_of
from zkp_nb.verification.auditing import Audit
from zkp_nb.verification.auditing.conclusions import is_authors_draft, is_draft, is_publication
from zkp_nb.verification.auditing.verdicts import Note, Words
from zkp_nb.verification.prepared import prepared_results
from zkp_nb.verification.register.wording import minute_text
from zkp_nb.verification.shown_text import DRAFT
from zkp_nb.views.markup import Content, element, folded, prose

_MAX_NAMES: Final = 3

_COMPUTED: Final = (
    "the marked figures were calculated from the author's private data, by the steps listed under each"
)
_COULD_FORGE: Final = "the author could have forged them"
_UNCONFIRMED_DATA: Final = "Nobody independent has confirmed the data."
_NO_TRUTH: Final = "No proof shows that the data are true or complete"


def claim_line(method: Method) -> str:
    """Returns the line of a story's page before its check."""
    if signers := _claimed_signers(method):
        return f"These figures come with proofs. The author says that {signers} signed the data."
    if is_authors_draft(method):
        return f"These figures come with proofs, but {_COULD_FORGE}. {_UNCONFIRMED_DATA}"
    return f"These figures come with proofs. {_UNCONFIRMED_DATA}"


def claim_view(audit: Audit) -> Content:
    """Returns the explanation for a page that has checked nothing yet; nothing for a result that is no story."""
    method = audit.method
    if method is None or not is_publication(method):
        return None
    proofs = f"The author says that {_COMPUTED}, and encloses proofs that your browser has not checked yet."
    data = f"{_NO_TRUTH}: only the author vouches for that."
    if signers := _claimed_signers(method):
        data = f"{_NO_TRUTH}. The author says that {signers} inspected them, which is not confirmed."
    if is_authors_draft(method):
        proofs += f" {_why_forgeable(method)}"
    return folded("What this means", _explanation(audit, proofs, data))


def has_passed(audit: Audit) -> bool:
    """Whether it is an author's story that has passed its check."""
    return is_publication(audit.method) and audit._conclusion.verdict in ("confirmed", "draft")


def calm_words(audit: Audit, words: Words) -> Words:
    """Returns the verdict on a story that has passed. Unless a known signer vouches, it says what is missing."""
    assert audit.method
    if not is_draft(audit) and any(signature.counts for signature in audit._signed.signatures):
        # A newspaper's reader takes a line about the signer alone for a check of the signature alone.
        is_whole = audit._signed.is_complete
        return words._replace(line=f"{words.line} The calculations are proven.") if is_whole else words
    signers = _claimed_signers(audit.method)
    if is_draft(audit) and signers and not any(signature.is_known for signature in audit._signed.signatures):
        line = f"These figures are proven if {signers} signed the data, as the author says."
    elif is_draft(audit):
        line = f"The proofs pass the check, but {_COULD_FORGE}. {_UNCONFIRMED_DATA}"
    elif signers:
        line = f"The calculations are proven. The author says that {signers} signed the data."
    else:
        line = f"The calculations are proven. {_UNCONFIRMED_DATA}"
    notes = words.notes
    if audit.standing and audit.standing.why_offline and audit.standing.history:
        time = minute_text(audit.standing.history.time)
        notes = (Note(f"It was current on {time}.", f"as of {time}"), *notes)
    return words._replace(line=line, notes=notes)


def calm_mark(audit: Audit, mark: str) -> str:
    """Returns the mark of a result in a story that has passed, with what is missing in place of "Draft"."""
    assert audit.method
    is_open = audit.method._has_signatures and not any(
        signature.is_known for signature in audit._signed.signatures
    )
    missing = "Proven if signed" if is_open else "Proof on the author's word"
    return mark.replace(DRAFT, missing).replace(f", {DRAFT.lower()}", f"; {missing.lower()}")


def proven_view(audit: Audit) -> Content:
    """Returns the explanation of a story that has passed its check."""
    assert audit.method
    proofs = f"The check has shown that {_COMPUTED}."
    if is_draft(audit):
        proofs = f"The proofs say that {_COMPUTED}. {_why_forgeable(audit.method)}"
    signed = audit._signed
    if not signed.signed_results:
        return _explanation(audit, proofs, f"{_NO_TRUTH}: only the author vouches for that.")
    rest = "" if signed.is_complete else " for some results, and the author for the others"
    return _explanation(
        audit, proofs, f"{_NO_TRUTH}: that is the word of {_names(list(signed.shares))}{rest}."
    )


def _why_forgeable(method: Method) -> str:
    condition = "Unless the signer is confirmed, nobody" if method._has_signatures else "Nobody"
    return f"{condition} independent is known to have set up the proofs, so {_COULD_FORGE}."


def _explanation(audit: Audit, proofs: str, data: str) -> Content:
    assert audit.method
    if prepared_results(audit.method):
        proofs += " Figures from “prepared data” also rest on a step that has no proof."
    if audit._signed.typed_results:
        proofs += f" Figures “with the {writer_of(audit.method)}'s numbers” do not come from the data alone."
    text = f"The headline and the text are the {writer_of(audit.method)}'s own words, which no proof covers."
    return element(
        "div", element("p", proofs), element("p", prose(f"{data} {text}")), class_="zkp-plain-words"
    )


def _claimed_signers(method: Method) -> str:
    """Returns the signers that a story names, by their domains where they have one; "" if there are none."""
    statements = [statement for source in method.sources.values() for statement in source.signatures]
    return _names([statement.domain or statement.key_name for statement in statements]) if statements else ""


def _names(names: list[str]) -> str:
    return listed(first_few([fence(name) for name in dict.fromkeys(names)], _MAX_NAMES))

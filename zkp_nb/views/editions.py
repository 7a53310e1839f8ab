"""Draws what changed in an edition."""

from __future__ import annotations

from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.explanation.shown_results import without_ticks
from zkp_nb.util.text import printable
from zkp_nb.verification.auditing import Audit
from zkp_nb.verification.editions.words import change_sentences, reason_sentences
from zkp_nb.views.markup import Content, bullets, element, folded, prose


def changes_view(audit: Audit) -> Content:
    """Returns the differences from the previous edition and the author's reasons; nothing for a first edition."""
    method = audit.method
    if method is None or not method.replaces or audit.status == "failed":
        return None
    return folded(
        f"What changed in edition {len(method.replaces) + 1}",
        bullets(change_sentences(method, audit.changes)),
        [element("p", prose(sentence)) for sentence in reason_sentences(method)],
    )


def correction_view(method: Method | None) -> Content:
    """Returns the notice above a later edition. It needs no check, so a page shows it at once."""
    if method is None or not method.replaces:
        return None
    reason = element("q", without_ticks(printable(method.replaces[-1].reason)), dir="auto")
    edition = element("b", f"Edition {len(method.replaces) + 1}.")
    return element(
        "p", edition, " The author has changed this story, and says: ", reason, class_="zkp-correction"
    )

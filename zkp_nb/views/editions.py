"""Draws what changed in an edition."""

from __future__ import annotations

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

"""Draws what changed in an edition, and the answers below an article."""

from __future__ import annotations

from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.explanation.shown_results import without_ticks
from zkp_nb.formats.register import ListedAnswer, Story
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
        bullets(change_sentences(audit.changes)),
        [element("p", prose(sentence)) for sentence in reason_sentences(method)],
    )


def answers_view(article: Method, story: Story) -> Content:
    """Returns links to the answers, for a page that the register serves and a reader who has the article's id."""
    items = [_answer_item(article, answer) for answer in story.answers if answer.is_current]
    if not items:
        return None
    note = "The register lists these questions, in their askers' words. Open one to check its answer."
    return element(
        "section",
        element("h3", "Questions that the author answered"),
        element("p", note),
        element("ul", items),
    )


def _answer_item(article: Method, answer: ListedAnswer) -> Content:
    title = without_ticks(answer.title)
    date = f" · {answer.time[:10]}"
    if answer.about != article.reference:
        return element("li", element("a", title, href=answer.reference), f"{date}, about another edition")
    link = f"check?result={answer.reference}/latest.result#id={article.agreement_id}"
    return element("li", element("a", title, href=link), date)

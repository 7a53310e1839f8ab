"""What a page shows of a result at once, while the reader's browser is still checking it.

It is the story as `audit_view` draws it, with other marks. story.js compares the two when the check ends, so any
other text of a story that depends on the verdict must have the class `zkp-verdict`.
"""

from __future__ import annotations

from collections.abc import Iterator
from textwrap import shorten
from typing import Final, NamedTuple

from zkp_nb.formats.methods.headline import headline_of
from zkp_nb.verification.auditing import Audit
from zkp_nb.verification.auditing.conclusions import is_publication
from zkp_nb.verification.shown_text import UNCONFIRMED
from zkp_nb.views.frontpage import report_title
from zkp_nb.views.markup import Element, prose, to_html
from zkp_nb.views.plain_words import claim_line, claim_view
from zkp_nb.views.story_top import split_headline, text_of, with_marks
from zkp_nb.views.verdicts import story_view

_NOT_YET_CHECKED: Final = "… Not yet checked"
_HAS_PROOF: Final = "Proof attached"
"""A newspaper's reader takes "not checked" for "not fact-checked"."""

_DESCRIPTION: Final = "Figures from private data, with proofs that your browser can check."
_MAX_DESCRIPTION: Final = 200


class FirstView(NamedTuple):
    """What a page shows before its check.

    Attributes:
        html: the story.
        is_publication: an author published it alone.
        signer_domains: the sites that its signatures name.
        claim: the HTML of the folded explanation.
        line: the HTML of the one line that stands in view.
        description: for the preview of a link.
        below: the HTML of what its register lists below it.
        headline: its HTML, which stands above the line.
        is_trail: it is the report of a trail, whose receipts and seals are in `below`.
    """

    title: str
    html: str = ""
    is_publication: bool = False
    signer_domains: tuple[str, ...] = ()
    claim: str = ""
    line: str = ""
    description: str = ""
    below: str = ""
    headline: str = ""
    is_trail: bool = False


def first_view(audit: Audit, *, picture_bytes: float = float("inf")) -> FirstView:
    """Returns the first view of a result that was audited without its id, so that nothing in it is confirmed.

    Args:
        picture_bytes: the room for the author's pictures. Those that exceed it appear after the check.
    """
    assert audit.method
    assert audit.status == "unconfirmed"
    room = picture_bytes

    def within_room(node: Element) -> Element:
        nonlocal room
        if node.attributes.get("class") == "zkp-own-picture":
            size = len(node.attributes["src"])
            if size > room:
                return node._replace(
                    attributes={key: text for key, text in node.attributes.items() if key != "src"}
                )
            room -= size
        children = (child if isinstance(child, str) else within_room(child) for child in node.children)
        return node._replace(children=tuple(children))

    by_author = is_publication(audit.method)
    title = headline_of(audit.method) if by_author else report_title(audit)
    unchecked = _HAS_PROOF if by_author else _NOT_YET_CHECKED
    story = with_marks(within_room(story_view(audit)), lambda mark: mark.replace(UNCONFIRMED, unchecked))
    headline = None
    if by_author:
        headline, story = split_headline(audit.method, story)
    lead = next(_author_paragraphs(story), _DESCRIPTION)
    return FirstView(
        title,
        to_html(story),
        by_author,
        tuple(audit._signed.claimed_domains),
        to_html(claim_view(audit)),
        to_html(prose(claim_line(audit.method))) if by_author else "",
        shorten(lead, _MAX_DESCRIPTION, placeholder=" …"),
        headline=to_html(headline),
    )


def _author_paragraphs(node: Element, *, is_authors: bool = False) -> Iterator[str]:
    """Yields the paragraphs of the author's Markdown as plain text."""
    classes = node.attributes.get("class", "").split()
    if is_authors and node.tag == "p":
        if text := text_of(node).strip():
            yield text
    elif "zkp-kept" not in classes:
        for child in node.children:
            if isinstance(child, Element):
                yield from _author_paragraphs(child, is_authors=is_authors or "zkp-author" in classes)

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
from zkp_nb.verification.auditing.conclusions import is_authors_draft, is_publication
from zkp_nb.verification.shown_text import UNCONFIRMED
from zkp_nb.views.frontpage import report_title
from zkp_nb.views.markup import Element, to_html
from zkp_nb.views.plain_words import claim_view
from zkp_nb.views.verdicts import story_view

_NOT_YET_CHECKED: Final = "… Not yet checked"
_MARK_CLASSES: Final = ("zkp-is-unconfirmed", "zkp-verdict")
_DESCRIPTION: Final = "Figures from private data, with proofs that your browser can check."
_MAX_DESCRIPTION: Final = 200


class FirstView(NamedTuple):
    """What a page shows before its check.

    Attributes:
        html: the story.
        is_publication: an author published it alone.
        signer_domains: the sites that its signatures name.
        claim: the HTML of what the author claims.
        draft_label: stays in view, if it is a draft.
        description: for the preview of a link.
        below: the HTML of what its register lists below it.
    """

    title: str
    html: str = ""
    is_publication: bool = False
    signer_domains: tuple[str, ...] = ()
    claim: str = ""
    draft_label: str = ""
    description: str = ""
    below: str = ""


def first_view(audit: Audit, *, picture_bytes: float = float("inf")) -> FirstView:
    """Returns the first view of a result that was audited without its id, so that nothing in it is confirmed.

    Args:
        picture_bytes: the room for the author's pictures. Those that exceed it appear after the check.
    """
    assert audit.method
    assert audit.status == "unconfirmed"
    room = picture_bytes

    def unchecked(node: Element) -> Element:
        nonlocal room
        if node.attributes.get("class") in _MARK_CLASSES and node.children == (UNCONFIRMED,):
            return node._replace(children=(_NOT_YET_CHECKED,))
        if node.attributes.get("class") == "zkp-own-picture":
            size = len(node.attributes["src"])
            if size > room:
                return node._replace(
                    attributes={key: text for key, text in node.attributes.items() if key != "src"}
                )
            room -= size
        children = (child if isinstance(child, str) else unchecked(child) for child in node.children)
        return node._replace(children=tuple(children))

    by_author = is_publication(audit.method)
    title = headline_of(audit.method) if by_author else report_title(audit)
    story = unchecked(story_view(audit))
    draft_label = ""
    if is_authors_draft(audit.method):
        draft_label = "Draft until its signer confirms it." if audit.method._has_signatures else "Draft."
    lead = next(_author_paragraphs(story), _DESCRIPTION)
    return FirstView(
        title,
        to_html(story),
        by_author,
        tuple(audit._signed.claimed_domains),
        to_html(claim_view(audit)),
        draft_label,
        shorten(lead, _MAX_DESCRIPTION, placeholder=" …"),
    )


def _author_paragraphs(node: Element, *, is_authors: bool = False) -> Iterator[str]:
    """Yields the paragraphs of the author's Markdown as plain text."""
    classes = node.attributes.get("class", "").split()
    if is_authors and node.tag == "p":
        if text := _text_of(node).strip():
            yield text
    elif "zkp-kept" not in classes:
        for child in node.children:
            if isinstance(child, Element):
                yield from _author_paragraphs(child, is_authors=is_authors or "zkp-author" in classes)


def _text_of(node: Element) -> str:
    return "".join(child if isinstance(child, str) else _text_of(child) for child in node.children)

"""What a page shows of a result at once, while the reader's browser is still checking it.

It is the story as `audit_view` draws it, with other marks. story.js compares the two when the check ends, so any
other text of a story that depends on the verdict must have the class `zkp-verdict`.
"""

from __future__ import annotations

from typing import Final, NamedTuple

from zkp_nb.formats.methods.headline import headline_of
from zkp_nb.verification.auditing import Audit
from zkp_nb.verification.auditing.conclusions import is_publication
from zkp_nb.verification.shown_text import UNCONFIRMED
from zkp_nb.views.frontpage import report_title
from zkp_nb.views.markup import Element, to_html
from zkp_nb.views.verdicts import story_view

_NOT_YET_CHECKED: Final = "… Not yet checked"
_MARK_CLASSES: Final = ("zkp-is-unconfirmed", "zkp-verdict")


class FirstView(NamedTuple):
    """The title of a page, the HTML of its story, whether an author published that alone, and its signers' sites."""

    title: str
    html: str = ""
    is_publication: bool = False
    signer_domains: tuple[str, ...] = ()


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
    return FirstView(
        title, to_html(unchecked(story_view(audit))), by_author, tuple(audit._signed.claimed_domains)
    )

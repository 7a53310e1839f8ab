"""The pages of a site that have no figures, and so run no script."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Final

from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.explanation.shown_results import without_ticks
from zkp_nb.formats.methods.headline import headline_of
from zkp_nb.verification.register.rules import AgreementState
from zkp_nb.views.markup import Element, element, prose, to_html
from zkp_nb.views.report import standalone_page

_DELETED: Final = (
    "Its figures and proofs are deleted from this site. Its text and steps stay in the site's files. "
    "Readers' copies, and the history of the site's host, may still have the rest."
)


def list_page(stories: Iterable[tuple[str, AgreementState, str]]) -> str:
    """Returns the list of stories, given the headline, the newest edition and the link of each."""
    items = [_listed(headline, state, link) for headline, state, link in stories]
    note = "Each story has proofs, which your browser can check. This list is the author's word."
    return _page("Stories", to_html(element("h1", "Stories"), element("p", note), element("ul", items)))


def ended_page(method: Method, ending: str, index: str, *, is_deleted: bool) -> str:
    """Returns the page of a withdrawn story, or of an answer that no longer stands.

    Args:
        ending: the sentence on who ended it, when and why.
        index: the HTML of `story_index`.
    """
    headline = headline_of(method)
    title = f"{'Withdrawn' if is_deleted else 'No longer current'}: {headline}"
    banner = element(
        "div", element("p", element("b", prose(ending))), class_="zkp-banner zkp-banner-unconfirmed"
    )
    body = to_html(element("h1", title), banner, element("p", _DELETED) if is_deleted else None)
    return _page(title, body + index + to_html(element("p", element("a", "All stories", href="../"))))


def forwarding_page(title: str, link: str) -> str:
    """Returns a page that leads to a relative link at once."""
    body = to_html(element("p", element("a", title, href=link)))
    refresh = to_html(element("meta", http_equiv="refresh", content=f"0; url={link}"))
    return standalone_page(title, body).replace("<title>", f"{refresh}<title>", 1)


def _listed(headline: str, state: AgreementState, link: str) -> Element:
    entry = state.withdrawal or state.last_result
    assert entry
    action = "withdrawn" if state.withdrawal else "corrected" if state.agreement.replaces else "published"
    detail = f"{without_ticks(state.agreement.organisation)} · {action} on {entry.time[:10]}"
    return element(
        "li", element("a", without_ticks(headline), href=link), element("p", detail, class_="zkp-quiet")
    )


def _page(title: str, body: str) -> str:
    return standalone_page(title, f'<div class="zkp-site">{body}</div>')

"""What a register lists below a story: its answers and its editions. No proof covers this list."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence

from zkp_nb.formats.methods.explanation.shown_results import without_ticks
from zkp_nb.formats.register import EditionEvent
from zkp_nb.ledger.filings import Filings
from zkp_nb.verification.register.rules import AgreementState
from zkp_nb.views.markup import Content, Element, element, to_html


def story_index(register: Filings, shown: AgreementState, link_to: Callable[[str], str]) -> str:
    """Returns the HTML below an article, or the way from an answer back to its article.

    Args:
        link_to: gives the relative link to the page of a first edition or an answer.
    """
    if about := shown.agreement.about:
        link = element("a", "the article", href=link_to(register.editions(about)[0].reference))
        return to_html(element("p", "This answers a question about ", link, "."))
    editions = register.editions(shown.reference)
    answers = list(_answer_items(register, editions, link_to))
    return to_html(
        _section("Questions that the author answered", answers),
        _section("Editions", list(_edition_items(editions)) if len(editions) > 1 else []),
    )


def _section(heading: str, items: Sequence[Element]) -> Content:
    return element("section", element("h3", heading), element("ul", items)) if items else None


def _answer_items(
    register: Filings, editions: Sequence[AgreementState], link_to: Callable[[str], str]
) -> Iterator[Element]:
    for number, edition in enumerate(editions, 1):
        for answer in register.answers(edition.reference):
            remark = "" if edition is editions[-1] else f", about edition {number}"
            if not answer.is_current:
                remark += ", withdrawn"
            link = element("a", without_ticks(answer.title), href=link_to(answer.reference))
            yield element("li", link, f" · in the asker's words, answered on {answer.time[:10]}{remark}")


def _edition_items(editions: Sequence[AgreementState]) -> Iterator[Element]:
    endings = (edition.replacement.event for edition in editions if edition.replacement)
    reasons = {ending.successor: ending.reason for ending in endings if isinstance(ending, EditionEvent)}
    for number, edition in reversed(list(enumerate(editions, 1))):
        filed = edition.last_result or edition.entries[0]
        reason = reasons.get(edition.reference)
        yield element(
            "li",
            f"Edition {number} of {filed.time[:10]}",
            [": ", element("q", without_ticks(reason), dir="auto")] if reason else None,
            f", withdrawn on {edition.withdrawal.time[:10]}" if edition.withdrawal else None,
        )

"""The parts of a publication's page that lead to its answers and to its other editions."""

from __future__ import annotations

from collections.abc import Sequence

from zkp_nb.circuits.naming import fence
from zkp_nb.formats.methods.explanation.shown_results import without_ticks
from zkp_nb.formats.register import AgreementEvent, EditionEvent
from zkp_nb.server.register.layout import badge
from zkp_nb.server.register.service import Register
from zkp_nb.server.register.tables import progress_of
from zkp_nb.verification.register.rules import AgreementState
from zkp_nb.views.markup import Content, element, prose, table


def answer_notice(agreed: AgreementEvent) -> Content:
    """Returns whose words an answer has, and the way back to its article; nothing for an article."""
    if not agreed.about:
        return None
    link = element("a", "an article", href=agreed.about)
    return element("p", "This answers a question about ", link, ". Its title and text are the asker's words.")


def story_sections(register: Register, state: AgreementState) -> Content:
    """Returns what follows an article."""
    editions = register.editions(state.reference)
    return [_answers(register, editions), _editions(editions, state) if len(editions) > 1 else None]


def _answers(register: Register, editions: Sequence[AgreementState]) -> Content:
    rows: list[Sequence[Content]] = [
        (
            element("a", without_ticks(answer.title), href=answer.reference),
            badge("reported" if answer.is_current else "withdrawn"),
            element("time", answer.time[:10]),
            f"About edition {number}" if len(editions) > 1 else "",
        )
        for number, edition in enumerate(editions, 1)
        for answer in register.answers(edition.reference)
    ]
    return [element("h2", "Answers"), table("", (), rows, "zkp-ruled")] if rows else None


def _editions(editions: Sequence[AgreementState], shown: AgreementState) -> Content:
    rows: list[Sequence[Content]] = []
    endings = (edition.replacement.event for edition in editions if edition.replacement)
    reasons = {ending.successor: ending.reason for ending in endings if isinstance(ending, EditionEvent)}
    for number, edition in enumerate(editions, 1):
        name = f"Edition {number}"
        link = name if edition.reference == shown.reference else element("a", name, href=edition.reference)
        filed = edition.last_result or edition.entries[0]
        reason = prose(fence(reasons[edition.reference])) if edition.reference in reasons else ""
        rows.append((link, badge(progress_of(edition)), element("time", filed.time[:10]), reason))
    return [element("h2", "Editions"), table("", (), reversed(rows), "zkp-ruled")]

"""What every register does with its entries, whether a server or an author's site keeps them."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterable, Sequence

from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.records import MAX_LEAF_BYTES
from zkp_nb.formats.register import Event, ListedAnswer, RegisterEntry, RegisterError, ResultEvent, Story
from zkp_nb.verification.auditing import Audit
from zkp_nb.verification.register.rules import (
    AgreementState,
    check_next_edition,
    edition_event,
    statement_ids,
)
from zkp_nb.verification.register.standing import values_digest
from zkp_nb.verification.register.wording import ending_clause


class Filings(ABC):
    """The agreements of a register, as stories with editions and answers."""

    @abstractmethod
    def state(self, reference: str) -> AgreementState:
        """An agreement that is filed here."""

    @abstractmethod
    def method(self, state: AgreementState) -> Method:
        """The stored method of an agreement."""

    @abstractmethod
    def _answer_references(self, reference: str) -> Iterable[str]:
        """The agreements that are about an edition, the oldest first."""

    def editions(self, reference: str) -> list[AgreementState]:
        """All editions of a publication, the first one first. One that was given up ends its own list."""
        states = [self.newest_edition(reference)]
        while states[-1].agreement.replaces:
            states.append(self.state(states[-1].agreement.replaces))
        return states[::-1]

    def newest_edition(self, reference: str) -> AgreementState:
        """The agreement itself, unless editions have followed it."""
        state = self.state(reference)
        while state.successor:
            state = self.state(state.successor)
        return state

    def story(self, reference: str) -> Story:
        """The index of a publication."""
        editions = self.editions(reference)
        answers = (answer for edition in editions for answer in self.answers(edition.reference))
        return Story(newest=editions[-1].reference, answers=tuple(answers))

    def answers(self, reference: str) -> list[ListedAnswer]:
        """The answers about one edition, the oldest first."""
        return [
            ListedAnswer(
                reference=state.reference,
                about=reference,
                title=state.agreement.title,
                time=state.last_result.time,
                is_current=state.result is not None,
            )
            for state in map(self.state, self._answer_references(reference))
            if state.last_result
        ]

    def ending(self, state: AgreementState) -> str:
        """The sentence on a result that was withdrawn or replaced, or whose article was; otherwise ""."""
        if not (state.withdrawal or state.replacement):
            about = state.agreement.about
            ending = self.ending(self.state(about)) if about and not self._keeps_its_data(state) else ""
            return f"This answer is about an article that is not current. {ending}" if ending else ""
        clause = ending_clause(state, is_authors=self.method(state).author_vouches)
        return f"{clause[0].upper()}{clause[1:]}."

    def _keeps_its_data(self, answer: AgreementState) -> bool:
        """Whether the newest edition of an answer's article still has the answer's datasets."""
        about = answer.agreement.about
        datasets = [statement.dataset for statement in answer.handovers.values()]
        return not self.state(about).withdrawal and self.newest_edition(about).stands_on(datasets)


def check_edition(method: Method, previous: Method, state: AgreementState) -> None:
    """Raises `RegisterError` unless an edition may follow the previous one, which has this state."""
    check_next_edition(method, previous)
    if state.successor != method.reference:
        state.check_not_replaced()


def check_answer(method: Method, article: Method, state: AgreementState) -> None:
    """Raises `RegisterError` unless an answer may be added to its article, which has this state."""
    if not article._author_key or method._author_key != article._author_key:
        raise RegisterError("Only the key of an article's author can add an answer to it.")
    if article.about or state.withdrawal or not state.last_result:
        raise RegisterError("An answer must be about an article that is published and not withdrawn.")
    datasets = {statement.dataset for statement in state.handovers.values()}
    if not all(source.dataset in datasets for source in method.sources.values()):
        raise RegisterError("The answer is not on the datasets of its article.")


def result_events(
    method: Method, audit: Audit, digest: str, edition_signature: str
) -> dict[str, Sequence[Event]]:
    """Returns the events that file a checked result, by agreement. An edition also ends the one before it."""
    handovers = statement_ids(audit.handovers.values())
    event = ResultEvent(handovers=handovers, values=values_digest(audit), file=digest)
    events: dict[str, Sequence[Event]] = {method.reference: [event]}
    if method.replaces:
        ending = edition_event(method, edition_signature)
        events[ending.replaced] = [ending]
    return events


def apply_events(
    state: AgreementState, reference: str, events: Iterable[Event], time: str
) -> list[RegisterEntry]:
    """Adds the events that are not in force yet to a state, and returns their entries."""
    entries = []
    for event in events:
        if state.is_repeat(event):
            continue
        entry = RegisterEntry(agreement=reference, position=len(state.entries), time=time, event=event)
        if len(entry.leaf()) > MAX_LEAF_BYTES:
            raise RegisterError(
                f"An entry has at most {MAX_LEAF_BYTES:,} bytes.", todo="Name fewer custodians."
            )
        state.apply(entry)
        entries.append(entry)
    return entries

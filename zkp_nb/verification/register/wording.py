"""The events of a register in sentences."""

from __future__ import annotations

from typing import TYPE_CHECKING

from zkp_nb.circuits.naming import fence
from zkp_nb.formats.register import AgreementEvent, EditionEvent, Event, HandoverEvent, WithdrawalEvent
from zkp_nb.verification.handovers import handover_sentence, signer_name

if TYPE_CHECKING:
    from zkp_nb.formats.methods.document import Method
    from zkp_nb.verification.register.rules import AgreementState


def event_sentence(event: Event, *, is_authors: bool = False) -> str:
    """What happened, and which key signed for it."""
    if isinstance(event, AgreementEvent) and is_authors:
        return f"{signer_name(event.key)} filed its text and steps."
    if isinstance(event, AgreementEvent):
        return (
            f"{signer_name(event.key)} filed the agreement {fence(event.title)} "
            f"for {fence(event.organisation)} and the period {fence(event.period)}."
        )
    if isinstance(event, HandoverEvent):
        return handover_sentence(event.statement, names_method=False, by_author=is_authors)
    if isinstance(event, WithdrawalEvent):
        subject = "the data" if is_authors else "a handover"
        return f"{signer_name(event.key)} withdrew {subject}, with the reason {fence(event.reason)}."
    if isinstance(event, EditionEvent):
        return f"{signer_name(event.key)} published a new edition, with the reason {fence(event.reason)}."
    return "A result passed the ledger's check and was filed."


def ending_clause(state: AgreementState, *, is_authors: bool) -> str:
    """Who withdrew or replaced a result, when and why, as the end of a sentence; "" if nobody did."""
    actions = []
    for entry in state.withdrawal, state.replacement:
        if entry and isinstance(entry.event, WithdrawalEvent | EditionEvent):
            action = "withdrew this publication" if is_authors else "withdrew the data"
            if entry is state.replacement:
                action = "replaced it with a new edition"
            actions.append(f"{action} on {entry.time[:10]}, with the reason {fence(entry.event.reason)}")
    return f"the {'author' if is_authors else 'custodian'} {', and '.join(actions)}" if actions else ""


def withdrawal_sentence(state: AgreementState, edition: int) -> str:
    """When and why the edition with this number was withdrawn; "" if it never was."""
    for entry in reversed(state.entries):
        if isinstance(entry.event, WithdrawalEvent):
            reason = fence(entry.event.reason)
            return f"The author withdrew edition {edition} on {entry.time[:10]}, with the reason {reason}."
    return ""


def verdict_link(method: Method) -> str:
    """The address at which a browser checks the latest result of an agreement; "" if it names no ledger."""
    if method.ledger is None:
        return ""
    if method._site:
        return f"{method.page}#id={method.agreement_id}"
    fragment = f"result={method.reference}/latest.result&id={method.agreement_id}"
    return f"{method.ledger.address}/register/check#{fragment}"


def minute_text(time: str) -> str:
    """A time of a document, as in "2027-03-01 14:05 UTC"."""
    return f"{time[:10]} {time[11:16]} UTC"

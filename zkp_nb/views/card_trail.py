"""What a card shows of a frame's trail at a glance: a badge, a sentence, at most one problem, and a reservation.

docs/notebook.md defines its words. All else is under the card's Details.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, first_few, listed
from zkp_nb.formats.records import DatasetEntry
from zkp_nb.util.text import printable
from zkp_nb.verification.trust import TRUSTED
from zkp_nb.verification.verdict import output_ids
from zkp_nb.views.graph_nodes import outdated_sentence
from zkp_nb.views.signers import trust_line
from zkp_nb.views.words import OWN_SETUP, SHAPES, badge_words, grade_of

if TYPE_CHECKING:
    from zkp_nb.errors import ZkpError
    from zkp_nb.receipt import Receipt
    from zkp_nb.views.trail_summary import TrailSource, TrailSummary

TRAIL_LABELS: Final = {
    "committed": "source",
    "proven": "proven",
    "weak": "partly proven",
    "asserted": "not proven",
    "unchecked": "not checked",
}
"""The badge of each grade. extension/src/trail.ts has the same."""

_OUTDATED: Final = ("↻", "out of date", "weak")

MAX_WORDS: Final = 60
"""A card has at most so many, without its details, buttons, facts and privacy warnings."""

_MAX_NAMED: Final = 2
_SEE_DETAILS: Final = "See Details."
_SENTENCE_END: Final = re.compile(r"(?<=[.!?])\s+(?=[A-Z`%])")


@dataclass(frozen=True)
class CardTrail:
    """What a card adds to its receipt. The extension gets it as JSON.

    Attributes:
        grade: a key of `TRAIL_LABELS`; empty if the card has no trail.
        problem: the first thing to mend, with its cell and its remedy.
        cell_id: that of the cell.
        reservation: why a reader would not rely on the frame, even without the problem.
        trust: what a reader must still trust, once the sources are signed.
        is_under_signers_setup: the warnings about a stranger's setup do not apply.
        is_draft: the reason for the reservation is the trusted setup.
        is_outdated: a frame is out of date, or of an earlier run.
        has_facts: the receipt states facts or values, which stay in view.
        details: sentences with all that the others leave out.
        frames: the id and the name of each frame whose trail can be saved.
        unsigned: the same for each source whose signature can be requested.
        ledger, entry: those of its receipt, by which the extension asks the kernel for updates.
        plain_lines: what the plain text of the receipt does not say of a broken or outdated trail.
    """

    grade: str = ""
    sentence: str = ""
    problem: str = ""
    cell_id: str = ""
    reservation: str = ""
    trust: str = ""
    is_under_signers_setup: bool = False
    is_draft: bool = False
    is_outdated: bool = False
    has_facts: bool = False
    details: tuple[str, ...] = ()
    frames: tuple[tuple[str, str], ...] = ()
    unsigned: tuple[tuple[str, str], ...] = ()
    ledger: str = ""
    entry: int | None = None
    plain_lines: tuple[str, ...] = ()


def card_trail(receipt: Receipt, summary: TrailSummary, *, has_facts: bool = False) -> CardTrail:
    """Returns the lines and the buttons that a trail adds to the card of a receipt.

    Args:
        has_facts: the card shows published values, which a receipt from the ledger lacks.
    """
    has_facts = has_facts or _has_facts(receipt)
    grade = _grade_with_facts(receipt, summary) if has_facts else summary.grade
    unsigned = [source for source in summary.sources if _awaits_a_signer(source)]
    is_signed = any(source.signers for source in summary.sources)
    is_draft = not is_signed and receipt.status != "asserted" and receipt.origin not in TRUSTED
    sentence, reservation = _sentence(summary), _reservation(summary, unsigned, is_draft=is_draft)
    is_outdated = bool(summary.outdated)
    if any(source.is_signed_since for source in summary.sources) and not unsigned:
        reservation = ""  # The problem says how to get the signature.
    is_confirmed = summary.is_exact and not (reservation or is_outdated)
    has_unknown_signer = not all(signer.is_known for signer in summary.signers)
    trust = trust_line(summary.signers) if is_confirmed or has_unknown_signer else ""
    shape, label, _ = trail_badge(grade, is_draft=is_draft, is_outdated=is_outdated)
    room = MAX_WORDS - _words(f"{shape} {label} {sentence} {reservation} {trust}")
    problem, cell_id = _problem(summary, room)
    if _words(f"{problem} {summary.holds}") <= room:
        sentence = f"{sentence} {summary.holds}".rstrip()
    hides_a_gap = not summary.is_exact and grade_of(receipt) != summary.grade
    plain = [summary.sentence, summary.warnings[0]] if hides_a_gap else []
    can_be_saved = is_signed or summary.counts.total() > 0
    return CardTrail(
        grade=grade,
        sentence=printable(sentence),
        problem=printable(problem),
        cell_id=cell_id,
        reservation=printable(reservation),
        trust=printable(trust),
        is_under_signers_setup=summary.is_under_signers_setup,
        is_draft=is_draft,
        is_outdated=is_outdated,
        has_facts=has_facts,
        details=tuple(map(printable, [summary.sentence, *summary.warnings])),
        frames=tuple((table, printable(name)) for table, name in summary.frames.items() if can_be_saved),
        unsigned=tuple((source.id, printable(source.name)) for source in unsigned[:_MAX_NAMED]),
        ledger=receipt.ledger_id,
        entry=receipt.index,
        plain_lines=tuple(map(printable, [*plain, *summary.outdated_lines])),
    )


def trail_badge(grade: str, *, is_draft: bool, is_outdated: bool) -> tuple[str, str, str]:
    """Returns the symbol, the label and the style of a badge. Only a current frame that is no draft is green."""
    if grade in ("committed", "proven") and is_outdated:
        return _OUTDATED
    if grade == "proven" and is_draft:
        return SHAPES[grade], *badge_words(grade, OWN_SETUP)
    return SHAPES[grade], TRAIL_LABELS[grade], grade


def unread_trail(receipt: Receipt, error: ZkpError) -> CardTrail:
    """Returns what a card says if the ledger does not answer, so that one step does not pass for the trail."""
    if isinstance(receipt.file.entry, DatasetEntry):
        return CardTrail()
    sentence = "The earlier steps could not be read."
    return CardTrail(
        "unchecked",
        sentence,
        problem="Run this cell again when the ledger answers.",
        has_facts=_has_facts(receipt),
        details=(printable(error.what),),
        ledger=receipt.ledger_id,
        entry=receipt.index,
        plain_lines=(f"{sentence} {error.what}",),
    )


def _awaits_a_signer(source: TrailSource) -> bool:
    return source.is_data and not (source.signers or source.is_signed_since)


def _has_facts(receipt: Receipt) -> bool:
    if receipt.status != "proven":
        return False
    parts = (part for statement in receipt.results.statements for part in statement.parts)
    states_more = bool(receipt.file.values_by_table()) or not all(part.outputs for part in parts)
    return states_more or not output_ids(receipt.file.entry)


def _grade_with_facts(receipt: Receipt, summary: TrailSummary) -> str:
    return "proven" if summary.is_exact and not receipt.weaknesses else "weak"


def _sentence(summary: TrailSummary) -> str:
    """Such as "`train` (168 rows) comes from `staff.csv`, signed by `example.org`, in 2 exact steps."."""
    is_one = len(summary.frames) == 1
    frames = listed(first_few([*map(fence, summary.frames.values())], _MAX_NAMED))
    frames += f" ({summary.size})" if is_one else ""
    sources = [source for source in summary.sources if source.is_data] or summary.sources
    signers = [*dict.fromkeys(fence(signer) for source in sources for signer in source.signers)]
    is_signed = all(source.signers for source in sources)
    signed = f", signed by {listed(first_few(signers, 1))}" if is_signed else ""
    names = listed(first_few([source.label for source in sources], _MAX_NAMED))
    senders = listed(first_few([*map(fence, summary.colleagues)], 1)) if summary.colleagues else ""
    if not (steps := summary.counts.total()):
        is_file = sources[0].name not in summary.frames.values()
        return f"{frames} is read from {names}{signed}." if is_file else f"{frames} is a source{signed}."
    verb = "comes" if is_one else "come"
    if summary.grade == "asserted":
        verb = f"{'is' if is_one else 'are'} said to come"
    counted = count_of(steps, "exact step" if summary.counts["proven"] == steps else "step")
    sentence = f"{frames} {verb} from {names}{signed and f'{signed},'} in {counted}."
    if summary.received_steps == steps:
        return f"{sentence} {senders} proved {'it' if steps == 1 else 'them'}."
    return f"{sentence} {senders} proved {summary.received_steps:,} of them." if senders else sentence


def _reservation(summary: TrailSummary, unsigned: Sequence[TrailSource], *, is_draft: bool) -> str:
    if summary.typed_rows:
        return f"Typed rows enter at {fence(summary.typed_rows)}. No signature covers them."
    if not unsigned:
        return "Draft: its trusted setup convinces nobody else." if is_draft else ""
    which = "its sources are" if len(unsigned) > 1 else f"{fence(unsigned[0].name)} is"
    if not summary.counts.total():
        which = "it is"
    return f"{'Draft: others' if is_draft else 'Others'} cannot rely on it until {which} signed."


def _problem(summary: TrailSummary, room: int) -> tuple[str, str]:
    """The first problem in at most so many words, and the id of its cell."""
    for frame, outdated in summary.outdated.items():
        return outdated_sentence([summary.frames[frame]], outdated.cause), outdated.cell_id
    if (link := summary.first_link) and not summary.is_exact:
        room -= _words(link.lead)
        remedy = _beginning(link.remedy, room) or _beginning(link.cause, room) or _SEE_DETAILS
        cause = _beginning(link.cause, room - _words(remedy)) if remedy in link.remedy else ""
        return " ".join(filter(None, [link.lead, cause, remedy])), link.cell_id
    for note in (note for source in summary.sources for note in source.notes):
        if _words(note) <= room:
            return note, ""
        beginning = _beginning(note, room - _words(_SEE_DETAILS)) or "A source is in doubt."
        return f"{beginning} {_SEE_DETAILS}", ""
    return "", ""


def _beginning(text: str, room: int) -> str:
    """As many of the first sentences as have at most so many words."""
    sentences = _SENTENCE_END.split(text)
    while _words(" ".join(sentences)) > max(room, 0):
        sentences.pop()
    return " ".join(sentences)


def _words(text: str) -> int:
    return len(text.split())

"""A frame's trail in a few sentences, for its owner. Cards and `%zkp_track status` take their words from here.

A *step* is one derived frame on the way from the sources, as in the graph and in a saved trail. Its *grade* is
"proven" if it is exact, and otherwise "weak" or "asserted".
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING, Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, first_few, listed, steps_text
from zkp_nb.formats.records import DatasetEntry
from zkp_nb.util.text import printable
from zkp_nb.verification.verdict import output_ids
from zkp_nb.views.words import grade_of

if TYPE_CHECKING:
    from zkp_nb.errors import ZkpError
    from zkp_nb.receipt import Receipt

TRAIL_LABELS: Final = {"weak": "weak trail", "asserted": "asserted trail", "unchecked": "trail unknown"}
"""The badges of a trail that is not exact. An exact one leaves the badge to its last step, which knows the setup."""

SEND_THE_TRAIL: Final = (
    "send the whole trail with `.zkp.save_trail(PATH)`, which a reader checks with `zkp check FILE`. "
    "To send the values, use `.zkp.publish()`."
)

_SEND_THE_SIGNED_TRAIL: Final = (
    "Next: save the trail with `.zkp.save_trail(PATH)`. A reader who trusts its signer accepts the signer's setup too, "
    "and checks it with `zkp check FILE --signer KEY`."
)

_STATES: Final = ("committed", "proven", "weak", "asserted", "pending", "deferred", "failed")
_MAX_NAMED: Final = 4


@dataclass(frozen=True)
class TrailSource:
    """A table at which a trail begins.

    Attributes:
        name: its file, if that is known, or else the name of its dataset.
        size: such as "5,060 rows", or "a model".
        signers: their domains, or the names on their keys.
        notes: sentences on why it is a new source, or lacks the signature that its values have.
        is_data: it is no model, and no table of a step's constants.
        basis: a sentence on why it is a source, such as that it was read from a file.
    """

    name: str
    size: str
    signers: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()
    is_data: bool = True
    basis: str = ""

    def __str__(self) -> str:
        signed = f", signed by {listed(map(fence, self.signers))}" if self.signers else ""
        return f"{fence(self.name)} ({self.size}{signed})"


@dataclass(frozen=True)
class TrailLink:
    """A step that is weak or asserted.

    Attributes:
        name: of the frame that it makes.
        place: such as "cell 7"; empty if it is not known.
        cause, remedy: sentences.
    """

    name: str
    grade: str
    place: str
    cause: str
    remedy: str

    def __str__(self) -> str:
        place = f", in {self.place}," if self.place else ""
        lead = f"The step to {fence(self.name)}{place} is {self.grade}."
        return " ".join(filter(None, (lead, self.cause, self.remedy)))


@dataclass(frozen=True)
class TrailSummary:
    """Where some frames came from. The parts of a split share one summary.

    Attributes:
        frames: their names, by dataset id.
        counts: the number of steps of each grade.
        grade: that of the reader's `TrailGrade`.
        first_link: the first step that keeps the frames from being exact, or else the first that is not exact.
        typed_rows: on a signed trail, the name of the first table into which the author has typed rows.
        colleagues: the names on the keys of those who have proven earlier stretches.
    """

    frames: Mapping[str, str]
    sources: tuple[TrailSource, ...]
    counts: Counter[str]
    grade: str
    first_link: TrailLink | None = None
    typed_rows: str = ""
    colleagues: tuple[str, ...] = ()

    @property
    def is_exact(self) -> bool:
        """Whether their rows and all their columns follow from the sources."""
        return self.grade in ("committed", "proven")

    @property
    def sentence(self) -> str:
        """Such as "`train` came from `customers.csv` (5,060 rows) by 11 steps, all exact."."""
        frames = listed(map(fence, self.frames.values()))
        sources = listed(first_few([*map(str, self.sources)], _MAX_NAMED))
        if not self.counts.total():
            return f"{frames} is the source {sources}. {self.sources[0].basis}".rstrip()
        earlier = (
            f" {listed(map(fence, self.colleagues))} delivered the first of them." if self.colleagues else ""
        )
        if self.is_exact:
            return f"{frames} came from {sources} by {steps_text({'proven': self.counts.total()})}.{earlier}"
        verb = "is said to come" if len(self.frames) == 1 else "are said to come"
        return f"{frames} {verb} from {sources} by {steps_text(self.counts)}.{earlier}"

    @property
    def remedies(self) -> list[str]:
        """What the author must change so that a reader confirms the frames."""
        link = [] if self.is_exact or self.first_link is None else [str(self.first_link)]
        return [*link, *(note for source in self.sources for note in source.notes)]

    @property
    def warnings(self) -> list[str]:
        """The first link with its remedy, and the notes on the sources."""
        lines = []
        if self.first_link and self.is_exact:
            name = fence(self.first_link.name)
            lines.append(
                f"The step to {name} leaves some columns unproven, but nothing here depends on them."
            )
        elif self.first_link:
            lines.append(str(self.first_link))
        if not self.is_exact and (others := self.counts["weak"] + self.counts["asserted"] - 1) > 0:
            lines.append(f"`.zkp.graph()` shows {count_of(others, 'further step')} to look at.")
        if self.typed_rows:
            lines.append(f"Typed rows enter at {fence(self.typed_rows)}. No signature covers them.")
        return [*lines, *(note for source in self.sources for note in source.notes)]


@dataclass(frozen=True)
class CardTrail:
    """What a card adds to its receipt. The extension gets it as JSON.

    Attributes:
        grade: a key of `TRAIL_LABELS`; empty if the trail is exact.
        lead: stands before the receipt's own badge.
        frames: the id and the name of each frame whose trail can be saved.
        unsigned: the same for a source whose signature can be requested.
        next_steps: replace those of the receipt.
        plain_lines: what the plain text of the receipt does not say of a broken trail.
    """

    sentence: str = ""
    grade: str = ""
    warnings: tuple[str, ...] = ()
    lead: str = ""
    frames: tuple[tuple[str, str], ...] = ()
    unsigned: tuple[tuple[str, str], ...] = ()
    next_steps: tuple[str, ...] = ()
    plain_lines: tuple[str, ...] = ()


def card_trail(receipt: Receipt, summary: TrailSummary) -> CardTrail:
    """Returns the lines and the buttons that a trail adds to the card of a receipt."""
    frames = tuple((table, printable(name)) for table, name in summary.frames.items())
    warnings = tuple(map(printable, summary.warnings))
    sentence = printable(summary.sentence)
    if not summary.counts.total():
        source = summary.sources[0]
        says_more = bool(source.signers or source.basis) or source.name not in summary.frames.values()
        can_be_signed = isinstance(receipt.file.entry, DatasetEntry) and source.is_data and not source.signers
        return CardTrail(
            sentence if says_more else "",
            warnings=warnings,
            frames=frames if source.signers else (),
            unsigned=frames if can_be_signed else (),
        )
    is_signed = all(source.signers for source in summary.sources if source.is_data)
    is_signed = is_signed and any(source.signers for source in summary.sources)
    hides_a_gap = not summary.is_exact and grade_of(receipt) != summary.grade
    return CardTrail(
        sentence,
        "" if summary.is_exact else summary.grade,
        warnings,
        _lead(receipt),
        frames,
        next_steps=(_SEND_THE_SIGNED_TRAIL,) if is_signed and summary.is_exact else (),
        plain_lines=(sentence, warnings[0]) if hides_a_gap else (),
    )


def unread_trail(receipt: Receipt, error: ZkpError) -> CardTrail:
    """Returns what a card says if the ledger does not answer, so that one step does not pass for the trail."""
    if isinstance(receipt.file.entry, DatasetEntry):
        return CardTrail()
    sentence = f"The earlier steps could not be read. {error.what}"
    return CardTrail(sentence, "unchecked", lead=_lead(receipt), plain_lines=(sentence,))


def _lead(receipt: Receipt) -> str:
    if isinstance(receipt.file.entry, DatasetEntry):
        return ""
    return "Last step: " if output_ids(receipt.file.entry) else "This claim: "


def counts_text(counts: Mapping[str, int]) -> str:
    """Frames by state, for `%zkp_track status`: "1 committed, 4 proven, 1 weak"."""
    return ", ".join(f"{counts[state]} {state}" for state in _STATES if counts.get(state))

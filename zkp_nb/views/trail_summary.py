"""A frame's trail in a few sentences, for its owner. Cards and `%zkp_track status` take their words from here.

A *step* is one derived frame or one split on the way from the sources, as in the graph and in a saved trail. Its
*grade* is "proven" if it is exact, and otherwise "weak" or "asserted".
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, first_few, listed, steps_text
from zkp_nb.verification.auditing.versions import split_version
from zkp_nb.views.graph_nodes import outdated_sentence
from zkp_nb.views.notebook_now import Outdated
from zkp_nb.views.signers import Signer

SEND_THE_TRAIL: Final = (
    "send the whole trail with `.zkp.save_trail(PATH)`, which a reader checks with `zkp check FILE`. "
    "To send the values, use `.zkp.publish()`."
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
        is_signed_since: it would have a signature if its cell ran again.
        unknown_origin: the asserted step to it, if it is no source and has no known parent.
    """

    name: str
    size: str
    signers: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()
    is_data: bool = True
    basis: str = ""
    id: str = ""
    unknown_origin: TrailLink | None = None
    is_signed_since: bool = False

    @property
    def label(self) -> str:
        """What a sentence calls it."""
        return "an unknown origin" if self.unknown_origin else fence(self.name)

    def __str__(self) -> str:
        if self.unknown_origin:
            return self.label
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
    cell_id: str = ""

    @property
    def lead(self) -> str:
        """The sentence that names it."""
        place = f", in {self.place}," if self.place else ""
        return f"The step to {fence(split_version(self.name)[0])}{place} is {self.grade}."

    def __str__(self) -> str:
        return " ".join(filter(None, (self.lead, self.cause, self.remedy)))


@dataclass(frozen=True)
class TrailSummary:
    """Where some frames came from. The parts of a split share one summary.

    Attributes:
        frames: their names, by dataset id.
        counts: the number of steps of each grade.
        grade: that of the reader's `TrailGrade`.
        first_link: the first step that keeps the frames from being exact, or else the first that is not exact.
        holds: if the frames are not exact, a sentence on what is proven of their rows and columns.
        typed_rows: on a signed trail, the name of the first table into which the author has typed rows.
        colleagues: the names on the keys of those who have proven earlier stretches.
        received_steps: how many of the steps are theirs.
        size: that of the first frame, such as "168 rows".
        outdated: by id, the frames that are out of date.
        parents: of each table on the trail, by its id.
        signers: those of its sources.
        is_under_signers_setup: one of them has made the trusted setup of its frames.
    """

    frames: Mapping[str, str]
    sources: tuple[TrailSource, ...]
    counts: Counter[str]
    grade: str
    first_link: TrailLink | None = None
    holds: str = ""
    typed_rows: str = ""
    colleagues: tuple[str, ...] = ()
    received_steps: int = 0
    size: str = ""
    outdated: Mapping[str, Outdated] = field(default_factory=dict)
    parents: Mapping[str, Sequence[str]] = field(default_factory=dict)
    signers: tuple[Signer, ...] = ()
    is_under_signers_setup: bool = False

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
            return f"{frames} came from {sources} by {steps_text(self.counts, is_exact=True)}.{earlier}"
        verb = "is said to come" if len(self.frames) == 1 else "are said to come"
        return f"{frames} {verb} from {sources} by {steps_text(self.counts)}.{earlier}"

    @property
    def outdated_lines(self) -> list[str]:
        """A line for each cause that makes some of the frames out of date."""
        names: dict[str, list[str]] = {}
        for frame, outdated in self.outdated.items():
            names.setdefault(outdated.cause, []).append(self.frames[frame])
        return [outdated_sentence(frames, cause) for cause, frames in names.items()]

    @property
    def remedies(self) -> list[str]:
        """What the author must change so that a reader confirms the frames that the notebook gives now."""
        link = [] if self.is_exact or self.first_link is None else [str(self.first_link)]
        return [*self.outdated_lines, *link, *(note for source in self.sources for note in source.notes)]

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
            lines += filter(None, [str(self.first_link), self.holds])
        if not self.is_exact and (others := self.counts["weak"] + self.counts["asserted"] - 1) > 0:
            lines.append(f"`.zkp.graph()` shows {count_of(others, 'further step')} to look at.")
        if self.typed_rows:
            lines.append(f"Typed rows enter at {fence(self.typed_rows)}. No signature covers them.")
        return [*lines, *(note for source in self.sources for note in source.notes)]


def counts_text(counts: Mapping[str, int]) -> str:
    """Frames by state, for `%zkp_track status`: "1 committed, 4 proven, 1 weak"."""
    return ", ".join(f"{counts[state]} {state}" for state in _STATES if counts.get(state))

"""Says in a few words which rows and columns of some frames hold, for the reader's verdict and for cards."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, first_few, listed
from zkp_nb.verification.trails.grading import TrailGrade

_MAX_NAMED: Final = 4


class Holding(NamedTuple):
    """What some frames leave to their author's word.

    Attributes:
        width: the number of their columns. Those of one name count once.
        columns: the ones that are the author's word.
    """

    width: int
    columns: Sequence[str]
    has_unknown_rows: bool
    has_chosen_rows: bool
    has_chosen_order: bool

    @classmethod
    def of(cls, grade: TrailGrade) -> Holding:
        """Returns what the flaws of a trail's steps leave."""
        frames = grade.of_frames.values()
        return cls(
            width=len({column.name for frame in grade.frames for column in frame.record.data_columns}),
            columns=grade.unproven_columns,
            has_unknown_rows=any(frame.has_unknown_rows for frame in frames),
            has_chosen_rows=any(frame.rows for frame in frames),
            has_chosen_order=any(frame.order for frame in frames),
        )

    def sentences(self, state: str) -> str:
        """Returns what is in this state, such as "proven", and what is not; "" if all is."""
        if not (self.columns or self.has_chosen_rows or self.has_chosen_order):
            return ""
        sentences = [self._what_holds(state)]
        if self.has_unknown_rows:
            sentences.append("No proof covers where the rows came from.")
        elif self.has_chosen_rows or self.has_chosen_order:
            chosen = ["the rows"] if self.has_chosen_rows else []
            chosen += ["their order"] if self.has_chosen_order else []
            sentences.append(f"The author could pick {listed(chosen)}.")
        if self.columns:
            names = listed(first_few([*map(fence, self.columns)], _MAX_NAMED))
            sentences.append(f"{names} {'is' if len(self.columns) == 1 else 'are'} the author's word.")
        return " ".join(filter(None, sentences))

    def _what_holds(self, state: str) -> str:
        sound = self.width - len(self.columns)
        if not sound:
            return "" if self.has_chosen_rows else f"The rows are {state}."
        columns = f"{sound:,} of {count_of(self.width, 'column')}" if self.columns else "every column"
        if not self.has_chosen_rows:
            return f"The rows and {columns} are {state}."
        verb = "are" if self.columns and sound > 1 else "is"
        return f"{columns[0].upper()}{columns[1:]} {verb} {state}."


def what_is_proven(grade: TrailGrade) -> str:
    """Returns those sentences for the author of a trail; "" if nothing or everything is proven."""
    holding = Holding.of(grade)
    return "" if holding.has_unknown_rows else holding.sentences("proven")

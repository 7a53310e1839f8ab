"""The answers to a reader's questions, as lines and as JSON."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from enum import StrEnum
from typing import Literal, NamedTuple

from zkp_nb.verification.auditing.policy import Question


class Mark(StrEnum):
    """What stands before a line, the gravest first."""

    WARNING = "!"
    UNKNOWN = "?"
    PARTLY = "◐"
    FINE = "✓"
    REMARK = " "


class Line(NamedTuple):
    """A sentence of an answer."""

    mark: Mark
    sentence: str

    def __str__(self) -> str:
        return f"{self.mark} {self.sentence}"


@dataclass(frozen=True)
class Answer:
    """The answer to one question.

    Attributes:
        details: its facts as JSON values.
        apart_from: the delivered columns that it does not cover, since they are unproven or the author's numbers.
    """

    lines: tuple[Line, ...] = ()
    details: Mapping[str, object] = field(default_factory=dict)
    apart_from: tuple[str, ...] = ()

    @property
    def outcome(self) -> Literal["fine", "fine apart from columns", "warning", "not known", "does not apply"]:
        """That of its gravest line."""
        marks = {line.mark for line in self.lines}
        if Mark.WARNING in marks:
            return "warning"
        if Mark.UNKNOWN in marks:
            return "not known"
        if Mark.PARTLY in marks:
            return "fine apart from columns"
        return "fine" if Mark.FINE in marks else "does not apply"

    @property
    def doubt(self) -> str:
        """The sentence that keeps it from being fine."""
        marks = (Mark.WARNING, Mark.UNKNOWN, Mark.PARTLY)
        doubts = (line.sentence for mark in marks for line in self.lines if line.mark == mark)
        return next(doubts, "That question does not apply to these files.")

    def to_json(self) -> dict[str, object]:
        """Returns it as JSON values."""
        lines = [line.sentence for line in self.lines]
        return {"outcome": self.outcome, "lines": lines, "apart_from": [*self.apart_from], **self.details}


@dataclass(frozen=True)
class Answers:
    """The answers to all questions, in the order in which they are shown.

    Attributes:
        label_names: the names of the columns that they take for labels.
    """

    by_question: Mapping[Question, Answer]
    label_names: tuple[str, ...] = ()

    def lines(self) -> Iterator[Line]:
        """Yields the lines of all answers, each sentence once."""
        yield from dict.fromkeys(line for answer in self.by_question.values() for line in answer.lines)

    def to_json(self) -> dict[str, object]:
        """Returns them as JSON values."""
        return {question: answer.to_json() for question, answer in self.by_question.items()}

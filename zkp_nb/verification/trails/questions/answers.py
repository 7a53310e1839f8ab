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
    """The answer to one question. `details` are its facts as JSON values."""

    lines: tuple[Line, ...] = ()
    details: Mapping[str, object] = field(default_factory=dict)

    @property
    def outcome(self) -> Literal["fine", "warning", "not known", "does not apply"]:
        """That of its gravest line."""
        marks = {line.mark for line in self.lines}
        if Mark.WARNING in marks:
            return "warning"
        if Mark.UNKNOWN in marks:
            return "not known"
        return "fine" if Mark.FINE in marks else "does not apply"

    @property
    def doubt(self) -> str:
        """The sentence that keeps it from being fine."""
        doubts = (line.sentence for line in self.lines if line.mark in (Mark.WARNING, Mark.UNKNOWN))
        return next(doubts, "That question does not apply to these files.")

    def to_json(self) -> dict[str, object]:
        """Returns it as JSON values."""
        return {"outcome": self.outcome, "lines": [line.sentence for line in self.lines], **self.details}


@dataclass(frozen=True)
class Answers:
    """The answers to all questions, in the order in which they are shown."""

    by_question: Mapping[Question, Answer]

    def lines(self) -> Iterator[Line]:
        """Yields the lines of all answers, each sentence once."""
        yield from dict.fromkeys(line for answer in self.by_question.values() for line in answer.lines)

    def to_json(self) -> dict[str, object]:
        """Returns them as JSON values."""
        return {question: answer.to_json() for question, answer in self.by_question.items()}

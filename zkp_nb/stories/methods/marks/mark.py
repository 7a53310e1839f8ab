"""The mark of one result."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable
from typing import Final, Literal, NamedTuple, TypeAlias

from zkp_nb.formats.methods.notebook import Kind

State: TypeAlias = Literal[
    "confirmable", "prepared", "pending", "withheld", "unconfirmed", "different", "kept", "constant"
]

_WORDS: Final[dict[State, tuple[str, str]]] = {
    "confirmable": ("✓", "can be confirmed"),
    "prepared": ("◐", "from prepared data"),
    "pending": ("…", "not compared yet"),
    "withheld": ("–", "withheld"),
    "unconfirmed": ("✗", "cannot be confirmed"),
    "different": ("≠", "different"),
    "kept": ("¶", "kept as your own words"),
    "constant": ("¶", "fixed text"),
}


class Mark(NamedTuple):
    """What publishing would do with a result.

    Attributes:
        name: as in the method, such as `cell_4`. Empty for a problem of the cell itself.
        cell, line: where it is shown. Only code cells count, and both start at 1.
        detail: the cause and the advice. It may hold values of the data, so it is for the author alone.
        cause: the cell and the line to change, if they are known.
        rests_on: what readers are told of the rows behind a result that is published.
        told: the mark and the line that readers get with it.
    """

    name: str
    cell: int
    line: int
    kind: Kind
    state: State
    detail: str = ""
    cause: tuple[int, int] | None = None
    rests_on: str = ""
    told: str = ""

    @property
    def label(self) -> str:
        """The state as a sign and in words."""
        sign, words = _WORDS[self.state]
        return f"{sign} {words.capitalize()}"

    @property
    def is_published(self) -> bool:
        """Whether a reader gets the result."""
        return self.state in ("confirmable", "prepared", "kept", "constant")

    @property
    def explanation(self) -> str:
        """The detail, after the place of its cause if that is another line."""
        if self.cause is None or self.cause == (self.cell, self.line):
            return self.detail
        cell, line = self.cause
        return f"Cell {cell}, line {line}: {self.detail}"

    def __str__(self) -> str:
        return f"{self.label}: cell {self.cell}, line {self.line}. {self.explanation}".rstrip()


def tally(marks: Iterable[Mark]) -> str:
    """Such as "3 can be confirmed, 1 withheld"."""
    counts = Counter[State](mark.state for mark in marks if mark.state != "constant")
    parts = [f"{counts[state]:,} {words}" for state, (_, words) in _WORDS.items() if counts[state]]
    return ", ".join(parts) or "no result is computed from a data file or a committed frame"

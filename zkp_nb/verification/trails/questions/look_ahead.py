"""Whether the parts of a delivery are split by the order in which a window reads its rows."""

from __future__ import annotations

from collections.abc import Collection
from typing import Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import listed
from zkp_nb.verification.flow.symbols import Kind, Symbol, formula_text
from zkp_nb.verification.flow.timelines import Timeline, bare_key, is_descending
from zkp_nb.verification.trails.questions.delivered import Delivered

_HELD_OUT: Final = {"test", "holdout"}


class TimeSplit(NamedTuple):
    """A timeline in which the training part comes first.

    Attributes:
        order_text: its keys and their directions, to follow "in".
        is_strict: its key is proven to be unique.
    """

    order_text: str
    is_strict: bool


def time_split(delivered: Delivered, windows: Collection[Symbol]) -> TimeSplit | None:
    """Returns the order of some windows, if they have one and the parts follow each other in it."""
    timeline, relations, training = Timeline.of(windows), delivered.relations, delivered.training
    if timeline is None:
        return None
    others = [part for part in delivered.parts if part is not training and part.count]
    tested = [part for part in others if part.roles & _HELD_OUT]
    pairs = [(training, part) for part in others]
    pairs += [(part, test) for part in others if "val" in part.roles for test in tested if test is not part]
    if not all(timeline.precedes(early.rows, late.rows, relations) for early, late in pairs):
        return None
    return TimeSplit(order_text(delivered, timeline), timeline.is_strict(relations))


def order_text(delivered: Delivered, timeline: Timeline) -> str:
    """Returns the keys of a timeline and their directions, such as "ascending order of `day`"."""
    phrases = []
    for key in timeline.keys:
        value = bare_key(key)
        direction = "descending" if is_descending(key) else "ascending"
        if value.kind == Kind.POSITION and value.rows:
            reverse = "reverse " if is_descending(key) else ""
            phrases.append(f"the {reverse}order of the rows of {delivered.table_name(value.rows.unit.table)}")
        elif value.kind == Kind.CHOSEN:
            phrases.append("an order that no plan fixes")
        else:
            phrases.append(f"{direction} order of {fence(formula_text(value) or '…')}")
    groups = sorted(fence(formula_text(key) or "…") for key in timeline.groups)
    return ", then ".join(phrases) + (f" for each {listed(groups)}" if groups else "")


def comes_first_text(delivered: Delivered) -> str:
    """Returns the end of a sentence on a time split; only a full stop if there is one part."""
    return f", and {delivered.training.name} comes first in that order." if delivered.parts[1:] else "."

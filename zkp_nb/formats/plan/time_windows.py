"""Windows of a duration and exponential means (specification, plans: time windows).

Both are measures over all earlier rows, whose argument is a call that *qualifies* a value:

    max(within_seconds(delay, time, 10800, false, true))     only the rows of the last three hours count
    avg(decayed(delay, 0.75, true))                          each row weighs 0.75 times as much as the next

Nothing else may call these functions, so code that does not know them refuses the plan.
"""

from __future__ import annotations

import re
from fractions import Fraction
from typing import Final, NamedTuple

from zkp_nb.formats.plan.expressions import Call, Expr, Literal, Unsupported, call
from zkp_nb.formats.plan.operators import Measure

QUALIFIERS: Final = ("within_seconds", "decayed")
MAX_DECAY: Final = Fraction("0.99999")

_NUMBER: Final = re.compile(r"[0-9]{1,12}(\.[0-9]{1,18})?")


class Span(NamedTuple):
    """The earlier rows whose time is at most some seconds before the current row's.

    Attributes:
        seconds: in decimal digits.
        with_start: a row that is exactly so long ago counts.
        with_end: the current row counts, and so do earlier rows with its time.
    """

    time: Expr
    seconds: str
    with_start: bool
    with_end: bool

    @property
    def frame(self) -> tuple[None, int]:
        """The frame that its measure must have."""
        return None, 0 if self.with_end else -1

    def to_call(self, value: Expr) -> Call:
        """The argument of a measure of a value."""
        seconds = Literal(type="number", value=self.seconds)
        return call("within_seconds", value, self.time, seconds, _flag(self.with_start), _flag(self.with_end))


class Decay(NamedTuple):
    """The weights of an exponential mean.

    Attributes:
        factor: by which a weight shrinks from row to row, in decimal digits.
        adjusts: each value starts with the weight 1. Otherwise it has `1 - factor`, and the mean before it has 1.
    """

    factor: str
    adjusts: bool

    @property
    def frame(self) -> tuple[None, int]:
        """The frame that its measure must have."""
        return None, 0

    def to_call(self, value: Expr) -> Call:
        """The argument of the `avg` of a value."""
        return call("decayed", value, Literal(type="number", value=self.factor), _flag(self.adjusts))


def _flag(is_set: bool) -> Literal:
    return Literal(type="bool", value="true" if is_set else "false")


def is_qualified(measure: Measure) -> bool:
    """Whether a measure's argument is a call of one of the `QUALIFIERS`."""
    return isinstance(measure.arg, Call) and measure.arg.function in QUALIFIERS


def split_argument(measure: Measure) -> tuple[Expr | None, Span | Decay | None]:
    """Returns the value that a measure reads, and what qualifies it. Raises `Unsupported` if that is malformed."""
    if not (isinstance(measure.arg, Call) and is_qualified(measure)):
        return measure.arg, None
    qualifier: Span | Decay | None = None
    match measure.arg.function, measure.arg.args:
        case "within_seconds", (_, time, Literal(value=seconds), Literal() as start, Literal() as end):
            if _NUMBER.fullmatch(seconds) and Fraction(seconds):
                qualifier = Span(time, seconds, start.value == "true", end.value == "true")
        case "decayed", (_, Literal(value=factor), Literal() as adjusts):
            is_mean = measure.function == "avg" and not measure.distinct
            if is_mean and _NUMBER.fullmatch(factor) and Fraction(factor) <= MAX_DECAY:
                qualifier = Decay(factor, adjusts.value == "true")
    if (
        not qualifier
        or qualifier.frame != measure.frame
        or qualifier.to_call(measure.arg.args[0]) != measure.arg
    ):
        raise Unsupported(
            "A window of a duration or an exponential mean is malformed, or its settings are private."
        )
    return measure.arg.args[0], qualifier

"""What checking a method against its script found."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from enum import Enum
from typing import Final

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import count_of, listed
from zkp_nb.frontends.python.script import Location
from zkp_nb.util.reasons import Reason, as_reason

DUMMY: Final = "the dummy data"
_REAL: Final = "the data"
_CHANGE: Final = "Change {}, or handle this case in the script"


def condition_cause(condition: str) -> str:
    """The cause of a `Difference` for a condition that the dummy data do not meet."""
    return Reason(f"a condition fails. {condition}", _CHANGE.format(DUMMY), code="failed-condition")


class Outcome(Enum):
    """Of one output on one table. The value says why they were not compared."""

    SAME = "same"
    DIFFERENT = "different"
    TIE = "rounding errors may decide a tie"
    UNREAD = "its chart cannot be read"
    CONDITION = "a condition of the method fails"
    UNPROVABLE = "the method has no proof"
    ACCIDENT = "the script stops early"


@dataclass(frozen=True)
class Difference:
    """A reason to refuse a method.

    Attributes:
        output: "" if it concerns all.
        table: such as "the dummy data".
        example: the lines of a small table that causes it.
    """

    output: str
    table: str
    cause: str
    example: tuple[str, ...] = ()

    def _for_author(self) -> Difference:
        """The difference in the words for an author, whose files hold the real data."""
        cause = as_reason(self.cause)
        if cause.code == "failed-condition":
            cause = cause.with_rewrite(_CHANGE.format(_REAL))
        return Difference(self.output, _REAL if self.table == DUMMY else self.table, cause, self.example)

    def lines(self) -> Iterator[str]:
        """Yields it as text."""
        yield f"{f'{fence(self.output)}, on' if self.output else 'On'} {self.table}: {self.cause.rstrip('.')}."
        yield from (f"    {line}" for line in self.example)

    def __str__(self) -> str:
        return "\n".join(self.lines())


@dataclass(frozen=True)
class CheckReport:
    """The result of `check_method`.

    Attributes:
        differences: at most one for each output. They include whatever fails on the dummy data.
        outcomes: for each output without a difference, those on the generated tables.
        unreached: the branches that did not run on any table.
    """

    differences: tuple[Difference, ...] = ()
    outcomes: Mapping[str, Counter[Outcome]] = field(default_factory=dict)
    unreached: tuple[Location, ...] = ()
    notes: tuple[str, ...] = ()

    def with_differences(self, others: Iterable[Difference]) -> CheckReport:
        """The report with these too, for outputs that have no difference yet."""
        differences = {difference.output: difference for difference in (*others, *self.differences)}
        outcomes = {output: counts for output, counts in self.outcomes.items() if output not in differences}
        return replace(self, differences=tuple(differences.values()), outcomes=outcomes)

    def lines(self) -> Iterator[str]:
        """Yields it as text."""
        for difference in self.differences:
            yield from difference.lines()
        for output, counts in self.outcomes.items():
            if counts[Outcome.UNREAD] and not counts[Outcome.SAME]:
                yield f"{fence(output)} was not compared with the script: {Outcome.UNREAD.value}."
                continue
            skipped = [
                f"on {counts[why]} {why.value}" for why in Outcome if counts[why] and why is not Outcome.SAME
            ]
            yield Reason(
                f"{fence(output)} agrees with the script on the dummy data and on "
                f"{count_of(counts[Outcome.SAME], 'generated table')}."
                + (f" Others were not compared: {listed(skipped)}." if skipped else ""),
                code="compared-output",
                subject=str(counts[Outcome.SAME]),
            )
        if self.unreached:
            yield f"Note: No table reached {listed(map(str, self.unreached))}. Add such a case to the dummy data."
        yield from (f"Note: {note}" for note in self.notes)

"""What becomes of each reviewed result: it is published, left out, or kept off a register's public pages."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from functools import cached_property

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.wording import first_few, listed
from zkp_nb.errors import MethodError
from zkp_nb.formats.handovers import HandoverStatement, LeftOut, LeftOutReason
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.left_out import left_out_by, outputs_by_result, results_reading, shown_outputs
from zkp_nb.stories.custody.corrections import ResultLists
from zkp_nb.stories.methods.checks.review.findings import ACCEPTABLE, ReviewFinding, difference_finding


def as_names(given: str | Iterable[str]) -> frozenset[str]:
    """The values of an option that takes one name or several."""
    return frozenset([given] if isinstance(given, str) else given)


def is_review_finding(name: object) -> bool:
    """Whether a value of `accept` is about results, as opposed to the files."""
    return isinstance(name, str) and name.partition(":")[0] in ACCEPTABLE


@dataclass(frozen=True)
class Decision:
    """The findings of a review, with the custodian's choices.

    Attributes:
        optional: the results that this handover can leave out.
        standing: the statements on the same tables, if those are only sent again. They replace all choices.
    """

    method: Method
    all_findings: tuple[ReviewFinding, ...]
    optional: Collection[str] = ()
    accept: frozenset[str] = frozenset()
    leave_out: frozenset[str] = frozenset()
    standing: Mapping[str, HandoverStatement] | None = None

    @cached_property
    def left_out(self) -> dict[str, LeftOutReason]:
        """The reason for each result that is left out."""
        if self.standing:
            return left_out_by(self.method, self.standing)
        reasons: dict[str, LeftOutReason] = dict.fromkeys(self.leave_out, "choice")
        for finding in self.all_findings:
            if finding.kind == "condition":
                reasons[finding.result] = "condition"
            elif finding.kind == "single-people" and not finding.is_accepted_by(self.accept):
                reasons[finding.result] = "single-people"
        # A table that is shown twice is one output.
        results = {name: own for name, own in shown_outputs(self.method).items() if name in self.optional}
        dropped = {output: reason for name, reason in reasons.items() for output in results.get(name, ())}
        return {
            name: reasons.get(name, dropped[output])
            for name, outputs in results.items()
            for output in outputs
            if output in dropped
        }

    @cached_property
    def findings(self) -> tuple[ReviewFinding, ...]:
        """Those on the published results, and those for which a result is left out."""
        return tuple(self._relevant_findings())

    @property
    def open_findings(self) -> list[ReviewFinding]:
        """Those on published results that the custodian has not accepted."""
        return [
            finding
            for finding in self.findings
            if finding.result not in self.left_out and not finding.is_accepted_by(self.accept)
        ]

    @property
    def unaccepted(self) -> list[str]:
        """The results that a stored statement keeps off the register's public pages. A new one has none."""
        statements = self.standing.values() if self.standing else ()
        return sorted({name for statement in statements for name in statement.unaccepted})

    def with_choices(self, accept: Iterable[str] = (), leave_out: Iterable[str] = ()) -> Decision:
        """The decision with further choices."""
        return replace(self, accept=self.accept.union(accept), leave_out=self.leave_out.union(leave_out))

    def lists_for(self, source: str) -> ResultLists:
        """What the statement on a source says."""
        if self.standing:
            return ResultLists.of(self.standing[source])
        own = results_reading(self.method, source)
        return ResultLists(
            tuple(
                LeftOut(result=name, reason=reason) for name, reason in self.left_out.items() if name in own
            )
        )

    def unused_acceptances(self) -> list[str]:
        """The values of `accept` that name a finding which the review does not have."""
        return sorted(self.accept.difference(ACCEPTABLE, (finding.name for finding in self.all_findings)))

    @property
    def leaves_nothing(self) -> bool:
        """Whether every result is left out."""
        return self.left_out.keys() == outputs_by_result(self.method).keys()

    def analysts_warnings(self) -> list[str] | None:
        """What `zkp prove` says of the figures; None if it must review them itself."""
        if any(finding.kind == "unreviewed" for finding in self.findings):
            return None
        published = (
            finding for finding in self.findings if finding.result and finding.result not in self.left_out
        )
        sentences = [*map(str, published)]
        return [*sentences, "Such figures can identify individuals."] if sentences else []

    def _relevant_findings(self) -> Iterator[ReviewFinding]:
        for finding in self.all_findings:
            if finding.result in self.left_out:
                if finding.kind == self.left_out[finding.result]:
                    yield finding
            elif finding.kind == "difference":
                if others := [name for name in finding.others if name not in self.left_out]:
                    yield difference_finding(finding.result, others, is_advisory=finding._is_advisory)
            elif finding.kind != "condition":
                yield finding


def optional_results(method: Method, sources: Iterable[str], leave_out: Collection[str]) -> list[str]:
    """The results that the statements on these sources can leave out. Raises `MethodError` if others are asked for."""
    own = {result for source in sources for result in results_reading(method, source)}
    optional = [name for name in shown_outputs(method) if name in own]
    if others := sorted(str(name) for name in leave_out if name not in optional):
        raise MethodError(
            f"{listed(map(fence, others))} cannot be left out, so nothing is signed.",
            why="You can leave out only a displayed, printed or plotted result from your own table, "
            "in a handover that is limited to a method which names you as its custodian.",
            todo=f"Choose among {listed(first_few(optional, 20))}."
            if optional
            else "Ask for a new agreement.",
        )
    return optional

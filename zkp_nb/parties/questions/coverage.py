"""Tells the author whether the guarantee for answers covers one, and whom it puts at risk."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.plans.circuit import DEFAULT_WIDTH
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.left_out import outputs_by_result
from zkp_nb.methods.checks.cumulative.cells import Risks
from zkp_nb.methods.checks.cumulative.footprint import Footprint
from zkp_nb.methods.checks.cumulative.splits import FOREIGN, is_indicator
from zkp_nb.methods.checks.rehearsal import CircuitSize
from zkp_nb.methods.checks.review import ReviewFinding

GUARANTEE: Final = (
    "It and all earlier covered answers follow from the counts of cells of at least ten people."
)

_EARLIER: Final = "earlier answers and explored tables"

_ANSWER: Final = "answer"
"""Stands for the result of a finding, since all results share the cells."""


class Gap(NamedTuple):
    """Why an answer does not follow from any cells, and the number of people in its figures."""

    cause: str
    people: int

    def finding(self) -> ReviewFinding:
        """The finding that says so."""
        sentence = (
            f"The answer is not covered: {self.cause}, so the guarantee does not protect "
            f"the {_people_text(self.people)} in its figures."
        )
        return ReviewFinding("unreviewed", _ANSWER, sentence)


def amount_gap(answer: Footprint) -> Gap | None:
    """Returns the gap of an answer that adds up a value other than 0 and 1.

    No size of a cell protects such a sum. Whoever knows each age can tell from the total age of the ill who they are.
    """
    for total in (total for split in answer.splits for total in split.sums.values()):
        if is_indicator(total.amounts):
            continue
        if not total.columns:
            return Gap("a join gives some people several rows", answer.count_people())
        column = total.columns[0].rpartition(FOREIGN)[2]
        return Gap(f"it adds up {fence(column)}, and is no count or share", answer.count_people())
    return None


def risk_findings(risks: Risks, gap: Gap | None, *, is_alone: bool) -> Iterator[ReviewFinding]:
    """Yields a finding for each risk of the cells, but only the first of the causes that no cells could mend.

    Args:
        gap: see `amount_gap`.
        is_alone: it would have small cells without the earlier answers too.
    """
    if risks.small:
        tests = "its tests and groups" if is_alone else f"with those of {_EARLIER}, its tests and groups"
        sentence = f"The answer is not covered: {tests} put {_people_text(risks.small)} into cells of fewer than ten."
        yield ReviewFinding("small-group", _ANSWER, sentence)
    if risks.uniform:
        sentence = (
            "The cells have groups in which everybody or nobody has some value, "
            f"which can tell about {_people_text(risks.uniform)}."
        )
        yield ReviewFinding("small-group", _ANSWER, sentence)
    if gap is None and risks.repeated:
        gap = Gap("people have several rows", risks.repeated)
    if gap is None and risks.summed:
        gap = Gap("its counts could explain a sum or a mean that you have published", risks.summed)
    if gap:
        yield gap.finding()


def deviation_findings(question: Method, circuits: Mapping[str, CircuitSize]) -> Iterator[ReviewFinding]:
    """Yields a finding for each result whose proof tells something although its choices are withheld."""
    for result, outputs in outputs_by_result(question).items():
        clauses: list[str] = []
        for circuit in (circuits[output] for output in outputs):
            clauses += circuit.deviations
            # The constants of tests are harmless only at the default width, and a formula can force a narrower one.
            if circuit.width < DEFAULT_WIDTH:
                clauses.append(f"each compared or calculated number fits {circuit.width} bits")
        if clauses:
            told = "; ".join(dict.fromkeys(clauses))
            sentence = f"The proof of {fence(result)} would tell more than its figures: that {told}."
            yield ReviewFinding("unreviewed", result, sentence)


def _people_text(count: int) -> str:
    return "one person" if count == 1 else f"{count:,} people"

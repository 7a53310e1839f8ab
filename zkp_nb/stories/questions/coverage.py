"""Tells the author whether the guarantee for answers covers one, and whom it puts at risk."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Final, NamedTuple

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.plans.circuit import DEFAULT_WIDTH
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.left_out import outputs_by_result
from zkp_nb.stories.methods.checks.cumulative.cells import Risks
from zkp_nb.stories.methods.checks.rehearsal import CircuitSize
from zkp_nb.stories.methods.checks.review import ReviewFinding

GUARANTEE: Final = (
    "It and all your other figures on these people follow from the counts of cells of at least ten people."
)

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


def risk_findings(risks: Risks, *, is_alone: bool) -> Iterator[ReviewFinding]:
    """Yields a finding for the first cause of an answer's not being covered, or for its uniform groups.

    Args:
        is_alone: it would have small cells without the earlier figures too.
    """
    if risks.repeated:
        yield Gap("people have several rows", risks.repeated).finding()
    elif risks.small:
        tests = (
            "its tests and groups" if is_alone else "with those of your other figures, its tests and groups"
        )
        sentence = f"The answer is not covered: {tests} put {_people_text(risks.small)} into cells of fewer than ten."
        yield ReviewFinding("small-group", _ANSWER, sentence)
    elif risks.uncounted:
        yield Gap("it can be combined with your figures that are not plain counts", risks.uncounted).finding()
    elif risks.uniform:
        sentence = (
            "The cells have groups in which everybody or nobody has some value, "
            f"which can tell about {_people_text(risks.uniform)}."
        )
        yield ReviewFinding("small-group", _ANSWER, sentence)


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

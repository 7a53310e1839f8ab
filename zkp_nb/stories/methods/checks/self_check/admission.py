"""Finds the part of a case whose tables a handover would accept. No script is run.

A case combines many changes, and a single one can break a condition of the method. If the method requires that `pay`
has no nulls, then "repeated rows, and nulls in pay and hours" becomes "repeated rows, and nulls in hours".
"""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Collection, Mapping
from contextlib import suppress
from random import Random
from typing import Final, NamedTuple

from zkp_nb.circuits.plans.circuit import Space
from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.proving.evaluation.plans import ConditionFailed, Evaluator
from zkp_nb.proving.statements.plans.witness import Witness
from zkp_nb.stories.methods.checks.report import Outcome
from zkp_nb.stories.methods.checks.self_check.cases import Case
from zkp_nb.stories.methods.checks.self_check.columns import Domain
from zkp_nb.stories.methods.checks.self_check.variants import Variant, frames_of
from zkp_nb.stories.methods.evaluation.outputs import Evaluation

_MIN_PROBES: Final = 10
"""How many parts of a refused case may be tried. Each output allows one more, as a probe evaluates only few of them."""

_MAX_PAIRS: Final = 8_192
_MAX_HALVINGS: Final = 4


class _TooManyPairs(Exception):
    pass


class _FewPairsWitness(Witness):
    def pair_space(self, rows: int) -> Space:
        if rows > _MAX_PAIRS:
            raise _TooManyPairs
        return super().pair_space(rows)


class _FewPairs(Evaluator):
    witness_class = _FewPairsWitness


class Admitted(NamedTuple):
    """A case that meets all conditions, and the method's results on its tables.

    Attributes:
        halvings: how often the rows of those tables were halved.
    """

    case: Case
    evaluation: Evaluation
    halvings: int


class Admission:
    """Tests the cases of one method.

    Attributes:
        refusals: how many tables were refused, by the reason.
        unprovable: the smallest case for each error that is not a condition of the method.
    """

    def __init__(self, method: Method, samples: Mapping[str, Variant]) -> None:
        self.refusals = Counter[Outcome]()
        self.unprovable: dict[str, Case] = {}
        self._method = method
        self._samples = samples
        self._refusals_by_output = Counter[str]()
        self._constrained: set[Domain] = set()
        self._probes_left = 0

    def admit(self, case: Case, outputs: Collection[str]) -> Admitted | None:
        """The case without the changes that break a condition of these outputs, or None if nothing is left."""
        self._probes_left = _MIN_PROBES + len(outputs)
        candidate: Admitted | None = self._candidate(case)
        while candidate:
            strictest_first = sorted(outputs, key=lambda output: -self._refusals_by_output[output])
            refusing = None
            # A table that the strictest output refuses need not be evaluated for all.
            for group in (strictest_first[: bool(self._refusals_by_output)], strictest_first):
                if refusing is None:
                    candidate = self._evaluated(candidate, group)
                    refusing = self._first_refusing(candidate, group)
            if refusing is None:
                break
            candidate = self._accepted_part(candidate.case, refusing)
        return candidate

    def _accepted_part(self, case: Case, output: str) -> Admitted | None:
        """Adds one part after the other, the large ones first, and splits each that the output refuses."""
        accepted: Admitted | None = None
        parts = deque(self._parts_of(case))
        while parts and self._probes_left:
            part = parts.popleft()
            joined = case.only(accepted.case + part) if accepted else part
            if len(joined) < len(case):
                self._probes_left -= 1
                candidate = self._candidate(joined, accepted.halvings if accepted else 0)
                candidate = self._evaluated(candidate, [output])
                if self._first_refusing(candidate, [output], part) is None:
                    accepted = candidate
                    continue
            else:  # The whole case was refused and all else is accepted, so this part is the cause.
                self.unprovable |= {
                    cause: part for cause, old in self.unprovable.items() if part in self._parts_of(old)
                }
            if len(part) == 1:
                self._constrained.add(part.changes[0].column)
            parts += self._parts_of(part)
        return accepted

    def _parts_of(self, case: Case) -> list[Case]:
        """A column that was refused before is tried alone, which saves finding it again by bisection."""
        suspects = [Case((change,)) for change in case.changes if change.column in self._constrained]
        if len(case.titles) > 1 or len(case) == 1 or not suspects:
            return case.parts()
        others = Case(tuple(change for change in case.changes if change.column not in self._constrained))
        return [others, *suspects] if others else suspects

    def _candidate(self, case: Case, halvings: int = 0) -> Admitted:
        tables = case.apply(self._samples)
        if halvings:
            most = max(len(table.rows) for table in tables.values()) >> halvings
            tables = {name: _some_rows(table, max(most, 2)) for name, table in tables.items()}
        return Admitted(case, Evaluation(self._method, frames_of(tables)), halvings)

    def _evaluated(self, candidate: Admitted, outputs: Collection[str]) -> Admitted:
        """Takes fewer rows if joins multiply them: in three joins, a key that is repeated 30 times gives 810,000."""
        while candidate.halvings < _MAX_HALVINGS:
            with suppress(_TooManyPairs):
                candidate.evaluation.evaluate(outputs, _FewPairs)
                return candidate
            candidate = self._candidate(candidate.case, candidate.halvings + 1)
        candidate.evaluation.evaluate(outputs)
        return candidate

    def _first_refusing(
        self, candidate: Admitted, outputs: Collection[str], suspect: Case | None = None
    ) -> str | None:
        for output in outputs:
            try:
                candidate.evaluation.result_of(output)
            except ConditionFailed:
                self.refusals[Outcome.CONDITION] += 1
            except ZkpError as error:
                self.refusals[Outcome.UNPROVABLE] += 1
                cause = f"it cannot be proven. {error}"
                suspect = suspect or candidate.case
                self.unprovable[cause] = min(self.unprovable.get(cause, suspect), suspect, key=len)
            else:
                continue
            self._refusals_by_output[output] += 1
            return output
        return None


def _some_rows(table: Variant, most: int) -> Variant:
    count = len(table.rows)
    return table.take(sorted(Random("fewer pairs").sample(range(count), min(count, most))))

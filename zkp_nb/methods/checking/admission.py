"""Finds the part of a case whose tables a handover would accept. No script is run.

A case combines many changes, and a single one can break a condition of the method. If the method requires that `pay`
has no nulls, then "repeated rows, and nulls in pay and hours" becomes "repeated rows, and nulls in hours".
"""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Collection, Mapping
from random import Random
from typing import Final, NamedTuple

from zkp_nb.circuits.plans.circuit import Space
from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.methods.checking.cases import Case
from zkp_nb.methods.checking.method_run import MethodRun
from zkp_nb.methods.checking.report import Outcome
from zkp_nb.methods.checking.variants import Variant
from zkp_nb.methods.evaluation import ConditionFailed, Evaluator
from zkp_nb.proving.statements.plans.witness import Witness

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
    """A case that meets all conditions, and the method's results on its tables."""

    case: Case
    method_run: MethodRun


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
        self._probes_left = 0

    def admit(self, case: Case, outputs: Collection[str]) -> Admitted | None:
        """The case without the changes that break a condition of these outputs, or None if nothing is left."""
        self._probes_left = _MIN_PROBES + len(outputs)
        candidate: Admitted | None = self._candidate(case)
        while candidate:
            candidate = self._evaluated(candidate, outputs)
            strictest_first = sorted(outputs, key=lambda output: -self._refusals_by_output[output])
            refusing = self._first_refusing(candidate, strictest_first)
            if refusing is None:
                break
            candidate = self._accepted_part(candidate.case, refusing)
        return candidate

    def _accepted_part(self, case: Case, output: str) -> Admitted | None:
        """Adds one part after the other, the large ones first, and splits each that the output refuses."""
        accepted: Admitted | None = None
        parts = deque(case.parts())
        while parts and self._probes_left:
            part = parts.popleft()
            joined = case.only(accepted.case + part) if accepted else part
            if len(joined) < len(case):
                self._probes_left -= 1
                candidate = self._evaluated(self._candidate(joined), [output])
                if self._first_refusing(candidate, [output], part) is None:
                    accepted = candidate
                    continue
            else:  # The whole case was refused and all else is accepted, so this part is the cause.
                self.unprovable |= {
                    cause: part for cause, old in self.unprovable.items() if part in old.parts()
                }
            parts += part.parts()
        return accepted

    def _candidate(self, case: Case) -> Admitted:
        return Admitted(case, MethodRun.on_variants(self._method, case.apply(self._samples)))

    def _evaluated(self, candidate: Admitted, outputs: Collection[str]) -> Admitted:
        """Takes fewer rows if joins multiply them: in three joins, a key that is repeated 30 times gives 810,000."""
        for halvings in range(1, _MAX_HALVINGS + 1):
            try:
                candidate.method_run.evaluate(outputs, _FewPairs)
                break
            except _TooManyPairs:
                tables = candidate.case.apply(self._samples)
                most = max(len(table.rows) for table in tables.values()) >> halvings
                fewer = {name: _some_rows(table, max(most, 2)) for name, table in tables.items()}
                candidate = Admitted(candidate.case, MethodRun.on_variants(self._method, fewer))
        return candidate

    def _first_refusing(
        self, candidate: Admitted, outputs: Collection[str], suspect: Case | None = None
    ) -> str | None:
        for output in outputs:
            try:
                candidate.method_run.result_of(output)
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

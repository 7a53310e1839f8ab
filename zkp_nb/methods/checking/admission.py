"""Finds the part of a case whose tables a handover would accept. No script is run.

A case combines many changes, and a single one can break a condition of the method. If the method requires that `pay`
has no nulls, then "repeated rows, and nulls in pay and hours" becomes "repeated rows, and nulls in hours".
"""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Collection, Mapping
from typing import Final, NamedTuple

from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.document import Method
from zkp_nb.methods.checking.cases import Case
from zkp_nb.methods.checking.method_run import MethodRun
from zkp_nb.methods.checking.report import Outcome
from zkp_nb.methods.checking.variants import Variant
from zkp_nb.methods.evaluation import ConditionFailed

_MIN_PROBES: Final = 10
"""How many parts of a refused case may be tried. Each output allows one more, as a probe evaluates only few of them."""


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
                candidate = self._candidate(joined)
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

    def _first_refusing(
        self, candidate: Admitted, outputs: Collection[str], suspect: Case | None = None
    ) -> str | None:
        candidate.method_run.evaluate(outputs)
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

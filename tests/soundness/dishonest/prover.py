"""A prover that skips its own checks, computes a witness to suit any result, and makes any public choice."""

from __future__ import annotations

from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from fractions import Fraction
from unittest.mock import patch

import numpy as np

from tests.circuits.statements.plans.forger import Forger
from tests.soundness.dishonest.reference import DECISIONS
from zkp_nb.circuits.plans import integers, output, statement
from zkp_nb.circuits.plans.circuit import WIDTHS, Circuit, TooNarrow
from zkp_nb.circuits.plans.floats import functions
from zkp_nb.circuits.plans.floats.emulation import emulate
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.circuits.plans.guide import Guide
from zkp_nb.circuits.plans.lowering import Lowering
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.errors import StatementError
from zkp_nb.proving.bound_table import records_of
from zkp_nb.proving.statements.plans.statement import _EVALUATED, evaluation_of

_NO_WITNESS = (StatementError, IndexError, OverflowError, ValueError, ZeroDivisionError)
"""What computing a cell or a choice can raise after a lie."""


@dataclass(frozen=True)
class Strategy:
    """All that a prover decides beside its result.

    Attributes:
        choices: pairs of a position and an option. The other choices are those that suit the result best.
        nudge: as for `Evaluator`; open decisions follow it.
        ties: the rows in the order in which ties are broken. If it is empty, the prover looks at the result.
    """

    version: int
    floating: bool = False
    nudge: Fraction = Fraction(0)
    choices: tuple[tuple[int, int], ...] = ()
    width: int = WIDTHS[0]
    ties: tuple[int, ...] = ()


class Violated(Exception):
    """A constraint does not hold. No later choice could change that."""


class Cheat(Forger):
    """A circuit that checks each constraint as it is added, and nothing else.

    Attributes:
        options: how many each choice had, up to the first violated constraint.
    """

    def __init__(self, tables, strategy, width):
        Circuit.__init__(self, width, None, {it.dataset_id: it.table for it in tables}, strategy.version)
        self.proving, self.options, self._forced = False, [], dict(strategy.choices)
        leeway_of(self).floating = strategy.floating

    def choose(self, options, pick, reveals, subject=None, suitable=None):
        def chosen():
            if len(self.choices) in self._forced:
                return min(self._forced[len(self.choices)], options - 1)
            try:
                return max(pick(), 0)
            except TooNarrow:
                if self.width < WIDTHS[-1]:
                    raise
            except _NO_WITNESS:
                pass
            return 0

        found = Circuit.choose(self, options, chosen, reveals)
        self.options.append(int(options))
        return found

    def allocate(self, rows, type_, cells):
        wire = Circuit.allocate(self, rows, type_, cells)
        try:
            self._cells[wire] = integers.downcast(cells())
        except _NO_WITNESS:
            self._cells[wire] = np.zeros(rows, np.int64)
        return wire

    def add(self, constraint):
        if constraint not in self.constraints and not self._holds(constraint):
            raise Violated
        super().add(constraint)


@contextmanager
def _lying(strategy):
    """Replaces parts of the prover that no constraint depends on."""
    honest_places = output._match_rows

    def places(placement, target, *rest):
        try:
            return honest_places(placement, target, *rest)
        except StatementError:  # Leave the refusal to the constraints.
            return np.resize(np.flatnonzero(placement.rows.mask), target.count)

    def guide(rows, function, *args):
        cells = zip(*(np.nan_to_num(emulate(rows, arg, "numpy")).tolist() for arg in args), strict=True)
        decide = DECISIONS[function]
        return np.array([decide(Fraction(x) * (1 + strategy.nudge), *rest) for x, *rest in cells], np.float64)

    def priorities(guide):
        return np.resize(np.argsort(strategy.ties), guide._rows.count)

    with ExitStack() as stack:
        if strategy.ties:
            stack.enter_context(patch.object(Guide, "tie_break", lambda guide, _: [priorities(guide)]))
            stack.enter_context(patch.object(Guide, "is_shown", lambda guide: -priorities(guide)))
        stack.enter_context(patch.object(output, "_match_rows", places))
        if strategy.nudge:
            stack.enter_context(patch.object(functions, "_emulate", guide))
        yield


def attempt(plan, table, result, strategy):
    """The circuit, and a statement that the verifier accepts with it; or None for that if there is no proof."""
    records = records_of(table, result)
    sources = {"t": Builder(records).table(table.dataset_id, may_be_empty=True)}
    for width in WIDTHS[WIDTHS.index(strategy.width) :]:
        circuit = Cheat([table, result], strategy, width)
        try:
            with _lying(strategy):
                ordered_by = Lowering(circuit, plan, sources, result.source).run()
            break
        except TooNarrow:
            continue
        except Violated, StatementError:
            return circuit, None
    else:
        return circuit, None
    _EVALUATED.pop(result.table, None)
    with patch(f"{evaluation_of.__module__}.evaluated", lambda *_: (circuit, ordered_by)):
        fields = evaluation_of(plan, {"t": table}, result).fields
    fields = statement.table_fields(plan, sources, result.source) | fields
    stated = statement.PlanStatement(
        inputs=(table.dataset_id,), outputs=(result.dataset_id,), plan=plan, **fields
    )
    assert stated.circuit(Builder(records)).constraints == circuit.constraints
    return circuit, stated

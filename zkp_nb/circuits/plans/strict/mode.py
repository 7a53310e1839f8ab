"""What a strict circuit knows of its plan, and when it lets approximations count as tied."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from fractions import Fraction

from zkp_nb.circuits.plans.floats.gadgets import pick_flag
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.circuits.plans.floats.tolerances import TEN, Imprecise
from zkp_nb.circuits.plans.leaks import bit_leak
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.strict import cells, fractions, keys
from zkp_nb.formats.plan.estimate_columns import estimate_columns
from zkp_nb.formats.plan.expressions import Expr
from zkp_nb.formats.plan.operators import Plan
from zkp_nb.formats.plan.precision import Precision, Precisions
from zkp_nb.formats.records import DatasetRecord


class StrictMode:
    """The lowering reaches the gadgets of this package through it, so that it need not import them.

    Args:
        plan, conditions: resolved.

    Attributes:
        outputs: the class of each output column.
        estimates: the numbers of those that need significant digits however small they are.
    """

    apply_exactly = staticmethod(fractions.apply_exactly)
    are_fractions = staticmethod(fractions.are_fractions)
    long_divide = staticmethod(fractions.long_divide)
    multiply = staticmethod(fractions.multiply)
    exact_key = staticmethod(keys.exact_key)
    value_to_compare = staticmethod(cells.value_to_compare)
    require_cells = staticmethod(cells.require_cells)

    def __init__(
        self, plan: Plan, records: Mapping[str, DatasetRecord], conditions: Sequence[Plan] = ()
    ) -> None:
        schemas = {name: [column.name for column in record.data_columns] for name, record in records.items()}
        floats = {
            name: {column.name for column in record.data_columns if column.type["kind"] == "float64"}
            for name, record in records.items()
        }
        self._precisions = Precisions(schemas, floats)
        self.outputs = [*self._precisions.columns(plan).values()]
        self.estimates = estimate_columns(plan, schemas)
        for condition in conditions:
            self._precisions.columns(condition)
        self._current = self._precisions.of_operators

    @property
    def compared(self) -> Precision:
        """The class whose tie margin applies to keys and orders."""
        return self._precisions.of_operators

    @property
    def widest_margin(self) -> int | None:
        """The exponent of the widest tie margin that any of its decisions can have."""
        return max([self.compared, *self._precisions.of_calls.values()]).tie_margin

    def compare_as(self, precision: Precision) -> None:
        """Narrows the tie margin of keys and orders to that of a class."""
        self._current = min(self._current, precision)

    @contextmanager
    def call_scope(self, call: Expr) -> Iterator[None]:
        """Inside it, decisions have the tie margin of this call."""
        outer, self._current = self._current, self._precisions.of_calls.get(call, self._current)
        try:
            yield
        finally:
            self._current = outer

    def allows_ties(self, rows: Rows, distance: Fraction, has_ties: Callable[[], object]) -> bool:
        """Whether numbers that their approximations cannot tell apart count as tied. Otherwise there must be none.

        Args:
            distance: how far apart such numbers can truly be.
        """
        margin = self._current.tie_margin
        if margin is None or distance > TEN**margin:
            if rows.circuit.proving and has_ties():
                raise Imprecise
            return False
        reveals = bit_leak(
            "some calculated float is tied in a decision", "no calculated float is tied in a decision"
        )
        if not pick_flag(rows, has_ties, reveals, default=True):
            return False
        leeway = leeway_of(rows.circuit)
        leeway.tie_margin = max(margin, leeway.tie_margin or margin)
        return True

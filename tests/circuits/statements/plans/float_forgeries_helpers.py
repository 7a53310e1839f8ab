"""What test_float_forgeries.py shares with other tests."""

from __future__ import annotations

from fractions import Fraction

import numpy as np
import pandas as pd

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.floats_helpers import INF, X, Y, f
from tests.circuits.statements.plans.forger import Forger
from zkp_nb.circuits.plans import integers
from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.floats import reals
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.circuits.plans.lowering import Lowering
from zkp_nb.circuits.plans.relation import Relation
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.values import of_column
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells.encoding import FIELD_MODULUS, to_signed
from zkp_nb.proving.bound_table import records_of
from zkp_nb.proving.statements.plans.statement import evaluated

HALF = (FIELD_MODULUS + 1) // 2


class Liar(Forger):
    """Changes one cell of the witness column with that number, and computes the later columns from it."""

    def __init__(self, tables, choices, width=64, lie=None, honest=None):
        version = honest.version if honest else 1
        Circuit.__init__(self, width, choices, {each.dataset_id: each.table for each in tables}, version)
        self.proving, self._lie, self._honest, self.wires = False, lie, honest, []

    def choose(self, options, pick, reveals, subject=None, suitable=None):
        return Circuit.choose(self, options, pick, reveals)

    def allocate(self, rows, type_, cells):
        wire = Circuit.allocate(self, rows, type_, cells)
        try:
            numbers = cells().tolist()
        except (
            IndexError,
            OverflowError,
            ValueError,
            StatementError,
        ):  # After a lie there may be no such row, or no such float.
            numbers = self._honest.cells(wire).tolist()
        if self._lie and self._lie[0] == len(self.wires):
            numbers[self._lie[1]] = self._lie[2](numbers[self._lie[1]])
        self.wires.append(wire)
        self._cells[wire] = integers.downcast(
            np.array([to_signed(int(it) % FIELD_MODULUS) for it in numbers], object)
        )
        return wire

    def is_caught(self):
        # The public tables are the largest constraints, and the least likely to fail.
        return not all(map(self._holds, sorted(self.constraints, key=lambda each: hasattr(each, "left"))))


def value_of(circuit, table, expr):
    space = circuit.space(table.table.n_rows)
    rows = Rows(space)
    value = Relation(rows, {each.name: of_column(each, space) for each in table.source.columns}).value(expr)
    value = reals.to_fixed(rows, value)
    circuit.finish({space.rows})
    return rows, value


def is_within_bound(rows, value, truths):
    cells = zip(
        *(rows.values(each).tolist() for each in (value.number, value.null, value.infinite)), strict=True
    )
    for (number, null, infinite), truth in zip(cells, truths, strict=True):
        if truth is None or truth in (INF, -INF):
            if (null, infinite) != ((1, 0) if truth is None else (0, np.sign(truth))):
                return False
        elif null or infinite or abs(number * value.unit - Fraction(truth)) > reals.error_of(value):
            return False
    return True


THIRD = 1 / 3
GADGETS = {
    "decode": (f("neg", X), [THIRD, -7 / 3, 0.0], lambda x, y: -x),
    "flush": (f("neg", X), [1e300 / 3, 1e-300, -1e299], lambda x, y: -x),
    "subnormal": (f("neg", X), [5e-324, -1e-310, 3e-308], lambda x, y: -x),
    "infinite": (f("abs", X), [INF, -INF, 1.7e308], lambda x, y: abs(x)),
    "divide": (f("/", Y, X), [THIRD, -7 / 3, 0.0], lambda x, y: y / x if x else None),
    "divide-approximation": (f("/", Y, f("/", X, Y)), [THIRD, -7 / 3, 5.5], lambda x, y: y * y / x),
    "sqrt": (f("sqrt", X), [THIRD, -7 / 3, 0.0], lambda x, y: x.sqrt() if x >= 0 else None),
    "ln": (f("ln", X), [THIRD, 1.0, 1e300], lambda x, y: x.ln()),
    "ln-unusual": (f("ln", X), [5e-324, -THIRD, 0.0], lambda x, y: x.ln() if x >= 0 else None),
    "ln-product": (f("ln", f("*", X, 3)), [THIRD, -7 / 3, 9.5], lambda x, y: (3 * x).ln() if x > 0 else None),
    "exp": (f("exp", X), [THIRD, -700.5, 3.25], lambda x, y: x.exp()),
    "sigmoid": (f("sigmoid", X), [THIRD, -70.5, 0.0], lambda x, y: 1 / (1 + (-x).exp())),
    "round_even": (f("round_even", X, 0), [THIRD, 2.5, -3.5], lambda x, y: round(x)),
    "round": (f("round", X, 0), [THIRD, 2.5, -0.5], lambda x, y: x.to_integral_value("ROUND_HALF_UP")),
    "floor": (f("floor", f("sqrt", X)), [THIRD, 2.5, 17.0], lambda x, y: int(x.sqrt())),
    "compare": (f(">", f("*", X, 2), Y), [THIRD, 0.75, 9.0], lambda x, y: int(2 * x > y)),
    "compare-approximation": (f("<", f("/", X, Y), 1), [THIRD, 0.75, 9.0], lambda x, y: int(x < y)),
    "greatest": (f("greatest", f("*", X, 2), Y), [THIRD, 0.75, INF], lambda x, y: max(2 * x, y)),
}
LIES = [lambda x: x + 1, lambda x: x - 1, lambda x: x + HALF, lambda x: 2 * x, lambda x: x + 2**20]


def forged(plan, frame, true, claimed, change=lambda choices: choices, version=1):
    """The circuit of a claimed result, with the public choices of the true one."""
    table, output = committed(pd.DataFrame(frame), "t"), committed(pd.DataFrame(claimed), "result")
    honest, _ = evaluated(plan, {"t": table}, committed(pd.DataFrame(true), "result"), version)
    liar = Liar([table, output], change(honest.choices), honest.width, honest=honest)
    leeway_of(liar).floating = leeway_of(honest).floating
    source = Builder(records_of(table, output)).table(table.dataset_id)
    Lowering(liar, plan, {"t": source}, output.source).run()
    return liar

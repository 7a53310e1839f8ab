"""What test_shortcuts.py shares with other tests."""

import sys
from dataclasses import replace

import numpy as np
import pandas as pd
import pytest

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.checking import holds
from tests.circuits.statements.plans.float_forgeries_helpers import Liar
from tests.circuits.statements.plans.floats_helpers import NAN, X, Y, f, project
from zkp_nb.circuits.plans import shortcuts
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.circuits.plans.lowering import Lowering
from zkp_nb.circuits.plans.shortcuts import SHORTCUTS_FORMAT, shortcuts_of
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.statement import parse
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column
from zkp_nb.proving.bound_table import records_of
from zkp_nb.proving.statements.plans.statement import evaluated, state_plan
from zkp_nb.table import ColumnType

MEAN, VARIANCE, TOP = Column(name="mean"), Column(name="variance"), Column(name="top")
PLACE = Column(name="place")
AMOUNTS = np.array([1234.57, 0.0, -7.03, NAN, 99999.99, 0.01])
FLOATS = np.array([1 / 3, NAN, -22 / 7, 0.0, 5 / 3, NAN])


@pytest.fixture(autouse=True)
def every_table_is_large(monkeypatch):
    monkeypatch.setattr(shortcuts, "MIN_ROWS", 2)


def in_order(expr, *, of=X, where=None):
    """One column in the order of the rows. It may read the mean, the variance and the maximum of another."""
    rows = op.Scan(table="t", position=PLACE.name)
    rows = op.Filter(input=rows, predicate=where) if where else rows
    functions = {MEAN: "avg", VARIANCE: "var_samp", TOP: "max"}
    measures = tuple(
        op.Measure(name=name.name, function=function, arg=of) for name, function in functions.items()
    )
    return project(
        op.Sort(input=op.Window(input=rows, measures=measures), keys=(op.SortKey(expr=PLACE),)), r=expr
    )


TIMES_12, RATIO = in_order(f("*", X, 12)), in_order(f("/", X, Y))
STANDARDISED = in_order(f("/", f("-", X, MEAN), f("sqrt", VARIANCE)))
FILLED = in_order(f("coalesce", X, MEAN))


def standardised(x):
    return (x - np.nanmean(x)) / np.nanstd(x, ddof=1)


def filled(x):
    return np.where(np.isnan(x), np.nanmean(x), x)


def source(columns, newest_format=SHORTCUTS_FORMAT, **declared):
    return replace(committed(pd.DataFrame(columns), "t", **declared), newest_format=newest_format)


def result(values):
    return committed(pd.DataFrame({"r": values}), "result", types={"r": ColumnType("float64")})


def stated(plan, table, output):
    made = []

    def commit(witness, name):
        made.append(committed(witness, name))
        return made[-1]

    return state_plan(plan, {"t": table}, replace(output, commit=commit)), records_of(table, output, *made)


def honest(plan, columns, values):
    """The prover's circuit. Its witness holds, and a verifier without numpy derives the same constraints."""
    table, output = source(columns), result(values)
    circuit, _ = evaluated(plan, {"t": table}, output)
    assert [constraint for constraint in circuit.constraints if not holds(circuit, constraint)] == []
    statement, records = stated(plan, table, output)
    with pytest.MonkeyPatch.context() as patch:
        for name, module in [*sys.modules.items()]:
            if name.startswith("zkp_nb.circuits.plans.") and hasattr(module, "np"):
                patch.setattr(module, "np", None)
        assert parse(statement.document()).circuit(Builder(records)).constraints == circuit.constraints
    return circuit


def liar(plan, columns, values, like, lie=None, change=list):
    """The circuit of any claim, with the public choices of an honest one."""
    table = columns if hasattr(columns, "record") else source(columns)
    output = values if hasattr(values, "record") else result(values)
    circuit = Liar([table, output], change(like.choices), like.width, lie, like)
    shortcuts_of(circuit).listed = shortcuts_of(like).taken
    leeway_of(circuit).floating = leeway_of(like).floating
    circuit.inputs, circuit.output = {"t": table}, output
    circuit.ordered_by = Lowering(circuit, plan, {"t": table.source}, output.source).run()
    return circuit


RELATIVE, MIXED = "1e-9 relative", "1e-9 relative plus 1e-12 absolute"
DIVISORS = np.array([3, 7, 1, 9, 11, 90])
BILLIONS = np.array([87_654_321_987.65, 0.0, -3_000_000_000.01, NAN, 12.34, 5e9])
KEPT = AMOUNTS[AMOUNTS > 0]
CASES = {
    "product": (TIMES_12, {"x": AMOUNTS}, AMOUNTS * 12, RELATIVE),
    "billions": (TIMES_12, {"x": BILLIONS}, BILLIONS * 12, RELATIVE),
    "ratio": (RATIO, {"x": AMOUNTS, "y": DIVISORS}, AMOUNTS / DIVISORS, RELATIVE),
    "negative divisor": (RATIO, {"x": AMOUNTS, "y": DIVISORS - 8}, AMOUNTS / (DIVISORS - 8), RELATIVE),
    "large divisor": (RATIO, {"x": AMOUNTS, "y": DIVISORS * 10**9 + 1}, AMOUNTS / (DIVISORS * 10**9 + 1), RELATIVE),
    "null divisor": (RATIO, {"x": DIVISORS, "y": np.abs(AMOUNTS) + 1}, DIVISORS / (np.abs(AMOUNTS) + 1), RELATIVE),
    "floats": (in_order(f("*", X, X)), {"x": FLOATS}, FLOATS * FLOATS, RELATIVE),
    "standardised": (STANDARDISED, {"x": AMOUNTS}, standardised(AMOUNTS), MIXED),
    "standardised billions": (STANDARDISED, {"x": BILLIONS}, standardised(BILLIONS), MIXED),
    "standardised floats": (STANDARDISED, {"x": FLOATS}, standardised(FLOATS), MIXED),
    "share of the greatest": (in_order(f("/", X, TOP)), {"x": AMOUNTS}, AMOUNTS / 99999.99, RELATIVE),
    "filled floats": (FILLED, {"x": FLOATS}, filled(FLOATS), RELATIVE),
    "filled amounts": (FILLED, {"x": AMOUNTS}, filled(AMOUNTS), RELATIVE),
    "filtered": (in_order(f("/", X, MEAN), where=f(">", X, 0)), {"x": AMOUNTS}, KEPT / KEPT.mean(), RELATIVE),
    "any order": (project(r=f("*", X, 12)), {"x": AMOUNTS}, AMOUNTS[::-1] * 12, RELATIVE),
}  # fmt: skip

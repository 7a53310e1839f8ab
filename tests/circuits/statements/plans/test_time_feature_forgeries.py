"""A prover that lies about a sine, an exponential mean or the rows of a window of a duration."""

import math
from fractions import Fraction
from itertools import product

import numpy as np
import pandas as pd
import pytest

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.building import (
    K,
    M,
    P,
    T,
    X,
    by,
    measure,
    number,
    ordered,
    select,
    window,
)
from tests.circuits.statements.plans.float_forgeries_helpers import LIES, Liar, is_within_bound
from tests.circuits.statements.plans.forger import Forger
from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.constraints import Nonnegative, Zero
from zkp_nb.circuits.plans.floats import reals, trigonometry
from zkp_nb.circuits.plans.lowering import Lowering
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.errors import StatementError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Unsupported, call
from zkp_nb.formats.plan.ties import tie_sensitive_operators
from zkp_nb.formats.plan.time_windows import Decay, Span
from zkp_nb.proving.bound_table import records_of
from zkp_nb.proving.statements.plans.distinct import empty_output
from zkp_nb.proving.statements.plans.statement import evaluated
from zkp_nb.table import from_frame

AT = Column(name="at")
HOURS = [0, 1, 1, 3, 4, 7]
FRAME = pd.DataFrame(
    {
        "k": [1, 1, 2, 1, 1, 1],
        "x": pd.array([30, 5, -8, None, 10, 21]),
        "at": pd.Timestamp("2026-01-01") + pd.to_timedelta(HOURS, "h"),
    }
)
LAST_HOURS = Span(AT, "10800", with_start=False, with_end=True)
HOURS_BEFORE = Span(AT, "10800", with_start=True, with_end=False)


def moving(function, qualifier, **options):
    options = {"order": by(P), "frame": qualifier.frame} | options
    return select(ordered(window(T, [K], measure(function, qualifier.to_call(X), **options)), P), M)


def lowered(circuit, table, plan):
    """The rows of a plan, and its column `m` as a real."""
    source = Builder(records_of(table)).table(table.dataset_id)
    relation = Lowering(circuit, plan, {"t": source}, empty_output().source).relation_for([M])
    value = reals.to_fixed(relation.rows, relation.value(M))
    circuit.finish({table.table.n_rows})
    return relation.rows, value


def exact_means(weights_of):
    """For each row, the weighted mean of the values of its group up to it, in fractions."""
    means = []
    for row in range(len(FRAME)):
        values = FRAME.x[: row + 1][FRAME.k == FRAME.k[row]].tolist()
        pairs = [pair for pair in zip(weights_of(values), values, strict=True) if pair[1] is not pd.NA]
        means.append(sum(weight * value for weight, value in pairs) / sum(weight for weight, _ in pairs))
    return means


def halving(values):
    return [Fraction(1, 2**age) for age in reversed(range(len(values)))]


def recursive(values):
    """The weights of `adjust=False`: after each value, those up to it add up to 1."""
    weights = []
    for value in values:
        weights = [*(weight / 2 for weight in weights), Fraction(value is not pd.NA, 2)]
        weights = weights if value is pd.NA else [weight / sum(weights) for weight in weights]
    return weights


def taylor(angle, first_power):
    terms = (Fraction(angle) ** power / math.factorial(power) for power in range(first_power, 200, 2))
    return sum(term * (-1) ** place for place, term in enumerate(terms))


def on_circle(first_power):
    return [None if angle is pd.NA else taylor(angle, first_power) for angle in FRAME.x.tolist()]


GADGETS = {
    "sin": (select(T, m=call("sin", X)), on_circle(1)),
    "cos": (select(T, m=call("cos", X)), on_circle(0)),
    "adjusted mean": (moving("avg", Decay("0.5", adjusts=True)), exact_means(halving)),
    "recursive mean": (moving("avg", Decay("0.5", adjusts=False)), exact_means(recursive)),
    "sum": (moving("sum", LAST_HOURS), [30, 35, -8, 5, 10, 21]),
    "count": (moving("count", HOURS_BEFORE), [0, 1, 0, 2, 1, 1]),
    "max": (moving("max", LAST_HOURS), [30, 30, -8, 5, 10, 21]),
    "min": (moving("min", HOURS_BEFORE), [None, 30, None, 5, 5, 10]),
    "median": (moving("quantile", LAST_HOURS, fraction="0.5"), [30, Fraction(35, 2), -8, 5, 10, 21]),
}


@pytest.mark.slow("circuits", cases=["cos", "recursive mean", "count", "max", "min", "median"])
@pytest.mark.parametrize("name", GADGETS)
def test_no_lie_in_a_witness_column_moves_a_value_beyond_its_error_bound(name):
    (plan, truths), table = GADGETS[name], committed(FRAME, "t")
    honest = Circuit(64, tables={table.dataset_id: table.table}, version=4)
    assert is_within_bound(*lowered(honest, table, plan), truths)
    plain = Liar([table], honest.choices, honest=honest)
    lowered(plain, table, plan)
    assert not plain.is_caught()
    columns = [at for at, wire in enumerate(plain.wires) if wire.rows == len(FRAME)]
    harmful = 0
    for count, (column, row) in enumerate(product(columns, (1, 4))):
        for lie in (LIES[count % 2], LIES[2 + count % 3]):
            liar = Liar([table], honest.choices, lie=(column, row, lie), honest=honest)
            if not is_within_bound(*lowered(liar, table, plan), truths):
                harmful += 1
                assert liar.is_caught(), (column, row)
    assert harmful


def sums(*cells):
    return from_frame(pd.DataFrame({"m": pd.array(cells)}))


@pytest.mark.parametrize(
    ("claimed", "places", "kinds"),
    [
        pytest.param(sums(30, 35, -8, 5, 15, 21), {4: 2}, [Nonnegative], id="a row that is too old"),
        pytest.param(sums(30, 5, -8, 5, 10, 21), {1: 2}, [Nonnegative], id="a row is left out"),
        pytest.param(sums(30, 35, 28, 5, 10, 21), {2: 5}, [Zero, Nonnegative], id="a row of another group"),
    ],
)
def test_a_window_that_begins_at_another_row_is_caught(claimed, places, kinds):
    plan, inputs = moving("sum", LAST_HOURS), {"t": from_frame(FRAME)}
    true = sums(30, 35, -8, 5, 10, 21)
    choices = evaluated(plan, {"t": committed(FRAME, "t")}, committed(true, "result"), 4)[0].choices
    assert Forger(plan, inputs, true, choices=choices, version=4).violated() == []
    forger = Forger(plan, inputs, claimed, {"_first_place_within 0": places}, choices, version=4)
    assert forger.violated(with_output=False) == kinds


@pytest.mark.parametrize(
    "times", [FRAME["at"].to_numpy()[::-1], FRAME["at"].mask(FRAME.k == 2)], ids=["descending", "null"]
)
def test_times_that_descend_or_are_missing_have_no_proof(times):
    table = committed(FRAME.assign(at=times), "t")
    with pytest.raises(StatementError):
        lowered(
            Circuit(64, tables={table.dataset_id: table.table}, version=4), table, moving("sum", LAST_HOURS)
        )


@pytest.mark.parametrize(
    "plan",
    [
        moving("sum", LAST_HOURS, frame=(None, 1)),
        moving("sum", LAST_HOURS, frame=(None, None)),
        moving("sum", HOURS_BEFORE, frame=(None, 0)),
        moving("sum", LAST_HOURS._replace(seconds="0")),
        moving("sum", LAST_HOURS._replace(seconds="-5")),
        moving("sum", LAST_HOURS._replace(time=K)),
        moving("sum", Decay("0.5", adjusts=True)),
        moving("avg", Decay("0.5", adjusts=True), distinct=True),
        moving("avg", Decay("1", adjusts=True)),
        select(T, m=LAST_HOURS.to_call(X)),
        select(window(T, [], measure("avg", call("decayed", X, number("0.5"), X), frame=(None, 0))), M),
        select(op.Aggregate(input=T, measures=(measure("sum", LAST_HOURS.to_call(X)),)), M),
    ],
)
def test_a_qualifier_that_would_mean_something_else_is_refused(plan):
    table = committed(FRAME, "t")
    with pytest.raises(Unsupported):
        lowered(Circuit(64, tables={table.dataset_id: table.table}, version=4), table, plan)


def test_an_exponential_mean_at_the_last_of_some_tied_rows_still_depends_on_their_order():
    def at_last_tie(arg):
        running = window(T, [], measure("avg", arg, name="running", order=by(K), frame=(None, 0)))
        plan = select(window(running, [K], measure("last", Column(name="running"), order=by(K))), M)
        return tie_sensitive_operators(plan, {"t": tuple(FRAME.columns)})

    assert at_last_tie(Decay("0.5", adjusts=True).to_call(X))


@pytest.mark.slow("circuits")
def test_sines_are_as_precise_as_stated_in_every_piece():
    pieces = np.arange(trigonometry._PIECES)
    angles = np.concatenate([(pieces + edge) * math.tau / len(pieces) for edge in (1e-9, 1 - 1e-9)])
    table = committed(pd.DataFrame({"x": angles}), "t")
    circuit = Circuit(64, tables={table.dataset_id: table.table}, version=4)
    rows, value = lowered(circuit, table, select(T, m=call("sin", X)))
    sines = np.array([float(cell * value.unit) for cell in rows.values(value.number).tolist()])
    assert np.abs(sines - np.sin(angles)).max() <= reals.error_of(value) < 1e-13

"""The gadgets for large tables, on small ones: against numpy, and against a prover that lies."""

from __future__ import annotations

from dataclasses import replace
from decimal import Decimal, localcontext
from itertools import product

import numpy as np
import pandas as pd
import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.compact_floats_helpers import with_cells
from tests.circuits.statements.plans.float_forgeries_helpers import LIES, Liar, is_within_bound, value_of
from tests.circuits.statements.plans.floats_helpers import INF, NAN, X, Y, check, f, project
from zkp_nb.circuits.plans import column_types, integers
from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.fixed_point import rowwise_plan
from zkp_nb.circuits.plans.floats import compact
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.circuits.plans.lowering import Lowering
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.type_safety import unproven_types
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.cells.encoding import float_codes
from zkp_nb.formats.plan import operators as op
from zkp_nb.proving.bound_table import records_of, uncommitted
from zkp_nb.proving.statements.plans.fixed_point import as_decimals
from zkp_nb.proving.statements.plans.statement import evaluated, state_plan
from zkp_nb.table import Table, from_frame

pytestmark = pytest.mark.filterwarnings("ignore::RuntimeWarning")

VALUES = np.array([1 / 3, 7 / 3, 22 / 7])
LN, COPY = project(r=f("ln", X)), rowwise_plan({"x": X}, ["x"])


@pytest.fixture(autouse=True)
def every_table_is_large(monkeypatch):
    monkeypatch.setattr(compact, "LARGE", 1)


@pytest.mark.parametrize(
    "x",
    [
        [*VALUES, 1.0, np.nextafter(2, 0), NAN],
        [2.0**-512, np.nextafter(2.0**512, 0)],
        [*VALUES, 0.0, -1.5, INF, 5e-324, 1e300],  # Each gadget finds that it does not fit.
        [*VALUES, 1 + 2**-52],
    ],
)
def test_logarithms(x):
    assert check(LN, {"x": x}, {"r": np.log(x)}).is_compact


def test_what_needs_more_digits_or_another_order_takes_the_other_gadgets():
    x = 1000 + VALUES / 1000
    assert not check(project(r=f("-", f("ln", X), 6.9077)), {"x": x}, {"r": np.log(x) - 6.9077}).is_compact
    assert not check(LN, {"x": VALUES}, {"r": np.log(VALUES)[::-1]}).is_compact
    with pytest.raises(StatementFalse):
        check(LN, {"x": VALUES}, {"r": np.log(VALUES) + 1.001e-9})


def test_the_quadratics_are_as_precise_as_stated():
    """Against numpy, whose error is negligible here, at both ends of the bits that each term leaves out."""
    steps = np.arange(1024 * 64, dtype=np.uint64) << 36
    ends = [steps + offset for offset in (0, 2**16 - 1, 2**36 - 2**16, 2**36 - 1)]
    x = (np.concatenate(ends) + np.uint64(1023 << 52)).view(np.float64)
    table = committed(pd.DataFrame({"x": x}))
    rows, value = value_of(allowed(Circuit(64, tables={table.dataset_id: table.table})), table, f("log2", X))
    worst = np.abs(rows.values(value.number).astype(np.float64) * float(value.unit) - np.log2(x)).max()
    assert compact.LOG_ERROR / 2 < worst < compact.LOG_ERROR * 0.9


def allowed(circuit):
    leeway_of(circuit).allows_compact = True
    return circuit


def lies_of(circuit, rows):
    columns = [at for at, wire in enumerate(circuit.wires) if wire.rows == rows]
    for count, (column, row) in enumerate(product(columns, range(rows))):
        yield from ((column, row, lie) for lie in (LIES[count % 2], LIES[2 + count % 3]))


def test_no_lie_moves_a_logarithm_beyond_its_error_bound():
    x = [1 / 3, NAN, 1e150]
    table = committed(pd.DataFrame({"x": x}))
    with localcontext(prec=40):
        truths = [None if np.isnan(each) else Decimal(each).ln() for each in x]
    honest = allowed(Circuit(64, tables={table.dataset_id: table.table}))
    assert is_within_bound(*value_of(honest, table, f("ln", X)), truths)
    plain = allowed(Liar([table], honest.choices, honest=honest))
    value_of(plain, table, f("ln", X))
    assert (honest.choices, plain.is_caught()) == ([1], False)
    for lie in lies_of(plain, 3):
        liar = allowed(Liar([table], honest.choices, lie=lie, honest=honest))
        assert is_within_bound(*value_of(liar, table, f("ln", X)), truths) or liar.is_caught(), lie[:2]


def bound(table, name):
    return uncommitted(table, name, committed(pd.DataFrame({"x": [0]})))


def forged(plan, given, true, claimed=None, *, change=list, lie=None, instead=None, version=1):
    """The circuit of a claimed result, or of another input, with the public choices of the true ones."""
    honest, _ = evaluated(plan, {"t": bound(given, "t")}, bound(true, "result"), version)
    table, output = bound(instead or given, "t"), bound(claimed or true, "result")
    liar = allowed(Liar([table, output], change(honest.choices), lie=lie, honest=honest))
    Lowering(
        liar, plan, {"t": Builder(records_of(table, output)).table(table.dataset_id)}, output.source
    ).run()
    return liar


def floats(name, values):
    return from_frame(pd.DataFrame({name: values}))


def decimals(table):
    return Table(table.n_rows, (as_decimals(table.columns[0]),))


@pytest.mark.parametrize("sign", [1, -1])
def test_a_logarithm_just_outside_its_tolerance_has_no_proof(sign):
    x, true = floats("x", VALUES), floats("r", np.log(VALUES))
    inside = forged(LN, x, true, floats("r", np.log(VALUES) + sign * 0.9e-9))
    assert (leeway_of(inside).tolerances, inside.violated()) == ({"r": -9}, [])
    for row in range(3):
        assert forged(
            LN, x, true, floats("r", np.log(VALUES) + sign * 1.001e-9 * (np.arange(3) == row))
        ).violated()


@pytest.mark.parametrize(("looser", "holds"), [(4, True), (5, False), (300, False)])
def test_a_tolerance_is_at_most_a_hundred_thousandth_of_the_column(looser, holds):
    def change(choices):
        return [*choices[:-3], choices[-3] + looser, *choices[-2:]]

    try:
        liar = forged(LN, floats("x", VALUES), floats("r", np.log(VALUES)), change=change)
    except StatementError:
        assert looser == 300
    else:
        assert (leeway_of(liar).tolerances, liar.is_caught()) == ({"r": looser - 9}, not holds)


def test_no_lie_moves_a_decimal_beyond_its_last_digit():
    x = floats("x", [-7 / 3, 0.0, 1e-9 / 3, NAN])
    true = decimals(x)
    honest = forged(COPY, x, true)
    assert (leeway_of(honest).is_compact, honest.violated()) == (True, [])
    for row, step in product(range(3), (2, -2)):
        claimed = with_cells(true, true.columns[0].data[0] + step * (np.arange(4) == row))
        assert forged(COPY, x, true, claimed).is_caught()
        for lie in (each for each in lies_of(honest, 4) if each[1] == row):
            assert forged(COPY, x, true, claimed, lie=lie).is_caught()


CODES = {
    "-0.0": 2**63 - 1,
    "NaN": 2**64 - 1,
    "negative NaN": 0,
    "infinity": int(float_codes(np.array([INF]))[0]),
}


@pytest.mark.parametrize("code", CODES.values(), ids=CODES)
@pytest.mark.parametrize("plan", [COPY, LN, project(r=f("*", X, 3))], ids=["copy", "ln", "decode"])
def test_a_gadget_that_spares_the_type_proof_refuses_other_codes(plan, code):
    values = np.array([*VALUES, 1.0 if plan is LN else 0.0])
    x = floats("x", values)
    true = decimals(x) if plan is COPY else floats("r", np.log(values) if plan is LN else values * 3)
    assert forged(plan, x, true).proven_types
    cells = np.append(x.columns[0].data[0][:3], np.uint64(code))
    assert forged(plan, x, true, instead=with_cells(x, cells)).is_caught()


def test_a_value_behind_a_null_is_refused():
    x = floats("x", [*VALUES, NAN])
    cells = x.columns[0].data[0] + np.array([0, 0, 0, 1], np.uint64)
    assert forged(COPY, x, decimals(x), instead=with_cells(x, cells)).is_caught()


def stated(plan, frame, result):
    table, made = committed(pd.DataFrame(frame), "t"), []

    def commit(witness, name):
        made.append(uncommitted(witness, name, table))
        return made[-1]

    output = replace(committed(pd.DataFrame(result), "result"), commit=commit)
    return state_plan(plan, {"t": table}, output), records_of(table, output, *made)


def test_only_a_column_whose_every_row_is_read_is_spared_its_type_proof(monkeypatch):
    monkeypatch.setattr(column_types, "MAX_SMALL_ROWS", 0)  # A small table proves all types in its plan.
    x = np.array([*VALUES, NAN])
    assert not unproven_types(*stated(LN, {"x": x}, {"r": np.log(x)}))
    kept = project(r=f("ln", f("case", f(">", Y, 0), X, 1.5)))
    assert "x" in {
        each.column for each in unproven_types(*stated(kept, {"x": x, "y": [1] * 4}, {"r": np.log(x)}))
    }
    filtered = project(op.Filter(input=LN.input, predicate=f(">", Y, 0)), r=f("ln", X))
    statement, records = stated(filtered, {"x": x, "y": [1, 1, 0, 1]}, {"r": np.log(x[[0, 1, 3]])})
    assert statement.floats.compact
    assert {each.column for each in unproven_types(statement, records)} == {"x"}


def test_the_statement_says_that_it_is_compact():
    statement, records = stated(LN, {"x": VALUES}, {"r": np.log(VALUES)})
    plain = statement.model_copy(update={"floats": statement.floats.model_copy(update={"compact": False})})
    assert "compact" not in plain.document()["parameters"]["floats"]
    with pytest.raises(StatementError):
        plain.circuit(Builder(records))


WORDS = st.integers(-(2**63), 2**63 - 1) | st.integers(-(2**50), 2**50) | st.integers(-9, 9)


@given(WORDS, WORDS, st.integers(0, 2**64 - 1), WORDS | st.integers(-(2**64), 2**64))
def test_products_that_cancel_are_summed_exactly(a, b, code, rest):
    products = [
        (1, [np.array([a]), np.array([b])]),
        (3, [np.array([code], np.uint64)]),
        (rest - a * b - 3 * code, []),
    ]
    assert integers.sum_of_products(products, 1).tolist() == [rest]
    assert integers.wrapping_sum(products, 1).tolist() == [rest % 2**64]

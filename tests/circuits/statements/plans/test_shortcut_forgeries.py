"""Forged witnesses of the shortcuts. Most break only the constraint that is meant for them."""

from functools import partial
from itertools import product

import numpy as np
import pytest

from tests.circuits.statements import model
from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.compact_floats_helpers import with_cells
from tests.circuits.statements.plans.float_forgeries_helpers import LIES
from tests.circuits.statements.plans.floats_helpers import NAN, X, Y, f
from tests.circuits.statements.plans.forgeries_helpers import proven
from tests.circuits.statements.plans.shortcut_forgeries_helpers import prove_regardless
from tests.circuits.statements.plans.shortcuts_helpers import (
    AMOUNTS,
    CASES,
    FILLED,
    FLOATS,
    MEAN,
    RATIO,
    STANDARDISED,
    every_table_is_large,  # noqa: F401
    filled,
    honest,
    in_order,
    liar,
    result,
    source,
    standardised,
    stated,
)
from zkp_nb import _core
from zkp_nb.circuits.plans.constraints import Balance, Nonnegative, Zero
from zkp_nb.circuits.plans.floats import scaled
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.errors import ProofRejected, StatementError, StatementFalse
from zkp_nb.formats.cells.encoding import float_codes, ints_to_field_bytes
from zkp_nb.proving.statements.witness_tables import witness_tables_of
from zkp_nb.table import ColumnType
from zkp_nb.verification.verifiers import verify_all

pytestmark = pytest.mark.filterwarnings("ignore::RuntimeWarning")

NUMBERS = {"x": [15, 9, 0, -1, 7]}
THIRD = in_order(f("/", X, 3))
THIRDS = np.array(NUMBERS["x"]) / 3
LOW = 2**48 - 1


def with_first(value):
    return np.append(value, THIRDS[1:])


def column_with(circuit, cells):
    """The number of the first witness column that begins with these cells."""
    return next(
        at for at, wire in enumerate(circuit.wires) if circuit.cells(wire)[: len(cells)].tolist() == cells
    )


def third(values, lie=None):
    return THIRD, liar(THIRD, NUMBERS, values, honest(THIRD, NUMBERS, THIRDS), lie)


def in_another_segment(claimed, segment_of, monkeypatch):
    """The first row looks up the segment of the row with that number."""
    circuit, look_up_row = honest(THIRD, NUMBERS, THIRDS), scaled.look_up_row

    def look_up_wrongly(rows, table, columns, places):
        return look_up_row(rows, table, columns, lambda: np.append(places()[segment_of], places()[1:]))

    with monkeypatch.context() as patch:
        patch.setattr(scaled, "look_up_row", look_up_wrongly)
        return THIRD, liar(THIRD, NUMBERS, with_first(claimed), circuit)


def with_significand(claimed, significand):
    """The first row copies its segment, but with a significand that makes the comparison hold."""
    low = int(float_codes(np.array([claimed]))[0]) & LOW
    first = column_with(third(THIRDS)[1], [5 << 50, 3 << 51])
    return third(with_first(claimed), (first, 0, lambda _: significand - low))


def wrong_total(plan, x, values_of, shift):
    """The output follows from a table with a larger first value, whose sum the prover takes for its own."""
    other = x + shift * (np.arange(len(x)) == 0)
    circuit = honest(plan, {"x": other}, values_of(other, other))
    return plan, liar(plan, {"x": x}, values_of(x, other), circuit, with_totals_of(plan, x, other, circuit))


def with_totals_of(plan, x, other, circuit):
    ours, theirs = (liar(plan, {"x": column}, FLOATS, circuit) for column in (x, other))
    differs = lambda wire: wire.rows == 1 and ours.cells(wire)[0] != theirs.cells(wire)[0]  # noqa: E731
    at, wire = next((at, wire) for at, wire in enumerate(ours.wires) if differs(wire))
    return at, 0, lambda _: theirs.cells(wire)[0]


def wrong_copy():
    """One row is filled with another float than the one that is compared with the mean."""
    circuit = honest(FILLED, {"x": FLOATS}, filled(FLOATS))
    claimed = np.append(filled(FLOATS)[:5], 2 / 3)
    mean, wrong = float_codes(claimed[[1, 5]]).tolist()
    copies = column_with(liar(FILLED, {"x": FLOATS}, claimed, circuit), [mean] * 6)
    return FILLED, liar(FILLED, {"x": FLOATS}, claimed, circuit, (copies, 5, lambda _: wrong))


def wrong_fill():
    """All nulls are filled with a float that is just too far from the mean."""
    circuit = honest(FILLED, {"x": FLOATS}, filled(FLOATS))
    claimed = np.where(np.isnan(FLOATS), np.nanmean(FLOATS) * (1 + 1.01e-9), FLOATS)
    return FILLED, liar(FILLED, {"x": FLOATS}, claimed, circuit)


def zero_divisor():
    circuit = honest(RATIO, {"x": [1, 2], "y": [3, 7]}, [1 / 3, 2 / 7])
    return RATIO, liar(RATIO, {"x": [0, 2], "y": [0, 7]}, [0.0, 2 / 7], circuit)


def without_values(plan, values, **columns):
    """A claim about the floats `x` or `y` with the choices for `FLOATS`, although they are all null."""
    types = dict.fromkeys("xy", ColumnType("float64"))
    circuit = honest(plan, {"x": FLOATS, "y": FLOATS}, values)
    return plan, liar(plan, source({"x": FLOATS, "y": FLOATS} | columns, types=types), values, circuit)


def without_rows():
    """The filter leaves no row, so there is no mean, and no row of the output."""
    plan = in_order(f("coalesce", X, MEAN), where=f("!=", Y, 1))
    circuit = honest(plan, {"x": FLOATS, "y": [0] * 6}, filled(FLOATS))
    return plan, liar(plan, {"x": FLOATS, "y": [1] * 6}, filled(FLOATS), circuit)


CENTRED = in_order(f("/", f("-", X, MEAN), 7))
FILLED_FROM_Y = in_order(f("coalesce", X, MEAN), of=Y)
FORGERIES = {
    "just above the tolerance": (lambda _: third(with_first(5 * (1 + 1.001e-9))), Nonnegative),
    "just below the tolerance": (lambda _: third(with_first(5 * (1 - 1.001e-9))), Nonnegative),
    "a number for 0": (lambda _: third(with_first(0.0)), Nonnegative),
    "a subnormal for 0": (lambda _: third(np.where(THIRDS == 0, 5e-324, THIRDS)), Zero),
    # In the segment of 3, the code of 6 has the significand of 5.
    "low bits beyond their segment": (partial(in_another_segment, 6.0, 1), Nonnegative),
    "a wrong sign": (lambda _: with_significand(-5.0, 5 << 50), Balance),
    "a wrong exponent": (lambda _: with_significand(2.5, 5 << 51), Balance),
    "a divisor of 0": (lambda _: zero_divisor(), Nonnegative),
    "a wrong sum": (
        lambda _: wrong_total(CENTRED, AMOUNTS, lambda x, other: (x - np.nanmean(other)) / 7, 1),
        Balance,
    ),
    "a wrong sum of floats": (
        lambda _: wrong_total(FILLED, FLOATS, lambda x, other: np.where(np.isnan(x), np.nanmean(other), x), 1 / 64),
        Balance,
    ),
    "a wrong copy of the total": (lambda _: wrong_copy(), Balance),
    "a fill beyond the tolerance": (lambda _: wrong_fill(), Nonnegative),
    "a mean of nulls": (lambda _: without_values(FILLED_FROM_Y, filled(FLOATS), y=[NAN] * 6), None),
    "nulls that are standardised": (lambda _: without_values(STANDARDISED, standardised(FLOATS), x=[NAN] * 6), None),
    "a mean of no rows": (lambda _: without_rows(), None),
}  # fmt: skip


@pytest.mark.parametrize("name", FORGERIES)
def test_a_forgery_breaks_the_constraint_that_is_meant_for_it(name, monkeypatch):
    forge, broken = FORGERIES[name]
    violated = forge(monkeypatch)[1].violated()
    assert violated
    assert broken is None or set(violated) == {broken}


@pytest.mark.slow("circuits", one_in=4)
@pytest.mark.parametrize("name", FORGERIES)
def test_both_verifiers_reject_a_forgery(name, monkeypatch):
    plan, forger = FORGERIES[name][0](monkeypatch)
    with pytest.raises(StatementFalse):
        proven(plan, forger, monkeypatch)
    monkeypatch.setattr(_core, "prove", partial(prove_regardless, _core.prove))
    proofs = proven(plan, forger, monkeypatch)
    for verifier in "native", "reference":
        with pytest.raises(ProofRejected):
            verify_all(*proofs, verifier=verifier)


@pytest.mark.parametrize("case", ["ratio", "standardised", "filled floats"])
def test_both_verifiers_accept_the_same_prover_without_a_lie(case, monkeypatch):
    plan, columns, values, _ = CASES[case]
    verify_all(
        *proven(plan, liar(plan, columns, values, honest(plan, columns, values)), monkeypatch),
        verifier="both",
    )


@pytest.mark.slow("circuits", cases=["large divisor", "standardised", "standardised floats", "filtered"])
@pytest.mark.parametrize(
    "case", ["ratio", "large divisor", "standardised", "standardised floats", "filled floats", "filtered"]
)
def test_no_lie_in_a_witness_column_proves_a_float_beyond_the_tolerance(case):
    plan, columns, values, _ = CASES[case]
    circuit = honest(plan, columns, values)
    row = 1 if plan is FILLED else 0
    claimed = values * (1 + 1.1e-9 * (np.arange(len(values)) == row))
    wires = liar(plan, columns, claimed, circuit).wires
    for (at, wire), lie in product(enumerate(wires), LIES[:3]):
        assert liar(plan, columns, claimed, circuit, (at, row % wire.rows, lie)).is_caught(), at


@pytest.mark.slow("circuits")
def test_no_limb_or_count_of_a_lookup_can_leave_its_range():
    table, output = source(NUMBERS), result(THIRDS)
    circuit = honest(THIRD, NUMBERS, THIRDS)
    statement, records = stated(THIRD, table, output)
    witnesses = dict(zip(statement.witnesses, witness_tables_of(circuit), strict=True))
    tables = {table.dataset_id: table.table, output.dataset_id: output.table, **witnesses}
    for program, aux in zip(statement.programs(records), statement.witness(records, tables), strict=True):
        assert model.check(program, tables, aux) == []
        for at, column in enumerate(program.aux):
            for step in 2**11, -(2**11):
                cells = model._ints(np.asarray(aux[at]))
                changed = [*aux[:at], [cells[0] + step, *cells[1:]], *aux[at + 1 :]]
                assert model.check(program, tables, changed), column.label


@pytest.mark.slow("circuits")
@pytest.mark.parametrize("case", ["ratio", "filled floats"])
def test_both_verifiers_reject_each_limb_and_count_out_of_range(case, monkeypatch):
    plan, columns, values, _ = CASES[case]
    forger = liar(plan, columns, values, honest(plan, columns, values))
    (claim,) = proven(plan, forger, monkeypatch)[-1]
    monkeypatch.setattr(_core, "prove", partial(prove_regardless, _core.prove))
    witness = PlanStatement.witness
    assert claim.program.aux
    for at in range(len(claim.program.aux)):

        def with_wrong_cell(*arguments, at=at):
            for aux in witness(*arguments):
                first, *others = model._ints(np.asarray(aux[at]))
                yield [*aux[:at], ints_to_field_bytes([first + 2**11, *others]), *aux[at + 1 :]]

        monkeypatch.setattr(PlanStatement, "witness", with_wrong_cell)
        proofs = proven(plan, forger, monkeypatch)
        for verifier in "native", "reference":
            with pytest.raises(ProofRejected):
                verify_all(*proofs, verifier=verifier)


@pytest.mark.parametrize(
    "code", [2**63 - 1, 2**64 - 1, 0, 0xFFF << 52], ids=["-0.0", "NaN", "-NaN", "infinity"]
)
def test_the_comparison_spares_the_type_proof_and_so_refuses_other_codes(code):
    circuit = honest(THIRD, NUMBERS, THIRDS)
    assert (result(THIRDS).dataset_id, 0) in circuit.proven_types
    cells = float_codes(THIRDS)
    cells[2] = code
    output = committed(with_cells(result(THIRDS).table, cells), "result")
    assert liar(THIRD, NUMBERS, output, circuit).is_caught()


@pytest.mark.parametrize(("looser", "is_caught"), [(7, False), (8, True)])
def test_an_absolute_tolerance_is_at_most_a_hundred_thousandth_of_the_column(looser, is_caught):
    plan, columns, values, _ = CASES["standardised"]
    circuit = honest(plan, columns, values)
    forger = liar(
        plan,
        columns,
        values,
        circuit,
        change=lambda choices: [*choices[:-2], choices[-2] + looser, choices[-1]],
    )
    assert (leeway_of(forger).tolerances, forger.is_caught()) == ({"r": looser - 12}, is_caught)


def test_an_error_bound_needs_an_absolute_tolerance():
    plan, columns, values, _ = CASES["standardised"]
    with pytest.raises(StatementError):
        liar(
            plan,
            columns,
            values,
            honest(plan, columns, values),
            change=lambda choices: [*choices[:-3], 0, choices[-1]],
        )

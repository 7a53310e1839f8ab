"""Single numbers of a large table are proven by gates, in the large table's proof."""

import numpy as np
import pytest

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.building import T, X, grouped, measure, number, where
from tests.circuits.statements.plans.forger import Forger, table
from tests.circuits.statements.plans.forgeries_helpers import proven
from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.constraints import Balance, Nonnegative
from zkp_nb.circuits.plans.floats.decoding import _power_of_two_by_bits
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.errors import StatementFalse, ZkpError
from zkp_nb.proving.statements.plans.statement import evaluated
from zkp_nb.verification.verifiers import verify_all

pytestmark = pytest.mark.slow("circuits")

CELLS = np.arange(4100) % 7 - 5
INPUTS, MEAN = {"t": table(x=CELLS)}, CELLS[CELLS < 1].mean()
PLAN = grouped(where(T, "<", X, number(1)), [], measure("avg", X))


def forge(mean=MEAN, lies=()):
    honest, _ = evaluated(PLAN, {"t": committed(INPUTS["t"], "t")}, committed(table(m=[MEAN]), "result"))
    return Forger(PLAN, INPUTS, table(m=[mean]), lies, honest.choices, version=3)


def test_a_float_needs_no_proof_of_its_own(monkeypatch):
    *arguments, claims = proven(PLAN, forge(), monkeypatch)
    verify_all(*arguments, claims, verifier="both")
    assert [claim.program.proof_bytes <= 1400 for claim in claims] == [True]


@pytest.mark.parametrize("mean", [MEAN * (1 + 1e-8), MEAN * (1 - 1e-8), -MEAN, 2 * MEAN, MEAN * 2**40])
def test_another_float(mean):
    assert forge(mean).violated() == [Balance]


def test_every_product_and_inverse_is_constrained():
    honest = forge()
    assert honest.violated() == []
    for name, wire in honest.columns_by_name.items():
        if name.startswith("_wire"):
            assert forge(lies={name: [int(honest.cells(wire)[0]) + 1]}).violated() == [Balance]


def test_a_limb_that_holds_a_whole_number():
    wrong = forge(MEAN * (1 + 1e-8))
    (wiring,) = (balance for balance in wrong.constraints if getattr(balance, "is_wiring", False))
    limbs = {row: 0 for row in range(wiring.left[0].rows)}
    limbs |= {side.key[0].constant: int(wrong.space(1).values(side.amounts[0])[0]) for side in wiring.right}
    assert forge(MEAN * (1 + 1e-8), {"close 0": limbs}).violated() == [Nonnegative]


@pytest.mark.parametrize("verifier", ["native", "reference"])
@pytest.mark.parametrize("arguments", [{"mean": MEAN * (1 + 1e-8)}, {"lies": {"_wire 0": [5]}}])
def test_a_forged_table_has_no_valid_proof(arguments, verifier, monkeypatch):
    forger = forge(**arguments)
    with pytest.raises(ZkpError):
        verify_all(*proven(PLAN, forger, monkeypatch), verifier=verifier)


@pytest.mark.parametrize("count", [8, 24, 120])
def test_the_bits_of_an_exponent_reach_exactly_its_window(count):
    rows = Rows(Circuit(64, tables={}, version=3).space(count))
    assert [*rows.values(_power_of_two_by_bits(rows, rows.space.index, count))] == [
        2**at for at in range(count)
    ]
    with pytest.raises(StatementFalse):
        _power_of_two_by_bits(rows, rows.space.index + 1, count)

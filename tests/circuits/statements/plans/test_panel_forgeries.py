"""Forged fixed effects and first stages. tests/soundness/test_moment_search.py lies in every column."""

from fractions import Fraction
from functools import partial

import numpy as np
import pytest

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.checking import holds
from tests.circuits.statements.plans.forgeries_helpers import proven
from tests.circuits.statements.plans.moment_forgeries_helpers import circuit_with_output, prove_despite
from tests.circuits.statements.plans.regressions import (
    Fitted,
    Liar,
    Violated,
    panel,
    plan_for,
    true_estimates,
)
from zkp_nb import _core
from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.floats.reals import constant
from zkp_nb.circuits.plans.floats.relative import Deviation
from zkp_nb.circuits.plans.keys import Groups, Key
from zkp_nb.circuits.plans.regression import matrices, solving
from zkp_nb.circuits.plans.regression.effects import Effects
from zkp_nb.circuits.plans.regression.level_graph import LevelGraph
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.errors import ProofRejected, StatementError
from zkp_nb.formats.plan import operators as op
from zkp_nb.proving.statements.plans.settings import strict_plans
from zkp_nb.proving.statements.plans.statement import evaluated
from zkp_nb.verification.verifiers import verify_all

DATA = panel("x1 f1 f2", 24)


def test_both_verifiers_accept_effects_with_instruments(monkeypatch):
    data = panel("e1 z1 f1 f2 w", 24)
    plan = plan_for(data, covariance="cluster")
    verify_all(*proven(plan, circuit_with_output(plan, data), monkeypatch), verifier="both")


def test_both_verifiers_reject_forged_moments_of_clusters(monkeypatch):
    honest, excess = matrices.cross_products, np.array([[-1 << 150, 0], [0, 0]], object)

    def forged(left, right, weights):
        return honest(left, right, weights) + (excess if weights.sum() == DATA.c.nunique() else 0)

    monkeypatch.setattr(matrices, "cross_products", forged)
    monkeypatch.setattr(_core, "prove", partial(prove_despite, excess, _core.prove))
    data = DATA.assign(x2=DATA.index)
    plan = plan_for(data, covariance="cluster")
    proofs = proven(plan, circuit_with_output(plan, data), monkeypatch)
    for verifier in ("native", "reference"):
        with pytest.raises(ProofRejected):
            verify_all(*proofs, verifier=verifier)


@pytest.mark.parametrize("factor", [1, 0.99, 0.01, -1])
@pytest.mark.parametrize(
    ("quantity", "scale"), [("covariance", 10**6), ("standard_error", 10**11), ("coefficient", 10**11)]
)
def test_a_strict_plan_binds_estimates_below_its_absolute_tolerance(quantity, scale, factor, monkeypatch):
    data = DATA.assign(x1=(DATA.x1 * scale).round().astype(int))
    output = op.Estimate(name="small", quantity=quantity, term=0 if quantity == "covariance" else None)
    plan = plan_for(data).model_copy(update={"outputs": (output,)})
    result = Fitted(plan, data).frame() * factor
    assert abs(result.small[0]) < 1e-10
    monkeypatch.setattr(Deviation, "shortfall", lambda *_: Fraction(-1))  # The prover's own checks.
    monkeypatch.setattr(Rows, "_check_range", lambda rows, term, _: rows.values(term))
    with strict_plans():
        circuit, _ = evaluated(plan, {"t": committed(data, "t")}, committed(result, "result"))
    assert all(holds(circuit, constraint) for constraint in circuit.constraints) == (factor == 1)


def change_effects(monkeypatch, change):
    honest = LevelGraph.effects
    monkeypatch.setattr(LevelGraph, "effects", lambda *args: change(*honest(*args)))


@pytest.mark.parametrize("shift", [5, -5, 2**90])
def test_shifted_effects_break_a_constraint(shift, monkeypatch):
    change_effects(monkeypatch, lambda first, second: [first + shift, second])
    with pytest.raises(Violated):
        Liar(plan_for(DATA), DATA)


def test_a_constant_may_move_between_the_factors(monkeypatch):
    change_effects(monkeypatch, lambda first, second: [first + 2**200, second - 2**200])
    assert Liar(plan_for(DATA), DATA).covers(true_estimates(DATA))


def test_the_bound_covers_a_drift_along_a_chain(monkeypatch):
    """Each level's sum is off by one unit, but the errors of the rows add up towards the middle."""
    count, circuit = 400, Circuit(128, tables={}, version=4)
    rows, numbers = Rows(circuit.space(count)), np.arange(count)
    keys = [rows.space.wire(0, count, lambda start=start: (numbers + start) // 2) for start in (0, 1)]
    effects = Effects(rows, [Groups.of(rows, Key.of([key])) for key in keys], constant(1), is_centered=False)
    drift, honest = np.minimum(numbers, count - numbers) * (-1) ** numbers, LevelGraph.effects
    monkeypatch.setattr(LevelGraph, "effects", lambda graph, column: honest(graph, column - drift))
    column = effects.remove_from(constant(1))
    circuit.run_deferred()
    assert all(holds(circuit, constraint) for constraint in circuit.constraints)
    assert 100 * count**0.5 < np.linalg.norm(rows.values(column.number)) <= column.error / column.unit


@pytest.mark.parametrize(("factor", "sent"), [("f1", 1), ("f2", -1)])
def test_no_flow_suits_both_of_two_disconnected_factors(factor, sent, monkeypatch):
    data = DATA.assign(f1=DATA.f2 // 2)
    monkeypatch.setattr(LevelGraph, "flow", lambda _: sent * ~data[factor].duplicated().to_numpy())
    monkeypatch.setattr(LevelGraph, "root_bits", lambda _: np.zeros(len(data), int))
    with pytest.raises(Violated):
        Liar(plan_for(data), data)


def test_rounding_noise_cannot_pass_for_an_absorbed_term(monkeypatch):
    change_effects(monkeypatch, lambda first, second: [first + 1, second])
    data = DATA.assign(x1=DATA.f2)
    with pytest.raises(StatementError, match="ill-conditioned"):
        Liar(plan_for(data), data)


def shift_first_stage(monkeypatch, shift):
    solve, shifts = solving.solve, iter([shift, 0])

    def shifted(*args):
        solution = solve(*args)
        return solution._replace(coefficients=solution.coefficients + next(shifts))

    monkeypatch.setattr(solving, "solve", shifted)


def test_a_shifted_first_stage_needs_a_bound_that_covers_it(monkeypatch):
    data = panel("e1 z1 z2", 24)
    shift_first_stage(monkeypatch, Fraction(1, 10**12))
    assert Liar(plan_for(data), data).covers(true_estimates(data))


def test_an_irrelevant_instrument_has_no_witness(monkeypatch):
    data = panel("", 24).assign(e1=[0, 0, 1, 1] * 6, z1=[0, 1] * 12)
    shift_first_stage(monkeypatch, Fraction(1, 10**6))
    with pytest.raises(StatementError, match="ill-conditioned"):
        Liar(plan_for(data), data)

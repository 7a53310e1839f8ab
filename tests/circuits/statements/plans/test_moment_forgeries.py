"""Forged witnesses of regressions from moments. tests/soundness/test_moment_search.py lies in every column."""

from fractions import Fraction
from functools import partial

import numpy as np
import pandas as pd
import pytest

from tests.circuits.statements.plans.checking import holds
from tests.circuits.statements.plans.forgeries_helpers import proven
from tests.circuits.statements.plans.moment_forgeries_helpers import (
    DATA,
    PLAN,
    circuit_with_output,
    prove_despite,
)
from tests.circuits.statements.plans.regressions import Liar, Violated, plan_for
from zkp_nb import _core
from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.regression import matrices, solving
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.errors import ProofRejected, StatementError
from zkp_nb.verification.verifiers import verify_all


def test_both_verifiers_accept_honest_moments(monkeypatch):
    verify_all(*proven(PLAN, circuit_with_output(), monkeypatch), verifier="both")


@pytest.mark.parametrize(
    "change",
    [[[-1, 0], [0, 0]], [[0, 1], [-1, 0]], [[1, -1], [-1, 1]]],
    ids=["one entry", "antisymmetric", "same margins"],
)
def test_both_verifiers_reject_a_forged_sandwich(change, monkeypatch):
    honest, excess = matrices.cross_products, np.array(change, object) << 110

    def forged(left, right, weights):
        return honest(left, right, weights) + (excess if weights.max() > 1 else 0)

    monkeypatch.setattr(matrices, "cross_products", forged)
    circuit = circuit_with_output()
    (broken,) = (constraint for constraint in circuit.constraints if not holds(circuit, constraint))
    assert broken.is_product
    monkeypatch.setattr(_core, "prove", partial(prove_despite, excess, _core.prove))
    proofs = proven(PLAN, circuit, monkeypatch)
    for verifier in ("native", "reference"):
        with pytest.raises(ProofRejected):
            verify_all(*proofs, verifier=verifier)


def test_collinear_terms_have_no_witness(monkeypatch):
    half, data = Fraction(1, 2), DATA.assign(x=1)
    monkeypatch.setattr(solving, "solve", lambda *_: solving.Solution([half, 0], [half, half]))
    matrix = np.array([[Fraction(6**-0.5), -half], [0, half]])
    monkeypatch.setattr(solving, "inverse_cholesky_factor", lambda _: matrix)
    with pytest.raises(StatementError, match="ill-conditioned"):
        Liar(PLAN, data)


@pytest.mark.parametrize("slope", [5, 15, 25])
def test_a_small_gradient_under_separation_is_refused(slope, monkeypatch):
    data = pd.DataFrame({"x": [-1, 1, 1], "y": [0, 1, 1]})
    solution = solving.Solution([Fraction(0), Fraction(slope)], [Fraction(np.exp(slope))] * 2)
    monkeypatch.setattr(solving, "solve", lambda *_: solution)
    with pytest.raises(StatementError, match="ill-conditioned"):
        Liar(plan_for(data, "logit"), data)


def test_wide_moments_cannot_pass_for_narrow_ones(monkeypatch):
    data = DATA.assign(x=DATA.x * 10**18)
    monkeypatch.setattr(matrices, "_pick_bits", lambda *_: 100)
    with pytest.raises(Violated):
        Liar(PLAN, data)


@pytest.mark.parametrize("seed", range(12))
def test_matrix_arithmetic_stays_within_its_bounds(seed):
    rng, circuit = np.random.default_rng(seed), Circuit(128, tables={}, version=4)
    rows = Rows(circuit.space(3))

    def entries(matrix):
        return np.array(matrix.cells(), object).T * matrix.unit

    def random_matrix():
        bound = Fraction(2) ** int(rng.integers(-20, 20))
        matrix = matrices.witness(
            rows, 3, bound, lambda: rng.integers(-96, 97, (3, 3)).astype(object) * bound / 97
        )
        return matrix, entries(matrix)

    pairs = [random_matrix(), random_matrix()]
    for _ in range(3):
        (a, true_a), (b, true_b) = pairs[-1], pairs[rng.integers(len(pairs))]
        product = matrices.transpose(matrices.cross(a, b))
        pairs += [(product, true_b.T @ true_a), (matrices.subtract(product, b), true_b.T @ true_a - true_b)]
    diagonal = np.diag(true_a.T @ true_b)[:, None]
    pairs += [(matrices.cross_diagonal(a, b), diagonal), (matrices.cross_trace(a, b), diagonal.sum())]
    assert all(holds(circuit, constraint) for constraint in circuit.constraints)
    assert pairs[-1][0].error
    for matrix, true in pairs:
        assert np.abs(entries(matrix) - true).max() <= matrix.error < np.max(np.abs(true)) / 2**70
        assert np.abs(entries(matrix)).max() <= matrix.size * matrix.unit

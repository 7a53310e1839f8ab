"""A prover that picks any solution of a regression either breaks a constraint or gets a bound that covers its error."""

from fractions import Fraction

import numpy as np
import pandas as pd
import pytest
from pydantic import ValidationError

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.checking import check, holds
from zkp_nb.circuits.plans.circuit import Circuit
from zkp_nb.circuits.plans.floats.reals import error_of, nearest_floats
from zkp_nb.circuits.plans.lowering import Lowering
from zkp_nb.circuits.plans.regression import solving
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.errors import StatementError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column, Literal, call
from zkp_nb.proving.bound_table import records_of

DATA = pd.DataFrame(
    {"x": [1, 2, 3, 5, 8, 9, 4, 7], "y": [0, 1, 0, 1, 1, 0, 0, 1], "g": [0, 0, 1, 1, 2, 2, 2, 0]}
)
X, Y, ONE = Column(name="x"), Column(name="y"), Literal(type="number", value="1")
QUANTITIES = ("coefficient", "standard_error", "statistic")
FAMILIES = ("linear", "logit", "poisson")
MODELS = [
    *((family, covariance) for family in FAMILIES for covariance in ("classical", "HC1", "cluster")),
    ("linear", "HC2"),
    ("linear", "HC3"),
]


def plan_of(family="linear", covariance="classical", features=(ONE, X), quantities=QUANTITIES):
    return op.Regress(
        input=op.Scan(table="t"), family=family, target=Y, features=features, covariance=covariance,
        cluster=Column(name="g") if covariance == "cluster" else None,
        outputs=tuple(op.Estimate(name=quantity, quantity=quantity) for quantity in quantities),
    )  # fmt: skip


class Forger(Circuit):
    """Computes a witness without the prover's own checks. It adds 1 to the witness column with the number `lie`."""

    def __init__(self, plan, data=DATA, choices=None, lie=None, version=3):
        table = committed(data, "t")
        super().__init__(128, choices, {table.dataset_id: table.table}, version)
        self.proving, self.allocated, self._lie = False, 0, lie
        source = Builder(records_of(table)).table(table.dataset_id)
        columns = [Column(name=output.name) for output in plan.outputs]
        relation = Lowering(self, plan, {"t": source}, source).relation_for(columns)
        self.run_deferred()
        self.results = [
            (nearest_floats(relation.rows, value), float(error_of(value)))
            for value in relation.columns.values()
        ]

    def allocate(self, rows, type_, cells):
        self.proving, self.allocated = True, self.allocated + 1
        wire = super().allocate(rows, type_, (lambda: cells() + 1) if self.allocated == self._lie else cells)
        self.proving = False
        return wire

    def is_satisfied(self):
        return all(holds(self, constraint) for constraint in self.constraints)

    def covers(self, honest):
        pairs = zip(self.results, honest.results, strict=True)
        return all(
            np.abs(ours - true).max() <= bound + error + 1e-15 for (ours, bound), (true, error) in pairs
        )


def shift_solution(monkeypatch, shift):
    solve = solving.solve

    def shifted(*args):
        solution = solve(*args)
        return solution._replace(coefficients=solution.coefficients + np.array([shift, -shift / 7]))

    monkeypatch.setattr(solving, "solve", shifted)


@pytest.mark.parametrize("model", MODELS)
def test_shifted_coefficients_need_a_bound_that_covers_the_shift(model, monkeypatch):
    plan = plan_of(*model, quantities=(*QUANTITIES, "normal_p_value"))
    honest = Forger(plan)
    assert honest.is_satisfied()
    shift_solution(monkeypatch, Fraction(1, 10**7))
    assert not Forger(plan, choices=honest.choices).is_satisfied()
    admitted = Forger(plan)
    assert admitted.is_satisfied()
    assert admitted.covers(honest)


@pytest.mark.parametrize("model", MODELS)
def test_bounds_cover_the_errors_of_features(model):
    moved = call("+", X, call("*", Y, Literal(type="number", value="0.00000001")))
    blurred = call("within_error", moved, Literal(type="number", value="0.00000001"))
    assert Forger(plan_of(*model, (ONE, blurred))).covers(Forger(plan_of(*model)))


@pytest.mark.parametrize("entry", [(0, 0), (0, 1), (1, 1)])
def test_a_smaller_inverse_hessian_breaks_a_constraint(entry, monkeypatch):
    whitening = solving.whitening_matrix

    def shrunk(*args):
        matrix = whitening(*args)
        matrix[entry] *= 1 - Fraction(1, 10**12)
        return matrix

    monkeypatch.setattr(solving, "whitening_matrix", shrunk)
    assert not Forger(plan_of()).is_satisfied()


def test_collinear_features_have_no_witness(monkeypatch):
    half = Fraction(1, 2)
    monkeypatch.setattr(solving, "solve", lambda *_: solving.Solution([half, Fraction(0)], [half, half]))
    monkeypatch.setattr(
        solving, "whitening_matrix", lambda *_: np.array([[Fraction(8**-0.5), -half], [0, half]])
    )
    assert not Forger(plan_of(features=(ONE, ONE), quantities=["coefficient"])).is_satisfied()


@pytest.mark.parametrize("slope", [5, 15, 25])
def test_a_small_gradient_under_separation_is_refused(slope, monkeypatch):
    solution = solving.Solution([Fraction(slope)], [Fraction(np.exp(slope))])
    monkeypatch.setattr(solving, "solve", lambda *_: solution)
    with pytest.raises(StatementError, match="ill-conditioned"):
        Forger(plan_of("logit", features=(X,)), pd.DataFrame({"x": [-1, 1, 1], "y": [0, 1, 1]}))


def test_every_witness_column_but_the_solution_is_determined():
    plan = plan_of(covariance="HC1", quantities=QUANTITIES[:2])
    honest = Forger(plan)
    forgers = (Forger(plan, choices=honest.choices, lie=lie) for lie in range(1, honest.allocated + 1))
    accepted = [forger for forger in forgers if forger.is_satisfied()]
    assert len(accepted) <= 2 + 3  # the last bits of the coefficients and of the triangular matrix
    assert all(forger.covers(honest) for forger in accepted)


def test_the_output_is_compared_with_the_estimates():
    plan, line = plan_of(quantities=["term", "coefficient"]), np.polyfit(DATA.x, DATA.y, 1)[::-1]
    check(plan, {"t": DATA}, pd.DataFrame({"term": [0, 1], "coefficient": line}))
    with pytest.raises(StatementError):
        check(plan, {"t": DATA}, pd.DataFrame({"term": [1, 0], "coefficient": line}))


def test_released_versions_and_meaningless_fields_are_refused():
    with pytest.raises(StatementError, match="version 3"):
        Forger(plan_of(), version=2)
    with pytest.raises(ValidationError):
        plan_of("logit", "HC3")

"""Whatever a prover of a regression from moments gets accepted lies within its stated bound of the true estimates."""

from collections import Counter
from fractions import Fraction

import numpy as np
import pandas as pd
import pytest

from tests.circuits.statements.plans.regressions import Liar, Violated, panel, plan_for, true_estimates
from tests.conftest import DEEP
from zkp_nb.circuits.plans.regression import matrices, moment_fit
from zkp_nb.circuits.plans.regression.design import Design
from zkp_nb.circuits.plans.regression.effects import Effects
from zkp_nb.errors import StatementError

pytestmark = pytest.mark.slow("circuits")

FAMILIES = ("linear", "linear", "logit", "poisson")
ROWS = 14
PANELS = {
    "effects": ("x1 f1 f2", "linear", "cluster"),
    "weighted effects": ("x1 f1 w", "linear", "classical"),
    "instruments": ("e1 z1", "linear", "HC1"),
    "offset": ("x2 o", "poisson", "cluster"),
}


def draw(seed):
    """A table and a model. Its first rows have both outcomes for the same terms, which rules out separation."""
    rng, family = np.random.default_rng(seed), FAMILIES[seed // 2 % 4]
    data = pd.DataFrame(rng.integers(-99, 99, (ROWS, rng.integers(1, 3)))).add_prefix("x")
    data.iloc[3:6] = data.iloc[:3]
    data = (data + rng.choice([0, 10**5])) / rng.choice([1, 100])
    data["y"] = [0, 0, 0, 1, 1, 1, *rng.integers(0, 2 if family == "logit" else 4, ROWS - 6)]
    data["keep"] = data.index != rng.integers(6, 2 * ROWS)
    data.loc[data.index == rng.integers(6, 2 * ROWS), "x0"] = None
    if seed // 2 % 4 == 1:
        data["w"] = [*rng.integers(1, 50, ROWS - 2) / 10, 0, -1]
    return data, (family, rng.choice(["HC0", "HC1"]) if seed % 2 else "classical")


def draw_panel(name):
    columns, family, covariance = PANELS[name]
    return panel(columns, ROWS + 2, family).assign(keep=lambda data: data.index != 3), (family, covariance)


def nudge(rng):
    """A lie of about a millionth, which is small enough to be admitted with a wider bound."""
    return lambda cells: cells + rng.choice([-1, 1], len(cells)).astype(object) * ((np.abs(cells) >> 20) + 1)


def outcomes(case):
    """Lies in each witness column, and moves each public choice."""
    data, model = draw_panel(case) if case in PANELS else draw(case)
    rng = np.random.default_rng(0 if case in PANELS else case)
    plan, truth = plan_for(data, *model), true_estimates(data, *model)
    honest = Liar(plan, data)
    attempts = [{"lies": {at: nudge(rng)}} for at in range(len(honest.wires))]
    attempts += [{"moves": {at: int(rng.choice([-1, 1, 3, 12]))}} for at in range(len(honest.choices))]
    for attempt in attempts:
        try:
            yield "covered" if Liar(plan, data, **attempt).covers(truth) else "forged"
        except Violated, StatementError, IndexError:  # The last is a lookup of a key that no row has.
            yield "refused"


@pytest.mark.parametrize("case", [*range(40 if DEEP else 8), *PANELS])
def test_no_estimate_is_forged(case):
    counts = Counter(outcomes(case))
    assert counts.keys() == {"covered", "refused"}, counts


@pytest.mark.parametrize(
    ("owner", "name", "weakened", "case"),
    [
        (Design, "distance_bound", lambda *_: Fraction(0), 1),
        (moment_fit.MomentFit, "_distance_bound", lambda *_: Fraction(0), 0),
        (matrices, "_require_same_entries", lambda *_: None, 1),
        (Effects, "_bound_explained_part", lambda *_: Fraction(0), "effects"),
    ],
    ids=["residuals", "gradient", "copies", "effects"],
)
def test_a_missing_check_is_found(owner, name, weakened, case, monkeypatch):
    monkeypatch.setattr(owner, name, weakened)
    assert "forged" in outcomes(case)

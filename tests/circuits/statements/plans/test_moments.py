"""Regressions from moments: their values, their error bounds and their cost."""

from fractions import Fraction

import numpy as np
import pandas as pd
import pytest
import statsmodels.api as sm

from tests.circuits.statements.frames import Case, committed
from tests.circuits.statements.plans.regressions import Fitted, plan_for, true_estimates, used_rows
from tests.soundness.search.plans import claim_of_plan
from zkp_nb.circuits.plans.regression.cross_products import cross_products, linear_combination
from zkp_nb.formats.plan.expressions import Column, Literal, Unsupported, call
from zkp_nb.formats.plan.operators import MAX_TERMS
from zkp_nb.proving.statements.plans.statement import version_for


def survey(rows=70, terms=3, family="linear"):
    rng = np.random.default_rng(0)
    data = pd.DataFrame(
        {f"x{term}": rng.normal(term, 2, rows).round(term % 3) for term in range(1, terms)}, range(rows)
    )
    outcome = data.sum(axis=1) + rng.normal(0, 5, rows)
    return data.assign(y=outcome.round(2) if family == "linear" else (outcome > outcome.mean()).astype(int))


def with_gaps(data):
    """The rows that do not count hold numbers that would dominate any sum."""
    data = data.assign(keep=data.index % 7 > 0)
    data.loc[[0, 1], "x1"], data.loc[1, "y"], data.loc[2, "x2"] = 10**11, None, None
    return data


def weighted(data):
    return data.assign(w=np.resize([0.25, 3, 1.5, 0, -2, np.nan, 12.75, 1], len(data)))


@pytest.mark.slow("circuits", one_in=9)
@pytest.mark.parametrize("covariance", ["classical", "HC0", "HC1"])
@pytest.mark.parametrize("model", ["OLS", "WLS", "Logit", "Poisson"])
def test_estimates_are_those_of_statsmodels(model, covariance):
    family = "linear" if model.endswith("LS") else model.lower()
    data = with_gaps(survey(family=family))
    data = weighted(data) if model == "WLS" else data
    fitted, rows = Fitted(plan_for(data, family, covariance), data), used_rows(data)
    assert fitted.is_satisfied()
    assert fitted.covers(true_estimates(data, family, covariance))
    theirs = getattr(sm, model)(rows.y, sm.add_constant(rows.filter(like="x")), *[rows.w][: model == "WLS"])
    fit = theirs.fit(
        cov_type=covariance.replace("classical", "nonrobust"), **({} if family == "linear" else {"disp": 0})
    )
    # For likelihood models, statsmodels computes HC0 under the name HC1.
    factor = (fit.nobs / fit.df_resid) ** 0.5 if covariance == "HC1" and family != "linear" else 1
    np.testing.assert_allclose(fitted.frame().T, [fit.params, fit.bse * factor], rtol=1e-10)


DATA = survey(30)
YEARS = 1990 + DATA.index.to_numpy()
HARD = {
    "cubic in years": DATA.assign(x1=YEARS, x2=YEARS**2, x3=YEARS**3),
    "nearly collinear": DATA.assign(x1=YEARS**3 % 10**9, x2=YEARS**3 % 10**9 + YEARS % 2),
    "large target": DATA.assign(y=10**15 + YEARS % 7),
    "large term": DATA.assign(x1=YEARS**5 % 10**14),
    "perfect fit": DATA.assign(x1=3 * YEARS, y=YEARS),
    "zero target": DATA.assign(y=0),
    "category of one row": DATA.assign(x2=(YEARS == 2000).astype(int)),
    "intercept alone": DATA[["y"]],
    "as many rows as entries": DATA.head(9),
    "wide term": DATA.assign(x1=YEARS**5 * 251 % 10**18),
    "float term": DATA.assign(x1=np.sqrt(YEARS)),
    "floats of all sizes": DATA.assign(x1=np.exp(3.0 * (1990 - YEARS)), y=np.sqrt(YEARS)),
    "float32": DATA.assign(x1=np.sqrt(YEARS), y=np.sin(YEARS), x2=np.cos(YEARS)).astype("float32"),
    "float weights": DATA.assign(w=np.sqrt(YEARS - 1990)),
    "floats with whole weights": DATA.assign(x1=np.sqrt(YEARS), y=np.sin(YEARS) ** 9, w=YEARS**3),
    "uneven weights": DATA.assign(w=10 ** (YEARS % 7)),
}


@pytest.mark.slow("circuits", one_in=9)
@pytest.mark.parametrize("covariance", ["classical", "HC1"])
@pytest.mark.parametrize("name", HARD)
def test_bounds_hold_and_are_as_tight_as_those_of_version_3(name, covariance):
    data, plan = HARD[name], plan_for(HARD[name], covariance=covariance)
    fitted = Fitted(plan, data)
    assert fitted.is_satisfied()
    assert fitted.covers(true_estimates(data, covariance=covariance))
    for (values, bound), (_, by_rows) in zip(
        fitted.results, Fitted(plan, data, version=3).results, strict=True
    ):
        assert float(bound) <= max(float(by_rows), np.abs(values).max() * 1e-17, 1e-20)


@pytest.mark.parametrize("covariance", ["classical", "HC1"])
@pytest.mark.parametrize("family", ["linear", "poisson"])
def test_bounds_cover_the_error_of_the_target(family, covariance):
    data, error = survey(30, family="poisson"), Literal(type="number", value="0.00000001")
    target = call("within_error", call("+", Column(name="y"), call("*", Column(name="y"), error)), error)
    fitted = Fitted(plan_for(data, family, covariance).model_copy(update={"target": target}), data)
    assert fitted.covers(true_estimates(data, family, covariance))


@pytest.mark.parametrize("family", ["linear", "logit"])
def test_padding_and_withheld_choices_change_no_estimate(family):
    data = with_gaps(survey(family=family))
    data = weighted(data) if family == "linear" else data
    fitted = Fitted(plan_for(data, family), data, padded_rows=128, withholds=True)
    assert fitted.is_satisfied()
    assert fitted.covers(true_estimates(data, family))
    assert max(bound for _, bound in fitted.results) < Fraction(1, 10**10)


@pytest.mark.parametrize("change", [{"x2": DATA.x1 * 2}, {"keep": False}, {"w": 0}, {"w": -1}])
def test_a_singular_design_is_refused(change):
    data = DATA.assign(**change)
    with pytest.raises(Unsupported, match="rank deficient"):
        Fitted(plan_for(data), data)


def programs_of(data, *model):
    plan, table = plan_for(data, *model), committed(data, "t")
    claim = claim_of_plan(plan, version_for(plan), t=table)
    return Case(claim, committed(Fitted(plan, data).frame(), "result"), table).programs


@pytest.mark.parametrize(
    ("family", "covariance", "fractions", "size"),
    [("linear", "classical", 9, 19_000), ("linear", "HC1", 15, 19_000), ("logit", "classical", 103, 22_000)],
)
def test_the_cost_of_eight_terms(family, covariance, fractions, size):
    programs = programs_of(survey(4100, 8, family), family, covariance)
    assert sum(len(helper.fractions) for helper in programs[0].helpers) <= fractions
    assert sum(program.proof_bytes for program in programs) <= size


@pytest.mark.slow("circuits")
def test_the_cost_of_the_most_terms():
    assert sum(program.proof_bytes for program in programs_of(survey(200, MAX_TERMS))) <= 37_000


@pytest.mark.parametrize("size", [0, 1, 2**44, 2**62, 2**90])
def test_linear_combinations_are_exact(size):
    factors, columns = (
        [2**120 - 1, -(3**70), 0],
        [np.array([size, -size]), np.array([-size, 7]), np.array([1, 2])],
    )
    assert (linear_combination(factors, columns) == np.array(factors) @ np.array(columns, object)).all()


@pytest.mark.parametrize("rows", [3, 4100])
def test_cross_products_are_exact(rows):
    ends = [(0, 0), (-(2**15), 2**15), (2**63 - 1, 2**63 - 1), (-(2**63), 5), (-(3**90), 2**127)]
    columns = [np.resize(np.array(pair), rows) for pair in ends]
    exact = np.array(columns, object)
    for weights in columns[2:]:
        assert (
            cross_products(columns[1:], columns, weights) == (exact[1:] * weights.astype(object)) @ exact.T
        ).all()

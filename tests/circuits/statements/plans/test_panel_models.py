"""Regressions with fixed effects, instruments, offsets and clusters: their values and their error bounds."""

import numpy as np
import pandas as pd
import pytest
import statsmodels.api as sm
from linearmodels import IV2SLS, PanelOLS
from pydantic import ValidationError

from tests.circuits.statements.frames import committed
from tests.circuits.statements.plans.regressions import QUANTITIES, Fitted, panel, plan_for, true_estimates
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.errors import StatementError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.equivalence import Forms
from zkp_nb.formats.plan.expressions import Column, Literal, Unsupported, call
from zkp_nb.formats.plan.regression_text import regression_text
from zkp_nb.proving.statements.plans.statement import evaluated
from zkp_nb.stories.methods.making.releases import method_of_plans, release_warnings
from zkp_nb.verification.actions.rows import Reader

pytestmark = pytest.mark.slow("circuits")

MODELS = [
    *(("linear", columns) for columns in ("x1 f1", "x1 x2 f1 f2", "x1 f1 f2 w", "x1 w")),
    *(("linear", columns) for columns in ("x1 e1 z1", "x2 e1 e2 z1 z2 z3 w", "e1 z1 f1 f2 w")),
    ("poisson", "x1 o"),
    ("poisson", "x1 x2 o"),
    ("logit", "x2 o"),
]
ALL = (*QUANTITIES, "degrees_of_freedom", "residual_squares")


def assert_tight(fitted):
    assert fitted.is_satisfied()
    assert all(bound <= np.abs(values).max() / 10**9 for values, bound in fitted.results)


@pytest.mark.slow("circuits", one_in=12)
@pytest.mark.parametrize("covariance", ["classical", "HC1", "cluster"])
@pytest.mark.parametrize(("family", "columns"), MODELS)
def test_bounds_are_tight_and_cover_the_true_estimates(family, columns, covariance):
    data = panel(columns, family=family).assign(keep=lambda data: data.index != 20)
    for row, name in enumerate(columns.split()):
        data[name] = data[name].mask(data.index == row)
    fitted = Fitted(plan_for(data, family, covariance), data, padded_rows=64, withholds=True)
    assert_tight(fitted)
    assert fitted.covers(true_estimates(data, family, covariance))


@pytest.mark.parametrize(
    ("family", "columns", "name"),
    [
        *(("linear", "x1 f1 f2 w", name) for name in ("y", "x1", "w")),
        *(("linear", "x1 e1 z1 w", name) for name in ("y", "x1", "e1", "z1", "w")),
        *(("poisson", "x1 o", name) for name in ("x1", "o")),
    ],
)
def test_bounds_cover_the_error_of_each_operand(family, columns, name):
    data = panel(columns, family=family).assign(sign=lambda data: data.index % 3 - 1)
    column, error = Column(name=name), Literal(type="number", value="0.000000000001")
    blurred = call("within_error", call("+", column, call("*", Column(name="sign"), error)), error)
    plan = op.map_expressions(
        plan_for(data, family, "cluster"), lambda expr: blurred if expr == column else expr
    )
    assert Fitted(plan, data).covers(true_estimates(data, family, "cluster"))


def test_hundreds_of_levels_in_a_chain():
    rows = np.arange(900)
    data = panel("x1 w", len(rows)).assign(f1=rows // 6, f2=(rows + 1) // 6)
    data.y += 50 * (data.f2 - data.f1)  # The effects grow far beyond any cell.
    fitted = Fitted(plan_for(data, covariance="classical", quantities=ALL), data)
    assert_tight(fitted)
    design = np.column_stack([data.x1, pd.get_dummies(data.f1), pd.get_dummies(data.f2, drop_first=True)])
    fit = sm.WLS(data.y.to_numpy(), design, data.w).fit()
    np.testing.assert_allclose(
        fitted.frame().iloc[0], [fit.params[0], fit.bse[0], fit.df_resid, fit.ssr], 1e-9
    )


def assert_like_linearmodels(fitted, fit):
    assert_tight(fitted)
    theirs = np.broadcast_arrays(fit.params, fit.std_errors, fit.df_resid, fit.resid_ss)
    np.testing.assert_allclose(fitted.frame().T, theirs, rtol=1e-9)


@pytest.mark.parametrize("columns", ["x1 f1", "x1 f1 f2 w"])
@pytest.mark.parametrize("uncorrected", [("clusters",), ("terms", "levels")])
def test_centered_effects_and_corrections_are_those_of_linearmodels(columns, uncorrected):
    data = panel(columns)
    plan = plan_for(
        data, "linear", "cluster", ALL, centers_effects=True, uncorrected=uncorrected, tests_by_rows=True
    )
    rows = data.set_index([data.f1, data.index]).sort_index()
    fit = PanelOLS(
        rows.y, sm.add_constant(rows.x1), weights=rows.get("w"), entity_effects=True, other_effects=rows.get("f2")
    ).fit(
        cov_type="clustered", clusters=rows.c, auto_df=False, debiased="terms" not in uncorrected,
        count_effects="levels" not in uncorrected, group_debias="clusters" not in uncorrected,
    )  # fmt: skip
    if "w" in data:
        data.w /= data.w.mean()  # As linearmodels does.
    assert_like_linearmodels(Fitted(plan, data), fit)


def test_two_stages_are_those_of_linearmodels():
    data = panel("x1 e1 z1 z2")
    fit = IV2SLS(data.y, sm.add_constant(data.x1), data.e1, data[["z1", "z2"]]).fit(cov_type="unadjusted")
    assert_like_linearmodels(
        Fitted(plan_for(data, "linear", "classical", ALL, uncorrected=("terms",)), data), fit
    )


def test_uncorrected_clusters_are_those_of_gee():
    data = panel("x1 o", family="poisson")
    fit = sm.GEE(data.y, sm.add_constant(data.x1), data.c, family=sm.families.Poisson(), offset=data.o).fit()
    fitted = Fitted(plan_for(data, "poisson", "cluster", uncorrected=("terms", "clusters")), data)
    np.testing.assert_allclose(fitted.frame().T, [fit.params, fit.bse], rtol=1e-9)


@pytest.mark.parametrize("covariance", ["HC1", "HC3"])
def test_the_residual_squares_have_the_unit_of_the_weights(covariance):
    data = panel("x1 w")
    fitted = Fitted(plan_for(data, "linear", covariance, ["residual_squares"]), data)
    np.testing.assert_allclose(
        fitted.frame(), sm.WLS(data.y, sm.add_constant(data.x1), data.w).fit().ssr, 1e-12
    )


@pytest.mark.parametrize(
    ("family", "covariance"),
    [("linear", "classical"), ("linear", "HC3"), ("linear", "cluster"), ("logit", "classical")],
)
def test_covariances_are_those_of_statsmodels(family, covariance):
    data = panel("x1 x2", family=family)
    outputs = tuple(op.Estimate(name=f"with {term}", quantity="covariance", term=term) for term in range(3))
    fitted = Fitted(plan_for(data, family, covariance).model_copy(update={"outputs": outputs}), data)
    assert_tight(fitted)
    model = (sm.OLS if family == "linear" else sm.Logit)(data.y, sm.add_constant(data[["x1", "x2"]]))
    options = {"cov_kwds": {"groups": data.c}} if covariance == "cluster" else {}
    fit = model.fit(cov_type=covariance.replace("classical", "nonrobust"), **options)
    np.testing.assert_allclose(fitted.frame(), fit.cov_params(), rtol=1e-9)


@pytest.mark.parametrize(("dtype", "exponent"), [("float64", -9), ("float32", -5)])
def test_only_float32_inputs_loosen_the_tolerance(dtype, exponent):
    data = panel("x1 x2").astype(dtype)
    fit = sm.OLS(data.y.astype(float), sm.add_constant(data[["x1", "x2"]].astype(float))).fit()
    plan, tables = plan_for(data, quantities=["coefficient"]), {"t": committed(data, "t")}
    result = pd.DataFrame({"coefficient": fit.params.to_numpy()})
    circuit, _ = evaluated(plan, tables, committed(result, "result"))
    assert leeway_of(circuit).relative["coefficient"][0] == exponent
    with pytest.raises(StatementError, match="differs"):
        evaluated(plan, tables, committed(result * 1.0001, "result"))


@pytest.mark.parametrize("family", ["linear", "poisson"])
def test_a_logarithm_costs_no_more_digits_than_in_version_3(family):
    data, column = panel("x1 e1", 200, family).rename(columns={"e1": "x3"}), Column(name="x3")
    plan = plan_for(data, family, "cluster")
    plan = op.map_expressions(plan, lambda expr: call("ln", expr) if expr == column else expr)
    ours, by_rows = (np.array([bound for _, bound in Fitted(plan, data, version=n).results]) for n in (4, 3))
    assert (ours <= 2 * by_rows).all()


def test_the_choices_do_not_tell_the_number_of_levels():
    data = pd.DataFrame({"x1": [1, -1] * 16, "y": [3, -3, 1, -1] * 8})
    few, many = (data.assign(f1=data.index // size) for size in (16, 4))
    few, many = (
        Fitted(plan_for(rows, quantities=["coefficient"]), rows, withholds=True) for rows in (few, many)
    )
    assert (few.choices, few.witness_types) == (many.choices, many.witness_types)


DATA = panel("x1 f1 f2")


def test_disconnected_factors_have_coefficients():
    data = DATA.assign(f1=DATA.f2 // 2)
    fitted = Fitted(plan_for(data, quantities=["coefficient"]), data)
    assert_tight(fitted)
    assert fitted.covers(true_estimates(data.drop(columns="f1"))[:1])


@pytest.mark.parametrize(
    ("change", "reason"),
    [
        ({"f1": DATA.f2 // 2}, "not connected"),
        ({"x2": DATA.f2**2 + (DATA.f1 == "a")}, "explain term 2"),
        ({"x2": DATA.x1 + DATA.f2}, "term 2 is zero or collinear"),
        ({"e1": DATA.index, "z1": DATA.f2}, "explain instrument 1"),
        ({"e1": DATA.index, "z1": DATA.x1}, "with instruments is rank deficient"),
        ({"w": DATA.index}, "positive weights"),
        ({"keep": False}, "rank deficient"),
        ({"f1": np.maximum(DATA.index, 1), "f2": 0}, "more rows than terms"),
    ],
)
def test_a_refusal_names_its_cause(change, reason):
    data = DATA.assign(**change)
    with pytest.raises(Unsupported, match=reason):
        Fitted(plan_for(data), data)


def test_each_field_changes_the_form_and_the_text_of_a_plan():
    first, second = Column(name="f1"), Column(name="f2")
    changes = [
        {}, {"centers_effects": True}, {"uncorrected": ("terms",)}, {"tests_by_rows": True},
        {"weight": first, "factors": (second,)}, {"offset": first, "factors": (second,)},
        *({"factors": (first,), "instruments": (second,), "endogenous": (term,)} for term in (0, 1)),
    ]  # fmt: skip
    data = DATA.assign(x2=0)
    plans = [plan_for(data).model_copy(update=change) for change in changes]
    assert len({*map(Forms({"t": [*data]}).of, plans)}) == len(plans)
    assert len({regression_text(plan, {}) for plan in plans}) == len(plans)
    records = {"t": committed(data, "t").record}
    assert len({str(Reader(records, {"t": "t"}).read(plan).actions) for plan in plans}) == len(plans)


@pytest.mark.parametrize("term", [Column(name="x1"), call("exp", Column(name="x1"))], ids=["exact", "real"])
def test_an_effect_that_rests_on_one_small_level_is_a_small_cell(term):
    def small_cells(changed_rows):
        data = panel("").assign(f1=np.arange(48) // 2, x1=np.arange(48) // 2 % 2)
        data.loc[changed_rows, "x1"] = 1
        plan = plan_for(data, quantities=["coefficient"]).model_copy(update={"features": (term,)})
        tables = {"t": committed(data, "t")}
        return release_warnings(method_of_plans({"result": plan}, tables, None), tables)

    assert small_cells([0])
    assert not small_cells(range(0, 48, 4))


def test_version_3_refuses_what_it_would_ignore():
    with pytest.raises(Unsupported, match="version 4"):
        Fitted(plan_for(DATA), DATA, version=3)


@pytest.mark.parametrize(
    ("columns", "model"),
    [("x1 f1", ["logit"]), ("e1 z1", ["linear", "HC3"]), ("x1 o", []), ("x1 z1", []), ("e1 e2 z1", [])],
)
def test_fields_without_a_meaning_are_refused(columns, model):
    with pytest.raises(ValidationError):
        plan_for(panel(columns), *model)

"""Regressions that are compiled on one panel give the libraries' results on another, with other levels and nulls."""

# ruff: noqa: E501 - one case is one line

import numpy as np
import pandas as pd
import pytest

from tests.stories.compiler.fits_helpers import panel
from zkp_nb.errors import ZkpError
from zkp_nb.proving.evaluation.plans import ConditionFailed, bind_frames, evaluate
from zkp_nb.stories.methods.evaluation.comparison import compare_table

pytest.importorskip("linearmodels")
pytestmark = pytest.mark.filterwarnings("ignore")

IMPORTS = """
import statsmodels.api as sm, statsmodels.formula.api as smf
from statsmodels.sandbox.regression import gmm
from linearmodels import PanelOLS
from linearmodels.iv import IV2SLS
p, full = df.set_index(['town', 'year']), df.dropna()
"""
TESTS = "pd.DataFrame({'b': fit.params, 'se': fit.bse, 'p': fit.pvalues})"
SLOPES = f"{TESTS}.loc[['z', 'x']]"
LINEARMODELS = "pd.concat([fit.params, fit.std_errors, fit.pvalues], axis=1)"
CLUSTERED = "cov_type='cluster', use_t=True, cov_kwds={'groups': full.town"


DUMMY, REAL = panel(6, 5), panel(8, 6, first=20)


def statistics(names):
    return f"pd.DataFrame({{name: [getattr(fit, name)] for name in {names.split()}}})"


def compile_fit(job, fit, result, dummy=DUMMY):
    return job.make(
        f"{IMPORTS}fit = {fit}\n{result if 'out =' in result else f'out = {result}'}", dummy
    ).method.outputs["out"]


def assert_same(job, fit, result, dummy=DUMMY, real=REAL):
    ours, theirs = evaluate(compile_fit(job, fit, result, dummy), {"staff": real}), job.run(real)
    assert [*ours.columns[: theirs.shape[1]]] == [*map(str, theirs.columns)]
    np.testing.assert_allclose(ours.iloc[:, : theirs.shape[1]].astype(float), theirs, rtol=1e-7, atol=1e-9)
    if theirs.index.inferred_type == "string":
        assert [*ours.iloc[:, -1]] == [*theirs.index]


@pytest.mark.slow("circuits", one_in=24)
@pytest.mark.parametrize(
    ("fit", "result"),
    [
        ("smf.ols('y ~ x + z + C(town) + C(year)', df).fit()", SLOPES),
        ("smf.wls('y ~ 0 + town + x + z', df, weights=df.w).fit(cov_type='HC1')", SLOPES),
        (f"smf.ols('y ~ x + z + town + C(year)', df).fit({CLUSTERED}, 'df_correction': False}})", SLOPES),
        (f"smf.ols('y ~ x + z + town', full).fit({CLUSTERED}, 'use_correction': False}})", SLOPES),
        (f"smf.ols('y ~ x + z + C(state) + town + C(year)', full).fit({CLUSTERED}}})", SLOPES),
        ("smf.ols('y ~ x + sex + town', df).fit()", "pd.DataFrame({'b': [fit.params['sex[T.M]']], 'se': [fit.bse.get('x')]})"),
        ("smf.ols('y ~ x + town', df).fit()", "fit.conf_int().reset_index().query('index == \"x\"')[[0, 1]]"),
        ("smf.ols('y ~ x + town + C(year)', df).fit()", statistics("nobs df_model df_resid rsquared_adj fvalue aic")),
        ("smf.wls('y ~ x + town', df, weights=df.w).fit()", "df[['y']].assign(r=fit.resid, p=fit.predict(df.assign(x=1)))"),
        ("smf.wls('y ~ x', df, weights=df.w).fit()", statistics("ssr ess uncentered_tss scale mse_total llf bic")),
        ("smf.logit('passed ~ x', df).fit()", statistics("df_model llf llnull llr_pvalue prsquared aic bic") + ".round(4)"),
        ("smf.ols('y ~ x', full).fit().get_robustcov_results('cluster', groups=full.state)", TESTS),
        ("smf.ols('y ~ x + sex', df).fit(cov_type='HC1')", "fit.cov_params()"),
        (f"smf.wls('y ~ x', full, weights=full.w).fit({CLUSTERED}}})", "fit.get_prediction().summary_frame().round(5)"),
        ("smf.ols('y ~ x + sex', df).fit()", "fit.get_prediction(pd.DataFrame({'x': [1, np.nan, 2], 'sex': 'M'})).summary_frame(0.1)"),
        ("smf.logit('passed ~ x', df).fit()", "fit.get_prediction(df).summary_frame().round(5)"),
        ("smf.poisson('visits ~ x', df).fit(use_t=True)", "fit.get_prediction(full.head(3)).summary_frame().round(4)"),
        ("smf.ols('y ~ x + z + town', df).fit()", "fit.t_test('z - 2 * x = 1, z').summary_frame()"),
        ("smf.logit('passed ~ x + z', df).fit()", "fit.t_test([0, 1, 1]).summary_frame()"),
        ("smf.poisson('visits ~ z', df, offset=df.x / 4, exposure=df.w).fit()", TESTS),
        ("smf.poisson('visits ~ x', df, exposure=df.w).fit()", "full[['y']].assign(f=fit.fittedvalues, r=fit.resid_pearson, p=fit.predict(df, exposure=df.w + 1))"),
        (f"sm.Logit(full.passed, sm.add_constant(full.x), full.z / 4).fit({CLUSTERED}, 'df_correction': False, 'use_correction': False}})", TESTS),
        ("smf.gee('y ~ x + z + C(year)', 'town', df, offset='w').fit()", SLOPES),
        ("smf.gee('y ~ x', 'town', df).fit(cov_type='naive')", TESTS),
        ("smf.gee('visits ~ x', 'town', df, family=sm.families.Poisson(), exposure=df.w).fit()", TESTS),
        ("smf.gee('visits ~ x', 'town', df, family=sm.families.Poisson(), exposure=df.w).fit()", "df[['y']].assign(f=fit.fittedvalues, r=fit.resid, n=fit.nobs, d=fit.df_resid, m=fit.df_model)"),
        ("sm.GEE(full.passed, full[['x', 'z']], full.town, family=sm.families.Binomial(), cov_struct=sm.cov_struct.Independence()).fit()", "fit.conf_int()"),
        ("gmm.IV2SLS(full.y, sm.add_constant(full[['x', 'z']]), sm.add_constant(full[['z', 'q', 'w']])).fit()", f"{TESTS}.assign(r=fit.rsquared_adj)"),
        ("smf.wls('y ~ x', df, weights=df.w.sort_values()).fit()", "fit.params"),
    ],
)  # fmt: skip
def test_every_fit_of_statsmodels(job, fit, result):
    assert_same(job, fit, result)


@pytest.mark.slow("circuits")
@pytest.mark.parametrize(
    ("fit", "result"),
    [
        ("IV2SLS.from_formula('y ~ 1 + sex * z + [x ~ q]', df).fit()", LINEARMODELS),
        ("IV2SLS.from_formula('y ~ [x ~ q + sex] + np.log(w)', df).fit(cov_type='unadjusted')", LINEARMODELS),
        ("IV2SLS.from_formula('y ~ x + I(z**2)', df).fit(debiased=True)", "fit.conf_int(0.9)"),
        ("IV2SLS.from_formula('y ~ 1 + C(town) + [x ~ q]', full).fit(cov_type='clustered', clusters=full.state, debiased=True)", f"{LINEARMODELS}.loc[['x']]"),
        ("IV2SLS(full.y, sm.add_constant(full[['z', 'sex']]), full.x, full.q, weights=full.w).fit(cov_type='clustered', clusters=full.state)", LINEARMODELS),
        ("IV2SLS.from_formula('y ~ 1 + [x ~ q]', df, weights=df.w).fit()", statistics("nobs df_model df_resid s2 model_ss rsquared_adj")),
        ("IV2SLS(full.y.values, None, full.x.values, full.q.values).fit()", "fit.resids.reset_index()"),
        ("IV2SLS(df.y, None, df.x, df.q).fit()", "fit.fitted_values.join(fit.resids)"),
        ("PanelOLS.from_formula('y ~ 1 + x + EntityEffects + TimeEffects', p).fit(cov_type='clustered', cluster_entity=True)", LINEARMODELS),
        ("PanelOLS.from_formula('y ~ x + EntityEffects', p).fit(cov_type='clustered', cluster_entity=True)", LINEARMODELS),
        ("PanelOLS.from_formula('y ~ 1 + x + sex + EntityEffects', p).fit(cov_type='clustered', clusters=p.state, group_debias=True)", LINEARMODELS),
        ("PanelOLS(p.y, p[['x', 'sex']], entity_effects=True).fit(cov_type='clustered', cluster_time=True, debiased=False)", LINEARMODELS),
        ("PanelOLS(p.y, sm.add_constant(p.x), time_effects=True, other_effects=p.state, weights=p.w).fit(cov_type='robust')", LINEARMODELS),
        ("PanelOLS(p.y, p[['x', 'z']], time_effects=True).fit(auto_df=False, count_effects=False)", "fit.cov"),
        ("PanelOLS.from_formula('y ~ x + EntityEffects + TimeEffects', p).fit()", statistics("nobs df_model s2 rsquared rsquared_within rsquared_between rsquared_overall")),
        ("PanelOLS.from_formula('y ~ 1 + x + EntityEffects', p, weights=p.w).fit()", statistics("df_resid total_ss loglik rsquared_inclusive rsquared_within rsquared_overall")),
        ("PanelOLS.from_formula('y ~ 1 + x + EntityEffects', p).fit()", "pd.concat([fit.fitted_values, fit.estimated_effects, fit.idiosyncratic], axis=1)"),
    ],
)  # fmt: skip
def test_every_fit_of_linearmodels(job, fit, result):
    assert_same(job, fit, result)


@pytest.mark.slow("circuits", one_in=8)
@pytest.mark.parametrize(
    "result",
    [
        "smf.ols('np.log(w) ~ x + C(state) + C(year)', wages).fit().bse[['x']]",
        "smf.ols('y ~ x + C(year)', wages).fit().params",
        "PanelOLS.from_formula('y ~ 1 + x + EntityEffects + TimeEffects', wages.groupby(['state', 'year']).first()).fit().params",
        "IV2SLS(wages.y, wages.z, wages.x, wages.q).fit().params",
    ],
)
def test_every_model_takes_the_float32_columns_of_stata(job, result):
    def write(table):
        (table.select_dtypes("number").assign(x=table.x / 3).astype("float32")).to_stata(
            "wages.dta", write_index=False
        )
        return pd.read_stata("wages.dta")

    write(DUMMY)
    template = compile_fit(job, "wages = pd.read_stata('wages.dta')", result)
    tables = bind_frames({"wages": write(panel(10, 5))})
    assert not compare_table(template, tables, job.run(DUMMY))


@pytest.mark.slow("methods")
def test_a_contrast_is_built_by_position_among_hundreds_of_levels(job):
    result = """
weights = np.zeros(len(fit.params))
for term in ('x', 'z'):
    assert term in fit.params.index
    weights[fit.params.index.get_loc(term)] = 1
test = fit.t_test(weights)
out = pd.DataFrame([[test.effect[0], test.sd.item(), float(test.pvalue), *test.conf_int()[0]]])"""
    assert_same(job, "smf.ols('y ~ x + z + town', df).fit()", result, panel(130, 3), panel(200, 3, first=7))


@pytest.mark.slow("circuits", one_in=8)
@pytest.mark.parametrize(
    ("fit", "result", "real"),
    [
        ("smf.ols('y ~ x + town', df).fit()", "fit.params", REAL),
        ("smf.ols('y ~ x + town', df).fit()", "fit.params.cumsum()[['x']]", REAL),
        ("smf.ols('y ~ x + town', df).fit()", "len(fit.params)", REAL),
        ("smf.ols('y ~ x + town + C(state)', df).fit()", "fit.params['x']", REAL.assign(state=REAL.z)),
        (f"smf.ols('y ~ x + town', df).fit({CLUSTERED}}})", "fit.bse['x']", REAL.assign(x=REAL.x.mask(REAL.town == "t21"))),
        ("smf.poisson('visits ~ x', df, exposure=df.w).fit()", "fit.params", REAL.assign(w=REAL.w - 2)),
        ("PanelOLS(p.y, p.x, entity_effects=True).fit()", "fit.params", REAL.assign(year=REAL.year // 2)),
        ("PanelOLS(p.y, p.x, entity_effects=True).fit(cov_type='clustered', clusters=p.state)", "fit.std_errors", REAL.assign(state=REAL.z)),
    ],
)  # fmt: skip
def test_every_assumption_is_a_condition(job, fit, result, real):
    template = compile_fit(job, fit, result)
    with pytest.raises(ConditionFailed):
        evaluate(template, {"staff": real})


@pytest.mark.slow("circuits", one_in=8)
@pytest.mark.parametrize(
    ("fit", "result", "reason"),
    [
        ("smf.ols('y ~ x + town', df).fit()", "fit.params", "Select the other terms by name"),
        ("smf.ols('y ~ x + town', df).fit()", "fit.params[['x', 'Intercept']]", "Select the other terms by name"),
        ("smf.ols('y ~ x + town', df).fit()", "fit.params.iloc[0]", "Select the other terms by name"),
        ("smf.ols('y ~ x + town', df).fit()", "fit.t_test(np.ones(len(fit.params))).pvalue", "not absorbed"),
        ("smf.ols('y ~ x + town', df).fit(cov_type='HC3')", "fit.bse['x']", "HC2 or HC3"),
        ("smf.logit('passed ~ x + town', df).fit()", "fit.params['x']", "Only least squares"),
        ("smf.ols('y ~ x', df).fit()", "fit.use_t = False; out = fit.pvalues", "Changing `use_t`"),
        ("smf.ols('y ~ x', df, offset=df.w).fit()", "fit.params", "`offset`"),
        ("smf.gee('y ~ x', 'town', df, cov_struct=sm.cov_struct.Exchangeable()).fit()", "fit.params", "Exchangeable"),
        ("smf.gee('y ~ x', 'town', df, weights=df.w).fit()", "fit.params", "`weights`"),
        ("IV2SLS(df.y, None, df.x, df.q).fit(cov_type='kernel')", "fit.params", "`cov_type`"),
        ("PanelOLS(p.y, p.x, entity_effects=True, singletons=False).fit()", "fit.params", "`singletons`"),
        ("PanelOLS(p.y, p.x).fit(cov_type='clustered', cluster_entity=True, cluster_time=True)", "fit.params", "one key"),
    ],
)  # fmt: skip
def test_every_unmodelled_option_is_refused(job, fit, result, reason):
    with pytest.raises(ZkpError, match=reason):
        compile_fit(job, fit, result, panel(70, 3))

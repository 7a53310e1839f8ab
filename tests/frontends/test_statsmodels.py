"""The results of statsmodels, and NIST's certified ones, lie within the bounds that their plans prove."""

from importlib.resources import files

import numpy as np
import pandas as pd
import pytest

from tests.circuits.statements.frames import committed
from tests.frontends.following import Followed
from tests.frontends.statsmodels_helpers import survey
from zkp_nb.circuits.plans.floats.leeway import leeway_of
from zkp_nb.errors import StatementError
from zkp_nb.proving.statements.plans.statement import evaluated
from zkp_nb.table import from_frame

sm = pytest.importorskip("statsmodels.api")

TABLE = "pd.DataFrame({'b': fit.params, 'se': fit.bse, 't': fit.tvalues, 'p': fit.pvalues})"
STATSMODELS = "import statsmodels.api as sm\nimport statsmodels.formula.api as smf\n"
LINEARMODELS = "import linearmodels as lm\np = t.reset_index().set_index(['school', 'index'])\n"
CLUSTERED = "cov_type='cluster', cov_kwds={'groups': t.school}"


def follow(fit, result=TABLE, data=None):
    code = f"{LINEARMODELS if fit.startswith('lm.') else STATSMODELS}fit = {fit}\n{result}"
    return Followed(code, {"t": survey() if data is None else data})


def assert_exact(followed, result=None):
    result = followed.real if result is None else result
    planned = followed.fit(result).planned
    circuit, _ = evaluated(planned.plan, planned.tables, committed(from_frame(result), "result"))
    assert not leeway_of(circuit).margins
    assert max(leeway_of(circuit).tolerances.values(), default=-9) <= -9


@pytest.mark.slow("circuits", one_in=24)
@pytest.mark.parametrize(
    "options", ["", *(f"cov_type='HC{n}'" for n in range(4)), CLUSTERED, f"{CLUSTERED}, use_t=True"]
)
@pytest.mark.parametrize(
    "model",
    [
        "ols('y ~ x + C(g) + np.log(z)', t)",
        "wls('y ~ x', t, weights=1 / t.z)",
        "logit('passed ~ x + np.log(z)', t)",
        "poisson('visits ~ x + I(z / 1000)', t)",
    ],
)
def test_every_covariance(model, options):
    assert_exact(follow(f"smf.{model}.fit({options})"))


@pytest.mark.slow("circuits", one_in=12)
@pytest.mark.parametrize(
    "formula",
    [
        "np.log(z) ~ x * g + I(x ** 2)",
        "y ~ 0 + g:flag",
        "y ~ C(g, Treatment('b')) + Q('x') + gaps",
        "y ~ C(school, Sum) + I(x > 0)",
        "y ~ 1",
    ],
)
def test_every_formula(formula):
    assert_exact(follow(f"smf.ols({formula!r}, t).fit()"))


@pytest.mark.slow("circuits", one_in=12)
@pytest.mark.parametrize(
    "result",
    [
        "fit.conf_int(0.1)",
        "t.assign(a=fit.fittedvalues, b=fit.resid_pearson, c=fit.predict())",
        "pd.DataFrame({'n': [fit.nobs], 'df': [fit.df_resid], 'b': [fit.params['x']]})",
    ],
)
@pytest.mark.parametrize(
    "fit",
    [
        "sm.OLS(t.y, sm.add_constant(t[['x', 'z']])).fit()",
        "sm.Logit(t.passed, sm.add_constant(t.x, prepend=False)).fit(disp=0)",
        "smf.poisson('visits ~ x + g', t).fit()",
    ],
)
def test_every_result(fit, result):
    assert_exact(follow(fit, result))


@pytest.mark.slow("circuits", one_in=12)
@pytest.mark.parametrize(
    ("fit", "result"),
    [
        ("sm.WLS(t.y.values, sm.add_constant(t.x.values), t.z.values).fit()", TABLE),
        ("smf.ols('y ~ gaps', t[t.x > 0]).fit()", "t.assign(r=fit.resid, p=fit.predict(t))"),
        (
            "smf.wls('y ~ x', t, weights=t.z).fit()",
            "pd.DataFrame({'a': [fit.rsquared], 'b': [fit.rsquared_adj]})",
        ),
        (
            "smf.logit('passed ~ x', t).fit()",
            "np.exp(fit.conf_int()).assign(odds=np.exp(fit.params)).round(3)",
        ),
        (
            "smf.ols('y ~ x', t).fit()",
            "pd.DataFrame({'a': fit.HC3_se, 'b': smf.ols('y ~ x + z', t).fit().bse})",
        ),
    ],
)
def test_every_idiom(fit, result):
    assert_exact(follow(fit, result))


@pytest.mark.slow("circuits", one_in=12)
@pytest.mark.parametrize("dtype", ["float64", "float32"])
@pytest.mark.parametrize(
    ("fit", "result"),
    [
        ("smf.ols('y ~ x + C(t.index // 2) + g', t).fit()", f"{TABLE}.loc[['x']]"),
        ("smf.gee('visits ~ x', 'school', t, family=sm.families.Poisson(), offset=t.y / 8).fit()", TABLE),
        ("smf.ols('y ~ x', t).fit()", "fit.get_prediction(t).summary_frame()"),
        ("lm.IV2SLS.from_formula('y ~ 1 + g + [x ~ passed]', t).fit()", "fit.conf_int()"),
        (
            "lm.PanelOLS(p.y, p.x, entity_effects=True).fit(cov_type='clustered', clusters=p.g)",
            "fit.std_errors",
        ),
    ],
)
def test_every_further_model(fit, result, dtype):
    assert_exact(follow(fit, result, survey().astype({"x": dtype, "y": dtype})))


@pytest.mark.slow("circuits", one_in=12)
@pytest.mark.parametrize(
    ("name", "fit"),
    [
        ("grunfeld", "smf.ols('invest ~ value + capital + firm', t).fit(cov_type='HC1')"),
        ("spector", "smf.logit('GRADE ~ GPA + TUCE + PSI', t).fit()"),
        (
            "cpunish",
            "smf.poisson('EXECUTIONS ~ INCOME + PERPOVERTY + np.log(VC100k96) + SOUTH', t).fit(maxiter=200)",
        ),
    ],
)
def test_every_bundled_data_set(name, fit):
    assert_exact(follow(fit, data=getattr(sm.datasets, name).load_pandas().data))


# Data and certified values of NIST's Statistical Reference Datasets, which are in the public domain:
# https://www.itl.nist.gov/div898/strd/lls/lls.shtml
def norris():
    path = files("scipy.stats") / "tests/data/nist_linregress/Norris.dat"
    data = pd.DataFrame(np.loadtxt(path, skiprows=60), columns=["y", "x"])
    return data, "y ~ x", [(-0.262323073774029, 0.232818234301152), (1.00211681802045, 0.429796848199937e-3)]


def pontius():
    deflections = [
        0.11019, 0.21956, 0.32949, 0.43899, 0.54803, 0.65694, 0.76562, 0.87487, 0.98292, 1.09146,
        1.20001, 1.30822, 1.41599, 1.52399, 1.63194, 1.73947, 1.84646, 1.95392, 2.06128, 2.16844,
        0.11052, 0.22018, 0.32939, 0.43886, 0.54798, 0.65739, 0.76596, 0.87474, 0.98300, 1.09150,
        1.20004, 1.30818, 1.41613, 1.52408, 1.63159, 1.73965, 1.84696, 1.95445, 2.06177, 2.16829,
    ]  # fmt: skip
    certified = [
        (0.673565789473684e-3, 0.107938612033077e-3),
        (0.732059160401003e-6, 0.157817399981659e-9),
        (-0.316081871345029e-14, 0.486652849992036e-16),
    ]
    return (
        pd.DataFrame({"y": deflections, "x": [*range(150_000, 3_000_001, 150_000)] * 2}),
        "y ~ x + I(x ** 2)",
        certified,
    )


def longley():
    certified = [
        (-3482258.63459582, 890420.383607373),
        (15.0618722713733, 84.9149257747669),
        (-0.358191792925910e-1, 0.334910077722432e-1),
        (-2.02022980381683, 0.488399681651699),
        (-1.03322686717359, 0.214274163161675),
        (-0.511041056535807e-1, 0.226073200069370),
        (1829.15146461355, 455.478499142212),
    ]
    return (
        sm.datasets.longley.load_pandas().data,
        "TOTEMP ~ GNPDEFL + GNP + UNEMP + ARMED + POP + YEAR",
        certified,
    )


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(("reference", "method"), [(norris, "pinv"), (pontius, "qr"), (longley, "pinv")])
def test_certified_results_are_proven_and_nearby_ones_are_not(reference, method):
    data, formula, certified = reference()
    followed = follow(
        f"smf.ols({formula!r}, t).fit(method={method!r})",
        "pd.DataFrame({'b': fit.params, 'se': fit.bse})",
        data,
    )
    result = pd.DataFrame(certified, followed.real.index, followed.real.columns)
    assert_exact(followed, result)
    assert_exact(followed)
    for column in result:
        with pytest.raises(StatementError):
            followed.fit(result.assign(**{column: result[column] * (1 + 1e-7)}))


@pytest.mark.parametrize(
    ("fit", "reason"),
    [
        ("smf.ols('y ~ x + I(2 * x)', t).fit()", "rank deficient: term 3"),
        ("smf.logit('I(1 * (x > 0)) ~ x', t).fit(maxiter=5)", "separation"),
        ("smf.logit('I(passed * flag) ~ x + flag', t).fit(maxiter=5)", "separation"),
        ("smf.poisson('I(visits * flag) ~ flag', t).fit(maxiter=5)", "separation"),
        ("smf.ols('y ~ C(school) * g * flag * x', t).fit()", "at most 64 terms"),
        (
            "smf.ols('y ~ x', t).fit(cov_type='HAC', cov_kwds={'maxlags': 1})",
            "not supported|is supported for",
        ),
    ],
)
def test_a_refusal_names_its_cause(fit, reason):
    with pytest.raises(StatementError, match=reason):
        follow(fit).fit()


def test_an_inaccurate_fit_is_refused_with_advice():
    with pytest.raises(StatementError, match="may not have converged"):
        follow("smf.poisson('visits ~ x', t).fit(maxiter=1)", "fit.params").fit()


def test_levels_are_those_of_the_filtered_and_computed_frame():
    frame = "t[t.g != 'a'].assign(half=t.school // 4)"
    assert_exact(follow(frame, "part = fit\nsmf.ols('y ~ g + C(half)', part).fit().params"))

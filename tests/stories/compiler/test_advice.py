"""A refusal suggests a rewrite that applies, and that compiles."""

import re
from pathlib import Path

import numpy as np
import pytest
from scipy import stats

import zkp_nb as zkp
from tests.stories.compiler.conftest import DUMMY
from zkp_nb.errors import MethodError
from zkp_nb.frontends.python.script import Location, Script
from zkp_nb.stories.compiler.advice import WAY_OUT, with_advice
from zkp_nb.stories.compiler.compilation import Problem
from zkp_nb.util.reasons import Reason

START = "from scipy import stats\nx = df.hours\n"


def refusal(job, code):
    with pytest.raises(MethodError) as caught:
        job.make(START + code)
    return caught.value.lines[1]


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    ("value", "is_equal"),
    [
        ("x.autocorr()", True),
        ("stats.gmean(x)", True),
        ("stats.hmean(x)", True),
        ("np.linalg.norm(x)", True),
        ("np.bincount(x)", False),
        ("x.ewm(3).mean()", False),
        ("np.random.rand(len(x))", False),
    ],
)
def test_the_suggested_code_compiles(job, value, is_equal):
    rewrite = re.findall("`(.+?)`", refusal(job, f"out = {value}"))[-1]
    job.make(f"{START}out = {rewrite}")
    if is_equal:
        names = {"np": np, "stats": stats, "x": DUMMY.hours}
        assert np.allclose(eval(value, names), eval(rewrite, names))  # noqa: S307


@pytest.mark.parametrize(
    "value",
    [
        "linear_model.Ridge().fit(X, x).intercept_",
        "tree.DecisionTreeRegressor().fit(X, x).predict(X).max()",
        "tree.DecisionTreeRegressor().fit(X, x).feature_importances_[0]",
        "model_selection.cross_val_score(linear_model.Ridge(), X, x).max()",
    ],
)
def test_a_fitted_estimator_is_said_to_be_outside_methods(job, value):
    line = refusal(
        job, f"from sklearn import linear_model, model_selection, tree\nX = df[['pay']]\nout = {value}"
    )
    assert line.endswith("statsmodels for a regression, or read the model's predictions from a source.")
    assert "variable" not in line


def test_a_format_gets_a_fixed_number_of_decimals(job):
    assert "`.2f`" in refusal(job, "out = f'{x.mean():.3g}'")
    job.make(START + "out = f'{x.mean():.2f}'")


def test_a_caller_in_python_is_told_of_keywords(job):
    (job.folder / "job.agreement").touch()
    with pytest.raises(MethodError, match=r"with out=, or replace it with force=True\.$"):
        zkp.agree("job.py", by="Union")
    (job.folder / "used columns.csv").write_text("name\npay\n")
    code = "out = pd.read_csv('staff.csv', usecols=[*pd.read_csv('used columns.csv').name]).sum()"
    assert "--public 'used columns.csv'" in refusal(job, code)
    with pytest.raises(MethodError, match=r"add public=\['used columns.csv'\]\."):
        zkp.make_method("job.py")


def test_advice_follows_the_code_and_not_the_words():
    def rewrite_for(cause):
        return with_advice(Problem(Location("job.py", 1), cause), Script("job.py", Path())).rewrite

    assert "`.2f`" in rewrite_for(Reason("Other words.", code="unsupported-format"))
    assert rewrite_for("This format is not supported. Use `ewm`.") == WAY_OUT


def test_an_unknown_column_keeps_its_own_advice(job):
    assert refusal(job, "out = np.reciprocal(x).sum()").endswith("gives integers. Write `1 / x`.")

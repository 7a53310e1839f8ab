"""Each equivalent gives what its library gives, or nothing."""

from inspect import Parameter
from pkgutil import resolve_name

import pytest

from tests.stories.methods.equivalents.comparing import (
    DUMMY,
    assert_method_agrees,
    assert_refused,
    assert_tracked,
    compile_case,
    read_cases,
    run_case,
)
from zkp_nb.frontends.equivalents.registry import MODULES, equivalent_of, paths_in
from zkp_nb.frontends.signatures.counterparts import real_signatures
from zkp_nb.proving.evaluation.plans import ConditionFailed, evaluate
from zkp_nb.stories.methods.evaluation.comparison import compare

CASES = read_cases("cases.txt")


@pytest.mark.slow("methods", one_in=9)
@pytest.mark.parametrize("case", CASES)
def test_a_method_agrees_with_the_library(case, tmp_path):
    assert_method_agrees(case, tmp_path)


@pytest.mark.slow("methods")
@pytest.mark.parametrize("case", CASES[1::3])
def test_tracking_proves_the_result(case):
    assert_tracked(case)


@pytest.mark.parametrize(
    "call",
    [
        "np.cov(d.x, fweights=d.s)",
        "np.quantile(d.x, 0.5, weights=d.w - 2, method='inverted_cdf')",
        "sk.f1_score(d.t, d.p)",
        "sk.f1_score(d.y + 2, d.p + 2)",
        "sk.accuracy_score(d.y, d.s)",
        "sk.accuracy_score(d.y, d.p[d.y == 1])",
        "sk.accuracy_score(d.y[d.y > 1], d.p[d.y > 1])",
        "sk.confusion_matrix(d.y, d.p, labels=[5, 6])[0, 0]",
        "sk.roc_auc_score(d.a, d.s)",
        "sk.log_loss(d.y * 0, d.s)",
        "sk.brier_score_loss(d.y, d.x)",
        "fl.true_positive_rate(d.y + 1, d.p + 1)",
        "fl.demographic_parity_ratio(d.y, d.p, sensitive_features=d.g.where(d.y == 1))",
    ],
)
def test_no_result_where_the_library_raises(call, tmp_path):
    with pytest.raises((ValueError, TypeError)):
        run_case(f"{call},", DUMMY)
    with pytest.raises(ConditionFailed):
        evaluate(compile_case(f"{call},", tmp_path).template, {"d": DUMMY})


@pytest.mark.parametrize(
    ("call", "cause"),
    [
        ("sk.roc_auc_score(d.y, d.s, max_fpr=0.5)", "`max_fpr`"),
        ("sk.r2_score(d.x, d.s, force_finite=False)", "`force_finite`"),
        ("sk.f1_score(d.y, d.p, average='samples')", "`average`"),
        ("sk.f1_score(d.a, d.b, average='macro', labels=d.a.unique())", "`labels`"),
        ("sk.mean_squared_error(d[['x', 's']], d[['t', 'w']])", "single columns"),
        ("sm.SurvfuncRight(d.t, d.y, d.p).quantile(0.5)", "`entry`"),
        ("sm.stats.DescrStatsW(d.x).tconfint_mean(alternative='larger')[0]", "`alternative`"),
        ("sm.stats.proportion_confint(d.y.sum(), len(d), method='beta')[0]", "`method`"),
        (
            "fl.MetricFrame(metrics=fl.count, y_true=d.y, y_pred=d.p, sensitive_features=d.g, n_boot=9).overall",
            "`n_boot`",
        ),
        ("d.apply(lambda r: stats.iqr([r.x, r.s, r.t]), axis=1).max()", ""),
        ("np.cov(d[['x', 's']])[0, 0]", "each row"),
        ("d.groupby('g').x.agg(lambda x: stats.ranksums(x, x * 2)[0]).max()", "inside `apply`"),
        ("m = sk.confusion_matrix(d.y, d.p); m[0][0] = 0; m[0, 0]", "shares its memory"),
        ("m = sk.confusion_matrix(d.y, d.p); v = m.ravel(); m *= 2; v[0]", "shares its memory"),
    ],
)
def test_unmodelled_code_is_refused(call, cause, tmp_path):
    assert_refused(call, cause, tmp_path)


def test_a_confusion_matrix_requires_the_classes_of_the_dummy_data(tmp_path):
    template = compile_case(code := "sk.confusion_matrix(d.y, d.p)", tmp_path).template
    assert not compare(template, {"d": DUMMY}, run_case(code, DUMMY))
    with pytest.raises(ConditionFailed):
        evaluate(template, {"d": DUMMY.assign(p=DUMMY.p * 2)})


@pytest.mark.parametrize("library", sorted(MODULES.keys() - {"lifelines"}))
def test_names_and_defaults_are_those_of_the_library(library):
    for path in paths_in(library):
        assert callable(resolve_name(path))
        binding = equivalent_of(path).binding
        for real in real_signatures(binding.owners, binding.name, may_import=True):
            for name, default in binding.parameters.defaults.items():
                if name in real.parameters and default is not Parameter.empty:
                    # scikit-learn writes "warn" for a default that still holds and will change.
                    assert real.parameters[name].default in (default, "warn"), (path, name)

"""Rules on row order, categories, imputers and tests of significance that tidy dummy data do not show."""

import pytest

from tests.stories.compiler.conftest import DUMMY
from zkp_nb.errors import MethodError
from zkp_nb.proving.evaluation.plans import bind_frames
from zkp_nb.stories.methods.evaluation.comparison import compare_table

IMPUTER = "from sklearn.impute import SimpleImputer; X = df[['hours', 'pay']].assign(twice=2 * df.pay); "
STATS = "from scipy import stats; "
TOTALS = "df['total'] = df.pay.cumsum(); "
NO_HOURS = DUMMY.assign(hours=float("nan"))
NEGATIVE = DUMMY.assign(pay=-DUMMY.pay)
SORTED = DUMMY.sort_values("pay", ignore_index=True)


@pytest.mark.slow("methods", one_in=4)
@pytest.mark.parametrize(
    ("code", "real"),
    [
        (
            "out = df.groupby('sex', group_keys=False).pay.apply(lambda pay: pay.sort_values()).head(5).sum()",
            SORTED,
        ),
        (
            "df['unit'] = df.team.astype('category'); other = df.loc[df.team == 'a', ['team']]; "
            "out = df.merge(other, left_on='unit', right_on='team').unit.value_counts().min()",
            SORTED,
        ),
        ("out = pd.get_dummies(df.team.astype('category').cat.add_categories('z')).mean().mean()", SORTED),
        (
            TOTALS + "df = df.sort_values('total'); out = pd.merge_asof(df, df, on='total').pay_y.sum()",
            NEGATIVE,
        ),
        ("out = df.groupby(['sex', 'hours']).pay.sum().loc[('F', slice(2, 7))].sum()", SORTED),
        (
            IMPUTER
            + "out = SimpleImputer(strategy='constant', keep_empty_features=True).fit_transform(X).mean()",
            NO_HOURS,
        ),
        ("high = (pay for pay in df.pay if pay > 30); out = sum(high) + sum(high)", NEGATIVE),
        ("high = (pay > 30 for pay in df.pay); out = int(any(high))", NEGATIVE),
        ("high = [pay for pay in df.pay if pay > 30]; out = sum(high) if any(high) else 0", NEGATIVE),
        (
            """
            from scipy import stats
            try:
                out = stats.ttest_1samp(df.hours, 1, nan_policy='raise').statistic
            except ValueError:
                out = -1.0
            """,
            DUMMY.assign(hours=[1, None, 4] * 4),
        ),
    ],
)
def test_the_method_follows_the_library(job, code, real):
    template = job.template(code)
    for table in (DUMMY, real):
        assert not compare_table(template, bind_frames({"staff": table}), job.run(table))


@pytest.mark.slow("methods", one_in=4)
@pytest.mark.parametrize(
    ("code", "violating"),
    [
        (IMPUTER + "out = SimpleImputer().fit_transform(X)[:, 1].mean()", NO_HOURS),
        (IMPUTER + "out = SimpleImputer(strategy='constant').fit_transform(X).mean()", NO_HOURS),
        (
            IMPUTER + "from sklearn.compose import make_column_transformer; "
            "steps = make_column_transformer((SimpleImputer(), ['hours']), remainder='passthrough'); "
            "out = steps.fit_transform(X)[:, 1].mean()",
            NO_HOURS,
        ),
        (
            IMPUTER + "from sklearn.pipeline import make_pipeline; "
            "out = make_pipeline(SimpleImputer(), 'passthrough').fit_transform(X)[:, 1].mean()",
            NO_HOURS,
        ),
        (TOTALS + "out = pd.merge_asof(df, df, on='total').pay_y.sum()", NEGATIVE),
        (
            TOTALS + "out = df.assign(one=1).set_index(['one', 'total']).pay.loc[(1, slice(-99, 99))].sum()",
            NEGATIVE,
        ),
        ("out = np.digitize(df.pay, [30, df.pay.max()]).sum()", NEGATIVE),
        (
            STATS + "out = stats.chi2_contingency(df.groupby('sex')[['pay', 'hours']].sum())[1]",
            DUMMY.assign(hours=0),
        ),
        (STATS + "out = stats.spearmanr(df.pay, df.hours, nan_policy='raise')[0]", NO_HOURS),
    ],
)
def test_an_assumption_is_a_condition(job, code, violating):
    job.assert_condition(code, violating)


@pytest.mark.parametrize("use", ["any(high)", "for pay in high:\n    if pay > 40: break"])
def test_the_rest_of_a_partly_consumed_generator_is_refused(job, use):
    with pytest.raises(MethodError, match="Make a list of it"):
        job.make(f"high = (pay for pay in df.pay if pay > 30)\n{use}\nout = sum(high)")

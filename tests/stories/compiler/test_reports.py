"""Steps of published reports, from the script to the table that it writes."""

import pytest


@pytest.mark.slow("methods", one_in=4)
@pytest.mark.parametrize(
    "code",
    [
        "out = df.groupby('sex').size().apply(lambda n: '<5' if n < 5 else n).rename('n')",
        "out = pd.crosstab(df.team, df.sex).map(lambda n: 'none' if n < 1 else n)",
        "out = pd.crosstab(df.hours, df.sex, margins=True)",
        "out = sum(row['pay'] for row in df.to_dict('records') if row.get('sex') == 'F')",
        "out = pd.DataFrame([{'F': df.groupby('sex').pay.mean().get('F', 0)}])",
        "from sklearn.metrics import roc_auc_score\nout = roc_auc_score(df.sex == 'F', df.hours)",
        "out = pd.DataFrame(columns=['a', 'b'])\nout.loc[len(out)] = ['pay', df.pay.sum()]",
        "assert df.pay.is_unique\nout = 1 + len(df) if 'X' in df.sex.values else 0",
    ],
)
def test_the_method_gives_what_the_script_writes(job, code):
    job.assert_same(code)


def test_null_words_that_are_the_default_change_nothing(job):
    code = "out = pd.read_csv('staff.csv', sep=','{}).pay.sum()"
    assert job.template(code.format(", na_values=['None', 'NA']")).plan == job.template(code.format("")).plan

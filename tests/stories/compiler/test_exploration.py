"""The everyday pandas of exploratory notebooks agrees with pandas."""

from pathlib import Path

import numpy as np
import pandas as pd
import pytest

from tests.stories.compiler.conftest import DUMMY
from zkp_nb.errors import MethodError
from zkp_nb.frontends.python.script import Script, ShownOptions
from zkp_nb.proving.evaluation.plans import evaluate
from zkp_nb.stories.methods.evaluation.comparison import compare
from zkp_nb.stories.methods.making.scripts import make_method

MEANS = "means = df[['pay', 'hours']].mean()\n"


def survey(rows):
    random = np.random.default_rng(rows)
    table = pd.DataFrame(
        {
            "sex": np.resize([*"FMF"], rows),
            "team": random.choice([*"abc"], rows),
            "pay": 20 + 3.25 * random.permutation(rows),
            "hours": random.integers(1, 9, rows),
            "left": random.integers(0, 2, rows),
            "day": [f"202{row % 2}-0{1 + row % 4}-1{row % 7}" for row in range(rows)],
        }
    )
    table.loc[3, "pay"] = None
    table.loc[5, "team"] = None
    return table


@pytest.mark.slow("methods", one_in=48)
@pytest.mark.filterwarnings("ignore::FutureWarning")
@pytest.mark.parametrize("line", Path(__file__).with_name("exploration.txt").read_text().splitlines()[1:])
def test_an_idiom_agrees_with_pandas_on_other_data(job, line):
    statements, _, expression = line.rpartition(" ;; ")
    if "stats." in line:
        pytest.importorskip("scipy")
        statements = f"from scipy import stats\n{statements}"
    statements = statements.replace("\\n", "\n")
    code = f"days = pd.to_datetime(df.day)\n{statements}\nout = {expression}"
    template = job.make(code, survey(30)).method.outputs["out"]
    assert not compare(template, {"staff": survey(41)}, job.run(survey(41)))


def test_a_loop_over_the_axes_of_a_figure_has_their_length(job):
    template = job.template("""
        import matplotlib.pyplot as plt
        figure, axes = plt.subplots(2, ncols=2)
        out = sum(len(df) for _ in zip(range(9), axes.flatten())) + len(axes[0])
    """)
    assert evaluate(template, {"staff": DUMMY})["out"].tolist() == [4 * len(DUMMY) + 2]


@pytest.mark.slow("methods", one_in=4)
@pytest.mark.parametrize(
    "code",
    [
        MEANS + "out = means @ df[['hours', 'pay']].max()",
        MEANS + "out = [2, 3] @ means",
        MEANS + "out = df[['pay', 'hours']].melt().groupby('variable').value.sum() @ means",
        "out = df.pay @ df[['pay', 'hours']]",
        "out = df.pay.where(df.pay > 30).dot(df.hours)",
        "out = df.pay.groupby(df.team).apply(lambda pay: {'low': pay.min(), 'high': pay.max()}).unstack()",
        "out = df.team.where(df.hours > 3).map(lambda team: team[:1] + '!', na_action='ignore')",
        "out = df.team.where(df.hours > 3).apply(lambda team: team[0] if isinstance(team, str) else '-')",
    ],
)
def test_the_method_agrees_with_pandas(job, code):
    job.assert_same(code)


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    "use",
    [
        "team[:2]",
        "team[0]",
        "'a' in team",
        "'x' + team",
        "team < 'b'",
        "re.sub('a', 'x', team)",
    ],
)
def test_a_function_that_needs_a_string_makes_that_a_condition(job, use):
    incomplete = DUMMY.assign(team=DUMMY.team.where(DUMMY.index > 0))
    job.assert_condition(f"import re\nout = df.team.apply(lambda team: {use})", incomplete)


@pytest.mark.slow("methods")
def test_a_range_of_labels_selects_estimates_beside_an_absorbed_factor(job):
    pytest.importorskip("statsmodels")
    job.assert_same("""
        import statsmodels.formula.api as smf
        df['square'] = df.hours**2
        out = smf.ols('pay ~ hours + C(team) + square', df).fit().params['hours':'square'].round(3)
    """)


@pytest.mark.slow("methods")
@pytest.mark.parametrize(
    "pivot", ["df.groupby('sex').team.value_counts().unstack()", "pd.crosstab(df.sex, df.team, margins=True)"]
)
def test_a_transposed_pivot_takes_other_categories(job, pivot):
    job.assert_same(f"out = {pivot}.T.loc[['a']]")


@pytest.mark.parametrize(
    "use", ["select_dtypes('number').shape[1] + len(df)", "describe()", "sum(numeric_only=True)"]
)
def test_a_column_of_an_unknown_type_is_not_left_out(job, use):
    with pytest.raises(MethodError, match="other_library"):
        job.make(f"import other_library\ndf['new'] = other_library.values()\nout = df.{use}")


@pytest.mark.parametrize(("first_team", "confirmed"), [("a", 2), ("rare", 1)])
def test_a_shown_result_lists_categories_only_if_none_is_rare(job, first_team, confirmed):
    table = survey(30)
    table.loc[0, "team"] = first_team
    table.to_csv("staff.csv", index=False)
    Path("job.py").write_text(
        "import pandas as pd\ndf = pd.read_csv('staff.csv')\nprint(len(df))\nprint(pd.get_dummies(df.team).shape)"
    )
    made = make_method(Script("job.py", job.folder, shown=ShownOptions(True)), check=False)
    assert len(made.method.outputs) == confirmed


@pytest.mark.parametrize("record", ["dict", "pd.Series"])
def test_the_statistics_of_a_function_keep_their_order(job, record):
    summary = f"lambda pay: {record}({{'low': pay.min(), 'high': pay.max()}})"
    template = job.template(f"out = df.groupby('team').pay.apply({summary}).unstack()")
    assert [*evaluate(template, {"staff": DUMMY})] == [*job.run(DUMMY), "team"]

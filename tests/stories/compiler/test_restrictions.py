"""A script without a general translation gets a method for data that are shaped like the dummy data."""

import pytest

from tests.stories.compiler.conftest import DUMMY, staff
from zkp_nb.errors import MethodError
from zkp_nb.proving.evaluation.plans import ConditionFailed, bind_frames, evaluate
from zkp_nb.stories.methods.evaluation.comparison import compare_table

ALIKE = staff(17)
PER_TEAM = "out = pd.DataFrame([{f'pay_{team}': rows.pay.sum() for team, rows in df.groupby('team')}])"


@pytest.mark.slow("methods", one_in=4)
@pytest.mark.parametrize(
    ("code", "violating"),
    [
        ("out = df.assign(high=df.pay.where(df.pay > 99)).dropna(axis=1, how='all')", staff(9, low=90)),
        ("out = df[[name for name in df if df[name].nunique() > 2]]", staff(12, "FMX")),
        (PER_TEAM, staff(20, teams="abc")),
        (PER_TEAM, staff(20, teams="a")),
        (PER_TEAM, staff(20, teams="ac")),
        ("out = [df[df.sex == sex] for sex in df.sex.unique()][0]", staff(12, "MF")),
        (
            "out = pd.DataFrame([{f'n_{sex}': n for sex, n in df.groupby('sex').size().items()}])",
            staff(9, "F"),
        ),
        (
            "out = df.groupby('sex').apply(lambda rows: rows.groupby('team').pay.sum())",
            DUMMY.assign(team=DUMMY.sex),
        ),
        ("out = df.pay\nif out.max() > 99:\n    out = np.sin(out)", staff(9, low=90)),
        ("out = len(df)\nwhile out > 5:\n    out -= 4\nelse:\n    out *= 2", staff(22)),
    ],
)
def test_a_restriction_is_reported_and_is_a_condition(job, code, violating):
    method, report, _ = job.make(code)
    assert any("the real data must" in line for line in report)
    assert not compare_table(method.outputs["out"], bind_frames({"staff": ALIKE}), job.run(ALIKE))
    with pytest.raises(ConditionFailed):
        evaluate(method.outputs["out"], {"staff": violating})


def test_only_the_loop_that_needs_it_is_restricted(job):
    method, report, _ = job.make("""
        out = sum(len(rows) for _, rows in df.groupby("sex"))
        for team, rows in df.groupby("team"):
            rows.to_csv(f"{team}.csv", index=False)
    """)
    assert [*method.outputs] == ["a", "b", "out"]
    assert ["job.py:4" in line for line in report if "real data" in line] == [True]


@pytest.mark.parametrize(
    "code",
    [
        "out = df.pay\nif out.max() < 99:\n    out = np.sin(out)",
        "out = pd.DataFrame([{f'n_{sex}': n for sex, n in df.sex.value_counts().items()}])",
    ],
)
def test_no_restriction_excludes_the_dummy_data_or_fixes_a_ranking(job, code):
    with pytest.raises(MethodError):
        job.make(code)

"""The findings on each kind of result, on real data that are unlike the dummy data."""

import numpy as np
import pandas as pd
import pytest

from tests.stories.methods.shown.notebooks import make, staff
from zkp_nb.stories.methods.checks.review import review_method

# One person sits on the board and is paid most. Every other group has at least ten people.
KINDS = {
    "df.sex.unique()": "",
    "(df.pay // 10**7).unique()": "",
    "df.sex.nunique()": "",
    "df.desk.mode()": "",
    "df.desk.value_counts().idxmax()": "",
    "df.age.max()": "",
    "df.isna().sum()": "",
    "df.groupby('sex').pay.agg(['sum', 'mean', 'median', 'std'])": "",
    "df.sex.value_counts(normalize=True)": "",
    "df.pivot_table(index='age', columns='sex', values='pay', margins=True)": "",
    "df.groupby('name').pay.sum().mean()": "",
    "(df.pay / df.pay.max()).groupby(df.sex).mean()": "difference",
    "(df.pay - df.groupby('age').pay.transform('mean')).groupby(df.sex).mean()": "",
    "df.groupby('age').pay.sum().diff()": "",
    "df[['age', 'pay']].corr()": "",
    "for sex, own in df.groupby('sex'):\n    print(sex, own.pay.mean())": "",
    "df.desk.unique()": "small-group",
    "df.groupby('desk').pay.mean().idxmax()": "small-group",
    "df.groupby('desk').pay.mean()": "small-group",
    "len(df) - (df.desk != 'board').sum()": "small-group",
    "pd.crosstab(df.desk, df.sex)": "small-group",
    "pd.crosstab(df.sex, df.sex.str.lower())": "small-group",
    "df.assign(own=df.sex).pivot_table('pay', 'sex', 'own')": "small-group",
    "df.assign(own=df.sex).pivot_table('pay', 'sex', 'own', 'sum', fill_value=0)": "small-group",
    "counts = pd.crosstab(df.sex, df.sex.str.lower())\ncounts.where(counts > 9)": "",
    "df.boxplot('pay', showfliers=False)": "extreme",
    "(df.pay % 1000).hist(bins=3)": "extreme",
    "df.groupby(df.pay.min() + df.age * 1000).size()": "extreme",
    "df.groupby(df.pay > 2 * df.pay.min()).age.mean()": "",
    "df.pay.describe()": "extreme",
    "df.pay.max() - df.pay.mean()": "extreme",
    "df.pay.quantile(0.999)": "extreme",
    "df.groupby('name').pay.sum().max()": "extreme",
    "(df.pay**3).mean()": "extreme",
    "df[df.desk != 'board'].groupby('sex').pay.sum()": "difference",
    "df.groupby('desk').pay.sum().where(df.groupby('desk').name.nunique() > 9)": "difference",
    "df.groupby('name').pay.sum()": "single-people",
    "print(df.groupby('name').pay.sum().idxmax())": "single-people",
    "df.name.str.upper().max()": "single-people",
    "df.pay.value_counts()": "single-people",
    "pd.crosstab(df.sex, df[df.pay > 88_000].name)": "single-people",
    "df[df.name == 'Ada'].pay.sum()": "single-people",
}


@pytest.fixture(scope="module")
def method(tmp_path_factory):
    return make(tmp_path_factory.mktemp("notebook"), *KINDS, is_reviewed=True).method


def payroll(months):
    people = staff(140, seed=5).assign(age=np.arange(140) % 4 + 30)
    people.loc[7, ["name", "desk", "pay"]] = "Ada", "board", 987_654
    return pd.concat([people] * months, ignore_index=True)


@pytest.mark.parametrize("months", [1, 12, pytest.param(500, marks=pytest.mark.slow("methods"))])
def test_people_are_counted_however_many_rows_each_has(method, months):
    review = review_method(method, {"staff": payroll(months)})
    assert review.assumptions == ("Assumed: each `name` in `staff` is a person.",)
    kinds = {}
    for code, result in zip(KINDS, method.notebook.results(), strict=True):
        own = [finding.kind for finding in review.findings if finding.result == result.name]
        kinds[code] = " ".join(own) if result.status == "confirmed" else f"{result.status} {result.reason}"
    assert kinds == KINDS
    assert not any(value in repr(review) for value in ("Ada", "board", "987"))


def test_data_that_are_not_about_people_have_no_findings(method):
    assert review_method(method, {"staff": payroll(1)}, person="none").findings == ()


def test_a_missing_month_of_a_few_people_is_a_difference(tmp_path):
    method = make(tmp_path, "df.pay.sum()", "df[df.pay < 10**6].groupby('sex').pay.sum()").method
    real = payroll(3)
    for rows, names in (
        ([], []),
        ([3], ["difference:cell_3"]),
        ([3, 143], ["difference:cell_3"]),
        ([3, 4], ["difference:cell_3"]),
        (range(3, 13), []),
    ):
        table = real.assign(pay=real.pay.mask(real.index.isin(rows), 10**6))
        assert [finding.name for finding in review_method(method, {"staff": table}).findings] == names


def test_only_rows_by_construction_are_withheld_before_the_review(tmp_path):
    desks = pd.DataFrame({"desk": ["city", "science", "sport"], "rooms": [3, 4, 5]})
    desks.to_csv(tmp_path / "desks.csv", index=False)
    method = make(
        tmp_path,
        "desks = pd.read_csv('desks.csv')\ndesks.merge(df.groupby('desk', as_index=False).pay.sum())",
        "df.merge(desks).head()",
        "df.loc[df.pay.idxmax(), 'desk']",
        "df.merge(desks, how='left').groupby('sex').rooms.mean()",
        is_reviewed=True,
    ).method
    assert [(result.status, result.needs_review) for result in method.notebook.results()] == [
        ("confirmed", True),
        ("withheld", False),
        ("withheld", False),
        ("confirmed", False),
    ]
    assert method.version == 4
    assert review_method(method, {"staff": staff(140), "desks": desks}).findings == ()
    alone = review_method(method, {"staff": staff(140)})
    assert [finding.name for finding in alone.findings] == ["single-people:cell_2", "unreviewed:cell_5"]

"""What follows about one person from figures that each rest on many people."""

import numpy as np
import pandas as pd
import pytest

from tests.stories.methods.shown.notebooks import make, staff
from zkp_nb.stories.methods.checks.review import review_method

OLS = "import statsmodels.formula.api as smf\nsmf.ols('pay ~ {}', df).fit().params"
BLANKED = "counts = df.groupby({}).size()\ncounts.where(counts >= 10)"


def payroll(months=1):
    """One person sits on the board, is paid most, and is the only one aged 60. Everybody in sport is ill."""
    people = staff(140, seed=5).assign(age=np.arange(140) % 4 + 30)
    people.loc[7, ["desk", "pay", "age"]] = "board", 187_345, 60
    people["ill"] = ((people.desk == "sport") | (people.index % 2 == 0)).astype(int)
    people["bonus"] = people.pay.where((people.desk == "sport") | (people.index % 3 > 0))
    people["seen"] = pd.date_range("2024-01-01", periods=140).strftime("%Y-%m-%d")
    people["born"] = people.seen.str.replace("2024", "1980")
    return pd.concat([people] * months, ignore_index=True)


def review_of(folder, *cells, months=1):
    dummy = payroll(2).assign(name=[f"Dummy{row}" for row in range(280)], pay=range(280))
    dummy.loc[:19, "desk"] = "board"
    method = make(folder, *cells, dummy=dummy, is_reviewed=True).method
    assert [result for result in method.notebook.results() if result.status != "confirmed"] == []
    return review_method(method, {"staff": payroll(months)})


@pytest.mark.parametrize(
    ("cells", "is_found"),
    [
        (["df.pay.mean()", "df.pay.clip(upper=100_000).mean()"], True),
        (["df.groupby('sex').pay.sum()", "df.pay.mask(df.desk == 'board', 1).groupby(df.sex).sum()"], True),
        (
            [
                "df.groupby('sex').pay.mean()",
                "(df.groupby('sex').pay.transform('max') - df.pay).groupby(df.sex).mean()",
            ],
            True,
        ),
        (["df.pay.mean()", "(df.pay / df.pay.max()).mean()"], True),
        (
            ["df.pay.mean()", "df.pay.clip(upper=70_000).mean()", "(df.pay / 12).mean()", "df.pay.sum()"],
            False,
        ),
        (["df.age.mean()", "(df.pay.max() - df.pay).mean()"], False),
        (["df.pay.mean()", "df.groupby('name').pay.max().mean()"], False),
        (["df.pay.mean()", "(df.groupby('age').pay.transform('max') - df.pay).mean()"], False),
    ],
)
def test_totals_of_the_same_rows_can_differ_by_one_person(tmp_path, cells, is_found):
    findings = review_of(tmp_path, *cells, months=3).findings
    expected = [("difference:cell_3", ("cell_2",), True)] if is_found else []
    assert [(finding.name, finding.others, finding._is_advisory) for finding in findings] == expected


def test_small_groups_that_a_reader_can_infer(tmp_path):
    large = "df[df.desk != 'board']"
    clauses = {
        f"{large}.groupby('desk').ill.mean()": "a rate",
        "(100 * (df.ill == 0)).groupby(df.desk == 'sport').mean()": "a rate",
        "df.groupby(df.desk == 'sport').ill.sum() / df.groupby(df.desk == 'sport').size()": "a rate",
        "df.groupby('sex').ill.mean()": "",
        "df.bonus.isna().groupby(df.desk == 'sport').mean()": "",
        "(df.pay > 0).mean()": "",
        OLS.format("C(desk)"): "a regression",
        OLS.format("C(desk) + C(sex) + ill"): "a regression",
        OLS.format("C(sex) + age"): "",
        BLANKED.format("'desk'"): "a blank",
        BLANKED.format("'age'"): "a label",
        BLANKED.format("['desk', 'ill']"): "a label",
        "counts = df[df.ill == 0].groupby('desk').size()\ncounts.where(counts >= 10)": "",
    }
    review = review_of(tmp_path, *clauses)
    found = {finding.result: finding for finding in review.findings if finding.kind == "small-group"}
    assert all(finding._is_advisory and finding.places for finding in found.values())
    sentences = [str(found.get(f"cell_{number}", "")) for number in range(2, len(clauses) + 2)]
    assert dict(zip(clauses, (" ".join(text.split()[2:4]) for text in sentences), strict=True)) == clauses
    assert not any(value in repr(review) for value in ("board", "sport", "187"))


def test_a_reference_level_is_one_person_however_many_rows_it_has(tmp_path):
    (finding,) = review_of(tmp_path, OLS.format("C(desk)"), months=12).findings
    assert finding.name == "small-group:cell_2"


def test_a_date_range_is_no_finding(tmp_path):
    kinds = {
        "print(df.seen.min(), df.seen.max())": "",
        "pd.to_datetime(df.seen).groupby(df.sex).agg(['min', 'max'])": "",
        "pd.to_datetime(df.seen).groupby(df.desk).max()": "extreme",
        "df.born.min()": "extreme",
        "pd.to_datetime(df.born).max()": "extreme",
    }
    findings = {finding.result: finding.kind for finding in review_of(tmp_path, *kinds).findings}
    assert [findings.get(f"cell_{number}", "") for number in range(2, 7)] == list(kinds.values())


@pytest.mark.parametrize("columns", [["name", "pay"], ["pay"]])
def test_two_readings_of_a_file_are_the_same_rows(tmp_path, columns):
    again = (
        f"few = pd.read_csv('staff.csv', usecols={columns}, na_values='-')\nfew[few.pay < 100_000].pay.sum()"
    )
    method = make(tmp_path, "df.pay.sum()", again).method
    first, second = method.sources
    real = payroll(3)
    (finding,) = review_method(method, {first: real, second: real[columns]}).findings
    assert (finding.name, finding._is_advisory) == ("difference:cell_3", True)
    assert not review_method(method, {first: real, second: real.assign(pay=real.pay + 1)[columns]}).findings


def test_a_column_of_names_outweighs_a_first_heading_of_places(tmp_path):
    names = [f"{first} {last}" for first in ("Ada", "Bo", "Cy", "Di") for last in ("Ames", "Bell", "de Cole")]
    shops = pd.DataFrame(
        {"store": [f"Shop {row}" for row in range(12)], "manager": names, "days": [4, 5] * 6}
    )
    cells = ["df.groupby('manager').days.sum()", "df.groupby('store').days.sum()", "df.days.mean()"]
    method = make(tmp_path, *cells, dummy=pd.concat([shops] * 10), is_reviewed=True).method
    named, by_store = review_method(method, {"staff": shops}).findings
    assert named.name == "single-people:cell_2"
    assert (by_store.name, by_store._is_advisory) == ("small-group:cell_3", True)
    assert not review_method(method, {"staff": shops.assign(manager=["yes", "no"] * 6)}).findings

    shops.assign(region=["north", "south"] * 6).to_csv(tmp_path / "shops.csv", index=False)
    joined = "df.merge(pd.read_csv('shops.csv'), on='store').groupby('{}').pay.mean()"
    people = staff(240).assign(store=[*shops.store] * 20)
    method = make(
        tmp_path, joined.format("region"), joined.format("manager"), dummy=people, is_reviewed=True
    ).method
    review = review_method(method, {"staff": people, "shops": pd.read_csv(tmp_path / "shops.csv")})
    assert [finding.name for finding in review.findings] == ["single-people:cell_3"]

"""A covered answer reads one column at a time, and only counts. The fixtures show what would leak."""

import random

import pandas as pd
import pytest

from tests.stories.questions.tables import COUNTS, NO_COUNT, published_desk

TOP = 183_457
DEDUCTION = 7_311
FLAGS = "count(*) FILTER (pay > 40000) a, count(*) FILTER (pay > 50000) b"


@pytest.fixture
def staff():
    """Three teams, in each of which the ages 20 to 59 occur once."""
    return pd.DataFrame({"team": "abc"[row % 3], "age": 20 + row // 3} for row in range(120))


@pytest.fixture
def deductions(staff):
    """One person of each team has a deduction."""
    draw = random.Random(1)
    staff["pay"] = [draw.randrange(30_000, 60_000) for _ in staff.index]
    staff["net"] = staff.pay - 2_000
    staff.loc[:2, "net"] -= [DEDUCTION, 5_000, 4_000]
    team = staff[staff.team == "a"]
    assert team.pay.sum() - team.net.sum() - 2_000 * len(team) == DEDUCTION
    return published_desk(staff, ["SELECT avg(pay) p, avg(net) n FROM staff WHERE team <> 'x'"])


@pytest.fixture
def scale(staff):
    """The pay follows from the grade, except for the director's."""
    staff["grade"] = staff.age % 3
    staff["pay"] = 30_000 + 15_000 * staff.grade
    staff.loc[0, "pay"] = TOP
    team = staff[staff.team == "a"]
    steps = (team.pay > 40_000).sum() + (team.pay > 50_000).sum()
    assert steps == team.grade.sum()
    assert team.pay.sum() - 30_000 * len(team) - 15_000 * steps + 60_000 == TOP
    return published_desk(staff, [f"SELECT avg(pay) p, avg(grade) g, {FLAGS} FROM staff WHERE team <> 'x'"])


def test_two_columns_that_differ_in_one_person(deductions):
    assert NO_COUNT in deductions.answer("SELECT sum(pay) p, sum(net) n FROM staff WHERE team = 'a'")[0]
    assert not deductions.is_covered


@pytest.mark.parametrize("steps", [FLAGS, "sum(grade) g"], ids=["flags", "grades"])
def test_a_second_sum_that_explains_the_first(scale, steps):
    assert NO_COUNT in scale.answer(f"SELECT count(*) n, sum(pay) p, {steps} FROM staff WHERE team = 'a'")[0]


@pytest.mark.parametrize(
    "query",
    [
        f"SELECT count(*) n, {FLAGS} FROM staff",
        "SELECT grade, count(*) n FROM staff GROUP BY grade",
        "SELECT pay, count(*) n FROM staff WHERE pay < 100000 GROUP BY pay",
    ],
    ids=["flags", "grades", "steps without the director"],
)
def test_counts_that_explain_the_storys_total(scale, query):
    assert "not covered" in scale.answer(query)[0]


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    "figure",
    [
        "SELECT avg(age) a FROM staff WHERE is_ill = 1",
        "SELECT stddev(age) a FROM staff WHERE is_ill = 1",
        "SELECT median(age) a FROM staff WHERE is_ill = 1",
        "SELECT avg(a) a FROM (SELECT sex, avg(age) a FROM staff GROUP BY sex)",
    ],
)
@pytest.mark.parametrize("is_answer", [False, True])
def test_a_count_beside_another_kind_of_figure(figure, is_answer):
    desk = published_desk(queries=COUNTS)
    count = "SELECT count(*) n FROM staff WHERE is_ill = 1"
    assert desk.answer(count) == []
    assert not (desk.accept if is_answer else desk.explore)(figure)
    (finding,) = desk.answer(count)
    assert "figures that are not plain counts" in finding


def test_a_known_column_over_the_people_whom_a_secret_selects(staff):
    """The total age of the ill is the least that so many people can have, so they are the youngest."""
    staff["ill"] = (staff.age < 30).astype(int)
    desk = published_desk(staff, ["SELECT avg(age) a, avg(ill) i FROM staff"])
    assert NO_COUNT in desk.answer("SELECT count(*) n, sum(age) s FROM staff WHERE ill = 1")[0]


def test_a_total_beside_the_storys_mean_of_a_similar_column(staff):
    draw = random.Random(1)
    staff["pay"] = [TOP, *(draw.randrange(30_000, 60_000) for _ in staff.index[1:])]
    staff["gross"] = staff.pay + [draw.randrange(400) for _ in staff.index]
    story = ["SELECT avg(gross) g FROM staff WHERE gross < 100000", "SELECT median(pay) p FROM staff"]
    assert NO_COUNT in published_desk(staff, story).answer("SELECT sum(pay) s FROM staff")[0]


@pytest.fixture
def formulas(staff):
    """The asker knows each age, pay and weight, and wants to learn `bonus` or `ill`."""
    draw = random.Random(1)
    staff["pay"] = 1_000 * staff.age
    staff["weight"] = 2 ** (staff.age % 20) + 2**30
    staff["bonus"] = [500 * draw.randrange(2) for _ in staff.index]
    staff["ill"] = [draw.randrange(2) for _ in staff.index]
    team = staff[staff.team == "a"].set_index("age")
    assert (team.pay + team.bonus > 40_000).sum() - (team.pay > 40_000).sum() == team.bonus[40] / 500
    assert (team.ill * team.weight).loc[:39].sum() % 2 == team.ill[20]
    measures = "avg(pay + bonus) t, avg(ill * weight) w, count(*) FILTER (ill = 1 OR age > 45) r"
    return published_desk(staff, [f"SELECT {measures} FROM staff WHERE team <> 'x'"])


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    ("query", "columns"),
    [
        ("SELECT count(*) n FROM staff WHERE team = 'a' AND pay + bonus > 40000", "`bonus` and `pay`"),
        ("SELECT pay + bonus > 40000 high, count(*) n FROM staff GROUP BY 1", "`bonus` and `pay`"),
        ("SELECT sum(ill * weight) w FROM staff WHERE team = 'a' AND age < 40", "`ill` and `weight`"),
        ("SELECT count(*) FILTER (ill = 1 OR age > 45) n FROM staff WHERE team = 'a'", "`age` and `ill`"),
    ],
    ids=["a bound", "a key", "weights", "the story's test"],
)
def test_a_formula_of_a_known_and_a_secret_column(formulas, query, columns):
    assert f"not covered: `line_1` combines {columns} in one test" in formulas.answer(query)[0]

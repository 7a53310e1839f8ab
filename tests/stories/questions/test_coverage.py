"""Which answers the guarantee covers, and what the author is told about the others."""

import random

import numpy as np
import pandas as pd
import pytest

from tests.stories.questions.tables import COUNTS, Desk, method_of, published_desk, staff_table
from zkp_nb.formats.methods.template import Template
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Column

SLOW = pytest.mark.slow("methods")


def test_many_sums_of_which_no_combination_isolates_anybody():
    """Each team has 39 equations for 40 people, and only one solution in whole numbers."""
    rng = random.Random(1)
    staff = pd.DataFrame(
        {"team": "abc"[row % 3], "age": 20 + row // 3, "pay": rng.randrange(24_000, 70_000)}
        for row in range(120)
    )
    desk = published_desk(staff, ["SELECT team, sum(pay) s, avg(age) a FROM staff GROUP BY team"])
    halves = (tuple(rng.sample(range(20, 60), 20)) for _ in range(38))
    sums = ", ".join(f"sum(pay) FILTER (age IN {ages}) s{number}" for number, ages in enumerate(halves))
    (finding,) = desk.answer(f"SELECT team, {sums} FROM staff GROUP BY team")
    assert "not covered" in finding


@pytest.mark.parametrize(
    ("measure", "cause"),
    [
        ("median(pay)", "a median"),
        ("stddev(pay)", "a variance"),
        ("count(DISTINCT shift)", "a figure of distinct"),
    ],
)
def test_what_does_not_follow_from_counts_and_sums(measure, cause):
    (finding,) = published_desk().answer(f"SELECT {measure} x FROM staff WHERE sex = 'F'")
    assert f"not covered: `line_1` has {cause}" in finding
    assert "the 60 people" in finding


def test_a_step_that_needs_consent_is_not_covered():
    desk = published_desk()
    (finding,) = desk.review(desk.question("SELECT religion, count(*) n FROM staff GROUP BY religion"))
    assert "not covered: it has steps that needed your consent" in finding


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    ("column", "order", "is_covered"),
    [("is_ill", ["first"], False), ("is_ill", ["n", "first"], True), ("sex", ["n", "first"], False)],
    ids=["first appearance", "no tie", "a tie"],
)
def test_the_order_of_first_appearance(column, order, is_covered):
    desk = published_desk(queries=COUNTS)
    key = op.Named(name=column, expr=Column(name=column))
    measures = (
        op.Measure(name="n", function="count"),
        op.Measure(name="first", function="min", arg=Column(name="place")),
    )
    groups = op.Aggregate(input=op.Scan(table="staff", position="place"), keys=(key,), measures=measures)
    ordered = op.Sort(input=groups, keys=tuple(op.SortKey(expr=Column(name=name)) for name in order))
    template = Template(plan=op.Project(input=ordered, columns=(key,)))
    kinds = {"staff": {column: "int" if column == "is_ill" else "text"}}
    findings = desk.review(method_of({"line_1": template}, kinds, desk.article.reference))
    assert desk.is_covered == is_covered
    assert any("that of the file" in finding for finding in findings) != is_covered


def test_a_tie_that_a_plan_leaves_open():
    desk = published_desk()
    key = op.Named(name="is_ill", expr=Column(name="is_ill"))
    groups = op.Aggregate(input=op.Scan(table="staff"), keys=(key,))
    numbered = op.Window(input=groups, measures=(op.Measure(name="place", function="row_number"),))
    template = Template(
        plan=op.Project(input=numbered, columns=(key, op.Named(name="n", expr=Column(name="place"))))
    )
    findings = desk.review(
        method_of({"line_1": template}, {"staff": {"is_ill": "int"}}, desk.article.reference)
    )
    assert "that of the file" in findings[0]


def test_a_uniform_group_of_new_rows():
    desk = published_desk(queries=COUNTS)
    query = "SELECT count(*) n FROM staff WHERE is_ill = 1"
    assert desk.answer(query) == []
    desk.frames["staff"] = pd.concat([staff_table(), staff_table(140).tail(20).assign(is_ill=1)])
    desk.publish(*COUNTS)
    assert "can tell about 20 people" in desk.answer(query)[0]


@pytest.mark.slow("methods", one_in=2)
@pytest.mark.parametrize(
    "rows",
    [
        "(SELECT age, row_number() OVER (PARTITION BY name ORDER BY age) place FROM staff WHERE is_ill = 1 "
        "QUALIFY place = 1)",
        "shifts LEFT JOIN (SELECT * FROM staff WHERE is_ill = 1) ill ON shift = department",
    ],
    ids=["window", "left join"],
)
def test_the_articles_filter_before_its_own_step_is_a_test_too(rows):
    """The person who is 44 is not ill, and so is in neither count."""
    desk = Desk({"staff": staff_table(), "shifts": pd.DataFrame({"department": ["day", "late", "night"]})})
    desk.publish(f"SELECT age >= 44 a, count(*) n FROM {rows} GROUP BY 1")
    assert desk.answer(f"SELECT count(*) n FROM {rows} WHERE age >= 44") == []
    assert "not covered" in desk.answer(f"SELECT count(*) n FROM {rows} WHERE age >= 45")[0]


def test_a_list_splits_cells_by_each_of_its_items():
    staff = staff_table()
    staff.loc[staff.age != 44, "age"] = 25 + 20 * (staff.index[staff.age != 44] % 2)
    finding = published_desk(staff, COUNTS).answer("SELECT count(*) n FROM staff WHERE age IN (25, 44)")[0]
    assert "put one person into cells" in finding


def test_rows_that_a_filter_rejects_need_cells_too():
    staff = staff_table()
    staff.loc[:1, "hours"] = 999
    query = "SELECT count(*) n FROM staff WHERE hours < 999"
    assert "put 2 people into cells" in published_desk(staff, [query]).answer(query)[0]


def test_a_cell_needs_ten_people_with_a_value():
    staff = staff_table()
    staff["pay"] = staff.pay.mask((staff["shift"] == "day") & (staff.index >= 27))
    findings = published_desk(staff).answer("SELECT shift, count(pay) n FROM staff GROUP BY shift")
    assert "put 9 people into cells" in findings[0]


@pytest.mark.slow("methods", one_in=2)
@pytest.mark.parametrize(
    "query",
    [
        "SELECT count(*) n FROM staff WHERE is_ill = 1 AND shift IN ('day', 'night')",
        "SELECT sum(is_ill) FILTER (shift = 'day' OR shift = 'night') n FROM staff",
    ],
)
def test_a_uniform_cell_within_a_large_figure(query):
    staff = staff_table()
    staff.loc[staff["shift"] == "day", "is_ill"] = 0
    desk = published_desk(
        staff, ["SELECT avg(is_ill) a FROM staff", "SELECT shift FROM staff GROUP BY shift"]
    )
    (finding,) = desk.answer(query)
    assert desk.is_covered
    assert "everybody or nobody" in finding


@pytest.mark.slow("methods", one_in=2)
@pytest.mark.parametrize(
    "rows",
    [
        "(SELECT * FROM staff UNION ALL SELECT * FROM others)",
        "(SELECT *, row_number() OVER (PARTITION BY name ORDER BY pay) place FROM staff QUALIFY place = 1)",
    ],
    ids=["union", "window"],
)
def test_the_articles_own_steps_are_split_too(rows):
    everybody = staff_table(240).assign(pay=lambda staff: 1_000 * (1 + staff.index % 2))
    everybody["age"] = np.where(everybody.index == 7, 44, 30 + 20 * (everybody.index % 2))
    desk = Desk({"staff": everybody.head(120), "others": everybody.tail(120)})
    desk.publish(f"SELECT pay, count(age + 0) n FROM {rows} GROUP BY pay")
    assert desk.answer(f"SELECT count(age) n FROM {rows}") == []
    assert "put one person into cells" in desk.answer(f"SELECT count(*) n FROM {rows} WHERE age >= 45")[0]


STOPS = "FROM stops LEFT JOIN districts USING (district_id) WHERE age IS NOT NULL AND minutes < 999"
NIGHT = "(hour(time) >= 21 OR hour(time) < 5)"
RATE = "avg(CASE WHEN searched = 'Y' THEN 1 ELSE 0 END) rate"
HITS = "avg(CASE WHEN found = 'Y' THEN 1 ELSE 0 END) hits"
ORDINARY = [
    f"SELECT race, {RATE} {STOPS} AND NOT {NIGHT} GROUP BY race",
    f"SELECT race, {RATE} {STOPS} AND district = 'Downtown' GROUP BY race",
    f"SELECT race, {RATE} {STOPS} AND sex = 'M' GROUP BY race",
    f"SELECT race, {RATE} {STOPS} AND age >= 25 GROUP BY race",
    f"SELECT race, {RATE} {STOPS} AND violation = 'Speeding' GROUP BY race",
    f"SELECT race, {RATE} {STOPS} AND month(time) <= 6 GROUP BY race",
    f"SELECT race, {HITS} {STOPS} AND searched = 'Y' AND {NIGHT} GROUP BY race",
    f"SELECT sex, avg(minutes) a {STOPS} AND searched = 'Y' GROUP BY sex",
    f"SELECT {NIGHT} night, {RATE} {STOPS} GROUP BY 1",
    f"SELECT district, sex, count(*) n {STOPS} GROUP BY district, sex",
]


def traffic_stops(rows=20_000):
    rng = np.random.default_rng(0)
    race = rng.choice(
        ["White", "Black", "Hispanic", "Asian", "Other"], rows, p=[0.46, 0.26, 0.19, 0.06, 0.03]
    )
    is_searched = rng.random(rows) < 0.07 + 0.08 * (race == "Black")
    stops = {
        "time": pd.Timestamp("2026-01-01") + pd.to_timedelta(rng.integers(0, 334 * 1440, rows), unit="m"),
        "district_id": rng.integers(0, 8, rows),
        "race": race,
        "sex": rng.choice(["M", "F"], rows),
        "age": np.where(rng.random(rows) < 0.015, np.nan, rng.integers(16, 80, rows)),
        "violation": rng.choice(["Speeding", "Red light", "Tail light", "Registration", "Other"], rows),
        "searched": np.where(is_searched, "Y", "N"),
        "found": np.where(is_searched & (rng.random(rows) < 0.25), "Y", "N"),
        "minutes": np.where(rng.random(rows) < 0.004, 999, rng.integers(2, 40, rows)),
    }
    districts = {
        "district_id": range(8),
        "district": ["Downtown", *(f"District {number}" for number in range(7))],
    }
    return {"stops": pd.DataFrame(stops), "districts": pd.DataFrame(districts)}


@SLOW
@pytest.mark.parametrize(("breakdowns", "expected"), [(1, 1), (7, 0)])
def test_ordinary_questions_when_each_is_asked_first(breakdowns, expected):
    """The story has the rate of searches by race, or by seven columns, each alone."""
    stops = traffic_stops()
    stops["stops"] = stops["stops"].dropna().query("minutes < 999")
    desk = Desk(stops)
    keys = ["race", "district", "sex", "violation", "month(time)", "age // 10", NIGHT][:breakdowns]
    used = "district <> '' AND sex <> '' AND violation <> '' AND found <> '' AND month(time) > 0 AND hour(time) >= 0"
    desk.publish(*(f"SELECT {key} k, {RATE} {STOPS} AND {used} GROUP BY 1" for key in keys))
    covered = 0
    for query in ORDINARY:
        del desk.footprints[1:]
        desk.review(desk.question(query))
        covered += desk.is_covered
    assert covered == expected

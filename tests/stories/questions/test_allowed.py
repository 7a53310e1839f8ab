"""What a question may do without its author's consent."""

import pandas as pd
import pytest

from tests.stories.questions.allowed_helpers import plan_question
from tests.stories.questions.tables import ARTICLE, Desk, published_desk, staff_table
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import TRUE, Column, Literal, call

JOIN = "FROM staff JOIN shifts ON staff.shift = shifts.kind"


@pytest.fixture(scope="module")
def desk():
    desk = Desk({"staff": staff_table(), "shifts": pd.DataFrame({"kind": ["day", "late"], "start": [6, 14]})})
    desk.publish(*ARTICLE, f"SELECT start, sum(pay) s {JOIN} WHERE religion IS NOT NULL GROUP BY start")
    return desk


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    "query",
    [
        "SELECT sex, avg(pay) a FROM staff WHERE shift <> 'night' AND age BETWEEN 30 AND 50 GROUP BY sex",
        "SELECT median(pay / hours) m, stddev(pay) s FROM staff WHERE shift = 'day' OR shift = 'late'",
        "SELECT CASE WHEN age < 40 THEN 'young' ELSE 'old' END k, count(*) n FROM staff GROUP BY 1",
        "SELECT sum(pay) FILTER (sex = 'F' AND age > 30) / sum(pay) AS r FROM staff",
        "SELECT max(a) - min(a) d FROM (SELECT avg(pay) a FROM staff GROUP BY shift)",
        f"SELECT start, avg(age) a {JOIN} WHERE sex = 'F' GROUP BY start",
    ],
)
def test_filters_groups_and_aggregates_need_no_consent(desk, query):
    assert desk.consents(desk.question(query)) == []


@pytest.mark.slow("methods", one_in=4)
@pytest.mark.parametrize(
    ("query", "item"),
    [
        (
            "SELECT sum(1000 * age + pay * (age = 44)::INT) s FROM staff",
            "formula that the article does not have",
        ),
        ("SELECT sum(CASE WHEN age = 44 THEN pay ELSE age END) s FROM staff", "CASE WHEN age = 44 THEN pay"),
        ("SELECT sum(CASE WHEN age = 44 AND pay > 40000 THEN 9999 ELSE 1 END) s FROM staff", "formula"),
        ("SELECT count(*) n FROM staff WHERE pay % 2 = 0", "pay % 2"),
        ("SELECT count(*) n FROM staff WHERE sex = 'F' OR (age = 44 AND pay > 40000)", "several columns"),
        (
            "SELECT religion, count(*) n FROM staff GROUP BY religion",
            "`religion` of `staff`, which the article does",
        ),
        ("SELECT avg(pay) a FROM staff WHERE name <> 'Person 7'", "column `name`"),
        ("SELECT var_pop(CASE WHEN age = 44 THEN pay ELSE 0 END) v FROM staff", "formula"),
        ("SELECT median(CASE WHEN age > 42 THEN pay ELSE 0 END) m FROM staff", "formula"),
        ("SELECT max(pay) m FROM staff", "greatest value of `pay`"),
        ("SELECT quantile_cont(pay, 0.51) q FROM staff", "quantile 0.51"),
        ("SELECT sum(pay) s FROM (SELECT pay FROM staff ORDER BY pay LIMIT 50)", "first or last rows"),
        (
            "SELECT avg(pay) a FROM staff WHERE pay > (SELECT avg(pay) FROM staff WHERE age = 44)",
            "an aggregate",
        ),
        ("SELECT sum(a.pay) s FROM staff a JOIN staff b ON a.age = b.hours", "joins `staff` and `staff`"),
        ("SELECT sum(pay) s FROM staff JOIN shifts ON staff.age = shifts.start", "in a way of its own"),
        (
            "SELECT sum(pay) s FROM (SELECT pay FROM staff UNION ALL SELECT pay FROM staff WHERE age = 44)",
            "stacks",
        ),
        (
            "SELECT sum(r) s FROM (SELECT rank() OVER (ORDER BY pay) r, age FROM staff) WHERE age > 30",
            "`rank`",
        ),
        ("SELECT pay FROM staff WHERE age = 44", "shows rows"),
    ],
)
def test_anything_else_is_an_item(desk, query, item):
    assert any(item in sentence for sentence in desk.consents(desk.question(query)))


def test_a_condition_cannot_ask_about_one_person():
    desk = published_desk()
    number = lambda value: Literal(type="number", value=value)  # noqa: E731
    secret = call(
        "or", call("!=", Column(name="age"), number("44")), call(">", Column(name="pay"), number("40000"))
    )
    rows = op.Filter(input=op.Scan(table="staff"), predicate=call("checked", secret, TRUE))
    (item,) = desk.consents(plan_question(desk, rows, op.Measure(name="n", function="count")))
    assert item == "It proves that this holds for each row: `age != 44 OR pay > 40000`."


def test_the_place_of_a_row_is_not_shown():
    desk = published_desk()
    first = op.Measure(name="first", function="min", arg=Column(name="place"))
    question = plan_question(desk, op.Scan(table="staff", position="place"), first)
    assert desk.consents(question) == ["It computes with the places of rows in the file."]

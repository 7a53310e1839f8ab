"""Questions whose figures are all of many people, and which still tell about the only person who is 44."""

import pytest

from tests.stories.questions.allowed_helpers import plan_question
from tests.stories.questions.limits_helpers import PAY, SCAN, filtered, number
from tests.stories.questions.tables import published_desk
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import TRUE, Column, call
from zkp_nb.stories.questions.allowed import _division_checks

COUNT = op.Measure(name="n", function="count")
IS_TARGET = call("=", Column(name="age"), number(44))
SECRET = call("case", call("and", IS_TARGET, call(">", PAY, number(40_000))), number(0), number(1))
QUOTIENT = call("/", number(1), SECRET)


@pytest.mark.parametrize("count", ["sum(pay) / avg(pay)", "var_pop(pay) / var_samp(pay)"])
def test_a_count_that_follows_from_other_statistics(count):
    desk = published_desk()
    assert desk.accept("SELECT is_ill, count(*) n FROM staff WHERE age >= 44 GROUP BY is_ill") == []
    (finding,) = desk.accept(f"SELECT is_ill, {count} n FROM staff WHERE age >= 45 GROUP BY is_ill")
    assert "one person" in finding


def test_a_comparison_that_looks_like_a_test_for_empty_cells():
    is_ill = "(CASE WHEN is_ill = 1 THEN 1 END) IS NOT NULL"
    counts = f"count(*) FILTER (age >= 44) a, count(*) FILTER (age >= 45) b FROM staff WHERE {is_ill}"
    (finding,) = published_desk().accept(f"SELECT {counts}")
    assert "one person" in finding


def test_a_count_of_nobody_beside_another_figure():
    query = "SELECT count(*) a, count(*) FILTER (age = 44 AND is_ill = 1 AND hours <> 20) b FROM staff"
    assert "into cells of fewer than ten" in published_desk().answer(query)[0]


@pytest.mark.parametrize(
    "query",
    [
        "SELECT is_ill, sum(age) s FROM staff WHERE age IN (30, 40, 50, 60, 44) GROUP BY is_ill",
        "SELECT sum(age) FILTER (age = 30 OR age = 44) s FROM staff",
        "SELECT avg(age) a FROM staff WHERE age > 29 AND age <> 31",
        "SELECT age IN (30, 60, 44) k, sum(age) s FROM staff GROUP BY 1",
        "SELECT CASE WHEN age < 31 THEN 1 WHEN age < 44 THEN 2 ELSE 1 END k, sum(age) s FROM staff GROUP BY 1",
    ],
)
def test_a_sum_of_picked_values_needs_consent(query):
    desk = published_desk()
    (item,) = desk.consents(desk.question(query))
    assert "picks the values of `age`" in item


@pytest.mark.parametrize(
    "query",
    [
        "SELECT avg(pay) a FROM staff WHERE pay BETWEEN 100 AND 90000 AND pay <> 0 AND pay IS NOT NULL",
        "SELECT CASE WHEN age < 31 THEN 1 WHEN age < 44 THEN 2 ELSE 3 END k, avg(age) a FROM staff GROUP BY 1",
        "SELECT avg(pay) a, count(hours) n FROM staff WHERE hours IN (20, 26)",
        "SELECT avg(pay / hours) a FROM staff WHERE hours BETWEEN 20 AND 26",
    ],
)
def test_a_sum_over_a_range_needs_none(query):
    desk = published_desk()
    assert desk.consents(desk.question(query)) == []


@pytest.mark.parametrize("key", [SECRET, call("checked", _division_checks(QUOTIENT)[0], QUOTIENT)])
def test_a_formula_in_an_order_that_changes_no_figure(key):
    desk = published_desk()
    rows = op.Sort(input=SCAN, keys=(op.SortKey(expr=key),))
    assert any("age = 44" in item for item in desk.consents(plan_question(desk, rows, COUNT)))


def test_the_articles_condition_on_other_rows():
    desk = published_desk()
    check = call("checked", call(">", PAY, number(40_000)), TRUE)
    older = op.Filter(input=filtered(call(">", Column(name="age"), number(60))), predicate=check)
    desk.article = plan_question(desk, older, COUNT)
    assert desk.consents(plan_question(desk, older, COUNT)) == []
    (item,) = desk.consents(plan_question(desk, filtered(call("case", IS_TARGET, check, TRUE)), COUNT))
    assert "pay > 40000" in item

"""Questions on the joins of an article. The person with the id 7 is the only one who is 44."""

import pandas as pd
import pytest

from tests.stories.questions.tables import Desk, staff_table


def joined_desk(how, *, has_case=True, figure="count(*)"):
    people = [who for who in range(120) if who % 4 > 1 and (has_case or who != 7)]
    cases = pd.DataFrame({"who": people, "score": [who * 37 % 101 for who in people]})
    desk = Desk({"staff": staff_table().assign(id=range(120)), "cases": cases})
    desk.publish(f"SELECT sex, avg(age) a, {figure} n FROM staff {how} JOIN cases ON id = who GROUP BY sex")
    return desk


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(("how", "counted"), [("ANTI", "*"), ("SEMI", "*"), ("INNER", "*"), ("LEFT", "who")])
def test_equal_counts_tell_whether_one_person_has_a_partner(how, counted):
    desk = joined_desk(how, has_case=how == "ANTI")
    query = f"SELECT count({counted}) n FROM staff {how} JOIN cases ON id = who WHERE age >= "
    assert desk.accept(query + "44") == []
    (finding,) = desk.accept(query + "45")
    assert "one person" in finding


@pytest.mark.slow("methods", one_in=2)
@pytest.mark.parametrize(("how", "figure"), [("LEFT", "sum(coalesce(score, pay))"), ("ANTI", "count(*)")])
def test_choosing_the_partners_needs_consent(how, figure):
    desk = joined_desk(how, figure=figure)
    query = f"SELECT {figure} n FROM staff {how} JOIN {{}} c ON id = who WHERE age > 30"
    assert desk.consents(desk.question(query.format("cases"))) == []
    (item,) = desk.consents(desk.question(query.format("(SELECT * FROM cases WHERE who = 7)")))
    assert "other rows of `cases`" in item


def test_a_constant_that_marks_the_partners_is_a_column():
    desk = joined_desk("LEFT")
    rows = "staff LEFT JOIN (SELECT who, 1 AS one FROM cases) c ON id = who"
    (item,) = desk.consents(desk.question(f"SELECT count(*) n FROM {rows} WHERE one IS NULL OR age <> 44"))
    assert "several columns" in item


def test_the_rows_of_a_lookup_table_are_no_people():
    shifts = pd.DataFrame({"department": ["day", "late", "night"], "start": [6, 14, 22]})
    desk = Desk({"staff": staff_table(480), "shifts": shifts})
    rows = "staff LEFT JOIN shifts ON shift = department"
    desk.publish(f"SELECT start, avg(is_ill) i FROM {rows} WHERE age > 40 GROUP BY start")
    assert desk.answer(f"SELECT start, count(*) n FROM {rows} WHERE age > 40 GROUP BY start") == []


def test_a_join_that_repeats_people_is_not_covered():
    cases = pd.DataFrame({"who": [*range(120), *range(60)]})
    desk = Desk({"staff": staff_table().assign(id=range(120)), "cases": cases})
    query = "SELECT sex, count(*) n FROM staff JOIN cases ON id = who GROUP BY sex"
    desk.publish(query)
    assert any("several rows" in finding for finding in desk.answer(query))

"""An asker cannot gather people whose values they know around one whose value they want."""

import random
from contextlib import chdir
from pathlib import Path
from unittest.mock import patch

import pandas as pd
import pytest

from tests.stories.methods.marks.authoring import READ, run_notebook
from tests.stories.questions.conftest import asked, reviewed
from tests.stories.questions.tables import Desk, published_desk, staff_table
from tests.stories.results.conftest import party
from zkp_nb.stories.publication.preparing import prepare
from zkp_nb.stories.publication.publishing import publish
from zkp_nb.stories.questions.articles import Article
from zkp_nb.stories.questions.story_cells import story_splits

TOP = 183_457
STEPS = range(30_000, 40_000, 1_000)
HIGHER = tuple(STEPS[1:])


@pytest.fixture
def desk():
    """All are on a scale but the director. `gross` and `title` follow from the pay."""
    draw = random.Random(5)
    staff = pd.DataFrame({"pay": [STEPS[row % 10] for row in range(200)]})
    staff.loc[7, "pay"] = TOP
    staff["bonus"] = [draw.randrange(400) for _ in staff.pay]
    staff["gross"] = staff.pay + staff.bonus + 2_000
    staff["title"] = [f"step {pay // 1_000}" if pay < TOP else "director 0" for pay in staff.pay]
    measures = "avg(pay) p, avg(pay + bonus) t, avg(gross) g, count(*) FILTER (title = 'step 31') n"
    return published_desk(staff, [f"SELECT {measures} FROM staff"])


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize("summed", ["pay", "pay + bonus", "gross"])
@pytest.mark.parametrize(
    "condition",
    [
        f"pay NOT IN {HIGHER}",
        " AND ".join(f"pay <> {step}" for step in HIGHER),
        "pay NOT BETWEEN 31000 AND 100000",
        "CASE WHEN pay > 100000 THEN 0 ELSE pay END < 31000",
        f"title NOT IN {tuple(f'step {step // 1_000}' for step in HIGHER)}",
        "title LIKE '%0'",
        "title < 'step 31'",
        "pay >= 39000",
    ],
    ids=lambda condition: condition[:20],
)
def test_a_sum_over_one_step_of_the_scale_and_the_director_asks(desk, summed, condition):
    question = desk.question(f"SELECT count(*) n, sum({summed}) s FROM staff WHERE {condition}")
    assert desk.consents(question) or desk.review(question)


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    "condition",
    [
        f"pay NOT IN {HIGHER}",
        "pay <> 39000",
        "pay <> CASE WHEN pay > 0 THEN 39000 END",
        "title LIKE '%0'",
        "title <> 'step 35'",
        "pay >= 35000",
        "pay > 30000 AND (pay < 180000 OR pay > 190000)",
        "coalesce(pay, 185000) BETWEEN 180000 AND 190000",
    ],
)
def test_no_test_of_the_askers_keeps_two_values_in_one_cell(desk, condition):
    findings = desk.answer(f"SELECT count(*) n FROM staff WHERE {condition}")
    assert "not covered: its tests and groups put one person into cells" in findings[0]


def test_a_test_of_any_column_of_a_summed_formula_must_be_a_bound(desk):
    (item,) = desk.consents(desk.question(f"SELECT sum(pay + bonus) s FROM staff WHERE pay NOT IN {HIGHER}"))
    assert "picks the values of `pay + bonus`" in item


def test_an_explored_table_splits_the_cells_of_an_answer():
    """The two people who are 45 are on one side of the story's test, and on the other side of the table's."""
    staff = staff_table(240)
    staff.loc[staff.age.isin([44, 45]), "age"] = 43
    staff.loc[[0, 1], "age"] = 45
    question = "SELECT count(*) n FROM staff WHERE is_ill = 1 AND age <= 44"
    desk = published_desk(staff, ["SELECT age <= 44 young, avg(is_ill) i FROM staff GROUP BY 1"])
    assert desk.answer(question) == []
    desk.explore("SELECT age > 45 old, sex, count(*) n FROM staff GROUP BY 1, 2")
    assert "your other figures, its tests and groups put 2 people into cells" in desk.answer(question)[0]


def test_an_explored_join_cannot_be_computed_from_one_of_its_tables():
    desk = Desk({"staff": staff_table(), "shifts": pd.DataFrame({"kind": ["day", "late"], "start": [6, 14]})})
    desk.publish("SELECT start, count(*) n FROM staff JOIN shifts ON shift = kind GROUP BY start")
    tables = desk._tables(desk.article)
    assert story_splits(desk.article, {"staff": "staff"}, {"staff": tables["staff"]}) == []
    assert story_splits(desk.article, {name: name for name in tables}, tables)


@pytest.mark.parametrize("is_ill", [0, 1])
def test_the_storys_count_without_the_one_temp(is_ill):
    """The size of the team, less this answer and the story's count, is the temp's value."""
    staff = staff_table().assign(is_temp=lambda staff: staff.index == 0)
    staff.loc[0, "is_ill"] = is_ill
    desk = published_desk(
        staff, ["SELECT sex, count(*) n FROM staff WHERE NOT is_temp AND is_ill = 1 GROUP BY sex"]
    )
    finding = desk.answer("SELECT count(*) n FROM staff WHERE sex = 'F' AND is_ill = 0")[0]
    assert "your other figures, its tests and groups put one person" in finding


def test_the_review_finds_the_explored_tables_of_the_project(tmp_path):
    explored = "# zkp: explore\nstaff.assign(old=staff.age > 44).groupby('old').size()"
    counts = "print(len(staff[staff.age > 43]))"
    no_page = patch("zkp_nb.stories.publication.destinations.write_result_page", return_value=None)
    with chdir(tmp_path), party("author"), no_page:
        notebook = run_notebook(tmp_path, [READ, explored, counts])
        article = Article.read(publish(prepare(notebook), by="Desk").result)
        warnings = reviewed(Path(asked(article, "older.py", counts).path)).warnings
        assert "with those of your other figures, its tests and groups put 2 people" in warnings[0]


@pytest.mark.slow("methods")
def test_a_story_of_counts_gets_an_answer_without_a_finding(tmp_path):
    counts = "print(staff.groupby('sex').size())\nprint(staff.groupby('desk').size())"
    no_page = patch("zkp_nb.stories.publication.destinations.write_result_page", return_value=None)
    with chdir(tmp_path), party("author"), no_page:
        article = Article.read(publish(prepare(run_notebook(tmp_path, [READ, counts])), by="Desk").result)
        question = asked(article, "city.py", "print(staff[staff.desk == 'city'].groupby('sex').size())")
        answer = reviewed(Path(question.path))
    assert (answer.is_covered, answer.warnings) == (True, [])

"""The reader's program decides from its plan whether a table adds up, and the author's mark says the same."""

import json

import pytest

from tests.stories.methods.marks.authoring import READ, run_notebook
from tests.stories.questions.tables import sql_method, staff_table
from tests.views.article.explored_tables_helpers import shown_notebook
from zkp_nb.errors import MethodError
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.notebook import Notebook, NotebookCell, ShownResult, TablePart
from zkp_nb.proving.evaluation.plans import bind_frames
from zkp_nb.stories.methods.marks.marking import mark_notebook
from zkp_nb.verification.explored import NotExplorable, exploration_of
from zkp_nb.views.markup import to_html
from zkp_nb.views.shown_notebook import NotebookView

STAFF = staff_table(400).assign(bonus=lambda staff: (staff.pay / 8).where(staff.age > 30))
SHIFTS = STAFF[["shift", "sex"]].drop_duplicates().rename(columns={"shift": "name", "sex": "kind"})


def marked_query(query):
    """A method whose author claims that its table adds up."""
    frames = {"staff": STAFF, "shifts": SHIFTS}
    method = sql_method(frames, query)
    part = TablePart(output="line_1", is_explored=True)
    result = ShownResult(name="line_1", kind="value", status="confirmed", parts=(part,))
    method = method._with_fields(notebook=Notebook(cells=(NotebookCell(kind="code", results=(result,)),)))
    return method, shown_notebook(method, bind_frames({name: frames[name] for name in method.sources}))


def explored(shown):
    return [exploration_of(passage.blocks[0], shown.flow) for passage in shown.passages()]


def test_quotients_follow_from_the_plan_and_not_from_names():
    _, shown = marked_query(
        "SELECT sex, sum(pay) AS count, count(*) AS sum, sum(bonus) b, count(*) FILTER (WHERE age > 40) AS old, "
        "sum(pay) FILTER (WHERE age > 40) old_pay, count(*) FILTER (WHERE age > 40 AND hours > 30) busy "
        "FROM staff WHERE shift <> 'night' GROUP BY sex, shift HAVING count(*) >= 10"
    )
    (exploration,) = explored(shown)
    assert exploration.labels == [0]
    assert [figure.kind for figure in exploration.figures[:6]] == ["sum", "count"] * 3
    # Some rows lack a bonus, and no column counts the others.
    quotients = [("mean", 1, 2), ("rate", 4, 2), ("mean", 5, 4), ("rate", 6, 2), ("rate", 6, 4)]
    assert exploration.figures[6:] == quotients
    assert (exploration.base, exploration.counts_all, exploration.source_rows) == (2, True, 400)


def test_a_count_of_values_is_not_taken_for_all_rows():
    (exploration,) = explored(marked_query("SELECT sex, count(bonus), sum(bonus) FROM staff GROUP BY sex")[1])
    assert not exploration.counts_all
    assert exploration.figures[-1] == ("mean", 2, 1)


def test_rows_that_a_join_repeats_are_not_subtracted_from_the_source():
    query = "SELECT kind, count(*) n FROM staff JOIN shifts ON shift = shifts.name GROUP BY kind"
    assert explored(marked_query(query)[1])[0].source_rows is None


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(
    ("query", "cause"),
    [
        ("SELECT sex, count(*) n, avg(pay) AS sum FROM staff GROUP BY sex", "`sum` is no count or sum"),
        ("SELECT sex, count(DISTINCT age) n FROM staff GROUP BY sex", "`n` is no count or sum"),
        ("SELECT sex, count(*) + 5 n FROM staff GROUP BY sex", "`n` is no count or sum"),
        ("SELECT sex, count(*) n, sum(count(*)) OVER () t FROM staff GROUP BY sex", "`t` is no count or sum"),
        ("SELECT sex, count(*) n, round(sum(bonus)) b FROM staff GROUP BY sex", "`b` is rounded"),
        ("SELECT sex, round(count(*), -1) n FROM staff GROUP BY sex", "`n` is rounded"),
        ("SELECT sex, sum(pay) p FROM staff GROUP BY sex", "does not count the rows"),
        ("SELECT count(*) n FROM staff GROUP BY sex", "no labels"),
        ("SELECT pay, count(*) n FROM staff GROUP BY pay", "400 different labels"),
        (
            "SELECT sex, count(*) n FROM staff GROUP BY sex UNION ALL SELECT 'all', count(*) FROM staff",
            "not the groups of one grouping",
        ),
        (
            "SELECT sex, n FROM (SELECT sex, count(*) n FROM staff GROUP BY sex) JOIN shifts ON sex = kind",
            "not the groups of one grouping",
        ),
        (
            "SELECT sex, count(*) n FROM (SELECT sex, age FROM staff GROUP BY sex, age) GROUP BY sex",
            "results of another grouping",
        ),
    ],
)
def test_a_table_that_may_not_add_up_stays_plain_whatever_its_author_claims(query, cause):
    method, shown = marked_query(query)
    with pytest.raises(NotExplorable, match=cause):
        explored(shown)
    html = to_html(NotebookView(method, "Draft").whole(shown))
    assert "zkp-cell" in html
    assert "data-explore" not in html


def test_only_version_6_has_the_mark():
    method, _ = marked_query("SELECT sex, count(*) n FROM staff GROUP BY sex")
    assert method.version == 6
    with pytest.raises(MethodError, match="a field of version 6"):
        Method.model_validate_json(json.dumps(json.loads(method.model_dump_json()) | {"version": 5}))


EXPLORE = "# zkp: explore\n"
LONG = "staff.groupby(['age', 'sex']).pay.agg(['count', 'sum'])"
CELLS = [
    f"{READ}\nimport polars as pl\nstaff['is_high'] = staff.pay > 40_000",
    f"{EXPLORE}{LONG}",
    f"{EXPLORE}print(staff.groupby(['age', 'sex']).size())\nprint(staff.groupby('sex').pay.median())",
    f"staff['band'] = pd.cut(staff.age, [0, 10, 40, 70])\n{EXPLORE}"
    "cells = staff.groupby(['sex', 'band'], observed=False, as_index=False)"
    ".agg(n=('pay', 'size'), high=('is_high', 'sum'), pay=('pay', 'sum'))\ncells[cells.n != 1]",
    f"{EXPLORE}pl.read_csv('staff.csv').group_by('age', 'sex').agg(pl.len(), (pl.col('pay') > 40_000).sum())"
    ".sort('age', 'sex')",
    f"{EXPLORE}staff.groupby('sex').pay.agg(['count', 'mean'])",
    f"{EXPLORE}pd.crosstab(staff.sex, staff['shift'])",
    f"{EXPLORE}print(len(staff))",
]


@pytest.mark.slow("methods")
def test_marks_say_which_tables_readers_can_explore(tmp_path):
    staff_table(1230).to_csv(tmp_path / "staff.csv", index=False)
    marked = mark_notebook(run_notebook(tmp_path, CELLS))
    assert {mark.state for mark in marked.marks} == {"confirmable"}, list(marked.lines())
    details = {mark.name: mark.detail for mark in marked.marks}
    explorable = [name for name, detail in details.items() if detail.startswith("Readers can explore")]
    assert explorable == ["cell_2", "cell_3", "cell_4", "cell_5"]
    assert "because `mean` is no count or sum" in details["cell_6"]
    assert "without totals, a pivot" in details["cell_7"]
    assert [caution[:7] for caution in marked.cautions] == ["Cell 6:", "Cell 7:", "Cell 8:"]

    shown = shown_notebook(marked.method, marked.tables)
    tables = [cell.passages[0].blocks[0] for cell in shown.cells[1:5]]
    assert len(tables[0].rows) == len(tables[3].rows) > 60  # Their cells show ten.
    quotients = [
        [figure for figure in exploration_of(table, shown.flow).figures if figure.divisor] for table in tables
    ]
    assert quotients == [[("mean", 3, 2)], [], [("rate", 4, 3), ("mean", 5, 3)], [("rate", 3, 2)]]


@pytest.mark.slow("methods")
def test_a_long_table_is_still_compared_with_what_its_cell_shows(tmp_path):
    staff = staff_table(1230)
    staff.to_csv(tmp_path / "staff.csv", index=False)
    notebook = run_notebook(tmp_path, CELLS[:2])
    staff.assign(pay=staff.pay + (staff.age == staff.age.max())).to_csv(tmp_path / "staff.csv", index=False)
    assert [mark.state for mark in mark_notebook(notebook).marks] == ["different"]

"""The rows at each step are counted as pandas counts them, and no count tells about a few people."""

import random
from contextlib import closing

import numpy as np
import pandas as pd
import pytest

from tests.stories.methods.marks.authoring import READ, run_notebook
from zkp_nb.formats.methods.row_counts import Bounds
from zkp_nb.stories.methods.evaluation.outputs import Evaluation
from zkp_nb.stories.methods.marks.marking import Editing, mark_notebook
from zkp_nb.stories.methods.running.runs import Worker

ROWS = 600
DESKS = pd.DataFrame({"desk": ["city", "sport", "arts", "arts"], "floor": [1, 2, 3, 4]})
READ_BOTH = f"{READ}\ndesks = pd.read_csv('desks.csv')"

STEPS = [
    lambda rng: f"rows[rows.age > {rng.randrange(22, 40)}]",
    lambda rng: f"rows[rows.pay < {rng.randrange(42_000, 50_000)}]",
    lambda rng: f"rows[rows.desk.isin({rng.sample(['city', 'sport', 'arts', 'news'], 3)})]",
    lambda rng: "rows.dropna(subset=['bonus'])",
    lambda rng: "rows.drop_duplicates('team')",
    lambda rng: f"rows.sort_values('pay').head({rng.randrange(150, 400)})",
    lambda rng: "rows[rows.desk.isin(desks.desk)]",
    lambda rng: f"rows.merge(desks, on='desk', how={rng.choice(['inner', 'left'])!r}).drop(columns='floor')",
    lambda rng: "pd.concat([rows, rows[rows.age > 45]], ignore_index=True)",
]


def staff_table():
    """Three people are of neither sex, and two are on the board."""
    rng = np.random.default_rng(3)
    staff = pd.DataFrame(
        {
            "sex": rng.choice(["F", "M"], ROWS),
            "desk": rng.choice(["city", "sport", "arts", "news"], ROWS),
            "team": rng.integers(0, 500, ROWS),
            "age": rng.integers(20, 65, ROWS),
            "pay": 30_000 + rng.permutation(20_000)[:ROWS],
            "bonus": np.where(rng.random(ROWS) < 0.2, np.nan, rng.integers(0, 900, ROWS)),
            "level": rng.choice(["junior", "senior"], ROWS),
        }
    )
    staff.loc[[5, 50, 500], "sex"] = "X"
    staff.loc[[7, 70], "level"] = "board"
    return staff


@pytest.fixture(scope="module")
def flow_of(tmp_path_factory):
    def mark(staff, *cells):
        folder = tmp_path_factory.mktemp("notebook")
        staff.to_csv(folder / "staff.csv", index=False)
        DESKS.to_csv(folder / "desks.csv", index=False)
        marked = mark_notebook(run_notebook(folder, [READ_BOTH, *cells]), editing=Editing(worker))
        return marked, marked.row_counts.flow_of(Evaluation(marked.method, {}, marked.tables))

    with closing(Worker(tmp_path_factory.mktemp("worker"))) as worker:
        yield mark


def last_bounds(flow, output):
    definition = flow.definition([output])
    base = max(definition.bases[output])
    return definition.steps[base - 1].bounds


@pytest.mark.slow("methods")
@pytest.mark.parametrize("seed", range(12))
def test_each_count_is_that_of_pandas(flow_of, seed):
    rng = random.Random(seed)
    staff = staff_table()
    cells = []
    sizes = []
    for _ in range(5):
        steps = [step(rng) for step in rng.sample(STEPS, rng.randint(1, 4))]
        cells.append("\n".join(["rows = staff", *(f"rows = {step}" for step in steps), "rows.bonus.sum()"]))
        names = {"pd": pd, "desks": DESKS, "rows": staff}
        sizes.append([ROWS])
        for step in (*steps, "rows.dropna(subset=['bonus'])"):
            # The filter inside a concatenation is a step too.
            sizes[-1] += [int((names["rows"].age > 45).sum())] if "concat" in step else []
            names["rows"] = eval(step, names)  # noqa: S307
            sizes[-1].append(len(names["rows"]))

    marked, flow = flow_of(staff, *cells)
    assert flow.shows_all_counts
    exact = 0
    outputs = {result.name: result.outputs for result in marked.method.notebook.results()}
    for number, expected in enumerate(sizes, 2):
        (output,) = outputs[f"cell_{number}"]  # Equal cells share one.
        steps = [
            step
            for step in flow.definition([output]).steps
            if step.bounds and "`desks`." not in step.sentence
        ]
        shown = [step.bounds for step in steps if not step.action.startswith(("Took `desks`", "Grouped"))]
        assert all(any(low <= size <= high for size in expected) for low, high in shown), cells[number - 2]
        assert all(any(low <= size <= high for low, high in shown) for size in expected), cells[number - 2]
        low, high = last_bounds(flow, output)
        assert low <= expected[-1] <= high
        exact += low == high
    assert exact
    assert not marked.review.findings


@pytest.fixture(scope="module")
def story(flow_of):
    return flow_of(
        staff_table(),
        "staff[staff.sex == 'F'].pay.mean()",
        "staff[staff.sex == 'M'].pay.mean()",
        "staff[staff.team != staff.team.max()].age.mean()",
        "staff.merge(desks[desks.floor < 4], on='desk', how='left').groupby('floor').pay.mean()",
        "sizes = staff[staff.age < 60].groupby('level').size()\nsizes.where(sizes >= 5)",
        "sizes = staff.groupby('sex').size()\nsizes[sizes >= 5]",
        "staff.groupby('desk').pay.mean().nlargest(2)",
    )


def test_a_few_dropped_rows_get_an_interval(story):
    marked, flow = story
    assert last_bounds(flow, "cell_4") == Bounds(ROWS - 9, ROWS)
    assert "fewer than 10 rows were dropped" in flow.definition(["cell_4"]).steps[-1].sentence
    assert marked.marks[2].rests_on == "Rests on 591 to 600 of 600 rows of `staff`."


def test_a_total_does_not_undo_a_blank(story):
    _, flow = story
    young = staff_table().query("age < 60")
    shown = int((young.level != "board").sum())
    assert shown < len(young)
    assert last_bounds(flow, "cell_6") == Bounds(shown, shown + 9)


def test_the_number_of_groups_does_not_tell_of_a_small_one(story):
    marked, flow = story
    assert [step.bounds for step in flow.definition(["cell_7"]).steps[1:]] == [None, None]
    assert marked.marks[5].rests_on.endswith("Some groups may be left out.")
    assert flow.definition(["cell_8"]).steps[-1].amount == "2 groups, 2 fewer"


def test_rows_that_a_missing_key_drops_are_counted(story):
    marked, _ = story
    placed = int((staff_table().desk != "news").sum())
    assert marked.marks[3].rests_on == f"Rests on {placed} of 600 rows of `staff`, with `desks`."


def test_two_counts_do_not_add_up_to_nearly_all_rows(flow_of):
    staff = staff_table()
    marked, flow = flow_of(staff, "staff[staff.sex == 'F'].pay.mean()", "staff[staff.sex == 'M'].age.mean()")
    women = int((staff.sex == "F").sum())
    assert last_bounds(flow, "cell_2") == Bounds(women, women)
    assert last_bounds(flow, "cell_3") == Bounds(ROWS - women - 9, ROWS - women)
    assert not marked.review.findings


def test_the_many_rows_of_one_person_get_a_wider_interval(flow_of):
    staff = staff_table().assign(employee_id=np.arange(ROWS) // 24)
    _, flow = flow_of(staff, "staff[staff.employee_id != 3].pay.mean()")
    assert last_bounds(flow, "cell_2") == Bounds(ROWS - 99, ROWS)


def test_a_count_does_not_show_that_all_but_one_said_yes(flow_of):
    staff = staff_table()
    is_city = staff.desk == "city"
    staff["voted"] = (is_city & (staff.index != staff.index[is_city][0])).astype(int)
    _, flow = flow_of(staff, "staff[staff.desk == 'city'].voted.sum()")
    voters = int(staff.voted.sum())
    assert last_bounds(flow, "cell_2") == Bounds(voters, voters + 9)


OLD = int((staff_table().age > 60).sum())
ATTEMPTS = {
    "(staff.bonus > 400).mean()": "Rests on all 600 rows of `staff`.",
    "staff.pay.where(staff.age > 60).mean()": f"Rests on {OLD} of 600 rows",
    "staff.desk.where(staff.age > 60).nunique()": f"Rests on {OLD} of 600 rows",
    "((staff.age > 60) & (staff.pay > 40_000)).sum() / (staff.age > 60).sum()": f"Rests on {OLD} of 600 rows",
    "staff.assign(p=staff.pay.where(staff.age > 60)).groupby('desk').p.transform('mean').mean()": f"on {OLD} to 600",
    "staff.assign(p=staff[staff.age > 60].pay.mean()).p.mean()": f"Rests on {OLD} to 600",
    "sum(staff.pay.where(staff.age > age).mean() for age in [21, 31, 41, 51, 60])": "only parts of those rows",
    "by_team = staff.groupby('team')[['age', 'pay']].mean()\nby_team.pay.where(by_team.age > 60).mean()": "groups",
    "staff.groupby('desk').pay.mean().reindex(['city', 'arts'])": "groups",
    "half = staff.head(300)\npd.concat([half, half]).pay.mean()": "600 rows that may repeat some and omit others",
    "staff.merge(desks, on='desk').pay.mean()": "may repeat some and omit others of the 600 of `staff`, with `desks`",
    "pd.cut(staff.age, [30, 40, 50]).value_counts()": f"on {staff_table().age.between(31, 50).sum()} of 600 rows",
}


@pytest.fixture(scope="module")
def attempts(flow_of):
    return flow_of(staff_table(), *ATTEMPTS)


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize("number", range(len(ATTEMPTS)))
def test_no_way_of_skipping_rows_passes_for_using_all(attempts, number):
    marked, _ = attempts
    assert list(ATTEMPTS.values())[number] in marked.marks[number].rests_on


def test_repeated_rows_do_not_hide_those_without_a_partner(attempts):
    _, flow = attempts
    placed = int((staff_table().desk != "news").sum())
    repeated = len(staff_table().merge(DESKS, on="desk")) // 10 * 10
    join = flow.definition([f"cell_{len(ATTEMPTS)}"]).steps[-1]
    assert join.amount == f"{repeated} to {repeated + 9} rows, made from the {placed} that have a partner"


def test_no_count_undoes_a_blank_of_many_people(flow_of):
    staff = staff_table()
    staff.loc[:14, "level"] = "board"
    blanked = "sizes = staff[staff.age < 60].groupby('level').size()\nsizes.where(sizes >= 20)"
    _, flow = flow_of(staff, "staff[staff.age >= 60].pay.mean()", blanked)
    assert last_bounds(flow, "cell_2") == Bounds(0, 99)
    assert last_bounds(flow, "cell_3") == Bounds(500, 599)


@pytest.mark.slow("methods")
def test_prepared_rows_continue_their_largest_input(flow_of):
    shuffle = "from sklearn.utils import resample\nrows = resample(staff.merge(desks), random_state=0)"
    _, flow = flow_of(staff_table(), "staff.merge(desks).floor.mean()", shuffle, "rows.pay.mean()")
    steps = flow.graph().steps
    (prepared,) = (step for step in steps if step.state == "asserted")
    assert len(prepared.inputs) == 2
    assert steps[prepared.parent - 1].bounds == (ROWS, ROWS)

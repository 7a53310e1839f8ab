"""Each answer and edition is reviewed with everything that was published about the same rows."""

import random

import numpy as np
import pandas as pd
import pytest

from tests.stories.questions.tables import ARTICLE, COUNTS, Desk, published_desk, staff_table
from zkp_nb.errors import MethodError
from zkp_nb.stories.methods.checks.cumulative.footprint import Footprint

OLDER = "SELECT avg(is_ill) a FROM staff WHERE age >= 44"
STILL_OLDER = "SELECT sum(is_ill) s FROM staff WHERE age >= 45"
SLOW = pytest.mark.slow("methods")
NEWCOMERS = staff_table(150).tail(30).assign(age=25)


def test_the_usual_objection_has_no_finding():
    desk = published_desk(staff_table(240), [*COUNTS, "SELECT shift, count(*) n FROM staff GROUP BY shift"])
    query = "SELECT sex, avg(is_ill) a, count(*) n FROM staff WHERE shift <> 'night' GROUP BY sex"
    assert desk.answer(query) == desk.answer(query) == []


def test_an_ordinary_mean_is_not_covered_and_has_no_other_finding():
    (finding,) = published_desk().answer(
        "SELECT sex, avg(pay) a FROM staff WHERE shift <> 'night' GROUP BY sex"
    )
    assert finding == (
        "The answer is not covered: it adds up `pay`, and is no count or share, "
        "so the guarantee does not protect the 80 people in its figures."
    )


def test_two_questions_that_differ_by_one_person():
    desk = published_desk()
    assert desk.accept(OLDER) == []
    assert desk.accept(STILL_OLDER) == [
        "`line_1` tells about one person when it is combined with the figures of answer 2."
    ]


@pytest.mark.parametrize(
    "update",
    [
        lambda staff: pd.concat([staff, NEWCOMERS]),
        pytest.param(lambda staff: pd.concat([NEWCOMERS, staff]).sample(frac=1, random_state=0), marks=SLOW),
        pytest.param(lambda staff: pd.concat([staff, NEWCOMERS]).assign(office="north"), marks=SLOW),
        pytest.param(lambda staff: pd.concat([staff, NEWCOMERS.assign(pay=NEWCOMERS.pay + 0.5)]), marks=SLOW),
    ],
    ids=["appended", "shuffled", "further column", "other type"],
)
def test_two_questions_an_edition_apart(update):
    desk = published_desk()
    assert desk.accept(OLDER) == []
    desk.frames["staff"] = update(desk.frames["staff"])
    assert desk.publish(*ARTICLE) == []
    (finding,) = desk.accept(STILL_OLDER)
    assert finding.endswith("one person when it is combined with the figures of answer 2.")


@pytest.mark.slow("methods", one_in=2)
@pytest.mark.parametrize(
    "update",
    [
        lambda staff: staff_table(121),
        pytest.param(lambda staff: staff.drop(index=30), marks=SLOW),
        lambda staff: staff.assign(pay=staff.pay.mask(staff.age == 44, 51_000)),
    ],
    ids=["one more", "one less", "one corrected"],
)
def test_an_edition_whose_data_differ_by_one_person(update):
    desk = published_desk()
    assert desk.publish(*ARTICLE) == []
    desk.frames["staff"] = update(desk.frames["staff"])
    assert (
        "`line_1` tells about one person when it is combined with the figures of article 1."
        in desk.publish(*ARTICLE)
    )


def test_other_data_are_not_compared():
    desk = published_desk()
    others = staff_table(241).tail(121)
    desk.frames["staff"] = others.assign(
        sex=others.sex.str.lower(), shift=others["shift"].str.upper(), is_ill=0
    )
    assert desk.publish(*ARTICLE) == []


def test_three_figures_of_which_no_two_are_close():
    desk = published_desk()
    assert desk.accept("SELECT sum(pay) s FROM staff WHERE age < 44") == []
    (finding,) = desk.accept("SELECT sum(pay) s FROM staff WHERE age >= 45")
    assert "of article 1 and answer 2" in finding


def test_a_mean_and_the_articles_capped_mean():
    desk = published_desk(queries=["SELECT sex, avg(least(pay, 90000)) a FROM staff GROUP BY sex"])
    (finding,) = desk.accept("SELECT avg(pay) a FROM staff")
    assert "one person" in finding


@pytest.mark.slow("methods", one_in=2)
@pytest.mark.parametrize("formula", ["{} / 1000", "{} * 0.85 - 120"])
def test_a_capped_mean_in_another_unit(formula):
    capped = formula.format("least(pay, 90000)")
    desk = published_desk(queries=[f"SELECT sex, avg({capped}) a FROM staff GROUP BY sex"])
    (finding,) = desk.accept("SELECT avg(pay) a FROM staff")
    assert "one person" in finding


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize("is_ill", [0, 1])
@pytest.mark.parametrize("published", ["avg(is_ill)", "sum(is_ill)", "sum(is_ill * 250)"])
def test_a_person_who_adds_nothing(published, is_ill):
    """The answer differs from the article's figure by the person who is 44."""
    staff = staff_table()
    staff.loc[staff.age == 44, "is_ill"] = is_ill
    desk = published_desk(staff, [f"SELECT {published} a FROM staff WHERE age >= 44"])
    (finding,) = desk.accept("SELECT avg(CASE WHEN age >= 45 THEN is_ill ELSE 0 END) a FROM staff")
    assert "one person when it is combined with the figures of article 1" in finding


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize("decoy", [[], ["SELECT count(*) n FROM may"]], ids=["one file", "both files"])
@pytest.mark.parametrize("published", ["may", "june"])
def test_two_similar_files(published, decoy):
    june = staff_table()
    may = june.assign(pay=june.pay.mask((june.age < 30), june.pay - 500))
    desk = Desk({"may": may, "june": june})
    other = "june" if published == "may" else "may"
    desk.publish(
        f"SELECT sum(pay) s FROM {published} WHERE age >= 44", f"SELECT avg(pay) p, avg(age) a FROM {other}"
    )
    findings = desk.answer("SELECT sum(pay) s FROM june WHERE age >= 45", *decoy)
    assert "one person when it is combined" in findings[-1]


def test_a_person_with_several_rows():
    months = pd.concat([staff_table().assign(month=month) for month in (1, 2, 3)])
    desk = published_desk(months, [*ARTICLE, "SELECT month, sum(pay) s FROM staff GROUP BY month"])
    assert desk.accept(OLDER) == []
    (finding,) = desk.accept("SELECT month, sum(is_ill) s FROM staff WHERE age >= 45 GROUP BY month")
    assert "one person" in finding


def test_a_formula_of_aggregates_hides_no_small_group():
    query = 'SELECT 1000000 * sum(age) + sum(pay) FILTER (age = 44) AS "(rows)" FROM staff'
    assert any("a figure about one person" in finding for finding in published_desk().answer(query))


def test_counts_that_tell_by_whom_they_leave_out():
    desk = published_desk()
    assert desk.frames["staff"].query("age == 44").is_ill.item() == 0
    assert desk.accept("SELECT count(*) n FROM staff WHERE age = 44 AND is_ill = 1")
    assert desk.accept("SELECT count(*) n FROM staff WHERE age >= 44 AND is_ill = 1") == []
    assert desk.accept("SELECT count(*) FILTER (age >= 45 AND is_ill = 1) n FROM staff")


def test_a_variance_that_one_person_makes():
    staff = staff_table()
    staff["bonus"] = (staff.age == 44) * 7_000 + (staff.age < 40) * 500
    desk = published_desk(staff, ["SELECT avg(bonus) b, avg(age) a FROM staff"])
    assert "not covered" in desk.answer("SELECT var_pop(bonus) v FROM staff WHERE age > 40")[0]


def test_rows_are_refused_even_with_consent():
    desk = published_desk()
    with pytest.raises(MethodError, match="shows the values of individuals"):
        desk.review(desk.question("SELECT pay FROM staff WHERE age = 44"))


def test_a_footprint_is_read_back_and_a_damaged_one_is_not(tmp_path):
    desk = published_desk()
    desk.accept(OLDER)
    path = tmp_path / "footprint.npz"
    content = desk.footprints[-1][1].to_bytes()
    path.write_bytes(content)
    desk.footprints[-1] = ("the file", Footprint.read(path))
    (difference,) = desk.accept(STILL_OLDER)
    assert "the file" in difference
    for damaged in (b"", content[:100], content[:-30], content[:900] + b"x" + content[901:]):
        path.write_bytes(damaged)
        assert Footprint.read(path) is None


def random_filter(rng):
    """The same rows in SQL and for pandas. Its thresholds lie near the two people who stand out."""
    tests = [
        f"age {rng.choice(['<', '>=', '!='])} {rng.choice([30, 43, 44, 44, 45, 45, 55])}",
        f"pay {rng.choice(['<', '>='])} {rng.choice([35_000, 40_000, 40_100, 90_000])}",
        f"hours {rng.choice(['<', '>='])} {rng.choice([23, 29, 35])}",
        f"shift {rng.choice(['==', '!='])} '{rng.choice(['day', 'late', 'night'])}'",
        f"sex == '{rng.choice('FM')}'",
        f"(age < {rng.choice([30, 40])} or age == {rng.choice([44, 50])})",
    ]
    return " and ".join(rng.sample(tests, rng.choice([1, 1, 2])))


def nearby_filter(rng, earlier):
    """An earlier filter, changed as someone would who is after one person."""
    changed = rng.choice([("44", "45"), ("45", "44"), ("<", ">="), (">=", "<"), ("==", "!=")])
    return rng.choice(
        [earlier.replace(*changed, 1), f"{earlier} and age != 44", f"{earlier} and pay < 90000"]
    )


def random_question(rng, staff, condition):
    """Its SQL, its column, and the rows of each figure that the asker can read from the answer."""
    inner = random_filter(rng)
    key = rng.choice(["", "", "sex", "shift"])
    column = rng.choice(["pay", "pay", "pay", "hours"])
    measure, conditions = rng.choice(
        [
            (f"sum({column})", [condition]),
            (f"avg({column})", [condition]),
            (f"avg(CASE WHEN {inner} THEN {column} ELSE 0 END)", [f"{condition} and {inner}"]),
            (f"sum(CASE WHEN {inner} THEN {column} ELSE 0 END)", [f"{condition} and {inner}"]),
            (
                f"10000000 * sum({column}) + sum({column}) FILTER ({inner})",
                [condition, f"{condition} and {inner}"],
            ),
        ]
    )
    sql = f"SELECT {measure} AS x FROM staff WHERE {condition}"
    if key:
        sql = f"SELECT {key}, {measure} AS x FROM staff WHERE {condition} GROUP BY {key}"
    groups = [staff[key] == label for label in staff[key].unique()] if key else [True]
    return sql, column, [(staff.eval(own) & group).to_numpy(float) for own in conditions for group in groups]


def gives_one_persons_value(figures):
    """Solves for each person's value by least squares, and sees whether that is exact."""
    matrix = np.array(figures).T
    solutions = np.linalg.lstsq(matrix, np.eye(len(matrix)), rcond=None)[0]
    return bool((np.abs(matrix @ solutions - np.eye(len(matrix))).max(axis=0) < 1e-6).any())


@SLOW
@pytest.mark.parametrize("seed", range(1, 7))
def test_no_allowed_questions_give_a_persons_value_without_a_finding(seed):
    rng = random.Random(seed)
    staff = staff_table()
    desk = published_desk()
    known = {"pay": [(staff.sex == sex).to_numpy(float) for sex in "FM"], "hours": []}
    answered = []
    leaks = 0
    for _ in range(60):
        is_nearby = answered and rng.random() < 0.5
        condition = nearby_filter(rng, rng.choice(answered)) if is_nearby else random_filter(rng)
        sql, column, figures = random_question(rng, staff, condition)
        is_answered = not desk.accept(sql)
        is_leak = gives_one_persons_value([*known[column], *figures])
        assert not (is_leak and is_answered), sql
        if is_answered:
            known[column] += figures
            answered.append(condition)
        leaks += is_leak
    assert len(answered) >= 2
    assert leaks


def test_a_count_that_leaves_out_two_people_of_an_articles_group():
    table = staff_table().assign(age=lambda staff: staff.age.replace(49, 48))
    table.loc[[0, 1], "age"] = 49
    desk = published_desk(
        table, ["SELECT age < 50 young, count(*) n, sum(is_ill) ill, avg(age) a FROM staff GROUP BY 1"]
    )
    (finding,) = desk.accept("SELECT count(*) n FROM staff WHERE is_ill = 0 AND age <= 48")
    assert finding == "`line_1` tells about 2 people when it is combined with the figures of article 1."


@pytest.mark.slow("methods", one_in=2)
@pytest.mark.parametrize("has_ids", [True, False])
def test_an_export_with_a_new_date_and_a_new_first_row(has_ids):
    table = staff_table(121).drop(columns=[] if has_ids else ["name"])
    desk = published_desk(table[:120].assign(exported="January"))
    later = table[::-1].assign(exported=[f"February {row}" for row in range(121)] if has_ids else "February")
    desk.frames["staff"] = later
    assert (
        "`line_1` tells about one person when it is combined with the figures of article 1."
        in desk.publish(*ARTICLE)
    )


def test_a_footprint_without_identities_is_still_compared(tmp_path):
    desk = published_desk()
    (tmp_path / "new").write_bytes(desk.footprints[0][1].to_bytes())
    with np.load(tmp_path / "new") as arrays:
        np.savez(
            tmp_path / "old",
            **{name: arrays[name] for name in arrays if name not in ("identities 0", "names 0")},
        )
    desk.footprints = [("article 1", Footprint.read(tmp_path / "old.npz"))]
    desk.frames["staff"] = staff_table(121).assign(office="north")
    assert any("one person" in finding for finding in desk.publish(*ARTICLE))

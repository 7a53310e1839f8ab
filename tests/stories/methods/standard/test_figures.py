"""The standard methods give the figures of published examples, and those of their own scripts.

- UK: Acme Ltd in the government's guidance "Making your calculations". It gives totals, so rows are made to fit them.
- NYC: the two examples in 6 RCNY 5-301, likewise.
- EU: test vectors of Evenkeel, an independent implementation (github.com/afkzonagroup/evenkeel at bbb653d).
"""

import runpy
from importlib.resources import files

import pandas as pd
import pytest

from tests.stories.methods.standard.jobs import EU, NYC, RACES, UK, people, results, rows_of, standard_method
from zkp_nb.verification.standard.recognition import recognise


def repeated(columns, *rows):
    """Each row begins with how often it occurs."""
    return pd.DataFrame([row for count, *row in rows for _ in range(count)], columns=columns)


def uk_staff(*rows):
    return repeated(["Gender", "Rate (£)"], *rows).assign(**{"On leave": False, "Bonus": None})


def uk_output(name, staff):
    return results(standard_method(UK), staff, name)[name]


@pytest.mark.slow("methods")
def test_acme_quartiles_share_40_equally_paid_employees():
    # The 4 men and 36 women on 11 are split 1 and 9 below the boundary, and 3 and 27 above it.
    staff = uk_staff(
        (186, "M", 10), (916, "F", 10), (4, "M", 11), (36, "F", 11), (107, "M", 12), (974, "F", 12),
        (298, "M", 13), (813, "F", 13), (750, "M", 14), (361, "F", 14),
    )  # fmt: skip
    assert uk_output("quartiles", staff) == [
        ["lower", 16.8, 83.2],
        ["lower middle", 9.9, 90.1],
        ["upper middle", 26.8, 73.2],
        ["upper", 67.5, 32.5],
    ]


def test_acme_gaps():
    men = uk_staff((673, "M", 15), (671, "M", 20), (1, "M", 35), (30, "M", None))
    women = uk_staff((1550, "F", 13), (850, "F", 15), (700, "F", 20), (25, "F", None))
    men["Bonus"] = [2300] * 800 + [610] * 500 + [0] * 75
    women["Bonus"] = [2225] * 1200 + [387.5] * 800 + [0] * 1125
    totals = [(group["Rate (£)"].sum(), group.Bonus[group.Bonus > 0].mean()) for group in (men, women)]
    assert totals == [(23_550, 1650), (46_900, 1490)]
    staff = pd.concat([men, women])
    staff["On leave"] = staff["Rate (£)"].isna()
    # The guidance prints the first two as 13.59 and 6.67.
    assert [percent for _, percent in uk_output("gaps", staff)] == [13.6, 6.7, 9.7, 3.3, 94.5, 64.0]


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize("sizes", [(2, 1, 1, 1), (2, 1, 2, 1), (2, 2, 2, 1)])
def test_employees_left_over_go_where_the_uk_guidance_says(sizes):
    staff = uk_staff(*zip(sizes, "FMFM", (10, 11, 12, 13), strict=True))
    assert [women for *_, women in uk_output("quartiles", staff)] == [100, 0, 100, 0]


RACE_SELECTIONS = [
    (408, 204, 0.97), (797, 412, 1), (390, 170, 0.84), (119, 52, 0.85),
    (616, 302, 0.95), (41, 18, 0.85), (213, 96, 0.87),
]  # fmt: skip
SELECTIONS = {
    "M": [(205, 90, 43.9, 0.841), (412, 215, 52.2, 1), (226, 95, 42, 0.806), (87, 37, 42.5, 0.815),
          (321, 167, 52, 0.997), (24, 11, 45.8, 0.878), (115, 52, 45.2, 0.866)],
    "F": [(190, 82, 43.2, 0.827), (385, 197, 51.2, 0.981), (164, 75, 45.7, 0.876), (32, 15, 46.9, 0.898),
          (295, 135, 45.8, 0.877), (17, 7, 41.2, 0.789), (98, 44, 44.9, 0.86)],
}  # fmt: skip
SCORES = {
    "M": [(16, 12, 75, 1), (20, 7, 35, 0.47), (20, 10, 50, 0.67), (4, 3, 75, 1), (12, 7, 58.3, 0.78),
          (8, 5, 62.5, 0.83), (12, 6, 50, 0.67)],
    "F": [(12, 6, 50, 0.67), (20, 8, 40, 0.53), (12, 6, 50, 0.67), (4, 2, 50, 0.67), (12, 3, 25, 0.33),
          (8, 5, 62.5, 0.83), (8, 4, 50, 0.67)],
}  # fmt: skip
NO_OUTCOME = {"outcome": None, "selected": None, "not_selected": None}


def applicants(column, cells, *others):
    rows = [
        row
        for sex, own in cells.items()
        for race, (count, chosen, *_) in zip(RACES.values(), own, strict=True)
        for row in ((chosen, sex, race, 1), (count - chosen, sex, race, 0))
    ]
    return repeated(["Gender", "Ethnicity", column], *rows, *others)


def by_both(cells):
    return sorted(
        [sex, race, *figures]
        for sex, own in zip(("men", "women"), cells.values(), strict=True)
        for race, figures in zip(RACES, own, strict=True)
    )


def to_two_places(ratios):
    return pytest.approx(dict(zip(RACES, ratios, strict=True)), abs=0.00501)


def test_the_selection_example_of_new_york():
    method = standard_method(NYC, score=None)
    tables = results(method, applicants("Interview", SELECTIONS, (250, None, None, 1)), "by_both", "sample")
    assert tables == {"by_both": by_both(SELECTIONS), "sample": [[2821, 250, 250, 250]]}
    assert results(method, applicants("Interview", SELECTIONS), "by_sex") == {
        "by_sex": [["men", 1390, 667, 48, 1], ["women", 1181, 555, 47, 0.979]]
    }
    # No one sample gives all three tables: by race, 13 more Hispanic applicants have 32 more selections.
    by_race = results(method, applicants("Interview", {"M": RACE_SELECTIONS}), "by_race")["by_race"]
    assert {race: ratio for race, *_, ratio in by_race} == to_two_places(row[2] for row in RACE_SELECTIONS)


def test_the_scoring_example_of_new_york():
    tables = results(standard_method(NYC, **NO_OUTCOME), applicants("Score", SCORES, (15, None, None, 0.5)))
    assert tables["sample"] == [[183, 15, 15, 15, 0.5]]
    assert [[*row, round(ratio, 2)] for *row, ratio in tables["by_sex"] + tables["by_both"]] == [
        ["men", 92, 54.3, 1],
        ["women", 76, 44.7, 0.82],
        *([*row, rate, ratio] for *row, _, rate, ratio in by_both(SCORES)),
    ]
    ratios = {race: ratio for race, *_, ratio in tables["by_race"]}
    assert ratios == to_two_places([1, 0.58, 0.78, 0.97, 0.65, 0.97, 0.78])


def test_a_category_below_two_percent_keeps_its_rate_and_is_not_the_reference():
    rows = (1, "M", "Asian", 1), (1, "M", "White", 1), (1, "M", "White", 0), (97, "F", RACES["black"], 0)
    table = repeated(["Gender", "Ethnicity", "Interview"], *rows)
    assert results(standard_method(NYC, score=None, min_percent=2), table, "by_race") == {
        "by_race": [["asian", 1, 1, 100, None], ["black", 97, 0, 0, 0], ["white", 2, 1, 50, 1]]
    }


def eu_output(name, sexes, basic, variable=0, hours=None, **changes):
    staff = pd.DataFrame(
        {"Gender": [*sexes], "Grade": "A", "Salary": basic, "Bonus": variable, "Hours": hours}
    )
    settings = {"hours": hours and "Hours", "min_group": 1, "variable_pay_among": "all"} | changes
    return [row[1:] for row in results(standard_method(EU, **settings), staff, name)[name]]


@pytest.mark.slow("methods")
def test_the_vectors_of_evenkeel():
    assert eu_output("gaps", "FFMM", [30_000, 40_000, 50_000, 50_000])[0] == [30]
    assert eu_output("gaps", "FFFMMMM", [30, 10, 20, 40, 10, 30, 20])[2] == [20]
    assert eu_output("gaps", "FM", [15_000, 30_000], hours=[750, 1500])[0] == [50, 0]
    with_components = "FFMMM", 1000, [0, 100, 200, 200, 0]
    assert eu_output("gaps", *with_components)[1::2] == [[62.5], [75]]
    assert eu_output("gaps", *with_components, variable_pay_among="recipients")[1::2] == [[50], [50]]
    assert eu_output("headcount", *with_components)[:2] == [[3, 66.67], [2, 50]]
    bands = [[16.67, 83.33], [50, 50], [66.67, 33.33], [66.67, 33.33]]
    assert eu_output("quartiles", "FMFMFM", [10, 20, 20, 30, 40, 50]) == bands
    assert eu_output("quartiles", "FFMM", 7) == [[50, 50]] * 4
    assert eu_output("categories", "FFMM", [100, 100, 100, 120], [0, 20, 10, 10]) == [[8.33, 9.09, 0]]


def test_a_gap_of_a_small_group_is_suppressed():
    staff = repeated(
        ["Grade", "Gender", "Salary", "Bonus"],
        (5, "a", "M", 90, 10), (4, "a", "F", 72, 10), (1, "a", "F", 72, 0),
        (9, "b", "M", 90, 10), (4, "b", "F", 72, 10), (4, "c", "M", 90, 10), (9, "c", "F", 72, 10),
    )  # fmt: skip
    assert results(standard_method(EU, hours=None), staff, "categories") == {
        "categories": [["a", 20, 20, None], ["b", None, None, None], ["c", None, None, None]]
    }


def test_a_gap_is_empty_if_men_get_nothing():
    assert eu_output("gaps", "FM", 100, [10, 0]) == [[-10], [None], [-10], [None]]
    assert eu_output("categories", "FM", 100, [10, 0]) == [[-10, 0, None]]
    assert [percent for _, percent in uk_output("gaps", uk_staff((4, "F", 12)))] == [None] * 5 + [0]


TABLES = {
    "usual": lambda table: table,
    "equal": lambda table: table.assign(
        **{"Rate (£)": 12}, Salary=9, Hours=3, Bonus=None, Interview=0, Score=1
    ),
    "floats": lambda table: table.assign(
        **{column: table[column] / 7 for column in ("Rate (£)", "Salary", "Bonus", "Hours", "Score")},
        Grade="Ingénieurs et cadres techniques d'entreprise, niveau " + table.Grade.astype(str),
    ),
}


@pytest.mark.slow("methods", one_in=18)
@pytest.mark.parametrize("kind", TABLES)
@pytest.mark.parametrize(
    ("name", "changes"),
    [(UK, {}), (EU, {}), (EU, {"hours": None}), (NYC, {}), (NYC, {"score": None}), (NYC, NO_OUTCOME)],
)
def test_an_edition_gives_what_its_script_does(name, changes, kind, tmp_path, monkeypatch):
    """No figure of these tables is exactly on a half, where the script's floats would decide."""
    monkeypatch.chdir(tmp_path)
    method, table = standard_method(name, file="people.xlsx", **changes), TABLES[kind](people(90, seed=1))
    settings, columns = recognise(method).settings, {}
    for role in settings.roles:
        cells = table[settings.values[role.name]]
        groups = {label: group for group in role.groups for label in settings.labels[group]}
        columns[role.name] = cells.fillna("").astype(str).map(groups) if groups else cells
    pd.DataFrame(columns).to_csv(f"{settings.standard.source}.csv", na_rep="0")
    runpy.run_path(
        str(files("zkp_nb.stories.methods.standard") / settings.standard.script), run_name="__main__"
    )
    for output, rows in results(method, table).items():
        expected = rows_of(pd.read_csv(f"{output}.csv", dtype={"category": str}))
        assert rows == [pytest.approx(row, abs=1e-9) for row in expected]

"""Routine constants need no reservation, and no chain of them hides the author's numbers."""

import shutil
from contextlib import chdir

import pytest

from tests.stories.results.conftest import party
from tests.verification.trails.conftest import READ, check, kernel, staff
from zkp_nb.verification.trails.typed_lists import list_limit

AGES = sorted({*staff().age})[:20]
DIGITS = "|".join(map(str, AGES))

ROUTINE = {
    "unit": "staff.pay / 3600",
    "shifted": "staff.pay * 1.1 + 1e-8",
    "filled": "staff.pay.fillna(0)",
    "own_gaps_filled": "staff.pay.mask(staff.pay < 30_000).fillna(-1)",
    "filled_by_team": "staff.pay.mask(staff.pay.isna() & (staff.team == 'west'), 41_000)",
    "text_filled": "staff.team.where(staff.team != 'west').fillna('OTHER')",
    "codes": "staff.team.map({'north': 3, 'south': 5, 'west': 8})",
    "bins": "pd.cut(staff.age, [0, 30, 50, 99], labels=['young', 'middle', 'old'])",
    "capped": "staff.pay.clip(30_000, 50_000)",
    "flag": "np.where((staff.age > 40) & (staff.team == 'west'), 'yes', 'no')",
    "ratio": "staff.pay / (staff.age - 20)",
    "months": f"staff.age.isin({AGES[:12]})",
    "age": "staff.age.clip(upper=60) * 12",
}
AUTHORS = {
    "constant": "50_000",
    "overwritten": "staff.pay.where(staff.team == 'north', 50_000)",
    "raised": "staff.pay * np.where(staff.team == 'north', 1.1, 1)",
    "bonus": "staff.pay + 5_000 * (staff.team == 'north')",
    "made_gaps_filled": "staff.pay.mask(staff.team == 'north').fillna(50_000)",
    "made_gaps_scaled": "(staff.pay.mask(staff.team == 'north') / 12).fillna(4_000)",
    "present_replaced": "staff.pay.where(staff.pay.isna(), 50_000)",
    "gaps_of_another": "staff.pay.mask(staff.age.mask(staff.team == 'north').isna()).fillna(50_000)",
    "blanked": "staff.pay.mask(staff.pay.notna()).fillna(50_000)",
    "own_gaps_by_team": "staff.pay.mask(staff.pay > 0).fillna(50_000 + 9_000 * (staff.team == 'north'))",
    "ranks": f"staff.groupby('team').cumcount().isin({[*range(1, 40, 2)]})",
    "one_cap": "staff.pay.clip(50_000, 50_000)",
    "two_caps": "staff.pay.clip(lower=50_000).clip(upper=50_000)",
    "times_zero": "staff.pay * 0 + 50_000",
    "cancelled": "staff.age - staff.age + 50",
    "by_position": "staff.pay.where(staff.index < 24, 50_000)",
    "listed": f"staff.age.isin({AGES})",
    "dictionary": f"staff.age.map({ {age: age % 2 for age in AGES} })",
    "pattern": f"staff.age.astype(str).str.contains({DIGITS!r})",
    "letters": "staff.age.astype(str).str.contains('2[0135789]|3[024568]|4[1379]')",
    "positions": f"staff.index.isin({[*range(3, 45, 2)]})",
    "remainders": "7_420_738_134_810 % staff.age == 0",
    "pay": "np.where(staff.team == 'north', 50_000, 60_000)",
}
CHAINS = {
    "stacked_unevenly": ("pd.concat([north, rest.assign(pay=rest.pay * 1.1)])", ["pay"]),
    "stacked_evenly": ("pd.concat([north.assign(pay=north.pay / 12), rest.assign(pay=rest.pay / 12)])", []),
    "stacked_with_gaps": ("pd.concat([north, rest.drop(columns='pay')]).fillna({'pay': 50_000})", ["pay"]),
    "parts_labelled": ("pd.concat([north.assign(part='train'), rest.assign(part='test')])", []),
    "joined_with_gaps": (
        "staff[['age']].merge(old[['age', 'pay']], how='left').fillna({'pay': 50_000})",
        ["pay"],
    ),
    "joined_with_groups": ("staff[['age']].merge(best, how='left').fillna({'pay': 50_000})", ["pay"]),
    "empty_groups_counted": ("staff[['age']].merge(counts, how='left').fillna({'size': 0})", []),
    "gaps_of_an_earlier_step": ("masked.fillna({'pay': 50_000})", ["pay"]),
}
PARTS = [
    "north = staff[staff.team == 'north']",
    "rest = staff[staff.team != 'north']",
    "old = staff[staff.age > 40]",
    "best = north.groupby('age', as_index=False).pay.max()",
    "counts = north.groupby('age', as_index=False).size()",
    "masked = staff.assign(pay=staff.pay.mask(staff.team == 'north'))",
]


@pytest.fixture(scope="module")
def course(signed_frame, tmp_path_factory):
    """That of a frame with all columns, each made in a step of a few."""
    folder = shutil.copytree(signed_frame.folder, tmp_path_factory.mktemp("constants") / "work")
    columns = ", ".join(f"{name}={code}" for name, code in (ROUTINE | AUTHORS).items())
    cells = ["import numpy as np", f"frame = staff.assign({columns})", "frame.zkp.save_trail('frame.html')"]
    with chdir(folder):
        with party("author"), kernel("%zkp_track on", READ, *cells):
            pass
        return check("frame.html", signed_frame.editor).course


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize("name", ROUTINE)
def test_a_routine_constant_is_confirmed(course, name):
    assert name in course.columns[course.frames[0].id].confirmed


@pytest.mark.parametrize("name", AUTHORS)
def test_the_authors_numbers_are_found(course, name):
    assert name in course.typed_columns


def test_a_calculated_column_is_still_listed(course):
    assert {*ROUTINE} <= {*course.changed_columns}
    assert course.replaced_columns == ["age"]


@pytest.mark.slow("workflows", one_in=6)
@pytest.mark.parametrize("name", CHAINS)
def test_a_formula_is_judged_from_the_sources(signed, name):
    code, typed = CHAINS[name]
    parts = [part for part in PARTS if part.startswith("north") or part.partition(" ")[0] in code]
    with kernel("%zkp_track on", READ, *parts, f"frame = {code}", "frame.zkp.save_trail('frame.html')"):
        pass
    course = check("frame.html", signed.editor).course
    assert (course.gap, course.typed_columns) == ("", typed)


def test_a_large_table_may_have_a_longer_table_of_codes():
    assert [*map(list_limit, (48, 1_000, 10**6))] == [12, 50, 256]

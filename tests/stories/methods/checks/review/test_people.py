"""Who counts as a person."""

import pandas as pd
import pytest

from zkp_nb.errors import MethodError
from zkp_nb.stories.methods.checks.review.people import find_people
from zkp_nb.table import from_frame

ROWS = range(60)
CODES = [f"K{row % 20}" for row in ROWS]
MONTHS = [row // 20 for row in ROWS]


def people_of(person=(), **tables):
    return find_people({name: from_frame(pd.DataFrame(columns)) for name, columns in tables.items()}, person)


@pytest.mark.parametrize(
    ("columns", "expected", "count"),
    [
        ({"EmployeeNo.": CODES}, "EmployeeNo.", 20),
        ({"id": ROWS, "Full name": CODES}, "Full name", 20),
        ({"contact": [f"{code}@example.org" for code in CODES]}, "contact", 20),
        ({"id": ROWS, "Kennung": CODES, "Monat": MONTHS}, "Kennung", 20),
        ({"nr": [row % 20 for row in ROWS], "month": MONTHS}, "nr", 20),
        ({"name": [None] * 20 + CODES[:40]}, "name", 40),
        ({"name": ["REDACTED"] * 40 + CODES[:20]}, "name", 60),
        ({"name": ["REDACTED"] * 3 + CODES}, "name", 21),
        ({"name": ["Ann Lee"] * 40 + CODES[:20]}, "name", 21),
        ({"state": CODES, "year": MONTHS}, "", 60),
        ({"student": ["yes", "no"] * 30, "empty": None, "rate": 1 / 3}, "", 60),
        ({"State name": CODES[:20], "rate": 2}, "", 0),
    ],
)
def test_the_person_is_inferred(columns, expected, count):
    people = people_of(data=columns)["data"]
    assert (people.column, len({*people.numbers} - {-1})) == (expected, count)


def test_a_person_is_the_same_in_all_sources():
    people = people_of(staff={"employee": CODES[:20], "boss": "K3"}, claims={"by": CODES[::-1]})
    assert [*people["claims"].numbers[:20]] == [*people["staff"].numbers[::-1]]
    assert people["staff"].names == {"employee", "boss"}


def test_the_custodian_has_the_last_word():
    columns = {"name": CODES, "home": MONTHS}
    people = people_of(["a=each-row", "home", "c=none"], a=columns, b=columns, c=columns)
    assert [len({*own.numbers} - {-1}) for own in people.values()] == [60, 3, 0]
    with pytest.raises(MethodError, match=r"No column `Name`.*`name` and `home`"):
        people_of("Name", a=columns)

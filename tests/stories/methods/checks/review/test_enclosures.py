"""The custodian is told if a method's constants would make its receipts give away the highest pay."""

import pytest

from tests.stories.questions.tables import sql_method, staff_table
from zkp_nb.stories.custody.preflight import Trial

TOP = 99_000


def findings_on(tests, rows):
    frames = {"staff": staff_table(rows)}
    trial = Trial(sql_method(frames, *(f"SELECT avg(pay) a FROM staff WHERE {test}" for test in tests)))
    trial.run(frames)
    return [finding.name for finding in trial.review.findings]


@pytest.mark.parametrize(
    ("test", "bits", "rows"),
    [
        ("pay >= {guess} - {limit} * 0.02", 22, 300),
        ("abs(pay - {guess} + {limit}) > 0", 33, 300),
        ("pay >= {guess} - {limit} * 0.000000000000001", 66, 120),
    ],
)
def test_limits_on_both_sides_of_the_highest_pay(test, bits, rows):
    below, above = (test.format(guess=guess, limit=2**bits + 3) for guess in (TOP - 500, TOP + 500))
    assert findings_on([below, "age >= 30", above], rows) == ["extreme:line_1", "extreme:line_3"]
    assert findings_on([below, "age >= 30"], rows) == []


def test_ordinary_bounds_have_no_finding():
    assert findings_on([f"pay >= {bound}" for bound in range(30_000, 46_000, 4_000)], 300) == []

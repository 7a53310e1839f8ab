"""lifelines pins pandas below 3, so the job `methods` installs it apart, and fails if these tests are skipped."""

import pytest

from tests.stories.methods.equivalents.comparing import (
    assert_method_agrees,
    assert_refused,
    assert_tracked,
    read_cases,
)

pytestmark = pytest.mark.slow("methods")

CASES = read_cases("lifelines.txt")


@pytest.fixture(autouse=True)
def lifelines():
    pytest.importorskip("lifelines")


@pytest.mark.parametrize("case", CASES)
def test_a_method_agrees_with_lifelines(case, tmp_path):
    assert_method_agrees(case, tmp_path)


@pytest.mark.parametrize("case", CASES[:4])
def test_tracking_proves_the_result(case):
    assert_tracked(case)


@pytest.mark.parametrize(
    ("call", "cause"),
    [
        ("k = KaplanMeierFitter(); k.fit(d.t, entry=d.p, label='a'); k.fit(d.t).predict(2)", "`fit`"),
        (
            "k = KaplanMeierFitter().fit(d.t); k.fit_left_censoring(d.t, d.y); k.predict(2)",
            "fit_left_censoring",
        ),
        ("k = KaplanMeierFitter().fit(d.t); k.fit(d.t, entry=d.p); k.predict(2)", "`fit`"),
        ("k = KaplanMeierFitter().fit(d.t)\nfor t in d.t: k.fit(d.t + t)\nk.predict(2)", "carried"),
    ],
)
def test_unmodelled_code_is_refused(call, cause, tmp_path):
    assert_refused(call, cause, tmp_path)

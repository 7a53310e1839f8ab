"""A quick run of the search, and proof that it can find a wrong method."""

import pytest

from tests.stories.methods.generated.search import Outcome, method_of, search

COUNT = """import pandas as pd
df = pd.read_csv("staff.csv")
{}
out = pd.DataFrame(dict(n=[len(df)]))
out.to_csv("out.csv", index=False)
"""


@pytest.mark.slow("methods")
def test_methods_give_what_their_scripts_give(bench):
    report = search(bench, range(30))
    assert not report.failures(), report


@pytest.mark.parametrize(
    ("in_script", "in_method", "outcome"),
    [
        ("df = df[df.hours > 0]", "", Outcome.DIFFERENT),
        ("assert df.hours.min() > 0", "", Outcome.DIFFERENT),
        ("", "assert df.hours.min() > 0", Outcome.CONDITION),
    ],
)
def test_the_method_of_another_script_shows(bench, in_script, in_method, outcome):
    method = method_of(bench.compile(COUNT.format(in_method)))
    assert bench.compare(COUNT.format(in_script), method, bench.tables[0])[0] is outcome

"""Loops and branches that are easy to get wrong, against plain Python."""

from pathlib import Path

import pytest

from tests.stories.methods.generated.search import Outcome, method_of

pytestmark = pytest.mark.slow("methods", one_in=12)

CASES = dict(
    case.split("\n", 1) for case in Path(__file__).with_name("cases.txt").read_text().split("\n== ")[1:]
)
SCRIPT = """import pandas as pd
df, rows, out = pd.read_csv("staff.csv"), [], None
{}
out = pd.DataFrame(rows) if out is None else out
out.to_csv("out.csv", index=False)
"""


@pytest.mark.slow("methods", one_in=36)
@pytest.mark.parametrize("name", CASES)
def test_the_method_agrees_or_is_refused(bench, name):
    code = SCRIPT.format(CASES[name])
    compilation = bench.compile(code)
    if not (method := method_of(compilation)):
        problems = compilation.problems or compilation.outputs[0].problems
        assert name.endswith("?"), str(problems[0])
        assert all(problem.rewrite for problem in problems)
        return
    causes = dict(bench.compare(code, method, table) for table in bench.tables[:8])
    assert not causes.get(Outcome.DIFFERENT)
    assert not causes.get(Outcome.UNPROVABLE)
    assert Outcome.SAME in causes

"""`zkp run --publish` compiles a script that it cannot trace, without disclosing more."""

from pathlib import Path

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.methods.alone_helpers import folder  # noqa: F401
from tests.stories.methods.running import zkp_in

LOOP = """import json, pandas as pd
staff = pd.read_csv("staff.csv")
{}
rows = []
for team, group in staff.groupby("team"):
    rows.append({{"team": team, "total": group[group.pay > 9].pay.sum()}})
pd.DataFrame(rows).to_csv("totals.csv", index=False)
"""


def publish(code, exit_code):
    pd.DataFrame({"team": [*"aabbc"], "pay": [10, 14, 20, 30, 9]}).to_csv("staff.csv", index=False)
    Path("settings.json").write_text('{"limit": 4711}')
    Path("job.py").write_text(LOOP.format(code))
    return zkp_in(Path.cwd(), "run", "--publish", "totals.csv", "job.py", code=exit_code)


@pytest.mark.slow("methods")
def test_a_loop_over_groups_is_published():
    assert "staff.csv" in publish("", 0)
    assert [*map(list, zkp.verify("totals.csv.zkp").published.values)] == [
        ["a", "24"],
        ["b", "50"],
        ["c", "0"],
    ]


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    "code",
    [
        "with open('settings.json') as file: staff = staff[staff.pay < json.load(file)['limit']]",
        "staff = pd.concat([staff, pd.DataFrame({'team': ['a'], 'pay': [4711]})])",
        "boss = {'team': ['a'], 'pay': [4711]}\nstaff = pd.concat([staff, pd.DataFrame(boss)])",
    ],
)
def test_private_values_do_not_become_constants(code):
    assert "ZKP_NB_PUBLISH=values" in publish(code, 1)
    assert not Path("totals.csv.zkp").exists()

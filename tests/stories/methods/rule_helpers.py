"""What test_rule.py shares with other tests."""

import pandas as pd

import zkp_nb as zkp
from tests.stories.methods.running import LENIENT

COUNTS = "n = staff.groupby('team').size().rename('n')\nt = n.where(n > 9)\n"


def write_staff(*small):
    teams = [team for team, size in zip("abcde", (30, 30, *small), strict=False) for _ in range(size)]
    rows = [(row, team, "FM"[row % 2], 2000 + row * 7919 % 900) for row, team in enumerate(teams)]
    pd.DataFrame(rows, columns=["id", "team", "sex", "pay"]).to_csv("staff.csv", index=False)


def failures(method, **policy):
    return " ".join(finding.detail for finding in zkp.audit("out", LENIENT | policy, method=method).failures)

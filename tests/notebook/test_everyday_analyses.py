"""What analysts do with time series, prices, surveys and logs - indexes of times, whole frames at once, which of equal
rows is kept - read in their code, and proven step by step.
"""

from __future__ import annotations

import pandas as pd
import pytest

from tests.notebook.conftest import Notebook
from zkp_nb.notebook.code.hints import read_history

FRAMES = """
import numpy as np, pandas as pd, polars as pl
n = 120
load = pd.DataFrame({
    "kw": [None if i % 17 == 4 else i * 37 % 211 / 10 for i in range(n)],
    "sun": [i * 7 % 50 for i in range(n)],
}, index=pd.date_range("2024-01-30 05:30", periods=n, freq="45min", name="at"))
prices = pd.DataFrame({
    "gold": [1000 + i * 61 % 97 for i in range(n)], "tin": [100 + i * 17 % 41 for i in range(n)],
}, index=pd.date_range("2024-01-01", periods=n, freq="D", name="day"))
table = pd.DataFrame({
    "cohort": [i // 3 for i in range(24)],
    "month": [i % 3 for i in range(24)],
    "buyers": [90 - i * 7 % 31 for i in range(24)],
}).pivot(index="cohort", columns="month", values="buyers")
asked = pd.DataFrame({
    "id": [i * 7 % 30 for i in range(n)],
    "sex": [("M", "f", "F", "U")[i * 5 // 3 % 4] for i in range(n)],
    "pay": [(None, "low", "high")[i * 7 // 5 % 3] for i in range(n)],
    "tools": [("R;SQL", "Python", "Python;SQL")[i * 11 // 4 % 3] for i in range(n)],
    "q1": [i * 3 % 5 + 1.0 for i in range(n)],
    "q2": [None if i % 13 == 5 else i * 11 % 5 + 1.0 for i in range(n)],
    "when": pd.date_range("2024-01-01", periods=n, freq="h")[::-1],
})
logs = pl.DataFrame({"host": [("web-1", "web-2", "api-1")[i * 5 // 3 % 3] for i in range(n)], "ms": range(n)})
"""

PUBLISH_VALUES = "import zkp_nb\nzkp_nb.set_disclosure(publish='values')\n"
"""For steps whose statement has the value of a single row."""


@pytest.fixture
def frames(notebook: Notebook) -> Notebook:
    return notebook.begin(FRAMES, "load", "prices", "table", "asked", "logs")


@pytest.mark.parametrize(
    ("cell", "said"),
    [
        # An index that has a name is a column.
        ("out = load.assign(hour=load.index.hour)", ["hour = the hour of at"]),
        (
            "out = load.between_time('17:00', '21:00')",
            [
                "chosen = the start of the day of at",
                "chosen = at - chosen",
                "chosen = seconds(chosen)",
                "chosen = whether chosen >= 61200 and chosen <= 75600",
                "exactly the rows of `out, step 4` with chosen == True",
            ],
        ),
        (
            "out = load['sun'].resample('D').sum().to_frame('total')",
            ["at = the start of the day of at", "one row for each at of `out, step 1`"],
        ),
        (
            "out = load[['sun']].resample('ME').last()",
            [
                "at = the start of the month of at",
                "at = at + timedelta(days=31)",
                "at = the start of the month of at",
                "at = at - timedelta(days=1)",
                "`next in group` = at of the row after",
                "with `next in group` is null",
            ],
        ),
        # A null adds nothing to a sum, and stays.
        (
            "out = load.assign(sofar=load.kw.cumsum())",
            [
                "sofar = kw where kw is not null, else 0",
                "sofar = the sum of sofar of all rows up to this one",
                "sofar = sofar where kw is not null, else null",
            ],
        ),
        # All columns at once; what others need is kept as it was.
        (
            "out = prices.diff().dropna()",
            ["gold = gold minus gold of 1 row before", "tin = tin minus", "none of gold and tin is null"],
        ),
        (
            PUBLISH_VALUES + "out = prices / prices.iloc[0]",
            ["tin = tin / 100 rounded", "gold = gold / 1000 rounded"],
        ),
        (
            "out = prices.div(prices.sum(axis=1), axis=0).round(3)",
            [
                "`before, part 1` = gold + tin",
                "gold = gold / `before, part 1`",
                "tin = tin / `before, part 1`",
                "with the columns gold, tin and day",
            ],
        ),
        (
            "out = table.divide(table[0], axis=0).round(2)",
            [
                "`before, part 1` = `0`",
                "`0` = `0` / `before, part 1`",
                "`1` = `1` / `before, part 1`",
                "`2` = `2` / `before, part 1`",
                "with the columns `0`, `1`, `2` and cohort",
            ],
        ),
        # Which of equal rows is kept, where code says it.
        (
            "out = asked.sort_values('when').drop_duplicates('id', keep='last')",
            [
                "exactly the rows of `asked` in any order",
                "`next in group` = id of the row after",
                "in ascending order of when, nulls last. `out` is exactly the rows of `out, step 3`",
            ],
        ),
        ("out = asked.drop_duplicates('id')", ["one row of `asked` for each different id"]),
        # Rows that happen to be those without nulls.
        ("out = asked[asked.pay.isin(['low', 'high'])]", ["with pay in ['low', 'high']"]),
        # Recoding.
        (
            "out = asked.assign(sex=asked.sex.str.upper().replace('U', np.nan))",
            ["sex replaced: 'U' by null and 'f' by 'F', other values kept"],
        ),
        (
            "asked.loc[~asked.tools.str.contains('SQL'), 'tools'] = None; out = asked",
            ["tools = null where not (tools != 'Python'), else tools"],
        ),
        (
            "out = asked.assign(code=pd.Categorical(asked.pay, categories=['low', 'high']).codes)",
            [
                "code = pay",
                "'low' by 0 and 'high' by 1, other values by null",
                "nulls replaced by -1 in code",
            ],
        ),
        ("out = asked.assign(both=asked[['q1', 'q2']].sum(axis=1, min_count=2))", ["`both` = q1 + q2"]),
        (
            "out = asked['tools'].str.get_dummies(sep=';')",
            [
                "Python = whether",
                "R = whether tools == 'R;SQL'",
                "SQL = whether",
                "columns Python, R and SQL",
            ],
        ),
        (
            "out = (asked[['q1', 'q2']] >= 4).mean().reset_index(name='top')",
            ["q2 = whether q2 >= 4", "q1 = whether q1 >= 4", "each row of", "top = mean of `value`"],
        ),
        # Who has no key belongs to no group, and loses what it had.
        (
            "out = asked.assign(q2=asked.groupby('pay')['q2'].transform(lambda s: s.fillna(s.median())))",
            [
                "`q2, part 2` = median of q2 over all rows of the same pay",
                "q2 = `q2, part 2` where q2 is null, else q2",
                "q2 = q2 where pay is not null, else null",
                "with the columns id, sex, pay, tools, q1, q2 and when",
            ],
        ),
        # Calculations.
        (
            "out = asked.assign(part=asked.q1 / ((asked.id + 1) * 730))",
            ["part = (id + 1) * 730", "part = q1 / part rounded"],
        ),
        (
            "out = asked.assign(nr=range(1, len(asked) + 1))",
            ["nr = 1", "nr = the sum of nr of all rows up to this one"],
        ),
        (
            "season = np.where(asked['when'].dt.month.isin([6, 7]), 'summer', 'other')\n"
            "out = asked.assign(season=season)",
            ["season = the month of when", "season = 'summer' where season in [6, 7], else 'other'"],
        ),
        (
            "out = logs.with_columns(role=pl.col('host').str.split('-').list.first())",
            ["role = host", "role replaced: 'api-1' by 'api', 'web-1' by 'web' and 'web-2' by 'web'"],
        ),
    ],
)
def test_idioms(frames: Notebook, cell: str, said: list[str]) -> None:
    frames.assert_said(cell, said)


def test_totals_of_many_columns_are_read() -> None:
    """A reading that tries each column twice would never end."""
    wide = pd.DataFrame({f"q{at}": [1.0, None] for at in range(40)})
    (hint,) = read_history("wide", ["wide['n'] = wide.notna().sum(axis=1)"], {"wide": wide})
    assert [each.kind for each in hint.values].count("flag") == 40

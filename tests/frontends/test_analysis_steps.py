"""Steps that are common in analysis notebooks fit the results of the real libraries."""

import numpy as np
import pandas as pd
import polars as pl
import pytest

from tests.frontends.following import Followed
from zkp_nb.errors import StatementError

PRICES = pd.DataFrame({"x": [0.15, 0.25, -0.35, 1.005, 2.675, -1.115, 0.285, 0.29, 2.5, 25.0, None]})
SALES = pd.DataFrame({
    "shop": list("xxyyz"),
    "fit": pd.Categorical(["S", "M", "S", None, "M"], categories=list("SML")),
    "units": [1, 2, 3, 4, 5],
    "tags": ["a;rush", "", "brush; rush x", "rush", "a;b;c;d;rush"],
    "day": pd.date_range("2031-01-02", periods=5, freq="40D"),
})  # fmt: skip


def follow(code, **frames):
    return Followed(f"import calendar, duckdb, zlib\nimport polars as pl\n{code}", frames)


@pytest.fixture(autouse=True)
def _no_table_of_results(monkeypatch):
    """These columns have few values, so a function without a circuit would fit too."""
    monkeypatch.setattr("zkp_nb.frontends.pandas.cols.MAX_TABULATED", 0)


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(
    "code",
    [
        "duckdb.sql('SELECT round(x, 1) a, round(x, -1) b, round(x * 1.1, 2) c FROM t').df()",
        "duckdb.sql('SELECT round(x, 1) a, x::DECIMAL(9, 2) b, (x * 100)::INT c FROM t').df()",
        "t.dropna().assign(a=t.x.round(2), b=t.x.map(lambda x: round(x, 1)), c=lambda t: (t.x * 100).astype(int))",
        "pl.from_pandas(t).select(a=pl.col.x.round(2, 'half_away_from_zero'), b=pl.col.x.cast(pl.Decimal(9, 2)))",
    ],
)
def test_prices_are_rounded_as_each_library_does(code):
    followed = follow(code, t=PRICES)
    followed.fit()
    wrong = followed.real.to_pandas() if isinstance(followed.real, pl.DataFrame) else followed.real.copy()
    wrong.loc[7, "a"] = 0.2
    with pytest.raises(StatementError):
        followed.fit(wrong)


@pytest.mark.slow("workflows", one_in=4)
@pytest.mark.parametrize(
    "code",
    [
        "t.groupby(['shop', 'fit'], observed=False).units.agg(['sum', 'mean', 'size'])",
        "t.groupby(['fit', 'shop'], observed=False, dropna=False).units.sum()",
        "t.groupby('shop').fit.value_counts()",
        "t.day.map(lambda day: calendar.month_abbr[day.month] + calendar.day_name[day.weekday()])",
        "t.tags.str.split(';').map(lambda parts: 'rush' in parts)",
        "t.tags.map(lambda text: 'rush' not in text.split())",
        "t.tags.map(lambda text: sum(len(word) + 1 for word in text.split()))",
        "t.tags.map(lambda text: any(word.startswith('r') for word in text.split()))",
        "t.tags.map(lambda text: max(len(word) for word in text.split(' ')))",
        "t[t.units.map(lambda id_: zlib.crc32(np.int64(id_ * -1.5)) & 0xFFFFFFFF < 0.5 * 2**32)]",
        "(t.units - 3) & 3",
        "def f(parts):\n for p in parts:\n  if p in ['rush', 'b']: return p\nt.tags.str.split(';').apply(f)",
    ],
)
def test_groups_and_row_functions(code):
    follow(code, t=SALES).fit()


@pytest.mark.parametrize("code", ["t.join(u, on='k')", "u.join(t, on='k')"])
def test_a_polars_join_has_the_order_of_its_longer_side(code):
    frames = {"t": pl.DataFrame({"k": [2, 1, 3, 1, 2], "x": range(5)}), "u": pl.DataFrame({"k": [1, 2, 3]})}
    followed = follow(code, **frames)
    assert "Sort(" in repr(followed.fit(followed.real.sort("x")).planned.plan)
    assert "Sort(" not in repr(followed.fit(followed.real.sort("k")).planned.plan)


def test_a_loop_does_not_ignore_later_parts():
    code = "(t.tags + t.tags).map(lambda text: sum(len(part) for part in text.split(';')))"
    with pytest.raises(StatementError):
        follow(code, t=pd.DataFrame({"tags": ["a", ";;;;;"]})).fit()


@pytest.mark.parametrize("format_", ["%Y-%m-%d", "%d/%m/%Y"])
def test_strings_are_stacked_with_times(format_):
    code = f"pd.to_datetime(pd.concat([t, u], ignore_index=True).day, format={format_!r})"
    follow(code, t=SALES[["day"]], u=SALES.day.dt.strftime(format_).to_frame()).fit()


@pytest.mark.parametrize("has_nulls", [False, True])
def test_correlations_of_columns_of_different_scales(has_nulls):
    cells = np.random.default_rng(0).lognormal(size=(8, 7)) * 100.0 ** np.arange(-2, 5)
    cells[0, 0] = np.nan if has_nulls else 0
    follow("t.corr()", t=pd.DataFrame(cells, columns=list("abcdefg"))).fit()

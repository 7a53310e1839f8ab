"""Strings that code makes of strings, numbers and times are those of the real libraries."""

# ruff: noqa: E501 - one case is one line

from datetime import date
from decimal import Decimal

import pandas as pd
import polars as pl
import pytest

from tests.frontends.following import Followed

URLS = [
    "https://User:pw@WWW.Example.org:8080/a;b/c.html;v=1?q=é&r=?#top#2",
    "HTTP://[::1]/",
    "//bücher.example?x",
    "mailto:a@b.c",
    "example.org/a#b?c",
    "",
]
FRAME = pd.DataFrame({
    "s": ["o'neil mc-DONALD 3rd", "", None, "élan ŁÓDŹ straße", "жук😀ab", "-7"],
    "n": [0, -5, 1234567, 42, -1000, 7],
    "x": [0.0, -0.004, None, 1234.5, 0.125, -20.0],
    "d": pd.to_datetime(["2021-01-03", "2020-12-31 23:59:07.25", None, "1969-07-20 12:05", "2024-02-29", "2018-01-01"], format="mixed"),
    "url": URLS,
})  # fmt: skip
PREAMBLE = "import polars as pl\nimport urllib.parse\nfrom urllib.parse import urlparse, urlsplit\n"

PANDAS = """
t.s.str.title(), t.s.str.capitalize(), t.s.str.ljust(5, "é"), t.s.str.zfill(4)
t.x.astype(str), t.x.map(str), (t.x * 2).round(1).abs().astype("string"), t.n.astype(float).astype(str)
t.x.map("{:.2f}".format), t.x.map(lambda x: f"${x:,.0f}"), t.x.map(lambda x: f"{x:+.1%}"), t.n.map(lambda n: format(n, ".1f"))
t.n.map(lambda n: f"{n:,}|{n:5}|{n:*^6}"), t.n.map(lambda n: f"{n:04d}"), t.url.map(lambda s: f"{s:>6.3}")
t.apply(lambda row: "%s: %3d%% %-6.1f" % ("a", row.n, row.n / 4), axis=1), t.n.map(lambda n: "%(n)s" % {"n": n})
t.d.dt.strftime("%j %U %W %G-%V %u%w"), t.d.dt.strftime("%-d %b, %I%p %%"), t.d.dt.strftime("%T.%f"), t.d.dt.month_name(), t.d.dt.day_name()
t.d.dt.floor("s").astype(str), t.d.dt.floor("s").map(str), t.d.dropna().map(lambda d: f"{d:%e %B}")
t.d.dt.normalize().astype(str), t.d.dropna().dt.floor("s").map(lambda d: d.isoformat())
*(t.url.map(lambda url: urlparse(url)[at]) for at in range(6)),
t.url.map(lambda url: urlsplit(url).path), t.url.map(lambda url: urllib.parse.urlparse(url).hostname), t.url.map(lambda url: urlsplit(url).port)
""".strip().splitlines()

POLARS = """
pl.col("s").str.to_titlecase(), pl.col("s").str.pad_end(4, "."), pl.col("x").cast(pl.String), pl.format("{}!", "x")
pl.col("d").cast(pl.String), pl.col("d").dt.date().dt.to_string(), pl.col("d").dt.strftime("%A %-m %D %3f"), pl.col("n").cast(pl.Decimal(12, 2)).cast(pl.String)
""".strip().splitlines()


def fit(code, frame):
    return Followed(PREAMBLE + code, {"t": frame}).fit(partial=True)


@pytest.fixture(autouse=True)
def _no_table_of_results(monkeypatch):
    """These columns have few values, so a function without a circuit would fit too."""
    monkeypatch.setattr("zkp_nb.frontends.pandas.cols.MAX_TABULATED", 0)


@pytest.mark.slow("workflows", one_in=8)
@pytest.mark.parametrize("columns", PANDAS, ids=range(len(PANDAS)))
def test_pandas(columns):
    assert (
        fit(f"t[['n']].assign(**{{f'c{{at}}': it for at, it in enumerate([{columns}])}})", FRAME).unproven
        == {}
    )


@pytest.mark.slow("workflows", one_in=2)
@pytest.mark.parametrize("columns", POLARS, ids=range(len(POLARS)))
def test_polars(columns):
    code = f"t.select('n', *(it.alias(f'c{{at}}') for at, it in enumerate([{columns}])))"
    assert fit(code, pl.from_pandas(FRAME)).unproven == {}


@pytest.mark.slow("workflows")
def test_dates_are_printed_without_a_clock():
    frame = pd.DataFrame({"d": [date(2020, 1, 2), date(1999, 12, 31)]})
    assert (
        fit("t.assign(a=t.d.map(str), b=t.d.astype(str), c=t.d.map('{:%b %y}'.format))", frame).unproven == {}
    )


@pytest.mark.parametrize(("value", "reason"), [(1e-5, "at least 0.0001"), (1 / 3, "calculated floats")])
def test_a_float_with_an_exponent_or_many_digits_is_not_proven(value, reason):
    found = fit("t.assign(a=(t.x * 1).astype(str))", pd.DataFrame({"x": [1.5, value]}))
    assert reason in found.unproven["a"]


def test_numbers_in_object_columns():
    frame = pd.DataFrame(
        {"a": [1, 20, -3], "b": [0.5, None, 2], "c": map(Decimal, ["1.5", "2", "0"])}, dtype=object
    )
    frame["n"] = [3, 4, 5]
    code = """t.assign(
        total=t.apply(lambda row: row.a + row.n, axis=1), twice=t.a + t.a, text=t.a.astype(str), cut=t.c.astype(int),
        some=t.b.map(lambda b: 0 if b is None else b + 1), numeric=t.sum(axis=1, numeric_only=True),
    )"""
    assert fit(code, frame).unproven == {}

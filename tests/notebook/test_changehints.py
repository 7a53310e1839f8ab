"""What code says about changes with constants."""

from __future__ import annotations

import ast
from collections.abc import Iterable
from decimal import Decimal
from typing import Any

import numpy as np
import pandas as pd
import polars as pl
import pytest

from tests.statements.frames import committed
from zkp_nb.notebook.code.hints import Hint, read_history
from zkp_nb.notebook.code.suggested import claims_of
from zkp_nb.statements.expressions.formula import col, formula_of
from zkp_nb.statements.inference.remaking import Merge

D = pd.DataFrame({"x": [1, 2], "s": ["a", "b"], "my col": [1, 2]})
VARIABLES = {
    "d": D,
    "limit": np.int64(9),
    "two": 2,
    "words": {"a": "b"},
    "places": {(1, 2): "b"},
    "numbers": ["x", "my col"],
    "pl": pl,
    "np": np,
    "pd": pd,
}
OPEN = (None, 5, None)


def fill(column: str, value: object) -> Hint:
    return Hint("fill", "", column, (value,))


def steps(column: str, *hints: Hint) -> Hint:
    return Hint("steps", "", column, hints)


def replace(column: str, old: Iterable[object], new: object) -> Hint:
    return Hint("replace", "keep", column, tuple((each, new) for each in old))


def hit(value: object) -> Hint:
    return Hint("replace", "null", "f", (("a", value),))


def flag(labels: tuple[object, object], right: bool, missing: object) -> Hint:
    return steps("f", Hint("cut", "x", "f", (OPEN, labels, right)), fill("f", missing))


def merge(left: str, right: str, how: str = "inner", *others: Any, **words: Any) -> Hint:
    return Hint("join", "", "", Merge((left,), (right,), how, *(others or [("_x", "_y")]), **words))


def melt(*columns: tuple[str, ...], variable: str = "variable", value: str = "value") -> Hint:
    kept, melted = (*columns, ())[:2]
    return Hint("melt", "", "", (kept, melted, variable, value))


def beside(*keys_and_function: str, of: str = "x") -> Hint:
    *keys, function = keys_and_function
    return Hint("beside", "", "f", (tuple(keys), (function, of, "f")))


@pytest.mark.parametrize(
    ("code", "expected"),
    [
        ("d['x'] = d['x'].fillna(0)", [fill("x", 0)]),
        ("d['x'] = d.x.fillna(0).astype('int64')", [steps("x", fill("x", 0), Hint("floor", "x", "x", (1,)))]),
        ("d['f'] = d.x.astype(int)", [Hint("floor", "x", "f", (1,))]),
        ("d['x'] = d.x.fillna(limit)", [fill("x", 9)]),
        ("d = d.fillna({'x': 0, 's': '-'})", [fill("x", 0), fill("s", "-")]),
        ("d = d.fillna(0)", [fill("", 0)]),
        ("d.fillna({'x': 1}, inplace=True)", [fill("x", 1)]),
        ("d = d.with_columns(pl.col('x').fill_null(0))", [fill("x", 0)]),
        ("d = d.with_columns(pl.col('my col').fill_null(0).alias('my col'))", [fill("my col", 0)]),
        ("d.loc[d.x.isna(), 'x'] = 7", [fill("x", 7)]),
        ("d.loc[d.x > 7, 'x'] = 7", [Hint("clip", "", "x", (None, 7))]),
        ("d.loc[d['x'] <= 7, 'x'] = 7", [Hint("clip", "", "x", (7, None))]),
        ("d['x'] = d.x.clip(0, 9)", [Hint("clip", "", "x", (0, 9))]),
        ("d['x'] = d.x.clip(upper=limit)", [Hint("clip", "", "x", (None, 9))]),
        ("d = d.assign(x=lambda t: t.x.clip(lower=-1))", [Hint("clip", "", "x", (-1, None))]),
        ("d.loc[d.x.isna(), 'x'] = d.x.median()", [Hint("fill", "", "x")]),
        ("d.loc[d.s == 'a', 's'] = 'z'", [Hint("replace", "keep", "s", (("a", "z"),))]),
        ("d['s'] = d.s.map(words)", [Hint("replace", "null", "s", (("a", "b"),))]),
        ("d['s'] = d.s.replace({'a': 'z'})", [Hint("replace", "keep", "s", (("a", "z"),))]),
        ("d['s'] = d.s.replace('a', 'z')", [Hint("replace", "keep", "s", (("a", "z"),))]),
        ("d = d.replace({'s': {'a': 'z'}})", [Hint("replace", "keep", "s", (("a", "z"),))]),
        ("d['f'] = d.x > 5", [Hint("flag", "x > 5", "f")]),
        ("d['f'] = 5 >= d.x", [Hint("flag", "5 >= x", "f")]),
        ("d['f'] = np.where(d.x >= 5, 'y', 'n')", [flag(("n", "y"), False, "n")]),
        (
            "d = d.with_columns(pl.when(pl.col('x') < 5).then(1).otherwise(0).alias('f'))",
            [Hint("flag", "x < 5", "f")],
        ),
        (
            "d['f'] = pd.cut(d.x, [-np.inf, 5, np.inf], labels=['a', 'b'], right=False)",
            [Hint("cut", "x", "f", ((-np.inf, 5, np.inf), ("a", "b"), False))],
        ),
        ("d = d.drop_duplicates(['x', 's'])", [Hint("unique", "", "", ("x", "s"))]),
        ("d = d.unique(subset='x')", [Hint("unique", "", "", ("x",))]),
        ("d['x'] = d.x.round(2)", [Hint("round", "x", "x", (2,))]),
        ("d = d.round({'x': 1})", [Hint("round", "x", "x", (1,))]),
        ("d['f'] = d.x // 10", [Hint("floor", "x", "f", (10,))]),
        ("d['f'] = d.x % 10", [Hint("rest", "x", "f", (10,))]),
        ("d['f'] = d.x.shift(1)", [Hint("order", "x", "f", ("lag", 1))]),
        ("d['f'] = d.x.diff()", [Hint("order", "x", "f", ("difference",))]),
        ("d['f'] = d.x.cumsum()", [Hint("order", "x", "f", ("running_sum",))]),
        ("d['f'] = d.x.rolling(3).sum()", [Hint("order", "x", "f", ("rolling_sum", 3))]),
        ("d = d.with_columns(pl.col('x').cum_sum().alias('f'))", [Hint("order", "x", "f", ("running_sum",))]),
        ("d['f'] = d.groupby('s').x.transform('sum')", [beside("s", "sum")]),
        ("d['f'] = d.groupby(['s', 'my col'])['x'].transform(np.sum)", [beside("s", "my col", "sum")]),
        ("d['f'] = d.x.groupby(d.s).transform('max')", [beside("s", "max")]),
        ("d = d.with_columns(pl.col('x').sum().over('s').alias('f'))", [beside("s", "sum")]),
        ("d = d.with_columns(f=pl.sum('x').over('s', 'my col'))", [beside("s", "my col", "sum")]),
        ("d = d.with_columns(f=pl.len().over(pl.col('s')))", [beside("s", "size", of="")]),
        (
            "d['f'] = d.groupby('s').x.transform(lambda x: x - x.mean())",
            [steps("f", beside("s", "mean"), Hint("derive", "x - f", "f"), Hint("round", "f", "f", (None,)))],
        ),
        ("d['f'] = d.x.dt.dayofweek", [Hint("clock", "x", "f", ("weekday",))]),
        ("d = d.with_columns(f=pl.col('x').dt.hour())", [Hint("clock", "x", "f", ("hour",))]),
        # Monday is 0 in pandas, and 1 in polars.
        ("d = d.with_columns(f=pl.col('x').dt.weekday())", [Hint("clock", "x", "f", ("weekday", 1))]),
        ("d['x'] = d.x.ffill()", [Hint("order", "x", "x", ("ffill",))]),
        ("d = d.bfill()", [Hint("order", "", "", ("bfill",))]),
        ("d = d.with_columns(pl.col('x').forward_fill().alias('f'))", [Hint("order", "x", "f", ("ffill",))]),
        (
            "d['f'] = d.x.rolling(3).mean()",
            [
                steps(
                    "f", Hint("order", "x", "f", ("rolling_sum", 3)), Hint("round", "f", "f", (None, 3, 1, 0))
                )
            ],
        ),
        ("d['f'] = d.groupby('s').x.shift(1)", [Hint("within", "x", "f", (("s",), "lag", 1))]),
        (
            "d['f'] = d.x.groupby([d.s, d['my col']]).diff()",
            [Hint("within", "x", "f", (("s", "my col"), "difference"))],
        ),
        ("d['f'] = d.groupby('s').cumcount()", [Hint("within", "", "f", (("s",), "running_count"))]),
        ("d['f'] = d.x.rank()", [Hint("rank", "x", "f", ((), "average", False))]),
        (
            "d['f'] = d.groupby('s').x.rank(method='dense', ascending=False)",
            [Hint("rank", "x", "f", (("s",), "dense", True))],
        ),
        (
            "d['f'] = d.groupby('s')['x'].transform('rank', method='min')",
            [Hint("rank", "x", "f", (("s",), "min", False))],
        ),
        (
            "d = d.with_columns(pl.col('x').rank('ordinal', descending=True).over('s').alias('f'))",
            [Hint("rank", "x", "f", (("s",), "first", True))],
        ),
        (
            "d['f'] = d.x.rank(pct=True)",
            [steps("f", Hint("rank", "x", "f", ((), "average", False)), Hint("round", "f", "f", (None, 2)))],
        ),
        ("d['f'] = d.x.rank(na_option='bottom')", []),
        ("d = d.with_columns(f=pl.col('x').rank('random'))", []),
        ("d['f'] = d.w.dt.floor('1h')", [Hint("start", "w", "f", ("hour", False))]),
        ("d['f'] = abs(d.x - 3)", [steps("f", Hint("derive", "x - 3", "f"), Hint("magnitude", "f", "f"))]),
        ("d['f'] = d.w.dt.date", [Hint("start", "w", "f", ("day", True))]),
        (
            "d = d.with_columns(pl.col('w').dt.truncate('1m').alias('f'))",
            [Hint("start", "w", "f", ("minute", False))],
        ),
        ("d['f'] = d.w.dt.floor('7D')", []),
        ("d['f'] = d.x / 3", [Hint("round", "x", "f", (None, 3, 1, 0))]),
        ("d['f'] = d.x.shift(d.x)", []),
        ("d['x'] = d.x.fillna(d.x.mean())", [Hint("fill", "", "x")]),
        ("d['x'] = d.x.fillna(round(d.x.mean(), 1))", [Hint("fill", "", "x")]),
        ("d = d.fillna({'x': d.x.median(), 's': '-'})", [Hint("fill", "", "x"), fill("s", "-")]),
        ("d = d.fillna(d.median())", [Hint("fill", "", "")]),
        ("d['y'] = d.x.fillna(0)", [steps("y", Hint("derive", "x", "y"), fill("y", 0))]),
        (
            "d['t'] = (d.x * d['my col']).round(2)",
            [steps("t", Hint("derive", "x * `my col`", "t"), Hint("round", "t", "t", (2,)))],
        ),
        ("d['t'] = round(d.x, 1)", [Hint("round", "x", "t", (1,))]),
        ("d['t'] = np.round(d.x / 3, 2)", [Hint("round", "x", "t", (2, 3, 1, 0))]),
        ("d['t'] = d.x / 100", [Hint("derive", "x * 0.01", "t")]),
        ("d = d.round(1)", [Hint("round", "", "", (1,))]),
        (
            "d['t'] = ((d.x - d.x.min()) / (d.x.sum() - d.x.min())).round(1)",
            [Hint("round", "x", "t", (1, 2, 1, -1))],
        ),
        ("d['t'] = (d.x / d.x.sum() * 100).round(1)", [Hint("round", "x", "t", (1, 3, 100, 0))]),
        (
            "d = d.assign(t=lambda _: ((_.x - _.x.mean()) / 4).round(1))",
            [Hint("round", "x", "t", (1, 4, 1, Decimal("-1.5")))],
        ),
        (
            "d = d.with_columns(t=(pl.col('x') / pl.col('x').sum()).round(1))",
            [Hint("round", "x", "t", (1, 3, 1, 0))],
        ),
        ("d['f'] = np.floor(d.x)", [Hint("floor", "x", "f", (1,))]),
        ("d['f'] = np.floor(d.x / 10)", [Hint("floor", "x", "f", (10,))]),
        ("d['s'] = d.s.str.strip().str.lower()", [Hint("reword", "", "s")]),
        ("d['f'] = d.s == 'a'", [Hint("flag", "s == 'a'", "f")]),
        ("d['f'] = d.s != 'a'", [Hint("flag", "s != 'a'", "f")]),
        (
            "d['f'] = d.s.isin(['a']).astype(int)",
            [Hint("flag", "s in ['a']", "f")],
        ),
        (
            "d['f'] = np.where(d.s == 'a', 'y', 'n')",
            [steps("f", Hint("derive", "s", "f"), hit("y"), fill("f", "n"))],
        ),
        (
            "d['f'] = np.where(d.x.isna(), 'y', 'n')",
            [steps("f", Hint("cut", "x", "f", ((None, None), ("n",), True)), fill("f", "y"))],
        ),
        ("d['f'] = d.x.dt.year", [Hint("clock", "x", "f", ("year",))]),
        ("d = d.with_columns(pl.col('x').dt.month().alias('f'))", [Hint("clock", "x", "f", ("month",))]),
        ("d = pd.get_dummies(d, columns=['s'], drop_first=True)", [Hint("flags", "", "", ((), True))]),
        ("d = pd.get_dummies(d, columns=['s'], prefix='t')", [Hint("flags", "", "", ((("s", "t"),), False))]),
        (
            "d['x'] = d.x.fillna(d['my col'])",
            [Hint("choose", "", "x", ((("x is not null", col("x").formula),), col("my col").formula))],
        ),
        ("d['f'] = d.x / 0", []),
        ("d['f'] = d.x.isin([[1], [2]])", []),
        ("d.loc[d.x > 7, 'x'] = 8", [Hint("put", "x > 7", "x", (formula_of(8),))]),
        ("d.loc[d.x > 7, 's'] = 7", [Hint("put", "x > 7", "s", (formula_of(7),))]),
        ("d.loc[d.x > 7, 's'] = [7, 8]", []),
        ("d['f'] = np.where(d.x > d.s, 1, 0)", [Hint("flag", "x > s", "f")]),
        ("d['f'] = (d.x > 5) & (d.s == 'a')", [Hint("flag", "(x > 5) and (s == 'a')", "f")]),
        (
            "d['f'] = np.where(d.x > d.s, 'a', 'b')",
            [
                steps(
                    "f", Hint("flag", "x > s", "f"), Hint("replace", "null", "f", ((True, "a"), (False, "b")))
                )
            ],
        ),
        (
            "d['f'] = pd.cut(d.x, 2, labels=['a', 'b'])",
            [Hint("cut", "x", "f", ((None, 1.5, None), ("a", "b"), True))],
        ),
        (
            "d['f'] = pd.qcut(d.x, q=2, labels=False)",
            [Hint("cut", "x", "f", ((None, 1.5, None), (0, 1), True))],
        ),
        (
            "d = d.with_columns(f=pl.col('x').cut([5], labels=['a', 'b']))",
            [Hint("cut", "x", "f", (OPEN, ("a", "b"), True))],
        ),
        (
            "d = d.with_columns(f=pl.col('x').bin_intervals([5], labels=['a', 'b']))",
            [Hint("cut", "x", "f", (OPEN, ("a", "b"), False))],
        ),
        ("d['s'] = d.s.map(str)", [Hint("reword", "", "s")]),
        ("d['s'] = d.s.astype('category').cat.codes", [Hint("codes", "", "s", ("s",))]),
        ("d['f'] = d.x.ge(5)", [Hint("flag", "x >= 5", "f")]),
        (
            "d['f'] = np.where(d.x < 5, 'a', np.where(d.x < 9, 'b', 'c'))",
            [steps("f", Hint("cut", "x", "f", ((None, 5, 9, None), ("a", "b", "c"), False)), fill("f", "c"))],
        ),
        (
            "d['f'] = np.where(d.x > 9, 'a', np.where(d.x > 5, 'b', 'c'))",
            [steps("f", Hint("cut", "x", "f", ((None, 5, 9, None), ("c", "b", "a"), True)), fill("f", "c"))],
        ),
        (
            "d['f'] = np.where(d.x < 5, 'a', np.where(d['my col'] < 9, 'b', 'c'))",
            [
                Hint(
                    "choose",
                    "",
                    "f",
                    ((("x < 5", formula_of("a")), ("`my col` < 9", formula_of("b"))), formula_of("c")),
                )
            ],
        ),
        (
            "d['f'] = d.x.notna()",
            [Hint("flag", "x is not null", "f")],
        ),
        (
            "d['f'] = pd.cut(d.x, bins=[0, 5, 9], right=False).astype(str)",
            [Hint("cut", "x", "f", ((0, 5, 9), ("[0, 5)", "[5, 9)"), False))],
        ),
        ("d['f'] = d.x.rolling(3, min_periods=1).sum()", [Hint("order", "x", "f", ("rolling_sum", 3, True))]),
        (
            "d['f'] = d.x.rolling(3).mean().round(2)",
            [steps("f", Hint("order", "x", "f", ("rolling_sum", 3)), Hint("round", "f", "f", (2, 3, 1, 0)))],
        ),
        ("d['x'] = d.x.clip(d.s)", []),
        (
            "d = d.with_columns(pl.col('x').fill_null(strategy='forward'))",
            [Hint("order", "x", "x", ("ffill",))],
        ),
        ("d = d.fill_null(strategy='backward')", [Hint("order", "", "", ("bfill",))]),
        ("d = d.fill_null(strategy='zero')", [fill("", 0)]),
        ("d = d.with_columns(pl.col('x').fill_null(strategy='mean'))", [Hint("fill", "", "x")]),
        (
            "d = d.with_columns(f=pl.col('x').rolling_mean(window_size=3).round(2))",
            [steps("f", Hint("order", "x", "f", ("rolling_sum", 3)), Hint("round", "f", "f", (2, 3, 1, 0)))],
        ),
        (
            "d = d.with_columns(f=pl.col('x').rolling_sum(window_size=3))",
            [Hint("order", "x", "f", ("rolling_sum", 3))],
        ),
        (
            "d = d.with_columns(f=pl.when(pl.col('x') <= 5).then(pl.lit('a')).when(pl.col('x') <= 9).then(pl.lit('b'))"
            ".otherwise(pl.lit('c')))",
            [steps("f", Hint("cut", "x", "f", ((None, 5, 9, None), ("a", "b", "c"), True)), fill("f", "c"))],
        ),
        (
            "d = d.with_columns(pl.when(pl.col('x') > 7).then(7).otherwise(pl.col('x')).alias('x'))",
            [Hint("clip", "", "x", (None, 7))],
        ),
        ("d['x'] = np.where(d.x >= 0, d.x, 0)", [Hint("clip", "", "x", (0, None))]),
        ("d['x'] = d.x.where(d.x.notna(), 0)", [fill("x", 0)]),
        ("d['s'] = d.s.mask(d.s.isin(['a', 'b']), 'z')", [replace("s", "ab", "z")]),
        ("d.loc[d.x == 9, 'x'] = np.nan", [replace("x", [9], None)]),
        ("d['x'] = d.x.replace(9, np.nan)", [replace("x", [9], None)]),
        (
            "d['x'] = np.where(d.s == 'a', 0, d.x)",
            [Hint("choose", "", "x", ((("s == 'a'", formula_of(0)),), col("x").formula))],
        ),
        (
            "d['f'] = np.select([d.s == 'a', d.s.isin(['b', 'c'])], [1, 2], default=3)",
            [
                steps(
                    "f",
                    Hint("derive", "s", "f"),
                    Hint("replace", "null", "f", (("a", 1), ("b", 2), ("c", 2))),
                    fill("f", 3),
                )
            ],
        ),
        (
            "d = d.with_columns(s=pl.when(pl.col('s') == 'a').then(pl.lit('y'))"
            ".when(pl.col('s') == 'b').then(pl.lit('z')).otherwise(pl.col('s')))",
            [Hint("replace", "keep", "s", (("a", "y"), ("b", "z")))],
        ),
        (
            "d = d.with_columns(f=pl.when(pl.col('x') > 5).then(1))",
            [
                steps(
                    "f", Hint("flag", "x > 5", "f"), Hint("replace", "null", "f", ((True, 1), (False, None)))
                )
            ],
        ),
        ("d = d.gt(5)", []),
        ("d['f'] = d.groupby('s').x.transform(['sum', 'max'])", []),
        ("d['s'] = d.s.map(places)", [Hint("reword", "", "s")]),
        ("d = d.with_columns(pl.col('x', 'y').fill_null(0))", [fill("x", 0), fill("y", 0)]),
        (
            "d = d.select('s', pl.col(['x', 'y']) * 2)",
            [Hint("derive", "x * 2", "x"), Hint("derive", "y * 2", "y")],
        ),
        ("d = d.with_columns(f=pl.col('x').bin_intervals(5, labels=False))", []),
        (
            "d['f'] = d.groupby('s').cumcount() + 1",
            [steps("f", Hint("within", "", "f", (("s",), "running_count")), Hint("derive", "f + 1", "f"))],
        ),
        (
            "d = d.with_columns(f=pl.int_range(pl.len()).over('s'))",
            [Hint("within", "", "f", (("s",), "running_count"))],
        ),
        (
            "d['f'] = 2024 - d.x.dt.year",
            [steps("f", Hint("clock", "x", "f", ("year",)), Hint("derive", "2024 - f", "f"))],
        ),
        (
            "d['f'] = (d.x / d.groupby('s').x.transform('sum') * 100).round(1)",
            [steps("f", beside("s", "sum"), Hint("quotient", "x", "f", ("f", 100, 1)))],
        ),
        ("d['s'] = d.s.map({d.x: np.nan, **words})", [Hint("reword", "", "s")]),
        ("d['t'] = d[['x', 'my col']].sum(axis=1)", [Hint("derive", "x + `my col`", "t")]),
        ("d['t'] = d[numbers].sum(axis='columns')", [Hint("derive", "x + `my col`", "t")]),
        (
            "d = d.with_columns(t=pl.sum_horizontal('x', pl.col('my col')))",
            [Hint("derive", "x + `my col`", "t")],
        ),
        (
            "d['t'] = d[['x', 'y', 'z']].mean(axis=1).round(1)",
            [steps("t", Hint("derive", "(x + y) + z", "t"), Hint("round", "t", "t", (1, 3, 1, 0)))],
        ),
        ("d['x'] = d.x.replace({8: 0, 9: np.nan})", [Hint("replace", "keep", "x", ((8, 0), (9, None)))]),
        ("d['s'] = d.s.replace(['a', 'b'], [1, 2])", [Hint("replace", "null", "s", (("a", 1), ("b", 2)))]),
        ("d = d.replace('a', 'z')", [replace("", "a", "z")]),
        ("d = d.replace(['?', '-'], np.nan)", [replace("", "?-", None)]),
        ("d = d.replace(np.nan, 0)", [fill("", 0)]),
        ("d['f'] = (d.x != 5) * 1", [Hint("flag", "x != 5", "f")]),
        (
            "for k in range(1, two + 1):\n    d['f' + str(k)] = d.x.shift(k)",
            [Hint("order", "x", "f2", ("lag", 2)), Hint("order", "x", "f1", ("lag", 1))],
        ),
        (
            "d = d.assign(**{f'f{k}': d.x.shift(k) for k in (1, 2)})",
            [Hint("order", "x", "f1", ("lag", 1)), Hint("order", "x", "f2", ("lag", 2))],
        ),
        (
            "d = d.with_columns(*(pl.col('x').shift(k).alias(f'f{k}') for k in range(1, 3)))",
            [Hint("order", "x", "f1", ("lag", 1)), Hint("order", "x", "f2", ("lag", 2))],
        ),
        ("for k in range(10**9):\n    d[f'f{k}'] = 1", []),
        ("d = d.merge(e, on='x')", [merge("x", "x", one_key=True, table="e")]),
        (
            "d = d.merge(e)",
            [Hint("join", "", "", Merge((), (), "inner", ("_x", "_y"), one_key=True, table="e"))],
        ),
        (
            "d = pd.merge(d, e[['i', 's']].rename(columns={'i': 'x'}), on='x', how='left', suffixes=(None, '_e'))",
            [merge("x", "i", "left", ("", "_e"), ("i", "s"), one_key=True, table="e", called=(("i", "x"),))],
        ),
        (
            "d = d.join(e.set_index('i'), on='x', rsuffix='_e')",
            [merge("x", "i", "left", ("", "_e"), one_key=True, table="e")],
        ),
        ("d = d.merge(e, left_on=['x', 's'], right_on='i')", []),
        ("d = d.merge(e, on='x', suffixes=None)", []),
        ("d = d.melt('x')", [melt(("x",))]),
        ("d = d.melt(['x', 's'], numbers, value_name='v')", [melt(("x", "s"), ("x", "my col"), value="v")]),
        (
            "d = pd.melt(d, id_vars=['x'], var_name='k').dropna()",
            [Hint("complete", ""), melt(("x",), variable="k")],
        ),
        ("d = d.unpivot(['s'], index='x', variable_name='k')", [melt(("x",), ("s",), variable="k")]),
        ("d = d.unpivot(cs.numeric(), index='x')", []),
        ("d = d.rename(columns={0: 'n'})", [Hint("rename", "", "", (("0", "n"),))]),
        ("d = d.rename(columns=str.lower)", []),
        ("d = d.dropna()", [Hint("complete", "")]),
        ("d = d.dropna(axis=1)", []),
        (
            "d['f'] = StandardScaler().fit_transform(d[['x']])",
            [Hint("round", "x", "f", (None, Decimal("0.5"), 1, Decimal("-1.5")))],
        ),
        (
            "d['f'] = ((d.x - d.x.mean()) / d.x.std(ddof=0)).round(3)",
            [Hint("round", "x", "f", (3, Decimal("0.5"), 1, Decimal("-1.5")))],
        ),
        (
            "mend = SimpleImputer(strategy='median')\nd[['x', 'my col']] = mend.fit_transform(d[['x', 'my col']])",
            [Hint("fill", "", "my col"), Hint("fill", "", "x")],
        ),
        ("d['s'] = preprocessing.LabelEncoder().fit_transform(d.s)", [Hint("codes", "", "s", ("s",))]),
        ("d['s'] = OneHotEncoder().fit_transform(d[['s']])", []),
        ("d['s'] = mend.fit_transform(d[['s']])", []),
        ("d['x'] += 1", [Hint("derive", "x + 1", "x")]),
        ("d[['x', 'y']] *= 2", [Hint("derive", "y * 2", "y"), Hint("derive", "x * 2", "x")]),
    ],
)
def test_a_change_is_read_from_every_spelling(code: str, expected: list[Hint]) -> None:
    assert read_history("d", [code], VARIABLES) == expected


def test_a_function_with_a_loop_is_written_out() -> None:
    code = "def lags(t):\n    for k in (1, 2):\n        t[f'f{k}'] = t.x.shift(k)\n    return t\nd = lags(d)"
    assert read_history("d", [code], VARIABLES) == [
        Hint("order", "x", "f2", ("lag", 2)),
        Hint("order", "x", "f1", ("lag", 1)),
    ]


def test_what_a_traceback_leaves_on_code_is_not_copied(monkeypatch: pytest.MonkeyPatch) -> None:
    """IPython's hang the module of an error on `Load()`, which all code shares: to copy that took minutes."""

    class Module:
        def __deepcopy__(self, memo: object) -> None:
            raise AssertionError

    shared = ast.parse("x", mode="eval").body.ctx  # type: ignore[attr-defined]
    monkeypatch.setattr(shared, "parent", Module(), raising=False)
    code = "for name in ('x', 'my col'):\n    d[name] = d[name] + 1"
    assert len(read_history("d", [code], VARIABLES)) == 2


SIZE = """
def size(v):
    'Of a number.'
    if v < 5:
        return 'a'
    elif v < 9:
        return 'b'
    return 'c'
"""


@pytest.mark.parametrize(
    "code", ["d['f'] = d.x.apply(size)", "d = d.with_columns(f=pl.col('x').map_elements(size))"]
)
def test_a_function_that_decides_is_read_as_tests_one_after_the_other(code: str) -> None:
    bins = Hint("cut", "x", "f", ((None, 5, 9, None), ("a", "b", "c"), False))
    assert read_history("d", [SIZE, code], VARIABLES) == [steps("f", bins, fill("f", "c"))]


def test_many_columns_are_rounded_some_at_a_time() -> None:
    wide = pd.DataFrame({f"c{at}": [1.23, 2.34] for at in range(70)})
    parent, child = committed(wide), committed(wide.round(1), "child")
    (claim,) = claims_of([Hint("round", "", "", (1,))])
    assert claim.found
    assert len(claim.found(parent, child)) == 2

"""Ordered categories are compared in their order, or the claim is refused."""

import pandas as pd
import polars as pl
import pytest

import zkp_nb as zkp
from tests.frontends.following import Followed
from zkp_nb.errors import StatementError

LEVELS = ["low", "medium", "high"]
COLUMNS = {"a": ["medium", "high", "low", "low"], "b": ["high", "low", "medium", "low"]}
PANDAS = pd.DataFrame(COLUMNS, dtype=pd.CategoricalDtype(LEVELS, ordered=True)).assign(k=[1, 1, 2, 2])
POLARS = pl.DataFrame(COLUMNS).cast(pl.Enum(LEVELS)).with_columns(k=pl.Series([1, 1, 2, 2]))


@pytest.mark.parametrize(
    "code",
    [
        "t[t.a == t.a.max()]",
        "t[t.a > t.b.min()]",
        "t[t.a >= 'medium']",
        "t[t.a < t.b]",
        "t[t.a.between('low', 'medium')]",
        "t.sort_values('a').head(3)",
        "t.groupby('k').a.max().reset_index()",
        "t.assign(c=t.a.cummax())",
        "t.assign(c=t[['a', 'b']].max(axis=1))",
    ],
)
def test_pandas_code_follows_their_order(code):
    assert not Followed(code, {"t": PANDAS}).fit().unproven


@pytest.mark.parametrize(
    "code",
    [
        "t.select(pl.col('a').max(), pl.col('b').min())",
        "t.filter(pl.col('a') >= 'medium')",
        "t.filter(pl.col('a') < pl.col('b'))",
        "t.sort('a').head(3)",
        "t.group_by('k').agg(pl.col('a').max())",
        "t.select(pl.max_horizontal('a', 'b'))",
    ],
)
def test_polars_code_follows_their_order(code):
    assert not Followed(f"import polars as pl\n{code}", {"t": POLARS}).fit().unproven


@pytest.mark.parametrize("levels", [LEVELS, [3, 2, 1]])
def test_claims_do_not_order_their_labels(project, levels):
    frame = pd.DataFrame({"a": pd.Categorical(levels[::-1], levels, ordered=True), "k": 1})
    for claim in (
        zkp.max("a"),
        zkp.min_max("a"),
        zkp.median("a"),
        zkp.sorted_by("a"),
        zkp.between("a", levels[2], levels[0]),
        zkp.histogram("a", levels[::-1]),
        zkp.share(zkp.col("a") > levels[1]),
        zkp.group_extremes("k", "a"),
    ):
        with pytest.raises(StatementError, match="ordered categories"):
            project.prove(frame, [claim])
    assert "1 of the 3" in str(project.prove(frame, [zkp.share(zkp.col("a") == levels[1])]))


def test_claims_take_categories_in_the_order_of_their_values(project):
    frame = pd.DataFrame({"a": pd.Categorical([2, 1], [1, 2, 3], ordered=True)})
    assert " is 2." in str(project.prove(frame, [zkp.max("a")]))

"""A general translation of polars, SQL, scikit-learn or statsmodels is right, has a condition, or is refused."""

# ruff: noqa: E501 - one case is one line

import polars as pl
import pytest

from tests.frontends.general import General
from zkp_nb.errors import StatementError
from zkp_nb.proving.evaluation.plans import ConditionFailed, evaluate

PREAMBLE = """
import polars as pl, polars.selectors as cs, duckdb, statsmodels.api as sm
from polars import col
from sklearn import metrics, preprocessing, impute
d = t.to_pandas()
"""


def table(*rows):
    return {"t": pl.DataFrame(rows, [*"ikxyps"], orient="row", strict=False)}


DUMMY = table((0, "a", 1, 2, 0.5, "1"), (1, "b", 2, 1, 1.5, "2"))
PLAIN = table((0, "b", 4, 3, 2.25, "7"), (1, "a", 5, 1, 0.75, "8"), (2, "a", 9, 2, 4.5, "9"))
AWKWARD = table(
    (0, "a", 0.0, 0, None, "x"), (0, "a", 2.6, 300, -1.5, "1.5"), (3, None, None, 2, 2.0, None),
    (2, "b", -1.4, None, 2.0, "3"), (4, "b", 7.0, 2, 0.0, "4"),
)  # fmt: skip

EXACT = """
t.select(a=col("x").round(), b=col("x").floor(), c=col("x").cast(pl.Int64), d=col("y").cast(pl.Int8, strict=False))
t.select(a=col("x") / col("y"), b=col("p").sqrt())
t.select(a=(col("x") / col("y") * 100).round(1).fill_nan(-1), b=(col("x") / col("y")).is_nan(), c=col("p").sqrt().is_not_nan())
t.select(a=(col("y") / col("p")).is_finite(), b=(col("y") / col("p")).is_infinite(), c=(col("x") / col("y")).is_finite(), d=col("y").is_finite())
t.select(a=(col("x") / col("y")).fill_nan(None).mean(), b=col("p").fill_nan(0).fill_null(0).sum())
t.select(pl.when(col("p") != 0).then(col("y") / col("p")).otherwise(0).sum())
t.select("i", r=col("x") / col("y")).drop_nans()
t.select(col("k").mode()).sort("k")
t.select(pl.int_range(pl.len()).over("k"), a=col("s").replace_strict({"7": 1}, default=0), b=col("x").fill_null(strategy="min"))
t.select(a=col("k").is_in(t["s"].implode(), nulls_equal=True), b=col("k").cast(pl.Enum(["a"]), strict=False), c=col("x").get(4, null_on_oob=True))
t.select(a=pl.lit(1))
t.select(col("y").cast(pl.String), col("k").cast(pl.Enum(["b", "a"])) > "b", n=col("y").count().cast(pl.Int64) - pl.len())
t.select(cs.numeric()).sum().transpose(include_header=True)
t.drop_nulls("k").pivot("k", index="i", values="y", aggregate_function="sum", sort_columns=True)
duckdb.sql("select sum(y / nullif(p, 0)) as a, sum(case when y > 0 then x / y end) as b from t").pl()
duckdb.sql("select sum(x) as a from t").df().round()
pd.DataFrame({"a": [metrics.precision_score(d.i > 1, d.i > 9)], "b": [metrics.f1_score(d.i > 1, d.x > 4)]})
sm.OLS(d.x, d[["i"]], "drop").fit().params.reset_index(name="b")
""".strip().splitlines()

CONDITIONAL = """
t.select((col("x") / col("y")).mean())
t.filter(col("p").sqrt() > 1)
t.select((col("p") ** 1.5).sum())
t.select(col("y") / col("p"))
t.select((col("x") % col("y")).count())
t.select(col("y").pct_change().count())
t.select(col("p").fill_nan(0))
t.select(col("p").is_nan())
t.select(pl.int_range(3))
t.select(col("s").replace_strict({"7": 1, "8": 2, "9": 3}))
t.select(col("s").cast(pl.Int64))
t.select(col("y").cast(pl.Int8))
t.select(col("s").cast(pl.Enum(["7", "8", "9"])))
t.select(col("x").cast(pl.String))
t.select(col("x").fill_null(strategy="mean"))
t.select(cs.integer())
t.select(col("y").count() - pl.len())
pl.concat([t.select("x"), t.select(x="y")])
t.drop(cs.float())
t.select(col("i") + t.filter(i=0)["y"].item())
t.select(col("i") + t.filter(i=0).select("y").item())
t.select(col("i") + t.filter(i=1)["y"][0])
t.select(col("y").filter(i=1).get(0))
t.select("i", z=t["y"].drop_nulls())
t.select("i", "y").transpose(column_names=["a", "b", "c"])
t.drop_nulls("k").pivot("k", index="i", values="y", sort_columns=True)
t.pivot("k", index="i", values="y", aggregate_function="sum", sort_columns=True)
t.select("k").to_dummies()
t.select("i").join(t.select("i", "y"), on="i", validate="m:1")
t.select("i").join_asof(t.select("i", "y"), on="i")
duckdb.sql("select sum(y / p) as a from t").pl()
duckdb.sql("select sum(x // 2)::double as a from t").pl()
t.sql("select count(sqrt(p)) as a from self")
pd.DataFrame({"a": [metrics.mean_absolute_error(d.x, d.y)]})
pd.DataFrame({"a": [metrics.recall_score(d.i // 2, d.i % 2)]})
d.assign(z=preprocessing.Binarizer().fit_transform(d[["x"]])[:, 0])
d.assign(z=preprocessing.OrdinalEncoder(categories=[["7", "8", "9"]]).fit_transform(d[["s"]])[:, 0])
sm.OLS(d.x, d[["i"]]).fit().params.reset_index(name="b")
""".strip().splitlines()

REFUSED = {
    't.select("x").transpose()': "which columns",
    't.select("k").to_dummies(drop_first=True)': "first rows",
    "t.drop_nulls(cs.float())": "integers from floats",
    'duckdb.sql("from t").sort("x").pl()': "of a relation",
    'c = duckdb.connect(); c.execute("set integer_division = true"); c.sql("select y / 2 from t").pl()': "earlier",
    'pd.DataFrame(preprocessing.OneHotEncoder().fit_transform(d[["k"]]).toarray())': "encoder",
    'sm.Poisson(d.y, d[["i"]]).fit(maxiter=1).params': "optimum",
}


@pytest.mark.slow("workflows", one_in=4)
@pytest.mark.parametrize("code", EXACT, ids=range(len(EXACT)))
def test_right_on_any_data(code):
    general = General(PREAMBLE + code, DUMMY)
    assert general.mismatch(PLAIN) is None
    assert general.mismatch(AWKWARD) is None


@pytest.mark.slow("workflows", one_in=12)
@pytest.mark.parametrize("code", CONDITIONAL, ids=range(len(CONDITIONAL)))
def test_right_where_its_condition_holds(code):
    general = General(PREAMBLE + code, DUMMY)
    assert general.mismatch(PLAIN) is None
    with pytest.raises(ConditionFailed):
        evaluate(general.template, AWKWARD)


@pytest.mark.parametrize(("code", "cause"), REFUSED.items(), ids=range(len(REFUSED)))
def test_refused(code, cause):
    with pytest.raises(StatementError, match=cause):
        General(PREAMBLE + code, DUMMY)

"""Code gives the same table with polars and with its stand-ins."""

# ruff: noqa: E501 - one case is one line

from datetime import date, datetime, timedelta

import polars as pl
import pytest

from tests.frontends.following import Followed
from zkp_nb.errors import StatementError

PREAMBLE = "import polars as pl, polars.selectors as cs, duckdb, zkp_nb as zkp\nfrom polars import col\nfrom datetime import date, timedelta\n"
N = range(14)
FRAMES = {
    "t": pl.DataFrame({
        "id": N,
        "k": ["abc"[i * i % 5 % 3] for i in N],
        "x": [i * 7 % 5 - 1 for i in N],
        "y": [None if i % 4 == 1 else i * 5 % 11 for i in N],
        "p": [i * 37 % 23 / 4 + 0.25 for i in N],
        "s": [None if i == 6 else f" Ab-{i * 9 % 13}-c" for i in N],
        "at": [datetime(2024, 1, 27, 3) + timedelta(hours=131 * i) for i in N],
        "d": [date(2023, 12, 20) + timedelta(days=9 * i) for i in N],
    }),
    "u": pl.DataFrame({"k": ["a", "b", "z"], "x": [10, 20, 30], "at": [datetime(2024, 2, day) for day in (3, 9, 28)]}),
}  # fmt: skip

EXPRESSIONS = """
col("x") * 2 + col.id, -col("x"), col("x") // 2, col("x") % 3, col("x") ** 2, (10 - col("y")).abs(), col("x").add(1)
col("y") > 3, ~(col("y") != 4), (col("y") > 3) | (col("x") < 0), col("y").eq_missing(0), col("y").is_null(), col("x").is_between(0, "id", "left")
col("y").is_in([0, 4]), col("k").is_in(u["k"].implode()), col("y").fill_null(col("x")), col("y").fill_null(0), col("y").clip(2, 7)
pl.when(col("y") > 5).then(pl.lit("hi")).when(k="a").then("k").otherwise(pl.lit("lo")), pl.when(col("x") > 0).then(1), pl.lit(3)
col("p").round(1), col("p").floor(), (col("p") / 3).round(2), col("p").cast(pl.Int32), (col("y") > 2).cast(pl.Int8), col("x").cast(pl.Boolean)
col("p").log(), col("p").sqrt(), col("p").exp(), col("p").log(2), (col("p") - col("p").mean()) / col("p").std()
col("k").replace("a", "z"), col("k").replace_strict({"a": 1, "b": 2}, default=0), col("x").map_elements(lambda v: v * 2 if v > 0 else 0, return_dtype=pl.Int64)
pl.sum_horizontal("x", "y"), pl.max_horizontal("x", "y"), pl.mean_horizontal("x", "y"), pl.coalesce("y", "x"), pl.any_horizontal(col("x", "y") > 2)
col("y").sum().over("k"), pl.len().over("k"), col("x") - col("x").min(), col("y").first().over("k"), col("y").filter(col("x") > 0).max().over("k")
col("y").cum_sum(), col("x").cum_max().over("k"), col("y").cum_count(), col("x").cum_sum(reverse=True), col("x").cum_sum().over("k", order_by="p")
col("y").shift(), col("y").shift(-2, fill_value=9), col("x").diff().over("k"), col("y").forward_fill(), col("y").fill_null(strategy="backward").over("k")
col("y").rank(), col("x").rank("dense"), col("x").rank("ordinal", descending=True).over("k"), col("y").rank("max"), pl.int_range(pl.len()).over("k")
col("y").rolling_sum(3, min_samples=2), col("x").rolling_mean(window_size=4, center=True), col("x").rolling_max(2).over("k")
col("x").is_duplicated(), col("y").is_unique(), col("k").is_first_distinct(), col("k").is_last_distinct(), col("k").rle_id(), col("y").fill_null(strategy="min")
col("at").dt.year(), col("d").dt.month(), col("at").dt.weekday(), col("d").dt.week(), col("at").dt.hour(), col("d").dt.ordinal_day(), col("at").dt.date()
col("at").dt.truncate("1mo"), col("d").dt.truncate("1w"), col("at").dt.truncate("6h"), col("d").dt.truncate("2mo"), col("at").dt.offset_by("1mo2d"), col("d").dt.month_end()
(col("at") - col("at").min()).dt.total_days(), col("d") + timedelta(days=2), col("d") > date(2024, 2, 1), col("at").dt.epoch("s"), pl.date(2020, 1, col("id") + 1)
col("s").str.strip_chars().str.to_lowercase(), col("s").str.len_chars(), col("s").str.contains("-1"), col("s").str.contains(r"\\d\\d"), col("s").str.starts_with(" A")
col("s").str.slice(1, 2), col("s").str.tail(3), col("s").str.replace_all("-", ""), col("s").str.replace("-", "+"), col("s").str.split("-").list.get(1)
col("s").str.extract(r"(\\d+)").cast(pl.Int64), pl.concat_str("k", "x", separator="/"), pl.format("{}!", "k"), col("d").dt.strftime("%Y-%m"), col("k") + "x"
""".strip().splitlines()

ORDERED = """
t.filter(col("y") > 2, k="a")
t.lazy().remove(col("y") > 2).select("id", z=col("x") + 1).collect()
t.drop_nulls().drop("s", cs.temporal()).rename({"x": "w"})
t.select(cs.numeric() - cs.float(), cs.starts_with("k")).with_columns((cs.integer() * 2).name.suffix("2"))
t.select(pl.exclude("s"), pl.nth(0).alias("again")).with_columns(col(pl.Int64) + 1).with_row_index("n", 1)
t.fill_null(0).cast({"x": pl.Int8})
t.slice(10, 3)
t.filter(t["x"] > t["x"].mean()).tail(3)
t[2:11:3].reverse()
t.sort("y", "id", descending=[True, False]).head(6)
t.sort("x", maintain_order=True).head(-9)
t.unique("k", keep="last", maintain_order=True)
t.select("k", "x").unique(maintain_order=True)
t.select(col("y").sum(), pl.len(), m=col("p").mean(), n=col("y").n_unique(), q=col("y").quantile(0.3), e=col("y").null_count())
t.select(col("y").drop_nulls().sort(descending=True).head(4))
t.select("x", "y", "p").max()
t.group_by("k", maintain_order=True).agg(col("x", "y").sum(), pl.len(), f=col("y").last(), m=col("y").median(), b=col("id").sort_by("p").first())
t.group_by("k").agg(((col("x") - col("x").min()) * 2).sum(), a=(col("y") > 8).any(), r=pl.sum("x") / pl.len(), v=col("x").var()).sort("k").select("k", "x", "a", "r", "v")
t.group_by_dynamic(col("at").alias("month"), every="1mo").agg(col("x").mean()).sort("month")
t.group_by_dynamic("d", every="2w", group_by="k", label="right").agg(pl.len())
t.join(u, on="k", how="left", maintain_order="left")
t.join(u, on="k", how="anti", maintain_order="left")
t.join_asof(u, on="at")
t.join_asof(u, on="at", by="k", strategy="forward", tolerance="10d")
t.join_asof(u, on="at", strategy="nearest")
pl.concat([t.select("k", "x"), u.drop("at")])
pl.concat([t.head(3).select("id", "x"), u], how="diagonal")
pl.concat([t.head(3).select("id"), u], how="horizontal")
t.unpivot(["x", "y"], index="id").drop_nulls()
t.unpivot(cs.by_name("x", "y"), index=cs.starts_with("i")).with_columns(z=col("value") * 2)
t.select(cs.expand_selector(t, cs.integer())).drop_nulls(cs.numeric())
t.head(3).select("x", "y", "p").transpose(include_header=True)
t.sort("x", maintain_order=True).tail(2).select("id", "y").transpose(column_names=["a", "b"])
u.drop("at").transpose(include_header=True, header_name="of", column_names="k")
u.drop("at").sort("k", descending=True).transpose(column_names="k")
u.drop("at").transpose()
t.pivot("k", index="x", values="y", aggregate_function="sum")
t.select("id", "k").to_dummies("k")
(t["x"] * 2 + t["y"]).cum_sum().alias("z").to_frame()
pl.from_pandas(t.select("id", "x").to_pandas().query("x > 0")).with_columns(z=col("x") + 1)
zkp.sql("select id, y from t order by y desc, id limit 5", t=t).filter(col("id") > 1)
t.filter(col("x") > 0).sql("select k, sum(x) as s from self group by k order by s")
duckdb.sql("select id, y // 2 as h from t where x > ? order by y desc, id", params=[0]).pl().head(3)
con = duckdb.connect(); con.register("v", t); con.execute("create table w as from v where x > 0"); con.sql("select id from w where k = $k order by id", params={"k": "a"}).df()
""".strip().splitlines()

UNORDERED = """
t.top_k(3, by="p")
t.unique("y", keep="none")
t.group_by(col("x") > 0, "k").len()
t.select("k", "x", "y").group_by("k").mean()
t.group_by("k").head(2)
t.join(u, on="k")
t.join(u, on="k", how="full", coalesce=True)
t.join(u, left_on=col("id") * 10, right_on="x", how="right")
t.select("id").join_where(u, col("id") * 2 > col("x"))
t["k"].value_counts()
pl.SQLContext(a=t, eager=True).execute("select distinct k from a")
""".strip().splitlines()


def followed(code):
    return Followed(PREAMBLE + code, FRAMES)


@pytest.mark.slow("workflows", one_in=4)
@pytest.mark.parametrize("exprs", EXPRESSIONS, ids=range(len(EXPRESSIONS)))
def test_expressions(exprs):
    found = followed(f"t.select('id', *(it.alias(f'c{{n}}') for n, it in enumerate([{exprs}])))")
    assert found.fit(partial=True).unproven == {}


@pytest.mark.slow("workflows", one_in=8)
@pytest.mark.parametrize("code", ORDERED, ids=range(len(ORDERED)))
def test_frames_and_their_order(code):
    found = followed(code)
    assert [each.name for each in found.readings[0].result.columns] == list(found.real.columns)
    plan = found.fit().planned.plan
    assert len(found.real) == 1 or "sort" in (plan.op, plan.input.op)


@pytest.mark.slow("workflows", one_in=4)
@pytest.mark.parametrize("code", UNORDERED, ids=range(len(UNORDERED)))
def test_frames_in_any_order(code):
    found = followed(code)
    assert [each.name for each in found.readings[0].result.columns] == found.real.columns
    found.fit()
    with pytest.raises(StatementError):
        found.fit(found.real[1:])


def test_an_unknown_method_leaves_only_its_column_unproven():
    fit = followed("t.with_columns(a=col('p').tan() + 1, b=col('x') + 1)").fit(partial=True)
    assert fit.unproven == {"a": "`tan` is not supported."}

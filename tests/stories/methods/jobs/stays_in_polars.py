"""Stays by region, in polars."""

import polars as pl

stays = pl.scan_csv("stays.csv").filter(pl.col("days") > 0)
joined = stays.join(pl.scan_csv("hospitals.csv"), on="hospital").collect()
totals = joined.group_by("region").agg(pl.len().alias("stays"), (pl.col("cost") / pl.col("days")).mean())
totals.sort("region").write_csv("out/daily_cost.csv")

days = joined.pivot("region", index="year", values="days", aggregate_function="sum").sort("year")
days.write_parquet("out/days.parquet")

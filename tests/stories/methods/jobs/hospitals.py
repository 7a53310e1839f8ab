"""Costs and long stays by region, from two sources."""

import pandas as pd

LONG_STAY = 7


def with_region(stays, hospitals):
    return stays.merge(hospitals, on="hospital", how="left")


joined = with_region(pd.read_csv("stays.csv"), pd.read_csv("hospitals.csv"))
adults = joined[joined.age >= 18].copy()
adults["band"] = pd.cut(adults.age, [17, 40, 65, 120], labels=["young", "middle", "old"])
adults["long"] = adults.days.fillna(0) > LONG_STAY

regions = adults.groupby("region", as_index=False).agg(stays=("age", "count"), long=("long", "sum"))
regions.sort_values(["long", "region"], ascending=[False, True]).to_csv("out/regions.csv", index=False)

costs = adults.pivot_table(index="band", columns="year", values="cost", aggfunc="mean", observed=True)
costs.to_csv("out/costs.csv")

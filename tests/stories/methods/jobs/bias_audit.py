"""Selection rates and impact ratios of a hiring tool."""

import pandas as pd

applicants = pd.read_csv("applicants.csv")
scored = applicants.dropna(subset=["score"])
scored = scored.assign(selected=scored["score"] > scored["score"].median())

for key in ["sex", "group"]:
    rates = scored.groupby(key)["selected"].agg(applicants="size", selected="sum", rate="mean")
    rates["impact_ratio"] = rates["rate"] / rates["rate"].max()
    rates.to_csv(f"out/by_{key}.csv")

pd.crosstab(scored["sex"], scored["group"], margins=True).to_csv("out/intersections.csv")

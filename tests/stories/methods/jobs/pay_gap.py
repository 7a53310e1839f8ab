"""A gender pay gap report."""

import pandas as pd

payroll = pd.read_csv("payroll.csv")
staff = payroll[~payroll["on_leave"]].copy()
staff["hourly"] = staff["monthly_pay"] / (30.44 / 7) / staff["weekly_hours"]


def gap(men, women):
    return (men - women) / men * 100


pay = staff.groupby("sex")["hourly"].agg(["mean", "median"])
bonus = payroll[payroll["bonus"] > 0].groupby("sex")["bonus"].agg(["mean", "median"])
got_bonus = (payroll["bonus"] > 0).groupby(payroll["sex"]).mean() * 100

headline = pd.DataFrame(
    {
        "measure": [
            "mean pay gap",
            "median pay gap",
            "mean bonus gap",
            "median bonus gap",
            "men with bonus",
            "women with bonus",
        ],
        "percent": [
            gap(pay.loc["M", "mean"], pay.loc["F", "mean"]),
            gap(pay.loc["M", "median"], pay.loc["F", "median"]),
            gap(bonus.loc["M", "mean"], bonus.loc["F", "mean"]),
            gap(bonus.loc["M", "median"], bonus.loc["F", "median"]),
            got_bonus["M"],
            got_bonus["F"],
        ],
    }
).round(1)
headline.to_csv("out/headline.csv", index=False)

staff["quartile"] = pd.qcut(
    staff["hourly"].rank(method="first"), 4, labels=["lower", "lower middle", "upper middle", "upper"]
)
quartiles = (pd.crosstab(staff["quartile"], staff["sex"], normalize="index") * 100).round(1)
quartiles.to_csv("out/quartiles.csv")

by_category = staff.pivot_table(index="category", columns="sex", values="hourly", aggfunc="mean")
by_category["gap"] = gap(by_category["M"], by_category["F"])
category_gap = by_category[["gap"]].round(1)
category_gap.to_csv("out/category_gap.csv")

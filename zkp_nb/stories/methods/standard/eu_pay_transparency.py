"""The indicators (a) to (g) of Article 9(1) of Directive (EU) 2023/970.

payroll.csv has a row for each worker: `sex` (men, women or other), and the year's `basic_pay` and `variable_pay`.
If it also has the year's `hours`, the indicators are given for hourly pay too. Indicator (g) needs a `category`.
"""

import pandas as pd

MIN_GROUP = 5
VARIABLE_PAY_AMONG = 0  # Gaps in variable pay are among those who get more than this: -1 includes everyone.

BANDS = ["lower", "lower middle", "upper middle", "upper"]


def pay_levels(staff: pd.DataFrame, basis: str) -> pd.DataFrame:
    """Each worker's total, basic and variable pay, and the same in a column for each sex."""
    amounts = {
        "total": staff["basic_pay"] + staff["variable_pay"],
        "basic": staff["basic_pay"],
        "variable": staff["variable_pay"].where(staff["variable_pay"] > VARIABLE_PAY_AMONG),
    }
    levels = staff[["sex"]].copy()
    for part, amount in amounts.items():
        if basis == "hourly":
            amount = amount / staff["hours"].where(staff["hours"] > 0)
        # Rounded, so that equal pay is a tie whatever the error of floats.
        levels[part] = amount.round(6)
        for sex in ("men", "women"):
            levels[f"{part}_{sex}"] = levels[part].where(levels["sex"] == sex)
    return levels


def gap(levels: pd.DataFrame, part: str, average: str) -> float:
    """How much less women get, as a percentage of what men get. It is suppressed if either group is small."""
    men, women = levels[f"{part}_men"], levels[f"{part}_women"]
    of_men: float = men.agg(average)
    of_women: float = women.agg(average)
    is_shown = (men.count() >= MIN_GROUP) & (women.count() >= MIN_GROUP) & (of_men > 0)
    return 100 * (of_men - of_women) / of_men if is_shown else float("nan")


def women_by_band(levels: pd.DataFrame) -> list[float]:
    """Their percentage of four exactly equal bands. A level on a boundary is shared in the proportion of its sexes."""
    rates = levels.groupby("total").agg(people=("total", "count"), women=("total_women", "count"))
    paid_less = rates["people"].cumsum() - rates["people"]
    percentages, women_before = [], 0
    for number in (1, 2, 3, 4):
        room = number * 0.25 * len(levels) - paid_less
        is_below, is_split = room > rates["people"], (room > 0) & (room <= rates["people"])
        shared = (room * rates["women"]).where(is_split).sum() / rates["people"].where(is_split).sum()
        women_so_far = rates["women"].where(is_below).sum() + shared
        percentages.append(400 * (women_so_far - women_before) / len(levels))
        women_before = women_so_far
    return percentages


def gaps_by_category(staff: pd.DataFrame, bases: list[str]) -> pd.DataFrame:
    """Indicator (g)."""
    categories = []
    for category, workers in staff.groupby("category"):
        row: dict[str, object] = {"category": category}
        for basis in bases:
            levels = pay_levels(workers, basis)
            for part in ("total", "basic", "variable"):
                row[f"{basis} {part} gap %"] = gap(levels, part, "mean")
        categories.append(row)
    return pd.DataFrame(categories)


def main() -> None:
    payroll = pd.read_csv("payroll.csv")
    assert payroll["sex"].isin(["men", "women", "other"]).all(), "every label of sex is declared"
    staff = payroll[payroll["sex"] != "other"]
    men, women = (staff["sex"] == "men").sum(), (staff["sex"] == "women").sum()
    assert min(men, women) >= MIN_GROUP, "each sex has at least min_group workers"
    if "category" in payroll.columns:
        assert payroll["category"].notna().all(), "everyone has a category"
    assert (staff["basic_pay"] >= 0).all(), "no basic pay is negative or empty"
    assert (staff["variable_pay"] >= 0).all(), "no variable pay is negative or empty"
    bases = ["annual"]
    if "hours" in staff.columns:
        assert (staff["hours"] > 0).all(), "everyone has hours above 0"
        bases.append("hourly")

    gaps: dict[str, object] = {
        "indicator": ["(a) mean gap", "(b) mean variable gap", "(c) median gap", "(d) median variable gap"]
    }
    quartiles: dict[str, object] = {"band": BANDS}
    for basis in bases:
        levels = pay_levels(staff, basis)
        gaps[f"{basis} %"] = [
            gap(levels, part, average) for average in ("mean", "median") for part in ("total", "variable")
        ]
        percentages = women_by_band(levels)
        quartiles[f"{basis} men %"] = [100 - percent for percent in percentages]
        quartiles[f"{basis} women %"] = percentages

    recipients = staff[staff["variable_pay"] > 0]
    headcount = {
        "group": ["men", "women", "others, left out"],
        "workers": [men, women, len(payroll) - len(staff)],
        "(e) with variable pay %": [
            100 * (recipients["sex"] == "men").sum() / men,
            100 * (recipients["sex"] == "women").sum() / women,
            float("nan"),
        ],
    }
    pd.DataFrame(gaps).round(2).to_csv("gaps.csv", index=False)
    pd.DataFrame(headcount).round(2).to_csv("headcount.csv", index=False)
    pd.DataFrame(quartiles).round(2).to_csv("quartiles.csv", index=False)
    if "category" in payroll.columns:
        gaps_by_category(staff, bases).round(2).to_csv("categories.csv", index=False)


if __name__ == "__main__":
    main()

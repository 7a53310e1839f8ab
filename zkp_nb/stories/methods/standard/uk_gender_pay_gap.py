"""The six figures of the Equality Act 2010 (Gender Pay Gap Information) Regulations 2017.

payroll.csv has a row for each relevant employee: `sex` (men, women or other), `pay_status` (full_pay or reduced_pay),
the `bonus` of twelve months, and either `hourly_pay` or the columns that `hourly_rate` computes it from.
"""

import pandas as pd

BANDS = ["lower", "lower middle", "upper middle", "upper"]


def working_hours(staff: pd.DataFrame) -> "pd.Series[float]":
    """Regulation 7: the normal hours of a week, or the average of twelve weeks where hours vary."""
    hours = staff["weekly_hours"]
    if "twelve_week_hours" in staff.columns:
        varies = staff["twelve_week_hours"].fillna(0) != 0
        assert (hours[varies].fillna(0) == 0).all(), "nobody has both kinds of hours"
        hours = hours.mask(varies, staff["twelve_week_hours"] / 12)
    assert ((hours > 0) & (hours <= 168)).all(), "weekly hours are above 0 and at most 168"
    return hours


def hourly_rate(staff: pd.DataFrame) -> "pd.Series[float]":
    """Regulation 6, with the periods in days.

    Step 3 multiplies the bonus by the days of the pay period, and step 5 divides by them, so they cancel.
    """
    assert (staff["ordinary_pay"] >= 0).all(), "no ordinary pay is negative or empty"
    assert (staff["pay_period"] > 0).all(), "every pay period is declared"
    daily_pay = staff["ordinary_pay"] / staff["pay_period"].where(staff["pay_period"] > 0)
    if "period_bonus" in staff.columns:
        assert (staff["period_bonus"] >= 0).all(), "no period bonus is negative or empty"
        paid = staff[staff["period_bonus"] > 0]
        assert (paid["bonus_period"] > 0).all(), "every bonus period is declared"
        # Those without a bonus need no bonus period.
        bonus_days = staff["bonus_period"].where(staff["bonus_period"] > 0, 1)
        daily_pay = daily_pay + staff["period_bonus"] / bonus_days
    hours = working_hours(staff)
    return 7 * daily_pay / hours.where(hours > 0)


def gap(staff: pd.DataFrame, column: str, average: str) -> float:
    """How much less women get, as a percentage of what men get."""
    of_men: float = staff[column].where(staff["sex"] == "men").agg(average)
    of_women: float = staff[column].where(staff["sex"] == "women").agg(average)
    return 100 * (of_men - of_women) / of_men


def quartiles(staff: pd.DataFrame) -> pd.DataFrame:
    """Regulation 13. Employees with equal pay are shared between bands in the proportion of their sexes."""
    staff = staff.assign(is_woman=(staff["sex"] == "women").astype(int))
    rates = staff.groupby("hourly_pay").agg(people=("is_woman", "size"), women=("is_woman", "sum"))
    paid_less = rates["people"].cumsum() - rates["people"]
    rows, start, women_before = [], 0, 0
    for number, band in enumerate(BANDS, 1):
        # Rounding up puts the employees who are left over where the government's guidance does.
        end = (number * len(staff) + 3) // 4
        included = (end - paid_less).clip(lower=0).clip(upper=rates["people"])
        women_so_far = (included * rates["women"] / rates["people"]).round().sum()
        women_percent = 100 * (women_so_far - women_before) / (end - start)
        rows.append({"band": band, "men %": 100 - women_percent, "women %": women_percent})
        start, women_before = end, women_so_far
    return pd.DataFrame(rows)


def main() -> None:
    payroll = pd.read_csv("payroll.csv")
    assert payroll["sex"].isin(["men", "women", "other"]).all(), "every label of sex is declared"
    assert payroll["pay_status"].isin(["full_pay", "reduced_pay"]).all(), (
        "every label of pay_status is declared"
    )
    staff = payroll[payroll["sex"] != "other"]
    full_pay = staff[staff["pay_status"] == "full_pay"]
    rate = full_pay["hourly_pay"] if "hourly_pay" in payroll.columns else hourly_rate(full_pay)
    # Rounded, so that equal pay is a tie whatever the error of floats.
    full_pay = full_pay.assign(hourly_pay=rate.round(6))
    with_bonus = staff[staff["bonus"] > 0]
    assert (full_pay["hourly_pay"] > 0).all(), "everyone on full pay has pay above 0"
    assert (staff["bonus"] >= 0).all(), "no bonus is negative or empty"
    assert len(full_pay) >= 4, "at least 4 employees are on full pay"

    men, women = (staff["sex"] == "men").sum(), (staff["sex"] == "women").sum()
    gaps = [
        ("mean hourly pay gap", gap(full_pay, "hourly_pay", "mean")),
        ("median hourly pay gap", gap(full_pay, "hourly_pay", "median")),
        ("mean bonus gap", gap(with_bonus, "bonus", "mean")),
        ("median bonus gap", gap(with_bonus, "bonus", "median")),
        ("men with a bonus", 100 * (with_bonus["sex"] == "men").sum() / men),
        ("women with a bonus", 100 * (with_bonus["sex"] == "women").sum() / women),
    ]
    headcount = [
        ("men", men),
        ("women", women),
        ("men and women on reduced pay", len(staff) - len(full_pay)),
        ("others, left out", len(payroll) - len(staff)),
    ]
    pd.DataFrame(gaps, columns=["measure", "percent"]).round(1).to_csv("gaps.csv", index=False)
    quartiles(full_pay).round(1).to_csv("quartiles.csv", index=False)
    pd.DataFrame(headcount, columns=["group", "employees"]).to_csv("headcount.csv", index=False)


if __name__ == "__main__":
    main()

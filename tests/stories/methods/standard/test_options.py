"""The hourly rate of regulations 6 and 7, the id column, and the EU method without categories."""

import pandas as pd
import pytest

import zkp_nb as zkp
from tests.stories.methods.standard.jobs import EU, NYC, UK, people, results, standard_method
from zkp_nb.proving.evaluation.plans import ConditionFailed
from zkp_nb.verification.standard.recognition import recognise

PAY = {"hourly_pay": None, "ordinary_pay": "Pay", "weekly_hours": "Week"}
BONUS = {"period_bonus": "April bonus", "empty_period_bonus": "zero"}
EVERYTHING = {
    **PAY,
    **BONUS,
    "twelve_week_hours": "Twelve weeks",
    "pay_period": "Paid",
    "weekly": "W",
    "four_weekly": "4W",
    "monthly": "M",
    "bonus_period": "Bonus for",
    "bonus_yearly": "year",
    "bonus_quarterly": "quarter",
}


@pytest.fixture(scope="module")
def computing():
    return standard_method(UK, **EVERYTHING)


def staff_on_20_an_hour():
    """The men have plain weekly pay. Each woman reaches the same rate by another part of the regulations."""
    rows = [
        *[("M", False, 800, "W", 40, None, None, None)] * 4,
        ("F", False, 3044, "M", 35, None, None, None),
        ("F", False, 1600, "4W", None, 240, 0, None),
        ("F", False, 2739.6, "M", 35, 0, 3652.5, "year"),
        ("F", False, 130, "W", 0, 120, 913.2, "quarter"),
        ("F", True, None, None, None, None, None, None),
    ]
    columns = ["Gender", "On leave", "Pay", "Paid", "Week", "Twelve weeks", "April bonus", "Bonus for"]
    return pd.DataFrame(rows, columns=columns).assign(Bonus=0)


def women_by_band(method, staff):
    return [women for *_, women in results(method, staff, "quartiles")["quartiles"]]


def test_the_computed_rates_are_exact(computing):
    staff = staff_on_20_an_hour()
    assert women_by_band(computing, staff) == [50] * 4
    staff.loc[6, "April bonus"] += 0.01
    staff.loc[7, "April bonus"] += 0.01
    assert women_by_band(computing, staff)[-1] == 100


@pytest.mark.slow("methods", one_in=3)
@pytest.mark.parametrize(
    ("column", "cell", "condition"),
    [
        ("Pay", -1, "no ordinary pay is negative"),
        ("Paid", "daily", "every pay period is declared|pay above 0"),
        ("Week", 1820, "at most 168"),
        ("Twelve weeks", 400, "both kinds of hours"),
        ("April bonus", -1, "no period bonus is negative"),
        ("Bonus for", None, "every bonus period is declared"),
    ],
)
def test_a_rate_needs_all_its_parts(computing, column, cell, condition):
    staff = staff_on_20_an_hour()
    staff.loc[6, column] = cell
    with pytest.raises(ConditionFailed) as failure:
        results(computing, staff, "gaps")
    assert any(words in failure.value.describe(computing.outputs["gaps"]) for words in condition.split("|"))


@pytest.mark.slow("methods")
@pytest.mark.parametrize(
    "settings",
    [
        {"every_pay_period": "monthly"},
        {"pay_period": "Days", "pay_period_in": "days", "twelve_week_hours": "Twelve weeks"},
        {"every_pay_period": "monthly", "every_bonus_period": "yearly", **BONUS},
        EVERYTHING,
    ],
)
def test_each_variant_is_recognised_and_follows_the_six_steps(settings):
    method = standard_method(UK, **PAY | settings)
    assert zkp.make_method(UK, recognise(method).to_json()["settings"]).id == method.id
    staff = people(90).assign(Paid="M", Days=30.44, **{"Bonus for": "year", "Twelve weeks": None})
    staff["Pay"] = staff["Salary"] / 12
    staff["Week"] = staff["Hours"] / 52.18
    staff["April bonus"] = staff["Bonus"]
    prorated = staff["Bonus"].fillna(0) / 365.25 * 30.44 if "period_bonus" in settings else 0
    staff["Rate (£)"] = (staff["Pay"] + prorated) * (7 / 30.44) / staff["Week"]
    assert results(method, staff) == results(standard_method(UK), staff)


@pytest.mark.parametrize(
    "rates", [(488.40 / 40, 366.30 / 30), (12.21 - 1e-9, 12.21), (12.2109375 - 2e-15, 12.2109375)]
)
def test_rates_that_differ_by_float_error_are_equal(rates):
    assert rates[0] != rates[1]
    staff = pd.DataFrame({"Gender": [*"MF"] * 4, "Rate (£)": rates * 4, "On leave": False, "Bonus": 0})
    assert women_by_band(standard_method(UK), staff) == [50] * 4


@pytest.mark.slow("methods")
@pytest.mark.parametrize(
    "name", [UK, *(pytest.param(name, marks=pytest.mark.slow("methods")) for name in (EU, NYC))]
)
def test_no_output_has_a_result_if_an_id_is_repeated_or_missing(name):
    method = standard_method(name, id="Number")
    assert recognise(zkp.Method.from_bytes(method.to_bytes(), "")).settings.values["id"] == "Number"
    staff = people(24).assign(Number=[f"E{number}" for number in range(24)])
    assert results(method, staff) == results(standard_method(name), staff)
    for output, cell in zip(method.outputs, ["E3", None, " e3", "E4"], strict=False):
        staff.loc[9, "Number"] = cell
        with pytest.raises(ConditionFailed):
            results(method, staff, output)


@pytest.mark.parametrize("hours", [None, pytest.param("Hours", marks=pytest.mark.slow("methods"))])
def test_the_eu_method_can_leave_out_the_categories(hours):
    method = standard_method(EU, category=None, hours=hours)
    assert "indicator (g), are left out" in " ".join(recognise(method).summary())
    expected = results(standard_method(EU, hours=hours), people(40), "gaps", "headcount", "quartiles")
    assert results(method, people(40).drop(columns="Grade")) == expected


@pytest.mark.parametrize("name", [UK, EU, NYC])
def test_the_summary_is_short_and_names_every_output(name):
    method = standard_method(name)
    summary = " ".join(recognise(method).summary())
    assert len(summary.split()) < 270
    assert all(f"`{output}`" in summary for output in method.outputs)

"""What each standard method computes, in a few sentences. They must say all that its plans decide."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Final

from zkp_nb.verification.standard.settings import Settings

_GAP: Final = "A gap is how much less women get, as a percentage of what men get."


def summary_sentences(settings: Settings) -> Iterator[str]:
    """Yields what is published, how it is computed, and what the data must meet."""
    yield from _SUMMARIES[settings.standard.name](settings)
    if "id" in settings.values:
        yield "The proof shows that every row has an id, and that no id is repeated."
    else:
        yield "Each row counts as one person. Nothing checks whether someone has two rows."


def sign_of_gaps(settings: Settings) -> str:
    """What the sign of a published gap means, or "" for a method without gaps."""
    has_gaps = settings.standard.name in ("uk-gender-pay-gap", "eu-pay-transparency")
    return "A positive gap means that women get less." if has_gaps else ""


def _describe_uk(settings: Settings) -> Iterator[str]:
    yield (
        "`gaps`: the mean and median gaps in hourly pay, among employees on full pay; the same for bonuses, among "
        f"those who got one; and the percentage of each sex who got one. {_GAP}"
    )
    yield (
        "`quartiles`: the percentages of men and women in four equal bands of the employees on full pay, ranked by "
        "hourly pay. People with equal pay are shared between bands in proportion by sex."
    )
    yield "`headcount`: the numbers of men, of women, of those on reduced pay, and of others, who are left out."
    yield from _describe_hourly_pay(settings)
    yield "Percentages are rounded to one decimal. No figure is suppressed, however few people it covers."
    yield (
        "Every label must be declared, every bonus must be at least 0, and at least four employees must be on "
        "full pay, each with pay above 0."
    )


def _describe_hourly_pay(settings: Settings) -> Iterator[str]:
    if "ordinary_pay" not in settings.values:
        rounding = ", rounded to six decimals" if settings.standard.edition > 1 else ""
        yield f"Hourly pay is taken from the file{rounding}. No proof shows how it was calculated."
        return
    has_bonus = "period_bonus" in settings.values
    bonus = " + period_bonus / days of the bonus period" if has_bonus else ""
    yield (
        f"Hourly pay is 7 * (ordinary_pay / days of the pay period{bonus}) / weekly_hours, rounded to six decimals. "
        "A month has 30.44 days, and a year 365.25."
    )
    if not has_bonus:
        yield "Hourly pay includes no bonus. That follows regulation 6 only if none was paid in the pay period."
    if "twelve_week_hours" in settings.values:
        yield "Employees without weekly_hours have twelve_week_hours, which are divided by 12."


def _describe_eu(settings: Settings) -> Iterator[str]:
    values = settings.values
    among = "all workers" if values["variable_pay_among"] == "all" else "those who got any"
    yield f"`gaps`: the mean and median gaps in total pay, and in variable pay among {among}. {_GAP}"
    yield (
        "`headcount`: the numbers of men, of women and of others, who are left out, and the percentage of each sex "
        "with variable pay."
    )
    yield (
        "`quartiles`: the percentages of men and women in four exactly equal bands, ranked by total pay. "
        "Workers on a boundary are shared in proportion by sex."
    )
    if "category" in values:
        yield "`categories`: the name of each category, with its mean gaps in total, basic and variable pay."
    else:
        yield "The gaps by category of workers, indicator (g), are left out."
    hourly = " Gaps and bands are also given for pay per hour." if "hours" in values else ""
    yield f"Total pay is the year's basic plus variable pay, and is not scaled to full time.{hourly}"
    yield (
        "Pay is rounded to six decimals, and percentages to two. "
        f"A gap is empty unless it covers at least {values['min_group']} of each sex."
    )
    yield (
        "Every label must be declared, every amount must be at least 0, "
        + ("hours must be above 0, " if "hours" in values else "")
        + ("everyone must have a category, " if "category" in values else "")
        + f"and the file must have at least {values['min_group']} of each sex."
    )


def _describe_nyc(settings: Settings) -> Iterator[str]:
    values = settings.values
    yield (
        "`by_sex`, `by_race` and `by_both`: each category's number of applicants, its rates to one decimal, and its "
        "impact ratios to three. A ratio is the category's rate divided by the highest rate."
    )
    median = ", and the median score" if "score" in values else ""
    yield f"`sample`: the numbers of applicants and of those whose sex or race is unknown{median}."
    if "outcome" in values:
        yield "The selection rate is the percentage who were selected. Their number is published too."
    if "score" in values:
        yield "The scoring rate is the percentage who scored above the median of all applicants. All need a score."
    if values["min_percent"] != "0":
        yield f"A category with less than {values['min_percent']}% of all applicants is left out of the ratios."
    yield "Someone of unknown race still counts by sex, and someone of unknown sex still counts by race."
    yield "Every label must be declared. Counts and rates are published even for a category of one person."


_SUMMARIES: Final = {
    "uk-gender-pay-gap": _describe_uk,
    "eu-pay-transparency": _describe_eu,
    "nyc-bias-audit": _describe_nyc,
}

"""The standard methods, and the settings that each takes."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Final, NamedTuple


class Role(NamedTuple):
    """A column of a standard script. The setting of the same name gives the user's column for it.

    Attributes:
        groups: its values in the script. Each is a setting that lists the user's labels for it.
        required_groups: how many of the first groups must have a label.
        may_be_empty: it has the setting `empty_setting`.
        needs: the optional roles that must be given with it.
        days: if it is a period, the length of each group. The script gets that number in place of the group.
    """

    name: str
    meaning: str
    family: str = "number"
    groups: tuple[str, ...] = ()
    required_groups: int = 0
    is_optional: bool = False
    may_be_empty: bool = False
    needs: tuple[str, ...] = ()
    days: tuple[str, ...] = ()

    @property
    def constant_setting(self) -> str:
        """The setting that gives everyone the same period, in place of a column."""
        return f"every_{self.name}"

    @property
    def unit_setting(self) -> str:
        """The setting that says that the column of a period holds days, in place of labels."""
        return f"{self.name}_in"

    @property
    def empty_setting(self) -> str:
        """The setting that lets an empty cell count as 0."""
        return f"empty_{self.name}"


class Parameter(NamedTuple):
    """A constant of a standard script, which has its name in capitals.

    Attributes:
        numbers: the constant for each allowed value.
        placeholder: the number that stands for it in an edition.
    """

    name: str
    meaning: str
    numbers: Mapping[str, int]
    default: str
    placeholder: int


class Standard(NamedTuple):
    """An edition of a standard method.

    Attributes:
        variants: the allowed combinations of optional roles, apart from `ID`. Each has plans of its own.
        plans_edition: the earlier edition whose plans it shares, if its script has not changed since.
        currency: that of an amount without a sign.
    """

    name: str
    title: str
    source: str
    roles: tuple[Role, ...]
    parameters: tuple[Parameter, ...] = ()
    variants: tuple[tuple[str, ...], ...] = ((),)
    edition: int = 1
    plans_edition: int | None = None
    currency: str = ""

    @property
    def reads_by_headings(self) -> bool:
        """Whether its file is read by `HeadingRules`. The first editions use pandas."""
        return self.edition > 1

    @property
    def script(self) -> str:
        """The name of its file in `zkp_nb/stories/methods/standard`."""
        return f"{self.name.replace('-', '_')}.py"


def _whole_numbers(least: int, most: int) -> dict[str, int]:
    return {str(number): number for number in range(least, most + 1)}


ID: Final = Role("id", "shows that nobody has two rows", "string", is_optional=True)
"""No script reads it. Binding adds its condition."""

PERIOD_DAYS: Final = {
    "weekly": "7",
    "fortnightly": "14",
    "four_weekly": "28",
    "monthly": "30.44",
    "quarterly": "91.32",
    "half_yearly": "182.64",
    "yearly": "365.25",
}
"""Regulation 6(3) fixes the month and the year. A quarter is taken as three months, and half a year as six."""


def _period(name: str, meaning: str, prefix: str, amount: str) -> Role:
    groups = tuple(prefix + period for period in PERIOD_DAYS)
    return Role(
        name, meaning, "string", groups, is_optional=True, needs=(amount,), days=(*PERIOD_DAYS.values(),)
    )


def _with_optional(roles: tuple[Role, ...], name: str) -> tuple[Role, ...]:
    return tuple(role._replace(is_optional=True) if role.name == name else role for role in roles)


_SEX: Final = Role("sex", "others are counted, and left out", "string", ("men", "women", "other"), 2)
_RACES: Final = ("hispanic", "white", "black", "pacific_islander", "asian", "native_american", "two_or_more")

_UK: Final = Standard(
    "uk-gender-pay-gap",
    "UK gender pay gap (SI 2017/172)",
    "payroll",
    (
        _SEX,
        Role(
            "pay_status",
            "those on reduced pay count only for bonuses",
            "string",
            ("full_pay", "reduced_pay"),
            1,
        ),
        Role("hourly_pay", "at the snapshot date"),
        Role("bonus", "in the 12 months to that date", may_be_empty=True),
    ),
)
_EU: Final = Standard(
    "eu-pay-transparency",
    "EU pay gap indicators (Directive 2023/970, Article 9)",
    "payroll",
    (
        _SEX,
        Role("category", "the category of workers", "string"),
        Role("basic_pay", "in the year"),
        Role("variable_pay", "complementary or variable, in the year", may_be_empty=True),
        Role("hours", "in the year, for hourly figures", is_optional=True),
    ),
    (
        Parameter("min_group", "a gap needs this many of each sex", _whole_numbers(1, 100), "5", 7919),
        Parameter(
            "variable_pay_among", "who counts in its gaps", {"recipients": 0, "all": -1}, "recipients", 7927
        ),
    ),
    ((), ("hours",)),
)
_NYC: Final = Standard(
    "nyc-bias-audit",
    "New York City bias audit (Local Law 144)",
    "applicants",
    (
        Role("sex", "the unknown are counted, and left out", "string", ("men", "women", "unknown_sex"), 2),
        Role("race", "race or ethnicity", "string", (*_RACES, "unknown_race")),
        Role("outcome", "for selection rates", "string", ("selected", "not_selected"), 2, is_optional=True),
        Role("score", "for scoring rates; higher is better", is_optional=True),
    ),
    (Parameter("min_percent", "smaller categories get no impact ratio", _whole_numbers(0, 2), "0", 7919),),
    (("outcome",), ("score",), ("outcome", "score")),
)

_PAY: Final = ("ordinary_pay", "pay_period", "weekly_hours")
_BONUS: Final = ("period_bonus", "bonus_period")

_UK_2: Final = _UK._replace(
    edition=2,
    currency="GBP",
    roles=(
        *_with_optional(_UK.roles, "hourly_pay"),
        Role("ordinary_pay", "in the pay period with the snapshot date", is_optional=True, needs=_PAY),
        _period("pay_period", "how often the employee is paid", "", "ordinary_pay"),
        Role("weekly_hours", "without paid overtime", is_optional=True, needs=_PAY),
        Role("twelve_week_hours", "the total, where hours vary", is_optional=True, needs=_PAY),
        Role(
            "period_bonus",
            "paid in that pay period",
            is_optional=True,
            may_be_empty=True,
            needs=(*_PAY, *_BONUS),
        ),
        _period("bonus_period", "the time that this bonus is for", "bonus_", "period_bonus"),
        ID,
    ),
    variants=(
        ("hourly_pay",),
        _PAY,
        (*_PAY, "twelve_week_hours"),
        (*_PAY, *_BONUS),
        (*_PAY, "twelve_week_hours", *_BONUS),
    ),
)
_EU_2: Final = _EU._replace(
    edition=2,
    currency="EUR",
    roles=(*_with_optional(_EU.roles, "category"), ID),
    variants=((), ("hours",), ("category",), ("category", "hours")),
)
_NYC_2: Final = _NYC._replace(edition=2, plans_edition=1, roles=(*_NYC.roles, ID))

ALL_EDITIONS: Final = (_UK, _EU, _NYC, _UK_2, _EU_2, _NYC_2)
"""All that are recognised, from the oldest on. A released one never changes."""

STANDARDS: Final = {standard.name: standard for standard in ALL_EDITIONS}
"""The latest edition of each, which new methods get."""

"""The ranges and the ticks of axes."""

from __future__ import annotations

import math
import re
from collections.abc import Sequence
from datetime import UTC, datetime, timedelta
from typing import Final, NamedTuple

from zkp_nb.formats.methods.charts import Scale
from zkp_nb.formats.methods.looks import MAX_DECIMALS, LabelFormat, Unit
from zkp_nb.views.charts.svg import value_text

_EPOCH: Final = datetime(1970, 1, 1, tzinfo=UTC)
_HOUR: Final = 3_600
_DAY: Final = 24 * _HOUR
_MONTH: Final = 30.44 * _DAY
_TIME_STEPS: Final = (
    1,
    5,
    15,
    60,
    300,
    900,
    _HOUR,
    3 * _HOUR,
    6 * _HOUR,
    _DAY,
    2 * _DAY,
    7 * _DAY,
    14 * _DAY,
)
_MARGIN: Final = 0.04
_YEAR_AND_MONTH: Final = re.compile(r"[0-9]{4}-(0[1-9]|1[0-2])")
_MONTH_NAMES: Final = ("Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec")


class Tick(NamedTuple):
    """A labelled place on an axis."""

    value: float
    label: str


class Axis(NamedTuple):
    """An axis that runs from `low` at the left or the bottom to `high`, unless it is reversed."""

    low: float
    high: float
    ticks: Sequence[Tick]
    is_category: bool = False
    is_log: bool = False
    is_reversed: bool = False
    title: str = ""
    unit: Unit = ""
    labels: LabelFormat | None = None

    def label(self, value: float) -> str:
        """A value beside its mark."""
        if self.labels:
            return self.labels.text(value)
        return _with_unit(value_text(value * _factor_of(self.unit)), self.unit)

    def fraction(self, value: float) -> float:
        """How far along it a value lies. On a logarithmic axis, bars start at its low end."""
        if self.is_log:
            start = math.log(self.low)
            share = (math.log(max(value, self.low)) - start) / (math.log(self.high) - start)
        else:
            share = (value - self.low) / (self.high - self.low)
        return 1 - share if self.is_reversed else share

    def can_show(self, value: float) -> bool:
        """Whether the value has a place on it."""
        return value > 0 or not self.is_log


def category_axis(labels: Sequence[str]) -> Axis:
    """Each label has a band of width 1 around its index."""
    ticks = [Tick(place, label) for place, label in enumerate(_with_month_names(labels))]
    return Axis(-0.5, len(labels) - 0.5, ticks, is_category=True)


def _with_month_names(labels: Sequence[str]) -> Sequence[str]:
    """The months of one year read `Jan 2026`, `Feb` and so on."""
    if len({label[:4] for label in labels}) != 1 or not all(map(_YEAR_AND_MONTH.fullmatch, labels)):
        return labels
    first, *others = (_MONTH_NAMES[int(label[5:]) - 1] for label in labels)
    return [f"{first} {labels[0][:4]}", *others]


def number_axis(
    values: Sequence[float], scale: Scale, count: int, *, is_whole: bool, may_be_years: bool = False
) -> Axis:
    """An axis that holds the values and the reach of a scale, with ticks in its unit."""
    factor = _factor_of(scale.unit)
    shown = [value * factor for value in (*values, *scale.reach)]
    if scale.is_log:
        axis = _log_axis(shown, count)
    else:
        axis = _linear_axis(shown, count, is_whole=is_whole, may_be_years=may_be_years and not scale.unit)
    ticks = [Tick(value / factor, _with_unit(label, scale.unit)) for value, label in axis.ticks]
    return axis._replace(low=axis.low / factor, high=axis.high / factor, ticks=ticks, unit=scale.unit)


def with_tick_format(axis: Axis, own: LabelFormat) -> Axis:
    """The axis with the author's format, and with as many more decimals as its ticks need."""
    numbers = [own.scaled(tick.value) for tick in axis.ticks]
    for decimals in range(own.decimals, MAX_DECIMALS - 1):
        if all(math.isclose(round(number, decimals), number) for number in numbers):
            exact = own.model_copy(update={"decimals": decimals})
            return axis._replace(ticks=[Tick(tick.value, exact.text(tick.value)) for tick in axis.ticks])
    return axis


def _factor_of(unit: Unit) -> int:
    return 100 if unit == "share" else 1


def _with_unit(number: str, unit: Unit) -> str:
    if unit in ("share", "%"):
        return f"{number}%"
    return f"-{unit}{number[1:]}" if number.startswith("-") else unit + number


def _linear_axis(values: Sequence[float], count: int, *, is_whole: bool, may_be_years: bool) -> Axis:
    """An axis that holds all values, with up to about `count` ticks. Zero gets no margin, so bars stand on it."""
    low = min(values)
    high = max(values)
    if math.isclose(low, high, rel_tol=1e-12):
        margin = abs(high) / 10 or 1
    else:
        margin = (high - low) * _MARGIN
    if high or not low:
        high += margin
    if low:
        low -= margin
    step = max(_round_step((high - low) / count), int(is_whole))
    largest = max(-low, high)
    unit, suffix = (1e9, "bn") if step >= 1e9 else (1e6, "M") if step >= 1e5 and largest >= 1e6 else (1, "")
    decimals = max(0, -math.floor(math.log10(step / unit)))
    grouping = "" if may_be_years and largest < 10_000 else ","
    spec = ".13g" if decimals > 6 or largest > 1e15 else f"{grouping}.{decimals}f"
    ticks = [
        Tick(value, f"{value / unit:{spec}}{suffix}" if value else "0")
        for value in _multiples(low, high, step)
    ]
    return Axis(low, high, ticks)


def _log_axis(values: Sequence[float], count: int) -> Axis:
    """An axis that holds the positive values."""
    positive = [value for value in values if value > 0]
    low = min(positive) / 1.6
    high = max(positive) * 1.6
    powers = range(math.floor(math.log10(low)), math.ceil(math.log10(high)))
    factors = (1, 2, 5) if len(powers) <= 3 else (1,)
    places = (
        factor * 10.0**power for power in powers[:: math.ceil(len(powers) / count)] for factor in factors
    )
    return Axis(
        low, high, [Tick(place, f"{place:,.7g}") for place in places if low <= place <= high], is_log=True
    )


def time_axis(seconds: Sequence[float], count: int) -> Axis:
    """An axis with ticks at whole years, months, days or times of the day."""
    margin = (max(seconds) - min(seconds)) * _MARGIN or _DAY
    low = min(seconds) - margin
    high = max(seconds) + margin
    wanted = (high - low) / count
    step = next((step for step in _TIME_STEPS if step >= wanted), None)
    if step is None:
        return Axis(low, high, _month_ticks(low, high, wanted / _MONTH))
    length = len(
        "2000-01-01" if step >= _DAY else "2000-01-01 00:00" if step >= 60 else "2000-01-01 00:00:00"
    )
    return Axis(
        low, high, [Tick(place, str(_time_of(place))[:length]) for place in _multiples(low, high, step)]
    )


def _month_ticks(low: float, high: float, wanted: float) -> list[Tick]:
    step = next((step for step in (1, 2, 3, 6, 12) if step >= wanted), 12 * _round_step(wanted / 12))
    first = _time_of(low)
    last = _time_of(high)
    ticks = []
    for months in _multiples(first.year * 12 + first.month, last.year * 12 + last.month - 1, step):
        year, month = divmod(int(months), 12)
        place = (datetime(year, month + 1, 1, tzinfo=UTC) - _EPOCH).total_seconds()
        ticks.append(Tick(place, str(year) if step >= 12 else f"{year}-{month + 1:02}"))
    return ticks


def _time_of(seconds: float) -> datetime:
    return _EPOCH + timedelta(seconds=seconds)


def _round_step(at_least: float) -> float:
    power = math.pow(10, math.floor(math.log10(at_least)))
    return next((factor * power for factor in (1, 2, 5) if factor * power >= at_least), 10 * power)


def _multiples(low: float, high: float, step: float) -> list[float]:
    return [number * step for number in range(math.ceil(low / step), math.floor(high / step) + 1)]

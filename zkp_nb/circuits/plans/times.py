"""Functions of dates, times and durations. The calendar of a time with a zone is that of its zone."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from fractions import Fraction
from functools import partial
from typing import Final

from zkp_nb.circuits.plans import dates
from zkp_nb.circuits.plans.functions import Function, apply, floor_in_units
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import ONE, ZERO, Term, all_bits, any_bit, lift
from zkp_nb.circuits.plans.values import DAY, Value, kind_name, of_literal
from zkp_nb.formats.plan.expressions import Literal, Unsupported

_TIMES: Final = ("time", "zoned time")
_TEMPORAL: Final = (*_TIMES, "duration")

_RESULTS: Final[dict[tuple[str, ...], str]] = {
    **{(sign, kind, "duration"): kind for sign in "+-" for kind in _TEMPORAL},
    **{("+", "duration", kind): kind for kind in _TIMES},
    **{("-", kind, kind): "duration" for kind in _TIMES},
    ("*", "duration", "number"): "duration",
    ("*", "number", "duration"): "duration",
    ("/", "duration", "number"): "duration",
    ("/", "duration", "duration"): "number",
    ("floor_div", "duration", "duration"): "number",
    ("%", "duration", "duration"): "duration",
    ("floor_mod", "duration", "duration"): "duration",
    ("neg", "duration"): "duration",
    ("abs", "duration"): "duration",
}
"""The kind of the result of arithmetic, by the function and the kinds of its arguments."""

_SECONDS: Final = {
    "day": DAY, "hour": Fraction(3600), "minute": Fraction(60), "second": Fraction(1),
    "millisecond": Fraction(1, 10**3), "microsecond": Fraction(1, 10**6),
}  # fmt: skip

_NULL: Final = Value("null", ZERO, ONE, clean=True)


def is_arithmetic(name: str, args: Sequence[Value]) -> bool:
    """Whether this is arithmetic with a time or a duration."""
    return any(each.kind in _TEMPORAL for each in args) and any(name == each[0] for each in _RESULTS)


def arithmetic(rows: Rows, name: str, args: Sequence[Value]) -> Value:
    """Computes with times and durations as numbers of seconds."""
    if any(each.kind == "null" for each in args):
        return _NULL
    kind = _RESULTS.get((name, *(each.kind for each in args)))
    if kind is None:
        raise Unsupported(f"The function {name!r} is not supported for {' and '.join(map(kind_name, args))}.")
    result = apply(rows, name, [replace(each, kind="number") for each in args])
    if result.kind == "real":
        # Only a real carries its error bound along.
        if kind == "number":
            return result
        raise Unsupported(
            f"The result of {name!r} could only be approximated, and times and durations are exact.",
            todo="Calculate with numbers of seconds instead.",
        )
    zone = next((each.zone for each in args if each.zone and kind == "zoned time"), None)
    return replace(result, kind=kind, zone=zone, literal=None)


def _as_integer(rows: Rows, value: Value) -> Term:
    """A number without a fraction. There is no proof if it has one."""
    if value.kind not in ("number", "bool", "null"):
        raise Unsupported(f"A count of days, months or years cannot be {kind_name(value)}.")
    whole = floor_in_units(rows, value, Fraction(1))
    rows.require_zero(value.number * value.unit.numerator - whole * value.divisor * value.unit.denominator)
    return whole


def _string_literal(value: Value, use: str) -> str:
    if not value.literal or value.literal.type != "string":
        raise Unsupported(f"{use} must be a constant string.")
    return value.literal.value


def _to_or_from_local_time(rows: Rows, value: Value, zone: str | None) -> Value:
    """A time with a zone as the local time in this zone, or the reverse."""
    if zone is None:
        raise Unsupported("The zone of a time is not known.", todo="Name it with the function timezone.")
    from zkp_nb.circuits.plans import zones  # Only a plan with a time zone loads it.

    is_local, unit = value.kind == "time", Fraction(1, value.unit.denominator)
    present = rows.where(value.present)
    seconds = zones.offset(present, zone, floor_in_units(present, value, unit), unit, is_local=is_local)
    moved = arithmetic(rows, "-" if is_local else "+", [value, Value("duration", seconds * value.present)])
    return replace(moved, kind="zoned time" if is_local else "time", zone=zone if is_local else None)


def in_zone(rows: Rows, value: Value, zone: str) -> Value:
    """A local time, or a string literal that is one, as a time in this zone. Other values stay."""
    if value.literal and value.literal.type == "string":
        value = of_literal(Literal(type="timestamp", value=value.literal.value))
    return _to_or_from_local_time(rows, value, zone) if value.kind == "time" else value


def _local_time(rows: Rows, value: Value) -> Value:
    if value.kind not in (*_TIMES, "null"):
        raise Unsupported(f"Calendar functions are not supported for {kind_name(value)}.")
    return (
        _to_or_from_local_time(rows, value, value.zone)
        if value.kind == "zoned time"
        else replace(value, kind="time")
    )


def date_of_local_midnight(rows: Rows, value: Value) -> Value:
    """The date of a local midnight. There is no proof for another time."""
    local = _local_time(rows, value).zero_nulls()
    return Value(
        "time", _as_integer(rows, replace(local, kind="number", unit=local.unit / DAY)), local.null, DAY
    )


def _map_local_time(change: Callable[[Value], Value], rows: Rows, value: Value) -> Value:
    changed = change(_local_time(rows, value))
    return _to_or_from_local_time(rows, changed, value.zone) if value.kind == "zoned time" else changed


def _timezone(rows: Rows, zone: Value, value: Value) -> Value:
    value = value if value.kind == "zoned time" else _local_time(rows, value)
    return _to_or_from_local_time(rows, value, _string_literal(zone, "A time zone"))


def _weekday(rows: Rows, days: Term) -> Term:
    return rows.divide(days + 3, lift(7))[1]


def _date_part(name: str, rows: Rows, value: Value) -> Value:
    value = _local_time(rows, value).zero_nulls()
    if name in ("hour", "minute", "second"):
        part = rows.divide(floor_in_units(rows, value, _SECONDS[name]), lift(24 if name == "hour" else 60))[1]
    elif name == "weekday":
        part = _weekday(rows, floor_in_units(rows, value, DAY))
    else:
        date = dates.from_days(rows, floor_in_units(rows, value, DAY))
        part = date.year if name == "year" else date[name]
    return Value("number", part, value.null)


def _date_trunc(rows: Rows, part: Value, value: Value) -> Value:
    name = _string_literal(part, "The part of a date").lower()
    fields = {"year": "day_of_year", "quarter": "day_of_quarter", "month": "day"}

    def truncate(local: Value) -> Value:
        unit = _SECONDS.get(name, DAY)
        whole = floor_in_units(rows, local.zero_nulls(), unit)
        if name in fields:
            whole -= dates.from_days(rows, whole)[fields[name]] - 1
        elif name == "week":
            whole -= _weekday(rows, whole)
        return Value("time", whole, local.null, unit)

    if name not in (*_SECONDS, *fields, "week"):
        raise Unsupported("Times are truncated to a year, quarter, month, week, day, or a part of a day.")
    if value.kind == "zoned time" and _SECONDS.get(name, DAY) < DAY:
        # The offset stays, also in an hour that occurs twice.
        local = _local_time(rows, value)
        return arithmetic(rows, "-", [value, arithmetic(rows, "-", [local, truncate(local)])])
    return _map_local_time(truncate, rows, value)


def _make_date(rows: Rows, year: Value, month: Value, day: Value) -> Value:
    exists = all_bits(each.present for each in (year, month, day)).flat()
    present = rows.where(exists)
    days = dates.to_days(present, *(_as_integer(present, each) for each in (year, month, day)))
    return Value("time", days * exists, 1 - exists, DAY, clean=True)


def _to_duration(_: Rows, count: Value, unit: Fraction = Fraction(1)) -> Value:
    if count.kind not in ("number", "bool", "null"):
        raise Unsupported(f"The length of an interval cannot be {kind_name(count)}.")
    return replace(count, kind="duration", unit=count.unit * unit, literal=None)


def _add_days(rows: Rows, value: Value, count: Value) -> Value:
    days = _to_duration(rows, count, DAY)
    return _map_local_time(lambda local: arithmetic(rows, "+", [local, days]), rows, value)


def _add_months(factor: int, rows: Rows, value: Value, count: Value) -> Value:
    def advance(local: Value) -> Value:
        days = floor_in_units(rows, local.zero_nulls(), DAY)
        step = dates.add_months(rows, days, factor * _as_integer(rows, count.zero_nulls())) - days
        moved = arithmetic(rows, "+", [local, Value("duration", step, unit=DAY)])
        return replace(moved, null=any_bit([local.null, count.null]), clean=False)

    return _map_local_time(advance, rows, value)


def _epoch_seconds(_: Rows, value: Value) -> Value:
    if value.kind not in (*_TEMPORAL, "null"):
        raise Unsupported(f"Seconds are not defined for {kind_name(value)}.")
    return replace(value, kind="number", zone=None, literal=None)


_PARTS: Final = ("year", "quarter", "month", "day", "day_of_year", "weekday", "hour", "minute", "second")

FUNCTIONS: Final[dict[str, Function]] = {
    **{name: partial(_date_part, name) for name in _PARTS},
    "date_trunc": _date_trunc,
    "make_date": _make_date,
    "timezone": _timezone,
    "epoch": _epoch_seconds,
    "seconds": _epoch_seconds,
    "to_seconds": lambda rows, count: _to_duration(rows, count),
    "add_seconds": lambda rows, value, count: arithmetic(rows, "+", [value, _to_duration(rows, count)]),
    "add_days": _add_days,
    "add_months": partial(_add_months, 1),
    "add_years": partial(_add_months, 12),
}

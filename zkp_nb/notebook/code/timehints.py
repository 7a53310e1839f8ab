"""What code says about values that a time of the same row gives: `d.when.dt.hour`, `d.when.dt.floor("D")`.

Guesses, like all hints: see hints.py.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Callable
from datetime import time
from typing import Any, Final, get_args

import numpy as np

from zkp_nb.notebook.code.hint import Hint, Steps
from zkp_nb.notebook.code.replacing import Replaced
from zkp_nb.notebook.code.spelling import UnclearError, Writer, column_text
from zkp_nb.statements.columns.time_floor import TimeUnit
from zkp_nb.statements.columns.time_part import TimePart
from zkp_nb.statements.expressions.values import COMMON

Made = tuple[Steps, str]
"""Steps, and the column in which a value stands after them."""

_ZONES: Final = ("tz_localize", "tz_convert", "replace_time_zone", "convert_time_zone")
"""Methods after which times are the same moments, or the data say that they are not."""

_PARTS: Final[dict[str, TimePart]] = {
    **{part: part for part in get_args(TimePart)}, "dayofweek": "weekday", "day_of_week": "weekday",
    **dict.fromkeys(("dayofyear", "day_of_year", "ordinal_day"), "yearday"),
}  # fmt: skip
"""Of dates and times, as claims call them."""

_STARTS: Final[dict[str, TimeUnit]] = {
    "w": "week", "d": "day", "h": "hour", "min": "minute", "m": "minute", "t": "minute", "s": "second",
}  # fmt: skip
"""Units of time as pandas and polars write them, the number 1 aside."""

_PARTS_OF_NEXT: Final = {"hour": 24, "minute": 60, "second": 60}
"""How many of a unit the next greater one has."""

_LENGTHS: Final = {"days": 86_400, "total_days": 86_400, "total_hours": 3_600, "total_minutes": 60}
"""Whole parts of durations, in seconds."""


class Times:
    """Reads times; `made` gives the steps that make a value, and `of` a hint about any column after what makes that."""

    def __init__(self, made: Callable[[str, ast.expr], Made], of: Callable[..., Made]) -> None:
        self._made = made
        self._of = of

    def read(self, name: str, value: ast.expr) -> Made:
        """A part of a time, its start, its length, or the time itself."""
        match value:
            case ast.Call(func=ast.Attribute(value=ast.Attribute(value=inner, attr="dt"), attr=method)) if (
                method in _ZONES
            ):
                return self._made(name, inner)
            case ast.Call(
                func=ast.Attribute(value=ast.Attribute(value=subject, attr="dt"), attr="floor" | "truncate"),
                args=[ast.Constant(value=str(written))],
            ) if unit := _start(written.removeprefix("1")):
                return self._of("start", name, subject, unit, False)
            case ast.Call(
                func=ast.Attribute(value=ast.Attribute(value=subject, attr="dt"), attr="floor" | "truncate"),
                args=[ast.Constant(value=str(written))],
            ):
                return self._span(name, subject, written)
            case (
                ast.Attribute(value=ast.Attribute(value=subject, attr="dt"), attr="date" as method)
                | ast.Call(
                    func=ast.Attribute(
                        value=ast.Attribute(value=subject, attr="dt"), attr="date" | "normalize" as method
                    )
                )
            ):
                return self._of("start", name, subject, "day", method == "date")
            case (
                ast.Attribute(value=ast.Attribute(value=subject, attr="dt"), attr=part)
                | ast.Call(func=ast.Attribute(value=ast.Attribute(value=subject, attr="dt"), attr=part))
            ) if part in _PARTS:
                # polars, where it is a method, counts the days of a week from 1.
                first = [1] if _PARTS[part] == "weekday" and isinstance(value, ast.Call) else []
                return self._of("clock", name, subject, _PARTS[part], *first)
            case (
                ast.Attribute(value=ast.Attribute(attr="dt") as times, attr=part)
                | ast.Call(func=ast.Attribute(value=ast.Attribute(attr="dt") as times, attr=part))
            ) if part in _LENGTHS:
                length = ast.Call(ast.Attribute(times, "total_seconds"), [], [])
                return self._of("floor", name, length, _LENGTHS[part])
            case ast.Call(
                func=ast.Attribute(value=ast.Attribute(value=subject, attr="dt"), attr="total_seconds"),
                args=[],
            ):
                steps, at = self._made(name, subject)
                return (*steps, Hint("derive", f"seconds({column_text(at)})", name)), name
        raise UnclearError

    def _span(self, name: str, subject: ast.expr, written: str) -> Made:
        """The start of a quarter of an hour or the like: that of the minute, less those that are over."""
        number, unit = re.fullmatch(r"(\d*)(.*)", written, re.DOTALL).groups()  # type: ignore[union-attr]
        start = _start(unit)
        whole = _PARTS_OF_NEXT.get(start or "", 0)
        if not number or not whole or whole % int(number):
            raise UnclearError
        over = f"{name}, part 2"
        part, _ = self._of("clock", over, subject, start)
        begun, _ = self._of("start", name, subject, start, False)
        less = f"{column_text(name)} - timedelta({start}s={column_text(over)})"
        return (*part, Hint("rest", over, over, (int(number),)), *begun, Hint("derive", less, name)), name


def texts_of_months(value: ast.expr, writer: Writer) -> ast.expr:
    """`d.when.dt.strftime("%Y-%m")` and the like as a dictionary of the months or years that there are: their
    texts are known before any frame holds them, so that rows may be grouped by them.

    Raises:
        UnclearError: the code is something else, or few rows are of one month: months are told to everybody.
    """
    match value:
        case ast.Call(
            func=ast.Attribute(
                value=ast.Attribute(value=column, attr="dt"), attr="strftime" | "to_string" | "to_period"
            ),
            args=[ast.Constant(value=str(written))],
        ):
            form = {"M": "%Y-%m", "Y": "%Y"}.get(written, written)
        case _:
            raise UnclearError
    said = {*re.findall("%(.)", form)}
    if not said & {*"Yy"} or not said <= {*"YymbB"}:
        raise UnclearError
    of_months = bool(said & {*"mbB"})

    def texts(times: Any) -> dict[str | int, str]:
        moments = np.asarray(times.to_numpy(), f"datetime64[{'M' if of_months else 'Y'}]")
        found, counts = np.unique(moments[~np.isnat(moments)], return_counts=True)
        if counts.min() < COMMON:
            raise UnclearError
        days = found.astype("datetime64[D]").tolist()
        return {day.isoformat() if of_months else day.year: day.strftime(form) for day in days}

    start = "x.dt.floor('MS')" if of_months else "x.dt.year"
    written = f"{start}.map({writer.total(column, 'pipe', texts)})"
    made: ast.expr = Replaced(ast.Name("x"), column).visit(ast.parse(written, mode="eval").body)
    return made


def read_span(column: str, rows: ast.expr) -> str:
    """The times that `["2024-02":"2024-03-15"]` or `["2024-02"]` chooses of an index, as a predicate of the column that
    it was: whole days, months or years.

    Raises:
        UnclearError: the code chooses something else.
    """
    import pandas as pd

    ends = (rows.lower, rows.upper) if isinstance(rows, ast.Slice) else (rows, rows)
    tests = []
    for sign, after, end in ((">=", 0, ends[0]), ("<", 1, ends[1])):
        match end:
            case None:
                continue
            case ast.Constant(value=str(text)):
                try:
                    moment = (pd.Period(text) + after).start_time
                except ValueError:
                    raise UnclearError from None
                tests.append(f"{column_text(column)} {sign} '{moment.isoformat(sep=' ')}'")
            case _:
                raise UnclearError
    if not tests:
        raise UnclearError
    return " and ".join(tests)


def read_hours(times: ast.expr, call: ast.Call) -> ast.expr:
    """Whether `between_time("17:00", "21:00")` takes the row of a time, by the seconds since midnight.

    Raises:
        UnclearError: the ends are no plain times, or one is left out.
    """
    match call.args, call.keywords:
        case [ast.Constant(value=str(first)), ast.Constant(value=str(last))], []:
            pass
        case _:
            raise UnclearError
    try:
        ends = [time.fromisoformat(each.zfill(5)) for each in (first, last)]
    except ValueError:
        raise UnclearError from None
    begin, end = (each.hour * 3600 + each.minute * 60 + each.second for each in ends)
    since = "(x - x.dt.floor('D')).dt.total_seconds()"
    written = f"{since}.between({begin}, {end})"
    if begin > end:  # over midnight
        written = f"~{since}.between({end}, {begin}, inclusive='neither')"
    found: ast.expr = Replaced(ast.Name("x"), times).visit(ast.parse(written, mode="eval").body)
    return found


def _start(written: str) -> str | None:
    """The unit that a text names. `MS` is the start of a month, and `ms` a millisecond."""
    return "month" if written in ("MS", "mo") else _STARTS.get(written.lower())

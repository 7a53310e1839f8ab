"""The offset of a time zone from UTC, as a lookup in a public table of its periods."""

from __future__ import annotations

import re
from bisect import bisect_left
from datetime import UTC, datetime, timedelta
from fractions import Fraction
from functools import cache, lru_cache
from typing import Final
from zoneinfo import ZoneInfo

from zkp_nb.circuits.plans.integers import Places
from zkp_nb.circuits.plans.keys import look_up, public_table
from zkp_nb.circuits.plans.leaks import Leak
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import Term, lift
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.util.arrays import np

_DAY: Final = 86_400
_MAX_DAYS: Final = 84_000
"""A table of periods ends at most this long after 1970, in the year 2199."""

_MAX_TABLES: Final = 32
"""The limit for one plan, since the verifier examines every day of each table."""

_FIXED: Final = re.compile(r"(?:Etc/)?UTC|(?:UTC)?([+-])([0-9]{2}):([0-9]{2})")
_NAME: Final = re.compile(r"[A-Z][A-Za-z0-9_+-]{0,30}(/[A-Za-z0-9_+-]{1,30}){0,2}")
"""Not `localtime` or `posixrules`, which mean something else on each machine."""


@lru_cache(32)
def _offset_transitions(zone: str, days: int) -> list[tuple[int, int]]:
    """When each offset began, in seconds since 1970, and the offset."""
    try:
        rules = ZoneInfo(zone if _NAME.fullmatch(zone) else "?")
    except OSError, KeyError, ValueError:
        raise Unsupported(
            "A time zone of the plan is not known here.", todo="Install the package tzdata."
        ) from None

    def at(second: int) -> int:
        return (datetime.fromtimestamp(second, rules).utcoffset() or timedelta()) // timedelta(seconds=1)

    periods = [(0, at(0))]
    for end in range(_DAY, (days + 1) * _DAY, _DAY):
        if at(end) != periods[-1][1]:
            start = (
                end
                - _DAY
                + bisect_left(range(end - _DAY, end), True, key=lambda time: at(time) != periods[-1][1])
            )
            periods.append((start, at(start)))
    return periods


def offset(rows: Rows, zone: str, time: Term, unit: Fraction, *, is_local: bool) -> Term:
    """The zone's offset in seconds at a time, whose unit divides a second.

    A local time that occurs twice is the later one, and one that is skipped has the offset from before.
    """
    if fixed := _FIXED.fullmatch(zone):
        sign, hours, minutes = fixed.groups("0")
        return lift((-60 if sign == "-" else 60) * (60 * int(hours) + int(minutes)))
    seconds = cache(lambda: rows.values(time) // unit.denominator)

    def horizon() -> int:
        """Rules for the future can change, so the table ends today unless later times occur."""
        last, today = int(seconds().max()) // _DAY + 2, int(datetime.now(UTC).timestamp()) // _DAY + 3
        if last > _MAX_DAYS - 366 or (seconds()[rows.mask] < _DAY).any():
            raise Unsupported("Local times are supported from 1970-01-02 to the year 2198.")
        return today if last <= today else -(-last // 365) * 365

    def reveals(days: int) -> Leak:
        return Leak(f"no local time is later than {datetime.fromtimestamp(days * _DAY, UTC):%Y-%m-%d}")

    def make() -> Term:
        days = rows.circuit.choose(_MAX_DAYS, horizon, reveals)
        tables = rows.circuit.once("zones", set[tuple[str, int]])
        tables.add((zone, days))
        if len(tables) > _MAX_TABLES:
            raise Unsupported("The plan has too many time zones.", todo="Prove it in several steps.")
        periods = _offset_transitions(zone, days)
        starts = [start + own * is_local for start, own in periods]
        table = zip(starts, [*starts[1:], (days - 1) * _DAY], (own for _, own in periods), strict=True)

        def places() -> Places:
            return np.where(rows.mask, np.searchsorted(starts, seconds(), "right") - 1, -1)

        source, columns = public_table(rows.circuit, [*table])
        start, end, utc_offset = look_up(rows, [], source, [], columns, places)
        rows.require_nonnegative(time - start * unit.denominator)
        rows.require_nonnegative(end * unit.denominator - 1 - time)
        return utc_offset

    return rows.circuit.once(("offset", rows.count, rows.live, zone, time, unit, is_local), make)

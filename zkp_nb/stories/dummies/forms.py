"""How a cell is written, apart from its value: `$1,250.50` is a number with a prefix, separators and two decimals."""

from __future__ import annotations

import re
import warnings
from collections.abc import Hashable, Sequence
from contextlib import suppress
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from itertools import islice
from random import SystemRandom
from typing import Final, NamedTuple, TypeAlias

from pandas.tseries.api import guess_datetime_format

RANDOM: Final = SystemRandom()

_NUMBER: Final = re.compile(
    r"(?P<prefix>(?:\D*[^\d.-])?|\D*\w-)"
    r"(?P<whole>-?(?:[1-9]\d{0,2}(?P<group>[,']|\.(?=\d{3}[.,]))\d{3}(?:(?P=group)\d{3})*|\d{1,18}|(?=\.\d)))"
    r"(?:(?P<mark>[.,])(?P<fraction>\d+))?(?P<exponent>[eE][-+]?\d\d?)?(?P<suffix>\D*)"
)
_MAX_DECIMALS: Final = 6
_DAY: Final = 86_400
_COMPACT_DATES: Final = ("%Y%m%d", "%d%m%Y", "%m%d%Y", "%Y%m", "%Y%m%d%H%M", "%Y%m%d%H%M%S", "%Y%m%dT%H%M%S")


class NumberForm(NamedTuple):
    """A number of a Python type, or in a string. `width` is that to which it is filled with zeros."""

    kind: type
    decimals: int = 0
    prefix: str = ""
    suffix: str = ""
    group: str = ""
    mark: str = ""
    width: int = 0

    def write(self, number: float) -> Hashable:
        """The cell."""
        text = f"{number:{',' * bool(self.group)}.{self.decimals}f}"
        if self.kind is not str:
            cell: Hashable = self.kind(text)
            return cell
        digits = text.translate({ord(","): self.group, ord("."): self.mark}).zfill(self.width)
        return self.prefix + digits + self.suffix


class TimeForm(NamedTuple):
    """A date, a time or a duration of a Python type, or in a string or a number with a `strftime` pattern."""

    kind: type
    has_clock: bool = True
    pattern: str = ""

    def write(self, day: float) -> Hashable:
        """The cell for a day as `date.toordinal` numbers it."""
        clock = timedelta(seconds=RANDOM.randrange(_DAY) * self.has_clock)
        moment = datetime.fromordinal(round(day)) + clock
        if self.pattern:
            text = moment.strftime(self.pattern.replace("%z", "+00:00").replace("%Z", "UTC"))
            cell: Hashable = self.kind(text)
            return cell
        by_kind: dict[type, Hashable] = {date: moment.date(), time: moment.time(), timedelta: clock}
        return by_kind.get(self.kind, moment)


class TextForm(NamedTuple):
    """Any other string or bytes. In its shape, `a` and `A` stand for words, and `9` for a digit."""

    kind: type = str
    shape: str = "A"

    def write(self, _: float) -> Hashable:
        """A random cell."""
        text = re.sub("[aA]|9+", _random_part, self.shape)
        return text if self.kind is str else text.encode()


Form: TypeAlias = NumberForm | TimeForm | TextForm


def _random_part(part: re.Match[str]) -> str:
    if part[0].isalpha():
        word = "x" + "".join(RANDOM.choices("bcdfghjklmnpqrstvwz", k=5))
        return word.title() if part[0].isupper() else word
    digits = len(part[0])
    # Up to 12, two digits are valid as any part of a date or a time.
    return str(RANDOM.randrange(1, 13 if digits == 2 else 10**digits)).zfill(digits)


def date_patterns(texts: Sequence[str]) -> list[str]:
    """The `strftime` patterns of the dates among some cells, the most usual first."""
    samples = [text for text in texts if re.search(r"\d[-/. ]\w|\w[-/ ]\d", text) and len(text) < 40][:200]
    with warnings.catch_warnings(action="ignore"):  # They quote cells.
        guesses = [
            guess_datetime_format(text, dayfirst=first) for text in samples[:10] for first in (False, True)
        ]
    guesses += ["%m/%d/%y", "%d/%m/%y", "%d.%m.%y", "%d-%b-%y"]
    # Any other literal in a pattern would be a part of one cell.
    patterns = [
        pattern
        for pattern in dict.fromkeys(guesses)
        if pattern
        and re.fullmatch(r"(%\w|[-/.,: T])+", pattern)
        and not re.fullmatch(r"%\w(\.%\w)?", pattern)
    ]
    fits = {
        pattern: sum(_parse_date(text, [pattern]) is not None for text in samples) for pattern in patterns
    }
    return sorted(filter(fits.get, patterns), key=lambda pattern: -fits[pattern])


def compact_date_pattern(cells: Sequence[Hashable]) -> str:
    """The pattern of dates such as 20230412, or "". Nearly all cells must fit, since a number can do so by chance."""
    for pattern in _COMPACT_DATES:
        misfits = (cell for cell in cells if parse_compact_date(cell, pattern) is None)
        # One value in ten may be a code, such as 99999999 for "not yet".
        allowed = max(len(cells) // 10, int(len(cells) > 3))
        if cells and len(list(islice(misfits, allowed + 1))) <= allowed:
            return pattern
    return ""


def parse_compact_date(cell: Hashable, pattern: str) -> tuple[Form, float] | None:
    """The form and the day of a string or a number that is a date without separators."""
    if not pattern or not isinstance(cell, str | int | float):
        return None
    text = cell if isinstance(cell, str) else str(cell).removesuffix(".0")
    with suppress(ValueError):
        moment = datetime.strptime(text, pattern)
        if 1900 <= moment.year <= 2100 and moment.strftime(pattern) == text:
            return TimeForm(type(cell), moment.time() != time(), pattern), moment.toordinal()
    return None


def _parse_date(text: str, patterns: Sequence[str]) -> tuple[Form, float] | None:
    for pattern in patterns:
        with suppress(ValueError):
            moment = datetime.strptime(text, pattern)
            return TimeForm(str, moment.time() != time(), pattern), moment.toordinal()
    return None


def parse_cell(cell: Hashable, patterns: Sequence[str]) -> tuple[Form, float]:
    """Its form, and its number or its day. That is 0 for any other cell."""
    match cell:
        case int() | float() | Decimal():
            fraction = f"{cell:.{_MAX_DECIMALS}f}".rstrip("0").partition(".")[2]
            return NumberForm(type(cell), len(fraction)), float(cell)
        case datetime():
            return TimeForm(datetime, cell.time() != time()), cell.toordinal()
        case date():
            return TimeForm(date), cell.toordinal()
        case time() | timedelta():
            return TimeForm(time if isinstance(cell, time) else timedelta), 0
        case str():
            return _parse_date(cell, patterns) or _parse_number(cell) or (TextForm(str, shape_of(cell)), 0)
    return TextForm(bytes), 0


def _parse_number(text: str) -> tuple[Form, float] | None:
    if not (match := _NUMBER.fullmatch(text)):
        return None
    parts = match.groupdict("")
    whole = parts["whole"].replace(parts["group"], "")
    decimals = _MAX_DECIMALS if parts["exponent"] else min(len(parts["fraction"]), _MAX_DECIMALS)
    width = len(whole) if whole.startswith("0") and len(whole) > 1 else 0
    form = NumberForm(
        str, decimals, parts["prefix"], parts["suffix"], parts["group"], parts["mark"] or ".", width
    )
    return form, float(f"{whole}.{parts['fraction']}0{parts['exponent']}")


def shape_of(text: str) -> str:
    """The shape of a `TextForm`: `Ada Ames, 42` gives `A A, 99`."""
    words = re.sub(r"[^\W\d_]+", lambda word: "A" if word[0][0].isupper() else "a", text)
    return re.sub(r"\d", "9", words)

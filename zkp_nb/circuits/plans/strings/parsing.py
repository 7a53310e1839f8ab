"""The transducers that read numbers and times. Each digit adds its value times that of its place to a register."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from functools import partial
from itertools import accumulate
from typing import Final

from zkp_nb.circuits.plans.strings import machines as m
from zkp_nb.circuits.plans.strings.patterns import like, regular_expression
from zkp_nb.circuits.plans.strings.transducers import Transducer
from zkp_nb.formats.plan.expressions import Unsupported

DIGITS: Final = 18
"""The maximum number of digits on each side of the decimal point."""

FLOAT_DIGITS: Final = 15
"""A decimal of at most this many digits is the shortest one that gives its float."""

READ, NEGATIVE, WHOLE, FRACTION = range(4)
"""The registers of a number. The first is set if a number was read."""

_, YEAR, DAY_OF_YEAR, SPARE_DAYS, AFTER_FEBRUARY, MICROSECONDS = range(6)
"""The registers of a time, in a common year. `SPARE_DAYS` counts the days of the month after the day."""

_BLANK: Final = m.byte((9, 13), (32, 32))
_NUMBER: Final = r"(?i)[+-]?(?:(?:\d+\.?\d*|\.\d+)(?:e[+-]?\d+)?|inf|infinity)"
_MONTH_DAYS: Final = (31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31)
MONTHS: Final = (
    "January", "February", "March", "April", "May", "June", "July", "August", "September", "October", "November",
    "December",
)  # fmt: skip
_WEEKDAYS: Final = ("Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday", "Sunday")
_HOUR: Final = 3600 * 10**6


def read_digit(register: int, place: int, least: int = 0) -> m.Piece:
    """One digit, which adds its value times `place` to the register."""
    return m.either(*(m.sequence(m.add(register, it * place), m.literal(str(it))) for it in range(least, 10)))


def read_integer_part(
    machine: m.Machine, then: int, digits: int = DIGITS, separator: str = "", register: int = WHOLE
) -> int:
    """Digits without a leading zero, with a separator between groups of three."""
    options = []
    for place in range(digits):
        if place and not place % 3:
            then = m.literal(separator)(machine, then)
        options.append(read_digit(register, 10**place, 1)(machine, then))
        then = read_digit(register, 10**place)(machine, then)
    return machine.add(m.Choice(options))


def _read_fraction_digits(register: int, count: int) -> m.Piece:
    """Reads 1 to `count` digits after a decimal point, and adds that fraction times 10^count to the register."""

    def build(machine: m.Machine, then: int) -> int:
        first = read_digit(register, 1)(machine, then)
        for place in range(1, count):
            first = read_digit(register, 10**place)(machine, machine.add(m.Choice([first, then])))
        return first

    return build


def integer() -> Transducer:
    """Reads an integer as it is printed, and accepts no other string."""
    negative = m.sequence(m.add(NEGATIVE), m.literal("-"))
    return Transducer(
        m.either(m.literal("0"), m.sequence(m.either(negative, m.NOTHING), read_integer_part)), 3
    )


def fixed_point(places: int, separator: str) -> Transducer:
    """Reads a number as it is printed with `places` decimals, and accepts no other string."""
    if not 0 <= places <= DIGITS or separator not in ("", ",", "_"):
        raise Unsupported(
            f"A number can be printed with 0 to {DIGITS} places, and with a comma, an underscore or nothing "
            "between its thousands."
        )
    digits = (read_digit(FRACTION, 10**place) for place in reversed(range(places)))
    fraction = m.sequence(m.literal("."), *digits) if places else m.NOTHING
    return _canonical_number_parser(partial(read_integer_part, separator=separator), fraction, r"-0(?:\.0*)?")


def float_repr_parser(places: int) -> Transducer:
    """Reads a number of at most `places` decimals as Python prints its float, unless that has an exponent."""
    fraction = m.sequence(
        m.literal("."), _read_fraction_digits(FRACTION, places) if places else m.literal("0")
    )
    others = r"-0\.0|-?0\.0000\d*|-?\d+\.\d+0"
    return _canonical_number_parser(
        partial(read_integer_part, digits=FLOAT_DIGITS - places), fraction, others
    )


def _canonical_number_parser(whole: m.Piece, fraction: m.Piece, refused: str) -> Transducer:
    """`refused` matches the non-canonical spellings of a number, such as `-0`."""
    sign = m.either(m.sequence(m.add(NEGATIVE), m.literal("-")), m.NOTHING)
    other = m.sequence(m.refuse, regular_expression(refused).piece)
    return Transducer(m.either(other, m.sequence(sign, m.either(m.literal("0"), whole), fraction)), 4)


def number(scale: int) -> Transducer:
    """Reads a decimal of up to `scale` places. It is not defined for other numbers, such as those with an exponent."""
    zero, point, blanks = m.literal("0"), m.literal("."), m.repeat(_BLANK)
    sign = m.either(m.sequence(m.add(NEGATIVE), m.literal("-")), m.literal("+"), m.NOTHING)
    surplus = m.either(zero, m.sequence(m.refuse, m.byte((48, 57))))
    fraction = m.sequence(_read_fraction_digits(FRACTION, scale) if scale else surplus, m.repeat(surplus))
    whole = m.either(m.sequence(m.repeat(zero), read_integer_part), m.repeat(zero, 1))
    after = m.either(m.sequence(point, m.either(fraction, m.NOTHING)), m.NOTHING)
    decimal = m.sequence(sign, m.either(m.sequence(whole, after), m.sequence(point, fraction)), m.add(READ))
    other = m.sequence(m.refuse, regular_expression(_NUMBER).piece)
    return Transducer(m.either(m.sequence(blanks, m.either(decimal, other), blanks), m.REST), 4)


def _one_of(texts: Iterable[tuple[str, m.Piece]]) -> m.Piece:
    """Matches one of the strings, ignoring case and preferring the longest, and then runs the piece paired with it."""
    branches: dict[str, list[tuple[str, m.Piece]]] = {}
    for text, piece in texts:
        branches.setdefault(text[:1], []).append((text[1:], piece))
    ends = [piece for _, piece in branches.pop("", [])]
    longer = (m.sequence(like(first, "", ignore_case=True), _one_of(it)) for first, it in branches.items())
    return m.either(*longer, *ends)


def _read_number_in(values: range, effect: Callable[[int], m.Piece]) -> m.Piece:
    """One of these numbers in one or two digits."""
    return _one_of((text, effect(it)) for it in values for text in dict.fromkeys((f"{it:02}", str(it))))


def _add_month_to_registers(month: int) -> m.Piece:
    before, days = [0, *accumulate(_MONTH_DAYS)][month - 1], _MONTH_DAYS[month - 1]
    return m.sequence(m.add(DAY_OF_YEAR, before), m.add(SPARE_DAYS, days), m.add(AFTER_FEBRUARY, month > 2))


def _add_day_to_registers(day: int) -> m.Piece:
    return m.sequence(m.add(DAY_OF_YEAR, day - 1), m.add(SPARE_DAYS, -day))


def _add_to_clock(unit: int, modulus: int, value: int) -> m.Piece:
    return m.add(MICROSECONDS, value % modulus * unit)


TWO_DIGIT_FIELDS: Final[dict[str, tuple[range, Callable[[int], m.Piece]]]] = {
    "m": (range(1, 13), _add_month_to_registers),
    "d": (range(1, 32), _add_day_to_registers),
    "H": (range(24), partial(_add_to_clock, _HOUR, 24)),
    "I": (range(1, 13), partial(_add_to_clock, _HOUR, 12)),
    "M": (range(60), partial(_add_to_clock, 60 * 10**6, 60)),
    "S": (range(60), partial(_add_to_clock, 10**6, 60)),
}
"""The values of each directive, and what a value adds to the registers."""


def strptime_directives(letters: str) -> dict[str, m.Piece]:
    """What reads each directive, in a format that has these."""
    return {
        "Y": m.sequence(*(read_digit(YEAR, 10**place) for place in (3, 2, 1, 0))),
        "y": _one_of((f"{it:02}", m.add(YEAR, it + (2000 if it < 69 else 1900))) for it in range(100)),
        **{letter: _read_number_in(*field) for letter, field in TWO_DIGIT_FIELDS.items()},
        "b": _one_of((name[:3], _add_month_to_registers(at)) for at, name in enumerate(MONTHS, 1)),
        "B": _one_of((name, _add_month_to_registers(at)) for at, name in enumerate(MONTHS, 1)),
        "a": _one_of((name[:3], m.NOTHING) for name in _WEEKDAYS),
        "A": _one_of((name, m.NOTHING) for name in _WEEKDAYS),
        "p": _one_of([("AM", m.NOTHING), ("PM", m.add(MICROSECONDS, 12 * _HOUR * ("I" in letters)))]),
        "f": _read_fraction_digits(MICROSECONDS, 6),
        "%": m.literal("%"),
    }


def default_fields(letters: str, year: int = 1900) -> list[m.Piece]:
    """Sets the parts of the date that a format with these directives lacks. Refuses an invalid format."""
    directives = strptime_directives(letters)
    fields = [sum(map(letters.count, same)) for same in ("Yy", "mbB", "d", "HI", "p", "M", "S", "f")]
    if not {*letters} <= {*directives} or max(fields) > 1:
        raise Unsupported(
            "A format of times has an unknown directive, or gives a field twice.",
            why=f"Known are {' '.join(f'%{each}' for each in directives)}.",
        )
    return [
        default
        for default, given in zip(
            (m.add(YEAR, year), _add_month_to_registers(1), _add_day_to_registers(1)), fields, strict=False
        )
        if not given
    ]


def time(form: str) -> Transducer:
    """Reads a time in a format of `strptime`. The caller checks that the day exists in the month."""
    tokens = re.findall(r"%.?|[ \t\n\r\f\v]+|.", form, re.DOTALL)
    letters = "".join(each[1:] or "?" for each in tokens if each[0] == "%")
    directives = strptime_directives(letters)
    pieces = default_fields(letters)
    for token in tokens:
        if token[0] == "%":
            pieces.append(directives[token[1]])
        else:
            pieces.append(m.repeat(_BLANK, 1) if token[0] in " \t\n\r\f\v" else m.literal(token))
    return Transducer(m.either(m.sequence(*pieces, m.add(READ)), m.REST), 6)

"""The transducers of `read_time`, which reads a time as one library does. Each library is lenient in its own way."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from functools import partial
from typing import Final, NamedTuple, TypeAlias

from zkp_nb.circuits.plans.strings import machines as m
from zkp_nb.circuits.plans.strings import parsing
from zkp_nb.circuits.plans.strings.forward_transducers import ForwardTransducer
from zkp_nb.circuits.plans.strings.parsing import MICROSECONDS, READ, YEAR
from zkp_nb.circuits.plans.strings.patterns import regular_expression
from zkp_nb.formats.plan.expressions import Unsupported

WITH_YEAR_ZERO: Final = ("polars", "duckdb")

LIMIT: Final = (
    "A time cannot be a word such as `now` or `infinity`, or have a signed year, unusual digits or spaces, or a "
    "fraction of a microsecond. With pandas 3 it cannot be in the year 0000, and with polars not in a leap second."
)

_ASCII_SPACES: Final = ((9, 13), (32, 32))
_UNICODE_SPACES: Final = m.merge_ranges(
    [*_ASCII_SPACES, (0x2000, 0x200A), *m.code_point_ranges("\x85\xa0\u1680\u2028\u2029\u202f\u205f\u3000")]
)
_PYTHON_SPACES: Final = m.merge_ranges([*_UNICODE_SPACES, (0x1C, 0x1F)])

_DIGIT: Final = m.byte((48, 57))
_CONTINUATION: Final = (0x80, 0xBF)
_DIGIT_LEADS: Final = ((0xD9, 0xE1), (0xEA, 0xEA), (0xEF, 0xF0))
_WIDE_SPACE_LEADS: Final = (0xE1, 0xE3)
_SPACE_LEADS: Final = ((0xC2, 0xC2), _WIDE_SPACE_LEADS)
"""The first bytes of all digits and spaces outside ASCII. Exact lists would make the automata much larger."""

_NUMBER_ENDS: Final = m.check("no digit")

_Effect: TypeAlias = Callable[[int], m.Piece]


class _Dialect(NamedTuple):
    """What matches each part of a format.

    Attributes:
        least_spaces: how many of the `spaces` a string needs where the format has some.
        margin: before and after the whole format.
        keywords: whole strings that the library reads under any format.
    """

    directives: dict[str, m.Piece]
    spaces: m.Ranges
    least_spaces: int = 1
    literal: Callable[[str], m.Piece] = m.literal
    margin: m.Piece = m.NOTHING
    keywords: m.Piece = m.either()

    def is_space(self, character: str) -> bool:
        return any(low <= ord(character) <= high for low, high in self.spaces)


def time_in_dialect(form: str, name: str) -> ForwardTransducer:
    """As `parsing.time`. It is not defined for the strings that `LIMIT` describes."""
    if name not in _DIALECTS:
        raise Unsupported(f"The dialect of `read_time` must be one of {', '.join(_DIALECTS)}.")
    tokens = re.findall(r"%.?|.", form, re.DOTALL)
    letters = "".join(token[1:] or "?" for token in tokens if token[0] == "%")
    letters = letters.replace("k", "H").replace("l", "I")
    pieces = parsing.default_fields(letters)
    dialect = _DIALECTS[name](letters)
    gap = _gap(dialect, form)
    for token in tokens:
        if token[0] == "%":
            pieces.append(dialect.directives[token[1]])
        elif not dialect.is_space(token):
            pieces.append(dialect.literal(token))
        elif not pieces or pieces[-1] is not gap:
            pieces.append(gap)
    # No library tries another split of the digits when characters are left over.
    ending = m.either(m.sequence(dialect.margin, m.add(READ)), m.REST)
    time = m.sequence(dialect.margin, *pieces, ending)
    keyword = m.sequence(dialect.margin, dialect.keywords, dialect.margin)
    return ForwardTransducer(m.either(keyword, time, m.REST), 6)


def _gap(dialect: _Dialect, form: str) -> m.Piece:
    """Matches the spaces of Latin-1 and those that the format has, and refuses the dialect's others."""
    usual = "".join(filter(dialect.is_space, [*map(chr, range(256)), *form]))
    space = m.character(m.code_point_ranges(usual))
    if dialect.spaces != _ASCII_SPACES:
        other = m.sequence(m.refuse, m.byte(_WIDE_SPACE_LEADS), m.repeat(m.byte(_CONTINUATION), 2, 2))
        space = m.either(space, other)
    return m.repeat(space, dialect.least_spaces)


def _refused(pattern: str) -> m.Piece:
    return m.sequence(m.refuse, regular_expression(pattern).piece)


def _in_any_case(character: str) -> m.Piece:
    """Only in ASCII and basic Cyrillic, whose cases do not depend on the version of Unicode."""
    has_cases = character.isascii() or 0x400 <= ord(character) < 0x460
    return m.character(m.code_point_ranges(character + character.swapcase() * has_cases))


def _refused_run(leads: m.Ranges, others: m.Ranges) -> m.Piece:
    """A character that begins with one of the `leads`, and any more of those or of the `others`."""
    return m.sequence(m.refuse, m.byte(*leads), m.repeat(m.byte(*leads, _CONTINUATION, *others)))


def _spellings(effects: Mapping[str, m.Piece]) -> m.Piece:
    """One of these strings, of which none begins another. Effects come before the last read, which saves states."""
    rests: dict[str, dict[str, m.Piece]] = {}
    for text, effect in effects.items():
        rests.setdefault(text[0], {})[text[1:]] = effect
    options = []
    for first, rest in rests.items():
        letter = _in_any_case(first)
        options.append(m.sequence(rest[""], letter) if "" in rest else m.sequence(letter, _spellings(rest)))
    return m.either(*options)


def _two_digits(values: range, effect: _Effect) -> m.Piece:
    return _spellings({f"{value:02}": effect(value) for value in values})


def _one_digit(values: range, effect: _Effect) -> m.Piece:
    return _spellings({str(value): effect(value) for value in values if value < 10})


def _short_years(first_year: int) -> tuple[range, _Effect]:
    return range(100), lambda year: m.add(YEAR, first_year + (year - first_year) % 100)


def _python_dialect(letters: str) -> _Dialect:
    directives = parsing.strptime_directives(letters)
    directives["y"] = _two_digits(*_short_years(1969))
    for letter, field in parsing.TWO_DIGIT_FIELDS.items():
        directives[letter] = m.either(_two_digits(*field), _one_digit(*field))
    other_digits = _refused_run(_DIGIT_LEADS, ((48, 57),))
    for letter in "YydHMS":
        other_number = m.sequence(m.repeat(_DIGIT, 0, 3 if letter == "Y" else 1), other_digits)
        directives[letter] = m.either(other_number, directives[letter])
    for padded, plain in {"d": "d", "k": "H", "l": "I"}.items():
        digit = m.sequence(m.literal(" "), _one_digit(*parsing.TWO_DIGIT_FIELDS[plain]))
        directives[padded] = m.either(directives[plain], digit)
    return _Dialect(directives, _PYTHON_SPACES, literal=_in_any_case)


def _pandas_dialect(letters: str, *, has_early_years: bool) -> _Dialect:
    dialect = _python_dialect(letters)
    directives = dialect.directives
    leap_second = _two_digits(range(60, 62), lambda second: m.add(MICROSECONDS, second * 10**6))
    directives["S"] = m.either(leap_second, directives["S"])
    fraction = m.sequence(directives["f"], m.repeat(m.literal("0"), 0, 3), _NUMBER_ENDS)
    directives["f"] = m.either(fraction, _refused("[0-9]+"))
    if letters.startswith("Y"):  # pandas may try its parser for ISO 8601 first.
        directives["f"] = m.either(directives["f"], m.sequence(m.refuse, m.check("end")))
        if has_early_years:
            directives["Y"] = m.either(_refused("0000|-[0-9]*"), directives["Y"])
    return dialect._replace(keywords=_refused("now|today"))


def _greedy_number(register: int, places: list[int]) -> m.Piece:
    """As many digits as there are, up to one for each of these place values. Fewer take the last ones."""
    digits = [parsing.read_digit(register, place) for place in places]
    shorter = (m.sequence(*digits[start:], _NUMBER_ENDS) for start in range(1, len(digits)))
    return m.either(m.sequence(*digits), *shorter)


def _greedy_numbers(first_year: int) -> dict[str, m.Piece]:
    """The directives of numbers. `first_year` is the earliest that `%y` can mean."""
    fields = parsing.TWO_DIGIT_FIELDS | {"y": _short_years(first_year)}
    numbers = {
        letter: m.either(_two_digits(*field), m.sequence(_one_digit(*field), _NUMBER_ENDS))
        for letter, field in fields.items()
    }
    numbers["Y"] = _greedy_number(YEAR, [1000, 100, 10, 1])
    return numbers | {"k": numbers["H"], "l": numbers["I"]}


def _polars_dialect(letters: str) -> _Dialect:
    other_spaces = m.either(m.NOTHING, _refused_run(_SPACE_LEADS, _ASCII_SPACES))
    padding = m.sequence(m.repeat(m.byte(*_ASCII_SPACES)), other_spaces)
    numbers = _greedy_numbers(1970)
    # Its parser for strings of full length takes any two bytes that begin with a number.
    partial_year = m.sequence(m.refuse, _DIGIT, m.byte((0, 47), (58, 127)))
    numbers["y"] = m.either(partial_year, _refused("[-+][0-9]"), numbers["y"])
    numbers["Y"] = m.either(m.sequence(_refused("[-+][0-9]+"), _NUMBER_ENDS), numbers["Y"])
    numbers["S"] = m.either(_refused("60"), numbers["S"])
    numbers["f"] = _greedy_number(MICROSECONDS, [10**place // 1000 for place in reversed(range(9))])
    directives = parsing.strptime_directives(letters)
    directives |= {letter: m.sequence(padding, number) for letter, number in numbers.items()}
    directives["B"] = m.either(directives["B"], directives["b"])
    directives["A"] = m.either(directives["A"], directives["a"])
    return _Dialect(directives, _UNICODE_SPACES, least_spaces=0)


def _duckdb_dialect(letters: str) -> _Dialect:
    return _Dialect(
        parsing.strptime_directives(letters) | _greedy_numbers(1969),
        _ASCII_SPACES,
        margin=m.repeat(m.byte(*_ASCII_SPACES)),
        keywords=_refused("(?i)-?infinity|epoch"),
    )


_DIALECTS: Final[dict[str, Callable[[str], _Dialect]]] = {
    "python": _python_dialect,
    "pandas 2": partial(_pandas_dialect, has_early_years=False),
    "pandas 3": partial(_pandas_dialect, has_early_years=True),
    "polars": _polars_dialect,
    "duckdb": _duckdb_dialect,
}

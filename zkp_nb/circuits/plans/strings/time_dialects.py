"""The transducers of `read_time`, which reads a time as one library does. Each library is lenient in its own way."""

from __future__ import annotations

import re
from collections.abc import Callable, Mapping
from typing import Final, NamedTuple, TypeAlias

from zkp_nb.circuits.plans.strings import machines as m
from zkp_nb.circuits.plans.strings import parsing
from zkp_nb.circuits.plans.strings.forward_transducers import ForwardTransducer
from zkp_nb.circuits.plans.strings.parsing import MICROSECONDS, READ, YEAR
from zkp_nb.formats.plan.expressions import Unsupported

WITH_YEAR_ZERO: Final = ("polars", "duckdb")

_ASCII_SPACES: Final = ((9, 13), (32, 32))
_UNICODE_SPACES: Final = m.merge_ranges(
    [*_ASCII_SPACES, (0x2000, 0x200A), *m.code_point_ranges("\x85\xa0\u1680\u2028\u2029\u202f\u205f\u3000")]
)
_PYTHON_SPACES: Final = m.merge_ranges([*_UNICODE_SPACES, (0x1C, 0x1F)])

_YEAR_PLACES: Final = [1000, 100, 10, 1]
_NUMBER_ENDS: Final = m.check("no digit")

_Effect: TypeAlias = Callable[[int], m.Piece]


class _Dialect(NamedTuple):
    """What matches each part of a format.

    Attributes:
        least_spaces: how many of the `spaces` a string needs where the format has some.
        margin: before and after the whole format.
    """

    directives: dict[str, m.Piece]
    spaces: m.Ranges
    least_spaces: int = 1
    default_year: int = 1900
    literal: Callable[[str], m.Piece] = m.literal
    margin: m.Piece = m.NOTHING

    def is_space(self, character: str) -> bool:
        return any(low <= ord(character) <= high for low, high in self.spaces)


def time_in_dialect(form: str, name: str) -> ForwardTransducer:
    """As `parsing.time`. It misses a few times that the library reads, such as `today`."""
    if name not in _DIALECTS:
        raise Unsupported(f"The dialect of `read_time` must be one of {', '.join(_DIALECTS)}.")
    tokens = re.findall(r"%.?|.", form, re.DOTALL)
    letters = "".join(token[1:] or "?" for token in tokens if token[0] == "%")
    letters = letters.replace("k", "H").replace("l", "I")
    dialect = _DIALECTS[name](form, letters)
    pieces = parsing.default_fields(letters, dialect.default_year)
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
    return ForwardTransducer(m.either(time, m.REST), 6)


def _gap(dialect: _Dialect, form: str) -> m.Piece:
    """Matches the spaces of Latin-1 and those that the format has. Others would make the automaton much larger."""
    usual = "".join(filter(dialect.is_space, [*map(chr, range(256)), *form]))
    space = m.character(m.code_point_ranges(usual))
    return m.repeat(space, dialect.least_spaces)


def _in_any_case(character: str) -> m.Piece:
    """Only in ASCII and basic Cyrillic, whose cases do not depend on the version of Unicode."""
    has_cases = character.isascii() or 0x400 <= ord(character) < 0x460
    return m.character(m.code_point_ranges(character + character.swapcase() * has_cases))


def _spellings(effects: Mapping[str, m.Piece]) -> m.Piece:
    """One of these strings, of which none begins another. Effects come before the last read, which saves states."""
    rests: dict[str, dict[str, m.Piece]] = {}
    for text, effect in effects.items():
        rests.setdefault(text[0], {})[text[1:]] = effect
    options = []
    for first, rest in rests.items():
        letter = m.literal(first)
        options.append(m.sequence(rest[""], letter) if "" in rest else m.sequence(letter, _spellings(rest)))
    return m.either(*options)


def _two_digits(values: range, effect: _Effect) -> m.Piece:
    return _spellings({f"{value:02}": effect(value) for value in values})


def _one_digit(values: range, effect: _Effect) -> m.Piece:
    return _spellings({str(value): effect(value) for value in values if value < 10})


def _short_years(first_year: int) -> tuple[range, _Effect]:
    return range(100), lambda year: m.add(YEAR, first_year + (year - first_year) % 100)


def _python_dialect(form: str, letters: str) -> _Dialect:
    directives = parsing.strptime_directives(letters)
    directives["y"] = _two_digits(*_short_years(1969))
    for letter, field in parsing.TWO_DIGIT_FIELDS.items():
        directives[letter] = m.either(_two_digits(*field), _one_digit(*field))
    for padded, plain in {"d": "d", "k": "H", "l": "I"}.items():
        digit = _one_digit(*parsing.TWO_DIGIT_FIELDS[plain])
        directives[padded] = m.either(directives[plain], m.sequence(m.literal(" "), digit))
    return _Dialect(directives, _PYTHON_SPACES, literal=_in_any_case)


def _pandas_dialect(form: str, letters: str) -> _Dialect:
    dialect = _python_dialect(form, letters)
    directives = dialect.directives
    leap_second = _two_digits(range(60, 62), lambda second: m.add(MICROSECONDS, second * 10**6))
    directives["S"] = m.either(leap_second, directives["S"])
    directives["f"] = m.sequence(directives["f"], _NUMBER_ENDS)
    return dialect


def _greedy_field(values: range, effect: _Effect) -> m.Piece:
    """One of these numbers, in one digit only if no second one follows."""
    return m.either(_two_digits(values, effect), m.sequence(_one_digit(values, effect), _NUMBER_ENDS))


def _greedy_number(register: int, places: list[int]) -> m.Piece:
    """As many digits as there are, up to one for each of these place values. Fewer take the last ones."""
    digits = [parsing.read_digit(register, place) for place in places]
    shorter = (m.sequence(*digits[start:], _NUMBER_ENDS) for start in range(1, len(digits)))
    return m.either(m.sequence(*digits), *shorter)


def _greedy_numbers(first_year: int) -> dict[str, m.Piece]:
    """The directives of numbers. `first_year` is the earliest that `%y` can mean."""
    fields = parsing.TWO_DIGIT_FIELDS | {"y": _short_years(first_year)}
    numbers = {letter: _greedy_field(*field) for letter, field in fields.items()}
    numbers["Y"] = _greedy_number(YEAR, _YEAR_PLACES)
    return numbers | {"k": numbers["H"], "l": numbers["I"]}


def _polars_fixed_dialect(letters: str) -> _Dialect:
    """Without a whole date, polars has only its parser for strings of full length."""
    strict = parsing.strptime_directives(letters)
    directives = dict.fromkeys([*strict, "k", "l"], m.either())
    directives |= {letter: _two_digits(*parsing.TWO_DIGIT_FIELDS[letter]) for letter in "mdHMS"}
    directives |= {"Y": strict["Y"], "y": _two_digits(*_short_years(1970))}
    _, add_month = parsing.TWO_DIGIT_FIELDS["m"]
    months = {name: add_month(number) for number, name in enumerate(parsing.MONTHS, 1)}
    directives["b"] = _spellings({name[:3]: effect for name, effect in months.items()})
    directives["B"] = m.either(_spellings(months), directives["b"])
    return _Dialect(directives, spaces=(), default_year=1)


def _polars_dialect(form: str, letters: str) -> _Dialect:
    if not all({*letters} & {*field} for field in ("Yy", "mbB", "d")):
        return _polars_fixed_dialect(letters)
    padding = m.repeat(m.byte(*_ASCII_SPACES))
    numbers = _greedy_numbers(1970)
    numbers["f"] = _greedy_number(MICROSECONDS, [10**place // 1000 for place in reversed(range(9))])
    directives = parsing.strptime_directives(letters)
    directives |= {letter: m.sequence(padding, number) for letter, number in numbers.items()}
    directives["B"] = m.either(directives["B"], directives["b"])
    directives["A"] = m.either(directives["A"], directives["a"])
    return _Dialect(directives, _UNICODE_SPACES, least_spaces=0)


def _duckdb_dialect(form: str, letters: str) -> _Dialect:
    # `%p` decides whether the clock has 12 hours, and not the directive of the hour.
    directives = parsing.strptime_directives(letters + "I") | _greedy_numbers(1969)
    hours, add_hour = parsing.TWO_DIGIT_FIELDS["I" if "p" in letters else "H"]
    directives["H"] = _greedy_field(range(hours.stop), add_hour)
    directives["I"] = _greedy_field(range(1, 13), add_hour)
    directives |= {"k": directives["H"], "l": directives["I"]}
    if re.match(r"\s", form, re.ASCII):  # DuckDB has dropped the string's first blanks by then.
        directives = dict.fromkeys(directives, m.either())
    return _Dialect(directives, _ASCII_SPACES, margin=m.repeat(m.byte(*_ASCII_SPACES)))


_DIALECTS: Final[dict[str, Callable[[str, str], _Dialect]]] = {
    "python": _python_dialect,
    "pandas": _pandas_dialect,
    "polars": _polars_dialect,
    "duckdb": _duckdb_dialect,
}

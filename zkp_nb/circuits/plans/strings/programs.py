"""The transducer of each function that tests, cuts or rewrites strings.

Register 0 is the result of a test or a count. Where a string is written, it says that the result is not null.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Final

from zkp_nb.circuits.plans.strings import machines as m
from zkp_nb.circuits.plans.strings.letters import map_case, title_case
from zkp_nb.circuits.plans.strings.patterns import like, regular_expression
from zkp_nb.circuits.plans.strings.transducers import Transducer
from zkp_nb.formats.plan.expressions import Unsupported

SPACES: Final = " \xa0\u1680\u202f\u205f\u3000" + "".join(map(chr, range(0x2000, 0x200B)))
"""What `trim` removes by default: the category Zs of Unicode."""

_SKIP_FEW: Final = m.repeat(m.SKIP, lazy=True)
_COPY_FEW: Final = m.repeat(m.COPY, lazy=True)
_SEARCH: Final = m.repeat(m.character(), lazy=True)
_YES: Final = m.add(0)
_REFERENCE: Final = re.compile(r"([^\\]*)\\([0-9])(?![0-9])([^\\]*)")


def _predicate_transducer(*pieces: m.Piece) -> Transducer:
    return Transducer(m.either(m.sequence(*pieces, _YES), m.REST), 1)


def _rewrite_transducer(*pieces: m.Piece) -> Transducer:
    return Transducer(m.sequence(*pieces), writes_end=True)


def _extract_transducer(*pieces: m.Piece) -> Transducer:
    return Transducer(m.either(m.sequence(*pieces), m.REST), 1, writes_end=True)


def _like(pattern: str, escape: str = "", *, ignore_case: bool = False) -> Transducer:
    if len(escape) > 1:
        raise Unsupported("The escape of a LIKE pattern must be one character.")
    return _predicate_transducer(like(pattern, escape, ignore_case=ignore_case))


TESTS: Final[dict[str, Callable[..., Transducer]]] = {
    "like": lambda pattern, escape="": _like(pattern, escape),
    "ilike": lambda pattern, escape="": _like(pattern, escape, ignore_case=True),
    "starts_with": lambda text: _predicate_transducer(m.literal(text), m.REST),
    "ends_with": lambda text: _predicate_transducer(_SKIP_FEW, m.literal(text)),
    "contains": lambda text: _predicate_transducer(_SKIP_FEW, m.literal(text), m.REST),
    "regexp_matches": lambda pattern: _predicate_transducer(
        _SEARCH, regular_expression(pattern).piece, m.REST
    ),
    "regexp_full_match": lambda pattern: _predicate_transducer(regular_expression(pattern).piece),
}


def equality(text: str) -> Transducer:
    """Tests whether a string is this one."""
    return _predicate_transducer(m.literal(text))


def length() -> Transducer:
    """Counts characters."""
    return Transducer(m.repeat(m.either(m.byte((0x80, 0xBF)), m.sequence(_YES, m.SKIP))), 1)


def copy(is_last: bool) -> Transducer:
    """Copies a part of a concatenation, and counts its bytes."""
    return Transducer(m.repeat(m.sequence(_YES, m.COPY)), 1, writes_end=is_last)


def _trim_factory(left: bool, right: bool) -> Callable[..., Transducer]:
    def make(characters: str = SPACES) -> Transducer:
        skip = m.repeat(m.character(m.code_point_ranges(characters)))
        return _rewrite_transducer(skip if left else m.NOTHING, _COPY_FEW, skip if right else m.NOTHING)

    return make


def _replace(old: str, new: str) -> Transducer:
    replaced = [m.sequence(m.write(new.encode()), m.literal(old))] if old else []
    return _rewrite_transducer(m.repeat(m.either(*replaced, m.COPY)))


def _regexp_replace(pattern: str, by: str) -> Transducer:
    reference = _REFERENCE.fullmatch(by)
    if "\\" in by and not reference:
        raise Unsupported("A replacement can refer to one group, once, and can have no other backslash.")
    before, group, after = (reference[1], int(reference[2]), reference[3]) if reference else (by, None, "")
    match = regular_expression(pattern, group)
    if match.may_be_empty and (before or after):
        raise Unsupported(
            "A regular expression that can match an empty string can only be replaced by nothing.",
            why="Libraries differ in which empty matches they replace.",
        )
    replaced = m.sequence(m.write(before.encode()), match.piece, m.write(after.encode()))
    step = m.either(replaced, m.character(copy=True))
    return _rewrite_transducer(
        m.repeat(m.sequence(m.check("progress"), step) if match.may_be_empty else step)
    )


def _regexp_extract(pattern: str, group: int = 0) -> Transducer:
    return _extract_transducer(_SEARCH, regular_expression(pattern, group, _YES).piece, m.REST)


def _split_part(separator: str, number: int) -> Transducer:
    overlaps = any(separator.endswith(separator[:size]) for size in range(1, len(separator)))
    if not separator or not number or (number < 0 and overlaps):
        raise Unsupported(
            "A string cannot be split at an empty separator, counted from 0, or counted from the end if two "
            "separators can overlap."
        )
    cut, others = m.literal(separator), abs(number) - 1
    if number > 0:
        before = m.repeat(m.sequence(_SKIP_FEW, cut), others, others)
        return _extract_transducer(before, _YES, _COPY_FEW, m.either(m.sequence(cut, m.REST), m.NOTHING))
    after = m.repeat(m.sequence(cut, _SKIP_FEW), others, others)
    return _extract_transducer(m.either(m.sequence(m.REST, cut), m.NOTHING), _YES, _COPY_FEW, after)


def _substring(start: int, size: int | None = None) -> Transducer:
    """The characters at the positions from `start` on, or with a negative size before it, as far as they exist."""
    first = start - 1 if start >= 0 else start
    low, high = (first, None) if size is None else sorted((first, first + size))
    assert low is not None
    skip, keep = m.character(), m.character(copy=True)
    if start >= 0:
        low, high = max(low, 0), high and max(high, 0)
        taken = m.repeat(m.COPY) if high is None else m.sequence(m.repeat(keep, 0, high - low), m.REST)
        return _rewrite_transducer(m.repeat(skip, 0, low), taken)
    dropped = -min(high or 0, 0)
    taken = m.sequence(_SKIP_FEW, m.repeat(keep, 0, -low - dropped), m.repeat(skip, dropped, dropped))
    return _rewrite_transducer(m.either(taken, m.REST))


REWRITES: Final[dict[str, tuple[Callable[..., Transducer], tuple[type, ...]]]] = {
    "lower": (lambda: _rewrite_transducer(map_case(upper=False)), ()),
    "upper": (lambda: _rewrite_transducer(map_case(upper=True)), ()),
    "title": (lambda: _rewrite_transducer(title_case()), ()),
    "trim": (_trim_factory(True, True), (str,)),
    "ltrim": (_trim_factory(True, False), (str,)),
    "rtrim": (_trim_factory(False, True), (str,)),
    "replace": (_replace, (str, str)),
    "regexp_replace": (_regexp_replace, (str, str)),
    "regexp_extract": (_regexp_extract, (str, int)),
    "split_part": (_split_part, (str, int)),
    "substring": (_substring, (int, int)),
}
"""Each with the types of its constant arguments."""

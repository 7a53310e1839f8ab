"""String methods on columns, by their names in the accessor `str`."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import partial
from typing import Any, Final

import pandas as pd

from zkp_nb.formats.plan import character_sets as sets
from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import accents
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.characters import for_any_case, for_pattern, require_none_of
from zkp_nb.frontends.pandas.cols import Col, computed, constant
from zkp_nb.frontends.symbolic import CONTEXT
from zkp_nb.util.reasons import Reason

_WHITESPACE: Final = " \t\n\r\x0b\x0c\xa0"
_DEFAULT: Final = object()


def _string(function: str, col: Col, *args: Any, nullable: bool = False) -> Col:
    return computed(function, "string", _read_by(function, col, args), *args, nullable=nullable)


def _read_by(function: str, col: Col, args: Sequence[object]) -> Col:
    return for_pattern(col, str(args[0])) if function.startswith("regexp_") else col


# A tracked step is compared with its real result, so it keeps the shorter forms of these patterns.


def any_character() -> str:
    """A pattern for one character, which may be a line break."""
    return r"(?:.|\n)" if c.is_general() else "."


def end_of_text() -> str:
    """A pattern for the very end of a string."""
    return r"\z" if c.is_general() else "$"


def _space(*, is_negated: bool = False) -> str:
    if not c.is_general():
        return r"\S" if is_negated else r"\s"
    return f"[{'^' * is_negated}{sets.PYTHON_WHITESPACE}]"


def pattern_of(pat: Any, case: bool | None = True, flags: int = 0) -> str:
    """A regular expression with its flags in it, and without the names of groups."""
    if isinstance(pat, re.Pattern):
        pat, flags = pat.pattern, pat.flags & ~re.UNICODE
    if flags & ~re.IGNORECASE:
        raise Unsupported("Of the flags of regular expressions only IGNORECASE is supported.")
    return ("(?i)" if flags or case is False else "") + re.sub(r"\(\?P<\w+>", "(", pat)


def _test(function: str, col: Col, *args: Any, na: Any = _DEFAULT) -> Col:
    """For null, the dtype `str` gives false, and `object` and `string` give null."""
    found = computed(function, "bool", _read_by(function, col, args), *args)
    if na is not _DEFAULT:
        return c.filled(found, constant(na if pd.isna(na) else bool(na)))
    return c.definite(found) if col.kind == "string" else found


def _contains(
    col: Col, pat: Any, case: bool = True, flags: int = 0, na: Any = _DEFAULT, regex: bool = True
) -> Col:
    if regex and (flags or not isinstance(pat, str) or re.search(r"[][\\.^$*+?{}|()]", pat)):
        return _test("regexp_matches", col, pattern_of(pat, case, flags), na=na)
    return (
        _test("contains", col, pat, na=na)
        if case
        else _test("contains", _string("lower", for_any_case(col, pat, regex=regex)), pat.lower(), na=na)
    )


def _match(col: Col, pat: Any, case: bool = True, flags: int = 0, na: Any = _DEFAULT) -> Col:
    if isinstance(pat, re.Pattern) and c.is_general():
        flags = pat.flags & ~re.UNICODE
        pat = pat.pattern
    return _test("regexp_matches", col, pattern_of(f"^(?:{pat})", case, flags), na=na)


def _fullmatch(col: Col, pat: Any, case: bool = True, flags: int = 0, na: Any = _DEFAULT) -> Col:
    return _test("regexp_full_match", col, pattern_of(pat, case, flags), na=na)


def _affix(function: str, col: Col, pat: Any, na: Any = _DEFAULT) -> Col:
    return c.logic(
        "or", (_test(function, col, each, na=na) for each in (pat if isinstance(pat, tuple) else [pat]))
    )


def replaced(
    col: Col,
    pat: Any,
    repl: Any = None,
    n: int = -1,
    case: bool | None = None,
    flags: int = 0,
    regex: bool = False,
) -> Col:
    """Every match replaced."""
    if isinstance(pat, dict):
        for old, new in pat.items():
            col = replaced(col, old, new, n, case, flags, regex)
        return col
    if n != -1 or not isinstance(repl, str):
        raise Unsupported("Only replacing every match by a string is supported.")
    if regex or case is False:
        return _string("regexp_replace", col, pattern_of(pat if regex else re.escape(pat), case, flags), repl)
    return _string("replace", col, pat, repl)


def _translate(col: Col, table: dict[int, int | str | None]) -> Col:
    """One replacement after another, which is right if none writes what a later one replaces."""
    if type(table) is not dict:
        raise Unsupported(Reason("`translate` needs a plain dictionary.", "Make it with `str.maketrans`."))
    olds_by_new = {"": ""}
    for old, target in table.items():
        new = chr(target) if isinstance(target, int) else target or ""
        olds_by_new[new] = olds_by_new.get(new, "") + chr(old)
    written = set[str]()
    for new, olds in olds_by_new.items():
        if written.intersection(olds) or "\\" in new:
            return c.tabulated(col, lambda text: text.translate(table), "`translate` with this table")
        if olds:
            col = _string("regexp_replace", col, f"[{re.escape(olds)}]", new)
        written.update(new)
    return col


def _strip(function: str, col: Col, to_strip: str | None = None) -> Col:
    whitespace = sets.PYTHON_WHITESPACE if c.is_general() else _WHITESPACE
    return _string(function, col, whitespace if to_strip is None else to_strip)


def _slice(col: Col, start: int | None = None, stop: int | None = None, step: int | None = None) -> Col:
    start = start or 0
    if step not in (None, 1) or (stop is not None and start < 0 <= stop):
        raise Unsupported("This slice of a string is not supported.")
    if stop is not None and stop < 0:
        return _string(
            "regexp_replace",
            _slice(col, start) if start else col,
            f"{any_character()}{{1,{-stop}}}{end_of_text()}",
            "",
        )
    length = [] if stop is None else [max(stop - start, 0)]
    return _string("substring", col, start + 1 if start >= 0 else start, *length)


def _length(col: Col) -> Col:
    return computed("length", "int", col)


def _get(col: Col, i: int) -> Col:
    inside = a.compare(">=", _length(col), constant(i + 1 if i >= 0 else -i))
    return c.case([(inside, _string("substring", col, i + 1 if i >= 0 else i, 1))], constant(None))


def _capitalize(col: Col) -> Col:
    return a.add(_string("upper", _slice(col, 0, 1)), _string("lower", _slice(col, 1)))


def padded(col: Col, width: int, side: str = "left", fillchar: str = " ") -> Col:
    """Filled up to a width on one side or on `both`, where an odd character goes to the right."""
    col, gaps = c.once(col), {size: width - size for size in range(width)}
    before = {size: {"left": gap, "right": 0, "both": gap // 2}[side] for size, gap in gaps.items()}

    def padding(counts: dict[int, int]) -> list[Col]:
        fills = {size: fillchar * count for size, count in counts.items() if count}
        return [c.mapped(_length(col), fills, constant(""))] if fills else []

    parts = [*padding(before), col, *padding({size: gap - before[size] for size, gap in gaps.items()})]
    return computed("concat", "string", *parts) if len(parts) > 1 else col


def _pad(col: Col, width: int, side: str = "left", fillchar: str = " ") -> Col:
    if side == "both":
        raise Unsupported(Reason("Padding on both sides is not supported.", "Use a format such as `^10`."))
    return padded(col, width, side, fillchar)


def _has_case(function: str, other: str, col: Col) -> Col:
    tests = (
        computed("=", "bool", col, _string(function, col)),
        computed("!=", "bool", col, _string(other, col)),
    )
    return c.definite(c.logic("and", tests))


def _consists_of(characters: str, col: Col) -> Col:
    return _fullmatch(require_none_of(col, sets.NOT_ASCII), f"{characters}+")


def _zfill(col: Col, width: int) -> Col:
    """The zeros follow a sign. That makes the plan longer, and so is a second reading."""
    if CONTEXT.get().assumes("no sign before zeros"):
        return padded(col, width, "left", "0")
    signed = a.add(_slice(col, 0, 1), padded(_slice(col, 1), width - 1, "left", "0"))
    return c.case([(_test("regexp_matches", col, "^[-+]"), signed)], padded(col, width, "left", "0"))


def _count(col: Col, pat: str) -> Col:
    marked = _string("regexp_replace", col, pattern_of(pat), "x")
    return a.subtract(_length(marked), _length(_string("regexp_replace", col, pattern_of(pat), "")))


def extracted(col: Col, pat: Any, group: int, flags: int = 0) -> Col:
    """A group of the first match."""
    return _string("regexp_extract", col, pattern_of(pat, flags=flags), group, nullable=True)


def with_separator(col: Col, separator: str | None) -> tuple[Col, str]:
    """A string and a separator that split as these do. None stands for any run of blanks."""
    if separator is None:
        return _string("regexp_replace", _strip("trim", col), f"{_space()}+", " "), " "
    return col, separator


def part(col: Col, separator: str | None, at: int, limit: int = -1, *, reverse: bool = False) -> Col:
    """One of the strings that `split` gives, or with `reverse` that `rsplit` gives."""
    is_by_blanks = separator is None and c.is_general()
    if is_by_blanks and limit > 0 and at not in (range(-limit, 0) if reverse else range(limit)):
        raise Unsupported(
            Reason(
                "The rest of a string after a limited split at blanks is not supported.",
                "Name the separator.",
            )
        )
    col, separator = with_separator(col, separator)
    if is_by_blanks:  # A blank string has no parts.
        col = c.once(col)
        col = c.case([(computed("=", "bool", col, ""), constant(None))], col)
    quoted = re.escape(separator)
    anything = any_character()
    if limit > 0 and reverse:
        if limit > 1:
            raise Unsupported("`rsplit` is supported with at most one split.")
        if at == 0:
            return c.filled(extracted(col, f"^({anything}*){quoted}", 1), col)
        last = _string("split_part", col, separator, -1)
        return last if at == -1 else c.case([(_test("contains", col, separator), last)], constant(None))
    if limit > 0 and at in (limit, -1):
        rest = extracted(col, f"^(?:{anything}*?{quoted}){{{limit}}}({anything}*){end_of_text()}", 1)
        return rest if at == limit else c.filled(rest, _string("split_part", col, separator, -1))
    return _string("split_part", col, separator, at + 1 if at >= 0 else at, nullable=at not in (0, -1))


def part_count(col: Col, separator: str | None) -> Col:
    """How many strings `split` gives."""
    return (
        _count(col, f"{_space(is_negated=True)}+")
        if separator is None
        else a.add(_count(col, re.escape(separator)), constant(1))
    )


_METHODS: Final[dict[str, Callable[..., Col]]] = {
    "lower": partial(_string, "lower"),
    "casefold": lambda col: _string("lower", require_none_of(col, sets.SPECIAL_CASES, sets.DOUBLE_LETTERS)),
    "upper": partial(_string, "upper"),
    "title": partial(_string, "title"),
    "capitalize": _capitalize,
    "strip": partial(_strip, "trim"),
    "lstrip": partial(_strip, "ltrim"),
    "rstrip": partial(_strip, "rtrim"),
    "len": _length,
    "slice": _slice,
    "get": _get,
    "contains": _contains,
    "match": _match,
    "fullmatch": _fullmatch,
    "startswith": partial(_affix, "starts_with"),
    "endswith": partial(_affix, "ends_with"),
    "replace": replaced,
    "translate": _translate,
    "removeprefix": lambda col, prefix: replaced(col, f"^{re.escape(prefix)}", "", regex=True),
    "removesuffix": lambda col, suffix: replaced(col, f"{re.escape(suffix)}{end_of_text()}", "", regex=True),
    "pad": _pad,
    "isupper": partial(_has_case, "upper", "lower"),
    "islower": partial(_has_case, "lower", "upper"),
    "zfill": _zfill,
    "rjust": lambda col, width, fillchar=" ": padded(col, width, "left", fillchar),
    "ljust": lambda col, width, fillchar=" ": padded(col, width, "right", fillchar),
    "count": _count,
    **dict.fromkeys(("isdigit", "isnumeric", "isdecimal"), partial(_consists_of, "[0-9]")),
    "isalpha": partial(_consists_of, "[A-Za-z]"),
    "isalnum": partial(_consists_of, "[0-9A-Za-z]"),
    "isspace": lambda col: _fullmatch(col, f"{_space()}+"),
}


def applied(name: str, col: Col, *args: Any, **options: Any) -> Col:
    """A string method. One without a circuit is tabulated, if the column has few values."""

    def real(value: Any) -> Any:
        return getattr(pd.Series([value]).str, name)(*args, **options).iloc[0]

    col = c.strings_in(col)
    if name in accents.STEPS and c.is_general() and col.values() is None:
        return accents.STEPS[name](col, *args, **options)
    if name not in _METHODS or any(callable(each) for each in (*args, *options.values())):
        return c.tabulated(col, real, f"`str.{name}`")

    def values() -> list[Any] | None:
        known = col.values()
        return (
            None
            if known is None
            else list(dict.fromkeys(real(each) for each in known if isinstance(each, str)))
        )

    found = _METHODS[name](c.once(col), *args, **options)
    constants = all(isinstance(each, str | int | None) for each in (*args, *options.values()))
    if found.kind != "string" or not constants:
        return found
    return replace(found, values=values, exact=col.exact, first=lambda: col.first() and real(col.first()))

"""The strings that a library and a plan read alike under a format of times.

A plan's `strptime` is strict, and each library is lenient in its own way. With `%d/%m/%Y`:

    "05/03/2024", "31/02/2024"    regular: both read the same time, or both none
    "unknown", "2024-03-05"       unlike the format: both read none
    " 5/03/2024"                  in between: the library reads a time, and the plan none

Where unreadable strings become null, a method therefore requires that there is no string of the third kind.
"""

from __future__ import annotations

import re
from typing import Final, Literal, TypeAlias

from zkp_nb.formats.plan.expressions import TRUE, Expr, call
from zkp_nb.frontends.building import string

Parser: TypeAlias = Literal["pandas", "polars", "duckdb"]
"""`pandas` also stands for Python's own parser, on which that of pandas is modelled."""

# Any character outside ASCII may be a space or a digit.
_SPACES: Final = "[^!-~]*"
_DIGIT: Final = r"[^\x00-/:-\x7f]"
_WORD_FIELDS: Final = ("%a", "%A", "%b", "%B", "%p")
_KEYWORDS: Final = {
    "pandas": "now|today",
    "duckdb": f"{_SPACES}(?:-?[Ii]nfinity|-?INFINITY|[Ee]poch|EPOCH){_SPACES}",
}
_REGULAR: Final = {
    "%Y": "(?:[1-9][0-9]{3}|0[1-9][0-9]{2}|00[1-9][0-9]|000[1-9])",
    "%y": "[0-9]{2}",
    "%S": "[0-5]?[0-9]",
    "%f": "[0-9]{1,6}",
    "%a": "[A-Za-z]{3}",
    "%b": "[A-Za-z]{3}",
    "%A": "[A-Za-z]{4,}",
    "%B": "(?:[A-Za-z]{4,}|May)",
    "%p": "[A-Za-z]{2}",
    "%%": "%",
}


def is_read_alike(text: Expr, time_format: str, parser: Parser) -> Expr:
    """The condition that a string is null, regular, or unlike the format."""
    tokens = re.findall(r"(?s)%.|\s+|.", time_format)
    regular = "".join(map(_regular_pattern, tokens))
    if parser != "pandas" and has_adjacent_numbers(time_format):
        regular = regular.replace("{1,2}", "{2}").replace("[0-5]?", "[0-5]")
    if "%m" in tokens:
        regular += "|[-0/.: ]*"  # Databases export a missing date as zeros.
    lenient = "".join(_lenient_pattern(token, parser) for token in tokens)
    if parser != "pandas":
        lenient += _SPACES
    if parser in _KEYWORDS:
        lenient += f"|{_KEYWORDS[parser]}"
    is_regular = call("regexp_full_match", text, string(regular))
    may_be_read = call("regexp_full_match", text, string(lenient))
    return call("coalesce", call("or", is_regular, call("not", may_be_read)), TRUE)


def has_adjacent_numbers(time_format: str) -> bool:
    """Whether two numbers have no separator, so that parsers split a short string differently."""
    return bool(re.search("%[YymdHIMS]%[YymdHIMS]", time_format))


def _regular_pattern(token: str) -> str:
    if token.startswith("%"):
        return _REGULAR.get(token, "[0-9]{1,2}")
    return r"[ \t]+" if token.isspace() else re.escape(token)


def _lenient_pattern(token: str, parser: Parser) -> str:
    if token in _WORD_FIELDS:
        return f"{_SPACES}[A-Za-z]+"
    if token == "%Y" and parser == "pandas":
        return f"{_SPACES}(?:{_DIGIT}{{4}}|-[0-9]{{0,4}})"
    if token == "%Y":
        return f"{_SPACES}[-+]?{_DIGIT}+"
    if token == "%f":
        return f"{_SPACES}{_DIGIT}*"
    if token.startswith("%") and token != "%%":
        return f"{_SPACES}{_DIGIT}{{1,2}}"
    if token.isspace():
        return _SPACES
    return f"[{token.lower()}{token.upper()}]" if token.isalpha() else re.escape(token[-1])

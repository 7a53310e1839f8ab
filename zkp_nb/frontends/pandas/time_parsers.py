"""Chooses the dialect in which a method reads times.

A plan's `strptime` is strict: with `%d/%m/%Y` it gives null for " 5/03/2024", which pandas reads. That would change
a figure wherever unreadable strings become null, so a method uses `read_time` there.
"""

from __future__ import annotations

import re
from datetime import datetime
from typing import Literal, TypeAlias

from zkp_nb.formats.plan.expressions import Expr, call
from zkp_nb.frontends.building import string

Parser: TypeAlias = Literal["python", "pandas", "polars"]


def read_time(text: Expr, time_format: str, parser: Parser) -> Expr:
    """The time that the installed library reads, or null."""
    if parser != "polars":
        time_format = re.sub("%.", _directive_in_this_python, time_format)
    return call("read_time", text, string(time_format), string(parser))


def may_be_misread(time_format: str, parser: Parser) -> bool:
    """Whether `strptime` and the library can read two different times from one string."""
    return parser == "polars" and bool(re.search("%f|%[YymdHIMS]%[YymdHIMS]", time_format))


def _directive_in_this_python(match: re.Match[str]) -> str:
    """Newer versions of Python accept a blank before an hour of one digit, and pandas uses their patterns."""
    directive = match[0]
    padded = {"%H": "%k", "%I": "%l"}
    if directive not in padded:
        return directive
    try:
        datetime.strptime(" 1", directive)
    except ValueError:
        return directive
    return padded[directive]

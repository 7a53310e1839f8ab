"""Values as `format`, f-strings and the operator `%` print them."""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Final

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas import conversions, strings, times
from zkp_nb.frontends.pandas.cols import Col, computed, constant
from zkp_nb.frontends.pandas.infinities import is_never_negative
from zkp_nb.frontends.symbolic import CONTEXT
from zkp_nb.util.reasons import Reason

_SPEC: Final = re.compile(
    r"(?:(?P<fill>.)?(?P<align>[<>^]))?(?P<sign>[-+ ])?(?P<zeros>0)?(?P<width>\d{1,3})?(?P<thousands>[,_])?"
    r"(?:\.(?P<places>\d+))?(?P<type>[dfs%])?"
)
_CONVERSION: Final = re.compile(r"%(?:\((\w+)\))?(-?)([+ ]?0?)(\d*)(\.\d+)?([difs%])")
_SIDES: Final = {"<": "right", ">": "left", "^": "both"}


def formatted(col: Col, spec: str = "") -> Col:
    """`format(value, spec)`."""
    if col.kind == "time" or c.holds_dates(col):
        if col.is_date and not spec:
            return c.filled(times.strftime(col, "%Y-%m-%d"), constant("NaT"))
        return times.strftime(col, spec) if spec else c.filled(times.isoformat(col, " "), constant("NaT"))
    if not (found := _SPEC.fullmatch(spec)):
        raise Unsupported(Reason("This format is not supported.", code="unsupported-format"))
    width, is_number = int(found["width"] or 0), bool(spec) and col.kind in c.NUMERIC and found["type"] != "s"
    if is_number:
        text = _number(c.once(c.number(col)), found)
    else:
        text = conversions.cast(col, "str")
        text = strings.applied("slice", text, 0, int(found["places"])) if found["places"] else text
    text = c.filled(text, constant((found["sign"] or "").strip("-") + "nan" + "%" * (found["type"] == "%")))
    if found["zeros"] and is_number and not found["align"]:
        return strings.applied("zfill", text, width)
    side = _SIDES[found["align"] or (">" if is_number else "<")]
    return strings.padded(text, width, side, found["fill"] or found["zeros"] or " ")


def _number(col: Col, spec: re.Match[str]) -> Col:
    is_fixed, thousands = spec["type"] in ("f", "%"), spec["thousands"] or ""
    if not is_fixed and spec["places"]:
        raise Unsupported(Reason("Significant digits are not supported.", "Give the places, as in `.2f`."))
    places = int(spec["places"] or 6) if is_fixed else 0
    is_grouped_float = thousands and not is_fixed and (col.kind == "float" or col.int_if)

    def digits(number: Col) -> Col:
        if not is_fixed and not thousands:
            return c.text(number)
        if is_grouped_float:
            whole = computed("format_number", "string", a.whole("floor", number), 0, thousands)
            return a.add(whole, strings.replaced(c.text(number), "^[0-9]+", "", regex=True))
        return computed("format_number", "string", a.rounded(number, places), places, thousands)

    col = col if is_fixed else c.require_integers(col)
    col = a.multiply(col, constant(100)) if spec["type"] == "%" else col
    plus = (spec["sign"] or "").strip("-")
    # A negative float that rounds to 0 keeps its sign. That makes the plan longer, and so is a second reading.
    if plus or is_grouped_float or (is_fixed and _may_be_negative_zero(col)):
        sign = c.case([(a.compare("<", col, constant(0)), constant("-"))], constant(plus))
        text = a.add(sign, digits(a.UNARY["abs"](col)))
    else:
        text = digits(col)
    return a.add(text, constant("%")) if spec["type"] == "%" else text


def _may_be_negative_zero(col: Col) -> bool:
    if c.is_general():
        return c.may_be_float(col) and not is_never_negative(col.expr)
    return col.kind == "float" and not CONTEXT.get().guess("no negative zero")


def conversions_of(template: str) -> Iterator[tuple[str, str | None, str]]:
    """A template of `%` as `string.Formatter` parses one: text, the name of a field or None, and its format."""
    end = 0
    for found in _CONVERSION.finditer(template):
        name, left, flags, width, places, kind = found.groups("")
        text, end = template[end : found.start()], found.end()
        align = "<" if left else ">" if kind == "s" else ""
        spec = f"{align}{flags}{width}{places}{kind.replace('i', 'd')}"
        yield (text + "%", None, "") if kind == "%" else (text, name, spec)
    yield template[end:], None, ""

"""The expression for a cast of a string to a time, which the translator writes and `--query` recognises."""

from __future__ import annotations

from typing import Final

from zkp_nb.formats.plan.expressions import Call, Expr, Literal, call

_FORMATS: Final = ("%Y-%m-%d", "%Y-%m-%d %H:%M:%S", "%Y-%m-%dT%H:%M:%S")


def parse_time_expr(text: Expr) -> Call:
    """The time that a string names. The further formats of DuckDB must not pass for null, so they have no proof."""
    formats = (Literal(type="string", value=format_) for format_ in _FORMATS)
    time = call("coalesce", *(call("strptime", text, format_) for format_ in formats))
    return call("checked", call("or", call("is_null", text), call("not", call("is_null", time))), time)

"""Scalar expressions as SQL. A plan may come from a stranger, so none of its text is printed unquoted."""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from itertools import groupby
from typing import Final

from zkp_nb.formats.plan.expressions import NULL, Call, Column, Expr, Literal, Opaque
from zkp_nb.formats.plan.functions import Level

_KEYWORDS: Final = re.compile(
    """
    all|analyse|analyze|and|anti|any|array|as|asc|asof|asymmetric|at|authorization|between|binary|both|by|case|cast
    |check|collate|collation|column|columns|concurrently|constraint|create|cross|current_[a-z]+|default|deferrable
    |desc|describe|distinct|do|else|end|except|exists|false|fetch|for|foreign|freeze|from|full|generated|glob|grant
    |group|having|ilike|in|initially|inner|intersect|interval|into|is|isnull|join|lambda|lateral|leading|left|like
    |limit|localtime|localtimestamp|map|natural|not|notnull|null|offset|on|only|or|order|outer|overlaps|pivot
    |pivot_longer|pivot_wider|placing|positional|primary|qualify|references|returning|right|select|semi|show|similar
    |some|struct|summarize|symmetric|table|tablesample|then|to|trailing|true|try_cast|tuple|union|unique|unpack|unpivot
    |using|variadic|verbose|when|where|window|with
    """,
    re.VERBOSE | re.IGNORECASE,
)


@dataclass(frozen=True)
class Sql:
    """A printed expression.

    Attributes:
        constant: it reads no column.
        aggregated: it contains an aggregate of a group.
    """

    text: str
    level: Level = Level.ATOM
    constant: bool = False
    aggregated: bool = False

    def text_at(self, level: int) -> str:
        """The text, in parentheses if it binds less tightly than this."""
        return self.text if self.level >= level else f"({self.text})"

    def __format__(self, level: str) -> str:
        return self.text_at(Level[level or "OR"])


def identifier(name: str) -> str:
    """A name, quoted unless it is a plain word."""
    plain = re.fullmatch("[A-Za-z_][A-Za-z0-9_]*", name) and not _KEYWORDS.fullmatch(name)
    return name if plain else _quote_name(name)


def _quote_name(name: str) -> str:
    name = name.replace('"', '""')
    if name.isprintable():
        return f'"{name}"'
    return 'U&"' + "".join(c if c.isprintable() and c != "\\" else f"\\+{ord(c):06X}" for c in name) + '"'


def _string_sql(text: str) -> str:
    parts = []
    if blank := re.match(r" ?[\t-\r]{2,}", text):
        parts, text = [f"E'{blank[0].encode('unicode_escape').decode()}'"], text[blank.end() :]
    for printable, run in groupby(text, str.isprintable):
        escaped = "".join(run).replace("'", "''")
        parts += [f"'{escaped}'"] if printable else [f"chr({ord(c)})" for c in escaped]
    return f"({' || '.join(parts)})" if len(parts) > 1 else parts[0] if parts else "''"


def _literal_sql(literal: Literal) -> Sql:
    value = literal.value
    if literal.type == "string":
        return Sql(_string_sql(value))
    if literal.type == "number" and re.fullmatch(r"-?[0-9]+(\.[0-9]+)?", value):
        return Sql(value, Level.SIGN if value.startswith("-") else Level.ATOM)
    if literal.type == "number" and value in ("inf", "-inf"):
        return Sql(f"CAST('{value}' AS DOUBLE)")
    if literal.type == "timestamp" and re.search("(Z|[+-][0-9]{2}:[0-9]{2})$", value):
        return Sql(f"TIMESTAMPTZ {_string_sql(value)}")
    if literal.type == "bool" and value in ("true", "false"):
        return Sql(value.upper())
    return Sql("NULL" if literal == NULL else f"{literal.type.upper()} {_string_sql(value)}")


def to_sql(expr: Expr, columns: Mapping[str, Sql]) -> Sql:
    """The expression, with `columns` in place of the columns of those names."""
    return _to_sql(expr, columns, {})


def _to_sql(expr: Expr, columns: Mapping[str, Sql], done: dict[Expr, Sql]) -> Sql:
    if isinstance(expr, Column):
        return columns.get(expr.name) or Sql(identifier(expr.name))
    if isinstance(expr, Literal):
        return replace(_literal_sql(expr), constant=True)
    if isinstance(expr, Opaque):
        return Sql("not_proven()")
    if expr in done:
        return done[expr]
    args = [_to_sql(each, columns, done) for each in expr.args]
    constant, aggregated = all(each.constant for each in args), any(each.aggregated for each in args)
    done[expr] = replace(_call_sql(expr, args), constant=constant, aggregated=aggregated)
    return done[expr]


def _call_sql(expr: Call, args: Sequence[Sql]) -> Sql:
    name, texts = expr.function, [each.text for each in args]
    match name, args:
        case "and" | "or", [_, *_]:
            return Sql(
                f" {name.upper()} ".join(each.text_at(Level.NOT) for each in args), Level[name.upper()]
            )
        case "concat", [_, *_]:
            return Sql(f"({' || '.join(each.text_at(Level.ATOM) for each in args)})")
        case "in", [value, _, *_]:
            return Sql(f"{value.text_at(Level.SUM)} IN ({', '.join(texts[1:])})", Level.COMPARISON)
        case "like" | "ilike", [value, pattern, escape]:
            return Sql(f"{value:SUM} {name.upper()} {pattern:SUM} ESCAPE {escape:SUM}", Level.COMPARISON)
        case "case", [_, _, _, *_] if len(args) % 2:
            return Sql(f"CASE {_branches_sql(texts)} END")
        case "map", [value, _, _, _, *_] if not len(args) % 2:
            return Sql(f"CASE {value.text} {_branches_sql(texts[1:])} END")
        case "add_days" | "add_months" | "add_years", [start, count] if re.fullmatch("-?[0-9]+", count.text):
            sign = "-" if count.text.startswith("-") else "+"
            interval = f"INTERVAL '{count.text.lstrip('-')}' {name[4:-1].upper()}"
            return Sql(f"{start.text_at(Level.SUM)} {sign} {interval}", Level.SUM)
    function = expr.definition
    if args and function.template.count("{") == len(args):
        return Sql(function.template.format(*args), function.level)
    return Sql(f"{function.sql or _quote_name(name)}({', '.join(texts)})")


def _branches_sql(texts: Sequence[str]) -> str:
    branches = " ".join(f"WHEN {a} THEN {b}" for a, b in zip(texts[:-1:2], texts[1::2], strict=True))
    return branches if texts[-1] == "NULL" else f"{branches} ELSE {texts[-1]}"

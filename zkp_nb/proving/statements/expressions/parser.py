"""Parses predicates and formulas in Python syntax: `18 <= age < 65 and state in ["CA", "NY"]`.

Names are columns, in backticks if they are not identifiers; `x is null` and `x is not null` test for nulls;
the pandas methods `isin`, `between`, `isna` and `notna` are understood. Nothing is ever executed.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Callable
from datetime import datetime
from typing import Any, Final

from zkp_nb.circuits.expressions.formula import (
    LENGTHS,
    MIRRORED,
    And,
    Arithmetic,
    BinaryComparison,
    Col,
    Compare,
    Comparison,
    Constant,
    Duration,
    Formula,
    IsIn,
    IsNull,
    Moment,
    Not,
    Or,
    Predicate,
    Reference,
    Seconds,
    depth_error,
    syntax_error,
)
from zkp_nb.circuits.wording import quoted
from zkp_nb.errors import StatementError

MAX_TEXT: Final = 10_000

_MAX_BITS: Final = 4096
"""Far beyond any cell, and well below the integers that Python reads in hexadecimal but refuses to print."""

_COMPARE: Final[dict[type[ast.cmpop], Comparison]] = {
    ast.Lt: "<", ast.LtE: "<=", ast.Gt: ">", ast.GtE: ">=", ast.Eq: "==", ast.NotEq: "!=",
}  # fmt: skip
_LENGTHS: Final = {"weeks": 7 * LENGTHS["days"], **LENGTHS}
_NULLS: Final = ("null", "None", "NA", "nan")

_QUOTED: Final = r"""(?P<quote>'{3}|"{3}|'|")(?:\\.|(?!(?P=quote))[^\\])*(?P=quote)|\#[^\n]*"""
_NAME: Final = r"`(?P<odd>[^`]+)`|[A-Za-z_\x80-\U0010ffff][\w\x80-\U0010ffff]*"


def read_predicate(text: str) -> Predicate:
    """Parses a predicate.

    Raises:
        StatementError: the syntax is not supported; the message names the part.
    """
    return _Reader(text).predicate()


def read_formula(text: str) -> Formula:
    """Parses a formula: columns and numbers with `+`, `-` and `*`, and `seconds(...)` of durations.

    Raises:
        StatementError: the syntax is not supported; the message names the part.
    """
    return _Reader(text).formula()


def replace_unquoted(pattern: str, by: Callable[[re.Match[str]], str], text: str) -> str:
    """Like `re.sub`, but skips string literals and comments."""

    def replace(found: re.Match[str]) -> str:
        return found[0] if found["kept"] else by(found)

    return re.sub(f"(?P<kept>{_QUOTED})|{pattern}", replace, text, flags=re.DOTALL)


class _Reader:
    def __init__(self, text: str) -> None:
        self._odd: dict[str, str] = {}
        self._text = text
        if len(text) > MAX_TEXT:
            raise StatementError(
                f"The expression has {len(text):,} characters, and the limit is {MAX_TEXT:,}.",
                todo="Put a long list of values into a frame, and use zkp.semi_join or zkp.in_key with it.",
            )
        try:
            plain = replace_unquoted(_NAME, self._stand_in, text)
            self._root = ast.parse(f"({plain})", mode="eval").body
        except MemoryError, RecursionError:  # Python's parser raises either when its stack is full
            raise depth_error() from None
        except (SyntaxError, ValueError) as error:
            if "too many nested" in str(error):
                raise depth_error() from None
            raise StatementError(
                f"The expression {text[:80]!r} cannot be read.",
                todo="Write it as in \"age >= 18 and state == 'CA'\", names with blanks in backticks.",
            ) from None
        numbers = (each.value for each in ast.walk(self._root) if isinstance(each, ast.Constant))
        if any(isinstance(each, int) and each.bit_length() > _MAX_BITS for each in numbers):
            raise StatementError(f"The expression holds a number of more than {_MAX_BITS:,} bits.")

    def _stand_in(self, found: re.Match[str]) -> str:
        """A placeholder for a name in backticks, or one that Python would normalize (the micro sign becomes a mu)."""
        if not found["odd"] and (found[0].isascii() or not found[0].isidentifier()):
            return found[0]
        # Cannot collide with a real name, because all non-ASCII names are replaced.
        name = f"ø{len(self._odd)}ø"
        self._odd[name] = found["odd"] or found[0]
        return name

    def predicate(self) -> Predicate:
        try:
            return self._logic(self._root)
        except RecursionError:
            raise depth_error() from None

    def formula(self) -> Formula:
        try:
            return self._formula(self._root)
        except RecursionError:
            raise depth_error() from None

    def _logic(self, node: ast.expr) -> Predicate:
        match node:
            case ast.BoolOp(op=ast.And(), values=values):
                return _joined([self._logic(value) for value in values], "and")
            case ast.BoolOp(values=values):
                return _joined([self._logic(value) for value in values], "or")
            case ast.BinOp(left=left, op=ast.BitAnd(), right=right):
                return self._logic(left) & self._logic(right)
            case ast.BinOp(left=left, op=ast.BitOr(), right=right):
                return self._logic(left) | self._logic(right)
            case ast.UnaryOp(op=ast.Not() | ast.Invert(), operand=operand):
                return ~self._logic(operand)
            case ast.Compare(left=left, ops=ops, comparators=comparators):
                sides = [left, *comparators]
                return _joined(
                    [self._comparison(sides[at], op, sides[at + 1]) for at, op in enumerate(ops)], "and"
                )
            case ast.Call(func=ast.Attribute(value=subject, attr=method), args=arguments, keywords=[]):
                return self._method(node, self._column(subject), method, arguments)
            case ast.Name():
                return Compare(op="==", column=self._column(node), value=True)
        raise self._unknown(node)

    def _comparison(self, left: ast.expr, op: ast.cmpop, right: ast.expr) -> Predicate:
        for side in (left, right):
            if isinstance(side, ast.BinOp) and isinstance(side.op, (ast.BitAnd, ast.BitOr)):
                sign, word = ("&", "and") if isinstance(side.op, ast.BitAnd) else ("|", "or")
                raise StatementError(
                    f"{self._text[:80]!r} is not understood.",
                    why=f"As in Python, {sign} binds more tightly than comparisons.",
                    todo=f"Write {word} instead, or put each comparison in parentheses.",
                )
        if isinstance(op, (ast.Is, ast.IsNot)):
            name = right.id if isinstance(right, ast.Name) else str(getattr(right, "value", ""))
            if name not in _NULLS:
                raise self._unknown(right)
            null = IsNull(op="null", column=self._column(left))
            return null if isinstance(op, ast.Is) else ~null
        if isinstance(op, (ast.In, ast.NotIn)):
            member = IsIn(op="in", column=self._column(left), values=self._members(right))
            return member if isinstance(op, ast.In) else self._absent(member)
        sign = _COMPARE[type(op)]
        if isinstance(left, ast.Name) and _is_constant(right):
            return Compare(op=sign, column=self._column(left), value=self._constant(right))
        if isinstance(right, ast.Name) and _is_constant(left):
            return Compare(op=MIRRORED[sign], column=self._column(right), value=self._constant(left))
        return BinaryComparison(
            op="relation", sign=sign, left=self._formula(left), right=self._formula(right)
        )

    def _method(self, node: ast.expr, column: str, method: str, arguments: list[ast.expr]) -> Predicate:
        if method in ("isin", "is_in") and len(arguments) == 1:
            return IsIn(op="in", column=column, values=self._members(arguments[0]))
        if method in ("between", "is_between") and len(arguments) == 2:
            low, high = map(self._constant, arguments)
            return Compare(op=">=", column=column, value=low) & Compare(op="<=", column=column, value=high)
        if method in ("isna", "isnull", "is_null") and not arguments:
            return IsNull(op="null", column=column)
        if method in ("notna", "notnull", "is_not_null") and not arguments:
            return ~IsNull(op="null", column=column)
        raise self._unknown(node)

    @staticmethod
    def _absent(member: IsIn) -> Predicate:
        """`x not in ...` is a comparison, and a null satisfies none."""
        return Not(op="not", term=member) & Not(op="not", term=IsNull(op="null", column=member.column))

    def _members(self, node: ast.expr) -> tuple[Any, ...]:
        if isinstance(node, (ast.List, ast.Tuple, ast.Set)) and node.elts:
            return tuple(self._constant(each) for each in node.elts)
        raise self._unknown(node)

    def _column(self, node: ast.expr) -> str:
        if isinstance(node, ast.Name) and node.id not in _NULLS:
            return self._odd.get(node.id, node.id)
        raise self._unknown(node)

    def _constant(self, node: ast.expr) -> Any:
        match node:
            case ast.Constant(value=bool() | int() | float() | str() | bytes() as value):
                return value
            case ast.UnaryOp(op=ast.USub(), operand=ast.Constant(value=int() | float() as value)):
                return -value
        raise self._unknown(node)

    def _formula(self, node: ast.expr) -> Formula:
        match node:
            case ast.Name():
                return Reference(op="column", name=self._column(node))
            case ast.UnaryOp(op=ast.USub(), operand=operand) if not isinstance(operand, ast.Constant):
                return (-Col(self._formula(operand))).formula
            case ast.BinOp(left=left, op=ast.Add() | ast.Sub() | ast.Mult() as op, right=right):
                symbol = {ast.Add: "+", ast.Sub: "-", ast.Mult: "*"}[type(op)]
                return Arithmetic(op=symbol, left=self._formula(left), right=self._formula(right))  # type: ignore[arg-type]
            case ast.Call(func=ast.Name(id="seconds"), args=[subject], keywords=[]):
                return Seconds(op="seconds", of=self._formula(subject))
            case ast.Call(
                func=ast.Name(id="timedelta"), args=[], keywords=[ast.keyword(arg=str(unit), value=length)]
            ) if unit in _LENGTHS:
                return Duration(op="duration", of=self._in_seconds(length, _LENGTHS[unit]))
            case ast.Constant(value=str() as text) if _is_time(text):
                return Moment(op="timestamp", value=text)
            case ast.Constant(value=int() | float()) | ast.UnaryOp() if not _is_bool(node):
                return Constant(op="constant", value=self._constant(node))
        raise self._unknown(node)

    def _in_seconds(self, length: ast.expr, unit: int) -> Formula:
        of = self._formula(length)
        if unit == 1:
            return of
        if isinstance(of, Constant):
            return of.model_copy(update={"value": of.value * unit})
        return Arithmetic(op="*", left=of, right=Constant(op="constant", value=unit))

    def _unknown(self, node: ast.expr) -> StatementError:
        part = ast.unparse(node)
        for stand_in, name in self._odd.items():
            part = part.replace(stand_in, quoted(name))
        return syntax_error(part)


def _is_constant(node: ast.expr) -> bool:
    return isinstance(node.operand if isinstance(node, ast.UnaryOp) else node, ast.Constant)


def _is_time(text: str) -> bool:
    try:
        datetime.fromisoformat(text)
    except ValueError:
        return False
    return True


def _is_bool(node: ast.expr) -> bool:
    return isinstance(node, ast.Constant) and isinstance(node.value, bool)


def _joined(terms: list[Predicate], op: str) -> Predicate:
    if len(terms) == 1:
        return terms[0]
    flat = tuple(part for term in terms for part in (term.terms if term.op == op else (term,)))  # type: ignore[union-attr]
    return And(op="and", terms=flat) if op == "and" else Or(op="or", terms=flat)

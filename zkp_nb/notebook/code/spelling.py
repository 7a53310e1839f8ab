"""One spelling for the predicates and formulas of pandas and polars code.

A mask, a query string, a polars expression: each is written back in the predicate language of
`zkp_nb.statements`: column names, constants, comparisons, `and`, `or`, `not`, `in`, `is null`. Code is
walked as a syntax tree and never run.
"""

from __future__ import annotations

import ast
import math
from collections.abc import Mapping, Sequence
from contextlib import suppress
from datetime import date, datetime, timedelta
from decimal import Context, Decimal, Inexact, InvalidOperation
from fractions import Fraction
from keyword import kwlist
from typing import Any, Final, Protocol

import numpy as np

from zkp_nb.notebook.code.texttests import satisfying, texts_of
from zkp_nb.statements.expressions.values import COMMON
from zkp_nb.table import scalars

MAX_MASKS: Final = 6
"""How many masks in variables are followed within one predicate."""

MAX_COMMONEST: Final = 12
"""Values of a column that are told where code asks for those that most rows hold."""

UNSAID: Final = "without_translation"
"""Called, in what is written for a query, with the name of a part that no such code says."""

_COMPARE: Final[dict[type[ast.cmpop], str]] = {
    ast.Lt: "<",
    ast.LtE: "<=",
    ast.Gt: ">",
    ast.GtE: ">=",
    ast.Eq: "==",
    ast.NotEq: "!=",
}
_COMPARE_METHODS: Final = {"lt": "<", "le": "<=", "gt": ">", "ge": ">=", "eq": "==", "ne": "!="}
_ARITHMETIC: Final[dict[type[ast.operator], str]] = {ast.Add: "+", ast.Sub: "-", ast.Mult: "*"}
_ARITHMETIC_METHODS: Final = {"add": "+", "sub": "-", "mul": "*"}
_DURATIONS: Final = ("timedelta", "Timedelta", "timedelta64")
_LOGIC: Final[dict[type[ast.operator], str]] = {ast.BitAnd: "and", ast.BitOr: "or"}


class UnclearError(Exception):
    """A piece of code says nothing that a statement could say."""


class Surroundings(Protocol):
    """What a piece of code may refer to."""

    def mask_called(self, name: str) -> ast.expr | None:
        """The expression last assigned to a variable that holds a mask."""

    def constant(self, name: str) -> Any:
        """A plain constant among the user's variables, or `UnclearError`."""

    def is_frame(self, name: str) -> bool:
        """Whether a variable holds a frame."""

    def total(self, frame: str, column: str, method: str, arguments: Sequence[object]) -> Any:
        """What a method makes of a column, or `UnclearError`; of the frame that the code is about where no variable has
        that name.
        """


TOTALS: Final = (
    "mean", "median", "mode", "min", "max", "sum", "quantile", "std", "var", "count", "nunique", "n_unique",
)  # fmt: skip
"""Methods that make one number of a column."""


def column_text(name: str) -> str:
    """A column's name as the predicate language writes it: plain where it can be, else in backticks."""
    return name if name.isidentifier() and name not in _RESERVED else f"`{name}`"


def column_node(name: str) -> ast.expr:
    """A column as code of polars names it."""
    return ast.Call(ast.Name("col"), [ast.Constant(name)], [])


_RESERVED: Final = {*kwlist, "null", "NA", "nan"}


class Writer:
    """Writes an expression of pandas or polars in the predicate language, or raises `UnclearError`."""

    def __init__(
        self,
        around: Surroundings,
        *,
        names: Mapping[str, str] | None = None,
        constants: Mapping[str, str] | None = None,
        frames: set[str] | None = None,
        free: bool = False,
    ) -> None:
        """`names`, `constants` rename; `frames` are known to be frames; `free`: a plain name is a column."""
        self._around = around
        self._names = names or {}
        self._constants = constants or {}
        self._frames = frames or set()
        self._free = free
        self._depth = 0

    def logic(self, node: ast.expr) -> str:
        """A predicate."""
        if isinstance(node, (ast.Compare, ast.Call)) and (texts := texts_of(node)) is not None:
            return self._of_texts(node, texts)
        match node:
            case ast.Lambda(args=arguments, body=body):
                self._frames = {argument.arg for argument in arguments.args}
                return self.logic(body)
            case ast.BinOp(left=left, op=op, right=right) if type(op) in _LOGIC:
                return f"({self.logic(left)}) {_LOGIC[type(op)]} ({self.logic(right)})"
            case ast.BoolOp(op=op, values=values):
                word = " and " if isinstance(op, ast.And) else " or "
                return word.join(f"({self.logic(value)})" for value in values)
            case ast.UnaryOp(op=ast.Invert() | ast.Not(), operand=operand):
                return f"not ({self.logic(operand)})"
            case ast.Compare(left=left, ops=ops, comparators=right):
                return self._comparison([left, *right], ops)
            case (
                ast.Call(
                    func=ast.Attribute(value=tests, attr="any" | "all" as method),
                    keywords=[ast.keyword(arg="axis", value=ast.Constant(value=1 | "columns"))],
                )
                | ast.Call(
                    func=ast.Attribute(value=tests, attr="any" | "all" as method),
                    args=[ast.Constant(value=1)],
                )
            ):
                return self.logic(
                    ast.BoolOp(ast.And() if method == "all" else ast.Or(), self._of_each(tests))
                )
            case ast.Call(func=ast.Attribute(attr="all_horizontal" | "any_horizontal" as method), args=tests):
                return self.logic(ast.BoolOp(ast.And() if method == "all_horizontal" else ast.Or(), tests))
            case ast.Call(func=ast.Attribute(value=subject, attr=method), args=arguments, keywords=words):
                return self._test(node, subject, method, arguments, words)
            case ast.Name(id=name) if not self.is_column(node) and self._depth < MAX_MASKS:
                mask = self.assigned(name)
                self._depth += 1
                return self.logic(mask)
            case _:
                return self._column(node)

    def columns_of(self, frame: ast.expr) -> list[str]:
        """The names of the columns of a frame, or of those that code chooses of it, `d[["x", "y"]]`."""
        match frame:
            case ast.Subscript(value=ast.Name(id=whole), slice=ast.List() as listed) if self._is_frame(whole):
                names = literal(listed)
            case ast.Subscript(value=ast.Name(id=whole), slice=ast.Name(id=listed)) if self._is_frame(whole):
                names = self.held(listed)
            case ast.Name(id=whole) if self._is_frame(whole):
                names = [*getattr(self.held(whole), "columns", ())]
            case _:
                raise UnclearError
        if not isinstance(names, list) or not names or not all(isinstance(each, str) for each in names):
            raise UnclearError
        return names

    def _of_each(self, tests: ast.expr) -> list[ast.expr]:
        """What is asked of several columns at once, `d[["x", "y"]] > 5`, of each alone."""
        match tests:
            case ast.Subscript(slice=ast.List() | ast.Name()) | ast.Name():
                frame = tests.value if isinstance(tests, ast.Subscript) else tests
                return [ast.Subscript(frame, ast.Constant(name)) for name in self.columns_of(tests)]
            case ast.UnaryOp(op=op, operand=inner):
                return [ast.UnaryOp(op, each) for each in self._of_each(inner)]
            case ast.Compare(left=inner, ops=ops, comparators=right):
                return [ast.Compare(each, ops, right) for each in self._of_each(inner)]
            case ast.Call(func=ast.Attribute(value=inner, attr=method), args=given, keywords=words):
                return [ast.Call(ast.Attribute(each, method), given, words) for each in self._of_each(inner)]
        raise UnclearError

    def formula(self, node: ast.expr) -> str:
        """Column arithmetic that names at least one column."""
        if not any(self.is_column(each) for each in ast.walk(node) if isinstance(each, ast.expr)):
            raise UnclearError
        return self._value(node)

    def is_value(self, node: ast.expr) -> bool:
        """Whether an expression is a constant, a column, or arithmetic of these."""
        try:
            return bool(self._length(node) or self._value(node))
        except UnclearError:
            return False

    def column_named(self, node: ast.expr) -> str:
        """The name of the column that an expression is."""
        text = self._column(node)
        return text[1:-1] if text.startswith("`") else text

    def assigned(self, name: str) -> ast.expr:
        """The expression that a name stands for."""
        found = self._around.mask_called(name)
        if found is None:
            raise UnclearError
        return found

    def held(self, name: str) -> Any:
        """What a variable of the user's holds, or a constant that the code gave it."""
        return self._around.constant(self._constants.get(name, name))

    def is_column(self, node: ast.expr) -> bool:
        """Whether an expression is a column as it stands."""
        try:
            self._column(node)
        except UnclearError:
            return False
        return True

    def _comparison(self, sides: Sequence[ast.expr], ops: Sequence[ast.cmpop]) -> str:
        if len(ops) == 1 and isinstance(ops[0], (ast.In, ast.NotIn)):
            word = "in" if isinstance(ops[0], ast.In) else "not in"
            return f"{self._column(sides[0])} {word} {self._members(sides[1])}"
        parts = []
        for left, op, right in zip(sides, ops, sides[1:], strict=False):
            if type(op) not in _COMPARE:
                raise UnclearError
            parts.append(self._compared(left, _COMPARE[type(op)], right))
        return parts[0] if len(parts) == 1 else " and ".join(f"({part})" for part in parts)

    def _compared(self, left: ast.expr, sign: str, right: ast.expr) -> str:
        """A comparison; with the length of a duration as with a number of seconds."""
        texts = [self._length(side) for side in (left, right)]
        if any(texts):
            sides = (
                text or f"seconds({self._value(side)})"
                for text, side in zip(texts, (left, right), strict=True)
            )
            return f" {sign} ".join(sides)
        return f"{self._value(left)} {sign} {self._value(right)}"

    def _length(self, node: ast.expr) -> str:
        """The seconds of a duration that is written out or stands in a variable; nothing for anything else."""
        found: object
        match node:
            case ast.Call(func=ast.Name(id=name) | ast.Attribute(attr=name)) if name in _DURATIONS:
                found = duration_of(node)
            case ast.Name(id=name) if not self.is_column(node):
                try:
                    found = self._around.constant(self._constants.get(name, name))
                except UnclearError:
                    return ""
            case _:
                return ""
        if not isinstance(found, timedelta):
            return ""
        return format(Decimal(found // timedelta(microseconds=1)).scaleb(-6).normalize(), "f")

    def _test(
        self,
        node: ast.expr,
        subject: ast.expr,
        method: str,
        arguments: list[ast.expr],
        words: list[ast.keyword],
    ) -> str:
        if self.is_column(node):
            return self._column(node)
        if method in _COMPARE_METHODS and len(arguments) == 1:
            return self._compared(subject, _COMPARE_METHODS[method], arguments[0])
        column = self._value(subject)
        if method in ("between", "is_between"):
            return self._between(column, arguments, words)
        if method in ("isin", "is_in") and len(arguments) == 1:
            return f"{column} in {self._members(arguments[0])}"
        if method in ("isna", "isnull", "is_null"):
            return f"{column} is null"
        if method in ("notna", "notnull", "is_not_null"):
            return f"{column} is not null"
        raise UnclearError

    def _of_texts(self, test: ast.expr, column: ast.expr) -> str:
        """A test of texts as the values that satisfy it, or all but those that do not."""
        counted = self.total(column, "value_counts")
        try:
            told, others = satisfying(test, column, counted, self._argument)
        except Exception:  # noqa: BLE001 - whatever pandas complains of, nothing is known
            raise UnclearError from None
        text = self._column(column)
        if len(told) == 1:
            return f"{text} {'!=' if others else '=='} {_constant_text(told[0])}"
        members = ", ".join(map(_constant_text, told))
        return f"{text} {'not ' * others}in [{members}]" if told else f"{text} is not null"

    def _argument(self, node: ast.expr) -> Any:
        return self.held(node.id) if isinstance(node, ast.Name) else ast.literal_eval(node)

    def _between(self, column: str, arguments: list[ast.expr], words: list[ast.keyword]) -> str:
        given = {word.arg: word.value for word in words if word.arg}
        low, high = (
            arguments[position] if len(arguments) > position else given.get(names[0], given.get(names[1]))
            for position, names in enumerate((("left", "lower_bound"), ("right", "upper_bound")))
        )
        inclusive = given.get("inclusive", given.get("closed", arguments[2] if len(arguments) > 2 else None))
        closed = "both" if inclusive is None else literal(inclusive)
        if low is None or high is None or closed not in ("both", "neither", "left", "right", "none"):
            raise UnclearError
        lower = ">=" if closed in ("both", "left") else ">"
        upper = "<=" if closed in ("both", "right") else "<"
        return f"({column} {lower} {self._value(low)}) and ({column} {upper} {self._value(high)})"

    def commonest(self, node: ast.expr) -> list[Any]:
        """The values that `column.value_counts().head(5).index` has; `UnclearError` where code asks for something else,
        or few rows hold one: they are told to everybody.
        """
        match node:
            case ast.Call(func=ast.Attribute(value=inner, attr="tolist" | "to_list")):
                return self.commonest(inner)
            case ast.Name(id=name) if not self._free:
                return self.commonest(self.assigned(name))
            case ast.Attribute(
                value=ast.Call(
                    func=ast.Attribute(
                        value=ast.Call(
                            func=ast.Attribute(value=column, attr="value_counts"), args=[], keywords=[]
                        ),
                        attr="head" | "nlargest",
                    ),
                    args=[ast.Constant(value=int(number))],
                ),
                attr="index",
            ) if 0 < number <= MAX_COMMONEST:
                counts = self.total(
                    column, "pipe", lambda values: values.value_counts().head(number).to_dict()
                )
                if min(counts.values(), default=0) >= COMMON:
                    return [*map(plain, counts)]
        raise UnclearError

    def _members(self, node: ast.expr) -> str:
        if isinstance(node, (ast.List, ast.Tuple, ast.Set)):
            return "[" + ", ".join(self._value(each) for each in node.elts) + "]"
        with suppress(UnclearError):
            return "[" + ", ".join(map(_constant_text, self.commonest(node))) + "]"
        if isinstance(node, ast.Name):
            members = self._around.constant(self._constants.get(node.id, node.id))
            if isinstance(members, (list, tuple, set, frozenset)) and len(members) <= 1000:
                return "[" + ", ".join(_constant_text(each) for each in members) + "]"
        raise UnclearError

    def _value(self, node: ast.expr) -> str:
        if self.is_column(node):
            return self._column(node)
        if length := self._length(node):
            return f"timedelta(seconds={length})"
        match node:
            case ast.Constant(value=value):
                return _constant_text(value)
            case (
                ast.Call(
                    func=ast.Attribute(attr="to_timedelta"), args=[subject, ast.Constant(value=str(unit))]
                )
                | ast.Call(
                    func=ast.Attribute(attr="to_timedelta"),
                    args=[subject],
                    keywords=[ast.keyword(arg="unit", value=ast.Constant(value=str(unit)))],
                )
            ):
                return f"timedelta({_in_full(unit)}={self._value(subject)})"
            case ast.Call(
                func=ast.Attribute(attr="duration"), args=[], keywords=[ast.keyword(arg=unit, value=subject)]
            ):
                return f"timedelta({unit}={self._value(subject)})"
            case ast.UnaryOp(op=ast.USub(), operand=operand):
                return (
                    f"-{self._value(operand)}"
                    if isinstance(operand, ast.Constant)
                    else f"0 - {self._factor(operand)}"
                )
            case ast.BinOp(
                left=left,
                op=ast.Add() | ast.Sub() as op,
                right=ast.Call(func=ast.Attribute(attr="DateOffset")) as offset,
            ):
                return _constant_text(_moved(self._moment(left), offset, back=isinstance(op, ast.Sub)))
            case ast.BinOp(left=left, op=op, right=right) if type(op) in _ARITHMETIC:
                return f"{self._factor(left)} {_ARITHMETIC[type(op)]} {self._factor(right)}"
            case ast.BinOp(left=left, op=ast.Pow(), right=ast.Constant(value=int(power))) if 2 <= power <= 4:
                return " * ".join([self._factor(left)] * power)
            case ast.BinOp(left=left, op=ast.Div(), right=right):
                return f"{self._factor(left)} * {_reciprocal(self._value(right))}"
            case ast.Call(func=ast.Attribute(value=subject, attr=method), args=[other]) if (
                method in _ARITHMETIC_METHODS
            ):
                return f"{self._factor(subject)} {_ARITHMETIC_METHODS[method]} {self._factor(other)}"
            case ast.Call(func=ast.Attribute(attr="lit"), args=[inner]):
                return self._value(inner)
            case ast.Call(
                func=ast.Attribute(value=ast.Attribute(value=subject, attr="dt"), attr="total_seconds"),
                args=[],
            ):
                return f"seconds({self._value(subject)})"
            case ast.Call(func=ast.Attribute(value=column, attr=method), args=arguments) if method in TOTALS:
                return _constant_text(self.total(column, method, *map(literal, arguments)))
            case ast.Call(args=arguments) if arguments and all(
                isinstance(each, ast.Constant) for each in arguments
            ):
                return _constant_text(date_of(node))
            case ast.Name(id=name):
                return _constant_text(self._around.constant(self._constants.get(name, name)))
            case _:
                raise UnclearError

    def _moment(self, node: ast.expr) -> Any:
        """A time that is written out, stands in a variable, or is the first or last of a column."""
        match node:
            case ast.Call(func=ast.Attribute(value=column, attr="max" | "min" as method), args=[]):
                return self.total(column, method)
            case ast.Call():
                return date_of(node)
            case ast.Name(id=name):
                return self.held(name)
        raise UnclearError

    def total(self, column: ast.expr, method: str, *arguments: object) -> Any:
        """What a method makes of the column that an expression is."""
        match column:
            case ast.Attribute(value=ast.Name(id=frame)) | ast.Subscript(value=ast.Name(id=frame)):
                pass
            case _:
                frame = ""
        return self._around.total(frame, self.column_named(column), method, arguments)

    def _factor(self, node: ast.expr) -> str:
        text = self._value(node)
        return f"({text})" if isinstance(node, ast.BinOp) or text.startswith("0 - ") else text

    def _column(self, node: ast.expr) -> str:
        match node:
            case ast.Name(id=name) if self._free and name not in self._constants:
                return column_text(self._names.get(name, name))
            case ast.Call(
                func=ast.Name(id="col") | ast.Attribute(attr="col"), args=[ast.Constant(value=str(name))]
            ):
                return column_text(name)
            case ast.Attribute(value=ast.Name(id="col") | ast.Attribute(attr="col"), attr=name):
                return column_text(name)
            case ast.Attribute(value=ast.Name(id=frame), attr=name) if not self._free and self._is_frame(
                frame
            ):
                return column_text(name)
            case ast.Subscript(value=ast.Name(id=frame), slice=ast.Constant(value=str(name))) if (
                self._is_frame(frame)
            ):
                return column_text(name)
            case ast.Subscript(value=ast.Name(id=frame), slice=ast.Constant(value=int(number))) if (
                self._has_label(frame, number)
            ):
                return column_text(str(number))
            case _:
                raise UnclearError

    def _has_label(self, frame: str, number: int) -> bool:
        """Whether a frame has a column that is called by a number, as pivot tables have."""
        with suppress(UnclearError):
            return number in [*getattr(self.held(frame), "columns", ())]
        return False

    def _is_frame(self, name: str) -> bool:
        return name in self._frames or self._around.is_frame(name)


def _reciprocal(text: str) -> Decimal:
    """One divided by a constant, where that has digits enough."""
    try:
        return exact_decimal(1 / Fraction(text))
    except (ValueError, ZeroDivisionError):
        raise UnclearError from None


def exact_decimal(number: Fraction) -> Decimal:
    """The same number with a last digit; `UnclearError` where it has none."""
    exact = Context(traps=[Inexact, InvalidOperation])
    try:
        return exact.divide(Decimal(number.numerator), Decimal(number.denominator))
    except ArithmeticError:
        raise UnclearError from None


def literal(node: ast.expr) -> Any:
    try:
        return ast.literal_eval(node)
    except (ValueError, TypeError, SyntaxError, MemoryError, RecursionError):
        return None


def plain(value: object) -> object:
    """A constant of numpy or pandas as a plain one; lists and dictionaries too."""
    if isinstance(value, dict):
        return {key if isinstance(key, tuple) else plain(key): plain(each) for key, each in value.items()}
    if isinstance(value, (list, tuple)):
        return [plain(each) for each in value]
    if isinstance(value, np.floating):
        return scalars.plain(value)
    if not isinstance(value, (str, bytes)) and hasattr(value, "item") and getattr(value, "ndim", None) == 0:
        return value.item()
    return value


def date_of(call: ast.Call) -> date | datetime:
    """A date or time written out: `date(2013, 7, 4)`, `datetime(...)`, `Timestamp("2013-07-04")`."""
    name = call.func.attr if isinstance(call.func, ast.Attribute) else getattr(call.func, "id", "")
    values = [argument.value for argument in call.args if isinstance(argument, ast.Constant)]
    try:
        if name in ("Timestamp", "to_datetime") and len(values) == 1 and isinstance(values[0], str):
            return datetime.fromisoformat(values[0])
        if name == "date":
            return date(*values)  # type: ignore[arg-type]
        if name == "datetime":
            return datetime(*values)  # type: ignore[arg-type]
    except (ValueError, TypeError):
        pass
    raise UnclearError


def duration_of(call: ast.Call) -> timedelta:
    """A duration written out: `timedelta(hours=2)`, `pd.Timedelta("2h")`."""
    import pandas as pd

    words = {word.arg: literal(word.value) for word in call.keywords if word.arg}
    try:
        found = pd.Timedelta(*map(literal, call.args), **words)
    except (ValueError, TypeError):
        raise UnclearError from None
    if not isinstance(found, timedelta):  # NaT
        raise UnclearError
    return found


def _moved(moment: Any, offset: ast.Call, *, back: bool) -> Any:
    """A time some months or the like later, or earlier."""
    import pandas as pd

    words = {word.arg: literal(word.value) for word in offset.keywords if word.arg}
    try:
        far = pd.DateOffset(*map(literal, offset.args), **words)
        return pd.Timestamp(moment) - far if back else pd.Timestamp(moment) + far
    except (ValueError, TypeError):
        raise UnclearError from None


def _in_full(unit: str) -> str:
    """A unit of durations as it is called in full, of which pandas takes the first letters."""
    for name in ("seconds", "minutes", "hours", "days"):
        if unit and name.startswith(unit.lower()):
            return name
    raise UnclearError


def _constant_text(value: object) -> str:
    value = plain(value)
    if isinstance(value, Decimal) and value.is_finite():
        return format(value, "f")
    if isinstance(value, (bool, int, str, bytes)) or (isinstance(value, float) and math.isfinite(value)):
        return repr(value)
    if isinstance(value, datetime):
        return repr(
            value.isoformat(sep=" ") if value.time().isoformat() != "00:00:00" else value.date().isoformat()
        )
    if isinstance(value, date):
        return repr(value.isoformat())
    raise UnclearError

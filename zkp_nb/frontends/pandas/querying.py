"""The strings of `query` and `eval`, read as operations on the columns."""

from __future__ import annotations

import ast
import operator
import re
from functools import reduce
from typing import Any, Final

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import arithmetic
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.pandas.values import Values, labels_index, method
from zkp_nb.frontends.signatures.binding import bound_attribute
from zkp_nb.frontends.symbolic import CONTEXT, Symbolic

_TOKENS: Final = re.compile(r"""("(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*')|`([^`]*)`|@(\w+)|([&|])""")
_OPERATORS: Final[dict[type, Any]] = {
    ast.Add: operator.add, ast.Sub: operator.sub, ast.Mult: operator.mul, ast.Div: operator.truediv,
    ast.FloorDiv: operator.floordiv, ast.Mod: operator.mod, ast.Pow: operator.pow,
    ast.Eq: operator.eq, ast.NotEq: operator.ne, ast.Lt: operator.lt, ast.LtE: operator.le, ast.Gt: operator.gt,
    ast.GtE: operator.ge, ast.And: operator.and_, ast.Or: operator.or_,
    ast.Not: operator.invert, ast.Invert: operator.invert, ast.USub: operator.neg, ast.UAdd: operator.pos,
}  # fmt: skip


class _Reader:
    def __init__(self, frame: DataFrame, variables: dict[str, Any]) -> None:
        self._frame, self._variables = frame, variables
        self._escaped: dict[str, tuple[str | None, str | None]] = {}

    def parsed(self, text: str) -> list[ast.stmt]:
        """As in pandas, `&` and `|` bind as loosely as `and` and `or`."""

        def python(match: re.Match[str]) -> str:
            if match[1] or match[4]:
                return match[1] or {"&": " and ", "|": " or "}[match[4]]
            self._escaped[name := f"_escaped_{len(self._escaped)}"] = match[2], match[3]
            return name

        return ast.parse("\n".join(line.strip() for line in _TOKENS.sub(python, text).splitlines())).body

    def label(self, name: str) -> str:
        return self._escaped.get(name, (name,))[0] or name

    def _name(self, name: str) -> Any:
        if variable := self._escaped.get(name, (None, None))[1]:
            return (
                self._variables[variable] if variable in self._variables else CONTEXT.get().variable(variable)
            )
        label, frame = self.label(name), self._frame
        if label == "inf" and label not in frame.columns:
            return float("inf")
        level = frame.levels[0] if label == "index" and label not in frame.columns else frame.named(label)
        return frame.as_type(Series, columns=labels_index([level.name]), cols=[level.col])

    def _compared(self, test: ast.cmpop, left: Any, right: Any) -> Any:
        if isinstance(test, ast.In | ast.NotIn) or isinstance(right, list | tuple):
            left, right = (left, right) if isinstance(left, Values) else (right, left)
            found = left.isin([right] if isinstance(right, str | int | float) else right)
            return found if isinstance(test, ast.In | ast.Eq) else ~found
        return _OPERATORS[type(test)](left, right)

    def value(self, node: ast.expr) -> Any:
        match node:
            case ast.Constant(value):
                return value
            case ast.Name(name):
                return self._name(name)
            case ast.List(items) | ast.Tuple(items):
                return [self.value(each) for each in items]
            case ast.BoolOp(function, values):
                return reduce(_OPERATORS[type(function)], map(self.value, values))
            case ast.BinOp(left, function, right):
                return _OPERATORS[type(function)](self.value(left), self.value(right))
            case ast.UnaryOp(function, operand):
                return _OPERATORS[type(function)](self.value(operand))
            case ast.Compare(left, tests, others):
                values = [self.value(each) for each in (left, *others)]
                return reduce(operator.and_, map(self._compared, tests, values, values[1:]))
            case ast.Call(ast.Name(name), [arg], []) if name in arithmetic.UNARY:
                return self.value(arg).each(arithmetic.UNARY[name])
            case ast.Attribute(owner, name) if not name.startswith("_"):
                return bound_attribute(self._stand_in(owner), name)
            case ast.Subscript(owner, key):
                return self._stand_in(owner)[self.value(key)]
            case ast.Call(ast.Attribute() as function, args, keywords):
                options = {str(each.arg): self.value(each.value) for each in keywords}
                return self.value(function)(*map(self.value, args), **options)
        raise Unsupported("The expression in the string is not supported.")

    def _stand_in(self, node: ast.expr) -> Any:
        """Methods of real objects are never called."""
        if not isinstance(found := self.value(node), Symbolic):
            raise Unsupported("The expression in the string reads an attribute of a variable.")
        return found


@method(DataFrame)
def eval_(self: DataFrame, expr: str, engine: Any = None, parser: Any = None, local_dict: Any = None) -> Any:
    found = self.but()
    reader = _Reader(found, local_dict or {})
    for statement in reader.parsed(expr):
        match statement:
            case ast.Assign([ast.Name(name)], value):
                found[reader.label(name)] = reader.value(value)
            case ast.Expr(value):
                return reader.value(value)
    return found


@method(DataFrame)
def query(self: DataFrame, expr: str, **options: Any) -> Any:
    return self.loc[eval_(self, " ".join(expr.splitlines()), **options)]

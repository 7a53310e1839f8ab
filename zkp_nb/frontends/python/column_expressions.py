"""Stands for the expressions of `pd.col`, which pandas evaluates on the frame whose method gets them."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any


@dataclass(frozen=True, eq=False)
class ColumnExpression:
    """To the stand-ins of frames it is a function of a frame, like `lambda df: df.age * 12`."""

    evaluate: Callable[[Any], Any]

    def __call__(self, frame: Any) -> Any:
        return self.evaluate(frame)


def col(col_name: Any) -> ColumnExpression:
    """`pd.col`."""
    return ColumnExpression(lambda frame: frame[col_name])


def applied(operation: Callable[..., Any], *operands: Any) -> Any:
    """Returns the result of an operation, or an expression for it if an operand is one."""
    if not any(isinstance(operand, ColumnExpression) for operand in operands):
        return operation(*operands)
    return deferred(operation, *operands)


def deferred(operation: Callable[..., Any], *operands: Any) -> ColumnExpression:
    """Returns the expression that applies an operation, once the expressions in its operands are evaluated."""
    return ColumnExpression(lambda frame: operation(*(_evaluated(operand, frame) for operand in operands)))


def _evaluated(operand: Any, frame: Any) -> Any:
    if type(operand) in (list, tuple):
        return type(operand)(_evaluated(item, frame) for item in operand)
    if type(operand) is dict:
        return {key: _evaluated(item, frame) for key, item in operand.items()}
    return operand(frame) if isinstance(operand, ColumnExpression) else operand

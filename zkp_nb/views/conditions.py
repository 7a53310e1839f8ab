"""The condition of a filter in its author's words, for a row of the graph."""

from __future__ import annotations

import ast
import re
from functools import lru_cache
from typing import Final

_FILTERS: Final = ("filter", "query")
_FRAME: Final = "\0"
"""Stands for the frame's name, so that one pattern serves all frames."""
_OF_FRAME: Final = re.compile(rf"(?<![\w.{_FRAME}]){_FRAME}(?:\['([^']*)'\]|\.)")
_COLUMN: Final = re.compile(r"\b\w+\.col\('([^']*)'\)")


@lru_cache(maxsize=4096)
def condition_in(code: str) -> str:
    """Returns the conditions by which some code keeps rows, such as "age >= 45"; empty if it shows none."""
    try:
        tree = ast.parse(code)
    except SyntaxError, ValueError, RecursionError:
        return ""
    masks = {
        ast.unparse(statement.targets[0]): statement.value
        for statement in tree.body
        if isinstance(statement, ast.Assign) and _is_condition(statement.value)
    }
    found = (_condition_of(node, masks) for node in ast.walk(tree))
    return ", ".join(dict.fromkeys(reversed([*filter(None, found)])))


def _condition_of(node: ast.AST, masks: dict[str, ast.expr]) -> str:
    match node:
        case ast.Subscript(value=frame, slice=ast.Tuple(elts=[chosen, *_]) | chosen, ctx=ast.Load()):
            chosen = masks.get(chosen.id, chosen) if isinstance(chosen, ast.Name) else chosen
            return _without_frame(chosen, frame) if _is_condition(chosen) else ""
        case ast.Call(func=ast.Attribute(attr="query"), args=[ast.Constant(value=str(text)), *_]):
            return " ".join(text.split())
        case ast.Call(func=ast.Attribute(value=frame, attr=method), args=given) if method in _FILTERS:
            return ", ".join(_without_frame(part, frame) for part in given if _is_condition(part))
    return ""


def _is_condition(node: ast.expr) -> bool:
    match node:
        case ast.Compare() | ast.UnaryOp(op=ast.Invert()) | ast.BinOp(op=ast.BitAnd() | ast.BitOr()):
            return True
        case ast.Call(func=ast.Attribute(attr=method)):
            return method.startswith(("is", "not", "between", "contains", "starts", "ends"))
    return False


def _without_frame(condition: ast.expr, frame: ast.expr) -> str:
    name = ast.unparse(frame).removesuffix(".loc")
    text = _OF_FRAME.sub(r"\1", ast.unparse(condition).replace(name, _FRAME))
    return _COLUMN.sub(r"\1", text.replace(_FRAME, name))

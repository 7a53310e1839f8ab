"""Lists the columns that a script names. Without its dummy files it cannot be compiled, so this reads only its text."""

from __future__ import annotations

import ast
from typing import Final

import pandas as pd
import polars as pl
from pandas.api.typing import DataFrameGroupBy

_TAKING_COLUMNS: Final = frozenset(
    {
        "groupby",
        "group_by",
        "sort_values",
        "sort",
        "set_index",
        "drop_duplicates",
        "value_counts",
        "col",
        "select",
    }
)
_COLUMN_OPTIONS: Final = frozenset(
    {
        "by",
        "on",
        "left_on",
        "right_on",
        "subset",
        "usecols",
        "parse_dates",
        "index_col",
        "x",
        "y",
        "hue",
        "values",
    }
)
_TAKING_AXES: Final = frozenset({"pivot", "pivot_table", "drop", "rename"})
_SUMMARIES: Final = frozenset(
    {
        "size",
        "count",
        "sum",
        "mean",
        "median",
        "min",
        "max",
        "std",
        "agg",
        "describe",
        "value_counts",
        "pivot_table",
        "crosstab",
        "fit",
    }
)
"""Their results are indexed by labels, and not by columns of a file."""

_MEMBERS: Final = frozenset(
    name for kind in (pd.DataFrame, pd.Series, DataFrameGroupBy, pl.DataFrame) for name in dir(kind)
)


def named_columns(code: str) -> list[str]:
    """Those that it reads before it creates them, in their order. Computed names and formulas are missed."""
    finder = _Finder()
    try:
        finder.visit(ast.parse(code))
    except SyntaxError, RecursionError:
        return []
    return [name for name, is_read in finder.columns.items() if is_read]


class _Finder(ast.NodeVisitor):
    def __init__(self) -> None:
        self.columns: dict[str, bool] = {}
        self._frames: set[str] = set()

    def visit_Assign(self, node: ast.Assign) -> None:
        self.visit(node.value)
        for target in node.targets:
            self.visit(target)
            if isinstance(target, ast.Name) and self._is_frame(node.value):
                self._frames.add(target.id)

    def visit_arg(self, node: ast.arg) -> None:
        self._frames.add(node.arg)

    def visit_Subscript(self, node: ast.Subscript) -> None:
        self.generic_visit(node)
        if isinstance(node.value, ast.Attribute) and isinstance(
            node.slice, ast.Tuple
        ):  # as in loc[rows, columns]
            self._note(node.slice.elts[-1], is_read=isinstance(node.ctx, ast.Load))
        elif self._is_frame(node.value):
            self._note(node.slice, is_read=isinstance(node.ctx, ast.Load))

    def visit_Attribute(self, node: ast.Attribute) -> None:
        self.generic_visit(node)
        if self._is_frame(node.value) and node.attr not in _MEMBERS:
            self.columns.setdefault(node.attr, True)

    def visit_Call(self, node: ast.Call) -> None:
        name = _called_name(node)
        self.generic_visit(node.func)
        for argument in node.args:
            self.visit(argument)
            if name in _TAKING_COLUMNS or name == "alias":
                self._note(argument, is_read=name != "alias")
        for keyword in node.keywords:
            self.visit(keyword.value)
            if name in ("assign", "agg", "with_columns") and keyword.arg:
                if isinstance(keyword.value, ast.Tuple) and keyword.value.elts:
                    self._note(keyword.value.elts[0], is_read=True)
                self.columns.setdefault(keyword.arg, False)
            elif keyword.arg in _COLUMN_OPTIONS or (
                name in _TAKING_AXES and keyword.arg in ("index", "columns")
            ):
                self._note(keyword.value, is_read=True)
            elif keyword.arg == "name":
                self._note(keyword.value, is_read=False)

    def _note(self, node: ast.expr | None, *, is_read: bool) -> None:
        match node:
            case ast.Constant(value=str(name)):
                self.columns.setdefault(name, is_read)
            case ast.List() | ast.Tuple():
                for item in node.elts:
                    self._note(item, is_read=is_read)
            case ast.Dict():
                for old, new in zip(node.keys, node.values, strict=True):
                    self._note(old, is_read=True)
                    self._note(new, is_read=False)

    def _is_frame(self, node: ast.expr) -> bool:
        match node:
            case ast.Name():
                return node.id in self._frames
            case ast.Subscript(value=inner) | ast.Attribute(value=inner, attr="loc" | "iloc"):
                return self._is_frame(inner)
            case ast.Call() if _called_name(node).startswith(("read_", "scan_", "merge", "concat")):
                return True
            case ast.Call(func=ast.Attribute(value=inner, attr=name)):
                return name not in _SUMMARIES and self._is_frame(inner)
        return False


def _called_name(node: ast.Call) -> str:
    return getattr(node.func, "attr", "") or getattr(node.func, "id", "")

"""Detects code that only selects rows and columns of another frame, and computes nothing."""

from __future__ import annotations

import ast
from typing import Final

_METHODS: Final = """
assign astype bottom_k cast clone collect convert_dtypes copy drop drop_duplicates drop_nulls dropna fill_null fillna
filter first get_group group_by groupby head items last lazy limit melt nlargest nsmallest nth partition_by query
reindex remove rename remove_columns rename_column rename_columns reset_index sample select select_columns set_index
shard skip slice sort sort_index sort_values tail take to_frame to_pandas top_k unique unpivot values with_columns
"""
"""Methods of frames, groups and dictionaries that preserve rows, apart from columns that they set or unpivot."""

_CHOOSING: Final = frozenset(_METHODS.split())
_SPLITTING: Final = ("train_test_split", "shuffle", "resample", "enumerate", "zip")


def chosen_from(statement: ast.stmt, name: str) -> set[str]:
    """The variables from which a statement evidently selects the rows and columns of `name`. A variable that is
    edited in place is its own source.
    """
    pairs: list[tuple[ast.expr, ast.expr]] = []
    for node in ast.walk(statement):
        if isinstance(node, ast.Assign):
            pairs += [(target, node.value) for target in node.targets]
        elif isinstance(node, ast.For):
            pairs.append((node.target, node.iter))
    found, seen, waiting = set[str](), set[str](), {name}
    while waiting:
        each = waiting.pop()
        values = [] if each in seen else [value for pair in pairs for value in _given(*pair, each)]
        seen.add(each)
        if values:
            waiting |= set[str]().union(*map(_chosen, values))
        else:
            found.add(each)
    return found


def _given(target: ast.expr, value: ast.expr, name: str) -> list[ast.expr]:
    """What `name` gets in `target = value`."""
    match target, value:
        case ast.Name(id=each), _ if each == name:
            return [value]
        case (ast.Tuple(elts=targets), ast.Tuple(elts=values)) if len(targets) == len(values):
            return [
                found for each, one in zip(targets, values, strict=True) for found in _given(each, one, name)
            ]
        case ast.Tuple(elts=targets), _:
            return [found for each in targets for found in _given(each, value, name)]
    return []


def _chosen(value: ast.expr) -> set[str]:
    """The variables that an expression selects rows from; for a list or dictionary, those of its frames."""
    match value:
        case ast.Name(id=name):
            return {name}
        case ast.Subscript(value=frame) | ast.Attribute(value=frame):
            frames = [frame]
        case ast.ListComp(elt=frame) | ast.DictComp(value=ast.expr() as frame):
            frames = [frame]
        case ast.List(elts=frames) | ast.Tuple(elts=frames) | ast.Dict(values=frames):
            pass
        case ast.Call(func=ast.Attribute(value=ast.Name(id="pd" | "pandas"), attr="melt"), args=[frame, *_]):
            frames = [frame]
        case ast.Call(func=ast.Attribute(value=frame, attr=method), args=given) if method in _CHOOSING or (
            method in _SPLITTING and not given  # a dataset's own
        ):
            frames = [frame]
        case ast.Call(func=ast.Name(id=function) | ast.Attribute(attr=function), args=frames) if (
            function in _SPLITTING
        ):
            pass
        case _:
            return set()
    return set[str]().union(*map(_chosen, frames))

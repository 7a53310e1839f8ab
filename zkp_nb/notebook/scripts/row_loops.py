"""Recognises a loop over a frame's rows, which tracking takes as one statement.

The translator turns such a loop into one plan, as it does for a cell. Traced iteration by iteration, each row would
make a step of its own, and a weak one, since its label comes from the data.
"""

from __future__ import annotations

import ast
import builtins
import re
from functools import lru_cache
from typing import Final

from zkp_nb.frontends.python.files import called_name

_OVER_ROWS: Final = re.compile(
    r"(enumerate\()?[\w.]+\.(index|iterrows\(\)|itertuples\(.*\)|iter_rows\(.*\))\)?"
)
_OVER_POSITIONS: Final = re.compile(r"range\(len\(([\w.]+)\)\)")
_INDEXERS: Final = ("loc", "iloc", "at", "iat")
_TRACED_CALL: Final = re.compile(
    r"(to|write|sink|read|scan|from)_\w+|sql|query|execute|commit|prove|deliver|request_signature"
)
"""Names of calls that may read or write a file, or ask for a proof."""


def is_row_loop(node: ast.AST) -> bool:
    """Returns whether a node is a loop over rows, none of whose iterations needs to be traced."""
    return isinstance(node, ast.For) and _is_plain_row_loop(node)


@lru_cache(maxsize=1024)
def _is_plain_row_loop(loop: ast.For) -> bool:
    return _goes_over_rows(loop) and not any(map(_needs_tracing, ast.walk(loop)))


def _goes_over_rows(loop: ast.For) -> bool:
    items = ast.unparse(loop.iter)
    if positions := _OVER_POSITIONS.fullmatch(items):  # They may be those of a list.
        code = ast.unparse(loop)
        return any(f"{positions[1]}.{indexer}[" in code for indexer in _INDEXERS)
    return bool(_OVER_ROWS.fullmatch(items))


def _needs_tracing(node: ast.AST) -> bool:
    match node:
        case ast.Return() | ast.Yield() | ast.YieldFrom() | ast.Await() | ast.With():
            return True
        case ast.Name(id="zkp") | ast.Attribute(attr="zkp"):
            return True
        case ast.Call(func=ast.Name(id=name)):
            return not hasattr(builtins, name)  # The user's function may do any of that.
        case ast.Call():
            return bool(_TRACED_CALL.fullmatch(called_name(node)))
    return False

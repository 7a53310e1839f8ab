"""Tells from a script whether the column names of a frame are a header, and so cannot be cell values."""

from __future__ import annotations

import ast

from zkp_nb.frontends.python.files import called_name, reads_a_file, statements_of
from zkp_nb.frontends.python.slicing import written_by


def has_own_header(variable: str, source: str) -> bool:
    """Whether a program only ever gives a variable a frame as it was read from a file, or typed in."""
    simple = (node for top in statements_of(source) for node in ast.walk(top) if isinstance(node, ast.stmt))
    writers = [node for node in simple if not hasattr(node, "body") and variable in written_by(node)]
    return bool(writers) and all(map(_loads_a_frame, writers))


def _loads_a_frame(statement: ast.stmt) -> bool:
    match statement:
        case ast.Assign(
            targets=[ast.Name()], value=ast.Call(args=[ast.Dict(keys=keys)], keywords=[]) as call
        ):
            return called_name(call) == "DataFrame" and all(isinstance(key, ast.Constant) for key in keys)
        case ast.Assign(targets=[ast.Name()], value=ast.Call() as call):
            return reads_a_file(call)
    return False

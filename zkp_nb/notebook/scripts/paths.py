"""Finds the texts and the paths in a statement that is about to run, without running any code of the user's."""

from __future__ import annotations

import ast
import os
import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from datetime import date, datetime
from functools import lru_cache
from pathlib import Path, PurePath
from typing import Any, Final

from zkp_nb.frontends.python.files import called_name
from zkp_nb.frontends.python.slicing import outside_functions
from zkp_nb.notebook.scripts.cell_synthesis import is_compound

_TABLE_FILE: Final = re.compile(
    r"\.(arrow|avro|csv|dta|feather|ipc|jsonl|ndjson|ods|orc|parquet|pq|sav|tsv|xlsx?)(\.(bz2|gz|xz|zip|zst))?$",
    re.IGNORECASE,
)
_MAY_WRITE: Final = re.compile(r"(to|write|sink)_\w+")
_PLAIN: Final = (str, int, float, bool, date, datetime, type(None))
_FUNCTIONS: Final[dict[str, Any]] = {
    "Path": Path,
    "str": str,
    "os.path.join": os.path.join,
    "pathlib.Path": Path,
}
_METHODS: Final = ("as_posix", "format", "joinpath", "strip", "with_suffix")


@lru_cache(maxsize=4096)
def calls_in(statement: ast.stmt) -> tuple[ast.Call, ...]:
    """Returns the calls that a simple statement makes itself."""
    nodes = () if is_compound(statement) else outside_functions(statement)
    return tuple(node for node in nodes if isinstance(node, ast.Call))


@lru_cache(maxsize=4096)
def writing_calls(statement: ast.stmt) -> tuple[ast.Call, ...]:
    """Returns the calls of a statement whose names say that they may write a table."""
    return tuple(call for call in calls_in(statement) if _MAY_WRITE.fullmatch(called_name(call)))


def table_paths(call: ast.Call, values: Mapping[str, Any]) -> Iterator[str]:
    """Yields the arguments of a call that are the paths of tables, by their suffix or by the call's name."""
    for argument in (*call.args, *(keyword.value for keyword in call.keywords)):
        path = text_of(argument, values)
        if path and (is_table_file(path) or called_name(call).endswith(("_dataset", "_parquet", "_json"))):
            yield path


def is_table_file(path: str) -> bool:
    """Whether the name of a file says that it holds a table, which may be compressed."""
    return bool(_TABLE_FILE.search(path))


def state_of(path: str) -> tuple[int, int] | None:
    """Returns a value that changes when a file is written; None if there is no such file."""
    with suppress(OSError, ValueError):
        status = os.stat(path)
        return status.st_mtime_ns, status.st_size
    return None


def text_of(node: ast.expr, values: Mapping[str, Any]) -> str | None:
    """Returns the string or the path that an expression will give; None if it takes more than plain values."""
    with suppress(LookupError, TypeError, ValueError, AttributeError):
        if isinstance(value := _value_of(node, values), str | PurePath):
            return os.fspath(value)
    return None


def _value_of(node: ast.expr, values: Mapping[str, Any]) -> Any:
    match node:
        case ast.Constant(value=value):
            return value
        case ast.Name() | ast.Attribute() if ast.unparse(node) in values:
            return _plain(values[ast.unparse(node)])
        case ast.Subscript(value=ast.Name(id=name), slice=key) if type(values.get(name)) in (
            dict,
            list,
            tuple,
        ):
            return _plain(values[name][_value_of(key, values)])
        case ast.JoinedStr(values=parts):
            return "".join(_value_of(part, values) for part in parts)
        case ast.FormattedValue(value=inner, conversion=conversion, format_spec=spec):
            value = _value_of(inner, values)
            value = repr(value) if conversion == ord("r") else value
            return format(value, _value_of(spec, values) if spec else "")
        case ast.BinOp(left=left, op=ast.Add(), right=right):
            return _value_of(left, values) + _value_of(right, values)
        case ast.BinOp(left=left, op=ast.Div(), right=right):
            return _value_of(left, values) / _value_of(right, values)
        case ast.Call(func=function, args=arguments, keywords=keywords):
            given = [_value_of(argument, values) for argument in arguments]
            named = {keyword.arg or "": _value_of(keyword.value, values) for keyword in keywords}
            if isinstance(function, ast.Attribute) and function.attr in _METHODS:
                return getattr(_value_of(function.value, values), function.attr)(*given, **named)
            return _FUNCTIONS[ast.unparse(function)](*given)
    raise LookupError


def _plain(value: object) -> object:
    if type(value) in _PLAIN or type(value).__module__.startswith("pathlib"):
        return value
    raise LookupError

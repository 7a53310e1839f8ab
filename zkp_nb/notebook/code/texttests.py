"""Tests of texts, `d.name.str.startswith("A")`, asked of the different values of a column: these satisfy it, or not.

Only methods of pandas that look at one text each are called, with constants.
"""

from __future__ import annotations

import ast
import operator
from collections.abc import Callable, Sequence
from typing import Any, Final

from zkp_nb.statements.expressions.values import COMMON

_MAX_TOLD: Final = 12
"""Values that a statement tells."""

_MAX_DIFFERENT: Final = 10_000
"""Values of a column that are looked at."""

_OF_TEXTS: Final = (
    "contains", "startswith", "endswith", "match", "fullmatch", "count", "find", "len", "get", "slice", "split",
    "rsplit", "replace", "lower", "upper", "title", "capitalize", "casefold", "strip", "lstrip", "rstrip",
    "extract", "isdigit", "isnumeric", "isdecimal", "isalpha", "isalnum", "isupper", "islower", "istitle", "isspace",
)  # fmt: skip
_OF_VALUES: Final = ("isin", "eq", "ne", "gt", "ge", "lt", "le", "fillna", "between")
_OF_POLARS: Final = {
    "starts_with": "startswith", "ends_with": "endswith", "to_lowercase": "lower", "to_uppercase": "upper",
    "strip_chars": "strip", "len_chars": "len", "is_in": "isin", "is_between": "between",
}  # fmt: skip
"""The same methods under the names that polars has for them."""

_COMPARISONS: Final[dict[type[ast.cmpop], Callable[[Any, Any], Any]]] = {
    ast.Eq: operator.eq, ast.NotEq: operator.ne, ast.Gt: operator.gt, ast.GtE: operator.ge, ast.Lt: operator.lt,
    ast.LtE: operator.le,
}  # fmt: skip


def texts_of(test: ast.expr) -> ast.expr | None:
    """The column of whose texts a test asks something; None where it asks something else."""
    found = None
    node: ast.expr | None = test
    while node is not None:
        match node:
            case ast.Attribute(value=column, attr="str"):
                found = node = column
            case ast.Call(func=inner) | ast.Attribute(value=inner) | ast.Subscript(value=inner):
                node = inner
            case ast.Compare(left=inner):
                node = inner
            case _:
                node = None
    return found


def satisfying(
    test: ast.expr, column: ast.expr, counted: Any, constant: Callable[[ast.expr], Any]
) -> tuple[list[str], bool]:
    """The texts of a column that satisfy a test; or those that do not, where these are fewer, which the flag says.

    Args:
        column: the column of which the test asks.
        counted: what `value_counts` gives for it, in pandas or polars.
        constant: reads an argument.

    Raises:
        ValueError: none does, or they are many, or few rows hold one: they are told to everybody.
        Exception: the test does something else than to look at each text; pandas may raise any error.
    """
    counts = dict(counted.iter_rows() if hasattr(counted, "iter_rows") else counted.items())
    counts = {value: rows for value, rows in counts.items() if isinstance(value, str)}
    if len(counts) > _MAX_DIFFERENT:
        raise ValueError
    holds = _satisfy(test, column, [*counts], constant)
    yes, no = (
        [each for each, held in zip(counts, holds, strict=True) if held == side] for side in (True, False)
    )
    others = len(yes) > len(no)
    told = no if others else yes
    if not yes or len(told) > _MAX_TOLD or min(map(counts.__getitem__, told), default=COMMON) < COMMON:
        raise ValueError("None satisfy it, or many, or few rows hold one.")
    return told, others


def _satisfy(
    test: ast.expr, column: ast.expr, values: Sequence[str], constant: Callable[[ast.expr], Any]
) -> list[bool]:
    found = evaluated(test, column, values, constant)
    if found.dtype.kind != "b":
        raise ValueError
    return list(found)


def evaluated(
    value: ast.expr, column: ast.expr, values: Sequence[str], constant: Callable[[ast.expr], Any]
) -> Any:
    """What code makes of some texts, as pandas has it; raises as `satisfying`."""
    import pandas as pd

    texts = pd.Series(values, dtype="str")
    own = ast.dump(column)

    def read(node: ast.expr) -> Any:
        if ast.dump(node) == own:
            return texts
        match node:
            case ast.Attribute(value=inner, attr="str"):
                return read(inner).str
            case ast.Subscript(
                value=ast.Call(func=ast.Attribute(attr="extract")) as inner, slice=ast.Constant(value=group)
            ):
                return read(inner)[group]
            case ast.Subscript(value=ast.Attribute(attr="str") as inner, slice=ast.Slice() as part):
                ends = (None if end is None else constant(end) for end in (part.lower, part.upper, part.step))
                return read(inner)[slice(*ends)]
            case ast.Subscript(value=ast.Attribute(attr="str") as inner, slice=place):
                return read(inner)[constant(place)]
            case ast.Compare(left=left, ops=[op], comparators=[right]) if type(op) in _COMPARISONS:
                return _COMPARISONS[type(op)](read(left), constant(right))
            case ast.Call(func=ast.Attribute(value=inner, attr=method), args=args, keywords=words):
                method = _OF_POLARS.get(method, method)
                known = _OF_TEXTS if isinstance(inner, ast.Attribute) and inner.attr == "str" else _OF_VALUES
                if method in known:
                    given = {word.arg or "": constant(word.value) for word in words}
                    return getattr(read(inner), method)(*map(constant, args), **given)
        raise ValueError

    return read(value)

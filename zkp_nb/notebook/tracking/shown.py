"""Results that are not frames in variables: what a cell only displays, scalars, plain columns and arrays."""

from __future__ import annotations

import ast
import re
from datetime import date
from numbers import Real
from typing import Any, Final, NamedTuple

import numpy as np
import pyarrow as pa

from zkp_nb.frontends.python.files import statements_of
from zkp_nb.notebook.tracking.versions import is_followed
from zkp_nb.table.frames import is_matrix, is_series

SHOWN: Final = "_shown"
"""The variable that the last expression of a cell is taken to assign."""

MAX_MATRIX_COLUMNS: Final = 256
"""A wider array, such as the counts of words, takes too long to copy and hash after a cell."""

_PREPARES: Final = re.compile(r"transform\(|train_test_split\(")


class LastExpression(NamedTuple):
    """The expression whose value a cell displays.

    Attributes:
        assigned: the cell, with that value assigned to `SHOWN`.
    """

    code: str
    line: int
    assigned: str


def last_expression(cell: str) -> LastExpression | None:
    """The last statement of a cell, if it is an expression on lines of its own."""
    last = next(reversed(statements_of(cell)), None)
    if not isinstance(last, ast.Expr) or last.col_offset:
        return None
    lines = cell.split("\n")
    lines[last.lineno - 1] = f"{SHOWN} = {lines[last.lineno - 1]}"
    return LastExpression(ast.unparse(last), last.lineno, "\n".join(lines))


def is_plain_column(value: Any) -> bool:
    """Whether it is a Series, and not a mask."""
    return is_series(value) and str(value.dtype).lower() not in ("bool", "boolean")


def is_prepared_matrix(value: object, code: str) -> bool:
    """Whether it is a matrix that some code has transformed or split with scikit-learn."""
    return is_matrix(value) and bool(_PREPARES.search(code))


def as_table(value: Any) -> object:
    """A displayed value as something that can be committed: a scalar is a table of one cell. None for all else."""
    if is_followed(value) or is_plain_column(value):
        return value
    return pa.table({"value": [value]}) if isinstance(value, (Real, date, np.bool_)) else None

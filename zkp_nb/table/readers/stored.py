"""Values that a database or a statistics program stores with their types."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from contextlib import suppress
from typing import Any, TypeAlias

import numpy as np
import pyarrow as pa

Value: TypeAlias = int | float | str | bytes | None
Array: TypeAlias = "pa.Array[Any]"


def to_text(value: Value) -> str | None:
    """A number with all its digits, or a string itself."""
    if value is None:
        return None
    return repr(value).removesuffix(".0") if isinstance(value, float) else str(value)


def without_markers(
    values: Sequence[Value], markers: Collection[str], is_float32: bool = False
) -> Sequence[Value]:
    """With None in place of the user's markers of missing values. Numbers are compared as numbers."""
    if not markers:
        return values
    nulls: set[Value] = {*markers}
    for marker in markers:
        with suppress(ValueError):
            nulls.add(int(marker))
            continue
        with suppress(ValueError):
            nulls.add(float(np.float32(marker)) if is_float32 else float(marker))
    return [
        None if (value.strip() if isinstance(value, str) else value) in nulls else value for value in values
    ]

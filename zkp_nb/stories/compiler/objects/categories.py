"""Notices code whose meaning depends on which categories the data have.

Such code is unknown in the run with placeholders, so its outputs get a template that lists the categories.
"""

from __future__ import annotations

from typing import Final

import pandas as pd

from zkp_nb.frontends.categories import PLACEHOLDER
from zkp_nb.stories.compiler.objects.values import Foreign, Value, parts_of
from zkp_nb.stories.compiler.session import current

_COUNTING: Final = ("len", "size", "width", "enumerate", "eq", "ne", "lt", "le", "gt", "ge")
_NAMING: Final = ("in", "get", "reindex", "filter", "drop", "rename", "isin", "intersection", "difference")
"""These accept a label that is not there."""


def _labels_in(value: Value) -> list[Value]:
    parts = (
        vars(part).get("columns", vars(part).get("cols")) if _is_table(part) else part
        for part in parts_of(value)
    )
    labels = parts_of([[*part] if isinstance(part, pd.Index) else part for part in parts])
    return [label for label in labels if isinstance(label, str | int | float)]


def _is_table(value: Value) -> bool:
    return "cols" in getattr(value, "__dict__", ())


def has_placeholder(value: Value) -> bool:
    """Whether it is or has a label that stands for any category."""
    return current().has_placeholders and any(PLACEHOLDER.search(str(label)) for label in _labels_in(value))


def unknown_probe(operation: str, owner: Value, arguments: Value) -> Foreign | None:
    """The result of an operation that counts categories, or asks for one that the dummy data lack; else None."""
    if operation not in (*_COUNTING, *_NAMING) or not has_placeholder(owner):
        return None
    if operation in _NAMING:
        if {*_labels_in(arguments)} <= {*_labels_in(owner)}:
            return None
    elif operation not in ("size", "width") and any(map(_is_table, parts_of(owner))):
        is_row = getattr(type(owner), "dimensions", 1) < 1 or isinstance(owner, dict)
        if not is_row:
            return None
    return current().unknown("The code treats the categories one by one.")

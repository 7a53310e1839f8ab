"""Python's lists, sets and dictionaries of a column's values.

An array or a series stands for each, with its `container` set. It then has the operators and methods of the container,
and no others: `-` of two sets is their difference, and `+` of two lists joins them.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, Final

import numpy as np

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.numpy.arrays import Array, as_array
from zkp_nb.frontends.pandas.merging import concat
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.pandas.values import Values, method

_SET_METHODS: Final = {
    "difference": "sub",
    "intersection": "and",
    "union": "or",
    "symmetric_difference": "xor",
}
_LIST_OPERATORS: Final = ("add", "mul", "eq", "ne", "lt", "le", "gt", "ge")


@method(Series)
def as_set(self: Series) -> Any:
    """What `set` gives."""
    return self if self.container is set else self.unique().as_container(set)


@method(Table)
def container_method(self: Table, name: str) -> Callable[..., Any]:
    """A method of the container that it stands for."""
    if name == "copy":
        return self.but
    if self.container is set and name in _SET_METHODS:
        return lambda other: _of_sets(_SET_METHODS[name], self, other.as_argument_of("set"))
    if self.container is dict and name in ("get", "items"):
        found: Callable[..., Any] = getattr(self, name)
        return found
    if self.container is dict and name in ("keys", "values"):
        return lambda: self.index.as_set() if name == "keys" else self.tolist()
    raise Unsupported(f"`{name}` of a list, set or dictionary is not supported.")


@method(Values)
def container_operator(_: Values, name: str, left: Any, right: Any) -> Any:
    """An operator with a container on one side; None if numpy or pandas applies it to each value."""
    kinds = [each.container if isinstance(each, Values) else type(each) for each in (left, right)]
    if kinds == [set, set] and isinstance(left, Series) and isinstance(right, Series):
        return _of_sets(name, left, right)
    if kinds == [list, list] and name == "add" and isinstance(left, Array) and isinstance(right, Array):
        return _joined(left, right).tolist()
    has_array = any(
        isinstance(each, np.ndarray) or (isinstance(each, Values) and each.dimensions and not each.container)
        for each in (left, right)
    )
    if set not in kinds and dict not in kinds and (has_array or name not in _LIST_OPERATORS):
        return None
    raise Unsupported("This operator of a list, set or dictionary is not supported.")


def _of_sets(name: str, left: Any, right: Any) -> Any:
    left, right = as_array(left), as_array(right)
    if left.col.nullable and right.col.nullable:
        raise Unsupported("Sets with missing values cannot be combined: Python tells one NaN from another.")
    match name:
        case "sub":
            found = left[~left.isin(right)]
        case "and":
            found = left[left.isin(right)]
        case "or":
            found = _joined(left, right).unique()
        case "xor":
            found = _joined(left[~left.isin(right)], right[~right.isin(left)])
        case _:
            raise Unsupported("This operator of sets is not supported.")
    # The values of one column no longer tell what it holds.
    return found.but(distinct_of=None).as_container(set)


def _joined(left: Any, right: Any) -> Any:
    return as_array(concat([each.as_type(Series) for each in (left, right)], ignore_index=True))

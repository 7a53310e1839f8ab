"""Stand-ins for arrays of one and two dimensions. They are series and frames that align by position."""

from __future__ import annotations

from collections.abc import Iterable
from functools import reduce
from typing import Any, ClassVar

import numpy as np

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import arithmetic, conditions, conversions, times
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.scalars import Row, Scalar
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.pandas.table import Table
from zkp_nb.frontends.pandas.values import labels_index, method
from zkp_nb.frontends.relations.rows import Rows
from zkp_nb.frontends.symbolic import CONTEXT, Symbolic, refusal
from zkp_nb.util.reasons import Reason


class _Positional(Table):
    by_position = True

    def __getitem__(self, key: Any) -> Any:
        if isinstance(self, Array) and isinstance(key, tuple) and key[1:] == (None,):
            return matrix_of(self.iloc[key[0]])
        found = as_array(self.iloc[key])
        return found.as_container(list) if self.container is list and isinstance(key, slice) else found

    def __setitem__(self, key: Any, value: Any) -> None:
        before = self.cols
        self.iloc[key] = value
        if self.container or not c.is_general():
            return
        for col in before if not isinstance(value, int) else ():
            c.note_type_use(col, is_exact=True)
        if any(old.kind == "int" and new.kind != "int" for old, new in zip(before, self.cols, strict=True)):
            self.forget(
                Reason("An array of integers would cut this value.", "Convert it with `astype(float)` first.")
            )

    def reshape(self, *shape: Any) -> Any:
        shape = tuple(shape[0]) if isinstance(shape[0], tuple | list) else shape
        if len(shape) == 2 and isinstance(shape[1], int) and shape[1] == len(self.cols):
            return matrix_of(self)
        if len(shape) == 1:
            return self.ravel()
        raise Unsupported("This change of shape is not supported.")

    def ravel(self) -> Any:
        return as_array(
            self if len(self.cols) == 1 else self.as_type(DataFrame).stack(future_stack=True), Array
        )

    flatten = ravel

    def toarray(self) -> Any:
        return self

    todense = toarray


class Array(_Positional, Series):
    """One dimension. It also stands for a list of the values of a column."""

    dimensions: ClassVar[float] = 0.9

    def sort(self) -> None:
        if vars(self).get("distinct_of") is not self.col:
            raise Unsupported("`sort` may change the column behind this array.", todo="Use `np.sort`.")
        self.become(self.sort_values())


class Matrix(_Positional, DataFrame):
    """Two dimensions."""

    dimensions: ClassVar[float] = 1.9

    def argmax(self, axis: int | None = None) -> Any:
        if axis not in (1, -1):
            raise Unsupported("`argmax` of a matrix is supported only with `axis=1`.")
        return as_array(self.as_type(DataFrame).idxmax(axis=1), Array)


def matrix(rows: Rows, cols: Iterable[Col]) -> Matrix:
    """Columns as an array."""
    listed = list(cols)
    return Matrix(rows, None, range(len(listed)), listed)


def matrix_of(value: Any) -> Matrix:
    """A frame, a series or an array with two dimensions."""
    if not isinstance(value, Table):
        raise Unsupported(getattr(value, "reason", "The values are in no committed table."))
    found: Matrix = as_array(value, Matrix)
    return found


def as_array(value: Any, cls: type | None = None) -> Any:
    """The values of a stand-in without their labels."""
    if not isinstance(value, Table):
        return value.values if isinstance(value, Row) else value
    cls = cls or (Matrix if isinstance(value, DataFrame) else Array)
    return value.as_type(cls, columns=labels_index(range(len(value.cols)) if cls is Matrix else [None]))


def has_stand_in(value: Any) -> bool:
    """Whether an argument is or holds one."""
    if isinstance(value, np.ndarray) and value.dtype == object:
        return any(map(has_stand_in, value.flat))
    return any(map(has_stand_in, value)) if isinstance(value, list | tuple) else isinstance(value, Symbolic)


def with_item(array: Any, key: Any, value: Any) -> Any:
    """Assigns into a real array, and returns it. For scalars of the data, it is a copy that holds objects."""
    if not has_stand_in(value):
        array[key] = value
        return array
    # The second reading takes the numbers from the session, since a plan may have no room for all statistics.
    if not c.is_general() and not CONTEXT.get().guess("statistics in arrays are followed"):
        raise Unsupported("The array holds values of the data.")
    dtype = (array.dtype.metadata or {}).get("dtype", array.dtype)
    if array.dtype != object:
        array = array.astype(np.dtype(object, metadata={"dtype": dtype}))
    given = [*value] if isinstance(value, Row | list | tuple | np.ndarray) else [value]
    cells = np.empty(len(given), object)
    for at, col in enumerate(map(c.constant, given)):
        if not c.is_known(col):
            raise refusal(given[at], "The array holds a value that cannot be proven.")
        cells[at] = Scalar(conversions.cast(col, dtype))
    array[key] = cells if isinstance(array[key], np.ndarray) else cells.item()
    return array


@method(Table, names="tolist to_list")
def tolist(self: Table) -> Any:
    return as_array(self).as_container(list)


@method(Table)
def to_numpy(self: Table, dtype: Any = None) -> Any:
    return as_array(self if dtype is None else self.astype(dtype))


@method(Table, names="dot __matmul__")
def dot(self: Table, other: Any) -> Any:
    if isinstance(self, Series):
        if isinstance(other, Row):
            return _dot_of_row(other, self)
        if isinstance(other, DataFrame):
            return other.mul(self, axis=0).sum(skipna=False).rename(self.name)
        return (self * other).sum(skipna=False)
    if isinstance(other, DataFrame) or getattr(other, "ndim", 1) != 1:
        raise Unsupported("The product of two matrices is not supported.")
    total = reduce(arithmetic.add, map(arithmetic.multiply, map(c.number, self.cols), self.spread(other)))
    return self.as_type(Array if self.by_position else Series, columns=labels_index([None]), cols=[total])


@method(Row, names="dot __matmul__ __rmatmul__")
def _dot_of_row(self: Row, other: Any) -> Scalar:
    """pandas raises unless both sides have the same labels, and numpy unless they are equally long."""
    if isinstance(other, Series):
        by_place = self.by_position or other.by_position
        cells = [
            other.iloc[place] if by_place else other.loc[label] for place, label in enumerate(self.columns)
        ]
        total = _dot_of_row(self, cells).col
        return Scalar(conditions.require_count(other, None, "=", len(cells), total, ValueError))
    if not isinstance(other, Row | list | tuple | np.ndarray) or len(other) != len(self):
        raise Unsupported("This product is supported only for two vectors of the same length.")
    is_labelled = isinstance(other, Row) and not (self.by_position or other.by_position)
    if is_labelled and {*self.columns} != {*getattr(other, "columns", ())}:
        raise Unsupported("The two sides of the product have different labels.")
    return Scalar(
        reduce(arithmetic.add, map(arithmetic.multiply, map(c.number, self.cols), self.spread(other)))
    )


def _values(table: Table) -> Any:
    has_zone = table.ndim == 1 and any(map(times.has_local_clock, table.cols))
    return as_array(table.each(times.utc_time) if has_zone else table)


for _name, _getter in (("values", _values), ("array", as_array)):
    setattr(Table, _name, property(_getter))

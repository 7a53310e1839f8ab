"""Named columns over rows: the state of frames and series, and its conversion to and from other libraries."""

from __future__ import annotations

import operator
from collections.abc import Iterable, Mapping
from dataclasses import replace
from typing import Any, Final, Self

from zkp_nb.formats.plan.expressions import Expr, Unsupported
from zkp_nb.frontends.numpy.arrays import as_array
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas import conditions
from zkp_nb.frontends.pandas import frame as pandas_frame
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.table import stored
from zkp_nb.frontends.polars import nans
from zkp_nb.frontends.polars.expressions import condition, evaluated
from zkp_nb.frontends.polars.values import Scope, Value, masked, sort_keys
from zkp_nb.frontends.relations.drawing import count_of, draw_polars_sample, fraction_of
from zkp_nb.frontends.relations.rows import Rows
from zkp_nb.frontends.symbolic import CONTEXT, Result, Symbolic, ignore

_NO_ORDER: Final = (
    "If it takes the first or last rows after a `join`, sort them after the join, "
    'or pass `maintain_order="left"`: polars otherwise promises no order.'
)


class Table(Symbolic):
    """The methods that select and order rows are the same for frames and series."""

    def __init__(self, rows: Rows, cols: Mapping[str, Col] | Iterable[tuple[str, Col]]) -> None:
        self.rows, self.cols = rows, {name: masked(stored(col, name)) for name, col in dict(cols).items()}

    def made(self, rows: Rows, cols: Mapping[str, Col] | Iterable[tuple[str, Col]]) -> Self:
        """Another one of its class."""
        return type(self)(rows, cols)

    def with_rows(self, rows: Rows) -> Self:
        """The same columns over rows that were selected from its own, or sorted."""
        same = rows.members is self.rows.members
        return self.made(
            rows, {name: col if same else col.moved(col.expr) for name, col in self.cols.items()}
        )

    @property
    def scope(self) -> Scope:
        """What its expressions read."""
        return Scope(self.rows, self.cols)

    def values(self, *inputs: Any, **named: Any) -> list[Value]:
        """The columns of some expressions."""
        return evaluated(self.scope, inputs, named)

    def for_plan(self) -> list[tuple[str, Expr]]:
        """Its columns, for an operator that makes new rows."""
        return [(name, col.expr) for name, col in self.cols.items()]

    def brought(self, col: Col, rows: Rows) -> Col:
        """A column over other rows, matched with its own by position."""
        if rows.members is self.rows.members and rows.order == self.rows.order:
            return col
        found = rows.lookup(col.expr, [rows.position()], [self.rows.position()])
        col = col.moved(found, nullable=rows.count is None or rows.count != self.rows.count)
        if not c.is_general() or rows.members is self.rows.members:
            return col
        return self.require_height("=", Col(rows.scalar("count"), "int", False), col)

    def require_height(self, comparison: str, count: Col | int, value: Col, error: c.Error = None) -> Col:
        """A value that needs the number of rows to compare in this way."""
        if self.is_one_row and (comparison, count) in (("=", 1), (">", 0)):
            return value
        return conditions.require_count(self.as_pandas(), None, comparison, count, value, error)

    @property
    def is_one_row(self) -> bool:
        """Whether it has exactly one row on any data."""
        return not self.rows.key and len(self.rows.members.lineage) == 1

    def is_empty(self) -> Any:
        return self.as_pandas().empty

    def as_result(self) -> Result:
        found: Result = self.as_pandas().each(nans.as_null).as_result()
        return found

    def as_pandas(self) -> Any:
        """The stand-in of pandas with the same columns."""
        cols = (replace(each, dtype=None, masked=False, null_is_none=False) for each in self.cols.values())
        return pandas_frame.DataFrame(self.rows, None, self.cols, cols)

    def forget(self, reason: str) -> None:
        self.cols = {name: c.opaque(reason, col.kind) for name, col in self.cols.items()}

    def to_pandas(self, **options: Any) -> Any:
        ignore(options, "use_pyarrow_extension_array date_as_object")
        return self.as_pandas().each(nans.as_null)

    def to_numpy(self) -> Any:
        return as_array(self.to_pandas())

    def clone(self) -> Self:
        return self.made(self.rows, self.cols)

    rechunk = shrink_to_fit = to_arrow = clone

    def pipe(self, function: Any, *args: Any, **options: Any) -> Any:
        return function(self, *args, **options)

    def filter(self, *predicates: Any, **constraints: Any) -> Self:
        return self.with_rows(self.rows.filter(condition(self.scope, predicates, constraints).expr))

    def sorted_by(
        self, by: Any, descending: Any = False, nulls_last: Any = False, *, stable: bool = False
    ) -> Self:
        """In the order of some expressions."""
        keys = sort_keys((each.in_rows() for each in evaluated(self.scope, by)), descending, nulls_last)
        return self.with_rows(self.rows.sort(keys, stable=stable))

    def reverse(self) -> Self:
        return self.with_rows(self.rows.reverse())

    def slice(self, offset: int, length: int | None = None) -> Self:
        if length is not None and length < 0:
            return self.slice(offset).head(length)
        if offset < 0:
            last = self.tail(-offset)
            return last if length is None else last.head(length)
        if self.rows.firm == 0 and CONTEXT.get().is_checked_by_run:
            CONTEXT.get().advice.append(_NO_ORDER)
        return self.with_rows(self.rows.limit(length, offset))

    def head(self, n: int = 5) -> Self:
        return self.slice(0, n) if n >= 0 else self.reverse().slice(-n).reverse()

    limit = head

    def tail(self, n: int = 5) -> Self:
        if self.rows.count is not None and n >= 0:
            return self.slice(max(self.rows.count - n, 0))
        return self.reverse().head(n).reverse() if n >= 0 else self.slice(-n)

    def sample(
        self,
        n: int | None = None,
        *,
        fraction: float | None = None,
        with_replacement: bool = False,
        shuffle: bool | None = None,
        seed: int | None = None,
    ) -> Self:
        """Without `shuffle`, polars promises no order. Its usual one is proven if the data have it."""
        if with_replacement:
            raise Unsupported("Which rows a sample with replacement has cannot be proven.")
        total = count_of(self)
        size = (
            operator.index(1 if n is None else n)
            if fraction is None
            else fraction_of(total, fraction, "floor")
        )
        if size == total and not shuffle:
            return self.clone()
        rows = replace(draw_polars_sample(total, seed, size), is_sorted=shuffle is not False).of(self.rows)
        return self.with_rows(replace(rows, firm=0) if shuffle is None else rows)

    def gather_every(self, n: int, offset: int = 0) -> Self:
        later = self.slice(offset)
        place = Col(self.rows.position(), "int", nullable=False)
        test = c.computed("=", "bool", c.computed("%", "int", place, n), offset % n)
        return later.with_rows(later.rows.filter(test.expr))

    def sliced(self, key: Any) -> Self:
        """`[start:stop:step]`."""
        start, stop, step = key.start or 0, key.stop, key.step or 1
        if step == -1 and key.start is None and stop is None:
            return self.reverse()
        if step < 0 or (stop is not None and start < 0 <= stop):
            raise Unsupported("This slice is not supported.")
        found = self.slice(start, stop if stop is None or stop < 0 else max(stop - start, 0))
        return found if step == 1 else found.gather_every(step)

"""The stand-in for a Series. Most methods are added by the other modules of the package."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any, ClassVar, Self

import pandas as pd

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.table import Level, Table
from zkp_nb.frontends.pandas.values import Values, labels_index
from zkp_nb.frontends.relations.rows import Rows
from zkp_nb.frontends.symbolic import CONTEXT


class Series(Table):
    """One column with an index."""

    dimensions: ClassVar[float] = 1
    ndim = 1

    def __init__(self, rows: Rows, index: Sequence[Level] | None, name: Any, col: Col) -> None:
        super().__init__(rows, index, [name], [col])

    @property
    def name(self) -> Any:
        return self.columns[0]

    @name.setter
    def name(self, name: Any) -> None:
        self.columns = labels_index([name])

    @property
    def dtype(self) -> Any:
        return c.shown_dtype(self.col)

    dtypes = dtype

    def attribute(self, name: str) -> Any:
        labels, key = vars(self).get("group_name", (None, None))
        has_labels = not (self.by_position or self.container) and self.levels[0].col.kind == "string"
        if has_labels and not name.startswith("_") and not hasattr(pd.Series, name):
            return self.loc[name]
        return key if name == "name" and labels is self.columns else super().attribute(name)

    def holding(self, col: Col) -> Self:
        """Other values under the same name and index."""
        return self.but(cols=[col])

    def called(self, name: Any) -> Self:
        """The same values under another name."""
        return self.but(columns=labels_index([name]))

    def widened(self, other: Values) -> Self:
        other = (
            other.to_series()
            if other.dimensions == 0.5 and not other.by_position and c.is_general()
            else other
        )
        if other.dimensions != 1 or other is self:
            return self
        assert isinstance(other, Series)
        return self.with_rows_of(other).called(self.name if self.name == other.name else None)

    def spread(self, other: Any) -> list[Col]:
        return [self.column_from(other)]

    def as_scalar(self) -> Col:
        """Inside a group-by, a series of one value counts as that value, as `mode()` often does."""
        if self.by_position or not self.group_scope:
            return super().as_scalar()
        found: Col = self.iloc[0].col
        return found

    def lists_values(self) -> bool:
        """Whether it holds the distinct values of a column, and those are known. Then a loop can run over them."""
        is_distinct = self.__dict__.get("distinct_of") is self.col and self.container is not dict
        return is_distinct and self.col.values() is not None and not c.is_general()

    def __iter__(self) -> Iterator[Any]:
        if (labels := CONTEXT.get().fixed_values(self)) is not None:
            return iter(labels)
        if not self.lists_values():
            raise Unsupported("The code loops over values of the data.")
        CONTEXT.get().computed = True
        values = [value for value in self.col.values() or () if self.col.nullable or not pd.isna(value)]
        order = self.rows.order
        if order and order[0].expr == self.col.expr:
            nulls = [value for value in values if pd.isna(value)]
            values = sorted((value for value in values if not pd.isna(value)), reverse=order[0].descending)
            values = nulls + values if order[0].nulls_first else values + nulls
        elif order and order == self.every_row.reverse().order:
            values.reverse()
        return iter(values)

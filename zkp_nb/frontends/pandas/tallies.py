"""`frame.apply(Counter)`: a series with a counter of the values of each column."""

from __future__ import annotations

from typing import Any

from zkp_nb.formats.plan.expressions import Unsupported
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.conditions import row_count
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.scalars import of_cells
from zkp_nb.frontends.symbolic import Symbolic

_REWRITE = "Use `melt` and `crosstab`."


class Tallies(Symbolic):
    """The counters. `apply(pd.Series)` makes a frame of them, from which the code must pick the values by name."""

    def __init__(self, frame: DataFrame, *, is_frame: bool = False) -> None:
        self._frame, self._is_frame = frame.but(), is_frame

    def attribute(self, name: str) -> Any:
        if name != "apply" or self._is_frame:
            raise Unsupported(f"`{name}` of counters is not supported.", todo=_REWRITE)
        return self._expand

    def _expand(self, func: Any) -> Tallies:
        if getattr(func, "__name__", "") != "Series":
            raise Unsupported("Only `pd.Series` can be applied to counters.", todo=_REWRITE)
        return Tallies(self._frame, is_frame=True)

    def __getitem__(self, labels: Any) -> DataFrame:
        if not (self._is_frame and isinstance(labels, list)) or any(
            c.constant(label).nullable for label in labels
        ):
            raise Unsupported("This selection from counters is not supported.", todo=_REWRITE)
        columns = [self._counts_of(label) for label in labels]
        return of_cells(self._frame.columns, labels, [*zip(*columns, strict=True)])

    def _counts_of(self, label: Any) -> list[c.Col]:
        """Null for a column that lacks the value. If all do, pandas raises."""
        counts = [row_count(self._frame, a.compare("=", col, c.constant(label))) for col in self._frame.cols]
        occurs = [a.compare(">", count, c.constant(0)) for count in counts]
        cells = [c.case([pair], c.constant(None)) for pair in zip(occurs, counts, strict=True)]
        return [c.require(c.logic("or", occurs), cell, KeyError) for cell in cells]

"""A table as the front ends read it."""

from __future__ import annotations

from dataclasses import dataclass, field, replace
from functools import partial
from typing import TYPE_CHECKING, Any, Final

import numpy as np

from zkp_nb.table import Table
from zkp_nb.table.exports import is_of
from zkp_nb.table.frames import is_matrix, is_vector
from zkp_nb.table.hidden_names import is_hidden
from zkp_nb.table.index import has_row_labels, name_text

if TYPE_CHECKING:
    from collections.abc import Mapping

    from zkp_nb.formats.plan.operators import Project
    from zkp_nb.frontends.symbolic import Source
    from zkp_nb.proving.bound_table import BoundTable

MAX_DISTINCT: Final = 1_000

_MAX_LABELS: Final = 2**18
"""Rows of an index that a layout keeps in memory. A session has a layout for each version of each frame."""


@dataclass(frozen=True)
class Layout:
    """What a committed table does not tell of its frame; see `Source`."""

    header: Any = field(repr=False)
    numbered: bool = True
    row_labels: Any = field(default=None, repr=False, compare=False)

    @classmethod
    def of(cls, frame: Any) -> Layout:
        """The layout of a frame or series of any library."""
        if is_of(frame, "pandas", "DataFrame", "Series"):
            index = frame.index
            numbered = index.dtype.kind in "iu" and np.array_equal(index, np.arange(len(index)))
            keeps_labels = not numbered and has_row_labels(frame) and len(index) <= _MAX_LABELS
            # An empty slice of Arrow's strings would keep all of them alive.
            return cls(frame.take([]).copy(), numbered, index if keeps_labels else None)
        if is_matrix(frame) or is_vector(frame):
            return cls(np.empty((0, *frame.shape[1:]), frame.dtype))
        if is_of(frame, "datasets", "Dataset"):
            return cls(type(frame)(frame.data.table.schema.empty_table()))
        return cls(frame.clear() if is_of(frame, "polars", "DataFrame", "Series") else None)


def general_source(name: str, table: Table, layout: Layout) -> Source:
    """Any table with the columns and types of this one."""
    source = source_of(name, table, layout)
    return replace(
        source, rows=None, nullable=frozenset(source.names), distinct=lambda _: None, row_labels=None
    )


def source_of(name: str, table: Table, layout: Layout) -> Source:
    """A table as front ends read it."""
    from zkp_nb.frontends.symbolic import Source

    nullable = frozenset(each.name for each in table.columns if each.null is not None and each.null.any())
    distinct, first = partial(_distinct, table), partial(_first, table)
    kinds = {column.name: column.type.kind for column in table.columns}
    return Source(
        name,
        _names_in_frame_order(table, layout),
        layout.header,
        table.n_rows,
        layout.numbered,
        nullable,
        distinct,
        first,
        kinds,
        row_labels=layout.row_labels,
    )


def _names_in_frame_order(table: Table, layout: Layout) -> tuple[str, ...]:
    """Undoes the order of `Naming.apply`, which sorts labels and puts the hidden columns after them."""
    if not any(is_of(layout.header, library, "DataFrame") for library in ("pandas", "polars")):
        return table.names
    real, committed = [*map(name_text, layout.header.columns)], {*table.names}
    aliases = (name for name in table.names if is_hidden(name) and name not in real)
    names = [name if name in committed else next(aliases, name) for name in real]
    names += table.names[len(names) :]
    return tuple(names) if sorted(names) == sorted(committed) else table.names


def _first(table: Table, name: str) -> object:
    null = table.column(name).null
    row = 0 if null is None else int(null.argmin())
    return (_distinct(table.select([name]).take([row]), name) or [None])[0] if table.n_rows else None


@dataclass
class ClassSizes:
    """The `ClassCounter` of some tables.

    Attributes:
        were_withheld: a translation has done without the sizes, since they are not public.
    """

    tables: Mapping[str, BoundTable]
    are_public: bool = True
    were_withheld: bool = False

    def may_state_sizes(self) -> bool:
        """See `ClassCounter`."""
        self.were_withheld |= not self.are_public
        return self.are_public

    def of_column(self, table: str, name: str) -> dict[object, int]:
        """See `ClassCounter`. A column with nulls has no classes."""
        values, cells = (
            _distinct(self.tables[table].table, name),
            self.tables[table].table.column(name).data[0],
        )
        if values is None or None in values:
            return {}
        _, firsts, counts = np.unique(cells, return_index=True, return_counts=True, axis=0)
        return dict(zip(values, counts[np.argsort(firsts)].tolist(), strict=True))

    def of_plan(self, plan: Project) -> list[tuple[int, ...]]:
        """See `ClassCounter`."""
        from zkp_nb.proving.statements.plans.distinct import integer_rows  # It loads the circuits of plans.

        return integer_rows(plan, self.tables)


def _distinct(table: Table, name: str) -> list[object] | None:
    """The values of a column in the order of their first rows, with None for null; None if there are many."""
    column = table.column(name)
    cells = column.data[0]
    null = np.zeros(table.n_rows, np.bool_) if column.null is None else column.null
    present = np.flatnonzero(~null)
    firsts = present[np.unique(cells[present], return_index=True, axis=0)[1]]
    rows = np.sort(np.append(firsts, np.flatnonzero(null)[:1]))
    if len(rows) > MAX_DISTINCT or column.type.wide:
        return None
    if column.type.is_hashed:
        texts = column.take(rows).row_texts_if_known() if column.type.kind == "text" else None
        return None if texts is None else [*texts]
    return [None if null[row] else column.type.decode(int(cells[row])) for row in rows]

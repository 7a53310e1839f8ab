"""States value counts, histograms, and how many rows satisfy a predicate."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence
from itertools import pairwise
from typing import Any

import numpy as np

from zkp_nb.circuits.expressions.formula import Predicate, columns_of
from zkp_nb.circuits.expressions.resolved import Member, holds, interval, normalize, resolve
from zkp_nb.circuits.expressions.values import (
    cell_literal,
    cells_of,
    column_literal,
    member_of,
    not_null_mask,
)
from zkp_nb.circuits.facts.distribution import (
    MAX_LISTED,
    Histogram,
    Share,
    ValueCount,
    ValueCounts,
    bin_start_cells,
)
from zkp_nb.circuits.programs.sources import SourceColumn, data_of
from zkp_nb.circuits.programs.witness import words
from zkp_nb.circuits.wording import count_of
from zkp_nb.errors import StatementError, StatementFalse
from zkp_nb.formats.cells import vectors
from zkp_nb.formats.cells.encoding import to_ints
from zkp_nb.formats.cells.scalars import is_null
from zkp_nb.proving.bound_table import BoundTable, source_of
from zkp_nb.proving.statements.gadgets.predicate_witness import with_bits
from zkp_nb.table import column_of


def state_value_counts(subject: BoundTable, name: str, values: Iterable[object] | None) -> ValueCounts:
    """Counts and states how often each value occurs, the most frequent first.

    Args:
        values: all values that may occur; needed for text and bytes, which a table holds as hashes, where the
            frame is not available.

    Raises:
        StatementFalse: others occur.
        StatementError: there are too many, or none are named where they must be.
    """
    column = source_of(subject).column(name)
    if values is None and column.type.is_hashed:
        values = values_in(subject.frame, column)
    given = None if values is None else [each for each in dict.fromkeys(values) if not is_null(each)]
    if given is None and column.type.is_hashed:
        raise StatementError(
            f"Column {name!r} is {column.type.describe()}, of which a committed table holds only hashes.",
            todo=f"Name the values: value_counts({name!r}, df[{name!r}].unique()).",
        )
    found = _counted(column)
    if given is None:
        _check_number(len(found), name)
        documents: dict[Member, Any] = {member: cell_literal(member, column) for member in found}
    else:
        _check_number(len(given), name)
        written = [column_literal(each, column) for each in given]
        documents = {member_of(each, column): each for each in written}
        others = sum(count for member, count in found.items() if member not in documents)
        if others:
            raise StatementFalse(
                f"{count_of(others, 'value')} of column {name!r} of `{subject.name}` "
                f"{'is' if others == 1 else 'are'} not among those named.",
                why="Counts of values name every value.",
            )
    order = sorted(found, key=lambda member: (-found[member], member))
    return ValueCounts(
        inputs=(subject.dataset_id,),
        column=name,
        values=tuple(ValueCount(value=documents[member], count=found[member]) for member in order),
        nulls=int(np.count_nonzero(~not_null_mask(column))),
    )


def _counted(column: SourceColumn) -> dict[Any, int]:
    """How often each member occurs among the values that are not null."""
    present = not_null_mask(column)
    cells = [vectors.apply_mask(vector, present) for vector in data_of(column).data]
    if column.type.is_hashed:
        first, of, counts = vectors.group_rows(cells[0])
        if all((each == each[first][of]).all() for each in cells[1:]):
            members = zip(*(to_ints(each[first]) for each in cells), strict=True)
            return dict(zip(members, counts.tolist(), strict=True))
        return dict(Counter(zip(*map(to_ints, cells), strict=True)))
    if cells[0].ndim == 2:
        return dict(Counter(to_ints(cells[0])))
    first, _, counts = vectors.group_rows(words(cells[0]))
    return dict(zip(to_ints(cells[0][first]), counts.tolist(), strict=True))


def values_in(frame: Any, column: SourceColumn) -> list[object] | None:
    """The distinct values of a column of a frame of pandas or polars, or of an Arrow table, if it is one.

    Raises:
        StatementError: it holds lists or records, which a statement cannot list.
    """
    if column.type.kind == "nested":
        raise StatementError(
            f"Column {column.name!r} holds lists or records, which a statement cannot name.",
            todo="Extract the field or element into a column of its own first.",
        )
    try:
        distinct = column_of(frame, column.name).unique()
    except TypeError, KeyError, AttributeError:
        return None
    return distinct.to_pylist() if hasattr(distinct, "to_pylist") else list(distinct)


def _check_number(number: int, name: str) -> None:
    if number > MAX_LISTED:
        raise StatementError(
            f"Column {name!r} has {number:,} values; a statement lists at most {MAX_LISTED:,}.",
            todo="Claim a histogram.",
        )


def state_histogram(subject: BoundTable, name: str, edges: Sequence[object]) -> Histogram:
    """Counts and states how many values lie in each bin.

    Raises:
        StatementError: the column has no order, or the edges do not ascend.
    """
    subject.check_order([name])
    column = source_of(subject).column(name)
    interval(column)
    if not 2 <= len(edges) <= MAX_LISTED:
        raise StatementError(f"A histogram must have 2 to {MAX_LISTED:,} edges.", todo="Name them.")
    documents = tuple(column_literal(edge, column) for edge in edges)
    cuts = bin_start_cells(column, documents)
    present = not_null_mask(column)
    cells = np.sort(vectors.apply_mask(cells_of(column), present))
    low, high = (int(cells[0]), int(cells[-1])) if len(cells) else (0, 0)
    cells = cells.astype(np.uint64) if cells.dtype == np.bool_ else cells
    # A bin edge outside the data's range may not fit the array's dtype.
    places = [
        0 if cut <= low else len(cells) if cut > high else int(np.searchsorted(cells, cells.dtype.type(cut)))
        for cut in cuts
    ]
    return Histogram(
        inputs=(subject.dataset_id,),
        column=name,
        edges=documents,
        counts=tuple(second - first for first, second in pairwise(places)),
        below=places[0],
        above=len(cells) - places[-1],
        nulls=int(np.count_nonzero(~present)),
    )


def state_share(subject: BoundTable, predicate: Predicate) -> Share:
    """Counts and states how many rows satisfy the predicate.

    Raises:
        StatementError: the predicate does not fit this table's columns.
    """
    subject.check_order(columns_of(predicate, only_ordered=True))
    source = source_of(subject)
    predicate = normalize(predicate, source)
    statement = Share(
        inputs=(subject.dataset_id,),
        predicate=predicate,
        count=int(np.count_nonzero(holds(resolve(predicate, source), source.extent.rows))),
        rows=source.extent.rows,
    )
    return with_bits(statement, [predicate], subject, subject)

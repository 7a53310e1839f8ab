"""Checks all that a Parquet file says of its values. Libraries skip rows by it, and answer queries from it.

That is the statistics of chunks and pages, the page indexes, the Bloom filters and the order of the rows.
"""

from __future__ import annotations

import struct
from collections.abc import Callable, Sequence
from functools import reduce
from itertools import accumulate, pairwise
from typing import Any, Final

from zkp_nb.circuits.naming import fence
from zkp_nb.errors import ProofRejected
from zkp_nb.verification.loading.bloom_filters import may_contain
from zkp_nb.verification.loading.notes import contradiction
from zkp_nb.verification.loading.parquet import DATA_PAGE_V2, Chunk, ParquetLayout, RowGroup
from zkp_nb.verification.loading.parquet_schema import ParquetColumn
from zkp_nb.verification.loading.stored_values import LeafValues, Summary, decode, encode, has_known_order
from zkp_nb.verification.loading.thrift import Struct

_LOWER: Final = ("min", "min_value")
_UPPER: Final = ("max", "max_value")
"""Each bound has an old and a new field."""

_UNORDERED, _ASCENDING, _DESCENDING = range(3)


def is_all_checked(layout: ParquetLayout) -> bool:
    """Whether `GroupCheck` covers everything that a library may act on in a file."""
    if layout.has_unknown_fields:
        return False
    for group in layout.groups:
        if len(_checked_sorting(group)) < len(group.sorting):
            return False
        for chunk in group.chunks:
            places = (chunk.details, *(page.details for page in chunk.pages))
            has_bounds = any({*_LOWER, *_UPPER} & place.get("statistics", {}).keys() for place in places)
            if (has_bounds or chunk.column_index or chunk.bloom_filter) and not has_known_order(chunk.column):
                return False
    return True


def _checked_sorting(group: RowGroup) -> tuple[Struct, ...]:
    columns = [group.chunks[order["column"]].column for order in group.sorting]
    return group.sorting if all(column.is_flat and has_known_order(column) for column in columns) else ()


class GroupCheck:
    """Is given the rows of a group, at once or in parts. Each method raises `ProofRejected` for a false field."""

    def __init__(self, group: RowGroup) -> None:
        self._group = group
        self._chunks = [_ChunkCheck(chunk) for chunk in group.chunks]
        self._sorting = _checked_sorting(group)
        self._last_row: list[tuple[Any, ...]] = []

    def add(self, leaves: Sequence[LeafValues]) -> None:
        """Takes the values of each leaf in the next rows."""
        for check, values in zip(self._chunks, leaves, strict=True):
            check.add(values)
        keys = [leaves[order["column"]].to_list() for order in self._sorting]
        rows = [*self._last_row, *zip(*keys, strict=True)]
        if not all(_are_in_order(first, second, self._sorting) for first, second in pairwise(rows)):
            name = fence(self._group.chunks[self._sorting[0]["column"]].column.path[0])
            raise contradiction(
                f"It is not sorted by {name} as its footer says, so polars may give wrong figures."
            )
        self._last_row = rows[-1:]

    def finish(self) -> None:
        """Checks what is said of all the rows."""
        for check in self._chunks:
            check.finish(self._group.n_rows)


def _are_in_order(first: Sequence[Any], second: Sequence[Any], sorting: Sequence[Struct]) -> bool:
    """Whether one row may precede another. NaN is the greatest number, as in polars and DuckDB."""
    for left, right, order in zip(first, second, sorting, strict=True):
        if left == right or (left != left and right != right):
            continue
        if left is None or right is None:
            return bool((left is None) == order["nulls_first"])
        return bool((left < right or right != right) != order["descending"])
    return True


class _ChunkCheck:
    """Sums up the values of a chunk page by page."""

    def __init__(self, chunk: Chunk) -> None:
        self._chunk = chunk
        self._sizes = [page.n_values for page in chunk.data_pages]
        self._pages = [Summary()] * len(self._sizes)
        self._current = 0

    def add(self, values: LeafValues) -> None:
        start = 0
        while start < len(values):
            if self._current == len(self._pages):
                raise contradiction("A row group has more values than its footer says.")
            page = self._pages[self._current]
            stop = min(len(values), start + self._sizes[self._current] - page.n_values)
            self._pages[self._current] = page = page.followed_by(values.summary(start, stop))
            if page.n_values == self._sizes[self._current]:
                self._current += 1
            start = stop
        if self._chunk.bloom_filter and has_known_order(self._chunk.column):
            self._require("Bloom filter", lambda: _admits_all(self._chunk, values))

    def finish(self, n_rows: int) -> None:
        chunk, pages = self._chunk, self._pages
        whole = reduce(Summary.followed_by, pages, Summary())
        if (whole.n_rows, whole.n_values) != (n_rows, sum(self._sizes)):
            raise contradiction("A row group has another number of rows than its footer says.")
        column = chunk.column
        is_decimal = column.type.kind == "decimal" and whole.least is not None
        # DuckDB chooses the width of its integers by the precision.
        if is_decimal and max(-whole.least, whole.greatest) >= 10 ** min(column.precision, 80):
            raise contradiction(f"Column {fence(column.path[0])} has more digits than its type allows.")
        self._require("statistics", lambda: _is_chunk_true(chunk, whole) and _are_pages_true(chunk, pages))
        self._require(
            "page index", lambda: _is_column_index_true(chunk, pages) and _is_offset_index_true(chunk, pages)
        )

    def _require(self, subject: str, is_true: Callable[[], bool]) -> None:
        try:
            if not is_true():
                raise self._false(subject)
        except ValueError, OverflowError, struct.error:
            raise self._false(subject) from None

    def _false(self, subject: str) -> ProofRejected:
        verb = "are" if subject == "statistics" else "is"
        name = fence(self._chunk.column.path[0])
        return contradiction(
            f"Its {subject} of column {name} {verb} false, so a query may give a wrong answer."
        )


def _admits_all(chunk: Chunk, values: LeafValues) -> bool:
    numbers = (value for value in values.distinct() if value == value)  # NaN has many encodings.
    return all(may_contain(chunk.bloom_filter, encode(chunk.column, value)) for value in numbers)


def _is_chunk_true(chunk: Chunk, actual: Summary) -> bool:
    statistics = chunk.details.get("statistics", {})
    if not _is_true(statistics, chunk.column, actual):
        return False
    if not _are_histograms_true(chunk.details.get("size_statistics", {}), actual):
        return False
    if actual.least is None:
        return True
    sides = (_LOWER, "is_min_value_exact", actual.least), (_UPPER, "is_max_value_exact", actual.greatest)
    for names, flag, value in sides:
        for bound in _bounds(chunk.column, statistics, names):
            if bound != value and not _is_shortened(bound, value, statistics.get(flag)):
                return False
    return True


def _is_shortened(bound: Any, value: Any, is_exact: bool | None) -> bool:
    """Whether a bound may differ from its value. DuckDB gives any other as the minimum or the maximum."""
    if bound != bound:
        return True
    if not isinstance(bound, bytes):
        return False
    return len(bound) < len(value) if is_exact is None else not is_exact


def _are_pages_true(chunk: Chunk, summaries: Sequence[Summary]) -> bool:
    for page, actual in zip(chunk.data_pages, summaries, strict=True):
        details = page.details
        if not _is_true(details.get("statistics", {}), chunk.column, actual):
            return False
        counts = details.get("num_nulls"), details.get("num_rows")
        if page.kind == DATA_PAGE_V2 and counts != (actual.n_nulls, actual.n_rows):
            return False
    return True


def _is_true(statistics: Struct, column: ParquetColumn, actual: Summary) -> bool:
    """Whether some statistics have the right counts, and bounds that enclose all values."""
    if statistics.get("null_count", actual.n_nulls) != actual.n_nulls:
        return False
    if statistics.get("nan_count", actual.n_nans) != actual.n_nans:
        return False
    if not has_known_order(column):
        return True
    lower, upper = _bounds(column, statistics, _LOWER), _bounds(column, statistics, _UPPER)
    if actual.n_nans:
        lower, upper = ([bound for bound in bounds if bound == bound] for bounds in (lower, upper))
    if actual.least is None:
        return not (lower or upper)
    return all(bound <= actual.least for bound in lower) and all(bound >= actual.greatest for bound in upper)


def _bounds(column: ParquetColumn, statistics: Struct, names: Sequence[str]) -> list[Any]:
    return [decode(column, statistics[name]) for name in names if name in statistics]


def _are_histograms_true(histograms: Struct, actual: Summary) -> bool:
    """The first repetition level begins a row, and the last definition level is a value that is not null."""
    known = ("repetitions", 0, actual.n_rows), ("definitions", -1, actual.n_values - actual.n_nulls)
    for name, level, count in known:
        histogram = histograms.get(name)
        if histogram and (histogram[level], sum(histogram)) != (count, actual.n_values):
            return False
    return True


def _is_column_index_true(chunk: Chunk, pages: Sequence[Summary]) -> bool:
    index = chunk.column_index
    if not index:
        return True
    per_page = ("null_pages", "min_values", "max_values", "null_counts", "nan_counts")
    if any(len(index[name]) != len(pages) for name in per_page if name in index):
        return False
    bounded = []
    for number, actual in enumerate(pages):
        statistics = {
            name[:-1]: index[name][number] for name in ("null_counts", "nan_counts") if name in index
        }
        if index["null_pages"][number] != (actual.n_nulls == actual.n_values):
            return False
        if not index["null_pages"][number]:
            statistics |= {"min": index["min_values"][number], "max": index["max_values"][number]}
            bounded.append(statistics)
        histograms = {
            name: _share(index.get(name, []), number, len(pages)) for name in ("repetitions", "definitions")
        }
        if not (_is_true(statistics, chunk.column, actual) and _are_histograms_true(histograms, actual)):
            return False
    return not has_known_order(chunk.column) or _have_order(bounded, index["boundary_order"], chunk.column)


def _share(counts: list[int], number: int, n_pages: int) -> list[int]:
    """Returns one page's part of the histograms of all pages."""
    width, rest = divmod(len(counts), n_pages)
    if rest:
        raise ValueError("the pages have histograms of different lengths")
    return counts[number * width : (number + 1) * width]


def _have_order(pages: Sequence[Struct], order: int, column: ParquetColumn) -> bool:
    """Whether the bounds of some pages are in the order by which a library may search them."""
    if order not in (_ASCENDING, _DESCENDING):
        return order == _UNORDERED
    for side in ("min", "max"):
        bounds = [decode(column, page[side]) for page in pages]
        if bounds != sorted(bounds, reverse=order == _DESCENDING):
            return False
    return True


def _is_offset_index_true(chunk: Chunk, summaries: Sequence[Summary]) -> bool:
    if not chunk.offset_index:
        return True
    first_rows = accumulate((summary.n_rows for summary in summaries), initial=0)
    actual = [
        (page.start, page.place.stop - page.start, first_row)
        for page, first_row in zip(chunk.data_pages, first_rows, strict=False)
    ]
    locations = chunk.offset_index["page_locations"]
    stated = [(location["offset"], location["size"], location["first_row"]) for location in locations]
    return stated == actual and all(summary.begins_row for summary in summaries)

"""Makes a source of the saved columns that the compiler lacks, and a stand-in for the whole value."""

from __future__ import annotations

import re
from collections.abc import Callable, Hashable, Mapping, Sequence
from dataclasses import replace
from typing import Final, NamedTuple

import pandas as pd
from pyarrow import ArrowException

from zkp_nb.errors import TableError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Expr
from zkp_nb.frontends.numpy.arrays import as_array
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col
from zkp_nb.frontends.pandas.frame import DataFrame
from zkp_nb.frontends.pandas.series import Series
from zkp_nb.frontends.pandas.table import Level
from zkp_nb.frontends.pandas.table import Table as PandasTable
from zkp_nb.frontends.relations.deferred import Base
from zkp_nb.frontends.relations.rows import Rows, ascending
from zkp_nb.stories.compiler.conventions.saved_rows import Cells, SavedRows
from zkp_nb.stories.compiler.prepared.unknown_parts import AnyTable, cols_of
from zkp_nb.table import from_frame
from zkp_nb.table.index import name_text

ROW_LABEL: Final = "row label"
"""The column that holds an unnamed index, such as the row numbers that a split keeps."""

HIDDEN_LABEL: Final = "(hidden label"
"""The start of each placeholder. A result that shows one differs from the plain run, and so is left out."""

_PLAIN_NAME: Final = re.compile(r"[^\x00-\x1f]{1,60}")


class Anchor(NamedTuple):
    """A table that has the rows of a saved value.

    Attributes:
        kept: the columns that the compiler knows, by their positions in the saved value.
    """

    table: AnyTable
    kept: Mapping[int, Col]


def with_public_labels(
    saved: SavedRows, is_public: Callable[[str], bool], anchor: Anchor | None
) -> SavedRows:
    """The saved value with a placeholder for each label that may be a value of the data, such as someone's name."""

    def public(label: Hashable, place: str) -> Hashable:
        parts = label if isinstance(label, tuple) else (label,)
        if all(part is None or part == "" or is_public(name_text(part)) for part in parts):
            return label
        hidden = f"{HIDDEN_LABEL} {place})"
        return (hidden,) * len(parts) if isinstance(label, tuple) else hidden

    is_numbered = list(saved.labels) == list(range(len(saved.labels)))
    labels = [
        label if is_numbered or (anchor and position in anchor.kept) else public(label, str(position + 1))
        for position, label in enumerate(saved.labels)
    ]
    levels = saved.levels and [
        (public(name, f"of level {number}"), cells) for number, (name, cells) in enumerate(saved.levels, 1)
    ]
    names = [public(name, f"of heading {number}") for number, name in enumerate(saved.label_names, 1)]
    return replace(saved, labels=labels, levels=levels, label_names=names)


def columns_to_store(
    saved: SavedRows, anchor: Anchor | None, *, single_name: str, with_row_labels: bool
) -> dict[int, tuple[str, Cells]]:
    """The name and the cells of each column of the source, by position. The levels of an index follow the columns.

    Args:
        single_name: for an unnamed series or array, and for an added one, which often has the name of its input.
    """
    labelled = list(zip(saved.labels, saved.columns, strict=True))
    is_one_column = saved.shape in ("series", "array", "polars series")
    if is_one_column and (anchor or not saved.labels[0]):
        labelled = [(single_name, saved.columns[0])]
    if anchor is None:
        levels = saved.levels or ()
        labelled += [(ROW_LABEL if name is None else name, cells) for name, cells in levels]
        if not with_row_labels and len(levels) == 1 and levels[0][0] is None:
            labelled.pop()
    stored: dict[int, tuple[str, Cells]] = {}
    for position, (label, cells) in enumerate(labelled):
        if cells is None or (anchor and position in anchor.kept):
            continue
        # One number in every row is a figure, such as a coefficient, and no data.
        if anchor and _is_one_float(cells):
            continue
        name = "" if label is None else name_text(label)
        if not _PLAIN_NAME.fullmatch(name) or any(name == taken for taken, _ in stored.values()):
            name = f"column {position + 1}"
        stored[position] = name, cells
    return {position: column for position, column in stored.items() if _can_commit(column[1])}


def stand_in_for(
    saved: SavedRows, anchor: Anchor | None, source: AnyTable | None, positions: Sequence[int], reason: str
) -> AnyTable:
    """The stand-in for a saved value.

    Args:
        source: the stand-in for the stored columns, if there are any.
        positions: of these columns in the saved value.
        reason: why any other column is unknown.
    """
    known = dict(zip(positions, cols_of(source), strict=True)) if source is not None else {}
    if anchor:
        rows = anchor.table.rows
        if source is not None:
            known = {position: _looked_up(col, source.rows, rows) for position, col in known.items()}
        known |= anchor.kept
    else:
        assert source is not None
        rows = source.rows
    cols = [known.get(position) or c.opaque(reason) for position in range(len(saved.labels))]
    if saved.is_polars:
        from zkp_nb.frontends.polars import frame, series  # A pandas job does not import polars.

        table_class = frame.DataFrame if saved.shape == "polars frame" else series.Series
        return table_class(rows, zip(map(str, saved.labels), cols, strict=True))
    levels = _levels_of(saved, anchor, known, reason)
    table: PandasTable
    if saved.shape in ("series", "array"):
        table = Series(rows, levels, saved.labels[0], cols[0])
    else:
        table = DataFrame(rows, levels, _label_index(saved), cols)
    if saved.shape in ("array", "matrix"):
        table = as_array(table)
    return table


def _levels_of(
    saved: SavedRows, anchor: Anchor | None, known: Mapping[int, Col], reason: str
) -> list[Level] | None:
    if anchor and isinstance(anchor.table, PandasTable) and not anchor.table.by_position:
        return anchor.table.levels
    if saved.levels is None:
        return [Level(None, c.opaque(reason))]
    levels = []
    for position, (name, _) in enumerate(saved.levels, len(saved.labels)):
        levels.append(Level(name, known.get(position) or c.present(c.opaque(reason, "int"))))
    return levels or None


def _label_index(saved: SavedRows) -> Sequence[Hashable] | pd.Index:
    if len(saved.label_names) > 1:
        return pd.MultiIndex.from_tuples(saved.labels, names=saved.label_names)  # type: ignore[arg-type]
    return pd.Index(saved.labels, name=saved.label_names[0], tupleize_cols=False)


def _looked_up(col: Col, own: Rows, rows: Rows) -> Col:
    return col.moved(own.lookup(col.expr, [_position_in(own)], [_position_in(rows)]))


def _position_in(rows: Rows) -> Expr:
    """The rows of a whole source are numbered already, which saves the circuit that would count them."""
    step = rows.members.step
    is_source = isinstance(step, Base) and isinstance(step.plan, op.Scan)
    return rows.key[0] if is_source and rows.order == ascending(rows.key) else rows.position()


def _is_one_float(cells: Cells) -> bool:
    values = cells.to_numpy()
    return values.dtype.kind == "f" and bool((values == values[:1]).all())


def _can_commit(cells: Cells) -> bool:
    try:
        from_frame(cells.to_frame("cells"))
    except TableError, ArrowException:
        return False
    return True

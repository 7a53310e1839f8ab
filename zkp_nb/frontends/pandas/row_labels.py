"""Selects rows by the labels of an unnamed index, which are not committed.

After `paid = staff.dropna()`, the label 9 may be at position 8 of `paid`. So `paid.drop(index=[9])` is stated by that
position. This is done only for labels that the code writes out, which are the author's visible choice. The positions of
computed labels would publish the condition that found them, and would let any picked sample pass for an exact step.
"""

from __future__ import annotations

from typing import Any

import numpy as np

from zkp_nb.formats.plan.expressions import Opaque
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col, constant
from zkp_nb.frontends.pandas.table import MAX_LISTED, Table
from zkp_nb.frontends.symbolic import CONTEXT


def label_test(table: Table, key: object) -> Col | None:
    """Which rows have a written label, or lie in a slice of such labels. None for any other key or index."""
    if isinstance(key, slice):
        return _slice_test(table, key)
    if (positions := _positions_of(table, key)) is None:
        return None
    selected = sorted({position for of_label in positions for position in of_label})
    return a.is_in(_position(table), selected) if selected else constant(False)


def rank_by_label(table: Table, key: object) -> Col | None:
    """Where a list of written labels names each row. None for any other key or index."""
    if (positions := _positions_of(table, key)) is None:
        return None
    ranks = {position: rank for rank, of_label in enumerate(positions) for position in of_label}
    return c.mapped(_position(table), ranks)


def _positions_of(table: Table, key: object) -> list[list[int]] | None:
    """For each written label of a key, where the committed table has it. None for any other key or index."""
    labels = _uncommitted_labels(table)
    wanted = [*key] if isinstance(key, list | np.ndarray) else [key]
    if labels is None or len(wanted) > MAX_LISTED or not all(map(_is_written, wanted)):
        return None
    return [np.flatnonzero(labels == label).tolist() for label in wanted]


def _slice_test(table: Table, key: slice) -> Col | None:
    labels = _uncommitted_labels(table)
    bounds = [bound for bound in (key.start, key.stop) if bound is not None]
    if labels is None or key.step is not None or not bounds or not all(map(_is_written, bounds)):
        return None
    if not labels.is_monotonic_increasing:
        return None
    first, end = map(int, labels.slice_locs(key.start, key.stop))
    position = _position(table)
    tests = []
    if key.start is not None:
        tests.append(a.compare(">=", position, constant(first)))
    if key.stop is not None:
        tests.append(a.compare("<", position, constant(end)))
    return c.logic("and", tests)


def _uncommitted_labels(table: Table) -> Any:
    """The real index of the committed table that these rows were selected from, if they still have its labels."""
    label = table.levels[0].col
    if len(table.levels) > 1 or label.row_labels is None or not isinstance(label.expr, Opaque):
        return None
    scanned, labels = label.row_labels
    return labels if table.rows.is_related(scanned) else None


def _position(table: Table) -> Col:
    """The position of each row in the committed table."""
    return Col(table.rows.key[0], "int", False)


def _is_written(label: object) -> bool:
    return isinstance(label, int | np.integer) and CONTEXT.get().is_written(int(label))

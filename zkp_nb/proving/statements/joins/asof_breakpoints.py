"""Computes the breakpoints of an as-of join from the data."""

from __future__ import annotations

from collections.abc import Sequence

import numpy as np

from zkp_nb.circuits.expressions.values import cells_of
from zkp_nb.circuits.gadgets.distinct import Key
from zkp_nb.circuits.gadgets.matching import non_null_rows
from zkp_nb.circuits.joins.asof_breakpoints import Moments, time_range
from zkp_nb.circuits.programs.sources import SourceColumn
from zkp_nb.errors import StatementError
from zkp_nb.formats.cells.vectors import Places, Words, argsort
from zkp_nb.proving.bound_table import BoundTable, source_of, uncommitted
from zkp_nb.proving.statements.gadgets.matching import stacked
from zkp_nb.table import Table


class Turns:
    """The breakpoints, key by key, at which the nearest preceding right row changes or expires.

    Args:
        ours, theirs: key columns of some rows and of the right ones, and at last those of the times.
        way, apart, reach: see `AsofJoin`'s `_Timeline`.
        subject: what the claim is about.

    Attributes:
        held: whether each turn brings a right row.
        row: which one; else the first of our rows behind the turn.
        moment: when each turn is.
        same: whether it has the key of the turn before.
        last: the moment of the last of our rows behind each, or its own without one.
        size: how many these are.
        of_each, nth: of each of our rows the turn that it is behind, -1 without a key or a time; and its number there.

    Raises:
        StatementError: the columns have no such times, or no row has a key and a time.
    """

    def __init__(
        self,
        ours: Sequence[SourceColumn],
        theirs: Sequence[SourceColumn],
        way: int,
        apart: int,
        reach: int | None,
        subject: BoundTable,
    ) -> None:
        time_range([ours[-1], theirs[-1]], way, apart)
        mine, others = (np.flatnonzero(non_null_rows(columns)) for columns in (ours, theirs))
        others = others[::way]
        rows = np.append(others, mine)
        if not len(rows):
            raise StatementError("No row of these tables has a key and a time.")
        moments = np.append(_moments(theirs[-1], others, way, apart), _moments(ours[-1], mine, way, 0))
        keys = _key_numbers(ours[:-1], theirs[:-1], mine, others, subject)
        # Sorts keep the order of equals: right rows come first, and the last one of them counts.
        order = argsort((moments - moments.min()).view(np.uint64))
        order = order[argsort(keys[order])]
        moment, key, right, places = moments[order], keys[order], order < len(others), np.arange(len(order))

        starts = np.append(True, key[1:] != key[:-1])
        before = np.maximum.accumulate(np.where(right | starts, places, 0))
        late = np.zeros(len(order), np.bool_)
        if reach is not None:
            late = ~right & right[before] & ((moment - moment[before]).view(np.uint64) > np.uint64(reach))
        turns = right | starts | (late & ~np.append(False, late[:-1]))
        at = np.flatnonzero(turns)
        self.held, self.row, self.moment = right[at], rows[order[at]], moment[at]
        if reach is not None:
            self.moment = np.where(late[at], moment[before[at]] + reach + 1, self.moment)
        self.same = np.append(False, key[at[1:]] == key[at[:-1]])
        self.last = moment[np.append(at[1:], len(order)) - 1]

        of, each = (np.cumsum(turns) - 1)[~right], rows[order[~right]]
        self.size = np.bincount(of, minlength=len(at))
        self.of_each, self.nth = (
            np.full(ours[0].source.extent.rows, -1),
            np.zeros(ours[0].source.extent.rows, int),
        )
        self.of_each[each], self.nth[each] = of, places[~right] - (at + right[at])[of]

    @property
    def matches(self) -> Places:
        """The right row of each of ours; -1 where there is none."""
        is_matched = (self.of_each >= 0) & self.held[self.of_each]
        rows = self.row[self.of_each]
        return np.where(is_matched, rows, -1)


def _moments(column: SourceColumn, rows: Places, way: int, apart: int) -> Moments:
    times = cells_of(column)[rows].astype(np.int64)
    if max(way * int(time) for time in (times.min(initial=0), times.max(initial=0))) + apart >= 2**63:
        raise StatementError(
            f"Times lie at an end of what column {column.name!r} can hold.",
            todo="Commit the times of both tables with greater widths.",
        )
    return way * times + apart


def _key_numbers(
    ours: Sequence[SourceColumn],
    theirs: Sequence[SourceColumn],
    mine: Places,
    others: Places,
    subject: BoundTable,
) -> Words:
    """The number that turns go by of the key of each right row, and then of ours, less the least."""
    count = len(mine) + len(others)
    if not ours:
        return np.zeros(count, np.uint64)
    pairs = zip(ours, theirs, strict=True)
    columns = tuple(stacked(f"key{at}", pair, (mine, others)) for at, pair in enumerate(pairs))
    key = Key(source_of(uncommitted(Table(count, columns), "keys", subject)).columns)
    with np.errstate(over="ignore"):
        return np.roll(key.numbers[0] - np.uint64(key.least % 2**64), len(others))

"""Finds the rows that a plan adds so that an empty bin or category is shown."""

from __future__ import annotations

from collections.abc import Collection, Iterator

from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.lines.scopes import conjuncts
from zkp_nb.formats.methods.explanation.paths import data_part


def padded_stacks(rows: t.Rows) -> list[t.Stack]:
    """The stacks below some rows that add a row for each bin or category."""
    stacks = []
    while isinstance(table := rows.table, t.Stack) and (part := data_part(table)) is not None:
        stacks.append(table)
        rows = table.parts[part]
    return stacks


def skips_padding(measure: t.Statistic, members: t.Rows) -> bool:
    """Whether a statistic uses none of the rows that only stand for an empty bin."""
    skipped = {*_stacks_without(measure.where, (t.FALSE, t.NULL))}
    if measure.arg and measure.function != "fraction":
        skipped.update(_stacks_without(measure.arg, (t.NULL,)) if isinstance(measure.arg, t.Stacked) else ())
    return skipped.issuperset(padded_stacks(members))


def _stacks_without(value: t.Value, absent: Collection[t.Value]) -> Iterator[t.Rows]:
    """Yields the stacks on all of whose added rows a value, or one of its conjuncts, is one of these constants."""
    for column in conjuncts(value):
        if isinstance(column, t.Stacked) and isinstance(column.owner, t.Stack):
            part = data_part(column.owner)
            added = (other for place, other in enumerate(column.values) if place != part)
            if part is not None and all(other in absent for other in added):
                yield column.owner
                yield from _stacks_without(column.values[part], absent)

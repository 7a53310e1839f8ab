"""Turns the tables that cause a difference into a small example."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Final

import pandas as pd

from zkp_nb.circuits.wording import count_of
from zkp_nb.stories.methods.checks.self_check.columns import Domain
from zkp_nb.stories.methods.checks.self_check.variants import Variant
from zkp_nb.stories.methods.evaluation.frames import column_names

_SHOWN_ROWS: Final = 12


def shrink(
    tables: Mapping[str, Variant], differs: Callable[[Mapping[str, Variant]], bool]
) -> dict[str, Variant]:
    """Undoes changes and drops ever smaller runs of rows, as long as the tables still cause the difference."""
    smallest = dict(tables)

    def try_table(source: str, table: Variant) -> bool:
        if is_kept := bool(table.rows) and differs({**smallest, source: table}):
            smallest[source] = table
        return is_kept

    for source in tables:
        size = len(smallest[source].rows)
        while size > 1:
            size, start = (min(size, len(smallest[source].rows)) + 1) // 2, 0
            while start < (count := len(smallest[source].rows)):
                if not try_table(source, smallest[source].take([*range(start), *range(start + size, count)])):
                    start += size
        for column in tables[source].changed:
            table = smallest[source]
            changed = {name: cells for name, cells in table.changed.items() if name != column}
            try_table(source, replace(table, changed=changed))
    return smallest


def example_lines(tables: Mapping[str, Variant], columns: Sequence[Domain]) -> Iterator[str]:
    """Yields each table as CSV, with these columns and those that were added or moved."""
    for source, table in tables.items():
        names = [column.name for column in columns if column.source == source]
        moved = [column_names(table.dummy)[number] for number in table.order]
        cells = {name: table.cells(name)[:_SHOWN_ROWS] for name in (*moved, *names, *table.changed)}
        yield f"{source}, {count_of(len(table.rows), 'row')}:"
        yield from (
            f"  {line}" for line in pd.DataFrame(cells, dtype=object).to_csv(index=False).splitlines()
        )
        if len(table.rows) > _SHOWN_ROWS:
            yield "  ..."

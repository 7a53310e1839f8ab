"""The check of an entry of format version 1 that assumes column types. See docs/specification/type-safety.md."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from itertools import product
from math import prod

from zkp_nb.circuits.programs.sources import Source
from zkp_nb.circuits.statement import ColumnSum, Records, Statement
from zkp_nb.errors import StatementError


def check_results(statement: Statement, records: Records) -> None:
    """Rejects sums that cells of the declared types cannot add up to.

    Raises:
        StatementError: there is such a sum, so a column is not of its type.
    """
    for part in statement.parts:
        source = Source(part.inputs[0], records[part.inputs[0]])
        for each in part.column_sums():
            if not _is_possible(each, source):
                raise StatementError(
                    "The statement reports a sum or a count that no values of the declared types can have.",
                    why="The table was committed with cells outside of its types.",
                )


def _is_possible(total: ColumnSum, source: Source) -> bool:
    rows = source.extent.rows
    count = rows if total.rows is None else total.rows
    ends = [0, *_products(total.factors, source)]
    cells = int(re.sub(r"[^-0-9]", "", total.text))
    return 0 <= count <= rows and count * min(ends) <= cells <= count * max(ends)


def _products(factors: Sequence[str], source: Source) -> Iterator[int]:
    """The products of the columns at the endpoints of their types' intervals, which include the extremes."""
    names = sorted(set(factors))
    for ends in product(*(source.column(name).type.interval() or (0,) for name in names)):
        yield prod(end ** factors.count(name) for name, end in zip(names, ends, strict=True))

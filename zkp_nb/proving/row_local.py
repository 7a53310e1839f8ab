"""Statements that can be worked on in ranges of rows, because no row's witness depends on another row."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from zkp_nb.circuits.decimals import decimal_number, decimal_text
from zkp_nb.circuits.statement import Statement, parse


def is_row_local(statement: Statement) -> bool:
    """Whether all of its claims are row-local. A rounded sum is not."""
    return all(part.row_local and part.rounding is None for part in statement.parts)


def of_all_rows(statements: Sequence[Statement]) -> Statement | None:
    """What follows for a table from one statement about each of its parts; None if that is not known."""
    first = statements[0]
    if first.additive and all(each.kind == first.kind for each in statements):
        by_column = zip(*(each.document()["results"]["columns"] for each in statements), strict=True)
        totals = [
            {name: _total([it[name] for it in each]) for name in each[0] if name != "column"}
            for each in by_column
        ]
        document = first.document()
        for result, total in zip(document["results"]["columns"], totals, strict=True):
            result.update(total)
        return parse(document)
    first, *_ = statements = [each.in_common_with(statements) for each in statements]
    same = all(each.canonical() == first.canonical() for each in statements)
    return first if same and is_row_local(first) and not any(part.additive for part in first.parts) else None


def _total(results: Sequence[Any]) -> int | str:
    """The sum of counts, or of decimal numbers with one scale and unit."""
    if isinstance(results[0], int):
        return int(sum(results))
    number, blank, unit = str(results[0]).partition(" ")
    scale = len(number.partition(".")[2])
    total = sum(decimal_number(each.partition(" ")[0], scale) for each in results)
    return decimal_text(total, scale) + blank + unit

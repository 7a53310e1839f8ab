"""Statements that can be worked on in ranges of rows, because no row's witness depends on another row."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from zkp_nb.circuits.decimals import decimal_text, parse_scaled_int
from zkp_nb.circuits.programs.builder import Builder
from zkp_nb.circuits.statement import Records, Statement, parse


def is_row_local(statement: Statement) -> bool:
    """Whether all of its claims are row-local. A rounded sum is not."""
    return all(part.row_local and part.rounding is None for part in statement.parts)


def has_row_local_witness(statement: Statement, records: Records) -> bool:
    """Whether its aux columns can be computed in ranges of rows. A plan commits whatever else it needs."""

    def is_local(part: Statement) -> bool:
        if not (part.is_plan and part.has_size_classes):
            return is_row_local(part)
        # Imported on first use: building the classes of plans takes time.
        from zkp_nb.circuits.plans.constraints import reads_positions
        from zkp_nb.circuits.plans.statement import PlanStatement

        assert isinstance(part, PlanStatement)
        if part.inlines:  # Such a column may depend on all rows.
            return False
        return not reads_positions(part.cached_circuit(Builder(records)).constraints)

    return not getattr(statement, "shares_circuit", False) and all(map(is_local, statement.parts))


def of_all_rows(statements: Sequence[Statement]) -> Statement | None:
    """What follows for a table from one statement about each of its parts; None if that is not known."""
    if not all(is_row_local(each) and not each.witnesses for each in statements):
        return None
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
    first, *_ = statements = [each.with_shared_choices(statements) for each in statements]
    same = all(each.canonical() == first.canonical() for each in statements)
    return first if same and not any(part.additive for part in first.parts) else None


def _total(results: Sequence[Any]) -> int | str:
    """The sum of counts, or of decimal numbers with one scale and unit."""
    if isinstance(results[0], int):
        return int(sum(results))
    number, blank, unit = str(results[0]).partition(" ")
    scale = len(number.partition(".")[2])
    total = sum(parse_scaled_int(each.partition(" ")[0], scale) for each in results)
    return decimal_text(total, scale) + blank + unit

"""Tells whether a table is the next version of another: all its rows unchanged, and further ones."""

from __future__ import annotations

from collections.abc import Iterable

from zkp_nb.circuits.statement import Records, Statement
from zkp_nb.verification.flow.model import Aspect, Node
from zkp_nb.verification.flow.steps import step_flow


def appends_to(statements: Iterable[Statement], records: Records, later: str, earlier: str) -> bool:
    """Returns whether one of some proven steps makes a table by appending rows to another. Both are ids."""
    steps = (step for step in statements if step.outputs == (later,) and earlier in step.inputs)
    return any(_is_append(step, records, earlier) for step in steps)


def _is_append(step: Statement, records: Records, earlier: str) -> bool:
    (later,) = step.outputs
    names = [column.name for column in records[later].data_columns]
    if step.unproven or names != [column.name for column in records[earlier].data_columns]:
        return False
    if step.kind == "append":
        return True
    flow = step_flow(step, later, records)
    stacked = [earlier, *(table for table in step.inputs if table != earlier)]
    # If no value chooses rows, and each input is stacked once, equal counts show that no row is lost.
    has_all_rows = records[later].n_rows == sum(records[table].n_rows for table in stacked)
    if flow.asserted or not has_all_rows or any(node.aspect is not Aspect.ROWS for node in flow.rows):
        return False
    for name in names:
        column = flow.columns[name]
        is_stacked = column.copies[:1] == (Node(earlier, name),) and len(column.copies) == len(stacked)
        if not is_stacked or column.rounded or column.padded or column.asserted:
            return False
    return len(stacked) > 1

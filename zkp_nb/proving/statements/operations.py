"""States that a table is the result of an operation."""

from __future__ import annotations

from collections.abc import Sequence

from zkp_nb.circuits.operations.operation import Operation, table_name
from zkp_nb.circuits.operations.statement import OperationStatement
from zkp_nb.errors import StatementFalse
from zkp_nb.proving.bound_table import BoundTable
from zkp_nb.proving.statements.plans.statement import state_plan


def state_operation(
    operation: Operation, inputs: Sequence[BoundTable], output: BoundTable
) -> OperationStatement:
    """The statement of the operation's plan. Commits its witness tables.

    Raises:
        StatementFalse: the output is not the result.
        StatementError: the operation does not fit these tables.
    """
    plan = operation.plan([table.source for table in inputs], output.source)
    tables = {table_name(number): table for number, table in enumerate(inputs)}
    try:
        return OperationStatement.of(operation, state_plan(plan, tables, output))
    except StatementFalse as error:
        if error.column and not error.why and repr(error.column) not in error.what:
            error.why = f"Column {error.column!r} of `{output.name}` has other values."
        raise

"""The published values of an output, with the types that its plan gives them."""

from __future__ import annotations

from dataclasses import replace
from decimal import Decimal
from typing import Final

from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.methods.files import FileTable
from zkp_nb.formats.plan.operators import tables_of
from zkp_nb.formats.plan.truth_values import truth_columns
from zkp_nb.formats.published import Rows
from zkp_nb.formats.records import ColumnRecord, DatasetRecord
from zkp_nb.verification.output_files.grid import Cell, Grid, Published, Time
from zkp_nb.verification.provenance import Table, Trace
from zkp_nb.verification.published import PublishedTable

_NUMBER_KINDS: Final = ("int", "decimal", "float64")


def committed_rows(table: PublishedTable) -> Rows:
    """Its rows in the order of its record, which has the label columns last."""
    return tuple(row[table.labels :] + row[: table.labels] for row in table.values)


def typed_values(output: Table, trace: Trace) -> tuple[DatasetRecord, Rows]:
    """The record and the rows of an output.

    A prover may commit a count of 1 as `true`, or a flag as 1.00. The copy of the record undoes that, for display.
    """
    committed = committed_rows(trace.published[output.id])
    statement = output.steps[-1].statement if output.steps else None
    if type(statement) is not PlanStatement:  # The check of the method fails it.
        return output.record, committed
    truths = _truths_of(statement, trace)
    rows = [[*row] for row in committed]
    columns = [*output.record.columns]
    for number, column in enumerate(output.record.columns):
        is_truth = column.name in truths
        if column.type["kind"] in (_NUMBER_KINDS if is_truth else ("bool",)):
            columns[number] = _retyped(column, is_truth)
            for row in rows:
                row[number] = _respelled(row[number], is_truth)
    return output.record.model_copy(update={"columns": tuple(columns)}), tuple(map(tuple, rows))


def plain_table(name: str, table: PublishedTable, published: Published) -> PublishedTable:
    """The table with texts that follow from its values, whatever types the prover committed them with."""
    layout = FileTable(output=name, other_numbers="nullable int")
    grid = Grid(layout, published, "pandas")
    order = range(-table.labels, len(table.columns) - table.labels)
    values = tuple(tuple(_plain_text(row[place]) for place in order) for row in grid.rows)
    return replace(table, values=values)


def _plain_text(cell: Cell) -> str | None:
    match cell:
        case None:
            return None
        case bool():
            return str(cell).lower()
        case Decimal():
            whole, _, fraction = f"{cell:f}".partition(".")
            return f"{whole}.{fraction.rstrip('0') or '0'}"
        case Time():
            return cell.text
    return str(cell)


def _truths_of(statement: PlanStatement, trace: Trace) -> set[str]:
    tables = {
        name: {column.name: column.type["kind"] == "bool" for column in trace.records[source].data_columns}
        for name, source in zip(tables_of(statement.plan), statement.inputs, strict=True)
    }
    return truth_columns(statement.plan, tables)


def _retyped(column: ColumnRecord, is_truth: bool) -> ColumnRecord:
    type_ = ColumnType("bool") if is_truth else ColumnType.integer()
    return column.model_copy(update={"type": type_.to_json()})


def _respelled(text: str | None, is_truth: bool) -> str | None:
    if text is None:
        return None
    if is_truth:
        return "true" if Decimal(text) else "false"
    return "1" if text == "true" else "0"

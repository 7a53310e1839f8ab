"""Checks the orders of columns and rows that a plan leaves open, wherever they could carry a meaning."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from itertools import groupby

from zkp_nb.circuits.naming import fence
from zkp_nb.circuits.plans.scans.published_order import ascends_strictly
from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.files import FileTable
from zkp_nb.formats.methods.headings import names_in_pandas
from zkp_nb.formats.methods.template import Categories, stated_categories
from zkp_nb.formats.plan.expressions import TRUE
from zkp_nb.formats.plan.operators import SortKey
from zkp_nb.formats.plan.positions import are_distinct, top_sort
from zkp_nb.formats.published import PublishedValues, Rows
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.verification.auditing.findings import Audit, Finding


def arrangement_fault(
    method: Method, output: str, categories: Categories, record: DatasetRecord, rows: Rows
) -> str:
    """Why a result of the agreed plan is not in the method's order; "" if it is.

    Code that was published without its method keeps its own order, so labelled columns and rows may move.
    Under a rule they may not, since an order can follow a suppressed figure.
    """
    names = [column.name for column in record.columns]
    # With one name too many, they spell the categories but do not order the columns.
    plan = method.outputs[output].expand(categories, [*names, ""])
    agreed = [column.name for column in plan.columns]
    layouts = [table for file in method.files for table in file.tables if table.output == output]
    if names != agreed and (
        method.rule or not all(_keeps_headings(table, names, agreed) for table in layouts)
    ):
        return "Its columns are not in the method's order."
    if top_sort(plan) or _is_sorted_by_values(record, rows):
        return ""
    is_labelled = are_distinct(plan.input, [column.expr for column in plan.columns], method.schemas)
    return "" if is_labelled and not method.rule else "Its rows are not in the order of their values."


def check_fixed_layout(audit: Audit, *, is_result_file: bool) -> Iterator[Finding]:
    """Yields a failure for each output whose layout the sender chose, where the method alone must decide it.

    That is so for shown results, since an array or a chart reads its columns by position, and for all outputs in a
    result file. No script writes either, so an honest prover has no layout of its own.
    """
    method = audit.method
    if method is None or method.version == 1 or audit.status == "failed":
        return
    results = method.notebook.results() if method.notebook else ()
    names = {*method.outputs} if is_result_file else {name for result in results for name in result.outputs}
    outputs = {table: name for name, table in audit.method_tables.items() if name in names}
    tables = {table.id: table for table in audit.trace.tables}
    for file in (receipt.file for receipt in audit.trace.receipts if receipt.file):
        for table, values in file.values_by_table().items():
            if table not in outputs:
                continue
            statement = tables[table].steps[-1].statement
            assert isinstance(statement, PlanStatement)
            categories = stated_categories(statement.plan)
            if fault := _layout_fault(method, outputs[table], categories, tables[table].record, values):
                advice = "Ask for the file that `zkp prove` writes."
                yield Finding("method", False, f"{fence(outputs[table])} {fault}. {advice}")


def _layout_fault(
    method: Method, output: str, categories: Categories, record: DatasetRecord, values: PublishedValues
) -> str:
    # Two empty names fit no plan's columns, so these only spell the categories.
    plan = method.outputs[output].expand(categories, [*names_in_pandas(method, output), "", ""])
    if [column.name for column in record.columns] != [column.name for column in plan.columns]:
        return "does not have the method's headings in the method's order"
    label_counts = {
        len(table.index) for file in method.files for table in file.tables if table.output == output
    }
    if values.labels not in (label_counts or {0}):
        return "does not have the method's number of row labels"
    if not (top_sort(plan) or _is_sorted_by_values(record, values.rows)):
        return "does not have its rows in the order of their values"
    return ""


def _keeps_headings(layout: FileTable, names: Sequence[str], agreed: Sequence[str]) -> bool:
    """The headings of an index and the keys of a JSON document are assigned by position."""
    width = len(names) - len(layout.index)
    has_names = layout.options.header and layout.options.orient != "values" and not layout.places
    return has_names and names[width:] == agreed[width:]


def _is_sorted_by_values(record: DatasetRecord, rows: Rows) -> bool:
    types = [ColumnType.from_json(column.type) for column in record.columns]
    numbers = sorted(range(len(types)), key=lambda number: types[number].kind != "text")
    keys = [(SortKey(expr=TRUE, nulls_first=False), number) for number in numbers]
    return ascends_strictly(tuple(row for row, _ in groupby(rows)), keys, types)

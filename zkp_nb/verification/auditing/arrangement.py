"""Checks what a proof of the agreed plan leaves open in its output: headings, orders, labels and time zones.

A reader cannot undo these choices, so only the method's are accepted. `shown_values` undoes the choice of types.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property
from itertools import groupby

from zkp_nb.circuits.plans.meaning.resolution import zoned_columns
from zkp_nb.circuits.plans.scans.published_order import ascends_strictly
from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.files import FileTable
from zkp_nb.formats.methods.headings import names_in_pandas
from zkp_nb.formats.methods.template import stated_categories
from zkp_nb.formats.plan.expressions import TRUE, Literal
from zkp_nb.formats.plan.operators import Project, SortKey, tables_of
from zkp_nb.formats.plan.positions import are_distinct, top_sort
from zkp_nb.formats.published import PublishedValues, Rows
from zkp_nb.formats.records import DatasetRecord


@dataclass(frozen=True)
class Arrangement:
    """An output whose statement is known to prove the agreed plan.

    Attributes:
        plan: the instance of the method's template, with the columns of the record.
        copies: its values in each receipt that has them. The check of files reports if there are none.
    """

    method: Method
    output: str
    plan: Project
    statement: PlanStatement
    records: Mapping[str, DatasetRecord]
    copies: Sequence[PublishedValues]
    is_in_result_file: bool

    def fault(self) -> str:
        """Why it is not arranged as the method says; "" if it is."""
        if not self._has_agreed_columns():
            return "Its columns are not in the method's order, or not in its spelling."
        if not self._has_agreed_row_order():
            return "Its rows are not in the order of their values."
        if self._is_fixed and not self._has_agreed_labels():
            return "It does not have the method's number of row labels."
        if self._is_fixed and self._drops_a_zone():
            return "Its times do not have the method's time zone."
        return ""

    @cached_property
    def has_open_ties(self) -> bool:
        """Whether rows that may tie in the plan's sort are not in the order of their values, where they should be."""
        if not self._is_fixed or not top_sort(self.plan):
            return False
        if self.statement.order_sources(self.records) is not None:
            return False
        numbers = [number for number in self._key_columns() if number is not None]
        runs = groupby(self._rows, lambda row: [row[number] for number in numbers])
        return not all(_is_sorted_by_values(self._types, tuple(rows)) for _, rows in runs)

    @cached_property
    def _is_fixed(self) -> bool:
        """No script writes a shown result or a result file, so an honest prover has no layout of its own there.

        Code that was published without its method has one, so labelled columns and rows may otherwise move.
        Under a rule they may not, since an order can follow a suppressed figure.
        """
        results = self.method.notebook.results() if self.method.notebook else ()
        return self.is_in_result_file or any(self.output in result.outputs for result in results)

    @property
    def _record(self) -> DatasetRecord:
        return self.records[self.statement.outputs[0]]

    @cached_property
    def _types(self) -> list[ColumnType]:
        return [ColumnType.from_json(column.type) for column in self._record.columns]

    @property
    def _rows(self) -> Rows:
        return self.copies[0].rows if self.copies else ()

    @property
    def _layouts(self) -> list[FileTable]:
        return [table for file in self.method.files for table in file.tables if table.output == self.output]

    def _has_agreed_columns(self) -> bool:
        names = [column.name for column in self._record.columns]
        spellings = names_in_pandas(self.method, self.output) if self._is_fixed else names
        # Two empty names fit no plan's columns, so these only spell the categories.
        plan = self.method.outputs[self.output].expand(stated_categories(self.plan), [*spellings, "", ""])
        agreed = [column.name for column in plan.columns]
        if names == agreed:
            return True
        may_move = not (self._is_fixed or self.method.rule)
        return may_move and all(_keeps_headings(layout, names, agreed) for layout in self._layouts)

    def _has_agreed_row_order(self) -> bool:
        if top_sort(self.plan):
            # Without all keys, tied rows cannot be told from those that are in their proven order.
            return not self.has_open_ties or None in self._key_columns()
        if _is_sorted_by_values(self._types, self._rows):
            return True
        if self._is_fixed or self.method.rule:
            return False
        # The guards of the instance would hide the key.
        names = [column.name for column in self._record.columns]
        plan = self.method.outputs[self.output].expand(stated_categories(self.plan), names)
        return are_distinct(plan.input, [column.expr for column in plan.columns], self.method.schemas)

    def _key_columns(self) -> list[int | None]:
        """For each sort key that is no constant, the column that holds it without a tolerance, if any."""
        sort = top_sort(self.plan)
        assert sort
        bounded = self.statement.bounds(self.records)
        numbers = {
            column.expr: number
            for number, column in enumerate(self.plan.columns)
            if column.name not in bounded
        }
        return [numbers.get(key.expr) for key in sort.keys if not isinstance(key.expr, Literal)]

    def _has_agreed_labels(self) -> bool:
        """A receipt may have the labels of any file that holds the output. Views take those of the first."""
        counts = {len(layout.index) for layout in self._layouts} or {0}
        return all(values.labels in counts for values in self.copies)

    def _drops_a_zone(self) -> bool:
        """A proof accepts a local midnight as a time without a zone, and only a time with one is shown in UTC."""
        local = {
            number
            for number, type_ in enumerate(self._types)
            if type_.kind in ("date", "timestamp")
            and not type_.zone
            and any(row[number] for row in self._rows)
        }
        if not local:
            return False
        plan = self.statement.plan
        inputs = zip(tables_of(plan), self.statement.inputs, strict=True)
        return not local.isdisjoint(
            zoned_columns(plan, {name: self.records[table] for name, table in inputs})
        )


def _keeps_headings(layout: FileTable, names: Sequence[str], agreed: Sequence[str]) -> bool:
    """The headings of an index and the keys of a JSON document are assigned by position."""
    width = len(names) - len(layout.index)
    has_names = layout.options.header and layout.options.orient != "values" and not layout.places
    return has_names and names[width:] == agreed[width:]


def _is_sorted_by_values(types: Sequence[ColumnType], rows: Rows) -> bool:
    numbers = sorted(range(len(types)), key=lambda number: types[number].kind != "text")
    keys = [(SortKey(expr=TRUE, nulls_first=False), number) for number in numbers]
    return ascends_strictly(tuple(row for row, _ in groupby(rows)), keys, types)

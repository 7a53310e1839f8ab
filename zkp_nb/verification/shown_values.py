"""The outputs of a method as every view shows them, whatever types the prover committed them with.

A proof fixes values, not types: a count of 1 may come as `1`, `1.00` or `true`, and a day as a date or as a midnight.
So each column is spelled again, from the method and its values alone.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from decimal import Decimal
from functools import cache
from typing import TYPE_CHECKING, Final, NamedTuple

from zkp_nb.circuits.plans.statement import PlanStatement
from zkp_nb.formats.cells.types import ColumnType
from zkp_nb.formats.methods.files import FileTable
from zkp_nb.formats.plan.operators import tables_of
from zkp_nb.formats.plan.truth_values import truth_columns
from zkp_nb.formats.published import Rows
from zkp_nb.formats.records import DatasetRecord
from zkp_nb.verification.provenance import Table, Trace
from zkp_nb.verification.published import PublishedTable

if TYPE_CHECKING:
    from zkp_nb.formats.methods.document import Method

_NUMBER_KINDS: Final = ("bool", "int", "decimal", "float64")
_BITS: Final = {"false": "0", "true": "1"}
_MIDNIGHT: Final = " 00:00:00"

_MAX_ALIGNED_PLACES: Final = 6
"""As in pandas. A column with more holds unrounded floats, whose zeros would suggest a precision."""

_MAX_ALIGNED_SIZE: Final = 10**38


class ShownOutput(NamedTuple):
    """A published table, and a record whose types say how to read its texts. That record is not the committed one."""

    table: PublishedTable
    record: DatasetRecord

    @property
    def rows(self) -> Rows:
        """The values in the order of the record, which has the label columns last."""
        labels = self.table.labels
        return tuple(row[labels:] + row[:labels] for row in self.table.values)


def shown_outputs(
    method: Method, trace: Trace, table_ids: Mapping[str, str], *, as_committed: bool = False
) -> dict[str, ShownOutput]:
    """The outputs that have published values, in the method's order. This checks no proof.

    Args:
        table_ids: the table that an audit took for each name of the method.
        as_committed: keep the prover's types and labels, as the reports of earlier releases do.
    """
    tables = {table.id: table for table in trace.tables if table.id in trace.published}
    layouts: dict[str, FileTable] = {}
    for layout in (table for file in method.files for table in file.tables):
        layouts.setdefault(layout.output, layout)
    outputs = {}
    for name in method.outputs:
        if (table := tables.get(table_ids.get(name, ""))) is not None:
            shown = (
                _as_committed(table, trace) if as_committed else _respelled(table, trace, layouts.get(name))
            )
            outputs[name] = ShownOutput(replace(shown.table, name=name), shown.record)
    return outputs


def possible_spellings(table: Table, trace: Trace) -> list[PublishedTable]:
    """Tables that together have each column as any method would show it."""
    layouts = (FileTable(output="", other_numbers="int"), FileTable(output="", other_numbers="float"))
    return [_respelled(table, trace, layout).table for layout in layouts]


def _as_committed(table: Table, trace: Trace) -> ShownOutput:
    return ShownOutput(trace.published[table.id], table.record)


def _respelled(table: Table, trace: Trace, layout: FileTable | None) -> ShownOutput:
    committed = _as_committed(table, trace)
    truths = cache(lambda: _truth_columns_of(table, trace))
    rows = committed.rows
    columns = []
    cells = []
    for place, column in enumerate(committed.record.columns):
        texts = [text for row in rows if (text := row[place]) is not None]
        type_ = ColumnType.from_json(column.type)
        spelled = texts
        if not texts:  # Nulls fit any type.
            type_ = ColumnType.integer()
        elif type_.kind in _NUMBER_KINDS:
            numbers = [Decimal(_BITS.get(text, text)) for text in texts]
            if {*numbers} <= {0, 1} and column.name in truths():
                type_ = ColumnType("bool")
                spelled = ["true" if number else "false" for number in numbers]
            else:
                style = layout.numbers.get(column.name, layout.other_numbers) if layout else "int"
                type_ = ColumnType("float64")
                spelled = _number_texts(numbers, least_places=int(style == "float"))
        elif type_.kind == "timestamp" and all(text.endswith(_MIDNIGHT) for text in texts):
            type_ = ColumnType("date")
            spelled = [text.removesuffix(_MIDNIGHT) for text in texts]
        spellings: dict[str | None, str] = dict(zip(texts, spelled, strict=True))
        cells.append([spellings.get(row[place]) for row in rows])
        columns.append(column.model_copy(update={"type": type_.to_json()}))
    record = committed.record.model_copy(update={"columns": tuple(columns)})
    labels = min(len(layout.index), len(columns)) if layout else committed.table.labels
    shown = PublishedTable._from_rows(record, tuple(zip(*cells, strict=True)), labels)
    return ShownOutput(replace(shown, id=table.id), record)


def _number_texts(numbers: Sequence[Decimal], least_places: int) -> list[str]:
    """Exact texts, all with the same number of places if a few are enough."""
    places = max([least_places, *map(_places_of, numbers)])
    if places <= _MAX_ALIGNED_PLACES and all(abs(number) < _MAX_ALIGNED_SIZE for number in numbers):
        return [f"{number:.{places}f}" for number in numbers]
    return [*map(_shortest_text, numbers)]


def _shortest_text(number: Decimal) -> str:
    text = repr(float(number))
    return text if Decimal(text) == number else f"{number:.{_places_of(number)}f}"


def _places_of(number: Decimal) -> int:
    return len(f"{number:f}".partition(".")[2].rstrip("0"))


def _truth_columns_of(output: Table, trace: Trace) -> set[str]:
    statement = output.steps[-1].statement if output.steps else None
    if type(statement) is not PlanStatement:  # The check of the method fails it.
        return set()
    tables = {
        name: {column.name: column.type["kind"] == "bool" for column in trace.records[source].data_columns}
        for name, source in zip(tables_of(statement.plan), statement.inputs, strict=True)
    }
    return truth_columns(statement.plan, tables)

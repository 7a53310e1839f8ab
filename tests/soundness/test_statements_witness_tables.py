"""Hidden tables with other columns than a statement needs: refused, whatever they are."""

from __future__ import annotations

from contextlib import suppress
from typing import Any

import pandas as pd
import pytest

from tests.circuits.statements.frames import committed, stated_case
from zkp_nb.circuits.statement import Statement, parse
from zkp_nb.cli.benchmark.cases import CASES
from zkp_nb.errors import StatementError, ZkpError
from zkp_nb.formats.records import ColumnRecord, DatasetRecord

ROWS = 200
OTHERS: dict[str, Any] = {
    "number": ["int"],
    "numbers": ["int"] * 2,
    "many numbers": ["int"] * 7,
    "null": ["null"],
    "flag": ["flag"],
    "flags": ["flag"] * 2,
    "text": ["text"],
    "texts": ["text"] * 3,
}
CELLS = {"int": 5, "null": pd.NA, "flag": True, "text": "a"}


def stated(name: str) -> tuple[Statement, dict[str, DatasetRecord]]:
    """The statement of a case of `zkp bench`, with the records that it names."""
    statement, subjects = stated_case(name, ROWS)
    return statement, {each: subject.record for each, subject in subjects.items()}


def with_columns(record: DatasetRecord, *columns: ColumnRecord) -> DatasetRecord:
    """The record with these columns."""
    return DatasetRecord.model_validate(record.model_dump(exclude={"columns"}) | {"columns": columns})


def strange(rows: int) -> list[DatasetRecord]:
    """Records of so many rows with all kinds of columns, or none."""
    tables = [
        committed(
            pd.DataFrame({f"c{at}": [CELLS[kind]] * rows for at, kind in enumerate(kinds)}), name
        ).record
        for name, kinds in OTHERS.items()
    ]
    return [*tables, with_columns(tables[0])]


@pytest.mark.slow("circuits")
def test_strange_tables_are_refused_and_make_nothing_fail_otherwise() -> None:
    tried = set()
    for name in CASES:
        statement, records = stated(name)
        document = statement.document()
        for at, witness in enumerate(statement.witnesses):
            for record in (*strange(records[witness].n_rows), *strange(1)):
                named = [*statement.witnesses[:at], record.id, *statement.witnesses[at + 1 :]]
                with suppress(ZkpError):
                    parse(document | {"witnesses": named}).programs(records | {record.id: record})
                    assert record.columns, name
                tried.add(name)
    assert {"right_join", "outer_join", "time_part", "rank", "with_totals"} <= tried


@pytest.mark.parametrize(("name", "at"), [("time_part", 0), ("right_join", 1), ("auc", 0)])
def test_a_hidden_table_has_no_other_columns(name: str, at: int) -> None:
    statement, records = stated(name)
    record = records[statement.witnesses[at]]
    wider = with_columns(record, *record.columns, record.columns[-1].model_copy(update={"name": "b"}))
    named = [*statement.witnesses[:at], wider.id, *statement.witnesses[at + 1 :]]
    with pytest.raises(StatementError, match="The witness table"):
        parse(statement.document() | {"witnesses": named}).programs(records | {wider.id: wider})

"""What statements do not prove by themselves, and what closes the gap: both sides of "What rests on the committer"."""

from __future__ import annotations

from dataclasses import replace

import pandas as pd

from tests.circuits.statements.frames import Case, committed, edited
from tests.circuits.statements.model import R, check
from zkp_nb.formats.cells.encoding import ints_to_field_bytes
from zkp_nb.legacy.columns.clip_replace_cast import Cast
from zkp_nb.proving import claims
from zkp_nb.table import Column, Part, Table


def with_cells(table: Table, part: str, cells: list[int]) -> Table:
    """The table of one column with other cells, which its type need not hold."""
    (column,) = table.columns
    parts = tuple(
        Part(each.label, ints_to_field_bytes(cells)) if each.label == part else each for each in column.parts
    )
    return Table(table.n_rows, (Column(column.name, column.type, column.nullable, parts),))


def test_a_cast_of_a_fraction_to_a_whole_number_and_conforms() -> None:
    """2.5 as int64 is the cell 25/10 modulo r."""
    source = committed(pd.DataFrame({"d": [1.0, 2.5]}), "source", scales={"d": 1})
    output = committed(pd.DataFrame({"d": [1, 2]}), "output")
    statement = Cast(
        inputs=(source.dataset_id,),
        outputs=(output.dataset_id,),
        columns=("d",),
        types=(("decimal(1)", output.table.columns[0].type.describe()),),
    )
    forged = with_cells(output.table, "value", [1, 25 * pow(10, -1, R)])
    (program,) = statement.programs({each.dataset_id: each.record for each in (source, output)})
    assert check(program, {source.dataset_id: source.table, output.dataset_id: forged}, []) == []
    assert check(program, {source.dataset_id: source.table, output.dataset_id: output.table}, []) != []

    form = Case(claims.conforms(), output)
    assert form.violations(form.witness(), {output.dataset_id: forged}) != []


def test_null_flags_that_shift_a_count_and_conforms() -> None:
    """Companions of 5 and -3 add up to the 2 nulls that the sentence counts."""
    subject = committed(pd.DataFrame({"n": pd.array([None, None, 7], "Int64")}))
    forged = with_cells(subject.table, "null", [5, -3, 0])
    counted, form = Case(claims.nulls("n"), subject), Case(claims.conforms(), subject)
    assert counted.violations(counted.witness(), {subject.dataset_id: forged}) == []
    assert form.violations(form.witness(), {subject.dataset_id: forged}) != []


def test_values_behind_nulls_that_a_sum_adds_up_and_conforms() -> None:
    subject = committed(pd.DataFrame({"n": pd.array([None, 3, 4], "Int64")}))
    forged = with_cells(subject.table, "value", [100, 3, -96])
    summed, form = Case(claims.sum("n"), subject), Case(claims.conforms(), subject)
    assert summed.violations(summed.witness(), {subject.dataset_id: forged}) == []
    assert form.violations(form.witness(), {subject.dataset_id: forged}) != []


def test_columns_that_compare_whatever_they_hold_and_conforms() -> None:
    """Only the difference of two columns is shown to be small."""
    subject = committed(pd.DataFrame({"a": [5, 1], "b": [4, 2]}))
    forged = subject
    for name, cell in (("a", 10**60 + 5), ("b", 10**60 + 4)):
        forged = replace(forged, table=edited(forged, name, "value", 0, cell))
    shared, form = Case(claims.share("a > b"), subject), Case(claims.conforms(), subject)
    assert shared.violations(shared.witness(), {subject.dataset_id: forged.table}) == []
    assert form.violations(form.witness(), {subject.dataset_id: forged.table}) != []


def test_no_type_alone_decides_a_comparison() -> None:
    """A calculated column may hold 200 where its type ends with 127; that no row reaches 130 is not proven of it."""
    table = committed(pd.DataFrame({"y": [5, 6]}), "t", widths={"y": 8})
    case = Case(claims.share("y >= 130"), table)
    assert case.holds()
    beyond = edited(table, "y", "value", 0, 200)
    assert case.violations(case.witness(), {table.dataset_id: beyond})
    case.tables[table.dataset_id] = beyond
    assert case.violations(case.witness())

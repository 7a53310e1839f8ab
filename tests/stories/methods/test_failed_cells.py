"""A workbook's errors and uncalculated formulas are not signed as empty cells."""

import pandas as pd
import pytest

from tests.stories.methods.standard.jobs import UK, people, standard_method
from zkp_nb.errors import TableError
from zkp_nb.formats.methods.reading import SourceReading
from zkp_nb.proving.project.source_files import read_tables
from zkp_nb.table import DataFile
from zkp_nb.table.recorded.failed_cells import refuse_failed_cells


def read_payroll(folder, column, cell):
    table = people(16).astype(object)
    table.loc[3, column] = cell
    table.to_excel(path := folder / "people.xlsx", index=False, engine="openpyxl")
    (read,) = read_tables(DataFile(path), None, standard_method(UK, file=path.name, edition=1)).values()
    return read.frame


@pytest.mark.slow("methods", one_in=4)
@pytest.mark.parametrize("column", ["Bonus", "Gender"])
@pytest.mark.parametrize("cell", ["#N/A", "#DIV/0!", "=F5*0.1"])
def test_it_stops_the_handover_although_the_column_may_be_empty(tmp_path, column, cell):
    with pytest.raises(TableError, match=f"{column}.* has an error"):
        read_payroll(tmp_path, column, cell)
    assert pd.isna(read_payroll(tmp_path, column, None)[column][3])


def test_a_column_that_the_method_does_not_read_may_have_one(tmp_path):
    assert len(read_payroll(tmp_path, "Score", "#REF!")) == 16


@pytest.mark.parametrize("engine", ["openpyxl", "calamine"])
def test_only_the_sheet_and_the_rows_that_are_read_count(tmp_path, engine):
    with pd.ExcelWriter(tmp_path / "pay-1.xlsx", engine="openpyxl") as workbook:
        pd.DataFrame({"pay": [1, 2]}).to_excel(workbook, sheet_name="clean")
        pd.DataFrame({"pay": [1, 2, "#N/A"]}).to_excel(workbook, sheet_name="total")

    def check(**options):
        texts = {name: repr(value) for name, value in {"engine": engine, **options}.items()}
        reading = SourceReading(file="pay-*.xlsx", reader="pandas.read_excel", options=texts)
        refuse_failed_cells(reading, tmp_path / reading.file, ["pay"])

    check(sheet_name="clean")
    check(sheet_name="total", skipfooter=1)
    for options in {}, {"keep_default_na": False}, {"index_col": "pay"}:
        with pytest.raises(TableError, match=r"pay.* of pay-1\.xlsx has an error"):
            check(sheet_name="total", **options)

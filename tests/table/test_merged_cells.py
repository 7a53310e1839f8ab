"""Merged cells of .ods files, whose XML groups and repeats rows and cells."""

import pytest
from python_calamine import CalamineWorkbook

from tests.table.opendocument import COVERED, cell, row, write
from zkp_nb.errors import TableError
from zkp_nb.table.readers.merged_cells import load_sheet, merged_ranges

TALL = cell("a", rows_spanned=2)
WIDE = cell("a", columns_spanned=2)


def ranges_of(rows, folder):
    path = write(folder / "a.ods", other=[[WIDE, COVERED]], data=rows)
    with CalamineWorkbook.from_path(path) as book:
        return merged_ranges(path, load_sheet(book, "data"))


@pytest.mark.parametrize(
    ("rows", "expected"),
    [
        ([], []),
        ([[cell("a", rows_spanned=1, columns_spanned=1)]], []),
        ([[cell("a", rows_spanned=2, columns_spanned=0)]], [((0, 0), (1, 0))]),
        ([[WIDE, COVERED, TALL], [1, 2, COVERED]], [((0, 0), (0, 1)), ((0, 2), (1, 2))]),
        ([row(["<table:table-cell/>"], 3), [cell(1, columns_repeated=4), TALL]], [((3, 4), (4, 4))]),
        ([f"<table:table-header-rows>{row([1])}</table:table-header-rows>", [TALL]], [((1, 0), (2, 0))]),
        ([row([WIDE, COVERED], 2)], [((0, 0), (0, 1)), ((1, 0), (1, 1))]),
        ([[1], row(['<table:table-cell table:number-columns-spanned="2"/>', COVERED], 1_000_000)], []),
    ],
)
def test_positions(rows, expected, tmp_path):
    assert ranges_of(rows, tmp_path) == expected


def test_a_damaged_span_is_refused(tmp_path):
    with pytest.raises(TableError, match="is damaged"):
        ranges_of([[cell("a", rows_spanned="two")]], tmp_path)

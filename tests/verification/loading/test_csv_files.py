"""A CSV file that a library loads otherwise is refused, or the verdict says so."""

import csv

import pandas as pd
import polars as pl
import pytest

from tests.verification.loading.conftest import PATIENTS, ROWS, VISITS, columns_of, loaded_columns

TEXT = PATIENTS.to_csv(index=False, lineterminator="\n")
HEADER, *LINES = TEXT.splitlines()


@pytest.fixture
def path(tmp_path):
    return tmp_path / "train.csv"


@pytest.mark.parametrize(
    "text",
    [TEXT, TEXT.replace("\n", "\r\n"), f"\ufeff{TEXT}", pl.from_pandas(PATIENTS).write_csv()],
    ids=["pandas", "Windows", "byte-order mark", "polars"],
)
def test_a_plain_file_needs_no_note(patients, path, text):
    path.write_bytes(text.encode())
    comparison = patients.compare(path)
    assert (comparison.outcome, comparison.notes, comparison.loads_in_order) == ("matches", (), True)
    assert list(loaded_columns(path).values()) == [columns_of(PATIENTS)] * 4


@pytest.mark.parametrize(
    ("text", "cause"),
    [
        ("\n".join([HEADER, *(f"{line}," for line in LINES)]), "another number of fields than its header"),
        (TEXT + ",,,,,\n" * 50, "A library loads 74 rows from it, and not 24."),
    ],
    ids=["trailing commas", "empty rows"],
)
def test_a_file_that_silently_loads_otherwise_is_not_the_table(patients, path, text, cause):
    path.write_bytes(text.encode())
    assert cause in patients.compare(path).cause
    detail = patients.verify(path).checks[-1].detail
    assert cause in detail
    assert "Your table is" not in detail


@pytest.mark.parametrize(
    ("data", "note", "is_in_order"),
    [
        (TEXT.replace(",", ";").encode(), "Its delimiter is the semicolon.", True),
        (TEXT.encode("utf-16"), "not in UTF-8", True),
        (TEXT.replace("\n", "\n\n", 3).encode(), "3 blank lines", False),
        (PATIENTS.to_csv(index=False, na_rep="NA").encode(), "other types or values of `bmi`", True),
        (PATIENTS.to_csv(index=False, quoting=csv.QUOTE_ALL).encode(), "in quotes", True),
        (PATIENTS.to_csv().encode(), "row numbers in its first column", True),
        (PATIENTS.set_axis(ROWS[::-1]).to_csv().encode(), "row numbers in its first column", False),
    ],
    ids=["semicolons", "UTF-16", "blank lines", "NA", "quotes", "positions", "row numbers"],
)
def test_a_difference_is_named(patients, path, data, note, is_in_order):
    path.write_bytes(data)
    comparison = patients.compare(path)
    (sentence,) = comparison.notes
    assert note in sentence
    assert comparison.loads_in_order is is_in_order


def test_the_columns_whose_types_a_library_guesses(visits, path):
    VISITS.to_csv(path, index=False)
    assert "values of `seen`, `born`, `share` and `code`." in visits.compare(path).notes[0]


@pytest.mark.parametrize(
    ("columns", "library", "note", "is_in_order"),
    [
        ({"2023": [5, 6], "2024": [7, 8]}, "DuckDB", "`header=true`", False),
        ({"town": ["Ulm", "Bonn"], "2024": [7, 8]}, "DuckDB", "`header=true`", False),
        ({"tags": ["a;b", "c;d", "e;f"]}, "DuckDB", "take the semicolon", False),
        ({"age": [5, 6], "x|y|z": ["d|e|g", "h|i|j"]}, "DuckDB", "take the bar", False),
        ({"Pay": [5, 6], "pay": [7, 8]}, "DuckDB", "renames some of `Pay` and `pay`", True),
        ({"age": [5, 6], "card": pd.array([2**53 + 1, None], object)}, "pandas", "values of `card`", True),
    ],
    ids=["years", "text and a year", "semicolons", "bars", "case", "16 digits"],
)
def test_a_default_file_that_one_library_misreads(commit, path, columns, library, note, is_in_order):
    frame = pd.DataFrame(columns)
    frame.to_csv(path, index=False)
    assert loaded_columns(path)[library] != columns_of(frame)
    comparison = commit(frame).compare(path)
    (sentence,) = comparison.notes
    assert note in sentence
    assert comparison.loads_in_order is is_in_order


def test_points_that_separate_thousands_are_named(commit, path):
    path.write_text("pay;rate\n75.506;1,5\n41.234;2,25\n")
    comparison = commit(pd.DataFrame({"pay": [75506, 41234], "rate": [1.5, 2.25]})).compare(path)
    assert "Column 'pay' was read with a decimal comma" in comparison.notes[-1]


def test_another_code_page_is_named_as_the_cause(commit, path):
    frame = pd.DataFrame({"name": ["Dvořák", "Novák"], "age": [5, 6]})
    frame.to_csv(path, index=False, encoding="cp1250")
    assert "Save it as UTF-8" in commit(frame).compare(path).cause


def test_no_reading_option_is_advised(patients, path):
    path.write_bytes(f"{TEXT}Source: a hospital\n".encode())
    cause = patients.compare(path).cause
    assert "Parquet" in cause
    assert "DataFile" not in cause


def test_a_header_of_several_rows(commit, path):
    frame = PATIENTS.groupby("town").agg({"age": ["min", "max"]})
    frame.to_csv(path)
    comparison = commit(frame).compare(path)
    assert comparison.notes == (
        "Its first line is not its whole header, so a library needs options to load it.",
    )

"""A CSV file that a library loads otherwise is refused, or the verdict says so."""

import csv

import duckdb
import pandas as pd
import polars as pl
import pytest

from tests.verification.loading.conftest import PATIENTS, ROWS, VISITS, columns_of, loaded_columns
from zkp_nb.verification.loading.csv_files import DUCKDB_GUESSES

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
def test_a_plain_file_needs_only_the_note_on_duckdb(patients, path, text):
    path.write_bytes(text.encode())
    comparison = patients.compare(path)
    assert (comparison.outcome, comparison.notes, comparison.loads_in_order) == (
        "matches",
        (DUCKDB_GUESSES,),
        True,
    )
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
    sentence, _ = comparison.notes
    assert note in sentence
    assert comparison.loads_in_order is is_in_order


def test_the_columns_whose_types_a_library_guesses(visits, path):
    VISITS.to_csv(path, index=False)
    assert "values of `seen`, `born`, `share` and `code`." in visits.compare(path).notes[0]


@pytest.mark.parametrize(
    ("columns", "library", "note"),
    [
        ({"Pay": [5, 6], "pay": [7, 8]}, "DuckDB", "renames some of `Pay` and `pay`"),
        ({"age": [5, 6], "card": pd.array([2**53 + 1, None], object)}, "pandas", "values of `card`"),
    ],
    ids=["case", "16 digits"],
)
def test_a_default_file_that_one_library_misreads(commit, path, columns, library, note):
    frame = pd.DataFrame(columns)
    frame.to_csv(path, index=False)
    assert loaded_columns(path)[library] != columns_of(frame)
    sentence, _ = commit(frame).compare(path).notes
    assert note in sentence


@pytest.mark.parametrize(
    "columns",
    [
        {"2023": [5, 6], "2024": [7, 8]},
        {"tags": ["a;b", "c;d", "e;f"]},
        {"age": [5, 6], "x|y|z": ["d|e|g", "h|i|j"]},
    ],
    ids=["years", "semicolons", "bars"],
)
def test_duckdb_loads_the_frame_if_it_is_told_what_the_note_says(commit, path, columns):
    frame = pd.DataFrame(columns)
    frame.to_csv(path, index=False)
    assert commit(frame).compare(path).notes == (DUCKDB_GUESSES,)
    assert duckdb.sql(f"FROM '{path}'").df().to_dict("list") != columns
    assert loaded_columns(path)["DuckDB"] == columns_of(frame)


def test_points_that_separate_thousands_are_named(commit, path):
    path.write_text("pay;rate\n75.506;1,5\n41.234;2,25\n")
    comparison = commit(pd.DataFrame({"pay": [75506, 41234], "rate": [1.5, 2.25]})).compare(path)
    assert "Column 'pay' was read with a decimal comma" in " ".join(comparison.notes)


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
        DUCKDB_GUESSES,
    )

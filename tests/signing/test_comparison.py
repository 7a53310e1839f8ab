"""A signer compares a requested table with their own file, and saves its values."""

import csv
import random
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from math import inf
from pathlib import Path

import duckdb
import openpyxl
import pandas as pd
import pytest
from click.testing import CliRunner

import zkp_nb as zkp
from tests.signing.comparison_helpers import (
    in_folder,  # noqa: F401
    requested,
    requested_frame,
)
from tests.signing.conftest import STATEMENT
from tests.stories.results.conftest import party
from zkp_nb.cli.endorse import sign
from zkp_nb.signing import saving, values
from zkp_nb.table import DataFile
from zkp_nb.table.cell_texts import cell_texts
from zkp_nb.table.readers.flags import file_with_flags


def payroll(rows=40):
    draw = random.Random(3)
    return pd.DataFrame(
        {
            "id": 100 + row,
            "region": draw.choice(["North", "South", "Île"]),
            "pay": draw.randrange(100_000, 900_000) / 100,
            "hired": datetime(2020, 1, 1) + timedelta(draw.randrange(900)),
            "bonus": draw.choice([None, 5.5, 1200.0]),
            "active": draw.random() < 0.5,
        }
        for row in range(rows)
    )


def padded_csv(frame):
    spelled = frame.assign(id=frame.id.map("{:06}".format), pay=frame.pay.map("{:,.3f}".format))
    spelled.to_csv("own.csv", index=False, date_format="%m/%d/%Y")
    return "own.csv"


def german_csv(frame):
    frame.to_csv(
        "own.csv",
        index=False,
        sep=";",
        decimal=",",
        date_format="%d.%m.%Y",
        encoding="utf-8-sig",
        errors="replace",
    )
    return "own.csv"


def titled_workbook(frame):
    with pd.ExcelWriter("own.xlsx", engine="openpyxl") as writer:
        frame.rename(columns={"pay": " Pay"}).to_excel(writer, index=False, startrow=2)
        writer.book.active["A1"] = "Payroll"
    return "own.xlsx"


def parquet(frame):
    frame.to_parquet("own.parquet", index=False)
    return "own.parquet"


def json_lines(frame):
    frame.to_json("own.jsonl", orient="records", lines=True, date_format="iso")
    return "own.jsonl"


FORMS = [padded_csv, german_csv, titled_workbook, parquet, json_lines]
CHANGES = {
    "id": lambda value: value + 1_000,
    "region": lambda value: f"{value} ",
    "pay": lambda value: round(value + 0.01, 2),
    "hired": lambda value: value + timedelta(1),
    "bonus": lambda value: 7.0 if pd.isna(value) else None,
    "active": lambda value: not value,
}


def shuffled(frame, draw):
    return frame.sample(frac=1, random_state=draw.randrange(99))[draw.sample(list(frame), len(frame.columns))]


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize("write", FORMS)
def test_exactly_the_planted_difference_is_found(write):
    draw = random.Random(write.__name__)
    signed = payroll()
    table = requested_frame(signed)
    assert repr(table.compare(write(signed[signed.columns[::-1]]))).startswith("All 40 rows match")
    reordered = table.compare(write(shuffled(signed, draw)))
    assert (reordered.matches, reordered.differences) == (False, [])
    assert reordered.causes[0].startswith("The rows are in another order")

    for column, change in CHANGES.items():
        own = signed.copy()
        row = draw.randrange(len(own))
        own.loc[row, column] = change(own.loc[row, column])
        comparison = table.compare(write(shuffled(own, draw)))
        (difference,) = comparison.differences
        assert (difference.kind, list(difference.own), comparison.matches) == ("changed", [column], False)

    row = draw.randrange(len(signed))
    (added,) = table.compare(write(shuffled(signed.drop(index=row), draw))).differences
    assert (added.kind, added.place, added.requested["id"]) == (
        "added",
        f"data row {row + 1}",
        str(100 + row),
    )
    (missing,) = table.compare(write(shuffled(pd.concat([signed, signed.iloc[[row]]]), draw))).differences
    assert (missing.kind, missing.own["id"].lstrip("0")) == ("missing", str(100 + row))


def test_a_change_names_its_row_and_an_invisible_letter():
    own = payroll()
    signed = own.copy()
    row = own.index[own.region == "North"][0]
    signed.loc[row, "region"] = "N\u043erth"
    said = repr(requested_frame(signed).compare(titled_workbook(own)))
    assert "The request has 1 changed row." in said
    assert f"in row {row + 4} of your file" in said
    assert "CYRILLIC SMALL LETTER O in place of LATIN SMALL LETTER O" in said


def test_times_in_a_local_format_keep_their_fractions_of_a_second():
    times = pd.to_datetime(["2024-01-31 00:00:00.000", "2024-02-01 09:30:05.250"])
    table = requested_frame(pd.DataFrame({"seen": times}))
    for fraction, matches in ("250", True), ("251", False):
        Path("own.csv").write_text(f"seen\n31/01/2024 00:00:00.000\n01/02/2024 09:30:05.{fraction}\n")
        assert table.compare("own.csv").matches == matches


def test_the_options_of_the_author_do_not_apply():
    Path("staff.csv").write_text("id,pay\n1,10\n2,-9\n3,30\n4,40\n")
    table = requested("staff.csv", "pandas.read_csv", nrows=3, na_values=[-9])
    kinds = [(difference.kind, difference.place) for difference in table.compare("staff.csv").differences]
    assert kinds == [("changed", "row 3"), ("missing", "row 5")]
    assert "options that can drop or change values: `nrows` and `na_values`" in table.warnings()[0]


@pytest.mark.parametrize(
    ("own", "signed", "flags"),
    [
        ("id;value\n1;1.200\n2;950\n", [1.2, 950], "--thousands point"),
        (
            "id,value\n1,01/02/2024\n2,03/04/2024\n",
            [date(2024, 1, 2), date(2024, 3, 4)],
            "--type value=timestamp:%d/%m/%Y",
        ),
    ],
)
def test_the_request_does_not_settle_an_ambiguous_spelling(own, signed, flags):
    Path("own.csv").write_text(own)
    table = requested_frame(pd.DataFrame({"id": [1, 2], "value": signed}))
    with pytest.raises(zkp.ZkpError, match="ambiguous") as refusal:
        table.compare(file_with_flags(Path("own.csv"), ""))
    assert flags in str(refusal.value).replace('"', "").replace("'", "")
    assert table.compare(file_with_flags(Path("own.csv"), flags)).differences


@pytest.mark.parametrize(
    ("own", "signed"),
    [
        ("50000", 49999.9999999999),
        ("12345678901234567", 12345678901234568.0),
        ("007", "7"),
        ("12 apples", 12),
        ("2024-01-02 00:00:00.000000001", datetime(2024, 1, 2)),
    ],
)
def test_a_small_difference_is_not_ignored(own, signed):
    Path("own.csv").write_text(f"id,value\n1,{own}\n")
    comparison = requested_frame(pd.DataFrame({"id": [1], "value": [signed]})).compare("own.csv")
    assert [list(difference.own) for difference in comparison.differences] == [["value"]]


NOON = pd.Series(pd.date_range("2024-01-13 12:00", periods=3, freq="90D"))
PARIS = NOON.dt.tz_localize("Europe/Paris")


def compared(own, signed, file="own.csv"):
    """The comparison of two tables with one column of interest."""
    frame = pd.DataFrame({"id": range(len(own)), "value": own})
    frame.to_csv(file, index=False) if file.endswith(".csv") else frame.to_parquet(file)
    return requested_frame(pd.DataFrame({"id": range(len(signed)), "value": signed})).compare(file)


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize("file", ["own.csv", "own.parquet"])
@pytest.mark.parametrize(
    ("own", "signed", "cause"),
    [
        (PARIS, PARIS.dt.tz_convert("UTC"), "another time zone"),
        (PARIS, PARIS.dt.tz_convert("Etc/GMT-1"), "another time zone"),
        (PARIS, NOON, "another time zone"),
        (NOON, PARIS, "another time zone"),
        (PARIS, PARIS.dt.tz_convert("Asia/Tokyo").astype(str), "another time zone"),
        ([9, 45, 3], ["9", "45", "3"], "signed as text, in which 9 comes after 45"),
        ([True, False], ["True", "False"], "signed as text"),
        (["a", None, None], ["a", "", ""], "2 cells missing in your file, and empty text in the request"),
        (["a", None, "b"], ["a", "", None], "treats empty cells differently"),
        ([0.3333333333, 0.6666666667], [1 / 3, 2 / 3], "only the later digits differ"),
    ],
)
def test_a_difference_of_a_whole_column_has_its_cause(own, signed, cause, file):
    comparison = compared(own, signed, file)
    assert not comparison.matches
    assert "DIFFER" in next(comparison.lines())
    assert [cause in text for text in comparison.causes] == [True], comparison


@pytest.mark.parametrize(
    ("own", "signed", "note"),
    [
        (NOON, NOON.astype(str), "has your dates as text"),
        (NOON, NOON.dt.strftime("%d/%m/%Y %H:%M"), "as text in the form %d/%m/%Y %H:%M"),
        (["13.01.2024", "01.02.2024"], ["2024-01-13", "2024-02-01"], "has your dates as text"),
        ([date(2024, 2, 1)], ["01/02/2024"], "as text in the form %d/%m/%Y"),
        (["2024-01", "2024-02"], pd.to_datetime(["2024-01", "2024-02"]), "your file has text"),
        ([20240113, 20240229], [date(2024, 1, 13), date(2024, 2, 29)], "your file has numbers"),
        ([date(2024, 1, 13)], [datetime(2024, 1, 13)], "A date counts as midnight"),
        (PARIS, PARIS, "time zone Europe/Paris, which your file does not name"),
        (["007", "12"], [7, 12], "leading zeros are lost"),
        ([1, 0], [True, False], "True counts as 1"),
        ([0.3, 0.3, 0.333333333333333], [0.1 + 0.2, 0.3, 1 / 3], "agree only to 15 digits in 2 numbers"),
        ([0.3, 0.1 + 0.2], [0.1 + 0.2, 0.3], "agree only to 15 digits"),
        (["1 days 02:00:00", "08:30"], pd.to_timedelta(["26h", "8.5h"]), "signed as durations"),
    ],
)
def test_another_spelling_matches_with_a_note(own, signed, note):
    comparison = compared(own, signed)
    assert comparison.matches, comparison
    assert [note in text for text in comparison.notes] == [True], comparison


@pytest.mark.parametrize(
    "cells",
    [
        PARIS,
        ["a", "", None],
        [[1], [], None],
        [b"a", b""],
        [None, None],
        [Decimal("1" * 30), None],
        [1 / 3, inf, -inf],
    ],
)
def test_the_same_values_match_without_a_note(cells):
    comparison = compared(cells, cells, "own.parquet")
    assert (comparison.matches, comparison.notes) == (True, [])


def test_numbers_that_are_codes_match_with_the_option_that_is_named():
    assert "add DataFile(path, types={'value': 'text'})" in repr(compared([10115, 80331], ["10115", "80331"]))
    table = requested("author.parquet", "pandas.read_parquet")
    assert table.compare(DataFile("own.csv", types={"value": "text"})).matches


def test_the_types_of_the_request_settle_no_separator():
    Path("own.csv").write_text("pay;rate\n40.100;1,5\n38.250;2,5\n")
    table = requested_frame(pd.DataFrame({"pay": [40.1, 38.25], "rate": ["1,5", "2,5"]}))
    assert "`pay` is 40100 for you, and 40.1 in the request" in repr(table.compare("own.csv"))


def test_the_request_chooses_no_sheet():
    with pd.ExcelWriter("staff.xlsx", engine="openpyxl") as writer:
        payroll(5).to_excel(writer, sheet_name="Final", index=False)
        payroll(4).to_excel(writer, sheet_name="Draft", index=False)
    with pytest.raises(zkp.ZkpError, match="sheet='Final'"):
        requested("staff.xlsx", "pandas.read_excel", sheet_name="Draft").compare("staff.xlsx")


@pytest.mark.parametrize("name", ["store.duckdb", "store.db"])
def test_a_table_of_a_duckdb_file_is_compared(name):
    table = requested_frame(payroll())
    with duckdb.connect(name) as store:
        store.execute("CREATE SCHEMA hr; CREATE TABLE hr.staff AS FROM 'author.parquet'")
        store.execute("CREATE TABLE old AS FROM hr.staff LIMIT 3; CREATE VIEW seen AS FROM hr.staff")
        with pytest.raises(zkp.ZkpError, match="Close every connection"):
            table.compare(name)
    assert table.compare(DataFile(name, db_table="hr.staff")).matches
    assert len(table.compare(DataFile(name, db_table="old")).differences) == 37
    for chosen, refusal in (None, "db_table='hr.staff'"), ("seen", "is a view"):
        with pytest.raises(zkp.ZkpError, match=refusal):
            table.compare(DataFile(name, db_table=chosen))


def test_lists_and_bytes_are_saved_and_compared():
    table = requested_frame(
        pd.DataFrame({"id": [1, 2], "skills": [["first aid"], []], "badge": [b"\x01", None]})
    )
    assert table.save(".").read_text().splitlines()[1:] == ['"1","[""first aid""]","0x01"', '"2","[]",']
    assert table.save_workbook(".").exists()
    pd.read_parquet("author.parquet").assign(skills=[["first aid"], ["SQL"]]).to_parquet("own.parquet")
    assert '`skills` is ["SQL"] for you, and [] in the request' in repr(table.compare("own.parquet"))


def test_only_the_cells_that_are_shown_become_text(monkeypatch):
    signed = payroll(5_000)
    table = requested_frame(signed)
    signed.assign(pay=signed.pay + 1).to_csv("own.csv", index=False)
    converted = []
    monkeypatch.setattr(
        values, "cell_texts", lambda column: converted.append(column.rows) or cell_texts(column)
    )
    assert "5,000 changed rows" in repr(table.compare("own.csv"))
    assert table._grids()
    assert table.warnings() == []
    assert 0 < sum(converted) < 200


def test_a_file_matches_what_pandas_reads_from_it():
    draw = random.Random(1)
    frame = pd.DataFrame({"share": [draw.random() / 10 ** (row % 7) for row in range(300)], "note": "NA"})
    frame.loc[0, "note"] = "late"
    frame.to_csv("staff.csv")
    comparison = requested("staff.csv", "pandas.read_csv").compare("staff.csv")
    assert comparison.matches, comparison
    assert "words such as NA or None were read as null" in repr(comparison)


def test_there_is_no_match_unless_every_signed_column_is_compared():
    signed = payroll().assign(tags=lambda frame: [[1]] * len(frame))
    own = signed.drop(columns=["region", "tags"]).assign(pay=signed.pay.map("${}".format))
    own.to_csv("own.csv", index=False)
    comparison = requested_frame(signed).compare("own.csv")
    assert (comparison.matches, comparison.differences) == (False, [])
    assert list(comparison.uncompared) == ["region", "pay", "tags"]
    assert "match" not in repr(comparison)


def write_badges(file, badges):
    workbook = openpyxl.Workbook()
    workbook.active.append(["id", "badge", "start"])
    for number, badge in enumerate(badges):
        workbook.active.append([number, badge, time(8, number)])
    workbook.save(file)
    return file


def test_a_mixed_column_is_saved_and_compared():
    badges = [5000, "T-1", 2.5, "5001", datetime(2024, 1, 2), None]
    table = requested(write_badges("staff.xlsx", badges), "pandas.read_excel", dtype={"badge": "object"})
    assert table.compare("staff.xlsx").matches, table.compare("staff.xlsx")
    badges[3] = 5001
    assert "`badge` is 5001 for you, and '5001' in the request" in repr(
        table.compare(write_badges("own.xlsx", badges))
    )
    with table.save(".").open(newline="") as saved:
        assert [row[1] for row in csv.reader(saved)] == [
            "badge",
            "5000",
            "T-1",
            "2.5",
            "5001",
            "2024-01-02 00:00:00",
            "",
        ]


def test_saved_cells_stay_text(monkeypatch):
    monkeypatch.setattr(saving, "_SHEET_ROWS", 4)
    texts = ['="North"', "007", "-5", "a\x01\r\nb", "_x0041_", "@SUM(1)"]
    table = requested_frame(pd.DataFrame({"=label": texts, "pay": -1.5}))
    path = table.save_workbook(".")
    cells = [cell for sheet in openpyxl.load_workbook(path) for row in sheet for cell in row]
    assert {cell.data_type for cell in cells} == {"s"}
    sheets = pd.read_excel(path, sheet_name=None, dtype=str, engine="calamine")
    assert list(pd.concat(sheets.values())["=label"]) == texts
    assert table.warnings()[-1].endswith(
        "the heading `=label`, `=label` in data row 1 and `=label` in data row 6."
    )

    assert table.save_workbook(".") == path
    write_badges(path, [1])
    with pytest.raises(zkp.ZkpError, match="exists already"):
        table.save_workbook(".")


def test_a_label_with_a_trailing_space_gets_a_warning():
    Path("staff.csv").write_text("id,sex\n1,F\n2,F \n3,F\n4,M\n")
    (warning,) = requested("staff.csv", "pandas.read_csv").warnings()
    assert "`sex` has labels that differ only in spaces" in warning
    assert "row 3" in warning


def run_sign(*words):
    with party("editor"):
        done = CliRunner().invoke(
            sign, ["pay.request", *words], standalone_mode=False, catch_exceptions=False
        )
    return done.return_value, done.output


def test_a_difference_stops_an_unattended_signature(story):
    Path("pay.signed").unlink()
    own = pd.read_csv("staff.csv")
    own.to_excel("equal.xlsx", index=False)
    own.iloc[1:].to_excel("other.xlsx", index=False)
    code, said = run_sign()
    assert "The first 5 rows:" in said
    assert f"{own.pay.min()} to {own.pay.max()}" in said
    assert "No comparison of `staff` with a file of yours was made." in said

    code, said = run_sign("--compare", "other.xlsx", "--statement", STATEMENT, "--yes")
    assert (code, Path("pay.signed").exists()) == (1, False)
    assert "The request has 1 added row." in said
    code, said = run_sign("--compare", "staff=equal.xlsx", "--sheet", "1", "--statement", STATEMENT, "--yes")
    assert (code, Path("pay.signed").exists()) == (0, True)
    assert "All 80 rows match" in said

"""Stata, SPSS, SAS, SQLite, fixed-width text, and patterns of files and sheets."""

import base64
import gzip
import sqlite3
import sys
import zlib
from contextlib import closing
from datetime import date, datetime, timedelta
from decimal import Decimal
from pathlib import Path

import numpy as np
import pandas as pd
import pyreadstat
import pytest

from tests.table.readers_helpers import ROWS, TABLE, refusal, saved, told, workbook
from zkp_nb.cli import run
from zkp_nb.errors import TableError
from zkp_nb.table import DataFile, read_file

WRITERS = {"dta": pyreadstat.write_dta, "sav": pyreadstat.write_sav, "xpt": pyreadstat.write_xport}
ALIGNED = "item   units   price\nbolts   1200     2.5\nnüts     950    -0.1\nscrews 12500 1234.75\n"
# A made-up SAS catalog with one format, SITE: 1 is North and 2 is South.
CATALOG = (
    "eNrt0LtKHFEYAOAzXjB2Clts57CW4jCH1UUbZYmrCKtCZgs7IWlioygKtvZWvoq1KGlS5hHsLKx8hHhb3IxuBLHz++Dw81/mn8MJ4dmvm+MfZ5"
    "XxP+enX8Lo73hSnRgbr9dCrZYMxORxpBLCYPJPvZ5M1kOlEtLBpLunaBbp8mq7tdTsNItWJ+0nvOHr3fftjZV0YXHqe/X4qtmNLwYfNiVhqFSe"
    "z/KZPK7Ntrd3Do966vUs5lk+HWMjz2LMYnnd0VxjqzHznN//d39vaaR7+t237/0AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
    "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA+wGa7+HYfh57ysXdv2vCYAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
    "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
    "AAAAAAAAAAAAAAAADwaV3/t1usdlrpnf4TA6X48aqv1C5uy92kp3tZmh4O67v7Bz978mL3sCcHAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
    "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAD4PP4CB0w0RA=="
)


@pytest.fixture(autouse=True)
def in_a_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)


def export(suffix, columns, **options):
    WRITERS[suffix](pd.DataFrame(columns), f"a.{suffix}", **options)
    return f"a.{suffix}"


def database(script, name="a.db"):
    with closing(sqlite3.connect(name)) as connection:
        connection.executescript(script)
    return name


@pytest.mark.parametrize("suffix", WRITERS)
def test_a_statistical_file_is_read_whole_or_refused(suffix):
    assert told(name := export(suffix, TABLE)) == (TABLE, "")
    assert told(saved(gzip.compress(Path(name).read_bytes()), f"{name}.gz"))[0] == TABLE
    content = Path(export(suffix, pd.concat([pd.DataFrame(TABLE)] * 30))).read_bytes()
    for length in (0, 100, -161, -160):
        assert "incomplete" in refusal(saved(content[:length], name))


def test_the_extra_is_named(monkeypatch):
    name = export("dta", TABLE)
    monkeypatch.setitem(sys.modules, "pyreadstat", None)
    assert 'pip install "pyreadstat' in refusal(name)


@pytest.mark.parametrize("suffix", ["dta", "sav"])
def test_value_labels(suffix):
    labels = {"x": {1: "low", 2: "NA", 4: "low"}}
    table, notes = told(name := export(suffix, {"x": [1, 2, None]}, variable_value_labels=labels))
    assert table == {"x": ["low", "NA", None]}
    assert "--labels codes" in notes
    for last, text in ((3, "3"), (4, "low")):
        export(suffix, {"x": [1, last]}, variable_value_labels=labels)
        assert "low" not in refusal(name)
        for fix, values in {
            "--labels codes": [1, last],
            "--type x=float": [1, last],
            "--labels text": ["low", text],
        }.items():
            assert fix in refusal(name)
            assert told(name, fix)[0] == {"x": values}
            assert "'x'" in told(name, fix)[1]


@pytest.mark.parametrize(
    ("suffix", "values", "options", "kept"),
    [
        ("sav", [5, -9], {"missing_ranges": {"x": [{"lo": -9, "hi": -1}]}}, [5, -9]),
        ("sav", ["b", "z"], {"missing_ranges": {"x": ["z"]}}, ["b", "z"]),
        ("dta", [5, "a"], {"missing_user_values": {"x": ["a"]}}, ["5", ".a"]),
    ],
)
def test_missing_codes(suffix, values, options, kept):
    table, notes = told(name := export(suffix, {"x": values}, **options))
    assert table == {"x": [values[0], None]}
    assert "--missing-codes keep" in notes
    assert told(name, "--missing-codes keep")[0] == {"x": kept}


def test_markers_of_the_user():
    pd.DataFrame({"x": np.float32([1.5, 99.9]), "y": ["", "a"]}).to_stata("a.dta", write_index=False)
    assert '--null-value ""' in told("a.dta")[1]
    assert told("a.dta", '--null-value 99.9 --null-value ""')[0] == {"x": [1.5, None], "y": [None, "a"]}


@pytest.mark.parametrize(
    ("suffix", "display", "number", "value"),
    [
        ("dta", "%tdDD/NN/CCYY", -1, date(1959, 12, 31)),
        ("dta", "%td", 1.5, datetime(1960, 1, 2, 12)),
        ("dta", "%tc", 1001, datetime(1960, 1, 1, 0, 0, 1, 1000)),
        ("dta", "%tC", 1001, 1001),
        ("dta", "%tw", 53, date(1961, 1, 8)),
        ("dta", "%tm", -1, date(1959, 12, 1)),
        ("dta", "%tq", 5, date(1961, 4, 1)),
        ("dta", "%ty", 2024, date(2024, 1, 1)),
        ("sav", "MOYR8", 86400, date(1582, 10, 15)),
        ("sav", "TIME8", 90000, timedelta(hours=25)),
        ("xpt", "MONYY7.", 31, date(1960, 2, 1)),
        ("xpt", "DTDATE9.", 86400, datetime(1960, 1, 2)),
    ],
)
def test_times(suffix, display, number, value):
    name = export(suffix, {"x": [None, number]}, variable_format={"x": display})
    assert told(name)[0] == {"x": [None, value]}
    assert told(name, "--type x=float")[0] == {"x": [None, number]}


@pytest.mark.parametrize("number", [3e6, 1e30])
def test_a_date_out_of_range(number):
    assert "--type x=float" in refusal(export("dta", {"x": [number]}, variable_format={"x": "%td"}))


def test_files_that_name_no_encoding():
    pd.DataFrame({"x": ["Łódź".encode("cp1250").decode("latin-1")]}).to_stata("a.dta", write_index=False)
    assert "--encoding" in refusal("a.dta")
    assert told("a.dta", "--encoding cp1250") == ({"x": ["Łódź"]}, "")
    saved(Path(export("xpt", {"x": ["nuts"]})).read_bytes().replace(b"nuts", b"n\xfcts"), "a.xpt")
    assert "--encoding" in refusal("a.xpt")
    assert told("a.xpt", "--encoding latin_1")[0] == {"x": ["nüts"]}


def test_sas_formats_and_libraries():
    name = export("xpt", TABLE, variable_format={"units": "SIZE."})
    assert "SAS formats of 'units' were not applied" in told(name)[1]
    content = Path(name).read_bytes()
    assert "several data sets" in refusal(saved(content + content[240:], name))


@pytest.mark.parametrize("display", ["SITE.", "site8."])
def test_a_sas_catalog_is_applied(display):
    saved(zlib.decompress(base64.b64decode(CATALOG)), "formats.sas7bcat")
    table, notes = told(export("xpt", {"x": [1, 2]}, variable_format={"x": display}), "--labels text")
    assert table == {"x": ["North", "South"]}
    assert "labels are from 'formats.sas7bcat'" in notes


def test_a_sqlite_table_with_odd_names():
    name = database(
        """CREATE TABLE "a""; b" ("order" INT, "x y" TEXT, day DATE, n NUMERIC, raw BLOB);
        INSERT INTO "a""; b" VALUES (9007199254740993, '007', '2024-01-31', 9007199254740993, x'00'),
            (NULL, 'NA', NULL, 0.5, NULL);
        CREATE TABLE other (x); CREATE VIEW v AS SELECT random();""",
        "a #1%20.sqlite",
    )
    before, fix = Path(name).read_bytes(), """--db-table 'a"; b'"""
    assert fix in refusal(name)
    table, notes = told(name, fix)
    assert table == {
        "order": [2**53 + 1, None],
        "x y": ["007", "NA"],
        "day": [date(2024, 1, 31), None],
        "n": [2**53 + 1, Decimal("0.5")],
        "raw": [b"\0", None],
    }
    assert "Left out: 'other', 'v'" in notes
    assert told(name, "--db-table other")[0] == {"x": []}
    assert "is a view" in refusal(name, "--db-table v")
    assert "no table 'w'" in refusal(name, "--db-table w")
    assert [path.read_bytes() for path in Path().iterdir()] == [before]
    assert "SQLITE_CORRUPT" in refusal(saved(before[:5000], name), fix)
    assert "not a SQLite" in refusal(saved("x\n1\n", name))


@pytest.mark.parametrize("storage", ["", "WITHOUT ROWID"])
def test_sqlite_order_and_mixed_columns(storage):
    name = database(
        f"CREATE TABLE t (id INTEGER PRIMARY KEY, x REAL) {storage}; CREATE INDEX i ON t (x);"
        "INSERT INTO t VALUES (2, 1.125), (1, 'secret');"
    )
    assert "secret" not in refusal(name)
    assert "--type x=text" in refusal(name)
    assert told(name, "--type x=text")[0]["x"] == ["secret", "1.125"]
    assert told(name, "--null-value secret")[0]["x"] == [None, 1.125]


def test_sqlite_rows_in_the_write_ahead_log():
    with closing(sqlite3.connect("a.db")) as writer:
        writer.executescript("PRAGMA journal_mode = WAL; CREATE TABLE t AS SELECT 1 AS x;")
        table, notes = told("a.db")
    assert table == {"x": [1]}
    assert "a.db-wal" in notes


@pytest.mark.parametrize(
    "content",
    [
        ALIGNED,
        ALIGNED.replace("\n", "\r\n") + "\x1a",
        ALIGNED.encode("utf-16"),
        ALIGNED.replace("nüts ", "nüts"),
    ],
)
def test_fixed_width_text(content):
    for flags in ("6,6,8", "1-6,8-12,14-20", "item=6,units=6,price=8 --header-rows 1"):
        assert told(saved(content, "a.txt"), f"--fixed-width {flags}")[0] == TABLE


def test_fixed_width_positions_are_not_guessed():
    assert "--fixed-width 1-6,8-12,14-20" in refusal(name := saved(ALIGNED.replace("ü", "u"), "a.dat"))
    assert told(name, "--delimiter space")[0]["units"] == TABLE["units"]
    assert "longer than their sum" in refusal(name, "--fixed-width 6,6,7")
    assert "cut through" in refusal(name, "--fixed-width 6,5,9")
    assert "outside the fields" in told(name, "--fixed-width 1-6,8-12")[1]
    assert "--header-rows 1" in refusal(name, "--fixed-width a=6,b=6,c=8")
    assert "shorter" in refusal(saved(ALIGNED[:-2], name), "--fixed-width 6,6,8")
    assert "has a tab" in refusal(saved("a\t1\n", name), "--fixed-width 2,1")
    assert "empty" in refusal(saved("", name), "--fixed-width 2,1")
    assert told(saved("01120\n12\n", name), "--fixed-width m=2,x=3")[0] == {
        "m": ["01", "12"],
        "x": [120, None],
    }
    assert "--fixed-width 1-6,8-12,14-20" in told(saved(ALIGNED.replace("bolts", "a nut"), "a.txt"))[1]


def test_a_footer_outside_the_fields_costs_no_row():
    name = saved("a   1\nb   2\nend\n", "a.dat")
    assert told(name, "--fixed-width x=5-5 --skip-footer 1")[0] == {"x": [1, 2]}


def test_a_code_among_codes_is_no_header():
    assert told(saved("a1\n22\nb3\n", "a.dat"), "--fixed-width x=2")[0] == {"x": ["a1", "22", "b3"]}


@pytest.mark.parametrize("layout", ["", "0", "0-3", "5-2", "1-5,6", "a=1,2", "a=1,a=2", [1, 2]])
def test_invalid_positions(layout):
    with pytest.raises(TableError, match="fixed_width is not valid"):
        DataFile("a.dat", fixed_width=layout)


def test_a_pattern_of_files():
    saved("pay;month\n2,5;12\n", "m12.csv")
    saved("month,pay\n01,7\n", "m01.csv")
    saved(b"\0\5", "._m01.csv")
    table, notes = told("*.csv", "--source-column file")
    assert table == {"month": ["01", "12"], "pay": [7, 2.5], "file": ["m01.csv", "m12.csv"]}
    assert "in this order: 'm01.csv', 'm12.csv'" in notes
    assert "already has" in refusal("*.csv", "--source-column pay")
    assert "no file that matches" in refusal("x*.csv")
    saved("pay\n9\n", "sum.csv")
    assert "--short-rows pad" in refusal("*.csv")
    assert told("*.csv", "--short-rows pad --type month=int")[0]["month"] == [1, 12, None]


def test_existing_names_are_not_patterns():
    Path("[x]").mkdir()
    for name, value in (("a1", 1), ("a[1]", 2)):
        pd.DataFrame({"x": [value]}).to_parquet(f"[x]/{name}.parquet")
    assert read_file("[x]/a[1].parquet").to_pydict() == {"x": [2]}
    assert read_file("[x]/a*.parquet").to_pydict() == {"x": [1, 2]}


def test_a_pattern_of_sheets():
    name = workbook(m2=ROWS[:2], m1=[ROWS[0], *ROWS[2:]], m3=[], notes=[["about"]])
    assert '--sheet "*"' in refusal(name)
    table, notes = told(name, "--sheet m? --source-column month")
    assert table == {**TABLE, "month": ["m2", "m1", "m1"]}
    assert "'m3', 'notes'" in notes
    assert "In sheet 'notes'" in refusal(name, "--sheet *")
    assert "no sheet 'x*'" in refusal(name, "--sheet x*")


@pytest.mark.slow("workflows", one_in=3)
@pytest.mark.parametrize(
    ("write", "flags"),
    [
        (lambda x: export("sav", {"x": [1, x]}, variable_value_labels={"x": {1: "a"}}), ["--labels", "text"]),
        (
            lambda x: database(f"DROP TABLE IF EXISTS t; CREATE TABLE t AS SELECT {x} AS x"),
            ["--db-table", "t"],
        ),
        (lambda x: saved(f"011\n12{x}\n", "a.dat"), ["--fixed-width", "m=2,x=1"]),
        (
            lambda x: saved("x\n1\n", "a_1.csv") and saved(f"x\n{x}\n", "a_2.csv") and "a_*.csv",
            ["--source-column", "f"],
        ),
    ],
    ids=["spss", "sqlite", "fixed width", "pattern"],
)
def test_a_handover_is_adopted_and_verified(write, flags, tmp_path, monkeypatch, capsys):
    monkeypatch.setenv("ZKP_NB_DATA", str(tmp_path / "data"))
    monkeypatch.delenv("ZKP_NB_PROJECT", raising=False)
    assert run(["key", "create", "hr@example.org"]) == 0
    name = write(2)
    assert run(["commit", name, *flags]) == 0
    assert "`a` is committed" in capsys.readouterr().out
    assert run(["handover", name, *flags]) == 0
    assert run(["adopt", name, "--project", "analyst"]) == 0
    verify = ["verify", "a.signed.zkp", "--table", name, "--opening", "a.signed.opening", *flags]
    assert run(verify) == 0
    write(3)
    assert run(verify) == 1


def test_unset_options_leave_the_identity_of_partitions_alone():
    assert "sheet=None, skip_rows=None" in repr(DataFile("a.parquet"))

"""Files as people and spreadsheets save them: read as the clean file is, or refused with an option that works."""

from __future__ import annotations

import bz2
import gzip
import lzma
import re
import zipfile
from datetime import UTC, date, datetime, time, timedelta
from decimal import Decimal
from pathlib import Path
from typing import Any

import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq
import pytest

from tests.table import opendocument
from tests.table.readers_helpers import ROWS, TABLE, refusal, saved, told, workbook
from zkp_nb.errors import TableError
from zkp_nb.srs import MAX_ROWS
from zkp_nb.table import DataFile, from_frame, read_file

CLEAN = "item,units,price\nbolts,1200,2.5\nnüts,950,-0.1\nscrews,12500,1234.75\n"


@pytest.fixture(autouse=True)
def in_a_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)


@pytest.mark.parametrize(
    "content",
    [
        CLEAN.replace("\n", "\r\n"),
        CLEAN.replace("\n", "\r"),
        CLEAN.rstrip(),
        CLEAN + "\n\n",
        CLEAN.replace(",", ";"),
        CLEAN.replace(",", "\t"),
        CLEAN.replace(",", ", ").replace("bolts", '"bolts"'),
        CLEAN.replace("\n", ",\n"),
        CLEAN.replace("price\n", "price,\n"),
        CLEAN.replace("\n", ",\n").replace("price,", "price"),
        "sep=;\n" + CLEAN.replace(",", ";"),
        CLEAN.replace("-", "\u2212"),
        CLEAN.replace("1234.75", '"1,234.75"').replace("1200", "+1200"),
        "item;units;price\nbolts;1 200;2,5\nnüts;950;-0,1\nscrews;12\xa0500;1\u202f234,75\n",
        "item;units;price\nbolts;1'200;2.5\nnüts;950;-0.1\nscrews;12’500;1'234.75\n",
        *(CLEAN.encode(each) for each in ("utf-8-sig", "utf-16", "utf-16-le", "utf-16-be", "utf-32")),
    ],
)
def test_ordinary_files_are_the_clean_one(content: str | bytes) -> None:
    assert told(saved(content)) == (TABLE, "")


@pytest.mark.parametrize(
    ("content", "note"),
    [
        ("Stock, 2024\n\n" + CLEAN, "2 rows above the header"),
        ("Stock,,\n,,\n" + CLEAN, "2 rows above the header"),
        ("Stock\n" + CLEAN.replace(",", ";"), "1 row above the header"),
        ("# made by a, b, c and d, today\n" + CLEAN, "1 row above the header"),
        (CLEAN + ",,\n  \n", "Skipped 2 rows without any value"),
        (CLEAN.replace("\nn", "\n\nn"), "Skipped 1 row"),
        (CLEAN.replace("units", "units "), "Spaces around column names"),
        ("item;units;price\nbolts;1.200;2,5\nnüts;950;-0,1\nscrews;12.500;1.234,75\n", "decimal comma"),
        ('item,units,price\nbolts,"1,200",2.5\nnüts,950,-0.1\nscrews,"12,500",1234.75\n', "decimal point"),
        (pd.DataFrame(TABLE, index=[2020, 2021, 2022]).to_csv(), "Left out: the first column"),
    ],
)
def test_what_is_left_out_or_assumed_is_said(content: str | bytes, note: str) -> None:
    table, notes = told(saved(content))
    assert table == TABLE
    assert note in notes


@pytest.mark.parametrize(
    ("name", "content", "flags", "table"),
    [
        ("a.tsv", "a\tn\nx\t1,200\ny\t950\n", "--thousands comma", {"a": ["x", "y"], "n": [1200, 950]}),
        ("a.tsv", "a\tn\nx\t1,200\ny\t950\n", "--decimal comma", {"a": ["x", "y"], "n": [1.2, 950]}),
        ("a.csv", "a;n\nx;1.200\ny;950\n", "--thousands point", {"a": ["x", "y"], "n": [1200, 950]}),
        ("a.csv", "a,n\nx,1.200\ny,950\n", "--decimal point", {"a": ["x", "y"], "n": [1.2, 950]}),
        ("a.csv", "n\n1.200\n12.500\n", "--thousands point", {"n": [1200, 12500]}),
        ("a.csv", "a;n, EUR\nx;3,5\n", "--delimiter semicolon", {"a": ["x"], "n, EUR": [3.5]}),
        ("a.csv", "n\n3,5\n4\n", "--delimiter semicolon", {"n": [3.5, 4]}),
        ("a.csv", "Names\na;b\nx;y\n", "--skip-rows 1", {"a": ["x"], "b": ["y"]}),
        ("a.csv", "tags\na;b\nx;y\n", "--delimiter comma", {"tags": ["a;b", "x;y"]}),
        ("a.csv", "By,Ann\nOn,Monday\n\na,n\nx,1\n", "--skip-rows 3", {"a": ["x"], "n": [1]}),
        ("a.csv", 'n,a\n1,"x\n2,y\n', "--quote none", {"n": [1, 2], "a": ['"x', "y"]}),
        ("a.csv", 'n,a\n1,"x" y\n', "--quote none", {"n": [1], "a": ['"x" y']}),
        ("a.tsv", 'n\ta\n1\t"x\n2\ty"\n', "--quote none", {"n": [1, 2], "a": ['"x', 'y"']}),
        ("a.tsv", 'n\ta\n1\t"x\n2\ty"\n', "--quote double", {"n": [1], "a": ["x\n2\ty"]}),
        ("a.csv", "a,n\nx,1\ny,2\nTotal,3\n", "--skip-footer 1", {"a": ["x", "y"], "n": [1, 2]}),
        ("a.csv", "a,n\nx,1\nTotal,3\n", "--skip-footer 0", {"a": ["x", "Total"], "n": [1, 3]}),
        ("a.csv", "a,n\nx,1\ny,2\n,3\n", "--skip-footer 1", {"a": ["x", "y"], "n": [1, 2]}),
        ("a.csv", "a,n\nx,1\nTotal,1\n,\nSource: us,\n", "--skip-footer 2", {"a": ["x"], "n": [1]}),
        ("a.csv", "a,n\nx,1\n(1 row)\n", "--skip-footer 1", {"a": ["x"], "n": [1]}),
        ("a.csv", "a,n\nx\ny,2\n", "--short-rows pad", {"a": ["x", "y"], "n": [None, 2]}),
        ("a.txt", '"a b"  n\nx  1\n', "--delimiter space", {"a b": ["x"], "n": [1]}),
        ("a.csv", "a,n,m\nx,1,2\n,see,above\n", "--skip-footer 1", {"a": ["x"], "n": [1], "m": [2]}),
        ("a.csv", "My,,\nown,,notes\na,n,m\nx,1,2\n", "--skip-rows 2", {"a": ["x"], "n": [1], "m": [2]}),
        ("a.csv", "a,n\n", "--header-rows 1", {"a": [], "n": []}),
        ("a.csv", "a,n\n,kg\nx,1\ny,2\n", "--header-rows 2", {"a": ["x", "y"], "n": [1, 2]}),
        ("a.csv", "x,1.5\ny,2\n", "--header-rows 0", {"column_1": ["x", "y"], "column_2": [1.5, 2]}),
        ("a.csv", "a,2024\ny,2\n", "--header-rows 1", {"a": ["y"], "2024": [2]}),
        ("a.csv", "a,a,,b\n1,2,3,4\n", "--header-rows 1", {"a": [1], "a_2": [2], "column_3": [3], "b": [4]}),
        ("a.csv", "a\nDvořák\n".encode("cp1250"), "--encoding cp1250", {"a": ["Dvořák"]}),
        ("a.csv", CLEAN.encode("cp1252"), "--encoding cp1252", TABLE),
        ("a.csv", "a\nМосква\n".encode("cp1251"), "--encoding cp1251", {"a": ["Москва"]}),
        ("a.csv", "a\nWrocław\n".encode("cp1250"), "--encoding cp1250", {"a": ["Wrocław"]}),
        ("a.csv", "a\n男\n".encode("gb18030"), "--encoding gb18030", {"a": ["男"]}),
        ("a.csv", f"n\n0.{'3' * 50}\n", "--type n=float", {"n": [1 / 3]}),
        ("a.jsonl", '{"a": [1, "x"]}\n', "--type a=text", {"a": ['[1, "x"]']}),
    ],
)
def test_ambiguous_files_are_refused_with_an_option_that_works(
    name: str, content: str | bytes, flags: str, table: dict[str, list[Any]]
) -> None:
    advice = refusal(saved(content, name))
    assert all(word in advice for word in flags.split()) if "encoding" in flags else flags in advice
    assert told(name, flags)[0] == table


@pytest.mark.parametrize(
    ("values", "flags", "declared"),
    [
        (["007", "07"], "--type x=decimal", [7, 7]),
        (["+4915112345678"], "--type x=decimal", [4915112345678]),
        (["2,50", "3,1"], "--type x=decimal", [Decimal("2.5"), Decimal("3.1")]),
        (["12E345"], "--type x=float", [float("inf")]),
        (["31/01/2024"], "--type x=date:%d/%m/%Y", [date(2024, 1, 31)]),
        (["01/02/2024"], "--type x=date:%m/%d/%Y", [date(2024, 1, 2)]),
        (["1 Feb 2024 10:30"], '--type "x=timestamp:%d %b %Y %H:%M"', [datetime(2024, 2, 1, 10, 30)]),
    ],
)
def test_doubtful_columns_stay_text_until_declared(
    values: list[str], flags: str, declared: list[Any]
) -> None:
    name = saved(pd.DataFrame({"x": values, "y": "a"}).to_csv(index=False))
    table, notes = told(name)
    assert table["x"] == values
    assert flags in notes
    assert told(name, flags)[0]["x"] == declared


@pytest.mark.parametrize(
    ("values", "expected"),
    [
        (["1.000000000000000001", "2"], [Decimal("1.000000000000000001"), 2]),
        (["12345678901234.56", "1.10"], [Decimal("12345678901234.56"), Decimal("1.1")]),
        (["0.30000000000000004", "1e-07"], [0.1 + 0.2, 1e-7]),
        (["2.999999999999999889e-01", "0.10000000000000001"], [0.3, 0.1]),
        (["1.125", "2.375"], [1.125, 2.375]),
        (['"12,34,567.5"'], [1234567.5]),
        (["1" * 39], ["1" * 39]),
        (["2024-02-30"], ["2024-02-30"]),
        (["9999-12-31 00:00:01"], [datetime(9999, 12, 31, 0, 0, 1)]),
        (["2024-01-01T01:00+01:00"], [datetime(2024, 1, 1, tzinfo=UTC)]),
        (["x" * 200_000], ["x" * 200_000]),
    ],
)
def test_values_keep_all_digits(values: list[str], expected: list[Any]) -> None:
    assert told(saved("x,y\n" + "".join(f"{each},a\n" for each in values)))[0]["x"] == expected


@pytest.mark.parametrize(
    ("content", "flags", "table", "note"),
    [
        ("x\nNA\nDE\n", "", {"x": [None, "DE"]}, "--type x=text"),
        ("x\nNA\nDE\n", "--type x=text", {"x": ["NA", "DE"]}, ""),
        ("x\n1\n#DIV/0!\n3\n", "", {"x": ["1", "#DIV/0!", "3"]}, "row 3 is not a plain number"),
        ("x\n1\n\n3\n", "--blank-rows keep", {"x": [1, None, 3]}, ""),
        (",x\n2020,1\n", "--type index=int", {"x": [1], "index": [2020]}, ""),
        (",x\n2024-01-01,1\n", "", {"x": [1], "index": [date(2024, 1, 1)]}, ""),
        ("c,2020,2021\nx,1,2\n", "", {"c": ["x"], "2020": [1], "2021": [2]}, ""),
        ('"a, b";n\nx;3\n', "", {"a, b": ["x"], "n": [3]}, ""),
        ("a,n\nTotal,1\ny,2\n", "", {"a": ["Total", "y"], "n": [1, 2]}, "Row 2 is labelled as a total"),
        (
            "x,y\nyes,1:30\n",
            "--type x=bool --type y=duration",
            {"x": [True], "y": [timedelta(hours=1.5)]},
            "",
        ),
    ],
)
def test_columns_and_rows(content: str, flags: str, table: dict[str, list[Any]], note: str) -> None:
    found, notes = told(saved(content), flags)
    assert found == table
    assert note in notes if note else not notes


@pytest.mark.parametrize(
    ("name", "content", "flags", "says"),
    [
        ("a.csv", 'a,b\n1,x\n2,"secret\n3,y\n', "", "quote in line 3"),
        ("a.csv", "a,b\n1,x\nsecret,y,z\n3,y\n", "", "The header has 2, and line 3 has 3"),
        ("a.csv", "a,b\n1,200,\n950,secret\n", "", "different numbers of fields"),
        ("a.csv", "a\n1\n2\nsecret\n4\n", "--type a=int", "row 4 does not fit"),
        ("a.csv", "a\n1\n2.5\n", "--type a=int", "row 3 does not fit"),
        ("a.csv", "a\n30/02/2024\n", "--type a=date:%d/%m/%Y", "row 2 does not fit"),
        ("a.csv", "a\n1\n", "--type b=int", "Its columns are 'a'"),
        ("a.csv", "a\n1\n", "--skip-rows 5", "empty after the first 5 rows"),
        ("a.csv", b"a\nsecret\xfc\n", "--encoding ascii", "Line 2"),
        ("a.csv", "a\nZoë\n".encode() + "Zoë\n".encode("cp1252"), "", "Line 3"),
        ("a.csv", "Имя,secret\nИван,1\n".encode("utf-16-be"), "", "--encoding utf-16-be"),
        ("a.csv", "Имя\nИван\n".encode("utf-16-le"), "", "--encoding utf-16-le"),
        ("a.csv", b"PK\x03\x04", "", "ends in .xlsx"),
        ("a.csv.gz", gzip.compress(CLEAN.encode(), mtime=0)[:-12], "", "cannot be read"),
        ("a.csv.xz", b"secret", "", "cannot be read"),
        ("a.jsonl", '{"a": 1}\n{"a": secret}\n', "", "Line 2"),
        ("a.jsonl", '{"a": 1, "a": 2}\n', "", "same key twice"),
        ("a.json", '{"a": {"0": 1, "1": 2}}', "", "one JSON document"),
        ("a.json", "[" * 100_000, "", "nested too deeply"),
    ],
    ids=lambda each: str(each)[:20],
)
def test_refusals_name_the_place_and_no_value(name: str, content: str | bytes, flags: str, says: str) -> None:
    said = refusal(saved(content, name), flags)
    assert says in said
    assert "secret" not in said


def test_advice_in_python_is_python() -> None:
    path = saved("a;n\nx;1.200\n")
    with pytest.raises(TableError, match=re.escape("DataFile(path, thousands='point')")):
        read_file(path)
    assert read_file(DataFile(path, thousands="point"))["n"].to_pylist() == [1200]


@pytest.mark.parametrize(
    "options",
    [
        {"delimiter": ";;"},
        {"encoding": "zlib"},
        {"skip_rows": -1},
        {"types": {"a": "int:%d"}},
        {"decimal": ""},
    ],
)
def test_options_are_checked(options: dict[str, Any]) -> None:
    with pytest.raises(TableError, match="is not valid"):
        DataFile("a.csv", **options)


def test_compressed_files() -> None:
    with zipfile.ZipFile("a.csv.zip", "w") as archive:
        archive.writestr("a.csv", CLEAN)
    packers = {"A.CSV.GZ": gzip, "a.csv.bz2": bz2, "a.csv.xz": lzma}
    for name in (
        "a.csv.zip",
        *(saved(each.compress(CLEAN.encode()), name) for name, each in packers.items()),
    ):
        assert told(name) == (TABLE, ""), name


def test_line_breaks_in_a_compressed_file_of_several_blocks() -> None:
    text = "id,review\n" + "".join(f'{at},"{"Good. " * 200}\nAgain."\n' for at in range(15_000))
    assert read_file(saved(gzip.compress(text.encode(), 1), "a.csv.gz")).num_rows == 15_000


def test_json() -> None:
    frame = pd.DataFrame(TABLE)
    assert told(saved(frame.to_json(orient="records", lines=True), "a.jsonl")) == (TABLE, "")
    assert told(saved(frame.to_json(orient="records", indent=2), "a.json")) == (TABLE, "")
    lines = (
        '{"n": 1.000000000000000001, "s": "7", "m": 1}\n\n{"s": "NA", "m": "x", "l": [{"k": 1.5}], "b": true}'
    )
    table, notes = told(saved(lines, "a.jsonl"))
    assert table == {
        "n": [Decimal("1.000000000000000001"), None],
        "s": ["7", "NA"],
        "m": ["1", "x"],
        "l": [None, [{"k": 1.5}]],
        "b": [None, True],
    }
    assert "'m' was read as text" in notes


def test_workbooks() -> None:
    assert told(workbook(data=ROWS)) == (TABLE, "")
    table, notes = told(workbook(about=[["Read me"]], data=[["Stock"], [], *([None, *row] for row in ROWS)]))
    assert table == TABLE
    assert notes == "Read sheet 'data'. Left out: 'about'. Left out: 2 rows above the header."
    assert "--skip-footer 1" in refusal(workbook(data=[*ROWS, ["Total", 14650]]))
    assert "--sheet old or --sheet new" in refusal(workbook(old=ROWS[:2], new=ROWS))
    assert told("a.xlsx", "--sheet new")[0] == told("a.xlsx", "--sheet 2")[0] == TABLE
    assert "'old', 'new'" in refusal("a.xlsx", "--sheet 3")


def test_an_opendocument_spreadsheet():
    assert told(opendocument.write("a.ods", data=ROWS)) == (TABLE, "")
    merged = [[opendocument.cell("nails", rows_spanned=2), 1, 2], [opendocument.COVERED, 3, 4]]
    assert "The sheet has merged cells." in told(opendocument.write("a.ods", data=ROWS + merged))[1]


def test_numbers_stored_as_text_beside_others() -> None:
    name = workbook(data=[["a", "n"], ["x", "1.200"], ["y", 950]])
    assert "--thousands point" in refusal(name)
    assert told(name, "--thousands point")[0]["n"] == [1200, 950]
    name = workbook(data=[["a", "n"], ["x", "1.200"], ["y", 2.125]])
    assert "--decimal point" in refusal(name) == refusal(name, "--thousands point")
    assert told(name, "--decimal point")[0]["n"] == [1.2, 2.125]


def test_cells_of_a_workbook() -> None:
    moment = datetime(2024, 1, 2, 3, 4, 5)
    columns = {
        "n": [1.125, 2.375],
        "code": ["007", 7],
        "day": [date(2024, 1, 2), None],
        "at": [datetime(2024, 1, 2), moment],
        "ok": [True, False],
        "error": [1, "#DIV/0!"],
        "took": [time(1, 30), timedelta(hours=30)],
    }
    name = workbook(data=[list(columns), *map(list, zip(*columns.values(), strict=True))])
    assert told(name)[0] == columns | {
        "code": ["007", "7"],
        "error": ["1", "#DIV/0!"],
        "took": [timedelta(hours=1.5), timedelta(hours=30)],
    }
    assert told(name, "--decimal comma")[0]["n"] == told(name, "--thousands point")[0]["n"] == columns["n"]
    assert "row 3 of 'a.xlsx' has no stored result" in refusal(workbook(data=[["n"], [1], ["=A2+1"]]))


@pytest.mark.parametrize(
    "frame",
    [
        pd.DataFrame({"x": [1, 2]}, index=pd.RangeIndex(2020, 2022, name="year")),
        pd.DataFrame({"x": [1, 2]}, index=pd.date_range("2024-01-01", periods=2)),
        pd.DataFrame({"month": pd.period_range("2024-01", periods=2, freq="M")}),
        pd.DataFrame({"bin": pd.interval_range(0, 2)}),
    ],
)
def test_parquet_of_pandas_is_its_frame(frame: pd.DataFrame) -> None:
    frame.to_parquet("a.parquet")
    assert from_frame(read_file("a.parquet")).digest == from_frame(frame).digest


def test_an_unnamed_integer_index_in_parquet_is_mentioned() -> None:
    pd.DataFrame({"x": [1, 2]}, index=[17, 42]).to_parquet("a.parquet")
    assert "index is not committed" in told("a.parquet")[1]


def test_declared_types_of_parquet() -> None:
    pq.write_table(pa.table({"zip": [10115], "n": ["1.5"]}), "a.parquet")
    assert told("a.parquet", "--type zip=text --type n=float")[0] == {"zip": ["10115"], "n": [1.5]}


def test_int96_timestamps() -> None:
    table = pa.table(
        {"far": [datetime(1, 1, 1), datetime(9999, 12, 31)], "fine": pa.array([1, None], pa.timestamp("ns"))}
    )
    pq.write_table(table, "a.parquet", use_deprecated_int96_timestamps=True, store_schema=False)
    assert read_file("a.parquet").equals(table)


def test_page_checksums() -> None:
    options: Any = {"compression": "none", "use_dictionary": False, "write_statistics": False}
    pq.write_table(pa.table({"x": [1111, 2222]}), "a.parquet", write_page_checksum=True, **options)
    damaged = Path("a.parquet").read_bytes().replace((2222).to_bytes(8, "little"), bytes(8))
    assert "does not match its checksum" in refusal(saved(damaged, "a.parquet"))


def test_too_many_rows_are_seen_in_the_footer() -> None:
    pq.write_table(pa.table({"x": pa.nulls(MAX_ROWS + 1)}), "a.parquet")
    data = Path("a.parquet").read_bytes()
    unreadable = data[:4] + b"\xff" * 32 + data[36:]
    assert f"has {MAX_ROWS + 1:,} rows" in refusal(saved(unreadable, "a.parquet"))


def test_partitioned_parquet() -> None:
    frame = pd.DataFrame({"x": [1, 2, 3], "shop": ["007", "07", "a/b"], "year": [2023, 2024, 2024]})
    frame.to_parquet("sales", partition_cols=["shop", "year"])
    saved("", "sales/_SUCCESS")
    assert from_frame(read_file("sales")).digest == from_frame(frame).digest
    saved("x\n4\n", "sales/more.csv")
    assert "'more.csv' in it is not a Parquet file" in refusal("sales")
    Path("sales/_delta_log").mkdir()
    assert "cannot be read as a Delta table" in refusal("sales")


def test_no_column_of_a_later_part_is_lost() -> None:
    Path("parts").mkdir()
    pq.write_table(pa.table({"x": [1]}), "parts/0.parquet")
    pq.write_table(pa.table({"x": [2], "y": ["a"]}), "parts/1.parquet")
    table, notes = told("parts")
    assert table == {"x": [1, 2], "y": [None, "a"]}
    assert "lack columns" in notes
    pq.write_table(pa.table({"x": ["a"]}), "parts/2.parquet")
    assert "Column 'x' is int64 in some and large_string in others" in refusal("parts")
    assert told("parts", "--type x=text")[0]["x"] == ["1", "2", "a"]


def parts(files):
    for path, columns in files.items():
        Path("parts", path).parent.mkdir(parents=True, exist_ok=True)
        pq.write_table(pa.table(columns), Path("parts", path))
    return "parts"


@pytest.mark.parametrize(
    ("written", "expected"),
    [
        (["1.1", "1.10"], ["1.1", "1.10"]),
        (["1.10", "1.2"], ["1.10", "1.2"]),
        (["1.0", "1"], ["1.0", "1"]),
        (["1.10", "2.50"], [1.1, 2.5]),
        (["1.0", "2.25"], [1, 2.25]),
    ],
)
def test_folders_with_different_names_have_different_keys(written, expected):
    assert told(parts({f"v={value}/a.parquet": {"x": [1]} for value in written}))[0]["v"] == expected


@pytest.mark.parametrize(("stored", "given"), [(2024, 2023), ("2024", "2023")])
def test_a_key_that_only_some_files_store(stored, given):
    files = {"year=2023/a.parquet": {"x": [1]}, "year=2024/a.parquet": {"x": [2], "year": [stored]}}
    assert told(parts(files)) == ({"x": [1, 2], "year": [given, stored]}, "")


@pytest.mark.parametrize(
    ("first", "second", "expected"),
    [
        ([Decimal("1.000000000000000001")], [2.5], [Decimal("1.000000000000000001"), Decimal("2.5")]),
        ([2**62 + 1], [0.5], [Decimal(2**62 + 1), Decimal("0.5")]),
        ([1], [0.5], [1, 0.5]),
        (pa.array([0.1], pa.float32()), [0.2], [0.1, 0.2]),
        (pa.array([0.1], pa.float32()), [1], [0.1, 1]),
        (pa.array([2**63], pa.uint64()), [1], pa.array([2**63, 1], pa.uint64())),
        (pa.array([None], pa.float64()), ["a"], [None, "a"]),
        (pa.array(["a"]).dictionary_encode(), pa.array(["b"], pa.large_string()), ["a", "b"]),
        (
            pa.array([1], pa.timestamp("ms")),
            pa.array([1], pa.timestamp("us")),
            pa.array([1000, 1], "timestamp[us]"),
        ),
    ],
)
def test_files_that_differ_harmlessly_keep_every_value(first, second, expected):
    folder = parts({"a.parquet": {"x": first}, "b.parquet": {"x": second}})
    assert from_frame(read_file(folder)).digest == from_frame(pa.table({"x": expected})).digest


def test_numbers_that_no_type_holds_are_rounded_only_on_request():
    folder = parts({"a.parquet": {"x": [Decimal("1.000000000000000001")]}, "b.parquet": {"x": [1e300]}})
    assert "--type x=float" in refusal(folder)
    assert told(folder, "--type x=float")[0] == {"x": [1.0, 1e300]}


def test_markers_of_missing_values():
    name = saved("month;births\nApril;:\nMay;10\nJune;7\nJuly; ... \nAugust;1\n")
    assert "--null-value MARKER" in told(name)[1]
    assert "--null-value MARKER" in refusal(name, "--type births=int")
    flags = "--null-value ... --null-value :"
    assert told(name, flags)[0]["births"] == [None, 10, 7, None, 1]
    assert told(workbook(a=[["k", "n"], ["a", 2.5], ["b", "..."]]), flags)[0]["n"] == [2.5, None]
    records = DataFile(saved('{"n": -999}\n{"n": 3}\n', "a.jsonl"), null_values="-999")
    assert read_file(records)["n"].to_pylist() == [None, 3]
    with pytest.raises(TableError, match="a list of strings"):
        DataFile(name, null_values=[-999])


@pytest.mark.parametrize("days", [[date(1850, 3, 4)], [date(2020, 1, 1), datetime(1899, 12, 30)]])
def test_a_date_before_1900_does_not_become_a_time_of_day(days):
    assert f"row {len(days) + 1} of" in refusal(workbook(a=[["k", "day"], *(["a", day] for day in days)]))
    assert told(workbook(a=[["k", "day"], ["a", "1850-03-04"]]))[0]["day"] == [date(1850, 3, 4)]

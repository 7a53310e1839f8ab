"""Files of the command line are the same data as in a notebook."""

from __future__ import annotations

import struct
from pathlib import Path
from typing import Any

import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.feather as pf
import pytest

from zkp_nb.errors import TableError
from zkp_nb.table import from_frame, read_file

pytestmark = pytest.mark.quick


@pytest.fixture
def frame() -> pd.DataFrame:
    return pd.DataFrame(
        {
            "n": [1, 2, None],
            "price": [1.25, -3.0, 2.5],
            "name": ["a", None, 'ü, "quoted"'],
            "ok": [True, False, True],
        }
    )


def test_every_format(frame: pd.DataFrame, tmp_path: Path) -> None:
    digest = from_frame(frame).digest
    frame.to_csv(tmp_path / "a.csv", index=False)
    frame.to_csv(tmp_path / "a.csv.gz", index=False)
    frame.to_csv(tmp_path / "a.tsv", index=False, sep="\t")
    frame.to_parquet(tmp_path / "a.parquet")
    frame.to_feather(tmp_path / "a.feather")
    pl.from_pandas(frame).write_ipc(tmp_path / "a.arrow")
    pl.from_pandas(frame).write_ipc_stream(tmp_path / "a.ipc")
    paths = sorted(tmp_path.iterdir())
    assert len(paths) == 7
    for path in paths:
        assert from_frame(read_file(path)).digest == digest, path.name


def test_csv_is_what_pandas_reads(tmp_path: Path) -> None:
    path = tmp_path / "a.csv"
    path.write_text("a,b,c,d\n1,NA,x,12:30\n,2.50,,01:00\n3,-1,None,\n")
    assert from_frame(read_file(path)).digest == from_frame(pd.read_csv(path)).digest


def test_types_of_csv_come_from_the_whole_file(tmp_path: Path) -> None:
    path = tmp_path / "a.csv"
    path.write_text("a\n" + "1\n" * 2_000_000 + "0.5\n")
    assert from_frame(read_file(path)).column("a").type.describe() == "decimal(1)"


@pytest.mark.parametrize(
    ("content", "kind"),
    [
        ("id\n12345678901234567890\n12345678901234567891\n", "uint64"),
        ("id\n123456789012345678901\n123456789012345678902\n", "decimal(0, int128)"),
        ("id\n0x1F\n0x01F\n", "text"),
        ("id\n1\ntrue\n", "text"),
    ],
)
def test_different_values_of_csv_stay_different(content: str, kind: str, tmp_path: Path) -> None:
    """Arrow alone takes them for equal floats, numbers and flags: other ids would open the same table."""
    path = tmp_path / "a.csv"
    path.write_text(content)
    table = from_frame(read_file(path))
    assert table.column("id").type.describe() == kind
    assert table.digest == from_frame(pd.read_csv(path)).digest
    first, second, *_ = zip(*(part.cells for part in table.column("id").parts), strict=True)
    assert str(first) != str(second)


def test_row_numbers_in_parquet_are_ignored(frame: pd.DataFrame, tmp_path: Path) -> None:
    kept = frame[frame.price > 0]
    kept.to_parquet(tmp_path / "a.parquet")
    assert from_frame(read_file(tmp_path / "a.parquet")).digest == from_frame(kept).digest


@pytest.mark.parametrize(
    ("name", "content", "says"),
    [
        ("missing.csv", None, "no file"),
        ("a.xlsx", b"PK", "cannot be read"),
        ("a.pdf", b"%PDF", "not known"),
        ("a.parquet", b"nothing of the kind", "cannot be read"),
        ("a.arrow", b"nothing of the kind", "cannot be read"),
        ("a.csv", b"", "is empty"),
        ("b.csv", b"a,b\n1\n", "The header has 2, and line 2 has 1"),
        ("c.csv.gz", b"not zipped", "cannot be read"),
        ("several.csv", b"id;name|age\n1;2|50\n", "at semicolons and at bars"),
    ],
)
def test_files_that_cannot_be_read(name: str, content: bytes | None, says: str, tmp_path: Path) -> None:
    if content is not None:
        (tmp_path / name).write_bytes(content)
    with pytest.raises(TableError, match=says):
        read_file(tmp_path / name)


@pytest.mark.parametrize(
    ("name", "content", "read"),
    [
        ("semicolons.csv", "id;price;note\n1;2,50;a,b\n2;-3,25;1\n", {"sep": ";", "decimal": ","}),
        ("points.csv", "id;price\n1;2.50\n2;3.25\n", {"sep": ";"}),
        ("both.csv", "id;price;other\n1;2,50;2.50\n2;3,25;1.25\n", {"sep": ";"}),
        ("whole.csv", "id;price\n1;2\n", {"sep": ";"}),
        ("dates.csv", "id|day\n1|24.12.2026\n", {"sep": "|"}),
        ("commas.tsv", 'id,name\n1,"Ann;\tB"\n', {"sep": ","}),
        ("tabs.csv", "id\tname\n1\tAnn, B\n", {"sep": "\t"}),
    ],
)
def test_what_separates_fields_and_decimals(
    name: str, content: str, read: dict[str, str], tmp_path: Path
) -> None:
    """As spreadsheets save CSV where a comma stands before the decimals, and as others do."""
    (tmp_path / name).write_text(content)
    asked: Any = read
    assert (
        from_frame(read_file(tmp_path / name)).digest
        == from_frame(pd.read_csv(tmp_path / name, **asked)).digest
    )


def test_an_empty_folder(tmp_path: Path) -> None:
    (tmp_path / "a.csv").mkdir()
    with pytest.raises(TableError, match="folder without Parquet files"):
        read_file(tmp_path / "a.csv")


def test_ipc_stream_and_file(tmp_path: Path) -> None:
    table: Any = pa.table({"x": [1, 2]})
    pf.write_feather(table, str(tmp_path / "a.feather"), compression="uncompressed")
    assert read_file(tmp_path / "a.feather").equals(table)


def test_arrow_files_that_point_elsewhere(tmp_path: Path) -> None:
    """Somebody else may have sent them: they crash nothing, and are not read as what they do not say."""
    path, ends = tmp_path / "a.arrow", struct.pack("<3q", 0, 3, 7)
    pf.write_feather(
        pa.table({"x": pa.array([b"abc", b"defg"], pa.large_binary())}), str(path), "uncompressed"
    )
    data = path.read_bytes()
    assert data.count(ends) == 1
    for end in (60, -5, 2**42):
        path.write_bytes(data.replace(ends, struct.pack("<3q", 0, 3, end)))
        with pytest.raises(TableError, match="cannot be read"):
            read_file(path)
    places: Any = pa.array([0, 1, -1], pa.int8())
    flags = pa.DictionaryArray.from_arrays(places, pa.array(["no", "yes"]), safe=False)
    pf.write_feather(pa.table({"x": flags}), str(path))
    with pytest.raises(TableError, match="cannot be read"):
        read_file(path)

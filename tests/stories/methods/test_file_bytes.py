"""Other programs read the files that are written from values, and the check accepts no other bytes."""

from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from hashlib import sha256

import duckdb
import pandas as pd
import polars as pl
import pyarrow as pa
import pytest
from pyarrow import feather, parquet

from zkp_nb.errors import ZkpError
from zkp_nb.formats.methods.files import FileTable, OutputFile
from zkp_nb.proving.bound_table import uncommitted
from zkp_nb.stories.methods.evaluation.output_files import write_output_file
from zkp_nb.stories.methods.evaluation.published import published_rows
from zkp_nb.table import from_frame
from zkp_nb.verification.output_files.check import check_output_file
from zkp_nb.verification.output_files.content import plain_file

TIME = datetime(2024, 2, 29, 12, 30, 1)
VALUES = {
    "text": ['=é<"&', "_x0031_"],
    "int": [-1, 2**62],
    "float": [1 / 3, -1e300],
    "cents": [0.1, -2.25],
    "decimal": [Decimal("-1234567890123456.78"), Decimal("0.50")],
    "bool": [False, True],
    "date": [date(1960, 1, 1), TIME.date()],
    "seconds": [TIME, TIME],
    "micros": [TIME.replace(microsecond=7), TIME],
    "zoned": [TIME.replace(tzinfo=UTC)] * 2,
    "duration": [timedelta(days=-1, seconds=5), timedelta(microseconds=1)],
    **{f"n{number}": [number, 0] for number in range(5)},
}
TABLE = pa.table({name: [first, None, last] * 50 for name, (first, last) in VALUES.items()})


def write(path, frame, labels=0):
    table = from_frame(frame)
    record = uncommitted(table, "t").record
    file, values = plain_file(path.name, record, labels), {"t": (record, published_rows(table, "t"))}
    if path.suffix == ".xlsx":
        file = OutputFile(path=path.name, format="excel", tables=(FileTable(output="t", sheet="A & B"),))
    write_output_file(path, file, values)
    return path, file, values


@pytest.mark.parametrize("rows", [slice(0), slice(1, 2), slice(8), slice(150)])
@pytest.mark.parametrize(
    ("name", "read_arrow", "read_polars"),
    [("t.parquet", parquet.read_table, pl.read_parquet), ("t.arrow", feather.read_table, pl.read_ipc)],
)
def test_every_type_reads_back(tmp_path, name, read_arrow, read_polars, rows):
    path, _, _ = write(tmp_path / name, TABLE[rows])
    read_arrow(path).validate(full=True)
    assert (
        read_arrow(path).to_pydict() == read_polars(path).to_dict(as_series=False) == TABLE[rows].to_pydict()
    )


def test_duckdb_reads_parquet_and_pandas_restores_the_index(tmp_path):
    table = TABLE.drop_columns(["zoned", "duration"])
    path, _, _ = write(tmp_path / "t.parquet", table, labels=2)
    assert duckdb.read_parquet(str(path)).fetchall() == [tuple(row.values()) for row in table.to_pylist()]
    assert pd.read_parquet(path).index.names == ["n3", "n4"]


def test_a_workbook_keeps_text_and_long_numbers(tmp_path):
    path, _, _ = write(tmp_path / "t.xlsx", TABLE[:3])
    frame = pd.read_excel(path, "A & B", engine="calamine", dtype=object).dropna()
    assert [*frame["int"]] == [-1, str(2**62)]
    for name in ("text", "cents", "bool", "seconds"):
        assert [*frame[name]] == VALUES[name]


@pytest.mark.parametrize("suffix", ["gz", "bz2", "xz", "zip", "zst"])
def test_a_container_of_several_blocks_reads_back(tmp_path, suffix):
    frame = pd.DataFrame({"text": ["x" * 1000] * 140})
    path, _, _ = write(tmp_path / f"t.csv.{suffix}", frame)
    assert pd.read_csv(pa.input_stream(path) if suffix == "zst" else path).equals(frame)


@pytest.mark.parametrize(
    ("name", "digest"),
    [
        ("t.csv", "17127212220f"),
        ("t.tsv.gz", "76bbea1fb400"),
        ("t.csv.bz2", "b9596efabb1e"),
        ("t.parquet", "0c18a6aa05dc"),
        ("t.arrow", "2227a7791f4e"),
        ("t.xlsx", "a9eb6ca60621"),
    ],
)
def test_the_bytes_are_pinned_since_an_audit_accepts_no_others(tmp_path, name, digest):
    path, file, values = write(tmp_path / name, TABLE[:3], labels=1)
    check_output_file(path, file, values)
    data = path.read_bytes()
    assert sha256(data).hexdigest()[:12] == digest
    for other in (data + b"\n", data[:-1], data[:9] + b"\7" + data[10:]):
        path.write_bytes(other)
        with pytest.raises(ZkpError):
            check_output_file(path, file, values)

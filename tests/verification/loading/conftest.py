"""Committed frames, the files that are said to hold them, and what four libraries load from those."""

import base64
import json
from typing import NamedTuple

import duckdb
import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.csv
import pyarrow.parquet as pq
import pytest

from zkp_nb.formats.records import DatasetRecord
from zkp_nb.proving.project import Project
from zkp_nb.receipt import Receipt
from zkp_nb.verification.openings import Opening
from zkp_nb.verification.trails.files import compare_file
from zkp_nb.verification.verdict import verify

ROWS = np.arange(24)
PATIENTS = pd.DataFrame(
    {
        "age": 20 + ROWS * 7 % 45,
        "ill": (ROWS % 3 == 0).astype(int),
        "smoker": (ROWS % 2 == 0).astype(int),
        "bmi": np.where(ROWS % 7 == 5, np.nan, 18 + ROWS / 4),
        "town": [("Ulm", "Bonn", "Köln")[row % 3] for row in ROWS],
        "paid": ROWS % 5 == 0,
    }
)
VISITS = PATIENTS.assign(
    seen=pd.date_range("2024-03-30", periods=len(ROWS), freq="9h", tz="Europe/Berlin"),
    born=pd.date_range("1970-03-01", periods=len(ROWS), freq="401D"),
    share=PATIENTS.age / 7001,
    code=[f"00{row}" for row in ROWS],
)


CSV_DIALECT = """header=true, delim=',', quote='"'"""


class Committed(NamedTuple):
    record: DatasetRecord
    receipt: Receipt
    opening: Opening

    def compare(self, file, **options):
        key = base64.b64decode(self.receipt.file.verification_key)
        return compare_file(file, self.opening, self.record, key, sealed_by=None, **options)

    def verify(self, file):
        return verify(self.receipt, table=file, opening=self.opening)


@pytest.fixture(scope="session")
def commit(tmp_path_factory):
    project = Project(tmp_path_factory.mktemp("loading"))

    def commit(frame, **options):
        dataset = project.commit(frame, "frame", **options)
        return Committed(dataset.record, dataset.receipt, project.opening(dataset))

    yield commit
    project.close()


@pytest.fixture(scope="session")
def patients(commit):
    return commit(PATIENTS)


@pytest.fixture(scope="session")
def visits(commit):
    return commit(VISITS)


def with_pandas_metadata(table, edit):
    """The table after a function has edited its metadata for pandas, and the entry of each column."""
    metadata = json.loads(table.schema.metadata[b"pandas"])
    edit(metadata, {entry["field_name"]: entry for entry in metadata["columns"]})
    return table.replace_schema_metadata({b"pandas": json.dumps(metadata)})


def write_with_arrow_schema(table, schema, path):
    """Writes a Parquet file that declares another Arrow schema than that of its values."""
    with pq.ParquetWriter(path, table.schema, store_schema=False) as writer:
        writer.write_table(table)
        writer.add_key_value_metadata({"ARROW:schema": base64.b64encode(schema.serialize().to_pybytes())})


def footer_place(data):
    return range(len(data) - 8 - int.from_bytes(data[-8:-4], "little"), len(data) - 8)


def replace_in_footer(path, old, new):
    data = path.read_bytes()
    start = footer_place(data).start
    assert old in data[start:]
    path.write_bytes(data[:start] + data[start:].replace(old, new))


def columns_of(frame):
    """The names and values of a pandas frame in order, with None for null. An index must be 0, 1, 2 and so on."""
    columns = [(name, [None if pd.isna(value) else value for value in frame[name]]) for name in frame]
    return (
        columns if list(frame.index) == list(range(len(frame))) else [("index", list(frame.index)), *columns]
    )


def loaded_columns(path):
    """What each library loads with its defaults, or the error that it raises. DuckDB is told the dialect of CSV."""
    is_csv = path.suffix.lower() == ".csv"
    loaders = {
        "pandas": lambda: pd.read_csv(path) if is_csv else pd.read_parquet(path),
        "polars": lambda: (pl.read_csv(path) if is_csv else pl.read_parquet(path)).to_arrow(),
        "pyarrow": lambda: pyarrow.csv.read_csv(path) if is_csv else pq.read_table(path),
        "DuckDB": lambda: pa.table(
            duckdb.sql(f"FROM read_csv('{path}', {CSV_DIALECT})" if is_csv else f"FROM '{path}'")
        ),
    }
    loaded = {}
    for library, load in loaders.items():
        try:
            table = load()
            loaded[library] = columns_of(table) if library == "pandas" else list(table.to_pydict().items())
        except (Exception, pl.exceptions.PanicException) as error:  # noqa: BLE001
            loaded[library] = error
    return loaded

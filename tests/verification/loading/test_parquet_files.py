"""A Parquet or Arrow file is confirmed only if every library loads the frame from it, or the verdict says how."""

import struct

import dask.dataframe as dd
import duckdb
import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.feather
import pyarrow.parquet as pq
import pytest

from tests.verification.loading.conftest import (
    PATIENTS,
    ROWS,
    VISITS,
    columns_of,
    loaded_columns,
    replace_in_footer,
    with_pandas_metadata,
    write_with_arrow_schema,
)
from tests.verification.loading.parquet_files_helpers import UNUSUAL, WRITERS
from zkp_nb.table import files

TABLE = pa.Table.from_pandas(PATIENTS, preserve_index=False)
SHUFFLED = PATIENTS.set_axis(ROWS[::-1] ** 2)


@pytest.fixture
def path(tmp_path):
    return tmp_path / "train.parquet"


def said(comparison):
    assert comparison.outcome == "matches", comparison.cause
    return " ".join(comparison.notes)


@pytest.mark.parametrize("writer", WRITERS)
def test_a_default_file_needs_no_note(visits, path, writer):
    WRITERS[writer](VISITS, path)
    comparison = visits.compare(path)
    assert said(comparison) == ""
    assert comparison.loads_in_order
    assert list(loaded_columns(path).values()) == [columns_of(VISITS)] * 4


@pytest.mark.parametrize("writer", ["pandas", "polars", "groups"])
def test_every_type_is_confirmed(commit, path, writer):
    WRITERS[writer](UNUSUAL, path)
    short_floats, durations = commit(UNUSUAL).compare(path).notes
    assert "`single` as floats of fewer than 64 bits" in short_floats
    assert "raw values of `wait`," in durations


def exchange_names(metadata, entries):
    entries["ill"]["name"], entries["smoker"]["name"] = "smoker", "ill"


def exchange_levels(metadata, entries):
    exchange_names(metadata, entries)
    metadata["index_columns"] = ["ill", "smoker"]


@pytest.mark.parametrize("suffix", ["parquet", "feather"])
@pytest.mark.parametrize(
    ("edit", "stored", "cause"),
    [
        (exchange_names, PATIENTS, "load column `ill` as `smoker`"),
        (exchange_levels, PATIENTS.assign(ill=PATIENTS.smoker, smoker=PATIENTS.ill), "as `smoker`"),
        (
            lambda _, entries: entries["age"].update(numpy_type="bool[pyarrow]"),
            PATIENTS,
            "convert column `age`",
        ),
        (lambda _, entries: entries["bmi"].update(numpy_type="Float32"), PATIENTS, "convert column `bmi`"),
        (lambda metadata, _: metadata["column_indexes"].append({"numpy_type": "U2"}), PATIENTS, "is damaged"),
    ],
)
def test_metadata_for_pandas_changes_no_name_and_no_value(patients, path, suffix, edit, stored, cause):
    table = with_pandas_metadata(pa.Table.from_pandas(stored), edit)
    path = path.with_suffix(f".{suffix}")
    (pq.write_table if suffix == "parquet" else pyarrow.feather.write_feather)(table, path)
    assert cause in patients.compare(path).cause
    assert cause in patients.verify(path).failure


def test_the_arrow_schema_agrees_with_the_parquet_schema(patients, path):
    names = [{"ill": "smoker", "smoker": "ill"}.get(name, name) for name in TABLE.column_names]
    write_with_arrow_schema(TABLE, TABLE.rename_columns(names).schema.remove_metadata(), path)
    assert "different column names" in patients.compare(path).cause
    write_with_arrow_schema(TABLE, TABLE.schema.set(3, pa.field("bmi", pa.float32())), path)
    assert "give column `bmi` different types" in patients.compare(path).cause


def test_false_statistics_are_refused(patients, path):
    PATIENTS.to_parquet(path)
    replace_in_footer(path, struct.pack("<q", PATIENTS.age.max()), struct.pack("<q", 30))
    assert duckdb.sql(f"SELECT count(*) FROM '{path}' WHERE age > 40").fetchall() == [(0,)]
    assert "statistics of column `age` are false" in patients.compare(path).cause


def test_rows_are_counted_before_they_are_read(patients, path, monkeypatch):
    monkeypatch.setattr(files, "_read_one", None)
    many = pa.table({"age": np.zeros(5000, int)})
    pq.write_table(many, path)
    pyarrow.feather.write_feather(many, path.with_suffix(".feather"))
    for file in (path, path.with_suffix(".feather")):
        assert patients.compare(file).cause == "It has 5,000 rows, and not 24."


@pytest.mark.parametrize(
    "write",
    [
        lambda path: SHUFFLED.to_parquet(path),
        lambda path: PATIENTS.set_axis(pd.RangeIndex(100, 124)).to_parquet(path),
        lambda path: pq.write_table(pa.Table.from_pandas(SHUFFLED).replace_schema_metadata(), path),
        lambda path: SHUFFLED.rename_axis("index").to_parquet(path),
        lambda path: dd.from_pandas(SHUFFLED, npartitions=2, sort=False).to_parquet(path),
    ],
    ids=["pandas", "range", "Hugging Face", "as fastparquet", "Dask"],
)
def test_row_numbers_are_named_and_pair_nothing(patients, path, write):
    write(path)
    comparison = patients.compare(path)
    assert "No proof covers the row numbers" in said(comparison)
    assert not comparison.loads_in_order


def test_the_same_instants_in_another_zone(visits, path):
    duckdb.from_df(VISITS).write_parquet(str(path))
    assert said(visits.compare(path)).endswith("load in the zone `UTC`. Convert them to `Europe/Berlin`.")
    VISITS.assign(seen=VISITS.seen.dt.tz_localize(None).dt.tz_localize("UTC")).to_parquet(path)
    assert visits.compare(path).outcome == "differs"

    def move(_, entries):
        entries["seen"]["metadata"]["timezone"] = "Asia/Tokyo"

    pq.write_table(with_pandas_metadata(pa.Table.from_pandas(VISITS), move), path)
    assert "load in the zone `Asia/Tokyo`" in said(visits.compare(path))


def test_categories_that_no_row_has(patients, path):
    towns = ["Ulm", "Bonn", "Köln", "Jena"]
    frame = PATIENTS.astype({"town": pd.CategoricalDtype(towns)})
    frame.to_parquet(path)
    frame.to_feather(path.with_suffix(".feather"))
    pl.from_pandas(PATIENTS).cast({"town": pl.Enum(towns)}).write_parquet(path.with_suffix(".pq"))
    for suffix in (".parquet", ".feather", ".pq"):
        assert "categories of `town` that no row has" in said(patients.compare(path.with_suffix(suffix)))


def test_bins_in_a_feather_file(commit, tmp_path):
    frame = PATIENTS.assign(band=pd.cut(PATIENTS.age, [0, 30, 45, 99]))
    frame.to_feather(tmp_path / "train.feather")
    assert "pd.cut" in commit(frame).compare(tmp_path / "train.feather").cause


def test_other_differences_are_named(patients, path):
    PATIENTS[PATIENTS.columns[::-1]].to_parquet(path)
    assert "another order" in said(patients.compare(path))
    PATIENTS.set_index("paid").to_parquet(path)
    assert said(patients.compare(path)) == "pandas loads `paid` as the index."
    pl.from_pandas(PATIENTS, nan_to_null=False).write_parquet(path)
    assert "Missing values of `bmi` are NaN" in said(patients.compare(path))


def test_a_hidden_column_takes_no_known_name(commit, path):
    hiding = commit(PATIENTS.rename(columns={"ill": "hidden 1"}))
    PATIENTS.to_parquet(path)
    assert said(hiding.compare(path)) == "No proof covers the names of its columns `ill`."
    assert "calls a hidden column `ill`" in hiding.compare(path, known_names=["Ill"]).cause


def test_rounding_is_named(commit, path):
    VISITS.to_parquet(path)
    assert "compared rounded: share to 4 digits" in said(commit(VISITS, scales={"share": 4}).compare(path))


def test_shards_in_the_order_of_their_numbers(patients, path):
    dd.from_pandas(PATIENTS, npartitions=12).to_parquet(path, write_index=False)
    comparison = patients.compare(path)
    assert "`part.10` before `part.2`" in said(comparison)
    assert not comparison.loads_in_order


def test_shards_that_a_library_combines_differently(patients, path):
    dd.from_pandas(PATIENTS, npartitions=2).to_parquet(path, write_index=False)
    assert patients.compare(path).loads_in_order
    PATIENTS.to_parquet(path / "_more.parquet")
    assert "`_more.parquet`" in patients.compare(path).cause
    (path / "_more.parquet").unlink()
    PATIENTS[:1].astype({"bmi": int}).to_parquet(path / "part.0.parquet")
    PATIENTS[1:].to_parquet(path / "part.1.parquet")
    assert "differ in their columns or types" in patients.compare(path).cause


def test_a_folder_does_not_name_another_value(patients, tmp_path):
    (tmp_path / "ill=1").mkdir()
    PATIENTS.to_parquet(path := tmp_path / "ill=1" / "train.parquet")
    assert "DuckDB loads `ill` from the name of a folder" in patients.compare(path).cause


def test_honest_files_that_cannot_match_have_their_cause_named(patients, visits, tmp_path, commit):
    PATIENTS.to_parquet(tmp_path / "parts", partition_cols=["town"])
    assert "partitioned by `town`" in patients.compare(tmp_path / "parts").cause
    ratios = pd.DataFrame({"ratio": VISITS.share / 3})
    ratios.to_excel(tmp_path / "train.xlsx", index=False)
    assert "only 15 digits" in commit(ratios).compare(tmp_path / "train.xlsx").cause
    ratios.to_json(tmp_path / "train.jsonl", orient="records", lines=True)
    assert "only 10 decimals" in commit(ratios).compare(tmp_path / "train.jsonl").cause


def test_names_that_differ_only_in_case_are_noted(commit, path):
    frame = PATIENTS.assign(Age=ROWS)
    frame.to_parquet(path)
    assert "Age" not in duckdb.sql(f"FROM '{path}'").columns
    assert said(commit(frame).compare(path)).endswith("renames some of `age` and `Age`.")

"""Seeded changes to a file. Whenever the check confirms it without a note, all four libraries load the frame."""

import random
from collections import Counter

import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq
import pytest

from tests.loading.conftest import (
    PATIENTS,
    VISITS,
    columns_of,
    footer_place,
    loaded_columns,
    with_pandas_metadata,
    write_with_arrow_schema,
)

TYPES = [
    *(pa.int8(), pa.uint8(), pa.int32(), pa.int64(), pa.uint64(), pa.float32(), pa.float64(), pa.bool_()),
    *(pa.string(), pa.large_string(), pa.binary(), pa.date32(), pa.duration("s")),
    *(pa.timestamp(unit, zone) for unit in ("s", "ms", "ns") for zone in (None, "UTC", "Europe/Berlin")),
    pa.dictionary(pa.int8(), pa.string()),
]
DTYPES = [
    *(
        "int8",
        "Int8",
        "UInt64",
        "Float32",
        "Float64",
        "boolean",
        "bool",
        "str",
        "string",
        "category",
        "object",
    ),
    *("datetime64[s]", "datetime64[ns, UTC]", "datetime64[us, Asia/Tokyo]", "period[D]", "Sparse[int64, 0]"),
    *(f"{type_}[pyarrow]" for type_ in TYPES),
]


def exchanged(items, draw):
    items = list(items)
    first, second = draw.sample(range(len(items)), 2)
    items[first], items[second] = items[second], items[first]
    return items


def change_table(table, draw):
    """Changes a value, the order of rows or columns, two names, or a type."""
    index = draw.randrange(table.num_columns)
    field, rows = table.field(index), exchanged(range(len(table)), draw)
    match draw.randrange(8):
        case 0:
            return table.set_column(index, field, table.column(index).take(rows))
        case 1:
            return table.take(rows)
        case 2:
            return table.select(exchanged(table.column_names, draw))
        case 3:
            names = exchanged(table.column_names, draw)
            return table.rename_columns(names).replace_schema_metadata(table.schema.metadata)
    try:
        return table.set_column(index, field.name, table.column(index).cast(draw.choice(TYPES), safe=False))
    except pa.ArrowException:
        return table


def change_metadata(table, draw):
    def edit(metadata, entries):
        entry, other = draw.sample(list(entries.values()), 2)
        match draw.randrange(9):
            case 0:
                key = draw.choice(["name", "field_name"])
                entry[key], other[key] = other[key], entry[key]
            case 1:
                metadata["index_columns"] = [entry["field_name"]]
            case 2:
                start, step = draw.choice([(0, 1), (1, 1), (len(table) - 1, -1)])
                numbers = {"start": start, "stop": start + step * len(table), "step": step}
                metadata["index_columns"] = [{"kind": "range", "name": draw.choice([None, "ill"]), **numbers}]
            case 3:
                entry.update(
                    pandas_type="datetimetz", metadata={"timezone": draw.choice(["UTC", "Asia/Tokyo"])}
                )
            case 4:
                metadata["column_indexes"][0][draw.choice(["numpy_type", "pandas_type"])] = draw.choice(
                    [*DTYPES[:11], "U2", "bytes"]
                )
            case _:
                entry["numpy_type"] = draw.choice(DTYPES)

    return with_pandas_metadata(table, edit)


def write_changed_parquet(path, draw):
    table = pa.Table.from_pandas(VISITS)
    match draw.randrange(5):
        case 0:
            table = change_table(table, draw)
            pq.write_table(table if draw.random() < 0.5 else table.replace_schema_metadata(), path)
        case 1:
            pq.write_table(change_metadata(table, draw), path)
        case 2:
            table = table.replace_schema_metadata()
            index = draw.randrange(table.num_columns)
            field = pa.field(table.field(index).name, draw.choice(TYPES), nullable=draw.random() < 0.8)
            schemas = [table.schema.set(index, field), change_table(table, draw).schema]
            write_with_arrow_schema(table, draw.choice(schemas), path)
        case _:
            pq.write_table(table, path, store_schema=False)
            data = bytearray(path.read_bytes())
            place = draw.choice(footer_place(data))
            data[place] ^= 1 << draw.randrange(8)
            path.write_bytes(data)


def write_changed_csv(path, draw):
    text = PATIENTS.to_csv(index=False, lineterminator="\n")
    pieces = [
        ",",
        " ",
        "\n",
        "\r",
        "\t",
        '"',
        "'",
        "#",
        "0",
        ".0",
        "+",
        "e0",
        "NA",
        "\xa0",
        ",,,,,\n",
        "\x00",
    ]
    piece = draw.choice(pieces)
    if draw.random() < 0.4:
        mark = draw.choice(",\n")
        header, _, body = text.partition("\n")
        text = f"{header}\n{body.replace(mark, draw.choice([piece + mark, mark + piece]))}"
    else:
        places = [0, *(place + draw.randrange(2) for place, letter in enumerate(text) if letter in ",\n")]
        place = draw.choice(places)
        text = text[:place] + piece + text[place:]
    path.write_bytes(text.encode())


def check_changes(committed, frame, path, write, seeds):
    outcomes, expected, misloaded = Counter(), columns_of(frame), []
    for seed in seeds:
        write(path, random.Random(seed))
        comparison = committed.compare(path)
        # Without the Arrow schema, a file has only the instants, which are what is compared here.
        notes = [note for note in comparison.notes if "zone `UTC`" not in note]
        outcomes["noted" if notes else comparison.outcome] += 1
        if comparison.outcome == "matches" and not notes:
            for library, loaded in loaded_columns(path).items():
                if isinstance(loaded, BaseException):  # It misleads nobody, but must stay rare.
                    outcomes["unloadable"] += 1
                elif loaded != expected:
                    misloaded.append((seed, library))
    assert misloaded == []
    assert min(outcomes[name] for name in ("matches", "noted", "differs")) > 0, outcomes
    assert outcomes["unloadable"] < outcomes["matches"] / 4, outcomes


def draw_frame(draw):
    """A few columns whose names and cells may mislead a library's guess of the header or the delimiter."""
    names = [
        "town",
        "Town",
        "age",
        "2023",
        "1.5",
        "true",
        "2024-01-31",
        "k;l",
        "c|d|e",
        "n o",
        "#",
        "'x'",
        "NA",
    ]
    kinds = [
        [3, 40, -7],
        [0.5, 2.25, None],
        [True, False],
        ["Ulm", "Bonn"],
        ["a;b", "c;d", "e"],
        ["a|b|c", "d,e", "g\th"],
    ]
    n_rows = draw.choice([1, 2, 5, 30])
    chosen = draw.sample(names, draw.randint(1, 3))
    return pd.DataFrame({name: draw.choices(draw.choice(kinds), k=n_rows) for name in chosen})


@pytest.mark.parametrize(
    "seeds",
    [range(30), pytest.param(range(30, 600), marks=pytest.mark.slow("differential"))],
    ids=["few", "many"],
)
def test_default_csv_files_of_generated_frames(commit, tmp_path, seeds):
    path, n_plain, misloaded = tmp_path / "train.csv", 0, []
    for seed in seeds:
        frame = draw_frame(random.Random(seed))
        frame.to_csv(path, index=False)
        comparison = commit(frame).compare(path)
        if comparison.outcome == "matches" and not comparison.notes:
            n_plain += 1
            for library, loaded in loaded_columns(path).items():
                if not isinstance(loaded, BaseException) and loaded != columns_of(frame):
                    misloaded.append((seed, library))
    assert misloaded == []
    assert n_plain > len(seeds) / 5


SEEDS = [range(120), pytest.param(range(120, 1500), marks=pytest.mark.slow("differential"))]


@pytest.mark.parametrize("seeds", SEEDS, ids=["few", "many"])
def test_changed_parquet_files(visits, tmp_path, seeds):
    check_changes(visits, VISITS, tmp_path / "train.parquet", write_changed_parquet, seeds)


@pytest.mark.parametrize("seeds", SEEDS, ids=["few", "many"])
def test_changed_csv_files(patients, tmp_path, seeds):
    check_changes(patients, PATIENTS, tmp_path / "train.csv", write_changed_csv, seeds)

"""What test_changed_files.py shares with other tests."""

import pyarrow as pa
import pyarrow.parquet as pq

from tests.verification.loading.conftest import (
    VISITS,
    footer_place,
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

"""Edits the footer of a Parquet file, and asks four libraries about the file's values."""

import copy
import math
from io import BytesIO

import duckdb
import pandas as pd
import polars as pl
import pyarrow.compute as pc
import pyarrow.parquet as pq

from tests.verification.loading.conftest import footer_place
from zkp_nb.verification.loading import thrift
from zkp_nb.verification.loading.parquet import read_layout
from zkp_nb.verification.loading.parquet_structs import (
    BLOOM_FILTER_HEADER,
    COLUMN_INDEX,
    FILE_METADATA,
    OFFSET_INDEX,
    PAGE_HEADER,
)

LIST, STRUCT = 9, 12


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def zigzag(number):
    return varint(number << 1 ^ number >> 63)


def wire_type(type_):
    return type_ if isinstance(type_, int) else LIST if isinstance(type_, list) else STRUCT


def encoded(value, type_):
    """Thrift's compact protocol. A field whose name is a number is an integer that no definition has."""
    if isinstance(type_, list):
        count = bytes([min(len(value), 15) << 4 | wire_type(type_[0])]) + (
            varint(len(value)) if value[14:] else b""
        )
        return count + b"".join(encoded(item, type_[0]) for item in value)
    if isinstance(type_, thrift.Definition):
        fields = type_.fields | {int(name): (name, thrift.I32) for name in value if name.isdecimal()}
        data, last = b"", 0
        for number, (name, field_type) in sorted(fields.items()):
            if name in value:
                is_bool = field_type == thrift.BOOL
                kind = 2 - value[name] if is_bool else wire_type(field_type)
                data += (
                    bytes([number - last << 4 | kind])
                    if number - last < 16
                    else bytes([kind]) + zigzag(number)
                )
                data += b"" if is_bool else encoded(value[name], field_type)
                last = number
        return data + b"\0"
    if type_ == thrift.BINARY:
        return varint(len(value)) + value
    if type_ == thrift.BOOL:
        return bytes([2 - value])
    return bytes([value]) if type_ == thrift.I8 else value if type_ == thrift.DOUBLE else zigzag(value)


def footer_of(data):
    return thrift.read_struct(BytesIO(data[footer_place(data).start :]), FILE_METADATA)


def with_footer(data, footer):
    new = encoded(footer, FILE_METADATA)
    return data[: footer_place(data).start] + new + len(new).to_bytes(4, "little") + b"PAR1"


def edit_footer(path, edit):
    data = path.read_bytes()
    footer = footer_of(data)
    edit(footer)
    path.write_bytes(with_footer(data, footer))


def variants(value, type_, place=()):
    """Yields each copy of a value with one field changed, added or left out, after the field's definition and name."""
    if isinstance(type_, thrift.Definition):
        for name, field_type in type_.fields.values():
            if name in value:
                yield (type_, name), {other: item for other, item in value.items() if other != name}
                for field, changed in variants(value[name], field_type, (type_, name)):
                    yield field, value | {name: changed}
            else:
                yield from (((type_, name), value | {name: new}) for new in examples(field_type))
    elif isinstance(type_, list):
        for index, item in enumerate(value):
            for field, changed in variants(item, type_[0], place):
                yield field, [*value[:index], changed, *value[index + 1 :]]
    elif type_ == thrift.BOOL:
        yield place, not value
    elif type_ == thrift.BINARY:
        for step in (1, -1) if value else ():
            yield place, bytes([(value[0] + step) % 256]) + value[1:]
    else:
        yield from ((place, number) for number in {value + 1, abs(value - 1), 0} - {value})


def examples(type_):
    if isinstance(type_, list):
        return [[item] for item in examples(type_[0])]
    if isinstance(type_, thrift.Definition):
        required = {name: examples(field) for name, field in type_.fields.values() if name in type_.required}
        return [{name: values[end] for name, values in required.items()} for end in (0, -1)]
    return {thrift.BOOL: [False, True], thrift.BINARY: [b"\1" * 8], thrift.DOUBLE: [bytes(8)]}.get(
        type_, [0, 1]
    )


def file_variants(data):
    """Yields the changed field and the file, for the footer and for each struct that it points to."""
    footer = footer_of(data)
    for field, changed in variants(footer, FILE_METADATA):
        yield field, with_footer(data, changed)
    chunks = [chunk for group in footer["row_groups"] for chunk in group["columns"]]
    layout = read_layout(BytesIO(data))
    parts = [
        (page.start, PAGE_HEADER) for group in layout.groups for chunk in group.chunks for page in chunk.pages
    ]
    for chunk in chunks:
        parts.append((chunk.get("column_index_offset"), COLUMN_INDEX))
        parts.append((chunk.get("offset_index_offset"), OFFSET_INDEX))
        parts.append((chunk["meta_data"].get("bloom_filter_offset"), BLOOM_FILTER_HEADER))
    for start, definition in (part for part in parts if part[0]):
        source = BytesIO(data[start:])
        struct = thrift.read_struct(source, definition)
        for field, changed in variants(copy.deepcopy(struct), definition):
            if len(new := encoded(changed, definition)) == source.tell():  # Nothing else has to move.
                yield field, data[:start] + new + data[start + len(new) :]


def expected_answers(values):
    """The minimum, maximum, count, distinct count, sorted values, and the rows at, above and without a value."""
    present = sorted(value for value in values if value is not None)
    counts = [(present.count(pivot), sum(value > pivot for value in present)) for pivot in pivots(values)]
    return [present[0], present[-1], len(present), len({*present}), present, counts, values.count(None)]


def pivots(values):
    present = sorted(value for value in values if value is not None)
    return present[0], present[len(present) // 2], present[-1]


def duckdb_answers(path, name, values):
    def ask(query, *parameters):
        return [row[0] for row in duckdb.execute(query.format(f"FROM '{path}'"), parameters).fetchall()]

    def count(condition, *parameters):
        return ask(f"SELECT count(*) {{}} WHERE {name} {condition}", *parameters)[0]

    figures = [ask(f"SELECT {call}{name}) {{}}")[0] for call in ("min(", "max(", "count(", "count(DISTINCT ")]
    ordered = ask(f"SELECT {name} {{}} WHERE {name} IS NOT NULL ORDER BY 1")
    return [
        *figures,
        ordered,
        [(count("= ?", pivot), count("> ?", pivot)) for pivot in pivots(values)],
        count("IS NULL"),
    ]


def polars_answers(path, name, values, *, load):
    column = pl.col(name)

    def ask(expression):
        return load(path).lazy().select(expression).collect().item()

    def count(condition):
        return load(path).lazy().filter(condition).collect().height

    figures = map(ask, (column.min(), column.max(), column.count(), column.drop_nulls().n_unique()))
    ordered = load(path).lazy().sort(name).collect()[name].drop_nulls().to_list()
    counts = [(count(column == pivot), count(column > pivot)) for pivot in pivots(values)]
    return [*figures, ordered, counts, count(column.is_null())]


def arrow_answers(path, name, values, *, load):
    def count(condition):
        return len(load(path, filters=condition))

    loaded = pd.Series(load(path)[name]).tolist()
    loaded = [None if isinstance(value, float) and math.isnan(value) else value for value in loaded]
    field = pc.field(name)
    counts = [(count(field == pivot), count(field > pivot)) for pivot in pivots(values)]
    return [*expected_answers(loaded)[:5], counts, count(field.is_null())]


LIBRARIES = {
    "DuckDB": duckdb_answers,
    "polars": lambda *arguments: polars_answers(*arguments, load=pl.read_parquet),
    "lazy polars": lambda *arguments: polars_answers(*arguments, load=pl.scan_parquet),
    "pandas": lambda *arguments: arrow_answers(*arguments, load=pd.read_parquet),
    "pyarrow": lambda *arguments: arrow_answers(*arguments, load=pq.read_table),
}


def wrong_libraries(path, columns):
    """Returns the libraries that give a wrong answer about some columns. An error misleads nobody, and is None."""
    wrong = {}
    for library, answers in LIBRARIES.items():
        try:
            if any(
                answers(path, name, values) != expected_answers(values) for name, values in columns.items()
            ):
                wrong[library] = True
        except Exception, pl.exceptions.PanicException:  # noqa: BLE001
            wrong[library] = None
    return wrong

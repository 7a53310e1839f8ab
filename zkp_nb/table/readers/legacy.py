"""How the first release read files. Frozen: it serves only to open the commitments that were made with it.

It misreads some files (1,200 as 1.2, 007 as 7), so nothing new is committed through it.
"""

from __future__ import annotations

import codecs
import json
import re
from collections.abc import Collection
from functools import partial
from pathlib import Path
from typing import Any, Final

import pyarrow as pa
import pyarrow.compute as pc
import pyarrow.csv
import pyarrow.parquet as pq

from zkp_nb.srs import MAX_ROWS
from zkp_nb.table.readers.columnar import ipc_rows

_NULLS: Final = [
    *("", "#N/A", "#N/A N/A", "#NA", "-1.#IND", "-1.#QNAN", "-NaN", "-nan", "1.#IND", "1.#QNAN", "<NA>"),
    *("N/A", "NA", "NULL", "NaN", "None", "n/a", "nan", "null"),
]
_MAX_DIGITS: Final = 38


def read_as_first_release(path: Path, texts: Collection[str] = ()) -> pa.Table | None:
    """The table that the first release saw in a file; None if it refused the file.

    Args:
        texts: columns of a CSV file that are text, whatever they look like.
    """
    suffix = path.name.lower().removesuffix(".gz").rpartition(".")[2]
    try:
        match suffix if path.is_file() else None:
            case "csv" | "tsv":
                return _csv(path, "\t" if suffix == "tsv" else ",", texts)
            case "parquet" | "pq" if pq.read_metadata(path).num_rows <= MAX_ROWS:
                return _stored(pq.read_table(path))
            case "arrow" | "feather" | "ipc":
                return _stored(ipc_rows(path))
    except pa.ArrowException, OSError, UnicodeError:
        pass
    return None


def _stored(table: pa.Table) -> pa.Table:
    """Without metadata, which gave no meaning to any column, and without an unnamed index of integers."""
    try:
        index = json.loads((table.schema.metadata or {}).get(b"pandas", b"{}")).get("index_columns", [])
    except ValueError, AttributeError:
        index = []
    names, columns = [], []
    for name, column in zip(table.column_names, table.columns, strict=True):
        if isinstance(column.type, pa.BaseExtensionType):
            column = column.cast(column.type.storage_type)
        if not (name in index and name.startswith("__index_level_") and pa.types.is_integer(column.type)):
            names.append(name)
            columns.append(column)
    return pa.table(columns, names=names)


def _csv(path: Path, usual: str, texts: Collection[str]) -> pa.Table | None:
    with pa.input_stream(path) as file:
        head: bytes = file.read(1 << 20).lower()
    found = [each for each in ",;\t|" if each.encode() in next(iter(head.splitlines()), b"")]
    if head.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)) or (usual not in found and len(found) > 1):
        return None
    delimiter = usual if usual in found or not found else found[0]
    read = partial(
        pyarrow.csv.read_csv,
        path,
        read_options=pyarrow.csv.ReadOptions(block_size=min(max(path.stat().st_size + 1, 1 << 20), 1 << 30)),
        parse_options=pyarrow.csv.ParseOptions(delimiter=delimiter),
    )
    convert = pyarrow.csv.ConvertOptions(
        null_values=_NULLS,
        decimal_point="," if delimiter != "," and _has_decimal_commas(head, delimiter) else ".",
        strings_can_be_null=True,
        true_values=["true", "True", "TRUE"],
        false_values=["false", "False", "FALSE"],
    )
    table = read(convert_options=convert)
    is_binary = any(pa.types.is_binary(field.type) for field in table.schema)
    if is_binary or len({*table.column_names}) < table.num_columns:
        return None
    types: dict[str, pa.DataType] = {
        field.name: pa.string()
        for field in table.schema
        if pa.types.is_time(field.type) or field.name in texts
    }
    doubtful = [
        name
        for name in table.column_names
        if name not in texts and _is_doubtful(table[name], hexadecimal=b"0x" in head)
    ]
    if doubtful:
        convert.column_types, convert.include_columns = dict.fromkeys(doubtful, pa.string()), doubtful
        written = read(convert_options=convert)
        types |= {name: exact for name in doubtful if (exact := _exact(written[name], table[name].type))}
    if types:
        convert.column_types, convert.include_columns = types, []
        table = read(convert_options=convert)
    if table.column_names[:1] == [""] and pa.types.is_integer(table.schema.field(0).type):
        return table.remove_column(0)
    return table


def _has_decimal_commas(head: bytes, delimiter: str) -> bool:
    edge = re.escape(delimiter.encode()) + rb"|[\r\n]"
    commas, points = (
        re.search(rb"(?:%b)-?\d+%b\d+(?=%b|$)" % (edge, mark, edge), head) for mark in (b",", rb"\.")
    )
    return commas is not None and points is None


def _is_doubtful(column: pa.ChunkedArray[Any], *, hexadecimal: bool) -> bool:
    if pa.types.is_integer(column.type):
        return hexadecimal
    return pa.types.is_floating(column.type) and bool(
        pc.any(pc.greater(pc.abs(column), pa.scalar(2.0**53))).as_py()
    )


def _exact(texts: pa.ChunkedArray[Any], chosen: pa.DataType) -> pa.DataType | None:
    if pa.types.is_integer(chosen):
        return pa.string() if pc.any(pc.match_substring(texts, "0x", ignore_case=True)).as_py() else None
    if not pc.all(pc.match_substring_regex(texts, r"^\s*[+-]?[0-9]+\s*$")).as_py():
        return None
    longest = pc.max(pc.utf8_length(texts)).as_py()
    return pa.decimal128(_MAX_DIGITS, 0) if longest <= _MAX_DIGITS else pa.string()

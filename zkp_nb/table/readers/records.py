"""JSON lines, and JSON arrays of objects.

Python's parser is used since it hands over the digits of numbers; Arrow's turns long ones into floats.
"""

from __future__ import annotations

import json
from typing import Any

import pyarrow as pa

from zkp_nb.errors import TableError
from zkp_nb.table.readers.encoding import utf8_content
from zkp_nb.table.readers.fields import Fields, typed_columns
from zkp_nb.table.readers.options import Reading


class _Number(str):
    """A number as it is written."""

    __slots__ = ()


class _RepeatedKeyError(Exception):
    pass


def read_records(reading: Reading) -> pa.Table:
    """A row for each object, and a column for each key that some object has.

    Raises:
        TableError: the file is not JSON, or holds something else than objects.
    """
    try:
        rows, records = _records(reading)
        columns = {}
        for name in dict.fromkeys(key for record in records for key in record):
            columns[name] = _column(reading, name, [record.get(name) for record in records], rows)
    except RecursionError:
        raise TableError(f"The values in {reading.file.name!r} are nested too deeply.") from None
    return pa.table(columns)


def _records(reading: Reading) -> tuple[list[int], list[dict[str, Any]]]:
    name, data = reading.file.name, utf8_content(reading)
    decoder = json.JSONDecoder(
        parse_int=_Number, parse_float=_Number, parse_constant=_Number, object_pairs_hook=_object
    )
    is_array = data.lstrip().startswith(b"[")
    todo = 'Write one object for each row, as df.to_json(path, orient="records", lines=True) does.'
    rows, records = [], []
    for number, line in enumerate([data] if is_array else data.splitlines(), 1):
        try:
            if line.strip():
                records.append(decoder.decode(line.decode()))
                rows.append(number)
        except json.JSONDecodeError as error:
            where = error.lineno if is_array else number
            raise TableError(f"Line {where:,} of {name!r} is not valid JSON on its own.", todo=todo) from None
        except _RepeatedKeyError:
            raise TableError(
                f"An object in {name!r} has the same key twice.",
                why="One of its values would be lost.",
                todo="Rename or remove one of them" + ("." if is_array else f" in line {number:,}."),
            ) from None
    if is_array:
        records = records[0]
        rows = list(range(1, len(records) + 1))
    if not records or not all(isinstance(record, dict) for record in records):
        raise TableError(f"The file {name!r} does not hold a list of JSON objects.", todo=todo)
    is_document = len(records) == 1 and any(isinstance(each, (dict, list)) for each in records[0].values())
    if is_document and not is_array and ".json." in f"{name.lower()}.":
        raise TableError(
            f"The file {name!r} holds one JSON document, not rows.",
            todo=f"{todo} If it is one row, rename it to .jsonl.",
        )
    return rows, records


def _object(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    found = dict(pairs)
    if len(found) < len(pairs):
        raise _RepeatedKeyError
    return found


def _column(reading: Reading, name: str, values: list[Any], rows: list[int]) -> Any:
    if markers := reading.file.null_values:
        values = [None if isinstance(value, str) and value.strip() in markers else value for value in values]
    kinds = {type(value) for value in values if value is not None}
    if kinds & {dict, list}:
        if reading.file.types.get(name) != "text":
            return _nested(reading, name, values)
        values = [json.dumps(_plain(each)) if isinstance(each, (dict, list)) else each for each in values]
    text = pa.array(
        [json.dumps(each) if isinstance(each, bool) else each for each in values], pa.large_string()
    )
    if len(kinds) > 1 and name not in reading.file.types:
        reading.notes.append(f"Column {name!r} was read as text: it mixes strings, numbers or booleans.")
        return text
    if str in kinds:
        return typed_columns(reading, [Fields(name, text, rows, "string")], "")[0]
    return typed_columns(reading, [Fields(name, text, rows, "number")], "")[0]


def _nested(reading: Reading, name: str, values: list[Any]) -> Any:
    try:
        return pa.array(_plain(values))
    except pa.ArrowException, OverflowError, ValueError:
        raise TableError(
            f"Column {name!r} of {reading.file.name!r} holds lists or objects whose parts are of different kinds.",
            todo=f"Add {reading.file.type_option(name, 'text')} to commit their JSON text.",
        ) from None


def _plain(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: _plain(each) for key, each in value.items()}
    if isinstance(value, list):
        return [_plain(each) for each in value]
    return json.loads(value) if isinstance(value, _Number) else value

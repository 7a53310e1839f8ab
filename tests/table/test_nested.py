"""Lists and records: hashed as docs/specification/cells.md says, whatever library they come from."""

from __future__ import annotations

import struct
from collections.abc import Callable
from hashlib import sha256
from typing import Any

import datasets
import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import pytest

from zkp_nb.errors import TableError
from zkp_nb.table import ColumnType, from_frame, nested, to_ints

CHATS = [
    [{"role": "user", "text": "Hi"}, {"role": "bot", "text": None}],
    [],
    None,
    [{"role": "user", "text": "é"}, None],
]
KINDS = [
    {"b": True, "n": -3, "x": 0.5, "s": "a", "raw": b"\x00", "l": [1, None, 2**60]},
    {"b": None, "n": None, "x": 7.0, "s": "", "raw": None, "l": []},
    {"b": False, "n": 0, "x": -0.0, "s": None, "raw": b"", "l": None},
    None,
]
NUMBERS = [[[1.5, -(2.0**63), 2.0**63], [float("inf"), None]], [None, []]]


def code(value: Any) -> bytes:
    """As the specification has it, for one value at a time."""
    match value:
        case None:
            return b"\x00"
        case bool():
            return b"\x01" + struct.pack("<q", value)
        case int():
            return b"\x02" + struct.pack("<q", value)
        case float():
            return (
                code(int(value))
                if value.is_integer() and -(2**63) <= value < 2**63
                else b"\x03" + struct.pack("<d", value)
            )
        case str():
            return b"\x04" + hashed("text", value.encode())
        case bytes():
            return b"\x05" + hashed("bytes", value)
        case list():
            return b"\x06" + hashed("list", b"".join(map(code, value)))
    held = sorted((key.encode(), each) for key, each in value.items() if each is not None)
    return b"\x07" + hashed("record", b"".join(code(key.decode()) + code(each) for key, each in held))


def hashed(kind: str, value: bytes) -> bytes:
    digest = sha256(f"zkp_nb/{kind}".encode() + b"\x00" + value).digest()
    return digest[7::-1] + digest[30:7:-1]


@pytest.mark.parametrize("values", [CHATS, KINDS, NUMBERS])
@pytest.mark.parametrize("at_once", [1, 3, 1 << 20])
def test_hashes_are_as_specified(values: list[Any], at_once: int, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(nested, "_AT_ONCE", at_once)
    column = from_frame(pa.table({"x": pa.array(values)})).columns[0]
    assert column.type == ColumnType("nested")
    found = zip(*map(to_ints, column.data), strict=True)
    expected = [code(each)[1:] if each is not None else bytes(31) for each in values]
    assert [head.to_bytes(8, "little") + tail.to_bytes(23, "little") for head, tail in found] == expected
    assert ([] if column.null is None else column.null.tolist()) == [
        each is None for each in values if None in values
    ]


@pytest.mark.parametrize("values", [CHATS, [[1, 2], None, [], [3, None]], [[0.1, 2.0], [3.0], None, []]])
def test_no_library_leaves_a_trace(values: list[Any]) -> None:
    array = pa.array(values)
    made: list[Callable[[], object]] = [
        lambda: pa.table({"x": array}),
        lambda: pa.table({"x": pa.chunked_array([array[:1], array[1:]])}),
        lambda: pa.table({"x": array.cast(pa.large_list(array.type.value_type))}),
        lambda: pl.DataFrame({"x": values}),
        lambda: pd.DataFrame({"x": values}),
        lambda: datasets.Dataset.from_dict({"x": values}),
        lambda: datasets.Dataset.from_dict({"x": values}).to_pandas(),
    ]
    assert len({from_frame(each()).digest for each in made}) == 1


def test_categories_are_the_texts_that_they_stand_for() -> None:
    texts = [["a", "b", None], [], None, [None]]
    types = (pl.String, pl.Categorical, pl.Enum(["b", "a"]))
    frames = [pl.DataFrame({"x": texts[:rows]}, {"x": pl.List(each)}) for rows in (4, 1) for each in types]
    assert [len({from_frame(each).digest for each in some}) for some in (frames[:3], frames[3:])] == [1, 1]
    nothing = pl.DataFrame({"x": [[None], []]}, {"x": pl.List(pl.Categorical)})
    assert from_frame(nothing).digest == from_frame(pa.table({"x": [[None], []]})).digest


@pytest.mark.parametrize(
    "value",
    [
        {b"a": 1},
        {"a": 1, b"a": 2},
        [{3, 1, 2}],
        {"a": {"y", "z"}},
        np.ma.masked_array([1, 2], [False, True]),
        [np.datetime64("2024-01-01")],
    ],
)
def test_what_arrow_would_alter_is_refused(value: Any) -> None:
    with pytest.raises(TableError, match="parts are of different kinds"):
        from_frame(pd.DataFrame({"x": [value]}))


def test_numbers_are_equal_in_any_width() -> None:
    types = (pa.int8(), pa.uint64(), pa.float16(), pa.float32(), pa.float64())
    frames = [pa.table({"x": pa.array([[1, 2], [3, None]], pa.list_(each))}) for each in types]
    frames.append(pa.table({"x": pa.array([[1, 2], [3, None]], pa.list_(pa.int64(), 2))}))
    tenths = [pa.table({"x": pa.array([[0.1]], pa.list_(each))}) for each in types[3:]]
    assert [len({from_frame(each).digest for each in some}) for some in (frames, tenths)] == [1, 1]


def test_arrays_of_two_dimensions_are_lists_of_lists() -> None:
    images = [np.arange(6.0).reshape(2, 3), np.full((2, 3), 0.5)]
    lists = [each.tolist() for each in images]
    features = datasets.Features({"x": datasets.Array2D((2, 3), "float32")})
    frames = (
        pd.DataFrame({"x": images}),
        pl.DataFrame({"x": np.stack(images)}),
        datasets.Dataset.from_dict({"x": lists}, features=features),
    )
    assert {from_frame(each).digest for each in frames} == {from_frame(pa.table({"x": lists})).digest}


def test_fields_without_a_value_are_no_data() -> None:
    # What a frame of other rows knows of, this one may not.
    frames = ([{"a": 1}], [{"a": 1, "b": None}])
    assert len({from_frame(pd.DataFrame({"x": each})).digest for each in frames}) == 1


def test_no_constant_is_compared_with_them() -> None:
    with pytest.raises(TableError, match="cannot be compared with a constant"):
        ColumnType("nested").encode_scalar([1])

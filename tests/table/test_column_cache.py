"""A frame that is read again gives the columns that are at hand, and never those of other values."""

from __future__ import annotations

from typing import Any

import numpy as np
import numpy.typing as npt
import pandas as pd
import polars as pl
import pyarrow as pa
import pytest
from hypothesis import given
from hypothesis import strategies as st

from zkp_nb.table import Table, column_cache, from_frame
from zkp_nb.table.frames import reading_once

ROWS = 100_000


@pytest.fixture(autouse=True)
def _short_columns_too(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(column_cache, "_FEWEST", 1)


def _same_objects(a: Table, b: Table) -> list[bool]:
    return [x is y for x, y in zip(a.columns, b.columns, strict=True)]


def test_a_frame_read_again_is_not_copied() -> None:
    draw = np.random.default_rng(1)
    frame = pd.DataFrame(
        {
            "number": draw.integers(-9, 9, ROWS),
            "price": draw.integers(0, 10**6, ROWS) / 100,
            "measure": draw.random(ROWS),
            "single": draw.random(ROWS, np.float32),
            "cents": (draw.integers(0, 10**6, ROWS) / 100).astype(np.float32),
            "large": draw.integers(2**63, 2**64, ROWS, np.uint64),
            "positive": draw.integers(0, 2**63, ROWS, np.uint64),
            "short": draw.integers(0, 99, ROWS).astype(np.int8),
            "gaps": np.where(draw.random(ROWS) < 0.1, np.nan, draw.integers(0, 10**6, ROWS) / 100),
            "absent": pd.array(draw.integers(0, 99, ROWS), "Int64").copy(),
        }
    )
    frame.loc[frame.short < 9, "absent"] = pd.NA
    first = from_frame(frame)
    assert all(_same_objects(first, from_frame(frame)))
    assert all(_same_objects(first, from_frame(pl.from_pandas(frame))))
    chunks = pa.concat_tables([pa.Table.from_pandas(part) for part in (frame[:777], frame[777:])])
    assert all(_same_objects(first, from_frame(chunks)))


def test_a_value_that_goes_missing_is_seen() -> None:
    frame = pd.DataFrame({"a": np.arange(ROWS) / 4, "b": np.full(ROWS, np.nan)})
    frame.loc[7, "a"] = np.nan
    for row in (0, ROWS - 1):
        first = from_frame(frame)
        frame.loc[row, "a"], frame.loc[row, "b"] = np.nan, 0.0
        again = from_frame(frame)
        assert _same_objects(first, again) == [False, False]
        assert again.column("a").part("null").cells[[row, 7]].all()
        assert again.column("b").data[0][row] == 0


def test_an_edit_is_seen_wherever_it_is() -> None:
    frame = pd.DataFrame({"a": np.arange(ROWS), "b": np.arange(ROWS) / 4})
    first = from_frame(frame)
    for row in (0, ROWS // 2, ROWS - 1):
        frame.loc[row, "a"] += 1
        frame.loc[row, "b"] += 0.25
        again = from_frame(frame)
        assert _same_objects(first, again) == [False, False]
        assert again.column("a").data[0][row] == row + 1
        first = again


def test_a_renamed_column_shares_its_cells() -> None:
    frame = pd.DataFrame({"a": np.arange(ROWS)})
    first, renamed = from_frame(frame), from_frame(frame.rename(columns={"a": "b"}))
    assert renamed.names == ("b",)
    assert renamed.column("b").parts is first.column("a").parts
    assert renamed.column_digests == first.column_digests


def test_columns_of_other_types_share_their_cells_until_they_are_edited() -> None:
    numbers = np.arange(1000)
    frame = pd.DataFrame(
        {
            "text": numbers.astype(str),
            "gaps": pd.Series(numbers.astype(str)).where(numbers % 3 > 0),
            "time": pd.to_datetime(numbers, unit="D"),
            "category": pd.Categorical((numbers % 5).astype(str)),
            "flag": numbers % 2 == 0,
        }
    )

    def shares(other: object) -> list[bool]:
        return [a.parts is b.parts for a, b in zip(first.columns, from_frame(other).columns, strict=True)]

    first = from_frame(frame)
    assert all(shares(frame.copy()))
    assert all(shares(pl.from_pandas(frame)))
    frame.iloc[-1] = frame.iloc[2]
    assert not any(shares(frame))


def test_a_write_to_the_buffer_of_strings_is_seen() -> None:
    content = np.frombuffer(b"abcd", np.uint8).copy()
    buffers = [None, pa.py_buffer(np.array([0, 2, 4], np.int64)), pa.py_buffer(content)]
    frame = pa.table({"text": pa.Array.from_buffers(pa.large_string(), 2, buffers)})
    first = from_frame(frame)
    content[3] = ord("x")
    assert from_frame(frame).column("text").row_texts_if_known() == ["ab", "cx"]
    assert first.column("text").row_texts_if_known() == ["ab", "cd"]


def test_bytes_are_not_taken_for_the_same_strings() -> None:
    text, raw = from_frame(pa.table({"x": ["a", "b"]})), from_frame(pa.table({"x": [b"a", b"b"]}))
    assert (text.column("x").type.kind, raw.column("x").type.kind) == ("text", "bytes")


_KINDS = [np.int8, np.uint8, np.int64, np.uint64, np.float32, np.float64]
_VALUES = [-1, 0, 1, 100, 0.5, -0.0, 0.1, 2**53, 2**53 + 1, 2**63, 2**64 - 1, float("nan"), float("inf")]


def _vector(values: list[float], kind: type) -> npt.NDArray[Any]:
    if np.dtype(kind).kind == "f":
        return np.array(values, kind)
    whole = [int(each) if abs(each) < 2**65 else 7 for each in values]  # NaN compares false
    return np.array([each % 2**64 for each in whole], np.uint64).astype(kind)


@given(st.lists(st.sampled_from(_VALUES), min_size=1, max_size=3), st.permutations(_KINDS))
def test_what_is_read_does_not_depend_on_what_is_at_hand(values: list[float], kinds: list[type]) -> None:
    frames = [pd.DataFrame({"x": _vector(values, kind)}) for kind in kinds]
    held = [from_frame(frame) for frame in frames]
    column_cache._buckets.clear()
    for frame, table in zip(frames, held, strict=True):
        alone = from_frame(frame)
        column_cache._buckets.clear()
        assert alone.schema_json() == table.schema_json()
        for ours, theirs in zip(table.columns[0].parts, alone.columns[0].parts, strict=True):
            assert ours.cells.dtype == theirs.cells.dtype
            assert np.array_equal(ours.cells, theirs.cells)


def test_a_wide_frame_compares_each_column_with_few_others(monkeypatch):
    flags = pd.get_dummies(pd.Series(np.arange(5000) % 200))
    first = from_frame(flags)
    compared = []
    for name in ("_holds", "same_values"):
        real = getattr(column_cache, name)
        monkeypatch.setattr(column_cache, name, lambda *given, real=real: compared.append(1) or real(*given))
    again = from_frame(flags.copy())
    assert all(old.parts[0] is new.parts[0] for old, new in zip(first.columns, again.columns, strict=True))
    assert len(compared) == 200


def test_numbers_are_found_again_in_other_chunks():
    values = pa.array(np.arange(ROWS), mask=np.arange(ROWS) % 7 == 0)
    whole = from_frame(pa.table({"n": values}))
    chunked = from_frame(pa.table({"n": pa.chunked_array([values[:1001], values[1001:]])}))
    assert _same_objects(whole, chunked) == [True]


def test_only_the_unchanging_frame_is_read_once_and_only_meanwhile():
    frame, other = pd.DataFrame({"age": [17, 40]}), pd.DataFrame({"age": [17, 41]})
    with reading_once(frame):
        table = from_frame(frame)
        assert from_frame(frame) is table
        assert from_frame(frame, scales={"age": 1}).column("age").type.scale == 1
        assert from_frame(other).digest != table.digest
    frame.loc[1, "age"] = 41
    assert from_frame(frame).digest == from_frame(other).digest

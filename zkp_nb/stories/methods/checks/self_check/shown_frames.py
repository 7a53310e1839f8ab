"""Reads the values and tables of a shown result out of what the real script has shown."""

from __future__ import annotations

import ast
import re
from collections import Counter
from collections.abc import Hashable, Iterable, Mapping, Sequence
from decimal import Decimal
from typing import Any, Final

import pandas as pd

from zkp_nb.formats.methods.notebook import ShownResult, TablePart, ValuePart, column_decimals
from zkp_nb.proving.evaluation.cells import Cell
from zkp_nb.stories.compiler.compilation import OMITTED_LINE
from zkp_nb.stories.methods.running.shown_records import TABLE, RealShowing
from zkp_nb.table.index import name_text
from zkp_nb.verification.output_files.shown_tables import format_value

_DIGITS: Final = r"[-+]?(?:inf|[0-9]+(?:[,_][0-9]{3})*(?:\.[0-9]+)?(?:e[-+][0-9]+)?)"
_NULL: Final = r"(?:\+?nan|None|NaT|<NA>)"
_ITEM: Final = re.compile(
    rf"""'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|True|False|{_NULL}|-?(?:inf|[0-9]+\.?[0-9]*(?:e[-+][0-9]+)?)"""
)
_NUMPY_SCALAR: Final = re.compile(r"np\.(?:u?int|float)[0-9]+\(([^()]*)\)")


class ShownDifferently(Exception):
    """The script's text is not the method's."""


class DrawnOtherwise(ShownDifferently):
    """The library draws a chart in a form that a method lacks. No figure is known to differ."""


class NotComparable(ShownDifferently):
    """On this table, a chart can be shown neither to be the method's nor to differ."""


def read_parts(result: ShownResult, expected: Mapping[str, Cell], real: RealShowing) -> list[str]:
    """The real text in the place of each part.

    Args:
        expected: the method's values. Any number may stand for one of its numbers, and all else must be the same.
    """
    patterns = []
    for part in result.parts:
        if isinstance(part, ValuePart):
            patterns.append(_value_pattern(part, expected[part.column]))
        elif isinstance(part, TablePart):
            patterns.append(r"[\[{].*?[\]}]" if part.style in ("list", "dict") else TABLE)
        else:
            texts = _NUMPY_SCALAR.sub(r"\1", part).split(OMITTED_LINE)
            patterns.append(".*?".join(map(re.escape, texts)))
    text = _NUMPY_SCALAR.sub(r"\1", real.text)
    match = re.fullmatch("".join(f"({pattern})" for pattern in patterns), text, re.DOTALL)
    if not match:
        raise ShownDifferently(f"the script shows {text[:200]!r}, and the method has {[*expected.values()]}")
    return [*match.groups()]


def _value_pattern(part: ValuePart, value: Cell) -> str:
    is_padded = bool(re.search(r"(?<![.0-9])[0-9]|^ ", part.spec))
    padding = " *" if is_padded else ""
    percent = "%" if part.spec.endswith("%") else ""
    if value is None or type(value) in (int, float):
        return f"{padding}(?:{_DIGITS}|{_NULL}){percent}{padding}"
    if isinstance(value, str | bool):
        # An interval or a period is a string in a method, and has no quotes in Python.
        spellings = (
            format_value(value, part.spec, is_quoted=is_quoted) for is_quoted in (False, part.is_quoted)
        )
        return "|".join(map(re.escape, spellings))
    return re.escape(str(value).removesuffix(" 00:00:00")) + "(?: 00:00:00)?"


def read_value(part: ValuePart, text: str, expected: Cell) -> Cell:
    """The value whose text `read_parts` has found."""
    if expected is not None and type(expected) not in (int, float):
        return expected
    digits = re.search(_DIGITS, text)
    if not digits:
        return None
    number = Decimal(re.sub("[,_]", "", digits[0]))
    if part.spec.endswith("%"):
        return float(number / 100)
    return int(number) if re.fullmatch(r"[-+0-9,_]+", digits[0]) else float(number)


def read_items(part: TablePart, text: str, names: Sequence[str], labels: int) -> pd.DataFrame:
    """The table in the text of a list or a dictionary. The last of its columns are so many keys."""
    items = [_read_item(item, part.decimals) for item in _ITEM.findall(text)]
    if len(items) % len(names):
        raise ShownDifferently(f"the script shows {text[:200]!r}")
    rows = [items[start : start + len(names)] for start in range(0, len(items), len(names))]
    return pd.DataFrame([[*row[labels:], *row[:labels]] for row in rows], columns=[*names])


def _read_item(text: str, decimals: int | None) -> object:
    if re.fullmatch(_NULL, text):
        return None
    if text[0] in "'\"TF":
        return ast.literal_eval(text)
    return int(text) if text.lstrip("-").isdigit() else _round(float(text), decimals)


def _round(cell: object, decimals: int | None) -> object:
    return round(float(cell), decimals) if isinstance(cell, float) and decimals is not None else cell


def displayed_frame(part: TablePart, real: pd.DataFrame, labels: Sequence[str]) -> pd.DataFrame:
    """The rows, columns and digits of a real table that a part shows. Its index becomes columns with these names."""
    if part.max_rows and len(real) > part.max_rows:
        real = real.iloc[[*range(part.edge_rows), *range(-part.edge_rows, 0)]]
    if part.edge_columns and real.shape[1] >= 2 * part.edge_columns:
        real = real.iloc[:, [*range(part.edge_columns), *range(-part.edge_columns, 0)]]
    if labels and len(labels) != real.index.nlevels:
        raise ShownDifferently("the script's table has another index")
    columns = {}
    for label, column in real.items():
        name = name_text(0 if label is None or label == "" else label)
        decimals = column_decimals(part, name)
        columns[name] = pd.Series(
            [_round(cell, decimals) for cell in column.tolist()], dtype=object
        ).infer_objects()
    for level, name in enumerate(labels):
        columns[name] = pd.Series(real.index.get_level_values(level))
    return pd.DataFrame(columns)


def most_similar(frames: Sequence[pd.DataFrame], rows: Sequence[Mapping[str, Cell]]) -> pd.DataFrame:
    """Returns the frame that shares most cells with these rows, among those that have their length if any has."""

    def cells_in(records: Iterable[Mapping[Any, object]]) -> Counter[Hashable]:
        return Counter(
            (number, name, float(cell) if isinstance(cell, int | float) else str(cell))
            for number, record in enumerate(records)
            for name, cell in record.items()
        )

    wanted = cells_in(rows)

    def similarity(frame: pd.DataFrame) -> tuple[bool, int]:
        return len(frame) == len(rows), (cells_in(frame.to_dict("records")) & wanted).total()

    return max(frames, key=similarity)

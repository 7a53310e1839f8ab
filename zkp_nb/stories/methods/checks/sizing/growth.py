"""Grows dummy tables the way that real ones are larger: more people, but the same categories and code lists."""

from __future__ import annotations

import re
import string
from collections.abc import Collection, Iterator, Sequence
from typing import Final

import numpy as np
import pyarrow as pa

from zkp_nb.formats.cells.columns import Column
from zkp_nb.formats.cells.encoding import to_ints
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.lineage import lineage_of
from zkp_nb.proving.evaluation.plans import Tables, bind_frames
from zkp_nb.table import Table, from_frame
from zkp_nb.table.cell_texts import cell_texts
from zkp_nb.util.shared_work import shared_by

SAMPLE_ROWS: Final = 250
"""The rows of a dummy table that are repeated."""

_LOOKUP_RATIO: Final = 4
"""A source with so many times fewer dummy rows than the largest is taken for a code list, which does not grow."""

_IDENTIFIER_ROWS: Final = 8
_IDENTIFIER_FRACTION: Final = 0.8
"""A column identifies rows if it has at least so many, and this fraction of its values is distinct."""

_INTEGER_STEP: Final = 100_003
_DATE: Final = re.compile(r"\d{1,4}[-/.]\w{1,3}[-/.]\d{1,4}(?P<time>[ T].+)?")
_ALPHABETS: Final = (string.digits, string.ascii_lowercase, string.ascii_uppercase)


def grown_tables(plans: Sequence[op.Plan], dummies: Tables, rows: int) -> Tables:
    """The sources of plans, made of copies of their dummy rows. Each copy has its own identifiers and join keys."""
    largest = max(1, *(dummy.table.n_rows for dummy in dummies.values()))
    growing = {name for name, dummy in dummies.items() if dummy.table.n_rows * _LOOKUP_RATIO > largest}
    schemas = {name: dummy.data_names for name, dummy in dummies.items()}
    keys = {key for plan in plans for key in _join_keys(plan, schemas, growing)}
    tables = {name: dummies[name].table for plan in plans for name in op.tables_of(plan)}
    for name in growing & tables.keys():
        own_keys = frozenset(column for column in tables[name].names if (name, column) in keys)
        tables[name] = _grown_table(tables[name], rows, own_keys)
    return bind_frames(tables)


def _join_keys(plan: op.Plan, schemas: op.Schemas, growing: Collection[str]) -> Iterator[object]:
    """Yields the source columns by which single rows are paired. Repeating them would multiply the pairs."""
    for join in op.operators_of(plan):
        if isinstance(join, op.Join):
            yield from _keys_of(join, schemas, growing)


@shared_by()
def _keys_of(join: op.Join, schemas: op.Schemas, growing: Collection[str]) -> Collection[object]:
    if not all(_has_source_rows(side, growing) for side in op.inputs_of(join)):
        return ()
    pairs = op.Join(how="inner", left=join.left, right=join.right)
    return lineage_of(pairs, schemas).origins(join.on)


def _has_source_rows(plan: op.Plan, growing: Collection[str]) -> bool:
    def keeps_rows(operator: op.Plan, inputs: list[bool]) -> bool:
        if isinstance(operator, op.Scan):
            return operator.table in growing
        return any(inputs) and not isinstance(operator, op.Aggregate | op.Regress)

    return op.fold(plan, keeps_rows)[plan]


@shared_by()
def _grown_table(dummy: Table, rows: int, keys: frozenset[str]) -> Table:
    sample = dummy.take(np.arange(min(dummy.n_rows, SAMPLE_ROWS)))
    return Table(rows, tuple(_grown_column(column, rows, column.name in keys) for column in sample.columns))


def _grown_column(sample: Column, rows: int, is_key: bool) -> Column:
    values = _texts_or_integers(sample)
    present = [value for value in values if value is not None]
    is_identifier = len({*present}) >= max(_IDENTIFIER_ROWS, _IDENTIFIER_FRACTION * len(present))
    if not (present and (is_key or is_identifier)):
        return sample.take(np.arange(rows) % sample.rows)
    cells = [_value_in_copy(values[row % sample.rows], row // sample.rows) for row in range(rows)]
    return from_frame(pa.table({sample.name: cells})).columns[0]


def _texts_or_integers(column: Column) -> list[str | int | None]:
    """The values of a column of strings or of 64-bit integers with room to grow; none for any other."""
    if column.type.kind == "text":
        return [*cell_texts(column)]
    numbers = to_ints(column.data[0]) if column.type.kind == "int" else []
    if any(abs(number) >= 2**62 for number in numbers):
        return []
    nulls = column.null
    return [None if nulls is not None and nulls[row] else number for row, number in enumerate(numbers)]


def _value_in_copy(value: str | int | None, copy: int) -> str | int | None:
    """Another value of the same form for each copy."""
    if not isinstance(value, str):
        return None if value is None else value + copy * _INTEGER_STEP
    if date := _DATE.fullmatch(value):
        # Days repeat in a large table, and timestamps do not. Steps of four years keep February 29 valid.
        years = 4 * (copy % 16) if date["time"] else 0
        return re.sub(r"\d{4}", lambda year: f"{int(year[0]) - years:04}", value, count=1)
    characters = [*value]
    for position, character in enumerate(value):
        if alphabet := next((alphabet for alphabet in _ALPHABETS if character in alphabet), ""):
            copy, shift = divmod(copy, len(alphabet))
            characters[position] = alphabet[(alphabet.index(character) + shift) % len(alphabet)]
    return "".join(characters) + (str(copy) if copy else "")

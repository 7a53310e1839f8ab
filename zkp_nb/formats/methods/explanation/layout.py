"""The order of rows, and the blocks of rows that a result is stacked from."""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from functools import partial
from itertools import pairwise, takewhile
from typing import NamedTuple

from zkp_nb.formats.methods.explanation import terms as t
from zkp_nb.formats.methods.explanation.rewrites import substitute


class Block(NamedTuple):
    """Consecutive rows of a result, with the value of each column."""

    rows: t.Rows
    values: tuple[t.Value, ...]
    order: tuple[t.OrderKey, ...]


def identifying_values(rows: t.Rows) -> list[t.Value] | None:
    """Values that together differ between any two rows, if some are known."""
    match table := rows.table:
        case t.SingleRow():
            return []
        case t.Source() | t.Numbers():
            return [t.Position(table)]
        case t.Regression():
            return [t.Estimate(table, "term", None)]
        case t.Groups():
            t.charge(len(table.keys))
            return [t.Key(table, key) for key in table.keys if key.table]
        case t.Pairs():
            t.charge(1)
            left, right = map(identifying_values, table.sides)
            # In a full join of groups, a null key looks like a missing partner.
            if left and right and not (_is_full_join(rows) and not isinstance(left[0], t.Position)):
                return [
                    t.Side(table, side, value)
                    for side, values in enumerate((left, right))
                    for value in values
                ]
    return None


def _is_full_join(rows: t.Rows) -> bool:
    if isinstance(rows, t.Joined):
        return rows.how == "full"
    return isinstance(rows, t.Subset) and _is_full_join(rows.parent)


def has_no_ties(rows: t.Rows, order: Sequence[t.OrderKey], partition: Sequence[t.Value] = ()) -> bool:
    """Whether the order decides between any two rows of a partition."""
    t.charge(len(order) + len(partition))
    identifying = identifying_values(rows)
    return identifying is not None and {*identifying} <= {*partition, *(key.value for key in order)}


def simplify_order(rows: t.Rows, order: Iterable[t.OrderKey]) -> tuple[t.OrderKey, ...]:
    """The same order without keys that decide nothing, and with a numbering replaced by what it goes by.

    `breaks_ties` is no reason to drop a key: an author can mark any, and it still decides which rows are kept.
    """
    keys: dict[t.Value, t.OrderKey] = {}
    for key in order:
        if has_no_ties(rows, [*keys.values()]):
            break
        for own in _numbering_order(key) if key.value.table else ():
            keys.setdefault(own.value, own)
    return tuple(keys.values())


def _numbering_order(key: t.OrderKey) -> Sequence[t.OrderKey]:
    match key.value:
        case (t.Statistic() as number) | t.Apply("-", (t.Statistic() as number, t.ONE)):
            is_ascending = number.function == "row_number" and not (number.partition or key.descending)
            if is_ascending and has_no_ties(number.rows, number.order):
                return number.order
    return [key]


def split_block(block: Block) -> list[Block]:
    """The parts of a stack that is sorted part by part; otherwise the block itself."""
    if not isinstance(block.rows, t.Stack):
        return [block]
    parts, places = [], []
    for number, rows in enumerate(block.rows.parts):
        in_part = partial(substitute, replacement=partial(_value_in_part, number))
        values = tuple(filter(None, map(in_part, block.values)))
        order = [key._replace(value=value) for key in block.order if (value := in_part(key.value))]
        if (len(values), len(order)) != (len(block.values), len(block.order)):
            return [block]
        parts.append(Block(rows, values, simplify_order(rows, order)))
        places.append([*takewhile(lambda place: place >= 0, map(_constant_place, order))])
    if not all(before[: len(after)] < after[: len(before)] for before, after in pairwise(places)):
        return [block]
    return [inner for part in parts for inner in split_block(part)]


def _value_in_part(number: int, value: t.Value) -> t.Value | None:
    return value.values[number] if isinstance(value, t.Stacked) else None


def _constant_place(key: t.OrderKey) -> int:
    """The whole number that an ascending key is, or -1."""
    match key.value:
        case t.Constant("number", text) if not key.descending and re.fullmatch("[0-9]{1,9}", text):
            return int(text)
    return -1

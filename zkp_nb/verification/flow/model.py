"""The data flow of one step."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from dataclasses import dataclass, replace
from enum import IntEnum, auto
from typing import NamedTuple, TypeAlias


class Aspect(IntEnum):
    """What of a table a step depends on."""

    VALUES = auto()
    """The values of a column."""
    NULLS = auto()
    """Only where a column is null."""
    ROWS = auto()
    """Which rows the table has."""
    ORDER = auto()
    """The order of its rows."""
    DUPLICATES = auto()
    """Only which rows are equal in all columns."""


class Node(NamedTuple):
    """An aspect of the table with this id. `column` is empty unless the aspect is that of a column."""

    table: str
    column: str = ""
    aspect: Aspect = Aspect.VALUES


Nodes: TypeAlias = frozenset[Node]

Cell: TypeAlias = tuple[str, str]
"""A dataset id and the name of one of its columns."""


def union(sets: Iterable[Nodes]) -> Nodes:
    """All nodes of the sets."""
    return frozenset[Node]().union(*sets)


@dataclass(frozen=True)
class ColumnFlow:
    """Where the values of an output column come from.

    Attributes:
        operands: what they are computed from.
        selectors: what decides from which rows the operands are taken, such as the keys of a join or a window.
        copies: the input columns that it copies, one for each branch of a union; empty if it is computed.
        padded: an outer join may put nulls in place of the copies.
        rounded: the copies are rounded.
        asserted: nothing is proven about some of the values.
        first: of a row number, what decides which rows have the number 1.
    """

    operands: Nodes = frozenset()
    selectors: Nodes = frozenset()
    copies: tuple[Node, ...] = ()
    padded: bool = False
    rounded: bool = False
    asserted: bool = False
    first: Nodes = frozenset()

    @property
    def inputs(self) -> Nodes:
        """All that the values depend on."""
        return self.operands | self.selectors

    @property
    def null_inputs(self) -> Nodes:
        """What decides where it is null. A computed null can encode anything that the column reads."""
        if not self.copies:
            return self.inputs
        return self.selectors | {node._replace(aspect=Aspect.NULLS) for node in self.copies}

    def with_selectors(self, selectors: Nodes, *, padded: bool = False) -> ColumnFlow:
        """The same values, taken from rows that the selectors choose."""
        return replace(self, selectors=self.selectors | selectors, padded=self.padded or padded)


def copy_of(table: str, column: str) -> ColumnFlow:
    """An unchanged column."""
    node = Node(table, column)
    return ColumnFlow(frozenset({node}), copies=(node,))


def computed_column(columns: Iterable[ColumnFlow], selectors: Nodes = frozenset()) -> ColumnFlow:
    """A column that is computed from others."""
    read = [*columns]
    return ColumnFlow(
        union(column.operands for column in read),
        selectors | union(column.selectors for column in read),
        asserted=any(column.asserted for column in read),
    )


def union_column(columns: Iterable[ColumnFlow], rows: Nodes) -> ColumnFlow:
    """A column of a union. If the branches compute it, their `rows` decide which formula a row gets."""
    branches = [*columns]
    if not all(column.copies for column in branches):
        return computed_column(branches, rows)
    copies = tuple(node for column in branches for node in column.copies)
    return replace(computed_column(branches), copies=copies, padded=any(column.padded for column in branches))


class Carried(NamedTuple):
    """Each output row holds columns of one row of an input.

    Attributes:
        names: the input's name of each of these output columns.
        at_most_once, at_least_once: how often each input row is used.
    """

    table: str
    names: Mapping[str, str]
    at_most_once: bool = True
    at_least_once: bool = True


@dataclass(frozen=True)
class Flow:
    """Where an output table comes from.

    Attributes:
        rows, order: what decides which rows it has, and their order.
        row_wise: each row is computed from one input row, which makes no other.
        asserted: nothing is proven about which rows it has.
    """

    columns: Mapping[str, ColumnFlow]
    rows: Nodes
    order: Nodes = frozenset()
    carried: tuple[Carried, ...] = ()
    row_wise: bool = False
    asserted: bool = False

"""The flow of one step of any kind, and the columns that a step without a proof reaches through later ones."""

from __future__ import annotations

from collections.abc import Iterable, Sequence, Set
from dataclasses import replace
from typing import NamedTuple

from zkp_nb.circuits.statement import Records, Statement
from zkp_nb.verification.flow.catalogue import catalogue_flow
from zkp_nb.verification.flow.model import Aspect, Cell, Flow, Node


def step_flow(statement: Statement, output: str, records: Records) -> Flow:
    """Returns the flow into one output of a statement."""
    if not statement.is_plan:
        return catalogue_flow(statement, output, records)
    # Imported on first use: building the classes of plans takes time, and most receipts have none.
    from zkp_nb.verification.flow.plans import plan_flow

    return plan_flow(statement, records)


def counted_flow(statement: Statement, output: str, records: Records) -> Flow:
    """Returns the flow, with what equal row counts add: no input row is used twice if and only if each is used."""
    flow = step_flow(statement, output, records)
    carried = []
    for rows in flow.carried:
        source = records[rows.table]
        is_whole = source.n_rows == records[output].n_rows and not source.is_padded
        is_once = is_whole and (rows.at_most_once or rows.at_least_once)
        carried.append(rows._replace(at_most_once=True, at_least_once=True) if is_once else rows)
    return replace(flow, carried=tuple(carried))


class Step(NamedTuple):
    """A step of a derivation; `statement` is None if it is asserted or leaves its rows open."""

    statement: Statement | None
    outputs: tuple[str, ...]


def tainted_columns(steps: Iterable[Step], records: Records, *, by_choice: bool = True) -> set[Cell]:
    """Returns the columns without an unbroken chain, given the steps that make tables, parents first.

    A column has an *unbroken chain* if every step between it and the sources is proven and exact in its rows, and
    proves that column and all that it depends on.

    Args:
        by_choice: a free choice of rows may depend on any column, and so passes on its taint to all. Turn that off only
            to tell which values are asserted, and never for a verdict.
    """
    tainted: set[Node] = set()
    tainted_tables: set[str] = set()
    for statement, outputs in steps:
        is_reached = statement is not None and not tainted_tables.isdisjoint(statement.inputs)
        for output in outputs:
            if statement is None or (is_reached and by_choice and statement.kind == "rows-of"):
                nodes = _all_nodes(output, (column.name for column in records[output].columns))
            elif is_reached or statement.unproven:
                nodes = _tainted_nodes(statement, output, records, tainted)
            else:
                continue
            tainted |= nodes
            tainted_tables.update(node.table for node in nodes)
    return {(node.table, node.column) for node in tainted if node.aspect is Aspect.VALUES}


def reached_by_column(
    steps: Iterable[tuple[Statement | None, Sequence[str], Sequence[str]]], records: Records, column: Cell
) -> set[Cell]:
    """Returns the columns that depend on one, given the statement, inputs and outputs of each step, parents first.

    Whatever a step without a proof makes may depend on all that it reads.
    """
    table, name = column
    reached = {Node(table, name), Node(table, name, Aspect.NULLS), Node(table, aspect=Aspect.DUPLICATES)}
    for statement, inputs, outputs in steps:
        if {node.table for node in reached}.isdisjoint(inputs):
            continue
        for output in outputs:
            if statement is None or statement.kind == "rows-of":
                reached |= _all_nodes(output, (own.name for own in records[output].columns))
            else:
                reached |= _tainted_nodes(statement, output, records, reached)
    return {(node.table, node.column) for node in reached if node.aspect is Aspect.VALUES}


def _all_nodes(table: str, names: Iterable[str]) -> set[Node]:
    whole = (Node(table, aspect=aspect) for aspect in (Aspect.ROWS, Aspect.ORDER, Aspect.DUPLICATES))
    return {
        *whole,
        *(Node(table, name, aspect) for name in names for aspect in (Aspect.VALUES, Aspect.NULLS)),
    }


def _tainted_nodes(statement: Statement, output: str, records: Records, tainted: Set[Node]) -> set[Node]:
    flow = step_flow(statement, output, records)
    if flow.asserted or not tainted.isdisjoint(flow.rows):
        return _all_nodes(output, flow.columns)
    names = [
        name
        for name, column in flow.columns.items()
        if column.asserted or not tainted.isdisjoint(column.inputs)
    ]
    nodes = {Node(output, name, aspect) for name in names for aspect in (Aspect.VALUES, Aspect.NULLS)}
    if names:
        nodes.add(Node(output, aspect=Aspect.DUPLICATES))
    # If the step leaves the order open, a `sorted` fact about any of its columns may fix it.
    if not tainted.isdisjoint(flow.order) or (names and statement.order_sources(records) is None):
        nodes.add(Node(output, aspect=Aspect.ORDER))
    return nodes

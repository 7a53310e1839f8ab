"""Puts the plan that made a table in the place of its scans, so that one step covers both."""

from __future__ import annotations

from collections.abc import Sequence

from zkp_nb.circuits.operations.building import fresh_name
from zkp_nb.formats.plan.expressions import (
    Column,
    Expr,
    Literal,
    Node,
    Unsupported,
    call,
    children_of,
    distinct_nodes,
    rewrite,
)
from zkp_nb.formats.plan.operators import (
    Measure,
    Named,
    Plan,
    Project,
    Scan,
    Schemas,
    Sort,
    SortKey,
    Window,
    names_of,
)


def inline_table(plan: Plan, table: str, definition: Plan, schemas: Schemas) -> Plan:
    """Returns the plan with `definition` for each scan of a table.

    Args:
        definition: gives the table's columns in their order, under any names. Its top sort, if it has one, must
            determine the table's row order.
        schemas: of the tables of both plans.

    Raises:
        Unsupported: the plan reads the table's row order, and the definition gives none.
    """
    rows, exprs, keys = _split_top(definition, schemas)
    columns = tuple(Named(name=name, expr=expr) for name, expr in zip(schemas[table], exprs, strict=True))
    outputs = names_of(plan, schemas)

    def replace_scan(node: Node) -> Node:
        if not isinstance(node, Scan) or node.table != table:
            return node
        if node.position is None:
            return Project(input=rows, columns=columns)
        only_sorts = node.position not in outputs and _is_only_sorted_by(plan, node.position)
        numbered, position = _with_positions(rows, keys, schemas, only_sorts=only_sorts)
        return Project(input=numbered, columns=(*columns, Named(name=node.position, expr=position)))

    return rewrite(plan, replace_scan)


def _split_top(plan: Plan, schemas: Schemas) -> tuple[Plan, list[Expr], Sequence[SortKey]]:
    """The rows of a plan, its columns as expressions of those, and the keys of its order."""
    if isinstance(plan, Project):
        rows, exprs = plan.input, [column.expr for column in plan.columns]
    else:
        rows, exprs = plan, [Column(name=name) for name in names_of(plan, schemas)]
    if not isinstance(rows, Sort):
        return rows, exprs, ()
    takes_all = rows.limit is None and not rows.offset
    return rows.input if takes_all else rows, exprs, rows.keys


def _with_positions(
    rows: Plan, keys: Sequence[SortKey], schemas: Schemas, *, only_sorts: bool
) -> tuple[Plan, Expr]:
    """The rows, and the position of each. Numbering them costs a sort, so one ascending key serves where it can."""
    match keys:
        case []:
            raise Unsupported("The row order of an earlier step is not proven.")
        case [SortKey(expr=key, descending=False, nulls_first=False)] if only_sorts or _is_position(
            rows, key
        ):
            return rows, key
    name = fresh_name("row number", names_of(rows, schemas))
    numbered = Window(input=rows, measures=(Measure(name=name, function="row_number", order=tuple(keys)),))
    return numbered, call("-", Column(name=name), Literal(type="number", value="1"))


def _is_position(rows: Plan, expr: Expr) -> bool:
    """Whether an expression numbers the rows from 0, because it is the position of a table that has just these rows."""
    match rows, expr:
        case Scan(position=position), Column(name=name):
            return name == position
        case Window(input=below), Column():
            return _is_position(below, expr)
        case Project(input=below, columns=columns), Column(name=name):
            return any(column.name == name and _is_position(below, column.expr) for column in columns)
    return False


def _is_only_sorted_by(plan: Plan, name: str) -> bool:
    """Whether a column is only passed on and used as a sort key, so that any values in the same order would do."""
    column = Column(name=name)
    readers = (node for node in distinct_nodes([plan]) if column in children_of(node))
    return all(isinstance(node, SortKey) or node == Named(name=name, expr=column) for node in readers)

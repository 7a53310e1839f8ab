"""Relational operators. A plan yields a multiset of rows; only a `Sort` at its top orders them."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Annotated, Literal, TypeAlias

from pydantic import Field

from zkp_nb.errors import ColumnMissing, StatementError
from zkp_nb.formats.plan.expressions import TRUE, Expr, Node, columns_of


class Scan(Node):
    """All rows and columns of a table.

    Attributes:
        position: the name of one more column, the last, which numbers the rows from 0 in their committed order.
    """

    op: Literal["scan"] = "scan"
    table: str
    position: str | None = None


class Filter(Node):
    """The rows for which the predicate is true."""

    op: Literal["filter"] = "filter"
    input: Plan
    predicate: Expr


class Named(Node):
    """An output column."""

    name: str
    expr: Expr


class Project(Node):
    """Exactly these columns, computed row by row."""

    op: Literal["project"] = "project"
    input: Plan
    columns: tuple[Named, ...]


class SortKey(Node):
    """One key of an order."""

    expr: Expr
    descending: bool = False
    nulls_first: bool = False


class Measure(Node):
    """An aggregate, which skips nulls. Without values, `count` is 0 and the others are null.

    Attributes:
        function: those from `row_number` on are for windows only. `lag` does not skip nulls.
        arg: None for the ranks, and for `count`, which then counts rows.
        fraction: of a `quantile`, in decimal digits. It interpolates linearly.
        order: in which `first`, `last`, the ranks, `lag` and `frame` take the rows of a group.
        offset: by how many rows `lag` looks back; ahead if it is negative.
        frame: in a window, the rows before and after the current one that count; None for all on that side.
    """

    name: str
    function: Literal[
        "count", "sum", "avg", "min", "max", "var_samp", "var_pop", "quantile", "first", "last",
        "row_number", "rank", "dense_rank", "lag",
    ]  # fmt: skip
    arg: Expr | None = None
    distinct: bool = False
    fraction: str = ""
    order: tuple[SortKey, ...] = ()
    offset: int = 0
    frame: tuple[int | None, int | None] = (None, None)

    @property
    def exprs(self) -> list[Expr]:
        """All expressions that it reads."""
        return [*([self.arg] if self.arg else []), *(each.expr for each in self.order)]


class Aggregate(Node):
    """One row per group: the keys, then the measures. Null is a key like any other.

    Without keys there is exactly one row. Without measures it is DISTINCT.
    """

    op: Literal["aggregate"] = "aggregate"
    input: Plan
    keys: tuple[Named, ...] = ()
    measures: tuple[Measure, ...] = ()


class Window(Node):
    """Every row of the input, with aggregates over its partition as further columns."""

    op: Literal["window"] = "window"
    input: Plan
    partition: tuple[Expr, ...] = ()
    measures: tuple[Measure, ...]


class Join(Node):
    """A join of inputs that share no column name. `semi` and `anti` yield only the left columns."""

    op: Literal["join"] = "join"
    how: Literal["inner", "left", "right", "full", "semi", "anti"]
    left: Plan
    right: Plan
    on: Expr = TRUE


class Union(Node):
    """The rows of all inputs, with duplicates. Columns correspond by position, and have the first input's names."""

    op: Literal["union"] = "union"
    inputs: Annotated[tuple[Plan, ...], Field(min_length=2)]


class Sort(Node):
    """The rows in this order, or only `limit` of them after the first `offset`. Ties are left open."""

    op: Literal["sort"] = "sort"
    input: Plan
    keys: Annotated[tuple[SortKey, ...], Field(min_length=1)]
    limit: Annotated[int, Field(ge=1, le=2**53 - 1)] | None = None
    offset: Annotated[int, Field(ge=0, le=2**53 - 1)] = 0


Plan: TypeAlias = Annotated[
    Scan | Filter | Project | Aggregate | Window | Join | Union | Sort, Field(discriminator="op")
]

Schemas: TypeAlias = Mapping[str, Sequence[str]]
"""The column names of each table."""


def inputs_of(plan: Plan) -> tuple[Plan, ...]:
    """The plans that an operator reads."""
    match plan:
        case Scan():
            return ()
        case Join():
            return plan.left, plan.right
        case Union():
            return plan.inputs
    return (plan.input,)


def expressions_of(plan: Plan) -> list[Expr]:
    """The expressions of one operator, which read the columns of its inputs."""
    match plan:
        case Filter():
            return [plan.predicate]
        case Project():
            return [each.expr for each in plan.columns]
        case Aggregate():
            return [*(each.expr for each in plan.keys), *(it for each in plan.measures for it in each.exprs)]
        case Window():
            return [*plan.partition, *(it for each in plan.measures for it in each.exprs)]
        case Join():
            return [plan.on]
        case Sort():
            return [each.expr for each in plan.keys]
    return []


def operators_of(plan: Plan) -> Iterator[Plan]:
    """All operators of a plan, inputs first."""
    for each in inputs_of(plan):
        yield from operators_of(each)
    yield plan


def tables_of(plan: Plan) -> tuple[str, ...]:
    """The tables that a plan reads, in the order of their first use."""
    return tuple(dict.fromkeys(each.table for each in operators_of(plan) if isinstance(each, Scan)))


def names_of(plan: Plan, schemas: Schemas) -> tuple[str, ...]:
    """The output columns of a plan.

    Raises:
        StatementError: an operator reads a column that its inputs lack, or two columns have one name.
    """
    inputs = [names_of(each, schemas) for each in inputs_of(plan)]
    known = tuple(name for names in inputs for name in names)
    if missing := columns_of(*expressions_of(plan)).difference(known):
        raise ColumnMissing(f"The plan reads a column {min(missing)!r} that does not exist.")
    match plan:
        case Scan():
            names = (*schemas[plan.table], *([] if plan.position is None else [plan.position]))
        case Project():
            names = tuple(each.name for each in plan.columns)
        case Aggregate():
            names = (*(each.name for each in plan.keys), *(each.name for each in plan.measures))
        case Window():
            names = (*known, *(each.name for each in plan.measures))
        case Union():
            if len({*map(len, inputs)}) > 1:
                raise StatementError("The inputs of a union have different numbers of columns.")
            names = inputs[0]
        case _:
            names = known
    if len({*names}) < len(names):
        raise StatementError("Two columns of the plan have the same name.")
    return inputs[0] if isinstance(plan, Join) and plan.how in ("semi", "anti") else names

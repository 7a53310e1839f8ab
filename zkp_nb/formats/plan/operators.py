"""Relational operators. A plan yields a multiset of rows; only a `Sort` at its top orders them."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from functools import partial
from operator import is_, not_
from types import NoneType
from typing import Annotated, Any, Final, Literal, Self, TypeAlias, TypeVar

from pydantic import Field, model_validator

from zkp_nb.errors import ColumnMissing, StatementError
from zkp_nb.formats.plan import expressions
from zkp_nb.formats.plan.expressions import (
    TRUE,
    AnyNode,
    Call,
    Column,
    Expr,
    Node,
    cached_on_node,
    columns_of,
    rewrite,
)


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
    """One key of an order. `breaks_ties` marks one that a method adds to the script's, and changes no meaning."""

    expr: Expr
    descending: bool = False
    nulls_first: bool = False
    breaks_ties: bool = Field(default=False, exclude_if=lambda is_marked: not is_marked)


PAIRED: Final = ("corr", "covar_samp")
"""The measures of two values."""


class Measure(Node):
    """An aggregate, which skips nulls. Without values, `count` is 0 and the others are null.

    Attributes:
        function: those from `row_number` on are for windows only. `lag` does not skip nulls.
        arg: None for the ranks, and for `count`, which then counts rows. Those of `PAIRED` take `pair(x, y)`.
        fraction: of a `quantile`, in decimal digits. It interpolates linearly.
        order: in which `first`, `last`, the ranks, `lag` and `frame` take the rows of a group.
        offset: by how many rows `lag` looks back; ahead if it is negative.
        frame: in a window, the rows before and after the current one that count; None for all on that side.
    """

    name: str
    function: Literal[
        "count", "sum", "avg", "min", "max", "var_samp", "var_pop", "quantile", "first", "last",
        "corr", "covar_samp", "row_number", "rank", "dense_rank", "lag",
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


MAX_SCORES: Final = 128
"""Of a tree ensemble, for each row."""


class Forest(Node):
    """The public shape of a tree ensemble. Its table begins with the same numbers, so only one shape fits a table.

    Attributes:
        rounds: the trees of each group, rounded up.
        groups: tree `t` adds to the scores of group `t mod groups`.
        values: the numbers in each leaf, which are the scores of one group.
        exponent: those numbers count units of `2^exponent`.
        float32: a score is rounded to float32 after each tree.
        labels: the type of the class labels; "none" for a regression.
        strings: the rows for the strings that features can be, rounded up.
    """

    rounds: Annotated[int, Field(ge=1, le=2**24)]
    groups: Annotated[int, Field(ge=1, le=MAX_SCORES)] = 1
    values: Annotated[int, Field(ge=1, le=MAX_SCORES)] = 1
    exponent: Annotated[int, Field(ge=-1200, le=1200)]
    float32: bool = False
    labels: Literal["none", "int", "bool", "string"] = "none"
    strings: Annotated[int, Field(ge=0, le=2**24)] = 0

    @property
    def scores(self) -> int:
        """The number of scores of each row."""
        return self.groups * self.values

    @property
    def classes(self) -> int:
        """The number of class labels. A single score decides between two."""
        return 0 if self.labels == "none" else max(self.scores, 2)


class Prediction(Node):
    """An output column of a model: the score with this number, or for None the label of the predicted class."""

    name: str
    score: Annotated[int, Field(ge=0)] | None = None


class Predict(Node):
    """Every row of the input, with the predictions of a tree ensemble as further columns.

    Attributes:
        model: the table that holds the trees. The operator reads nothing else of it, and returns none of its rows.
    """

    op: Literal["predict"] = "predict"
    input: Plan
    model: str
    forest: Forest
    features: Annotated[tuple[Expr, ...], Field(min_length=1)]
    outputs: tuple[Prediction, ...]


Family: TypeAlias = Literal["linear", "logit", "poisson"]
Covariance: TypeAlias = Literal["classical", "HC0", "HC1", "HC2", "HC3", "cluster"]
Quantity: TypeAlias = Literal[
    "term", "coefficient", "standard_error", "statistic", "t_p_value", "normal_p_value", "degrees_of_freedom"
]
AddedQuantity: TypeAlias = Literal["residual_squares", "covariance"]
"""From version 4 of plans on."""
Correction: TypeAlias = Literal["terms", "levels", "clusters"]

MAX_TERMS: Final = 64
"""Of a regression, with its instruments. Its witness grows with the square of their number."""


class Estimate(Node):
    """An output column of a regression.

    Attributes:
        term: gives every row the coefficient of this term, whose error bound is then its own and not its column's.
            For `covariance`, it is the other term.
    """

    name: str
    quantity: Quantity | AddedQuantity
    term: Annotated[int, Field(ge=0)] | None = None


class Regress(Node):
    """One row for each feature, with its estimates. Rows with a null operand, other than `cluster`, are skipped.

    Attributes:
        factors: each value of each has a fixed effect. With `centers_effects` their weighted mean is 0.
        instruments: stand in for the features at the positions `endogenous`, in two-stage least squares.
        uncorrected: the counts that the small-sample correction of the variances leaves out.
        tests_by_rows: the degrees of freedom are those of the residuals even with clusters.
    """

    op: Literal["regress"] = "regress"
    input: Plan
    family: Family
    target: Expr
    features: Annotated[tuple[Expr, ...], Field(min_length=1, max_length=MAX_TERMS)]
    weight: Expr | None = None
    covariance: Covariance = "classical"
    cluster: Expr | None = None
    offset: Expr | None = Field(default=None, exclude_if=not_)
    factors: tuple[Expr, ...] = Field(default=(), max_length=2, exclude_if=not_)
    centers_effects: bool = Field(default=False, exclude_if=not_)
    instruments: tuple[Expr, ...] = Field(default=(), exclude_if=not_)
    endogenous: tuple[int, ...] = Field(default=(), exclude_if=not_)
    uncorrected: tuple[Correction, ...] = Field(default=(), max_length=3, exclude_if=not_)
    tests_by_rows: bool = Field(default=False, exclude_if=not_)
    outputs: tuple[Estimate, ...]

    @model_validator(mode="after")
    def _check_fields(self) -> Self:
        from zkp_nb.formats.plan.regression_fields import check_fields  # Other plans need none of it.

        check_fields(self)
        return self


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


Operator: TypeAlias = Scan | Filter | Project | Aggregate | Window | Predict | Regress | Join | Union | Sort
Plan: TypeAlias = Annotated[Operator, Field(discriminator="op")]

AnyPlan = TypeVar("AnyPlan", bound=Plan)
Result = TypeVar("Result")

Schemas: TypeAlias = Mapping[str, Sequence[str]]
"""The column names of each table."""


@cached_on_node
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
        case Regress():
            optional = filter(None, (plan.weight, plan.cluster, plan.offset))
            return [plan.target, *plan.features, *optional, *plan.factors, *plan.instruments]
        case Predict():
            return [*plan.features]
        case Join():
            return [plan.on]
        case Sort():
            return [each.expr for each in plan.keys]
    return []


@cached_on_node
def parts_of(plan: Plan) -> tuple[Expr, ...]:
    """The expressions of one operator, and all that they contain."""
    return tuple(expressions.walk(*expressions_of(plan)))


@cached_on_node
def columns_read_by(plan: Plan) -> frozenset[str]:
    """The columns of its inputs that the expressions of one operator read."""
    return frozenset(columns_of(*expressions_of(plan)))


def with_inputs(plan: Plan, inputs: Sequence[Plan]) -> Plan:
    """The operator with other inputs."""
    match plan:
        case Scan():
            return plan
        case Join():
            return plan.model_copy(update={"left": inputs[0], "right": inputs[1]})
        case Union():
            return Union(inputs=tuple(inputs))
    return plan.model_copy(update={"input": inputs[0]})


def map_expressions(node: Any, change: Callable[[Expr], Expr]) -> Any:
    """One operator, or a part of one, with each of its expressions changed."""
    if isinstance(node, tuple):
        parts = tuple(map_expressions(part, change) for part in node)
        return node if all(map(is_, parts, node)) else parts
    if isinstance(node, (str, int, NoneType)) or not isinstance(node, Node):
        return node
    if isinstance(node, (Column, expressions.Literal, Call)):
        return change(node)
    changed = {
        name: mapped
        for name, value in vars(node).items()
        if name not in ("input", "inputs", "left", "right")
        and (mapped := map_expressions(value, change)) is not value
    }
    return node.model_copy(update=changed) if changed else node


def with_renamed_columns(node: Any, names: Mapping[str, str]) -> Any:
    """A plan, or a part of one, with some of its own columns renamed."""
    if isinstance(node, tuple):
        return tuple(with_renamed_columns(part, names) for part in node)
    return rewrite(node, partial(_rename, ("name", "position"), names)) if isinstance(node, Node) else node


def with_renamed_tables(plan: AnyNode, names: Mapping[str, str]) -> AnyNode:
    """The plan, or a node that holds plans, with other names for some of the tables that it reads."""
    return rewrite(plan, partial(_rename, ("table", "model"), names))


def _rename(fields: Sequence[str], names: Mapping[str, str], node: Node) -> Node:
    changed = {field: names[name] for field, name in node if field in fields and name in names}
    return node.model_copy(update=changed) if changed else node


def operators_of(plan: Plan) -> Iterator[Plan]:
    """The distinct operators of a plan, inputs first."""
    return iter(_distinct_operators(plan))


@cached_on_node
def _distinct_operators(plan: Plan) -> tuple[Plan, ...]:
    seen: dict[Plan, None] = {}

    def visit(operator: Plan) -> None:
        if operator not in seen:
            for source in inputs_of(operator):
                visit(source)
            seen[operator] = None

    visit(plan)
    return tuple(seen)


def occurrences_of(plan: Plan) -> Iterator[Plan]:
    """The operators of a plan as often as they occur, inputs first."""
    for source in inputs_of(plan):
        yield from occurrences_of(source)
    yield plan


def fold(plan: Plan, step: Callable[[Plan, list[Result]], Result]) -> dict[Plan, Result]:
    """A result for each distinct operator, which `step` computes from those of its inputs and must not change."""
    results: dict[Plan, Result] = {}
    for operator in operators_of(plan):
        results[operator] = step(operator, [results[source] for source in inputs_of(operator)])
    return results


@cached_on_node
def tables_of(plan: Plan) -> tuple[str, ...]:
    """The tables that a plan reads, in the order of their first use."""
    readers = (operator for operator in operators_of(plan) if isinstance(operator, Scan | Predict))
    return tuple(dict.fromkeys(it.table if isinstance(it, Scan) else it.model for it in readers))


def names_of(plan: Plan, schemas: Schemas, free: set[str] | None = None) -> tuple[str, ...]:
    """The output columns of a plan.

    Args:
        free: if given, the columns that an operator reads and its inputs lack are no error, and are added to it.

    Raises:
        StatementError: an operator reads a column that its inputs lack, or two columns have one name.
    """
    names: dict[Plan, tuple[str, ...]] = fold(plan, partial(_checked_names, schemas, free))
    return names[plan]


def names_by_operator(plan: Plan, schemas: Schemas) -> dict[Plan, tuple[str, ...]]:
    """`names_of` each operator of a plan."""
    return fold(plan, partial(_checked_names, schemas, None))


def _checked_names(
    schemas: Schemas, free: set[str] | None, plan: Plan, inputs: Sequence[tuple[str, ...]]
) -> tuple[str, ...]:
    known = tuple(name for names in inputs for name in names)
    missing = columns_read_by(plan).difference(known)
    if free is not None:
        free |= missing
    elif missing:
        raise ColumnMissing(f"The plan reads a column {min(missing)!r} that does not exist.")
    names = output_names(plan, inputs, schemas)
    visible = known if isinstance(plan, Join) else names
    if len({*visible}) < len(visible):
        raise StatementError("Two columns of the plan have the same name.")
    return names


def output_names(plan: Plan, inputs: Sequence[tuple[str, ...]], schemas: Schemas) -> tuple[str, ...]:
    """The output columns of one operator, given those of its inputs. It does not check what the operator reads."""
    known = tuple(name for names in inputs for name in names)
    match plan:
        case Scan():
            names = (*schemas[plan.table], *([] if plan.position is None else [plan.position]))
        case Project():
            names = tuple(each.name for each in plan.columns)
        case Aggregate():
            names = (*(each.name for each in plan.keys), *(each.name for each in plan.measures))
        case Window():
            names = (*known, *(each.name for each in plan.measures))
        case Regress():
            names = tuple(output.name for output in plan.outputs)
        case Predict():
            names = (*known, *(output.name for output in plan.outputs))
        case Union():
            if len({*map(len, inputs)}) > 1:
                raise StatementError("The inputs of a union have different numbers of columns.")
            names = inputs[0]
        case _:
            names = known
    return inputs[0] if isinstance(plan, Join) and plan.how in ("semi", "anti") else names

"""Follows a plan below its aggregates, where each row must stand for source rows of its own."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Final, NamedTuple

from zkp_nb.formats.output_rules.checks import number, with_unique_key_check
from zkp_nb.formats.output_rules.forms import as_threshold, branch_values, is_null_or_zero
from zkp_nb.formats.output_rules.rule import OutputRuleError
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import (
    NULL,
    Call,
    Column,
    Expr,
    Literal,
    Node,
    call,
    columns_of,
    conjuncts,
    rewrite,
)
from zkp_nb.formats.plan.recursion import cache_recursion

_REPEATS: Final = (
    "A join could repeat the rows that are counted. "
    "Put their table first, and join it to a table whose keys are distinct."
)


class Amount(NamedTuple):
    """A value whose sum cannot carry a count or one row's value in separate digits.

    Attributes:
        columns: the source columns of the row itself that it is made of. A value that is looked up has none.
        is_plain: no factor or condition weights it, so it may be added to another.
    """

    columns: frozenset[str]
    is_plain: bool = True


@dataclass(frozen=True)
class SourceRows:
    """Rows of which no two come from the same source row.

    Attributes:
        plan: with the checks of its joins.
        unfiltered: the same without its filters.
        columns: None for one that is no amount.
    """

    plan: op.Plan
    unfiltered: op.Plan
    columns: Mapping[str, Amount | None]

    def amount(self, expr: Expr) -> Amount | None:
        """What an expression is made of, if it is an amount."""
        match expr:
            case Column():
                return self.columns.get(expr.name)
            case Call(
                function="abs" | "neg" | "trunc" | "round" | "round_even", args=(value,) | (value, Literal())
            ):
                return self.amount(value)
            case (
                Call(function="*" | "/", args=(value, Literal()))
                | Call(function="*", args=(Literal(), value))
            ):
                inner = self.amount(value)
                return Amount(inner.columns, is_plain=False) if inner else None
            case Call(function="+" | "-" | "*", args=(first, second)):
                left, right = self.amount(first), self.amount(second)
                if left and right and left.columns.isdisjoint(right.columns):
                    is_sum = expr.function != "*"
                    if not is_sum or all(term.is_plain and term.columns for term in (left, right)):
                        return Amount(left.columns | right.columns, is_sum)
            case Call():
                values = [option for option in branch_values(expr) if not is_null_or_zero(option)]
                if len(values) == 1 and (inner := self.amount(values[0])):
                    return Amount(inner.columns, inner.is_plain and expr.function == "coalesce")
        return None


@cache_recursion
def trace_rows(
    plan: op.Plan, schemas: op.Schemas, is_checked: Callable[[str], bool], version: int
) -> SourceRows:
    """Follows a plan without measures. `is_checked` decides on each check, by the message for its failure.

    From version 4 on, windows are left to `check_windows`.
    """
    if isinstance(plan, op.Scan):
        own = {name: Amount(frozenset([name])) for name in schemas[plan.table]}
        return SourceRows(plan, plan, {name: own.get(name) for name in op.names_of(plan, schemas)})
    first, *others = inputs = [
        trace_rows(source, schemas, is_checked, version) for source in op.inputs_of(plan)
    ]
    columns, rest = {**first.columns}, [rows.plan for rows in others]
    match plan:
        case op.Window() if version > 3:
            columns |= dict.fromkeys(measure.name for measure in plan.measures)
        case op.Sort() if version > 3 and (plan.limit or plan.offset):
            pass  # The labels of the top rows identify them, however common they are in the table.
        case op.Filter() | op.Sort() | op.Join(how="semi" | "anti"):
            return SourceRows(op.with_inputs(plan, [first.plan, *rest]), first.unfiltered, columns)
        case op.Project(columns=named) | op.Aggregate(keys=named):
            columns = {column.name: first.amount(column.expr) for column in named}
        case op.Join() | op.Union() if sum(len(op.tables_of(rows.plan)) for rows in inputs) > len(
            op.tables_of(plan)
        ):
            raise OutputRuleError(
                f"A {plan.op} reads one table twice, so a row could count twice.", todo="Use one filter."
            )
        case op.Union():
            stacked = zip(columns, *(rows.columns.values() for rows in inputs), strict=True)
            columns = {
                name: amounts[0] if all(part and part.is_plain and part.columns for part in amounts) else None
                for name, *amounts in stacked
            }
        case op.Join(how="inner" | "left"):
            lookup = others[0]
            rest = [with_unique_partner_check(lookup, plan.on, is_checked)]
            columns |= {
                name: Amount(frozenset()) if amount else None for name, amount in lookup.columns.items()
            }
        case op.Join():
            raise OutputRuleError(
                f"A {plan.how} join adds rows to those that are counted.", todo="Use a left join."
            )
        case _:
            raise OutputRuleError(
                f"The operator {plan.op!r} gives single rows values that cannot be traced.",
                todo="Use filters and a group-by.",
            )
    return SourceRows(
        op.with_inputs(plan, [first.plan, *rest]), op.with_inputs(plan, [first.unfiltered, *rest]), columns
    )


def check_windows(plan: op.Plan, threshold: int, *, is_assertion: bool, may_blank: bool = False) -> None:
    """Refuses a window over source rows, unless it gives group sizes that are only compared with the threshold.

    An assertion may also compare sizes and row numbers with 1, to require distinct keys.
    To choose cells to blank, a plan may also test whether a group exists, and whether it ranks first among large ones.
    """
    cuts = {threshold, 1} if is_assertion else {threshold}
    if may_blank:
        cuts.add(0)
    error = OutputRuleError(
        "A window gives single rows values that cannot be traced.",
        todo=f"Use filters and a group-by. A filter may test transform('count') > {threshold}.",
    )

    def window_columns(operator: op.Plan, inputs: list[dict[str, bool | None]]) -> dict[str, bool | None]:
        """For each column that a window gave, whether it may be compared. None marks a rank by size."""
        sizes = {name: is_allowed for columns in inputs for name, is_allowed in columns.items()}

        def is_size(expr: Expr) -> bool:
            match expr:
                case Call(function="case", args=(test, size, Literal(type="null"))):
                    return is_size(size) and sizes.keys().isdisjoint(columns_of(test))
            return isinstance(expr, Column) and bool(sizes.get(expr.name))

        def is_large_size(expr: Expr) -> bool:
            match expr:
                case Call(function="case", args=(test, size, Literal(type="null"))):
                    return is_size(size) and test == call(">", size, number(threshold))
            return False

        match operator:
            case op.Window(partition=(), measures=(op.Measure(order=(size, label)) as rank,)) if (
                may_blank
                and rank == op.Measure(name=rank.name, function="dense_rank", order=rank.order)
                and is_large_size(size.expr)
                and sizes.keys().isdisjoint(columns_of(label.expr))
            ):
                return sizes | {rank.name: None}

        def drop_mask(node: Node) -> Node:
            match node:
                case Call(function="=" | "!=", args=(size, Literal(value="1"))) if is_assertion and is_size(
                    size
                ):
                    return NULL
                case Call(function="=", args=(Column(name=name), Literal(value="1"))) if (
                    sizes.get(name, False) is None
                ):
                    return NULL
                case Call() if (
                    (compared := as_threshold(node)) and is_size(compared[0]) and compared[1] in cuts
                ):
                    return NULL
            return node

        is_projection = isinstance(operator, op.Project)
        exprs = (expr for expr in op.expressions_of(operator) if not (is_projection and is_size(expr)))
        if sizes and (
            isinstance(operator, op.Union)
            or sizes.keys() & columns_of(*(rewrite(expr, drop_mask) for expr in exprs))
        ):
            raise error
        match operator:
            case op.Project():
                return {column.name: True for column in operator.columns if is_size(column.expr)}
            case op.Window(measures=measures):
                if any(
                    measure.function not in ("count", "row_number") or measure.frame != (None, None)
                    for measure in measures
                ):
                    raise error
                return sizes | {
                    measure.name: is_assertion or measure.function == "count" for measure in measures
                }
        return {} if isinstance(operator, op.Aggregate) else sizes

    op.fold(plan, window_columns)


def with_unique_partner_check(
    lookup: SourceRows, condition: Expr, is_checked: Callable[[str], bool]
) -> op.Plan:
    """The right side of a join, with the check that it has at most one partner for any row."""
    keys = lookup_keys(condition, {*lookup.columns})
    return with_unique_key_check(lookup.plan, keys, lookup.columns) if is_checked(_REPEATS) else lookup.plan


def lookup_keys(condition: Expr, names: set[str]) -> list[Expr]:
    """The columns of the lookup table that a row of the other table determines."""
    return [
        key
        for term in conjuncts(condition)
        if isinstance(term, Call) and term.function in ("=", "not_distinct") and len(term.args) == 2
        for key, value in (term.args, term.args[::-1])
        if isinstance(key, Column) and key.name in names and names.isdisjoint(columns_of(value))
    ]

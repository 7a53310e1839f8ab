"""Finds the figures of an output that its plan computes from constants alone.

`df.assign(gap=0.021).gap.mean()` scans a source, and has a valid proof, but it gives 0.021 on any data. So does the sum
of a table that the script has typed in. The analysis errs only towards "depends on the data": `x * 0 + 0.021` passes.
"""

from __future__ import annotations

from typing import Final, NamedTuple

from zkp_nb.formats.methods.document import Method
from zkp_nb.formats.methods.notebook import LAYOUT_COLUMNS
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.conditions import without_checks
from zkp_nb.formats.plan.expressions import Call, Expr, columns_of, distinct_nodes
from zkp_nb.verification.typed_cells import partly_typed_columns

_KEEP_A_CONSTANT: Final = ("avg", "min", "max", "quantile", "first", "last")
_SEE_NULLS: Final = ("case", "coalesce", "is_null", "not_distinct")
_LAYOUT_COLUMNS: Final = {*LAYOUT_COLUMNS, "is shown"}


class TypedFigures(NamedTuple):
    """The columns of an output other than its labels, and those among them that do not depend on the data.

    Attributes:
        partly_typed: the others that may have a typed number in some rows.
    """

    columns: list[str]
    typed: list[str]
    partly_typed: list[str]


class _Facts(NamedTuple):
    """What is known of the rows of an operator on any data.

    Attributes:
        has_fixed_rows: the data do not decide which rows it has.
        typed: the columns whose values the data do not decide. Without fixed rows, these are the uniform ones.
        uniform: the columns that have one constant in all rows.
        may_be_null: the typed columns in which the data decide between their constant and null.
        names: its columns in their order, if it is a projection or an aggregate.
    """

    has_fixed_rows: bool = False
    typed: frozenset[str] = frozenset()
    uniform: frozenset[str] = frozenset()
    may_be_null: frozenset[str] = frozenset()
    names: tuple[str, ...] = ()

    def covers(self, expr: Expr, columns: frozenset[str]) -> bool:
        """Whether an expression reads only these columns, and cannot tell which of them are null."""
        value = without_checks(expr)
        read = columns_of(value)
        if not read <= columns:
            return False
        calls = (node for node in distinct_nodes([value]) if isinstance(node, Call))
        return read.isdisjoint(self.may_be_null) or not any(call.function in _SEE_NULLS for call in calls)

    def decides(self, plan: op.Plan) -> bool:
        """Whether the rows are fixed, and an operator on them reads only typed values."""
        exact = self.typed - self.may_be_null
        return self.has_fixed_rows and all(self.covers(expr, exact) for expr in op.expressions_of(plan))

    def with_open_rows(self) -> _Facts:
        """The same columns, once the data select among the rows."""
        return self._replace(has_fixed_rows=False, typed=self.uniform)


def typed_figures(method: Method, output: str) -> TypedFigures:
    """The figures of one output."""
    plan = method.outputs[output].plan
    layouts = (table for file in method.files for table in file.tables if table.output == output)
    label_count = next((len(table.index) for table in layouts), 0)
    names = [column.name for column in plan.columns]
    columns = [name for name in names[: len(names) - label_count] if name not in _LAYOUT_COLUMNS]
    typed = op.fold(plan, _facts_of)[plan].typed
    mixed = partly_typed_columns(plan) - typed
    return TypedFigures(
        columns, [name for name in columns if name in typed], [name for name in columns if name in mixed]
    )


def _facts_of(plan: op.Plan, inputs: list[_Facts]) -> _Facts:
    match plan:
        case op.Project():
            return _projected(plan, inputs[0])
        case op.Aggregate():
            return _aggregated(plan, inputs[0])
        case op.Filter() | op.Sort():
            is_kept = inputs[0].decides(plan) or (
                isinstance(plan, op.Sort) and not (plan.limit or plan.offset)
            )
            return inputs[0] if is_kept else inputs[0].with_open_rows()
        case op.Window():
            names = frozenset(measure.name for measure in plan.measures if inputs[0].decides(plan))
            return inputs[0]._replace(typed=inputs[0].typed | names, names=())
        case op.Join():
            return _joined(plan, *inputs)
        case op.Union():
            return _stacked(inputs)
    return _Facts()


def _projected(plan: op.Project, facts: _Facts) -> _Facts:
    return _Facts(
        facts.has_fixed_rows,
        frozenset(column.name for column in plan.columns if facts.covers(column.expr, facts.typed)),
        frozenset(column.name for column in plan.columns if facts.covers(column.expr, facts.uniform)),
        frozenset(column.name for column in plan.columns if columns_of(column.expr) & facts.may_be_null),
        tuple(column.name for column in plan.columns),
    )


def _aggregated(plan: op.Aggregate, facts: _Facts) -> _Facts:
    exact = facts.typed - facts.may_be_null
    has_fixed_groups = facts.has_fixed_rows and all(facts.covers(key.expr, exact) for key in plan.keys)
    uniform = {key.name for key in plan.keys if facts.covers(key.expr, facts.uniform - facts.may_be_null)}
    typed = {key.name for key in plan.keys if has_fixed_groups}
    may_be_null = set()
    for measure in plan.measures:
        if has_fixed_groups and all(facts.covers(expr, exact) for expr in measure.exprs):
            typed.add(measure.name)
        elif (
            measure.function in _KEEP_A_CONSTANT and measure.arg and facts.covers(measure.arg, facts.uniform)
        ):
            uniform.add(measure.name)
            may_be_null.add(measure.name)
    return _Facts(
        has_fixed_groups or not plan.keys,
        frozenset(typed | uniform),
        frozenset(uniform if plan.keys else typed | uniform),
        frozenset(may_be_null),
        tuple(key.name for key in plan.keys) + tuple(measure.name for measure in plan.measures),
    )


def _joined(plan: op.Join, left: _Facts, right: _Facts) -> _Facts:
    both = _Facts(
        left.has_fixed_rows and right.has_fixed_rows,
        left.typed | right.typed,
        left.uniform | right.uniform,
        left.may_be_null | right.may_be_null,
    )
    padded = {"left": right.typed, "right": left.typed, "full": both.typed}.get(plan.how, frozenset())
    if both.decides(plan):
        return both._replace(uniform=both.uniform - padded)
    return both._replace(may_be_null=both.may_be_null | padded).with_open_rows()


def _stacked(inputs: list[_Facts]) -> _Facts:
    if not all(facts.has_fixed_rows and facts.names for facts in inputs):
        return _Facts()
    names = inputs[0].names
    typed = frozenset(
        name
        for position, name in enumerate(names)
        if all(facts.names[position] in facts.typed - facts.may_be_null for facts in inputs)
    )
    return _Facts(True, typed, names=names)

"""Follows the author's numbers and rows through the operators of a plan."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final, NamedTuple

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.column_walk import ColumnWalk
from zkp_nb.formats.plan.expressions import NULL, TRUE, Call, Expr, Literal
from zkp_nb.verification.authors_numbers.formulas import Terms
from zkp_nb.verification.authors_numbers.values import (
    FALSE,
    ZERO,
    Kind,
    Value,
    called,
    combined,
    constant,
    one_of,
    with_uneven_units,
)

_RANKS: Final = ("row_number", "rank", "dense_rank")
_PICKING: Final = ("min", "max", "first", "last", "lag")


class _Rows(NamedTuple):
    """The origin of an operator's rows.

    Attributes:
        are_listed: the plan lists them, as it does the rows of a typed table, or the one row of a total.
        are_chosen: the data decide which of the listed rows there are.
        are_details: they are rows of a table, and not groups.
        has_typed: typed rows stand among rows from the data, or repeat some of them.
    """

    are_listed: bool = False
    are_chosen: bool = False
    are_details: bool = False
    has_typed: bool = False


class Typed(NamedTuple):
    """What the author has put into a column.

    Attributes:
        numbers: the first few of their numbers that enter it.
        has_rows: it summarises typed rows.
        is_constant: the data have no part in its values.
    """

    numbers: tuple[str, ...]
    has_rows: bool
    is_constant: bool


@dataclass(frozen=True)
class AuthorsPart:
    """What the author has put into a table. `values` and `rows` carry the analysis on to a later step."""

    values: Mapping[str, Value]
    rows: _Rows

    @property
    def has_typed_rows(self) -> bool:
        """Whether some of its rows are typed, or are repeated by a typed table."""
        is_all_typed = all(value.kind is Kind.CONSTANT for value in self.values.values())
        return self.rows.has_typed or (self.rows.are_listed and not self.rows.are_chosen and is_all_typed)

    @property
    def columns(self) -> dict[str, Typed]:
        """The columns that hold the author's numbers, summarise typed rows, or are typed altogether."""
        columns = {}
        for name, value in self.values.items():
            is_empty = value.on_typed_rows == NULL and not value.options
            typed = Typed(
                value.all_numbers, value.has_typed_rows, value.kind is Kind.CONSTANT and not is_empty
            )
            if any(typed):
                columns[name] = typed
        return columns

    @property
    def text_columns(self) -> list[str]:
        """The columns that may hold typed text, such as changed labels."""
        return [name for name, value in self.values.items() if value.may_be_words]


def authors_part(
    plan: op.Plan, schemas: op.Schemas, earlier: Mapping[str, AuthorsPart] | None = None
) -> AuthorsPart:
    """Returns what the author has put into the result of a plan whose names are valid.

    Args:
        earlier: the same for those of its tables that earlier steps have made. The others are data.
    """
    return AuthorsWalk(schemas, earlier).part_of(plan)


class AuthorsWalk(ColumnWalk[Value]):
    """`authors_part` for several plans on the same tables, which share the work on their common steps."""

    def __init__(self, schemas: op.Schemas, earlier: Mapping[str, AuthorsPart] | None = None) -> None:
        super().__init__()
        self._schemas = schemas
        self._earlier = earlier or {}
        self._rows: dict[op.Plan, _Rows] = {}
        self._terms = Terms()
        self._groups: dict[op.Plan, int] = {}

    def part_of(self, plan: op.Plan) -> AuthorsPart:
        """Returns what the author has put into the result of a plan."""
        return AuthorsPart(self.columns_of(plan), self._rows[plan])

    def scanned(self, scan: op.Scan) -> Mapping[str, Value]:
        """Columns of data, unless an earlier step has made them."""
        known = self._earlier[scan.table].values if scan.table in self._earlier else {}
        columns = {name: known.get(name, Value(Kind.AMOUNT)) for name in self._schemas[scan.table]}
        if scan.position is not None:
            columns[scan.position] = Value(Kind.RATIO)
        return {name: self._terms.unique(value) for name, value in columns.items()}

    def computed(self, expr: Expr, args: Sequence[Value]) -> Value:
        """An opaque value counts as data, since it is reported as unproven anyway."""
        if isinstance(expr, Literal):
            return self._terms.applied(expr, (), constant(expr))
        if isinstance(expr, Call):
            return self._terms.applied(expr.function, [arg.term for arg in args], called(expr, args))
        return self._terms.unique(Value(Kind.AMOUNT))

    def measured(self, operator: op.Aggregate | op.Window, measure: op.Measure, arg: Value | None) -> Value:
        """The numbers in a measure's argument enter it, and so do the typed rows that it does not skip."""
        operands = self._input_values(operator, [key.expr for key in measure.order])
        if arg is not None:
            operands.insert(0, arg)
        value = self._value_of(operator, measure, arg)
        return self._terms.measured(measure, self._groups_of(operator), operands, value)

    def _input_values(self, operator: op.Aggregate | op.Window, exprs: Sequence[Expr]) -> list[Value]:
        values = self.evaluate(exprs, self.columns_of(operator.input))
        return [values[expr] for expr in exprs]

    def _groups_of(self, operator: op.Aggregate | op.Window) -> int:
        if operator not in self._groups:
            keys = (
                operator.partition if isinstance(operator, op.Window) else [key.expr for key in operator.keys]
            )
            rows = _maker_of_rows(operator.input)
            self._groups[operator] = self._terms.groups(rows, self._input_values(operator, keys))
        return self._groups[operator]

    def _value_of(self, operator: op.Aggregate | op.Window, measure: op.Measure, arg: Value | None) -> Value:
        rows = self._rows[operator.input]
        function = measure.function
        if function in _RANKS:
            return Value(Kind.RATIO)
        has_fixed_rows = rows.are_listed and not rows.are_chosen
        is_typed = has_fixed_rows and (arg is None or arg.kind is Kind.CONSTANT)
        if function == "count" or arg is None:
            looked_up = arg.numbers if arg and arg.kind is Kind.CONSTANT and not measure.distinct else ()
            value = Value(
                Kind.CONSTANT if is_typed else Kind.RATIO, numbers=looked_up, has_typed_rows=is_typed
            )
        elif function in _PICKING:
            value = replace(arg, is_key=False, on_typed_rows=None)
        elif function == "sum" and arg.number == 1 and not is_typed:
            value = Value(Kind.RATIO)
        else:
            value = _summary_of(function, arg)
        skipped = (NULL, ZERO) if function == "sum" else (NULL,)
        takes_typed_rows = rows.has_typed and (arg is None or arg.on_typed_rows not in skipped)
        is_summary = function != "lag" or value.is_summary
        return replace(value, is_summary=is_summary, has_typed_rows=value.has_typed_rows or takes_typed_rows)

    def modelled(
        self,
        operator: op.Regress | op.Predict,
        output: op.Estimate | op.Prediction,
        operands: Sequence[Value],
    ) -> Value:
        """All operands enter, other than the 1 of an intercept and the 0 of an interaction."""
        if isinstance(output, op.Estimate) and output.quantity == "term":
            return Value(Kind.RATIO, is_key=True)
        target, *others = operands
        terms = [term.without_zero() for term in others if term.number != 1]
        value = combined([target, *terms, Value(Kind.AMOUNT)], Kind.RATIO)
        if isinstance(operator, op.Predict):
            return value
        has_typed_rows = value.has_typed_rows or self._rows[operator.input].has_typed
        return replace(value, is_summary=True, has_typed_rows=has_typed_rows)

    def merged(self, union: op.Union, parts: Sequence[Value]) -> Value:
        """The parts of a column must have one unit, but a percentage may stand below a count."""
        value = one_of(parts, is_chosen=False)
        are_details = self._rows[union].are_details
        value = with_uneven_units(value, (part for part in parts if are_details or part.kind is Kind.AMOUNT))
        on_typed_rows = {
            part.on_typed_rows
            for part, source in zip(parts, union.inputs, strict=True)
            if self._rows[source].are_listed or self._rows[source].has_typed
        }
        return replace(value, on_typed_rows=on_typed_rows.pop() if len(on_typed_rows) == 1 else None)

    def visit(self, operator: op.Plan, inputs: Sequence[Mapping[str, Value]]) -> Mapping[str, Value]:
        """Also notes where the operator's rows come from, and gives new terms to columns that mix or change tables."""
        if isinstance(operator, op.Join):
            columns = self._visit_join(operator, inputs)
        elif isinstance(operator, op.Aggregate):
            columns = self._visit_aggregate(operator, inputs)
        else:
            self._rows[operator] = self._rows_of(operator, inputs)
            columns = super().visit(operator, inputs)
        if isinstance(operator, op.Union | op.Join | op.Regress | op.Predict):
            return {name: self._terms.unique(value) for name, value in columns.items()}
        return columns

    def _rows_of(self, operator: op.Plan, inputs: Sequence[Mapping[str, Value]]) -> _Rows:
        if isinstance(operator, op.Scan):
            earlier = self._earlier.get(operator.table)
            return earlier.rows if earlier else _Rows(are_details=True)
        if isinstance(operator, op.Union):
            return self._stacked_rows(operator)
        rows = self._rows[op.inputs_of(operator)[0]]
        if isinstance(operator, op.Regress):
            return _Rows()
        if isinstance(operator, op.Filter) and (rows.are_listed or rows.has_typed):
            test = self.evaluate([operator.predicate], inputs[0])[operator.predicate]
            return rows._replace(
                are_chosen=rows.are_chosen or test.kind is not Kind.CONSTANT,
                has_typed=rows.has_typed and test.on_typed_rows not in (FALSE, NULL),
            )
        return rows

    def _stacked_rows(self, union: op.Union) -> _Rows:
        parts = [self._rows[source] for source in union.inputs]
        if all(part.are_listed for part in parts):
            return _Rows(are_listed=True, are_chosen=any(part.are_chosen for part in parts))
        are_details = any(part.are_details for part in parts)
        # Below groups, a listed row with figures is a total.
        has_typed = any(self.part_of(source).has_typed_rows for source in union.inputs) or (
            are_details and any(part.are_listed for part in parts)
        )
        return _Rows(are_details=are_details, has_typed=has_typed)

    def _visit_aggregate(
        self, operator: op.Aggregate, inputs: Sequence[Mapping[str, Value]]
    ) -> Mapping[str, Value]:
        columns = dict(super().visit(operator, inputs))
        for key in operator.keys:
            columns[key.name] = replace(columns[key.name], is_key=True, has_repeats=False)
        rows = self._rows[operator.input]
        # Groups that are only there to show an empty bin are no typed rows.
        counted = [columns[measure.name].has_typed_rows for measure in operator.measures]
        has_typed = rows.has_typed and all(counted)
        grouped = rows._replace(are_details=rows.are_details and not counted, has_typed=has_typed)
        self._rows[operator] = grouped if operator.keys else _Rows(are_listed=True)
        return columns

    def _visit_join(self, join: op.Join, inputs: Sequence[Mapping[str, Value]]) -> Mapping[str, Value]:
        sides = [self._rows[join.left], self._rows[join.right]]
        if join.how in ("semi", "anti"):
            self._rows[join] = sides[0]._replace(are_chosen=True)
            return inputs[0]
        read = op.columns_read_by(join)
        is_kept = [join.how in ("left", "full"), join.how in ("right", "full")]
        are_details = any(side.are_details for side in sides)
        has_typed = any(side.has_typed for side in sides)
        columns = [dict(side) for side in inputs]
        if read and join.how == "left":  # As in `isin`, whose flag says whether a row has a partner.
            marks = {name: value for name, value in inputs[1].items() if value == constant(TRUE)}
            columns[1] |= {name: replace(mark, kind=Kind.CHOICE) for name, mark in marks.items()}
        for own, other in ((0, 1), (1, 0)):
            if not (read and sides[own].are_listed and not sides[other].are_listed):
                continue
            keys = [value for name, value in inputs[own].items() if name in read]
            columns[own] = {name: _looked_up(value) for name, value in inputs[own].items()}
            if len(keys) == 1 and keys[0].has_repeats and sides[other].are_details:
                has_typed = True
            elif is_kept[own] and sides[other].are_details:
                has_typed = True
                columns[other] = {
                    name: replace(value, on_typed_rows=NULL) for name, value in inputs[other].items()
                }
        are_listed = all(side.are_listed for side in sides)
        are_chosen = bool(read) or any(side.are_chosen for side in sides)
        self._rows[join] = _Rows(are_listed, are_chosen, are_details, has_typed)
        return super().visit(join, columns)


def _maker_of_rows(plan: op.Plan) -> op.Plan:
    """The last operator of a plan that may add, drop or merge rows."""
    while isinstance(plan, op.Project | op.Window) or (
        isinstance(plan, op.Sort) and plan.limit is None and not plan.offset
    ):
        plan = plan.input
    return plan


def _summary_of(function: str, arg: Value) -> Value:
    """A sum, a mean, a quantile or a moment."""
    if arg.is_flag:
        return replace(combined([arg]), kind=Kind.VARIANCE if function.startswith("var") else Kind.RATIO)
    if function == "sum":  # It grows with the number of rows, also where its argument is a constant.
        kind = Kind.AMOUNT if arg.is_typed else arg.kind
        return replace(combined([arg.without_zero()], kind), scale=arg.scale)
    if function in ("avg", "quantile"):
        return replace(combined([arg], arg.kind), scale=arg.scale)
    return combined([arg], Kind.RATIO if function in op.PAIRED else Kind.VARIANCE)


def _looked_up(value: Value) -> Value:
    """A column of a typed table that is joined to the data. Its 1 and its 0 are typed like its other numbers."""
    if value.kind is not Kind.CONSTANT or len(value.options) < 2:
        return value
    return replace(value, numbers=value.all_numbers)

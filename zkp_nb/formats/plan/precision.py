"""Which numbers of a plan are exact, and the bounds of the others. No choice of a prover enters into it."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping, Sequence
from enum import IntEnum
from typing import Final

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Literal, columns_of

TOLERANCE: Final = -9
"""The exponent of ten of both the relative and the absolute tolerance of a bounded column."""

_SHORT_PLACES: Final = 9
"""Products with longer constants soon have more digits than a decimal column."""

_EXACT_DIGITS: Final = 60
"""A literal with more digits on one side of its point is a float."""

_ROUNDINGS: Final = ("floor", "ceil", "trunc", "round", "round_even", "quantize_div", "quantize_sqrt")


class Precision(IntEnum):
    """The classes of docs/specification/strict.md. A value that is no number counts as a decimal."""

    CONSTANT = 0
    DECIMAL = 1
    MULTIPLE = 2
    """Of one public fraction, so its sums are exact."""
    QUOTIENT = 3
    STORED_FLOAT = 4
    APPROXIMATE = 5
    IRRATIONAL = 6

    @property
    def is_bounded(self) -> bool:
        """Whether an output column has a tolerance."""
        return self >= Precision.APPROXIMATE

    @property
    def is_nearest_float(self) -> bool:
        """Whether an output column holds the floats nearest to its exact values."""
        return Precision.MULTIPLE <= self <= Precision.STORED_FLOAT

    @property
    def tie_margin(self) -> int | None:
        """The exponent of ten within which such a number may count as tied; None if only an exact tie does."""
        return None if self < Precision.STORED_FLOAT else -9 if self is Precision.IRRATIONAL else -18


class Precisions:
    """Classifies the expressions of plans.

    Args:
        schemas, floats: the names of all columns of each table, and of its float64 columns.

    Attributes:
        of_calls: for each call, the highest class of its arguments and its result, wherever it occurs.
        of_operators: the highest class that an operator itself compares, as a key or within a measure.
    """

    def __init__(self, schemas: op.Schemas, floats: Mapping[str, Collection[str]]) -> None:
        self._schemas, self._floats = schemas, floats
        self._columns: dict[op.Plan, dict[str, Precision]] = {}
        self.of_calls: dict[Expr, Precision] = {}
        self.of_operators = Precision.CONSTANT

    def columns(self, plan: op.Plan) -> dict[str, Precision]:
        """The class of each column, in their order."""
        if plan not in self._columns:
            self._columns[plan] = self._classify_operator(plan, [*map(self.columns, op.inputs_of(plan))])
        return self._columns[plan]

    def _classify_operator(
        self, plan: op.Plan, inputs: Sequence[dict[str, Precision]]
    ) -> dict[str, Precision]:
        visible = {name: precision for columns in inputs for name, precision in columns.items()}
        known: dict[Expr, Precision] = {
            part: visible[part.name]
            for part in op.parts_of(plan)
            if type(part) is Column and part.name in visible
        }
        read = [self._classify(expr, known) for expr in op.expressions_of(plan)]
        if not isinstance(plan, op.Project | op.Filter | op.Join):
            self.of_operators = max([self.of_operators, *read])
        match plan:
            case op.Scan():
                names = [*self._schemas[plan.table], *([] if plan.position is None else [plan.position])]
                floats = self._floats.get(plan.table, ())
                return {
                    name: Precision.STORED_FLOAT if name in floats else Precision.DECIMAL for name in names
                }
            case op.Project():
                return {column.name: known[column.expr] for column in plan.columns}
            case op.Aggregate() | op.Window():
                if isinstance(plan, op.Aggregate):
                    visible = {key.name: known[key.expr] for key in plan.keys}
                return visible | {measure.name: _of_measure(measure, known) for measure in plan.measures}
            case op.Union():
                options = zip(*(columns.values() for columns in inputs), strict=False)
                return dict(zip(inputs[0], map(_of_choice, options), strict=False))
            case op.Join(how="semi" | "anti"):
                return inputs[0]
            case op.Predict():
                return visible | {
                    output.name: Precision.DECIMAL if output.score is None else Precision.APPROXIMATE
                    for output in plan.outputs
                }
            case op.Regress():
                self.of_operators, counts = Precision.IRRATIONAL, ("term", "degrees_of_freedom")
                return {
                    output.name: Precision.DECIMAL if output.quantity in counts else Precision.IRRATIONAL
                    for output in plan.outputs
                }
        return visible

    def _classify(self, expr: Expr, known: dict[Expr, Precision]) -> Precision:
        if expr in known:
            return known[expr]
        if isinstance(expr, Call):
            args = [self._classify(arg, known) for arg in expr.args]
            known[expr] = _of_call(expr, args)
            self.of_calls[expr] = max(known[expr], self.of_calls.get(expr, Precision.CONSTANT), *args)
        else:
            known[expr] = _of_literal(expr) if isinstance(expr, Literal) else Precision.DECIMAL
        return known[expr]


def _of_literal(literal: Literal) -> Precision:
    whole, _, places = literal.value.lstrip("-").partition(".") if literal.type == "number" else ("", "", "")
    if max(len(whole), len(places)) > _EXACT_DIGITS:
        return Precision.STORED_FLOAT
    return Precision.MULTIPLE if len(places) > _SHORT_PLACES else Precision.CONSTANT


def _of_choice(options: Iterable[Precision]) -> Precision:
    classes = {*options} - {Precision.CONSTANT}
    return _of_arithmetic(*classes) if len(classes) > 1 else max(classes, default=Precision.CONSTANT)


def _of_arithmetic(*operands: Precision) -> Precision:
    highest = max(operands, default=Precision.CONSTANT)
    return Precision.APPROXIMATE if highest is Precision.STORED_FLOAT else highest


def _of_call(call: Call, args: Sequence[Precision]) -> Precision:
    match call.function:
        case "case" | "checked":
            return _of_choice([*args[1::2], *args[-1:]])
        case "map":
            return _of_choice([*args[2::2], *args[-1:]])
        case "coalesce" | "least" | "greatest":
            return _of_choice(args)
        case "/":
            return _of_arithmetic(
                Precision.QUOTIENT if columns_of(*call.args[1:]) else Precision.MULTIPLE, *args
            )
        case "pow" if (exponent := _whole_exponent(call)) is not None:
            return _of_arithmetic(Precision.QUOTIENT if exponent < 0 else Precision.MULTIPLE, *args)
        case "to_float32" | "epoch" | "to_number" | "number_of":
            return _of_arithmetic(Precision.DECIMAL, *args)
    if call.definition.result == "float64":
        return Precision.IRRATIONAL
    if call.definition.result == "timestamp":  # A time may be a mean, and is later subtracted.
        return _of_arithmetic(Precision.DECIMAL, *args)
    return (
        Precision.DECIMAL if call.definition.result or call.function in _ROUNDINGS else _of_arithmetic(*args)
    )


def _whole_exponent(power: Call) -> int | None:
    match power.args:
        case (_, Literal(type="number", value=text)):
            whole, _, places = text.partition(".")
            if len(text) <= _EXACT_DIGITS and whole.removeprefix("-").isdecimal() and not places.strip("0"):
                return int(whole)
    return None


def _of_measure(measure: op.Measure, known: Mapping[Expr, Precision]) -> Precision:
    if measure.arg is None or measure.function == "count":
        return Precision.DECIMAL
    arg = known[measure.arg]
    match measure.function:
        case "corr" | "covar_samp":
            return Precision.IRRATIONAL
        case "quantile":
            return _of_arithmetic(
                Precision.DECIMAL, arg, _of_literal(Literal(type="number", value=measure.fraction))
            )
        case "sum" | "avg" | "var_samp" | "var_pop":
            own = Precision.DECIMAL if measure.function == "sum" else Precision.QUOTIENT
            return max(arg, own if arg < Precision.QUOTIENT else Precision.APPROXIMATE)
    return arg

"""Where the plan of a query does not mean what the query means in DuckDB.

A plan has null where DuckDB has `inf` or NaN, and it has no row order below its top. A difference that can change
other rows or values is refused. One that stays in its cell is reported, as is the rounding of floats.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace
from decimal import Decimal
from typing import Final, NamedTuple, TypeAlias

from zkp_nb.circuits.wording import listed, quoted
from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import NULL, Call, Column, Expr, Literal, Unsupported, conjuncts, walk
from zkp_nb.formats.plan.functions import FUNCTIONS
from zkp_nb.formats.plan.iso_times import parse_time_expr
from zkp_nb.formats.plan.positions import top_sort
from zkp_nb.frontends.sql.syntax import calls, has_double, has_inner_order

Signs: TypeAlias = frozenset[int]
"""The signs that a value can have where it is not null."""

_ANY: Final[Signs] = frozenset({-1, 0, 1})
_POSITIVE: Final[Signs] = frozenset({1})
_NONNEGATIVE: Final[Signs] = frozenset({0, 1})
_COMPARISONS: Final = {"<": {-1}, "<=": {-1, 0}, "=": {0}, "!=": {-1, 1}, ">=": {0, 1}, ">": {1}}
"""The signs of `a - b` for which each holds."""

_FLOAT_FUNCTIONS: Final = {name for name, f in FUNCTIONS.items() if f.result == "float64"} - {"epoch"}


class _Cause(NamedTuple):
    """Why a plan may give null where DuckDB gives something else."""

    where: str
    duckdb: str
    fix: str = ""


_DIVISION: Final = _Cause(
    "a divisor is zero",
    "inf, NaN or an error",
    " Write the divisor as nullif(x, 0), here and in the proven query.",
)
_POWER: Final = _Cause(
    "a power is not a real number",
    "inf or NaN",
    " Restrict the base with CASE WHEN x > 0, here and in the proven query.",
)
_PARSING: Final = _Cause("a string is not exactly in the expected format", "a value or an error")


@dataclass(frozen=True)
class _Known:
    """What is known about the rows of a relation: signs of expressions, and the columns that may differ."""

    signs: Mapping[Expr, Signs] = field(default_factory=dict)
    causes: Mapping[str, _Cause] = field(default_factory=dict)

    def assume(self, condition: Expr, *, holds: bool = True) -> _Known:
        """The same for the rows on which a condition is true, or on which it is not."""
        signs = dict(self.signs)
        for term in conjuncts(condition) if holds else [condition]:
            if not (isinstance(term, Call) and term.function in _COMPARISONS):
                continue
            allowed = _ANY & _COMPARISONS[term.function] if holds else _ANY - _COMPARISONS[term.function]
            for side, (value, bound) in ((1, term.args), (-1, term.args[::-1])):
                if (number := _as_number(bound)) is not None:
                    implied = _signs_of_sum(frozenset(side * each for each in allowed), _sign(number))
                    signs[value] = signs.get(value, _ANY) & implied
        return replace(self, signs=signs)

    def signs_of(self, expr: Expr) -> Signs:
        """The signs that an expression can have."""
        signs = _ANY
        match expr:
            case Literal() if expr == NULL:
                signs = frozenset()
            case Literal() if (number := _as_number(expr)) is not None:
                signs = _sign(number)
            case Call(function="+", args=(a, b)):
                signs = _signs_of_sum(self.signs_of(a), self.signs_of(b))
            case Call(function="*" | "/", args=(a, b)):
                left, right = self.signs_of(a), self.signs_of(b)
                signs = frozenset(x * y for x in left for y in right)
            case Call(function="abs" | "sqrt", args=(a,)):
                signs = frozenset(map(abs, self.signs_of(a)))
            case Call(function="ln", args=(a,)) if (number := _as_number(a)) is not None:
                signs = _sign(number - 1)
            case Call(function="exp"):
                signs = _POSITIVE
            case Call(function="greatest") if any((_as_number(each) or 0) > 0 for each in expr.args):
                signs = _POSITIVE
            case Call(function="case"):
                signs = frozenset().union(*(known.signs_of(value) for known, _, value in self.branches(expr)))
        return signs & self.signs.get(expr, _ANY)

    def branches(self, case: Call) -> Iterable[tuple[_Known, Expr, Expr]]:
        """The condition and value of each branch of a `case`, with what is known where it is taken."""
        rest = self
        for condition, value in zip(case.args[::2], case.args[1::2], strict=False):
            yield rest.assume(condition), condition, value
            rest = rest.assume(condition, holds=False)
        yield rest, NULL, case.args[-1]


def duckdb_differences(
    query: str, plan: op.Plan, schemas: op.Schemas, nullable: Collection[str], *, floats: bool
) -> list[str]:
    """How the result of the query in DuckDB may differ from that of its plan, one sentence each.

    Args:
        nullable: the columns of the plan that may hold a null in the proven result.
        floats: the tables have float columns.

    Raises:
        Unsupported: they may differ in their rows, or in a value that is not null.
    """
    notes, sort = [], top_sort(plan)
    check_inner_order(query, plan)
    if sort is None and has_inner_order(query):
        notes.append("The ORDER BY of a subquery is not proven to order the result.")
    analysis = _Analysis(schemas, calls_rank=calls(query, "rank"))
    outputs = op.names_of(plan, schemas)
    causes = analysis.analyze(plan).causes
    if sort and (hidden := [key.expr for key in sort.keys if key.expr not in map(_column, outputs)]):
        analysis.require_same_in_duckdb(analysis.analyze(sort.input), *hidden)
    for cause in dict.fromkeys(causes.values()):
        if names := [quoted(name) for name in outputs if causes.get(name) == cause and name in nullable]:
            notes.append(
                f"Where {cause.where}, the result has null in {listed(names)}; DuckDB gives {cause.duckdb}."
            )
    if analysis.may_fail:
        notes.append("A root or logarithm for which DuckDB raises an error counts as null, or as -inf.")
    if _may_round(plan, floats=floats or has_double(query)):
        notes.append(
            "The proof uses real numbers, and null for NaN. DuckDB rounds floats and quantiles of decimals, "
            "which can decide a close comparison differently."
        )
    return notes


class _Analysis:
    """Follows the values that may differ through a plan.

    Attributes:
        may_fail: an argument may be outside the domain of its function.
    """

    def __init__(self, schemas: op.Schemas, *, calls_rank: bool) -> None:
        self._schemas, self._calls_rank = schemas, calls_rank
        self._percent_ranks: set[Expr] = set()
        self.may_fail = False

    def analyze(self, plan: op.Plan) -> _Known:
        """What is known about the result of an operator."""
        inputs = [*map(self.analyze, op.inputs_of(plan))]
        match plan:
            case op.Scan():
                return _Known()
            case op.Union():
                return self._analyze_union(plan, inputs)
            case op.Join():
                # An outer join adds nulls, which change expressions such as `coalesce`.
                signs = {
                    _column(e.name): possible
                    for side in inputs
                    for e, possible in side.signs.items()
                    if isinstance(e, Column)
                }
                known = _Known(signs, {**inputs[0].causes, **inputs[1].causes})
                self.require_same_in_duckdb(known.assume(plan.on), plan.on)
                return known
        (known,) = inputs
        match plan:
            case op.Filter():
                known = known.assume(plan.predicate)
                self.require_same_in_duckdb(known, plan.predicate)
            case op.Project():
                causes = {
                    column.name: cause
                    for column in plan.columns
                    if (cause := self._null_cause(known, column.expr))
                }
                return _Known({_column(it.name): known.signs_of(it.expr) for it in plan.columns}, causes)
            case op.Aggregate():
                self.require_same_in_duckdb(known, *op.expressions_of(plan))
                keys = {_column(each.name): known.signs_of(each.expr) for each in plan.keys}
                return _Known(keys | _measure_signs(known, plan.measures, has_rows=bool(plan.keys)))
            case op.Window():
                self.require_same_in_duckdb(known, *op.expressions_of(plan))
                if not self._calls_rank:
                    self._percent_ranks |= {_column(it.name) for it in plan.measures if it.function == "rank"}
                return replace(
                    known, signs={**known.signs, **_measure_signs(known, plan.measures, has_rows=True)}
                )
            case op.Sort() if plan.limit or plan.offset:
                self.require_same_in_duckdb(known, *op.expressions_of(plan))
        return known

    def require_same_in_duckdb(self, known: _Known, *exprs: Expr) -> None:
        """Refuses expressions that may have another value in DuckDB."""
        for expr in exprs:
            if cause := self._null_cause(known, expr):
                raise Unsupported(
                    f"Where {cause.where}, a plan has null and DuckDB gives {cause.duckdb}, "
                    f"which can change other rows or values of this query.{cause.fix}"
                )

    def _analyze_union(self, plan: op.Union, inputs: Iterable[_Known]) -> _Known:
        names, causes = op.names_of(plan, self._schemas), dict[str, _Cause]()
        for branch, known in zip(plan.inputs, inputs, strict=True):
            pairs = zip(names, op.names_of(branch, self._schemas), strict=True)
            causes |= {name: known.causes[own] for name, own in pairs if own in known.causes}
        return _Known(causes=causes)

    def _null_cause(self, known: _Known, expr: Expr) -> _Cause | None:
        """Why the expression may be null where it is not in DuckDB. Elsewhere the two agree."""
        if not isinstance(expr, Call):
            return known.causes.get(expr.name) if isinstance(expr, Column) else None
        match expr:
            case Call(function="checked", args=(Call(args=(Call(args=(text,)), _)), _)) if (
                expr == parse_time_expr(text)
            ):
                self.require_same_in_duckdb(known, text)
                return None  # A string in another format has no proof.
        causes: list[_Cause | None] = []
        if expr.function == "case":
            for taken, condition, value in known.branches(expr):
                self.require_same_in_duckdb(taken, condition)
                causes.append(self._null_cause(taken, value))
        elif expr.definition.keeps_null:
            causes += (self._null_cause(known, each) for each in expr.args)
        else:
            self.require_same_in_duckdb(known, *expr.args)
        return next(filter(None, [self._function_null_cause(known, expr), *causes]), None)

    def _function_null_cause(self, known: _Known, expr: Call) -> _Cause | None:
        match expr.function, expr.args:
            case "/", (Call(function="-", args=(rank, _)), _) if rank in self._percent_ranks:
                return None  # `percent_rank` is 0 for a single row in both
            case "/" | "%", (_, divisor) if 0 in known.signs_of(divisor):
                return _DIVISION
            case "pow", (base, exponent):
                signs, number = known.signs_of(base), _as_number(exponent)
                is_whole = number is not None and number == number.to_integral_value()
                if (-1 in signs and not is_whole) or (0 in signs and -1 in known.signs_of(exponent)):
                    return _POWER
            case "sqrt" | "ln" | "log2" | "log10" as name, (value,):
                self.may_fail |= not known.signs_of(value) <= (_NONNEGATIVE if name == "sqrt" else _POSITIVE)
            case "to_number" | "strptime" | "read_time", _:
                return _PARSING
        return None


def _measure_signs(known: _Known, measures: Iterable[op.Measure], *, has_rows: bool) -> dict[Expr, Signs]:
    """The signs of measures. With `has_rows`, no group is empty."""

    def signs(measure: op.Measure) -> Signs:
        if measure.function in ("count", "var_samp", "var_pop"):
            counts_rows = has_rows and measure.arg is None and measure.frame == (None, None)
            return _POSITIVE if counts_rows else _NONNEGATIVE
        operand = _POSITIVE if measure.arg is None else known.signs_of(measure.arg)
        return _signs_of_sum(operand, operand)

    return {_column(each.name): signs(each) for each in measures}


def check_inner_order(query: str, plan: op.Plan) -> None:
    """Refuses a query whose rows may depend on the order of a subquery."""
    if has_inner_order(query) and any(map(_relies_on_input_order, op.operators_of(plan))):
        raise Unsupported(
            "A plan does not keep the ORDER BY of a subquery, which this query may rely on.",
            todo="Give each LIMIT, window function and first or last value an ORDER BY of its own.",
        )


def _relies_on_input_order(plan: op.Plan) -> bool:
    orders = [plan.keys] if isinstance(plan, op.Sort) else []
    if isinstance(plan, op.Aggregate | op.Window):
        orders = [each.order for each in plan.measures if each.order]
    return any(all(isinstance(key.expr, Literal) for key in keys) for keys in orders)


def _may_round(plan: op.Plan, *, floats: bool) -> bool:
    """Whether DuckDB calculates a number that it may have to round."""
    inexact = _FLOAT_FUNCTIONS | {"avg", "var_samp", "var_pop", "quantile"}
    if floats:
        inexact |= {"+", "-", "*", "%", "sum", "round", "round_even"}
    for node in op.operators_of(plan):
        nodes = (it for expr in op.expressions_of(node) for it in walk(expr) if isinstance(it, Call))
        measures = node.measures if isinstance(node, op.Aggregate | op.Window) else ()
        if inexact & {*(it.function for it in nodes), *(it.function for it in measures)}:
            return True
    return False


def _column(name: str) -> Expr:
    return Column(name=name)


def _as_number(expr: Expr) -> Decimal | None:
    return Decimal(expr.value) if isinstance(expr, Literal) and expr.type == "number" else None


def _sign(number: Decimal) -> Signs:
    return frozenset({(number > 0) - (number < 0)})


def _signs_of_sum(left: Signs, right: Signs) -> Signs:
    return frozenset(each for a in left for b in right for each in (_ANY if a * b < 0 else {a or b}))

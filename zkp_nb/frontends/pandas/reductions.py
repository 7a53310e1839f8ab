"""Functions of many values: over a whole column, a group or a window, and across the columns of a row."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from functools import partial, reduce
from typing import Any, Final

from zkp_nb.formats.plan.expressions import Expr, Literal, Unsupported
from zkp_nb.formats.plan.operators import SortKey
from zkp_nb.frontends.pandas import arithmetic as a
from zkp_nb.frontends.pandas import cols as c
from zkp_nb.frontends.pandas.cols import Col, constant, number
from zkp_nb.frontends.pandas.overflow import checked_sum
from zkp_nb.frontends.symbolic import ignore
from zkp_nb.util.reason_kinds import unsupported_name
from zkp_nb.util.reasons import Reason

MAX_JOINED: Final = 12
"""Strings that are joined into one. Each takes a measure."""


@dataclass(frozen=True)
class Over:
    """The rows that are reduced to one value.

    Attributes:
        measure: takes the function, the argument and the other fields of a `Measure`.
        label: of each row, for `idxmax`.
        may_be_empty: there may be no row at all.
        rank: gives the rank of each row's value, from 1, with nulls last.
        running_count: gives the number of values up to each row.
    """

    measure: Callable[..., Expr]
    order: tuple[SortKey, ...]
    label: Col
    may_be_empty: bool = True
    rank: Callable[[Expr], Expr] | None = None
    running_count: Callable[[Expr], Expr] | None = None

    def of(self, function: str, col: Col, kind: c.Kind | None = None, **options: Any) -> Col:
        """A measure that is null without values. Without `kind` it is one of the column's values."""
        expr = self.measure(function, col.expr, **options)
        found = (
            col.moved(expr)
            if kind is None
            else Col(expr, kind, col.nullable, whole_if=col.whole_if, int_if=col.int_if)
        )
        is_unrounded = col.is_unrounded or function in ("avg", "var_samp", "var_pop")
        result = replace(found, nullable=col.nullable or self.may_be_empty, is_unrounded=is_unrounded)
        return checked_sum(result, col) if function == "sum" else result


def _size(over: Over, _: Col | None = None) -> Col:
    return Col(over.measure("count", None), "int", False)


def _count(over: Over, col: Col) -> Col:
    return Col(over.measure("count", col.expr), "int", False) if col.nullable else _size(over)


def joined(over: Over, col: Col, separator: str = "") -> Col:
    """The strings in the order of their rows, without nulls. That there are few is a condition."""
    if not c.is_general() or over.running_count is None or col.kind != "string":
        raise Unsupported(
            Reason(
                "The sum of strings is not supported here.",
                "Select the numbers, or pass `numeric_only=True`.",
            )
        )
    place, parts = Col(over.running_count(col.expr), "int", False), list[Col]()
    for wanted in range(1, MAX_JOINED + 1):
        part = only(over, c.case([(a.compare("=", place, constant(wanted)), col)], constant(None)))
        if parts and separator:
            parts.append(c.case([(c.is_null(part), constant(""))], constant(separator)))
        parts.append(c.filled(part, constant("")))
    is_short = a.compare("<=", _count(over, col), constant(MAX_JOINED))
    return c.require(is_short, c.computed("concat", "string", *parts))


def _sum(over: Over, col: Col, min_count: int = 0) -> Col:
    if col.kind == "string":
        text = joined(over, col)
        if min_count:
            return c.case([(a.compare(">=", _count(over, col), constant(min_count)), text)], constant(None))
        # The sum of no objects is the number 0.
        return c.require(_any(over, c.not_null(col)), text) if c.dtype_of(col) == "object" else text
    total = over.of("sum", number(col), number(col).kind)
    if col.narrow_type.startswith("u"):
        total = replace(total, narrow_type="uint64")
    if min_count > 1:
        return c.case([(a.compare(">=", _count(over, col), constant(min_count)), total)], constant(None))
    return total if min_count else c.filled(total, constant(0))


def _real(col: Col) -> c.Kind:
    kind = number(col).kind
    return kind if kind == "seconds" or (kind == "time" and not col.unit) else "float"


def _var(over: Over, col: Col, ddof: int = 1) -> Col:
    if ddof not in (0, 1):
        raise Unsupported("`ddof` must be 0 or 1.")
    return replace(over.of("var_samp" if ddof else "var_pop", number(col), "float"), nullable=True)


def _quantile(over: Over, col: Col, q: float = 0.5, interpolation: str = "linear") -> Col:
    fraction = constant(q).expr
    if interpolation != "linear" or not isinstance(fraction, Literal):
        return _quantile_by_rank(over, number(col), constant(q), interpolation)
    return over.of("quantile", number(col), _real(col), fraction=fraction.value)


def _quantile_by_rank(over: Over, col: Col, q: Col, interpolation: str) -> Col:
    if over.rank is None or interpolation not in ("linear", "lower", "higher", "nearest", "midpoint"):
        raise Unsupported(
            Reason("This quantile is not supported.", "Use linear interpolation and a constant fraction.")
        )
    if not isinstance(q.expr, Literal):
        is_fraction = c.logic("and", [a.compare(">=", q, constant(0)), a.compare("<=", q, constant(1))])
        q = c.require(is_fraction, q, ValueError)
    smaller = a.subtract(Col(over.rank(col.expr), "int", False), constant(1))
    place = c.once(a.multiply(q, a.subtract(_count(over, col), constant(1))))

    def value_at(place: Col) -> Col:
        return over.of("max", c.case([(a.compare("<=", smaller, place), col)], constant(None)))

    if interpolation == "nearest":
        return value_at(a.rounded(place))
    lower, higher = (value_at(a.whole(direction, place)) for direction in ("floor", "ceil"))
    if interpolation in ("lower", "higher"):
        return lower if interpolation == "lower" else higher
    weight = constant(0.5) if interpolation == "midpoint" else a.subtract(place, a.whole("floor", place))
    return a.add(lower, a.multiply(a.subtract(higher, lower), weight))


def _nunique(over: Over, col: Col, dropna: bool = True) -> Col:
    found = Col(over.measure("count", col.expr, distinct=True), "int", False, is_python=True)
    return found if dropna or not col.nullable else a.add(found, _any(over, c.is_null(col)))


def _any(over: Over, col: Col) -> Col:
    hits = c.case([(c.logic("and", [c.not_null(col), c.truth(col)]), constant(1))], constant(None))
    return a.compare(">", _count(over, hits), constant(0))


def _all(over: Over, col: Col) -> Col:
    return c.negated(_any(over, c.logic("and", [c.not_null(col), c.negated(c.truth(col))])))


def _best(descending: bool, over: Over, col: Col, shown: Col | None = None) -> Col:
    shown = c.case([(c.not_null(col), over.label if shown is None else shown)], constant(None))
    return over.of(
        "first", shown, order=(SortKey(expr=c.codes(col).expr, descending=descending), *over.order)
    )


def _best_label(descending: bool, over: Over, col: Col) -> Col:
    label = _best(descending, over, col)
    if not c.is_general():
        return label
    if over.label.nullable:  # `first` would skip a null label.
        label = c.require(c.negated(_any(over, c.is_null(over.label))), label)
    return c.require(a.compare(">", _count(over, col), constant(0)), label, ValueError)


def _extreme(function: str, over: Over, col: Col) -> Col:
    col = number(col) if col.kind == "mixed" and c.is_general() else col
    if col.kind == "bool" and not col.nullable:
        return (_any if function == "max" else _all)(over, col)
    return over.of(function, col) if c.codes(col) is col else _best(function == "max", over, col, col)


def covariance(over: Over, x: Col, y: Col, *, normalised: bool) -> Col:
    """The covariance or Pearson's correlation, over the rows that have both values."""
    if x is y:
        spread = _var(over, x)
        return (
            c.case([(a.compare(">", spread, constant(0)), constant(1))], constant(None))
            if normalised
            else spread
        )
    x, y = (c.case([(c.not_null(other), number(own))], constant(None)) for own, other in ((x, y), (y, x)))
    spreads = _var(over, x), _var(over, y)
    found = a.divide(reduce(a.subtract, spreads, _var(over, a.add(x, y))), constant(2))
    return a.divide(found, a.real("sqrt", a.multiply(*spreads))) if normalised else found


def _std(over: Over, col: Col, ddof: int = 1) -> Col:
    return a.real("sqrt", _var(over, col, ddof))


def _shape(order: int, over: Over, col: Col) -> Col:
    """The skewness or the excess kurtosis, with the corrections for a sample that pandas makes."""
    count = _count(over, col)
    less = [a.subtract(count, constant(each)) for each in (1, 2, 3)]
    distance = c.once(a.subtract(number(col), reduced("mean", over, col)))
    moment = a.divide(
        _sum(over, a.power(distance, constant(order))), a.power(_std(over, col), constant(order))
    )
    found = a.divide(a.multiply(count, moment), a.multiply(*less[:2]))
    if order == 3:
        return found
    excess = a.divide(a.multiply(constant(3), a.power(less[0], constant(2))), less[1])
    return a.divide(a.subtract(a.multiply(found, a.add(count, constant(1))), excess), less[2])


REDUCTIONS: Final[dict[str, Callable[..., Col]]] = {
    "size": _size,
    "count": _count,
    "sum": _sum,
    "mean": lambda over, col: over.of("avg", number(col), _real(col)),
    "median": lambda over, col: _quantile(over, col),
    "quantile": _quantile,
    "var": _var,
    "std": _std,
    "sem": lambda over, col, ddof=1: a.real("sqrt", a.divide(_var(over, col, ddof), _count(over, col))),
    "min": partial(_extreme, "min"),
    "max": partial(_extreme, "max"),
    "first": lambda over, col: over.of("first", col, order=over.order),
    "last": lambda over, col: over.of("last", col, order=over.order),
    "skew": partial(_shape, 3),
    **dict.fromkeys(("kurt", "kurtosis"), partial(_shape, 4)),
    "nunique": _nunique,
    "any": _any,
    "all": _all,
    "idxmax": partial(_best_label, True),
    "idxmin": partial(_best_label, False),
}
UNPROVEN: Final = ("prod", "product")
"""Reductions that give an opaque value."""


def reduced(name: str, over: Over, col: Col, *args: Any, skipna: bool = True, **options: Any) -> Col:
    """A reduction by its name in pandas."""
    if name not in REDUCTIONS:
        raise Unsupported(unsupported_name(name))
    if name in ("any", "all") and not (skipna or col.masked):
        col = _truth_with_nan(col)
    found = REDUCTIONS[name](over, col, *args, **options)
    return (
        found if skipna or not col.nullable else c.case([(_any(over, c.is_null(col)), constant(None))], found)
    )


def _truth_with_nan(col: Col) -> Col:
    """NaN is true and None is false. A column of objects may have either, so a method allows it neither."""
    return c.truth(col if col.kind in ("int", "float") else c.require_present(col))


def across(name: str, labels: Sequence[Any], cols: Sequence[Col], skipna: bool = True, **options: Any) -> Col:
    """A reduction of the values in one row."""
    ignore(options, {"sum": "min_count", "var": "ddof", "std": "ddof"}.get(name, ""))
    cols = [c.once(each) for each in cols]
    if name in ("any", "all") and not skipna:
        cols = [col if col.masked else _truth_with_nan(col) for col in cols]
    if not skipna:
        missing = c.logic("or", map(c.is_null, cols))
        return c.case([(missing, constant(None))], across(name, labels, cols, **options))

    def total(parts: Sequence[Col]) -> Col:
        return c.once(reduce(a.add, [c.filled(number(each), constant(0)) for each in parts]))

    present = [c.not_null(each) for each in cols]
    count = total(present) if any(each.nullable for each in cols) else constant(len(cols))
    match name, options:
        case "sum", {"min_count": least}:
            return c.case([(a.compare(">=", count, constant(least)), total(cols))], constant(None))
        case "var" | "std", _:
            mean = c.once(a.divide(total(cols), count))
            squares = total([a.power(a.subtract(each, mean), constant(2)) for each in cols])
            found = a.divide(squares, a.subtract(count, constant(options.get("ddof", 1))))
            return found if name == "var" else a.real("sqrt", found)
        case "count", _:
            return count
        case "sum", _:
            return reduce(a.add, cols) if all(each.kind == "string" for each in cols) else total(cols)
        case "mean", _:
            return a.divide(total(cols), count)
        case "nunique", _:
            firsts = (
                [c.not_null(col), *(a.compare("!=", col, earlier) for earlier in cols[:at])]
                for at, col in enumerate(cols)
            )
            return total([c.logic("and", tests) for tests in firsts])
        case "prod", _:
            return reduce(a.multiply, [c.filled(number(each), constant(1)) for each in cols])
        case "min" | "max", _:
            return a.extreme("least" if name == "min" else "greatest", *cols, skip=True)
        case "any", _:
            return c.logic("or", (c.logic("and", [c.not_null(each), c.truth(each)]) for each in cols))
        case "all", _:
            return c.logic("and", (c.logic("or", [c.is_null(each), c.truth(each)]) for each in cols))
        case "idxmin" | "idxmax", _:
            best = c.once(across(name[3:], labels, cols))
            best = c.require_present(best, ValueError)
            tests = [a.compare("=", each, best) for each in cols]
            return c.case(
                [(test, constant(it)) for test, it in zip(tests, labels, strict=True)], constant(None)
            )
    raise Unsupported(f"`{name}` across columns is not supported.")


def only(over: Over, col: Col) -> Col:
    """The value of at most one row. A maximum is cheaper to prove than the first in an order."""
    return reduced(
        "max" if col.kind in ("int", "float", "time") and not col.categories else "first", over, col
    )

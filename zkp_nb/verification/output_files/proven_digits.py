"""How many digits of a published number are proven, so that no view shows more.

A p-value that a plan rounds to 0.066 must not be padded to 0.066000. One that it does not round is proven only within
a tolerance of 1e-9 (docs/specification/strict.md), so a published 0 may stand for 7e-28.
Both follow from the method alone, so no choice of the prover changes the text.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from decimal import Decimal
from typing import TYPE_CHECKING, Final, NamedTuple

from zkp_nb.formats.plan import operators as op
from zkp_nb.formats.plan.expressions import Call, Column, Expr, Literal
from zkp_nb.formats.plan.precision import TOLERANCE, Precision, Precisions

if TYPE_CHECKING:
    from zkp_nb.formats.methods.document import Method

BOUNDED_DIGITS: Final = -TOLERANCE
"""A number with a tolerance has at most this many proven decimals, and as many significant digits."""


class Digits(NamedTuple):
    """What is proven of the numbers in a column.

    Attributes:
        decimals: the fewest to which a step of the plan has rounded them. None if none has.
        is_bounded: they have a tolerance.
    """

    decimals: int | None = None
    is_bounded: bool = False


class ProvenDigits:
    """The digits of the columns of a method's outputs."""

    def __init__(self, method: Method) -> None:
        self._method = method
        self._precisions = Precisions(method.schemas, {})
        self._columns: dict[op.Plan, dict[str, Digits]] = {}

    def of(self, output: str, name: str) -> Digits:
        """The digits of one column of a published output."""
        template = self._method.outputs[output]
        columns = self._columns_of(template.plan)
        if name in columns or not template.categories:
            return columns.get(name, Digits())
        # The name of a pivot's column has a category in the place of a token.
        tokens = "|".join(re.escape(rule.token) for rule in template.categories)
        candidates = []
        for pattern, digits in columns.items():
            first, *others = re.split(tokens, pattern)
            if others and name.startswith(first) and name.endswith(others[-1]):
                candidates.append(digits)
        return _least(candidates)

    def _columns_of(self, plan: op.Plan) -> dict[str, Digits]:
        if plan not in self._columns:
            classes = self._precisions.columns(plan)
            rounded = self._rounded_columns(plan)
            self._columns[plan] = {}
            for name, precision in classes.items():
                own = rounded.get(name, Digits())
                self._columns[plan][name] = own._replace(is_bounded=own.is_bounded or precision.is_bounded)
        return self._columns[plan]

    def _rounded_columns(self, plan: op.Plan) -> dict[str, Digits]:
        inputs = [self._columns_of(source) for source in op.inputs_of(plan)]
        if isinstance(plan, op.Union):
            parts = zip(*(columns.values() for columns in inputs), strict=False)
            return dict(zip(inputs[0], map(_least, parts), strict=False))
        visible = {name: digits for columns in inputs for name, digits in columns.items()}
        made: dict[str, Expr] = {}
        if isinstance(plan, op.Project):
            made = {column.name: column.expr for column in plan.columns}
        if isinstance(plan, op.Aggregate):
            made = {key.name: key.expr for key in plan.keys}
        if isinstance(plan, op.Aggregate | op.Window):
            for measure in plan.measures:
                if measure.arg is not None and measure.function in ("first", "last", "min", "max"):
                    made[measure.name] = measure.arg
        known: dict[Expr, Digits] = {}
        return visible | {name: self._digits_of(expr, visible, known) for name, expr in made.items()}

    def _digits_of(self, expr: Expr, visible: Mapping[str, Digits], known: dict[Expr, Digits]) -> Digits:
        if expr in known:
            return known[expr]
        digits = Digits()
        match expr:
            case Column(name=name):
                digits = visible.get(name, digits)
            case Call(function="round" | "round_even", args=(value, Literal(value=text))) if _is_count(text):
                inner = self._digits_of(value, visible, known).decimals
                decimals = int(text) if inner is None else min(int(text), inner)
                # The margin of a tie then covers every number.
                is_bounded = (
                    decimals > BOUNDED_DIGITS and self._precisions.of_calls[expr] is Precision.IRRATIONAL
                )
                digits = Digits(decimals, is_bounded)
            case Call(function="case" | "checked", args=args):
                digits = _least([self._digits_of(arg, visible, known) for arg in (*args[1::2], *args[-1:])])
            case Call(function="coalesce", args=args):
                digits = _least([self._digits_of(arg, visible, known) for arg in args])
        known[expr] = digits
        return digits


def _is_count(text: str) -> bool:
    return re.fullmatch(r"[0-9]{1,2}", text) is not None


def _least(options: Sequence[Digits]) -> Digits:
    decimals = [digits.decimals for digits in options if digits.decimals is not None]
    return Digits(min(decimals, default=None), any(digits.is_bounded for digits in options))


def bounded_text(number: float | Decimal) -> str:
    """A number with a tolerance, down to the digit that the tolerance may change by one."""
    rounded = float(f"{round(float(number), BOUNDED_DIGITS):.{BOUNDED_DIGITS}g}")
    if rounded == 0:
        return f"0 ± {2 if number else 1}e{TOLERANCE}"
    text = f"{rounded:.{BOUNDED_DIGITS}g}"
    has_room_for_decimal = text.lstrip("-").isdigit() and abs(rounded) < 10 ** (BOUNDED_DIGITS - 1)
    return f"{text}.0" if has_room_for_decimal else text

"""Aggregates of floats: the exact aggregate of the approximations, and a bound on how far the true one is."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from fractions import Fraction
from math import ceil, isqrt

from zkp_nb.circuits.plans.floats import reals
from zkp_nb.circuits.plans.floats.decisions import as_key
from zkp_nb.circuits.plans.floats.reals import approx_of, error_of, new_real, to_fixed
from zkp_nb.circuits.plans.relation import Relation
from zkp_nb.circuits.plans.rows import Rows
from zkp_nb.circuits.plans.terms import ONE
from zkp_nb.circuits.plans.values import Value
from zkp_nb.formats.plan.expressions import Column
from zkp_nb.formats.plan.operators import Measure
from zkp_nb.formats.plan.time_windows import Decay, split_argument

_VARIANCES = ("var_samp", "var_pop")
_ARITHMETIC = ("sum", "avg", "quantile", *_VARIANCES)


class Measures:
    """Measures whose arguments are exact numbers.

    Attributes:
        relation: the given one, with further columns that `measures` read.
    """

    def __init__(self, relation: Relation, measures: Sequence[Measure]) -> None:
        self._rows, self._reals, self._added = (
            relation.rows,
            dict[str, tuple[Measure, Value]](),
            dict[str, Value](),
        )
        self._prefix = "#" * (1 + max(map(len, relation.columns), default=0))
        self.measures = [self._qualified_measure(relation, measure) for measure in measures]
        self.relation = Relation(relation.rows, relation.columns | self._added) if self._added else relation

    def _qualified_measure(self, relation: Relation, measure: Measure) -> Measure:
        arg, qualifier = split_argument(measure)
        if arg is None or isinstance(qualifier, Decay):  # An exponential mean takes reals itself.
            return measure
        if qualifier is None:
            return self._exact_measure(measure, relation.value(arg))
        exact = self._exact_measure(measure.model_copy(update={"arg": arg}), relation.value(arg))
        return exact.model_copy(update={"arg": qualifier.to_call(exact.arg or arg)})

    def _exact_measure(self, measure: Measure, value: Value) -> Measure:
        rows, function, strict = self._rows, measure.function, self._rows.circuit.strict
        is_inexact = value.kind in ("float64", "real") or (value.kind == "number" and value.divisor != ONE)
        is_fraction = strict and is_inexact and strict.are_fractions(value)
        is_plain_quantile = function == "quantile" and not measure.distinct
        if function == "count" and measure.distinct and is_inexact:
            exact = as_key(rows, value)
        elif is_fraction and function in ("min", "max"):
            return measure
        elif is_fraction and function in _ARITHMETIC and (value.divisor == ONE or is_plain_quantile):
            finite = reals.require_finite(rows, reals.as_real(rows, value), f"The aggregate {function}")
            exact = replace(finite, kind="number", approximation=None)
        elif function == "quantile" and value.kind == "float64":
            return (
                measure  # Codes are ordered as floats are, so only the two that it interpolates are decoded.
            )
        elif (function in _ARITHMETIC and is_inexact) or (
            function in ("min", "max") and value.kind == "real"
        ):
            bits = 98 - rows.count.bit_length() if function in _VARIANCES else 120
            value = to_fixed(
                rows, value, reals.ROOM if function in ("sum", "avg") and not measure.distinct else bits
            )
            value = reals.require_finite(rows, value, f"The aggregate {function}")
            if measure.distinct and strict:
                number = as_key(rows, value).zero_nulls().number
                value = reals.add_error(replace(value, number=number), 2 * error_of(value))
            elif measure.distinct:
                as_key(rows, value)
            self._reals[measure.name] = measure, value
            exact = Value("number", value.number, value.null, clean=True)
        else:
            return measure
        name = f"{self._prefix}{measure.name}"
        self._added[name] = exact
        return measure.model_copy(update={"arg": Column(name=name)})

    def results(self, rows: Rows, exact: Mapping[str, Value]) -> dict[str, Value]:
        """The values of the given measures, from those of `measures` on these rows."""
        return {
            name: self._result(rows, value, *self._reals[name]) if name in self._reals else value
            for name, value in exact.items()
        }

    def _result(self, rows: Rows, exact: Value, measure: Measure, arg: Value) -> Value:
        function, error, exact = measure.function, error_of(arg), exact.zero_nulls()
        if function in _VARIANCES:
            result = new_real(exact.number, exact.unit * arg.unit**2, reals.EXACT, exact.null, unsigned=True)
            result = replace(result, divisor=exact.divisor)
            if not error:
                return result
            # The standard deviations differ by at most sqrt(2) times the error.
            result = reals.tighten_real(rows, to_fixed(rows, result))
            deviation = (isqrt(ceil((reals.magnitude(result) + error_of(result)) / error**2)) + 1) * error
            return reals.add_error(result, 3 * deviation * error + 2 * error**2)
        addends = [each._replace(on=rows) for each in reals.addends_of(self._rows, arg)[-2:]]
        result = new_real(
            exact.number, exact.unit * arg.unit, error * Fraction(self._rows.count if function == "sum" else 1),
            exact.null, unsigned=approx_of(arg).unsigned, addends=[reals.as_addend(self._rows, arg, rows), *addends],
        )  # fmt: skip
        return replace(result, divisor=exact.divisor)
